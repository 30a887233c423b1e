#include <fcntl.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <csignal>
#include <optional>
#include <string>
#include <utility>

#include "lockservice/cluster_file/cluster_file.h"
#include "lockservice/lockd/doors.h"
#include "lockservice/lockd/forked_state.h"
#include "lockservice/lockd/lockd.h"
#include "lockservice/lockd/log.h"
#include "lockservice/lockd/report.h"
#include "lockservice/program.h"
#include "lockservice/server/log_share.h"
#include "lockservice/server/server_io.h"
#include "net/clock_watch.h"
#include "net/runtime.h"
#include "net/tcp_transport.h"
#include "storage/data_directory.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Instant;
using paxos::NodeId;
using paxos::Status;
using paxos::net::Address;

namespace {

// What a start goes by, once everything that can be checked without the disk's log is.
struct Plan {
  ClusterFile file{};
  ClusterNode self{};
  Address listen_peer{};
  Address listen_client{};
  std::size_t clients_max = 0;  // connected at once
  DoorPlan doors{};
};

paxos::Result<Address> ListenAddress(const char* flag, const std::string& text,
                                     const Address& otherwise) {
  if (text.empty()) return otherwise;
  paxos::Result<Address> address = paxos::net::ParseAddress(text);
  if (!address.has_value()) return address.error().Annotate(flag);
  return address;
}

Status CheckExposure(const ServeFlags& flags, const Address& address) {
  if (flags.insecure || paxos::net::IsLoopback(address)) return Status::Ok();
  return {ErrorCode::kInvalidArgument,
          "listen on " + ShortText(address) +
              ": other machines would be served without encryption or passwords; say --insecure "
              "if the network is trusted"};
}

template <class Options>
Status PlanDoor(const ServeFlags& flags, const char* flag, const std::string& text,
                std::optional<Options>& door) {
  if (text.empty()) return Status::Ok();
  const auto address = ListenAddress(flag, text, {});
  if (!address.has_value()) return address.error();
  door.emplace().port.address = *address;
  return CheckExposure(flags, *address);
}

paxos::Result<DoorPlan> PlanDoors(const ServeFlags& flags) {
  DoorPlan plan;
  Status planned = PlanDoor(flags, "--redis", flags.redis, plan.redis);
  if (planned.ok()) planned = PlanDoor(flags, "--http", flags.http, plan.http);
  if (!planned.ok()) return planned;
  if (plan.redis) plan.redis->deletes_any = flags.redis_del == "any";
  return plan;
}

paxos::Result<Plan> MakePlan(const ServeFlags& flags) {
  Plan plan;
  paxos::Result<ClusterFile> file = ReadClusterFile(flags.cluster_file);
  if (!file.has_value()) return file.error();
  plan.file = *std::move(file);
  const auto identity = paxos::storage::ReadIdentity(flags.directory);
  if (!identity.has_value()) return identity.error().Annotate("data directory " + flags.directory);
  const ClusterNode* self = plan.file.FindById(identity->node);
  if (identity->cluster != plan.file.cluster || self == nullptr) {
    return Status(ErrorCode::kForeign, flags.directory + " is the disk of " + ShortText(*identity) +
                                           ", which " + flags.cluster_file + " does not list");
  }
  if (identity->genesis != plan.file.genesis()) {
    return Status(
        ErrorCode::kForeign,
        flags.directory + " was made for other nodes or another alpha than " + flags.cluster_file +
            " lists: they are fixed when the cluster is made, and the nodes that still go "
            "by the old file could form a second quorum [M1]");
  }
  plan.self = *self;
  const auto peer = ListenAddress("--listen-peer", flags.listen_peer, self->peer);
  if (!peer.has_value()) return peer.error();
  const auto client = ListenAddress("--listen-client", flags.listen_client, self->client);
  if (!client.has_value()) return client.error();
  plan.listen_peer = *peer;
  plan.listen_client = *client;
  for (const Address& address : {*peer, *client}) {
    if (Status exposed = CheckExposure(flags, address); !exposed.ok()) return exposed;
  }
  const auto doors = PlanDoors(flags);
  if (!doors.has_value()) return doors.error();
  plan.doors = *doors;
  return plan;
}

ServerOptions OptionsOf(const Plan& plan, std::uint64_t log_bytes_max) {
  ServerOptions options;
  options.replica.log_bytes_max = log_bytes_max;
  options.replica.self = plan.self.id;
  options.replica.membership = plan.file.membership();
  options.replica.alpha = plan.file.alpha;
  options.replica.levels = {paxos::kCoreLevel, kLeasesLevel};
  options.age_check_interval = std::chrono::seconds{1};
  options.replica.seed = paxos::net::DrawFromSystem();
  options.replica.life = paxos::net::DrawFromSystem();
  for (const ClusterNode& node : plan.file.nodes)
    options.nodes[node.id] = ServerIdentity{node.name, ShortText(node.client)};
  return options;
}

paxos::net::TcpTransportOptions TransportOf(const Plan& plan) {
  paxos::net::TcpTransportOptions options;
  options.self = plan.self.id;
  options.cluster = plan.file.cluster;
  options.listen = plan.listen_peer;
  for (const ClusterNode& node : plan.file.nodes) {
    if (node.id != plan.self.id) options.peers[node.id] = node.peer;
  }
  return options;
}

// Logs how far a pass over the log has come: once a second, and at its end.
auto ProgressLines(const char* verb) {
  constexpr std::chrono::seconds kEvery{1};
  return [=, next = paxos::net::Now() + kEvery](paxos::Slot at, paxos::Slot of) mutable {
    const Instant now = paxos::net::Now();
    if (at != of && now < next) return;
    next = now + kEvery;
    spdlog::info("{} the log up to slot {} of {}", verb, at.value(), of.value());
  };
}

// A node of the cluster, from its disk to its ports.
class Lockd final : private paxos::NodeEvents {
 public:
  Lockd(paxos::net::Runtime& runtime, const Plan& plan, std::uint64_t log_bytes_max,
        paxos::storage::LevelDbStorage& disk)
      : runtime_(runtime),
        plan_(plan),
        transport_(runtime, TransportOf(plan)),
        server_(OptionsOf(plan, log_bytes_max), disk, transport_, this),
        loop_(runtime, transport_, server_,
              ServerLoopOptions{plan.file.cluster, plan.listen_client, plan.clients_max}),
        report_(runtime, server_, plan.file, log_bytes_max) {
    disk.Start(server_.node());
    server_.FreezeBy(ForkState);
    report_.Follow(loop_);
    loop_.WhenCastOut([this](const Status& why) { End(ExitCodeOf(why), why); });
  }

