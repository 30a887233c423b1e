#include "lockservice/cluster_file/cluster_file.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include "lockservice/cluster_file/json_file.h"
#include "lockservice/cluster_file/json_text.h"
#include "lockservice/cluster_file/node_json.h"
#include "storage/files/new_file.h"

namespace lockservice {

namespace json = boost::json;
using paxos::ErrorCode;
using paxos::Status;
using paxos::net::Address;

namespace {

constexpr std::uint64_t kFormat = 1;
constexpr std::uint64_t kFormatWithEpoch = 2;
constexpr std::uint64_t kFormatWithClock = 3;
constexpr std::uint64_t kIdLimit = std::uint64_t{1} << 53;
constexpr std::size_t kNameBytesMaxOfNode = 64;
constexpr std::uint32_t kAlphaMax = 4096;

Status Invalid(std::string field, std::string_view why) {
  return {ErrorCode::kInvalidArgument, std::move(field) + ": " + std::string(why)};
}

Address HostAndPort(ObjectReader& reader, std::string_view field) {
  const std::string text = reader.Text(field);
  if (!reader.status().ok()) return {};
  paxos::Result<Address> address = paxos::net::ParseAddress(text);
  if (address.has_value()) return *address;
  reader.Fail(field, address.error().message());
  return {};
}

std::string PathOf(std::size_t node) { return "nodes[" + std::to_string(node) + "]"; }

// Remembers what was seen where, and says so when it comes again.
class Distinct {
 public:
  Status Add(const std::string& field, const std::string& value) {
    const auto [first, is_new] = seen_.emplace(value, field);
    if (is_new) return Status::Ok();
    return Invalid(field, value + " is that of " + first->second + " too");
  }

 private:
  std::map<std::string, std::string> seen_;
};

Status ValidateDistinct(const std::vector<ClusterNode>& nodes) {
  Distinct names;
  Distinct ids;
  Distinct addresses;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const std::string path = PathOf(i);
    const Status checks[] = {names.Add(path + ".name", nodes[i].name),
                             ids.Add(path + ".id", std::to_string(nodes[i].id.value())),
                             addresses.Add(path + ".peer", ShortText(nodes[i].peer)),
                             addresses.Add(path + ".client", ShortText(nodes[i].client))};
    for (const Status& check : checks) {
      if (!check.ok()) return check;
    }
  }
  return Status::Ok();
}

// The fields that say with which numbers and which state the cluster begins.
Status ReadBeginning(ObjectReader& reader, std::uint64_t format, ClusterFile& file) {
  const auto read = [&](const char* field, std::uint64_t since, bool is_needed,
                        std::uint64_t most) {
    if (!is_needed && !reader.Has(field)) return std::uint64_t{0};
    if (format < since) reader.Fail(field, "is not a field of this file");
    const std::uint64_t number = reader.Number(field);
    if (number == 0 || number > most)
      reader.Fail(field, "must be from 1 to " + std::to_string(most));
    return number;
  };
  if (!reader.status().ok()) return reader.status();
  constexpr std::uint64_t kNumberMax = FirstOfEpoch(kEpochMax) - 1;
  file.made = read("made", kFormatWithClock, format == kFormatWithClock, kNumberMax);
  file.above = read("above", kFormatWithClock, false, kNumberMax);
  file.epoch = static_cast<std::uint32_t>(
      read("epoch", kFormatWithEpoch, format == kFormatWithEpoch, kEpochMax));
  file.backup = read("backup", kFormatWithEpoch, false, kIdLimit - 1);
  if (file.backup != 0 && format == kFormatWithClock && file.above == 0)
    reader.Fail("above", "is missing, although the file names a backup");
  return reader.status();
}

}  // namespace

paxos::Result<ClusterNode> ParseNode(const json::value& value, std::string path) {
  ObjectReader reader(value, std::move(path), {"name", "id", "peer", "client", "priority"});
  ClusterNode node;
  node.name = reader.Text("name");
  node.id = paxos::NodeId(reader.Number("id"));
  node.peer = HostAndPort(reader, "peer");
  node.client = HostAndPort(reader, "client");
  const std::uint64_t priority = reader.Has("priority") ? reader.Number("priority") : 0;
  if (priority > UINT32_MAX) reader.Fail("priority", "must be below 2^32");
  node.priority = static_cast<std::uint32_t>(priority);
  if (!reader.status().ok()) return reader.status();
  return node;
}

std::string ToJson(const ClusterNode& node) {
  return R"({"name": )" + json::serialize(json::value(node.name)) + R"(, "id": )" +
         std::to_string(node.id.value()) + R"(, "peer": )" +
         json::serialize(json::value(ShortText(node.peer))) + R"(, "client": )" +
         json::serialize(json::value(ShortText(node.client))) +
         (node.priority == 0 ? "" : R"(, "priority": )" + std::to_string(node.priority)) + "}";
}

bool IsNodeName(const std::string& name) {
  const auto is_fine = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.';
  };
  return !name.empty() && name.size() <= kNameBytesMaxOfNode &&
         std::all_of(name.begin(), name.end(), is_fine);
}

