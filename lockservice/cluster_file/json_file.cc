#include "lockservice/cluster_file/json_file.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <utility>

#include "lockservice/cluster_file/json_places.h"
#include "lockservice/cluster_file/json_text.h"
#include "storage/files/error_code_of.h"

namespace lockservice {

namespace json = boost::json;
using paxos::ErrorCode;
using paxos::Status;

namespace {

constexpr std::size_t kSettingsBytesMax = 1 << 20;

// Released versions wrote addresses with the spaces that somebody had typed.
std::string_view Trimmed(std::string_view text) {
  constexpr std::string_view kSpaces = " \t\r\n";
  const std::size_t first = text.find_first_not_of(kSpaces);
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(kSpaces) - first + 1);
}

}  // namespace

paxos::Result<std::string> ReadSettingsFile(const std::string& path) {
  const auto failure = [] {
    return Status(paxos::storage::ErrorCodeOf(errno), std::strerror(errno));
  };
  errno = 0;
  std::ifstream in(path, std::ios::binary);
  if (!in) return failure();
  std::string text(kSettingsBytesMax + 1, '\0');
  in.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<std::size_t>(in.gcount()));
  if (in.bad()) return failure();
  if (text.size() > kSettingsBytesMax)
    return Status(ErrorCode::kInvalidArgument, "is larger than 1 MiB");
  return text;
}

std::string PlaceOfError(std::string_view text, const Status& error) {
  const std::string_view utf8 = WithoutByteOrderMark(text);
  const auto places = PlacesOfFields(utf8);
  std::string path = error.message().substr(0, error.message().find(':'));
  while (!path.empty() && !places.contains(path))
    path.resize(path.find_last_of(".[") == std::string::npos ? 0 : path.find_last_of(".["));
  return path.empty() ? "" : ", " + PlaceOf(utf8, places.at(path));
}

ObjectReader::ObjectReader(const json::value& value, std::string path,
                           std::initializer_list<std::string_view> fields)
    : object_(value.if_object()), path_(std::move(path)) {
  if (object_ == nullptr) {
    Fail("", "must be an object");
    return;
  }
  for (const auto& member : *object_) {
    const std::string_view key(member.key().data(), member.key().size());
    if (std::find(fields.begin(), fields.end(), key) == fields.end())
      Fail(key, "is not a field of this file");
  }
}

bool ObjectReader::Has(std::string_view field) const {
  return object_ != nullptr &&
         object_->if_contains(json::string_view(field.data(), field.size())) != nullptr;
}

const json::value* ObjectReader::Member(std::string_view field) {
  if (!status_.ok()) return nullptr;
  const json::value* value = object_->if_contains(json::string_view(field.data(), field.size()));
  if (value == nullptr) Fail(field, "is missing");
  return value;
}

std::uint64_t ObjectReader::Number(std::string_view field) {
  const json::value* value = Member(field);
  if (value == nullptr) return 0;
  const auto* small = value->if_int64();
  if (small != nullptr && *small >= 0) return static_cast<std::uint64_t>(*small);
  Fail(field, "must be a whole number from 0 to 9007199254740992");
  return 0;
}

bool ObjectReader::Flag(std::string_view field) {
  const json::value* value = Member(field);
  if (value == nullptr) return false;
  if (value->is_bool()) return value->get_bool();
  Fail(field, "must be true or false");
  return false;
}

std::string ObjectReader::Text(std::string_view field) {
  const json::value* value = Member(field);
  if (value == nullptr) return {};
  if (const json::string* text = value->if_string())
    return std::string(Trimmed({text->data(), text->size()}));
  Fail(field, "must be a text");
  return {};
}

const json::array* ObjectReader::Array(std::string_view field) {
  const json::value* value = Member(field);
  if (value == nullptr) return nullptr;
  if (!value->is_array()) Fail(field, "must be a list");
  return value->if_array();
}

void ObjectReader::Fail(std::string_view field, std::string_view why) {
  if (!status_.ok()) return;
  std::string where = path_;
  if (!path_.empty() && !field.empty()) where += '.';
  where += field;
  status_ = Status(ErrorCode::kInvalidArgument, std::string(why))
                .Annotate(where.empty() ? "the file" : where);
}

}  // namespace lockservice
