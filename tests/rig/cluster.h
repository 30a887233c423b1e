// A cluster of lockd processes on this machine, for as long as a run takes: free loopback ports, a
// temporary directory on a real disk, stopped by pid and removed afterwards.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "paxos/types.h"
#include "quorate/result.h"
#include "tests/rig/disk_faults.h"
#include "tests/rig/process.h"

namespace rig {

struct ClusterOptions {
  std::string lockd{};             // the program
  std::string parent_directory{};  // where the temporary one is made
  std::uint32_t nodes = 3;
  // For a run that strikes more than processes: SetDisk works, and servers reach each other at
  // addresses where a PeerProxy must listen. They also save their state every few seconds.
  bool with_faults = false;
  std::uint32_t clients_max = 0;  // connections that a server takes; 0: its default
  std::function<std::string(std::size_t node)> host_of = [](std::size_t) { return "127.0.0.1"; };
  std::string founder{};  // an older lockd that makes the cluster file and the disks instead
};

// Where a server stands in a run that changes members.
enum class Standing : std::uint8_t {
  kMember,
  kStarting,  // `lockd join` runs, and has not made its disk yet
  kJoining,
  kLeaving,  // it is being removed or replaced, and will end by itself
  kDown,     // a member that is kept from running
  kGone,
};

// Nodes are numbered in the order in which they came, and keep their numbers when others go.
class Cluster {
 public:
  // Makes the cluster file and the disks. No node runs yet.
  static paxos::Result<Cluster> Make(const ClusterOptions& options);
  // Kills what runs and removes the directory, unless it is to be kept.
  ~Cluster();
  Cluster(Cluster&&) noexcept = default;
  Cluster& operator=(Cluster&&) = delete;

  [[nodiscard]] std::size_t size() const { return nodes_.size(); }
  // The nodes that run, unless they are struck.
  [[nodiscard]] std::vector<std::size_t> present() const;
  [[nodiscard]] bool IsPresent(std::size_t node) const;
  // Clients' addresses of the nodes that are not gone.
  [[nodiscard]] std::vector<std::string> endpoints() const;
  // Those of the members, with commas.
  [[nodiscard]] std::string EndpointList() const;
  [[nodiscard]] std::string file() const { return File("cluster.json"); }
  [[nodiscard]] const std::string& directory() const { return directory_; }
  void KeepDirectory() { is_kept_ = true; }
  [[nodiscard]] std::vector<std::string> data_directories() const;

  // Each node runs this program until its first Restart. The nodes need a moment to elect.
  paxos::Status StartAll(const std::string& lockd);
  // A test that starts a node in its own way gives lockd these words, and assigns to `process`.
  [[nodiscard]] std::vector<std::string> WordsToStart(std::size_t node) const;
  void Signal(std::size_t node, int signal) const { nodes_[node].process.Signal(signal); }
  [[nodiscard]] Process& process(std::size_t node) { return nodes_[node].process; }
  // SIGKILL, and waits for the end.
  void Kill(std::size_t node) { nodes_[node].process.Kill(); }
  // Whether it ended by itself; ExitCodeOf then says how, once.
  [[nodiscard]] bool HasEnded(std::size_t node) const {
    return IsRunning(node) && nodes_[node].process.HasEnded();
  }
  int ExitCodeOf(std::size_t node) { return nodes_[node].process.Wait(); }
  [[nodiscard]] bool IsRunning(std::size_t node) const { return nodes_[node].process.is_running(); }
  paxos::Status Restart(std::size_t node) { return Launch(node, options_.lockd); }
  // SIGTERM to all; kInternal if one ends in another way than by its own will.
  paxos::Status StopAll();
  void SetDisk(std::size_t node, DiskState state) const;
  // What went wrong, if nodes have ended that should run: the end of each one's log.
  [[nodiscard]] std::string Logs() const;

  // ---- members that change
  // Starts a new node with `lockd join`, as node size() - 1. If the one that it replaces is gone,
  // it takes that one's name and addresses, as a machine with a new disk does.
  paxos::Status Join(std::optional<std::size_t> replaces);
  // Whether a node that is starting has made its disk. Then it has an id, and is joining.
  bool HasMadeItsDisk(std::size_t node);
  void SetStanding(std::size_t node, Standing standing) { nodes_[node].standing = standing; }
  [[nodiscard]] Standing standing(std::size_t node) const { return nodes_[node].standing; }
  // Whether the change that it takes part in explains this exit code.
  [[nodiscard]] bool MayEndWith(std::size_t node, int exit_code) const;
  // What it says goes to the file `lockctl.log`, which Logs shows.
  [[nodiscard]] paxos::Result<Process> StartLockctl(const std::vector<std::string>& words) const;
  // "n4": of its directory and its log.
  [[nodiscard]] const std::string& name(std::size_t node) const { return nodes_[node].name; }
  [[nodiscard]] const std::string& member_name(std::size_t node) const {
    return nodes_[node].member_name;
  }
  [[nodiscard]] paxos::NodeId id(std::size_t node) const { return nodes_[node].id; }
  [[nodiscard]] const std::string& endpoint(std::size_t node) const {
    return nodes_[node].client_address;
  }
  [[nodiscard]] const std::string& peer_address(std::size_t node) const {
    return nodes_[node].peer_address;
  }
  [[nodiscard]] const std::string& peer_port(std::size_t node) const {
    return nodes_[node].peer_port;
  }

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
    std::string member_name{};
    paxos::NodeId id{};
    Standing standing = Standing::kMember;
    bool is_founder = true;
    std::optional<std::size_t> replaces{};
    Process process{};
  };

  Cluster(ClusterOptions options, std::string directory)
      : options_(std::move(options)), directory_(std::move(directory)) {}
  paxos::Status AddNode();
  paxos::Status Create();
  paxos::Status Launch(std::size_t node, const std::string& lockd);
  paxos::Status RunToEnd(const std::vector<std::string>& arguments) const;
  [[nodiscard]] std::string File(const std::string& name) const { return directory_ + "/" + name; }

  ClusterOptions options_;
  std::string directory_;
  std::vector<Node> nodes_;
  std::vector<int> spare_ports_;
  bool is_kept_ = false;
};

}  // namespace rig
