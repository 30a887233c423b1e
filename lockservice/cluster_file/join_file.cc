#include "lockservice/cluster_file/join_file.h"

#include <boost/json/value.hpp>
#include <set>
#include <utility>

#include "lockservice/cluster_file/json_file.h"
#include "lockservice/cluster_file/json_text.h"
#include "lockservice/cluster_file/node_json.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::NodeId;
using paxos::Status;

namespace {

std::uint32_t SmallNumber(ObjectReader& reader, std::string_view field) {
  const std::uint64_t number = reader.Number(field);
  if (number > UINT32_MAX) reader.Fail(field, "must be at most 4294967295");
  return static_cast<std::uint32_t>(number);
}

paxos::Membership ParseFounders(ObjectReader& reader) {
  const boost::json::array* ids = reader.Array("founders");
  if (ids == nullptr) return {};
  std::set<NodeId> founders;
  for (const boost::json::value& id : *ids) {
    if (id.is_int64() && id.get_int64() > 0)
      founders.insert(NodeId(static_cast<std::uint64_t>(id.get_int64())));
  }
  if (founders.size() == ids->size() && !founders.empty() && founders.size() <= paxos::kVotersMax)
    return paxos::Membership(std::vector<NodeId>(founders.begin(), founders.end()));
  reader.Fail("founders", "must list the ids of the first members, each once");
  return {};
}

Status ParseNodes(ObjectReader& reader, JoinFile& file) {
  const boost::json::value* self = reader.Member("self");
  const boost::json::array* others = reader.Array("others");
  if (!reader.status().ok()) return reader.status();
  paxos::Result<ClusterNode> node = ParseNode(*self, "self");
  if (!node.has_value()) return node.error();
  file.self = *std::move(node);
  for (const boost::json::value& other : *others) {
    node = ParseNode(other, "others[" + std::to_string(file.others.size()) + "]");
    if (!node.has_value()) return node.error();
    file.others.push_back(*std::move(node));
  }
  return ValidateNode(file.self, "self");
}

}  // namespace

std::string ToJson(const JoinFile& file) {
  std::string founders;
  for (const NodeId id : file.genesis.membership.voters())
    founders += (founders.empty() ? "" : ", ") + ShortText(id);
  std::string others;
  for (const ClusterNode& node : file.others)
    others += (others.empty() ? "\n    " : ",\n    ") + ToJson(node);
  return "{\n  \"format\": 1,\n  \"cluster\": " + ShortText(file.cluster) +
         ",\n  \"alpha\": " + std::to_string(file.genesis.alpha) + ",\n  \"founders\": [" +
         founders + "],\n  \"self\": " + ToJson(file.self) +
         ",\n  \"priority\": " + std::to_string(file.priority) +
         ",\n  \"replaces\": " + std::to_string(file.replaces.value()) +
         (file.is_read_replica ? ",\n  \"is_read_replica\": true" : "") +
         ",\n  \"is_added\": " + (file.is_added ? "true" : "false") + ",\n  \"others\": [" +
         others + "\n  ]\n}\n";
}

paxos::Result<JoinFile> ParseJoinFile(std::string_view text) {
  const paxos::Result<boost::json::value> value = ParseJson(text);
  if (!value.has_value()) return value.error();
  ObjectReader reader(*value, "",
                      {"format", "cluster", "alpha", "founders", "self", "priority", "replaces",
                       "is_added", "others", "is_read_replica"});
  if (reader.Number("format") != 1) reader.Fail("format", "this program knows 1");
  JoinFile file;
  file.cluster = paxos::ClusterId(reader.Number("cluster"));
  file.genesis.alpha = SmallNumber(reader, "alpha");
  file.genesis.membership = ParseFounders(reader);
  file.priority = SmallNumber(reader, "priority");
  file.replaces = NodeId(reader.Number("replaces"));
  file.is_added = reader.Flag("is_added");
  file.is_read_replica = reader.Has("is_read_replica") && reader.Flag("is_read_replica");
  if (Status parsed = ParseNodes(reader, file); !parsed.ok()) return parsed;
  if (Status valid = file.genesis.ValidateForJoiner(file.self.id); !valid.ok()) return valid;
  return file;
}

paxos::Result<JoinFile> ReadJoinFile(const std::string& path) {
  const paxos::Result<std::string> text = ReadSettingsFile(path);
  paxos::Result<JoinFile> file = text.has_value() ? ParseJoinFile(*text) : text.error();
  if (file.has_value()) return file;
  const bool is_wrong = file.error().code() == ErrorCode::kInvalidArgument;
  return Status(is_wrong ? ErrorCode::kDamaged : file.error().code(), file.error().message())
      .Annotate(path);
}

}  // namespace lockservice
