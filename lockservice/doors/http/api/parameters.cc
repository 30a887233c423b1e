#include "lockservice/doors/http/api/parameters.h"

#include <algorithm>
#include <array>
#include <utility>

#include "lockservice/arguments.h"
#include "lockservice/doors/encodings.h"
#include "lockservice/doors/http/json_object.h"

namespace lockservice::doors::http {
namespace {

constexpr std::size_t kMistakeBytesMax = 600;  // it may quote the client
constexpr std::size_t kQuotedBytesMax = 80;

// `curl -d` calls everything a form, so the body decides.
bool LooksLikeJson(const HttpRequest& request) {
  const std::size_t first = request.body.find_first_not_of(" \t\r\n");
  if (first == std::string::npos) return false;
  return request.body[first] == '{' || request.body[first] == '[' ||
         Find(request.headers, "content-type").value_or("").starts_with("application/json");
}

std::string JoinWords(std::span<const std::string_view> words) {
  std::string text;
  for (const std::string_view word : words) {
    if (!word.ends_with("_hex")) text.append(text.empty() ? "" : ", ").append(word);
  }
  return text.empty() ? "none" : text;
}

}  // namespace

paxos::Status CheckNotJoined(const Field& field) {
  if (field.name != "names" || field.value.find(',') == std::string::npos)
    return paxos::Status::Ok();
  return {paxos::ErrorCode::kInvalidArgument,
          "names: a comma does not separate names; repeat the parameter, as in names=a&names=b, or "
          "send a JSON list. A name that has a comma goes in name, names_hex or a JSON list"};
}

std::string PlaceInList(std::string_view list, std::size_t index) {
  return std::string(list) + "[" + std::to_string(index) + "]";
}

Parameters::Parameters(const HttpRequest& request, std::span<const std::string_view> known)
    : fields_(request.query) {
  if (Find(request.headers, "content-type").value_or("").starts_with("multipart/"))
    Refuse("the body must be JSON or a plain form; with curl, use -d in place of -F");
  const bool is_json = LooksLikeJson(request);
  if (!is_json) Add(ParseForm(request.body));
  RefuseJoined();
  if (is_json) Add(ParseJsonFields(request.body, blank_));
  RefuseUnknown(known);
}

void Parameters::RefuseIfBlank(std::string_view name) {
  if (std::ranges::count(blank_, name) > 0)
    RefuseValue(name, "is null or empty; give it, or leave it out");
}

void Parameters::RefuseJoined() {
  for (const Field& field : fields_) {
    if (const paxos::Status apart = CheckNotJoined(field); !apart.ok()) Refuse(apart.message());
  }
}

void Parameters::Add(paxos::Result<Fields> fields) {
  if (!fields.has_value()) return Refuse("in the body, " + fields.error().message());
  for (Field& field : *fields) fields_.push_back(std::move(field));
}

void Parameters::RefuseUnknown(std::span<const std::string_view> known) {
  for (const Field& field : fields_) {
    if (std::find(known.begin(), known.end(), field.name) != known.end()) continue;
    return Refuse("there is no parameter \"" + field.name.substr(0, kQuotedBytesMax) +
                  "\"; this call takes " + JoinWords(known));
  }
}

void Parameters::Refuse(std::string why) {
  if (why.size() > kMistakeBytesMax) why.replace(kMistakeBytesMax, std::string::npos, "...");
  if (mistake_.ok()) mistake_ = {paxos::ErrorCode::kInvalidArgument, std::move(why)};
}

void Parameters::RefuseValue(std::string_view name, std::string_view why) {
  Refuse(std::string(name).append(": ").append(why));
}

// ---- kinds of values ------------------------------------------------------------------------

std::optional<std::string> Parameters::Text(std::string_view name) {
  std::optional<std::string> text;
  for (const Field& field : fields_) {
    if (field.name != name) continue;
    if (text) RefuseValue(name, "is given more than once");
    text = field.value;
  }
  return text;
}

std::vector<std::string> Parameters::AllBytes(std::string_view name) {
  const std::string hex_name = std::string(name) + "_hex";
  if (Find(fields_, name) && Find(fields_, hex_name))
    RefuseValue(name, "give it or " + hex_name + ", but not both");
  std::vector<std::string> all;
  for (const Field& field : fields_) {
    if (field.name == name) all.push_back(field.value);
    if (field.name != hex_name) continue;
    const std::optional<std::string> bytes = DecodeHex(field.value);
    if (!bytes) RefuseValue(hex_name, "needs two hexadecimal digits for each byte");
    all.push_back(bytes.value_or(""));
  }
  return all;
}

std::optional<std::string> Parameters::Bytes(std::string_view name) {
  std::vector<std::string> all = AllBytes(name);
  if (all.size() > 1) RefuseValue(name, "is given more than once");
  return all.empty() ? std::nullopt : std::optional(std::move(all.front()));
}

std::optional<std::uint64_t> Parameters::Number(std::string_view name, std::uint64_t least,
                                                std::uint64_t most) {
  const std::optional<std::string> text = Text(name);
  if (!text) return std::nullopt;
  const paxos::Result<std::uint64_t> number = ParseNumber(*text, most);
  if (!number.has_value()) RefuseValue(name, number.error().message());
  if (number.value_or(least) < least) RefuseValue(name, "is at least " + std::to_string(least));
  return number.value_or(least);
}

std::optional<std::chrono::milliseconds> Parameters::Duration(std::string_view name) {
  const std::optional<std::string> text = Text(name);
  if (!text) return std::nullopt;
  const paxos::Result<std::chrono::milliseconds> duration = ParseDuration(*text);
  if (!duration.has_value()) RefuseValue(name, duration.error().message());
  return duration.value_or(std::chrono::milliseconds{});
}

std::optional<std::size_t> Parameters::Choice(std::string_view name,
                                              std::span<const std::string_view> values) {
  const std::optional<std::string> text = Text(name);
  if (!text) return std::nullopt;
  const auto found = std::find(values.begin(), values.end(), *text);
  if (found != values.end()) return static_cast<std::size_t>(found - values.begin());
  RefuseValue(name, "is one of " + JoinWords(values));
  return std::nullopt;
}

bool Parameters::Flag(std::string_view name) {
  const std::string text = LowerCase(Text(name).value_or("false"));
  if (text.empty() || text == "true" || text == "1") return true;
  if (text != "false" && text != "0") RefuseValue(name, "is true or false");
  return false;
}

void Parameters::ForEachObject(std::string_view name, std::span<const std::string_view> known,
                               const std::function<void(Parameters&)>& read) {
  std::size_t index = 0;
  for (const Field& field : fields_) {
    if (field.name != name) continue;
    const std::string place = PlaceInList(name, index++);
    Parameters object;
    paxos::Result<Fields> members = ParseJsonFields(field.value, object.blank_);
    if (!members.has_value()) return RefuseValue(place, members.error().message());
    object.fields_ = *std::move(members);
    object.RefuseUnknown(known);
    read(object);
    if (!object.mistake_.ok()) return RefuseValue(place, object.mistake_.message());
  }
}

// ---- what many calls take -------------------------------------------------------------------

std::string Parameters::LockName() {
  const std::optional<std::string> name = Bytes("name");
  if (!name) RefuseValue("name", "is required");
  return name.value_or("");
}

std::vector<std::string> Parameters::LockNames() {
  std::vector<std::string> names = AllBytes("names");
  if (names.empty()) return {LockName()};
  if (Bytes("name")) RefuseValue("name", "give it or names, but not both");
  return names;
}

// The text has lost the bytes that are not UTF-8. If it says something else, AllBytes refuses both.
void Parameters::DropTextBesideHex(const std::string& name) {
  const std::string hex_name = name + "_hex";
  std::vector<std::string> texts;
  std::vector<std::string> decoded;
  for (const Field& field : fields_) {
    if (field.name == name) texts.push_back(AsUtf8(field.value));
    if (field.name == hex_name) decoded.push_back(AsUtf8(DecodeHex(field.value).value_or("")));
  }
  if (texts == decoded)
    std::erase_if(fields_, [&name](const Field& field) { return field.name == name; });
}

std::vector<std::string> Parameters::GrantNames() {
  DropTextBesideHex("name");
  DropTextBesideHex("names");
  std::vector<std::string> names = AllBytes("names");
  if (names.empty()) return {LockName()};
  if (Bytes("name").value_or(names.front()) != names.front())
    RefuseValue("name", "is not the first of names; give only one of the two");
  return names;
}

Token Parameters::GrantToken() {
  const std::optional<std::uint64_t> token = Number("token", 1, UINT64_MAX);
  if (!token) RefuseValue("token", "is required; it is the number that acquire gave");
  return Token{token.value_or(0)};
}

std::size_t Parameters::Limit() { return Number("limit", 1, 1000).value_or(100); }

}  // namespace lockservice::doors::http
