#include "bench/lockbench/cluster.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <system_error>
#include <utility>

#include "bench/lockbench/free_ports.h"
#include "storage/data_directory.h"

namespace bench {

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
  std::ifstream file(path);
  const std::string all(std::istreambuf_iterator<char>(file), {});
  return all.substr(all.size() - std::min(all.size(), kShown));
}

}  // namespace

Cluster::Cluster(const ClusterOptions& options, std::string directory)
    : lockd_(options.lockd),
      with_faults_(options.with_faults),
      clients_max_(options.clients_max),
      directory_(std::move(directory)) {}

paxos::Result<Cluster> Cluster::Start(const ClusterOptions& options) {
  auto directory = MakeDirectory(options.parent_directory);
  if (!directory) return directory.error();
  Cluster cluster(options, *std::move(directory));
  for (std::size_t i = 0; i < options.nodes; ++i)
    if (Status status = cluster.AddNode(); !status.ok()) return status;
  Status status = cluster.Create();
  for (std::size_t node = 0; status.ok() && node < cluster.size(); ++node)
    status =
        cluster.Launch(node, options.first_lockd.empty() ? options.lockd : options.first_lockd);
  if (!status.ok()) return status;
  return cluster;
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
  const auto take_address = [&] {
    const int port = spare_ports_.back();
    spare_ports_.pop_back();
    return "127.0.0.1:" + std::to_string(port);
  };
  Node& node = nodes_.emplace_back();
  node.member_name = node.name = "n" + std::to_string(nodes_.size());
  node.peer_address = take_address();
  node.peer_port = with_faults_ ? take_address() : node.peer_address;
  node.client_address = take_address();
  return Status::Ok();
}

Status Cluster::Create() {
  std::vector<std::string> genesis{"genesis", "--out", File("cluster.json")};
  for (const Node& node : nodes_) {
    genesis.push_back("--node");
    genesis.push_back(node.name + "=" + node.peer_address + "," + node.client_address);
  }
  Status status = RunToEnd(genesis);
  for (Node& node : nodes_) {
    if (!status.ok()) break;
    status = RunToEnd(
        {"init", "--cluster", File("cluster.json"), "--name", node.name, "--dir", File(node.name)});
    if (const auto identity = paxos::storage::ReadIdentity(File(node.name)))
      node.id = identity->node;
  }
  return status;
}

Status Cluster::RunToEnd(const std::vector<std::string>& arguments) const {
  std::vector<std::string> command{lockd_};
  command.insert(command.end(), arguments.begin(), arguments.end());
  const std::string log = File(arguments.front() + ".log");
  paxos::Result<Process> process = Process::Start(command, log);
  if (!process) return process.error();
  const int code = process->Wait();
  if (code == 0) return Status::Ok();
  return {ErrorCode::kInternal, lockd_ + " " + arguments.front() + " ended with exit code " +
                                    std::to_string(code) + ": " + EndOfFile(log)};
}

void Cluster::Kill(std::size_t node) {
  nodes_[node].process.Signal(SIGKILL);
  nodes_[node].process.Wait();
}

Status Cluster::Launch(std::size_t node, const std::string& lockd) {
  const std::string& name = nodes_[node].name;
  std::vector<std::string> command = WordsToStart(node);
  command.insert(command.begin(), lockd);
  if (clients_max_ > 0) {
    const std::string most = std::to_string(clients_max_);
    command.insert(command.end(), {"--clients-max", most, "--clients-per-address-max", most});
  }
  if (with_faults_) {
    SetDisk(node, DiskState::kFine);
    const std::vector<std::string> environment{
        "/usr/bin/env", std::string(kDiskStateVariable) + "=" + File(name + ".disk"),
        "LD_PRELOAD=libdisk_faults.so",  // a path here could have no space
        "LD_LIBRARY_PATH=" + std::filesystem::path(lockd_).parent_path().string()};
    command.insert(command.begin(), environment.begin(), environment.end());
    command.insert(command.end(),
                   {"--listen-peer", nodes_[node].peer_port, "--log-max", kLogMaxWithFaults});
  }
  paxos::Result<Process> process = Process::Start(command, File(name + ".log"));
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

paxos::Result<PeerProxy::Server> Cluster::peer(std::size_t node) const {
  const auto reached_at = paxos::net::ParseAddress(nodes_[node].peer_address);
  const auto listens_at = paxos::net::ParseAddress(nodes_[node].peer_port);
  if (!reached_at) return reached_at.error();
  if (!listens_at) return listens_at.error();
  return PeerProxy::Server{nodes_[node].id, *reached_at, *listens_at};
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

}  // namespace bench