  Status Recover() {
    Status recovered = loop_.Recover(ProgressLines("replayed"));
    if (!recovered.ok()) return recovered;
    const bool is_begun = server_.node().replica().compaction().newest().mark != paxos::Slot{};
    if (plan_.file.epoch == 0 || is_begun) return recovered;
    return {ErrorCode::kDamaged,
            "the directory lacks the state that its cluster goes on from: `lockd restore` was not "
            "finished. Remove the directory, and restore it again"};
  }
  Status OpenPorts() {
    Status opened = loop_.OpenPorts();
    if (!opened.ok() || (!plan_.doors.redis && !plan_.doors.http)) return opened;
    return doors_.emplace(runtime_, plan_.file, server_, access_).Open(plan_.doors);
  }

  // What tests and scripts wait for.
  [[nodiscard]] std::string ReadyLine() const {
    return "ready node=" + plan_.self.name + " peer=" + ShortText(transport_.address()) +
           " client=" + ShortText(loop_.client_address()) + (doors_ ? doors_->Addresses() : "");
  }
  [[nodiscard]] const Server& server() const { return server_; }
  [[nodiscard]] ExitCode exit_code() const { return exit_code_; }

 private:
  void OnProposal(const paxos::Done& /*outcome*/,
                  const std::optional<std::string>& /*reply*/) override {}
  void OnFailed(const Status& why) override { End(ExitCodeOf(why), why); }
  void OnRestored(const paxos::SnapshotInfo& snapshot) override {
    spdlog::info("went on with the snapshot of slot {}, {}", snapshot.mark.value(),
                 SizeText(snapshot.bytes));
  }
  void OnSnapshotLost(const Status& why) override {
    spdlog::warn("no snapshot, and so the log grows until the next try: {}", why.ToString());
  }

  void End(ExitCode code, const Status& why) {
    spdlog::error("{}", why.ToString());
    exit_code_ = code;
    runtime_.Stop();
  }

