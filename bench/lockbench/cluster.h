// A cluster of lockd processes on this machine, for as long as a run takes: free loopback ports, a
// temporary directory on a real disk, stopped by pid and removed afterwards.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "bench/disk_faults/disk_faults.h"
#include "bench/lockbench/peer_proxy.h"
#include "bench/lockbench/process.h"
#include "paxos/result.h"

namespace bench {

struct ClusterOptions {
  std::string lockd{};             // the program
  std::string parent_directory{};  // where the temporary one is made
  std::uint32_t nodes = 3;
  // For a run that strikes more than processes: SetDisk works, and servers reach each other at
  // addresses where a PeerProxy must listen (peers). They also save their state every few seconds.
  bool with_faults = false;
  std::string first_lockd{};  // what each server runs until its first Restart; empty: `lockd`
};

class Cluster {
 public:
  // Makes the cluster file and the disks, and starts the nodes; they need a moment to elect.
  static paxos::Result<Cluster> Start(const ClusterOptions& options);
  // Kills what runs and removes the directory, unless it is to be kept.
  ~Cluster();
  Cluster(Cluster&&) noexcept = default;
  Cluster& operator=(Cluster&&) = delete;

  [[nodiscard]] std::size_t size() const { return nodes_.size(); }
  // Clients' addresses, by node.
  [[nodiscard]] std::vector<std::string> endpoints() const;
  [[nodiscard]] const std::string& directory() const { return directory_; }
  void KeepDirectory() { is_kept_ = true; }
  [[nodiscard]] std::vector<std::string> data_directories() const;

  void Signal(std::size_t node, int signal) const { nodes_[node].process.Signal(signal); }
  // SIGKILL, and waits for the end.
  void Kill(std::size_t node);
  // Whether it ended by itself; ExitCodeOf then says how, once.
  [[nodiscard]] bool HasEnded(std::size_t node) const { return nodes_[node].process.has_ended(); }
  int ExitCodeOf(std::size_t node) { return nodes_[node].process.Wait(); }
  [[nodiscard]] bool IsRunning(std::size_t node) const { return nodes_[node].process.is_running(); }
  paxos::Status Restart(std::size_t node) { return Launch(node, lockd_); }
  // SIGTERM to all; kInternal if one ends in another way than by its own will.
  paxos::Status StopAll();
  void SetDisk(std::size_t node, DiskState state) const;
  [[nodiscard]] paxos::Result<std::vector<PeerProxy::Server>> peers() const;
  // What went wrong, if nodes have ended that should run: the end of each one's log.
  [[nodiscard]] std::string Logs() const;

  [[nodiscard]] double cpu_seconds() const;
  [[nodiscard]] double cpu_seconds(std::size_t node) const {
    return CpuSeconds(nodes_[node].process.pid());
  }
  [[nodiscard]] std::vector<double> resident_megabytes() const;
  [[nodiscard]] std::vector<double> directory_megabytes() const;
  // A server writes a snapshot.
  [[nodiscard]] bool is_saving() const;

 private:
  struct Node {
    std::string name{};
    std::string peer_address{};  // where others reach it
    std::string peer_port{};     // where it listens for them
    std::string client_address{};
    Process process{};
  };

  Cluster(const ClusterOptions& options, std::string directory);
  paxos::Status Create();
  paxos::Status Launch(std::size_t node, const std::string& lockd);
  paxos::Status RunToEnd(const std::vector<std::string>& arguments) const;
  [[nodiscard]] std::string File(const std::string& name) const { return directory_ + "/" + name; }

  std::string lockd_;
  bool with_faults_;
  std::string directory_;
  std::vector<Node> nodes_;
  bool is_kept_ = false;
};

// True if files there live in memory: syncs cost nothing, and figures mean nothing.
bool IsInMemory(const std::string& directory);

}  // namespace bench