Status ValidateNode(const ClusterNode& node, const std::string& path) {
  if (!IsNodeName(node.name))
    return Invalid(path + ".name", "must be 1 to 64 letters, digits, '-', '_' or '.'");
  if (node.id.value() == 0 || node.id.value() >= kIdLimit)
    return Invalid(path + ".id", "must be from 1 to 2^53 - 1");
  if (node.peer.port == 0) return Invalid(path + ".peer", "needs a port");
  if (node.client.port == 0) return Invalid(path + ".client", "needs a port");
  return Status::Ok();
}

const ClusterNode* ClusterFile::FindById(paxos::NodeId id) const {
  const auto found =
      std::find_if(nodes.begin(), nodes.end(), [id](const ClusterNode& n) { return n.id == id; });
  return found == nodes.end() ? nullptr : &*found;
}

const ClusterNode* ClusterFile::FindByName(std::string_view name) const {
  const auto found = std::find_if(nodes.begin(), nodes.end(),
                                  [name](const ClusterNode& n) { return n.name == name; });
  return found == nodes.end() ? nullptr : &*found;
}

paxos::Membership ClusterFile::membership() const {
  std::vector<paxos::NodeId> voters;
  for (const ClusterNode& node : nodes) voters.push_back(node.id);
  return paxos::Membership(std::move(voters));
}

paxos::GenesisDigest ClusterFile::genesis() const { return paxos::GenesisOf(alpha, membership()); }

Status Validate(const ClusterFile& file) {
  if (file.cluster.value() == 0 || file.cluster.value() >= kIdLimit)
    return Invalid("cluster", "must be from 1 to 2^53 - 1");
  if (file.alpha == 0 || file.alpha > kAlphaMax) return Invalid("alpha", "must be from 1 to 4096");
  if (file.nodes.empty() || file.nodes.size() > paxos::kVotersMax)
    return Invalid("nodes", "must be 1 to " + std::to_string(paxos::kVotersMax) + " nodes");
  for (std::size_t i = 0; i < file.nodes.size(); ++i) {
    if (Status valid = ValidateNode(file.nodes[i], PathOf(i)); !valid.ok()) return valid;
  }
  return ValidateDistinct(file.nodes);
}

paxos::Result<ClusterFile> ParseClusterFile(std::string_view text) {
  const paxos::Result<json::value> value = ParseJson(text);
  if (!value.has_value()) return Invalid("the file", "is not JSON: " + value.error().message());
  ObjectReader reader(*value, "",
                      {"format", "cluster", "alpha", "made", "above", "epoch", "backup", "nodes"});
  const std::uint64_t format = reader.Number("format");
  if (reader.status().ok() && (format < kFormat || format > kFormatWithClock))
    return Invalid("format", "is " + std::to_string(format) + ", this program knows 1 to 3");
  ClusterFile file;
  file.cluster = paxos::ClusterId(reader.Number("cluster"));
  const std::uint64_t alpha = reader.Number("alpha");
  file.alpha = alpha > kAlphaMax ? 0 : static_cast<std::uint32_t>(alpha);
  if (Status read = ReadBeginning(reader, format, file); !read.ok()) return read;
  const json::array* nodes = reader.Array("nodes");
  if (nodes == nullptr) return reader.status();
  for (std::size_t i = 0; i < nodes->size(); ++i) {
    paxos::Result<ClusterNode> node = ParseNode((*nodes)[i], PathOf(i));
    if (!node.has_value()) return node.error();
    file.nodes.push_back(*std::move(node));
  }
  if (Status valid = Validate(file); !valid.ok()) return valid;
  return file;
}

// Laid out by hand: this file is for people to read and compare.
std::string ToJson(const ClusterFile& file) {
  const std::uint64_t older = file.epoch != 0 ? kFormatWithEpoch : kFormat;
  const auto field = [](const std::string& name, std::uint64_t number) {
    return number == 0 ? "" : ",\n  \"" + name + "\": " + std::to_string(number);
  };
  std::string out =
      "{\n  \"format\": " + std::to_string(file.made != 0 ? kFormatWithClock : older) +
      ",\n  \"cluster\": " + std::to_string(file.cluster.value()) +
      ",\n  \"alpha\": " + std::to_string(file.alpha) + field("made", file.made) +
      field("above", file.above) + field("epoch", file.epoch) + field("backup", file.backup) +
      ",\n  \"nodes\": [";
  for (std::size_t i = 0; i < file.nodes.size(); ++i) {
    out += i == 0 ? "\n" : ",\n";
    out += "    " + ToJson(file.nodes[i]);
  }
  return out + "\n  ]\n}\n";
}

paxos::Result<ClusterFile> ReadClusterFile(const std::string& path) {
  const paxos::Result<std::string> text = ReadSettingsFile(path);
  if (!text.has_value()) return text.error().Annotate("cluster file " + path);
  paxos::Result<ClusterFile> file = ParseClusterFile(*text);
  if (!file.has_value())
    return file.error().Annotate("cluster file " + path + PlaceOfError(*text, file.error()));
  return file;
}

Status WriteNewClusterFile(const std::string& path, const ClusterFile& file) {
  const Status written = paxos::storage::detail::WriteNewFile(path, 0644, ToJson(file));
  if (written.code() != ErrorCode::kConflict) return written.Annotate("cluster file");
  return {ErrorCode::kConflict, "cluster file " + path + " exists: a cluster is made once"};
}

}  // namespace lockservice