  paxos::net::Runtime& runtime_;
  const Plan& plan_;
  Access access_;
  paxos::net::TcpTransport transport_;
  Server server_;
  ServerLoop loop_;
  OperatorReport report_;
  std::optional<Doors> doors_;
  paxos::net::ClockWarnings clock_warnings_{
      runtime_, [](const std::string& warning) { spdlog::warn("{}", warning); }};
  ExitCode exit_code_ = ExitCode::kOk;
};

ExitCode CannotStart(ExitCode code, const Status& why) {
  spdlog::error("cannot start: {}", why.ToString());
  return code;
}

// For the log's tables, peers and strangers at their port, and whatever the libraries open. Clients
// get the rest: a disk that can open no file has failed.
constexpr std::size_t kFilesOfItsOwn = 512;

// The ports for clients get equal shares.
void ShareFiles(std::size_t files, Plan& plan) {
  const std::size_t ports = 1U + (plan.doors.redis ? 1U : 0U) + (plan.doors.http ? 1U : 0U);
  const std::size_t rest = files - std::min(files, kFilesOfItsOwn);
  plan.clients_max = std::min(rest / ports, ServerLoopOptions{}.connections_max);
  if (plan.doors.redis) plan.doors.redis->port.connections_max = plan.clients_max;
  if (plan.doors.http) plan.doors.http->port.connections_max = plan.clients_max;
}

// Debian and Ubuntu map a machine's own name to 127.0.1.1.
void WarnIfUnreachable(const Address& address) {
  if (paxos::net::IsLoopback(address)) return;
  const auto found = paxos::net::Resolve(address);
  if (!found.has_value() || !paxos::net::IsLoopback(found->front())) return;
  spdlog::warn(
      "{} is {} here, which other machines do not reach: name another address with --listen-peer "
      "and --listen-client",
      ShortText(address), ShortText(found->front()));
}

// How long the ready line may keep the loop from beginning.
constexpr std::chrono::milliseconds kReadyLineMax{100};

// Before anything is opened: a number that is free now may be a log's later.
Status CheckReadyFd(int fd) {
  if (fcntl(fd, F_GETFD) >= 0) return Status::Ok();
  return {ErrorCode::kInvalidArgument,
          "--ready-fd: nothing is open as file descriptor " + std::to_string(fd)};
}

// SIGHUP comes from a terminal that closes, and from whoever rotates logs.
void OnSignal(paxos::net::Runtime& runtime, int signal) {
  if (signal == SIGHUP) {
    spdlog::info("SIGHUP: serving on; nothing is reopened or read anew, since the log is stderr");
    return;
  }
  spdlog::info("stopping: signal {}", signal);
  runtime.Stop();
}

ExitCode RunNode(const ServeFlags& flags, const Plan& plan) {
  paxos::net::Runtime runtime;
  spdlog::info("checking the log in {}", flags.directory);
  const paxos::storage::CheckProgress progress = ProgressLines("checked");
  auto disk = paxos::storage::OpenStorage(
      flags.directory, plan.file.cluster, plan.self.id, {plan.file.alpha, plan.file.membership()},
      paxos::GroupId{}, {.check_progress = &progress},
      [&runtime](std::function<void()> function) { runtime.Post(std::move(function)); });
  if (!disk.has_value()) return CannotStart(ExitCodeOf(disk.error()), disk.error());
  spdlog::info("restoring the state");
  Lockd lockd(runtime, plan, flags.log_bytes_max, **disk);
  if (Status recovered = lockd.Recover(); !recovered.ok())
    return CannotStart(ExitCodeOf(recovered), recovered);
  // Not before: nobody would look while the log is replayed, and until then a signal may just end
  // it.
  runtime.OnSignals({SIGTERM, SIGINT, SIGHUP},
                    [&runtime](int signal) { OnSignal(runtime, signal); });
  if (Status opened = lockd.OpenPorts(); !opened.ok())
    return CannotStart(ExitCode::kSystem, opened);
  spdlog::info("node {} of cluster {}: peers on {}, clients on {}, {} commands applied",
               plan.self.id.value(), plan.file.cluster.value(), ShortText(plan.listen_peer),
               ShortText(plan.listen_client), lockd.server().applied().value());
  for (const Address& address : {plan.listen_peer, plan.listen_client}) WarnIfUnreachable(address);
  LineWriter ready(flags.ready_fd, "lockd");
  ready.Write(lockd.ReadyLine());
  if (!ready.Flush(kReadyLineMax))
    spdlog::warn("nobody reads the ready line on file descriptor {}", flags.ready_fd);
  runtime.Run();
  spdlog::info("stopped");
  return lockd.exit_code();
}

}  // namespace

ExitCode Run(const ServeFlags& flags) {
  if (Status ready = CheckReadyFd(flags.ready_fd); !ready.ok()) {
    Complain(ready);
    return ExitCode::kUsage;
  }
  paxos::Result<Plan> plan = MakePlan(flags);
  if (!plan.has_value()) return Complain(plan.error());
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);  // a file beyond `ulimit -f` is a write that fails: exit code 74
  std::signal(SIGHUP, SIG_IGN);   // until RunNode catches it
  StartLog(plan->self.name, flags.log_level);
  ShareFiles(RaiseFileLimit(), *plan);
  if (plan->clients_max == 0)
    return CannotStart(
        ExitCode::kConfig,
        {ErrorCode::kInvalidArgument,
         "ulimit -n: at least " + std::to_string(kFilesOfItsOwn + 1) + " open files are needed"});
  return RunNode(flags, *plan);
}

}  // namespace lockservice
