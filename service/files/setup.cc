#include "service/files/setup.h"

#include <algorithm>
#include <filesystem>
#include <set>

#include "service/common/names.h"
#include "storage/data_directory.h"
#include "storage/files/replace_file.h"
#include "storage/making.h"
#include "storage/seal.h"

namespace paxos::service {
namespace {

constexpr const char* kSetupFile = "service";

Status Invalid(std::string why) { return {ErrorCode::kInvalidArgument, std::move(why)}; }

Status ExplainMissing(const std::string& directory) {
  if (storage::ReadIdentity(directory)) {
    return {ErrorCode::kDamaged,
            directory +
                " has no file `service`. If the server has never run, remove the directory and "
                "make it again. Otherwise replace this server by Join"};
  }
  return {ErrorCode::kNotFound,
          directory +
              " is no data directory. A founder's first one is made by Init. If this server has "
              "run before, see whether its disk is mounted; if the disk is lost, replace the "
              "server by Join, or use Salvage and Restore if most disks are lost"};
}

Result<Setup> ReadSetupFile(const std::string& directory) {
  const std::string path = directory + "/" + kSetupFile;
  const Result<std::string> sealed = storage::ReadFile(path);
  if (!sealed && sealed.error().code() == ErrorCode::kNotFound) return ExplainMissing(directory);
  if (!sealed) return sealed.error();
  Result<Setup> setup = storage::Unseal<Setup>(kSetupFile, *sealed);
  if (setup) return setup;
  return setup.error().Annotate(path + " cannot be read, so replace this server by Join");
}

}  // namespace

std::string Setup::ClientAddressesOfOthers() const {
  std::string list;
  for (const MemberInfo& other : others) {
    if (!other.client_address.empty()) list += (list.empty() ? "" : ",") + other.client_address;
  }
  return list;
}

Result<Setup> detail::SetupOfFounderIn(const Origin& origin, const std::string& cluster,
                                       const std::string& self,
                                       const std::vector<std::string>& servers,
                                       std::uint32_t alpha) {
  if (cluster.empty()) return Invalid("the cluster needs a name");
  if (servers.empty() || servers.size() > kVotersMax)
    return Invalid("a cluster has 1 to " + std::to_string(kVotersMax) + " servers; 3 are usual");
  Setup setup{.cluster = ClusterIdOf(cluster), .alpha = alpha};
  std::set<std::string> taken;
  std::string names;
  for (const std::string& text : servers) {
    Result<MemberInfo> server = ParseServer(text);
    if (!server) return server.error();
    for (const std::string& word : {server->name, server->peer_address, server->client_address}) {
      if (!taken.insert(word).second)
        return Invalid("two servers have " + word + ": each needs its own name and addresses");
    }
    server->node = FounderIdIn(origin, cluster, server->name);
    if (std::ranges::count(setup.founders, server->node) > 0)
      return Invalid("the name " + server->name +
                     " gives the id of another founder: choose another");
    setup.founders.push_back(server->node);
    names += (names.empty() ? "" : ", ") + server->name;
    if (server->name == self) {
      setup.self = *server;
    } else {
      setup.others.push_back(*server);
    }
  }
  if (setup.self.node != NodeId{}) return setup;
  return Invalid("this server, \"" + self + "\", is not among the founders (" + names +
                 "). List all of them, the same on each machine. A server that comes later uses "
                 "Join");
}

Status MakeDirectory(const std::string& directory, const Setup& setup) {
  return detail::MakeDirectory(directory, setup,
                               [](const std::string& /*draft*/) { return Status::Ok(); });
}

Status detail::MakeDirectory(const std::string& directory, const Setup& setup,
                             const std::function<Status(const std::string& draft)>& fill) {
  std::error_code left_to_init;  // which says why it cannot make the directory
  std::filesystem::path path = std::filesystem::absolute(directory, left_to_init);
  if (!path.has_filename()) path = path.parent_path();
  std::filesystem::create_directories(path.parent_path(), left_to_init);
  const storage::Identity identity{setup.cluster, setup.self.node, setup.self.name};
  const auto fill_all = [&](const std::string& draft) {
    if (Status filled = fill(draft); !filled.ok()) return filled;
    std::string sealed;
    storage::SealTo(kSetupFile, setup, &sealed);
    return storage::ReplaceFile(draft + "/" + kSetupFile, sealed);
  };
  return storage::detail::MakeDataDirectory(
      directory, {.identity = identity, .genesis = setup.genesis(), .fill = fill_all});
}

Result<Setup> ReadSetup(const std::string& directory) {
  if (!storage::detail::IsHalfMade(directory)) return ReadSetupFile(directory);
  return Status(ErrorCode::kNotFound,
                directory + " is half made: repeat the Init, Join or Restore that was interrupted");
}

Result<Setup> detail::ReadSetupEvenIfNearlyMade(const std::string& directory) {
  if (!storage::detail::IsNearlyMade(directory)) return ReadSetup(directory);
  const std::string below = storage::detail::MakingPath(directory);
  return ReadSetupFile(storage::Exists(below + "/" + kSetupFile).value_or(true) ? below
                                                                                : directory);
}

}  // namespace paxos::service
