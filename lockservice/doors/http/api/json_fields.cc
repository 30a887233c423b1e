// The only file of the API that includes Boost.JSON.
#include <array>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <charconv>

#include "lockservice/cluster_file/json_text.h"
#include "lockservice/doors/http/api/parameters.h"
#include "lockservice/objects/transaction.h"

namespace lockservice::doors::http {
namespace {

constexpr std::size_t kJsonFieldsMax = 256;

paxos::Status BadJson(std::string why) {
  return {paxos::ErrorCode::kInvalidArgument, std::move(why)};
}

std::optional<std::string> TextOfScalar(const boost::json::value& value) {
  if (const auto* text = value.if_string()) return std::string(text->data(), text->size());
  if (const auto* flag = value.if_bool()) return *flag ? "true" : "false";
  if (const auto* number = value.if_int64()) return std::to_string(*number);
  if (const auto* number = value.if_uint64()) return std::to_string(*number);
  const double* const real = value.if_double();
  if (real == nullptr) return std::nullopt;
  std::array<char, 400> digits{};  // any double fits, without an exponent
  char* const end = digits.data() + digits.size();
  return std::string(digits.data(),
                     std::to_chars(digits.data(), end, *real, std::chars_format::fixed).ptr);
}

paxos::Status AddScalar(Fields& fields, const std::string& name, const boost::json::value& value) {
  std::optional<std::string> text = TextOfScalar(value);
  if (!text) return BadJson(name + " must be a string, a number, true or false");
  if (fields.size() >= kJsonFieldsMax) return BadJson("there are more than 256 parameters");
  fields.push_back({name, *std::move(text)});
  return paxos::Status::Ok();
}

paxos::Status AddPart(Fields& fields, const std::string& name, const boost::json::value& value) {
  if (!value.is_object()) return BadJson(name + " must be a list of objects");
  if (fields.size() >= kTransactionPartsMax) return BadJson("a transaction has at most 1024 parts");
  fields.push_back({name, boost::json::serialize(value)});
  return paxos::Status::Ok();
}

}  // namespace

paxos::Result<Fields> ParseJsonFields(std::string_view text, std::vector<std::string>& blank) {
  const paxos::Result<boost::json::value> parsed = lockservice::detail::ParseStrictJson(text);
  if (!parsed.has_value()) return parsed.error().Annotate("the JSON cannot be read");
  const boost::json::value& body = *parsed;
  if (!body.is_object()) return BadJson(R"(the JSON must be an object, such as {"name": "a"})");
  Fields fields;
  for (const auto& member : body.get_object()) {
    // No known name is that long, and a list would copy it for each of its values.
    const std::string name(member.key().data(), std::min<std::size_t>(member.key().size(), 80));
    const boost::json::array* const list = member.value().if_array();
    const auto add = name == "checks" || name == "writes" ? AddPart : AddScalar;
    if (member.value().is_null() || (list != nullptr && list->empty() && add == AddScalar)) {
      blank.push_back(name);
      continue;
    }
    for (const boost::json::value& each :
         list != nullptr ? std::span(list->data(), list->size()) : std::span(&member.value(), 1)) {
      if (paxos::Status added = add(fields, name, each); !added.ok()) return added;
      // A grant that is posted back may have 1024 of them, and no call reads them.
      if (name == "places") break;
    }
    if (list != nullptr) continue;
    if (paxos::Status apart = CheckNotJoined(fields.back()); !apart.ok()) return apart;
  }
  return fields;
}

}  // namespace lockservice::doors::http
