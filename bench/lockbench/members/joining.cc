// The part of Cluster that is about servers which come and go.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <csignal>
#include <filesystem>

#include "bench/lockbench/cluster.h"
#include "storage/data_directory.h"

namespace bench {

paxos::Status Cluster::Join(std::optional<std::size_t> replaces) {
  if (paxos::Status status = AddNode(); !status.ok()) return status;
  Node& node = nodes_.back();
  node.standing = Standing::kStarting;
  node.is_founder = false;
  node.replaces = replaces;
  if (replaces && nodes_[*replaces].standing == Standing::kGone) {
    const Node& old = nodes_[*replaces];
    node.member_name = old.member_name;
    node.peer_address = old.peer_address;
    node.peer_port = old.peer_port;
    node.client_address = old.client_address;
  }
  return Restart(nodes_.size() - 1);
}

// A server that ended before it was a member is given the same command again.
std::vector<std::string> Cluster::WordsToStart(std::size_t node) const {
  const Node& self = nodes_[node];
  if (self.is_founder) return {"run", "--cluster", File("cluster.json"), "--dir", File(self.name)};
  if (self.standing != Standing::kStarting && self.standing != Standing::kJoining)
    return {"run", "--data", File(self.name)};
  std::vector<std::string> words{"join",
                                 "--data",
                                 File(self.name),
                                 "--name",
                                 self.member_name,
                                 "--peer",
                                 self.peer_address,
                                 "--client",
                                 self.client_address,
                                 "--endpoints",
                                 EndpointList()};
  if (self.replaces) words.insert(words.end(), {"--replace", nodes_[*self.replaces].member_name});
  return words;
}

bool Cluster::HasMadeItsDisk(std::size_t node) {
  const auto identity = paxos::storage::ReadIdentity(File(nodes_[node].name));
  if (!identity) return false;
  nodes_[node].id = identity->node;
  nodes_[node].standing = Standing::kJoining;
  return true;
}

bool Cluster::MayEndWith(std::size_t node, int exit_code) const {
  constexpr int kRemoved = 68;
  constexpr int kUnreachable = 69;
  constexpr int kTryLater = 75;
  if (standing(node) == Standing::kLeaving) return exit_code == kRemoved;
  if (standing(node) != Standing::kStarting && standing(node) != Standing::kJoining) return false;
  return exit_code == kUnreachable || exit_code == kTryLater || exit_code == 128 + SIGTERM;
}

paxos::Result<Process> Cluster::StartLockctl(const std::vector<std::string>& words) const {
  std::vector<std::string> command{
      std::filesystem::path(lockd_).replace_filename("lockctl").string(), "--endpoints",
      EndpointList()};
  command.insert(command.end(), words.begin(), words.end());
  return Process::Start(command, File("lockctl.log"));
}

std::string Cluster::EndpointList() const {
  std::vector<std::string> list;
  for (const Node& node : nodes_)
    if (node.standing == Standing::kMember || node.standing == Standing::kLeaving)
      list.push_back(node.client_address);
  return fmt::format("{}", fmt::join(list, ","));
}

bool Cluster::IsPresent(std::size_t node) const {
  const Standing its = standing(node);
  return its == Standing::kMember || its == Standing::kJoining || its == Standing::kLeaving;
}

std::vector<std::size_t> Cluster::present() const {
  std::vector<std::size_t> nodes;
  for (std::size_t node = 0; node < size(); ++node)
    if (IsPresent(node)) nodes.push_back(node);
  return nodes;
}

}  // namespace bench
