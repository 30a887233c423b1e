// lockd's subcommands. Each returns how the process ends and has said why on stderr by then.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "paxos/options.h"
#include "service/program/exit_code.h"
#include "service/program/program.h"

namespace lockservice {

using paxos::cli::ErrorLines;
using paxos::cli::ExitCode;
using paxos::cli::ExitCodeOf;

// The whole program, for its own `main` and for the simulator's.
int RunLockd(int argc, char** argv);

struct DevFlags {
  std::string directory = "lockd-dev";
  std::uint32_t servers = 0;  // 0: as many as the folder has, or three
  // Of the first server. The others have those that follow.
  unsigned port = 7201;
  unsigned redis_port = 6379;
  unsigned http_port = 7280;
  unsigned zookeeper_port = 2181;
  unsigned peer_port = 7101;
  bool has_free_ports = false;
};
// Runs a whole cluster on this machine, until SIGTERM, SIGINT or SIGHUP.
ExitCode Dev(const DevFlags& flags);

struct GenesisFlags {
  std::string out{};
  std::vector<std::string> nodes{};       // "n1=127.0.0.1:7101,127.0.0.1:7201"
  std::uint32_t alpha = 0;                // 0: the default
  std::uint32_t epoch = 0;                // of a cluster that is to be restored from a backup
  std::string backup{};                   // that one, if there is one
  std::vector<std::string> priorities{};  // "n1=10"
};
// Draws the ids of a new cluster and writes its cluster file.
ExitCode Genesis(const GenesisFlags& flags);

struct InitFlags {
  std::string cluster_file{};
  std::string name{};
  std::string directory{};
  bool again = false;  // although a disk was made for the node before
};
// Makes a directory the disk of one of the cluster's nodes.
ExitCode Init(const InitFlags& flags);

struct RestoreFlags {
  std::string cluster_file{};
  std::string name{};
  std::string directory{};
  std::string backup{};  // empty: there is none
  std::uint64_t stopped_for_ms = 0;
  std::uint64_t longest_ttl_ms = 24 * 60 * 60 * 1000;
  bool again = false;  // as in InitFlags
  bool abandons_longer_ttls = false;
};
// The same for a cluster that takes the place of one that is lost (S24).
ExitCode Restore(const RestoreFlags& flags);

struct ServeFlags {
  std::string cluster_file{};  // a server that has joined needs none
  std::string directory{};
  std::string listen_peer{};    // empty: as the cluster file says
  std::string listen_client{};  // empty: as the cluster file says
  std::vector<std::string> http_hosts{};
  std::vector<std::string> moved{};  // "77120983=10.0.1.2:7101,10.0.1.2:7201"
  std::string redis{};               // empty: that door stays shut
  std::string http{};
  std::string zookeeper{};
  std::string redis_del = "user";
  std::string redis_master = "mymaster";
  std::string redis_announce{};
  bool redis_flush = false;
  bool redis_one_master = false;
  bool redis_no_lua = false;
  std::string disputes = "refuse";
  std::string tls_directory{};  // empty: there is none, as with the next two
  std::string access_file{};
  std::string audit_file{};
  bool audits_all = false;
  std::string log_level = "info";
  bool insecure = false;
  std::uint64_t log_bytes_max = paxos::ReplicaOptions{}.log_bytes_max;
  int ready_fd = 1;
  bool stays_if_removed = false;
  std::uint32_t clients_max = 0;  // of each port; 0: the default, as with the next one
  std::uint32_t clients_per_address_max = 0;
  std::uint32_t read_lease_ms = 0;  // 0: off, as with the next two
  std::uint32_t gather_ms = 1;
  std::uint32_t spare_delay_ms = 4;
  std::uint32_t election_timeout_ms = 250;
};
// Serves until SIGTERM or SIGINT, or until the cluster removes it.
ExitCode Run(const ServeFlags& flags);
// Before anything is opened: a number that is free at the start may be a log's later.
paxos::Status CheckReadyFd(int fd);

// How a running cluster is reached. What is empty comes from lockctl's variables.
struct ContactFlags {
  std::string endpoints{};
  std::string tls_directory{};
  std::string token_file{};
  std::uint64_t patience_ms = 10'000;
};

struct JoinFlags {
  ServeFlags serve{};
  ContactFlags contact{};
  std::string name{};  // empty: that of the member that is replaced, as with the next two
  std::string peer{};
  std::string client{};
  std::string replace{};  // a name or a node id; empty: nobody
  std::optional<std::uint32_t> priority{};
  std::uint64_t abandon = 0;  // the node whose disk may be moved aside although it looks healthy
  bool no_add = false;
  bool no_run = false;
  bool read_replica = false;

  [[nodiscard]] bool serves() const { return !no_add && !no_run; }
};
// Makes the disk of a new member, has the cluster add it, and serves.
ExitCode Join(const JoinFlags& flags);

struct DoctorFlags {
  std::string directory{};
  std::string cluster_file{};  // empty: there is none
  ContactFlags contact{.patience_ms = 2'000};
};
// Explains a directory without changing it.
ExitCode Doctor(const DoctorFlags& flags);

struct SalvageFlags {
  std::vector<std::string> sources{};  // directories and backups
  std::string out{};
  bool accepts_loss = false;
};
// Writes the newest sound state of the sources as a backup.
ExitCode Salvage(const SalvageFlags& flags);

struct TokenFlags {
  std::string out{};  // empty: the token is printed
};
// Draws a token for a user, and prints its digest for the access file.
ExitCode MakeToken(const TokenFlags& flags);

// Says `status` on stderr; its exit code.
ExitCode Complain(const paxos::Status& status);

}  // namespace lockservice
