#include "tests/rig/cluster.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

#include "storage/data_directory.h"
#include "tests/rig/free_ports.h"

namespace rig {

using paxos::ErrorCode;
using paxos::Status;

namespace {

// Makes servers save their state whenever the log has grown by 512 KiB.
constexpr const char* kLogMaxWithFaults = "4MiB";

paxos::Result<std::string> MakeDirectory(const std::string& parent) {
  std::string path = parent + "/lockbench-XXXXXX";
  if (::mkdtemp(path.data()) == nullptr)
    return Status(ErrorCode::kIo, "make a directory in " + parent + ": " + std::strerror(errno));
  return path;
}

std::string EndOfFile(const std::string& path) {
  constexpr std::size_t kShown = 2000;
  const std::string all = ReadAll(path);
  return all.substr(all.size() - std::min(all.size(), kShown));
}

}  // namespace

paxos::Result<Cluster> Cluster::Make(const ClusterOptions& options) {
  auto directory = MakeDirectory(options.parent_directory);
  if (!directory) return directory.error();
  Cluster cluster(options, *std::move(directory));
  for (std::size_t i = 0; i < options.nodes; ++i)
    if (Status status = cluster.AddNode(); !status.ok()) return status;
  if (Status status = cluster.Create(); !status.ok()) return status;
  return cluster;
}

Status Cluster::StartAll(const std::string& lockd) {
  for (std::size_t node = 0; node < size(); ++node)
    if (Status status = Launch(node, lockd); !status.ok()) return status;
  return Status::Ok();
}

// A cluster that was moved from has no directory and no nodes.
Cluster::~Cluster() {
  nodes_.clear();
  std::error_code ignored;
  if (!directory_.empty() && !is_kept_) std::filesystem::remove_all(directory_, ignored);
}

Status Cluster::AddNode() {
  constexpr std::size_t kPortsAtOnce = 15;
  if (spare_ports_.size() < 3) spare_ports_ = FreePorts(kPortsAtOnce);
  if (spare_ports_.size() < 3) return {ErrorCode::kIo, "no free ports on 127.0.0.1"};
  const std::string host = options_.host_of(nodes_.size());
  const auto take_address = [&] {
    const int port = spare_ports_.back();
    spare_ports_.pop_back();
    return host + ":" + std::to_string(port);
  };
  Node& node = nodes_.emplace_back();
  node.member_name = node.name = "n" + std::to_string(nodes_.size());
  node.peer_address = take_address();
  node.peer_port = options_.with_faults ? take_address() : node.peer_address;
  node.client_address = take_address();
  return Status::Ok();
}

Status Cluster::Create() {
  std::vector<std::string> genesis{"genesis", "--out", file()};
  for (const Node& node : nodes_) {
    genesis.push_back("--node");
    genesis.push_back(node.name + "=" + node.peer_address + "," + node.client_address);
  }
  Status status = RunToEnd(genesis);
  for (Node& node : nodes_) {
    if (!status.ok()) break;
    status = RunToEnd({"init", "--cluster", file(), "--name", node.name, "--dir", File(node.name)});
    if (const auto identity = paxos::storage::ReadIdentity(File(node.name)))
      node.id = identity->node;
  }
  return status;
}

Status Cluster::RunToEnd(const std::vector<std::string>& arguments) const {
  const std::string& lockd = options_.founder.empty() ? options_.lockd : options_.founder;
  std::vector<std::string> command{lockd};
  command.insert(command.end(), arguments.begin(), arguments.end());
  const std::string log = File(arguments.front() + ".log");
  paxos::Result<Process> process = Process::Start(command, {log});
  if (!process) return process.error();
  const int code = process->Wait();
  if (code == 0) return Status::Ok();
  return {ErrorCode::kInternal, lockd + " " + arguments.front() + " ended with exit code " +
                                    std::to_string(code) + ": " + EndOfFile(log)};
}

Status Cluster::Launch(std::size_t node, const std::string& lockd) {
  const std::string& name = nodes_[node].name;
  std::vector<std::string> command = WordsToStart(node);
  command.insert(command.begin(), lockd);
  if (options_.clients_max > 0) {
    const std::string most = std::to_string(options_.clients_max);
    command.insert(command.end(), {"--clients-max", most, "--clients-per-address-max", most});
  }
  Environment environment;
  if (options_.with_faults) {
    SetDisk(node, DiskState::kFine);
    environment = {{kDiskStateVariable, File(name + ".disk")},
                   {"LD_PRELOAD", "libdisk_faults.so"},  // a path here could have no space
                   {"LD_LIBRARY_PATH", std::filesystem::path(options_.lockd).parent_path()}};
    command.insert(command.end(),
                   {"--listen-peer", nodes_[node].peer_port, "--log-max", kLogMaxWithFaults});
  }
  paxos::Result<Process> process =
      Process::Start(command, {.out = File(name + ".log"), .environment = environment});
  if (!process) return process.error();
  nodes_[node].process = *std::move(process);
  return Status::Ok();
}

void Cluster::SetDisk(std::size_t node, DiskState state) const {
  const std::string path = File(nodes_[node].name + ".disk");
  // Servers have mapped the file, so it is written and never made anew.
  std::fstream file(path, std::ios::in | std::ios::out);
  if (!file.is_open()) file.open(path, std::ios::out);
  file.put(static_cast<char>(state));
}

Status Cluster::StopAll() {
  for (const Node& node : nodes_) node.process.Signal(SIGTERM);
  std::string unclean;
  for (Node& node : nodes_) {
    if (!node.process.is_running()) continue;
    if (const int code = node.process.Wait(); code != 0)
      unclean += node.name + " ended with exit code " + std::to_string(code) + "; ";
  }
  return unclean.empty() ? Status::Ok() : Status(ErrorCode::kInternal, unclean + "\n" + Logs());
}

// ---- members that change --------------------------------------------------------------------

Status Cluster::Join(std::optional<std::size_t> replaces) {
  if (Status status = AddNode(); !status.ok()) return status;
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
  if (self.is_founder) return {"run", "--cluster", file(), "--dir", File(self.name)};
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
      std::filesystem::path(options_.lockd).replace_filename("lockctl").string(), "--endpoints",
      EndpointList()};
  command.insert(command.end(), words.begin(), words.end());
  return Process::Start(command, {File("lockctl.log")});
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

// ---- what it is like ------------------------------------------------------------------------

std::vector<std::string> Cluster::endpoints() const {
  std::vector<std::string> endpoints;
  for (const Node& node : nodes_)
    if (node.standing != Standing::kGone) endpoints.push_back(node.client_address);
  return endpoints;
}

std::vector<std::string> Cluster::data_directories() const {
  std::vector<std::string> directories;
  for (const Node& node : nodes_) directories.push_back(File(node.name));
  return directories;
}

std::string Cluster::Logs() const {
  std::string logs;
  for (const Node& node : nodes_)
    if (node.standing != Standing::kGone)
      logs += "---- " + node.name + "\n" + EndOfFile(File(node.name + ".log"));
  if (const std::string said = EndOfFile(File("lockctl.log")); !said.empty())
    logs += "---- lockctl\n" + said;
  return logs;
}

double Cluster::cpu_seconds() const {
  double seconds = 0;
  for (const Node& node : nodes_) seconds += CpuSeconds(node.process.pid());
  return seconds;
}

std::vector<double> Cluster::resident_megabytes() const {
  std::vector<double> megabytes;
  for (const Node& node : nodes_) megabytes.push_back(ResidentMegabytes(node.process.pid()));
  return megabytes;
}

// Files come and go meanwhile.
std::vector<double> Cluster::directory_megabytes() const {
  std::vector<double> sizes;
  for (const std::string& directory : data_directories()) {
    std::uintmax_t bytes = 0;
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator at(directory, error), end;
         !error && at != end; at.increment(error)) {
      std::error_code gone;
      const std::uintmax_t size = at->is_regular_file(gone) ? at->file_size(gone) : 0;
      if (!gone) bytes += size;
    }
    sizes.push_back(static_cast<double>(bytes) / 1048576);
  }
  return sizes;
}

bool Cluster::is_saving() const {
  const std::vector<std::string> directories = data_directories();
  return std::any_of(directories.begin(), directories.end(), [](const std::string& directory) {
    std::error_code ignored;
    return std::filesystem::exists(directory + "/snapshots/saving", ignored);
  });
}

}  // namespace rig
