#include "cli/json.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <cstdio>

#include "cli/text.h"
#include "net/wire/encodings.h"

namespace paxos::cli {

namespace json = boost::json;

void AddText(json::object& object, const std::string& field, std::string_view text) {
  object[field] = AsUtf8(text);
  if (!net::detail::IsUtf8(text)) object[field + "_base64"] = net::detail::EncodeBase64(text);
}

void AddId(json::object& object, const std::string& field, std::uint64_t id) {
  object[field] = id;
  object[field + "_id"] = std::to_string(id);
}

void PrintJson(const json::value& value) {
  std::printf("%s\n", AsUtf8(json::serialize(value)).c_str());
}

boost::json::object ComparisonToJson(const StateComparison& comparison) {
  boost::json::array members;
  for (const ComparedMember& member : comparison.members) {
    boost::json::object object;
    AddText(object, "name", member.name);
    object["state"] = ShortText(member.likeness);
    AddId(object, "node", member.node.value());
    if (member.bytes > 0) {
      object["bytes"] = member.bytes;
      object["checksum"] = member.checksum;
    }
    members.push_back(std::move(object));
  }
  return {{"slot", comparison.slot.value()},
          {"same", comparison.AreAllSame()},
          {"differs", !comparison.Complaint().empty()},
          {"members", std::move(members)}};
}

json::object VerdictToJson(const ServerVerdict& verdict) {
  json::object object = {{"state", ShortText(verdict.state)}, {"ready", verdict.is_ready}};
  AddText(object, "reason", verdict.reason);
  AddText(object, "next_step", verdict.next_step);
  if (!verdict.causes.empty()) object["causes"] = json::parse(ToJson(verdict.causes));
  return object;
}

json::value FieldsToJson(const NodeStatus& status) { return json::parse(StatusToJson(status)); }

}  // namespace paxos::cli
