#include "lockservice/cluster_file/json_places.h"

#include <boost/json/basic_parser_impl.hpp>
#include <boost/system/error_code.hpp>
#include <cstdint>
#include <functional>
#include <set>
#include <utility>
#include <vector>

namespace lockservice {

namespace json = boost::json;

namespace {

using JsonError = boost::system::error_code;

// Paths can take the square of the text's size, so a client's request is searched without them.
enum class Sought { kPlaces, kRepeatedKey };

// Follows the parser. Each call returns whether to go on. Names are told as parts of the text
// itself, unless they have escapes.
class FieldFinder {
 public:
  static constexpr std::size_t max_object_size = std::size_t(-1);
  static constexpr std::size_t max_array_size = std::size_t(-1);
  static constexpr std::size_t max_key_size = std::size_t(-1);
  static constexpr std::size_t max_string_size = std::size_t(-1);

  FieldFinder(std::string_view text, Sought sought) : text_(text), sought_(sought) {}

  [[nodiscard]] const std::optional<detail::RepeatedKey>& repeated() const { return repeated_; }
  std::map<std::string, std::size_t> TakePlaces() { return std::move(places_); }

  bool on_document_begin(JsonError&) { return true; }
  bool on_document_end(JsonError&) { return true; }
  bool on_object_begin(JsonError&) { return Enter(Kind::kObject); }
  bool on_array_begin(JsonError&) { return Enter(Kind::kArray); }
  bool on_object_end(std::size_t, JsonError&) { return Leave(); }
  bool on_array_end(std::size_t, JsonError&) { return Leave(); }

  bool on_key_part(json::string_view part, std::size_t, JsonError&) {
    key_.append(part.data(), part.size());
    return true;
  }
  bool on_key(json::string_view part, std::size_t, JsonError&) {
    key_.append(part.data(), part.size());
    const std::string key = std::exchange(key_, {});
    const std::less_equal<const char*> is_up_to;
    const bool is_in_text = is_up_to(text_.data() + 1, part.data()) &&
                            is_up_to(part.data(), text_.data() + text_.size());
    if (is_in_text) offset_ = static_cast<std::size_t>(part.data() - text_.data()) - 1;
    if (sought_ == Sought::kRepeatedKey) {
      if (!repeated_ && !parents_.back().keys.insert(key).second)
        repeated_ = detail::RepeatedKey{key, offset_};
      return true;
    }
    const std::string& parent = parents_.back().path;
    path_ = parent + (parent.empty() ? "" : ".") + key;
    if (!is_in_text) return true;
    places_.emplace(parent, offset_);
    places_.emplace(path_, offset_);
    return true;
  }

  bool on_string_part(json::string_view, std::size_t, JsonError&) { return true; }
  bool on_string(json::string_view, std::size_t, JsonError&) { return Value(); }
  bool on_number_part(json::string_view, JsonError&) { return true; }
  bool on_int64(std::int64_t, json::string_view, JsonError&) { return Value(); }
  bool on_uint64(std::uint64_t, json::string_view, JsonError&) { return Value(); }
  bool on_double(double, json::string_view, JsonError&) { return Value(); }
  bool on_bool(bool, JsonError&) { return Value(); }
  bool on_null(JsonError&) { return Value(); }
  bool on_comment_part(json::string_view, JsonError&) { return true; }
  bool on_comment(json::string_view, JsonError&) { return true; }

 private:
  enum class Kind { kObject, kArray };
  struct Parent {
    Kind kind;
    std::string path;
    std::size_t elements = 0;
    std::set<std::string> keys{};
  };

  // An array's elements have no name, but a number.
  bool Value() {
    if (sought_ != Sought::kPlaces) return true;
    if (parents_.empty() || parents_.back().kind == Kind::kObject) return true;
    Parent& array = parents_.back();
    path_ = array.path + "[" + std::to_string(array.elements++) + "]";
    return true;
  }
  bool Enter(Kind kind) {
    Value();
    parents_.push_back({kind, path_});
    return true;
  }
  bool Leave() {
    parents_.pop_back();
    return true;
  }

  std::string_view text_;
  Sought sought_;
  std::size_t offset_ = 0;  // of the opening quote of the last key without escapes
  std::optional<detail::RepeatedKey> repeated_;
  std::string key_;   // as far as it was read
  std::string path_;  // of the value that comes next, or that was read last
  std::vector<Parent> parents_;
  std::map<std::string, std::size_t> places_;
};

FieldFinder FindFields(std::string_view utf8, Sought sought) {
  json::parse_options options;
  options.allow_comments = true;
  options.allow_trailing_commas = true;
  json::basic_parser<FieldFinder> parser(options, utf8, sought);
  JsonError error;
  parser.write_some(false, utf8.data(), utf8.size(), error);
  return std::move(parser.handler());
}

}  // namespace

std::map<std::string, std::size_t> PlacesOfFields(std::string_view utf8) {
  return FindFields(utf8, Sought::kPlaces).TakePlaces();
}

std::optional<detail::RepeatedKey> detail::FindRepeatedKey(std::string_view utf8) {
  return FindFields(utf8, Sought::kRepeatedKey).repeated();
}

}  // namespace lockservice
