#include <fcntl.h>
#include <spdlog/spdlog.h>

#include <csignal>
#include <optional>
#include <string>
#include <utility>

#include "lockservice/lockd/directory/notes.h"
#include "lockservice/lockd/directory/serial.h"
#include "lockservice/lockd/doors.h"
#include "lockservice/lockd/forked_heap.h"
#include "lockservice/lockd/lockd.h"
#include "lockservice/lockd/log.h"
#include "lockservice/lockd/members/departure.h"
#include "lockservice/lockd/members/listing.h"
#include "lockservice/lockd/members/member_report.h"
#include "lockservice/lockd/meters.h"
#include "lockservice/lockd/protection.h"
#include "lockservice/lockd/report.h"
#include "lockservice/lockd/run_plan.h"
#include "lockservice/lockd/service_manager.h"
#include "lockservice/program.h"
#include "lockservice/server/log_share.h"
#include "lockservice/server/server_io.h"
#include "net/clock_watch.h"
#include "net/runtime.h"
#include "net/service/admin/forked_state.h"
#include "net/tcp_transport.h"
#include "storage/data_directory.h"
#include "storage/witness.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Instant;
using paxos::Status;
using paxos::net::Address;
using paxos::service::detail::ForkOptions;
using paxos::service::detail::IsKilledAsAGroup;

namespace {

ServerOptions OptionsOf(const RunPlan& plan, const ServeFlags& flags) {
  ServerOptions options;
  options.replica.log_bytes_max = flags.log_bytes_max;
  options.replica.read_lease = std::chrono::milliseconds{flags.read_lease_ms};
  options.replica.gather_max = std::chrono::milliseconds{flags.gather_ms};
  options.replica.vote_first_commands_min = 16;
  options.replica.reports_while_applying = true;
  options.replica.self = plan.self.id;
  options.replica.membership = plan.genesis.membership;
  options.replica.alpha = plan.genesis.alpha;
  options.replica.has_joined = plan.has_joined;
  options.replica.known_members = MembersOf(plan.nodes);
  for (const paxos::MemberInfo& moved : plan.moved) options.replica.known_members.push_back(moved);
  options.replica.levels = {paxos::kCoreLevel, kLockTableLevel};
  options.age_check_interval = std::chrono::seconds{1};
  options.replica.seed = paxos::net::DrawFromSystem();
  options.replica.life = paxos::net::DrawFromSystem();
  for (const ClusterNode& node : plan.nodes)
    options.nodes[node.id] = ServerIdentity{node.name, ShortText(node.client)};
  return options;
}

paxos::net::TcpTransportOptions TransportOf(const RunPlan& plan, const Protection& protection,
                                            const ServeFlags& flags, std::uint32_t serial) {
  paxos::net::TcpTransportOptions options;
  options.self = plan.self.id;
  options.cluster = plan.cluster;
  options.listen = plan.listen_peer;
  options.tls = protection.tls();
  options.admits_plain = protection.admits_plain();
  paxos::storage::Witnessed witnessed = paxos::storage::ReadWitnessed(plan.directory);
  options.witnessed = std::move(witnessed.durable);
  options.witnessed_serials = std::move(witnessed.serials);
  options.serial = serial;
  // The programs that understand this level are those that have serials.
  options.serials_from = paxos::Levels{.core = paxos::kMembersLevel, .machine = kRenewalsLevel};
  options.spare_delay = std::chrono::milliseconds{flags.spare_delay_ms};
  for (const ClusterNode& node : plan.nodes) {
    if (node.id != plan.self.id) options.peers[node.id] = node.peer;
  }
  return options;
}

ServerLoopOptions ClientPortOf(const RunPlan& plan, Protection& protection) {
  return {.cluster = plan.cluster,
          .client_listen = plan.listen_client,
          .connections_max = plan.clients_max,
          .tls = protection.tls(),
          .admits_plain_from_afar = protection.admits_plain(),
          .access = protection.is_open_to_all() ? nullptr : &protection.access(),
          .connections_per_address_max = plan.clients_per_address_max};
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
  Lockd(paxos::net::Runtime& runtime, const RunPlan& plan, Protection& protection,
        const ServeFlags& flags, paxos::storage::LevelDbStorage& disk, std::uint32_t serial)
      : runtime_(runtime),
        plan_(plan),
        flags_(flags),
        disk_(disk),
        protection_(protection),
        transport_(runtime, TransportOf(plan, protection, flags, serial)),
        server_(OptionsOf(plan, flags), disk, transport_, this),
        loop_(runtime, transport_, server_, ClientPortOf(plan, protection)),
        report_(runtime, server_, flags.log_bytes_max),
        meters_(runtime, server_, disk, plan.directory),
        member_report_(runtime, server_.node(), transport_, plan),
        departure_(runtime, server_.node()) {
    disk.Start(server_.node());
    const ForkOptions forking{.is_first_to_go = !IsKilledAsAGroup(), .prepare_copy = UseForkedHeap};
    server_.FreezeBy(
        [forking](const paxos::StateMachine& machine) { return ForkState(machine, forking); });
    report_.Follow(loop_);
    loop_.WhenCastOut([this](const Status& why) { OnCastOut(why); });
    loop_.WhenRemoved([this] { Leave(); });
  }

  Status Recover() {
    Status recovered = loop_.Recover(ProgressLines("replayed"));
    if (!recovered.ok()) return WithAdvice(recovered, plan_.patient());
    const bool is_begun = server_.node().replica().compaction().newest().mark != paxos::Slot{};
    if (!plan_.begins_with_snapshot || is_begun) return recovered;
    return {ErrorCode::kDamaged,
            "the directory lacks the state that its cluster goes on from: `lockd restore` was not "
            "finished. Remove the directory, and restore it again"};
  }
  void TellOfBatching() const {
    constexpr std::chrono::milliseconds kUnit{1};
    spdlog::info("under load, commands gather for up to {} ms, and spare servers wait up to {} ms",
                 server_.node().replica().options().gather_max / kUnit,
                 transport_.spare_delay() / kUnit);
  }
  Status OpenPorts() {
    Status opened = loop_.OpenPorts();
    if (!opened.ok() || (!plan_.doors.redis && !plan_.doors.http)) return opened;
    return doors_.emplace(runtime_, plan_, server_, protection_, meters_).Open(plan_.doors);
  }

  void OnStopSignal() { departure_.OnSignal(); }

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
  void OnFailed(const Status& why) override { End(why); }
  void OnRestored(const paxos::SnapshotInfo& snapshot) override {
    spdlog::info("went on with the snapshot of slot {}, {}", snapshot.mark.value(),
                 SizeText(snapshot.bytes));
  }
  void OnSnapshotLost(const Status& why) override {
    spdlog::warn("no snapshot, and so the log grows until the next try: {}", why.ToString());
  }

  // [N1] The peers that know better may be down at the next start, so the disk must keep it.
  void OnCastOut(const Status& why) {
    if (why.code() == ErrorCode::kDamaged) disk_.Condemn(why);
    End(why);
  }

  void Leave() {
    if (Status noted = NoteRemoved(plan_.directory); !noted.ok())
      spdlog::warn("the removal is not noted: {}", noted.ToString());
    spdlog::error("{}", RemovedText(plan_.directory));
    if (flags_.stays_if_removed) return;
    exit_code_ = ExitCode::kRemoved;
    departure_.StopSoon();
  }

  void End(const Status& why) {
    spdlog::error("{}", WithAdvice(why, plan_.patient()).ToString());
    exit_code_ = ExitCodeOf(why);
    runtime_.Stop();
  }

  paxos::net::Runtime& runtime_;
  const RunPlan& plan_;
  const ServeFlags& flags_;
  paxos::Storage& disk_;
  Protection& protection_;
  paxos::net::TcpTransport transport_;
  Server server_;
  ServerLoop loop_;
  OperatorReport report_;
  Meters meters_;
  MemberReport member_report_;
  Departure departure_;
  std::optional<Doors> doors_;
  paxos::net::ClockWarnings clock_warnings_{
      runtime_, [](const std::string& warning) { spdlog::warn("{}", warning); }};
  ExitCode exit_code_ = ExitCode::kOk;
};

ExitCode CannotStart(ExitCode code, const Status& why) {
  spdlog::error("cannot start: {}", why.ToString());
  return code;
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

// A low `ulimit -n` lowers the bounds without a flag. The doors of all servers are clients too.
void TellOfBounds(const ServeFlags& flags, const RunPlan& plan) {
  constexpr std::size_t kRoomForDoors = 32;
  spdlog::info("each port takes {} connections, {} from one address; read leases: {}",
               plan.clients_max, plan.clients_per_address_max,
               flags.read_lease_ms == 0 ? "off" : std::to_string(flags.read_lease_ms) + " ms");
  const bool has_doors = plan.doors.redis || plan.doors.http;
  if (!has_doors || std::min(plan.clients_max, plan.clients_per_address_max) >= kRoomForDoors)
    return;
  spdlog::warn(
      "the doors of each server need up to six of these connections, and may find no room: raise "
      "--clients-max and --clients-per-address-max to {} or more",
      kRoomForDoors);
}

// How long the ready line may keep the loop from beginning.
constexpr std::chrono::milliseconds kReadyLineMax{100};

// SIGHUP comes from a terminal that closes, and from whoever rotates logs.
void OnSignal(Lockd& lockd, Protection& protection, int signal) {
  if (signal == SIGHUP) {
    spdlog::info("SIGHUP: serving on; the files of --tls, --access and --audit are opened anew");
    return protection.OpenFilesAgain();
  }
  spdlog::info("stopping: signal {}", signal);
  lockd.OnStopSignal();
}

ExitCode RunNode(const ServeFlags& flags, const RunPlan& plan) {
  const std::vector<int> signals{SIGTERM, SIGINT, SIGHUP};
  paxos::net::Runtime runtime;
  runtime.PrepareForErrands(signals);
  Protection protection(runtime, flags);
  if (Status opened = protection.Open(plan); !opened.ok())
    return CannotStart(ExitCodeOf(opened), opened);
  spdlog::info("checking the log in {}", flags.directory);
  const paxos::storage::CheckProgress progress = ProgressLines("checked");
  auto disk = paxos::storage::OpenStorage(
      flags.directory, plan.cluster, plan.self.id, plan.genesis, paxos::GroupId{},
      {.check_progress = &progress},
      [&runtime](std::function<void()> function) { runtime.Post(std::move(function)); });
  if (!disk.has_value())
    return CannotStart(ExitCodeOf(disk.error()), WithAdvice(disk.error(), plan.patient()));
  const std::uint32_t serial = ProvideSerial(flags.directory);
  if (Status claimed = ClaimDiskNote(flags.cluster_file, plan, serial); !claimed.ok())
    return CannotStart(ExitCodeOf(claimed), claimed);
  (*disk)->LendThread(
      [&runtime](std::function<void()> errand) { runtime.RunErrand(std::move(errand)); });
  spdlog::info("restoring the state");
  std::optional<Lockd> lockd(std::in_place, runtime, plan, protection, flags, **disk, serial);
  if (Status recovered = lockd->Recover(); !recovered.ok())
    return CannotStart(ExitCodeOf(recovered), recovered);
  // Not before: nobody would look while the log is replayed, and until then SIGTERM may just end
  // the process.
  runtime.OnSignals(signals, [&](int signal) { OnSignal(*lockd, protection, signal); });
  if (HasEarlyReload()) OnSignal(*lockd, protection, SIGHUP);
  if (Status opened = lockd->OpenPorts(); !opened.ok())
    return CannotStart(ExitCode::kSystem, opened);
  spdlog::info("node {} of cluster {}: peers on {}, clients on {}, {} commands applied",
               plan.self.id.value(), plan.cluster.value(), ShortText(plan.listen_peer),
               ShortText(plan.listen_client), lockd->server().applied().value());
  TellOfBounds(flags, plan);
  lockd->TellOfBatching();
  for (const Address& address : {plan.listen_peer, plan.listen_client}) WarnIfUnreachable(address);
  LineWriter ready(flags.ready_fd, "lockd");
  ready.Write(lockd->ReadyLine());
  if (!ready.Flush(kReadyLineMax))
    spdlog::warn("nobody reads the ready line on file descriptor {}", flags.ready_fd);
  if (Status told = NotifyReady(); !told.ok()) spdlog::warn("{}", told.message());
  ExitCode exit_code = ExitCode::kOk;
  runtime.RunThen([&] {  // the ports close even if the disk hangs
    spdlog::info("stopped");
    exit_code = lockd->exit_code();
    lockd.reset();
  });
  return exit_code;
}

}  // namespace

Status CheckReadyFd(int fd) {
  if (fcntl(fd, F_GETFD) >= 0) return Status::Ok();
  return {ErrorCode::kInvalidArgument,
          "--ready-fd: nothing is open as file descriptor " + std::to_string(fd)};
}

ExitCode Run(const ServeFlags& flags) {
  if (Status ready = CheckReadyFd(flags.ready_fd); !ready.ok()) {
    Complain(ready);
    return ExitCode::kUsage;
  }
  if (IsNotedAsRemoved(flags.directory) && !flags.stays_if_removed) {
    ErrorLines().Write("lockd: " + RemovedText(flags.directory));
    return ExitCode::kRemoved;
  }
  if (LacksClusterFile(flags)) {
    ErrorLines().Write("lockd: --cluster is required, since `lockd join` has not made " +
                       flags.directory);
    return ExitCode::kUsage;
  }
  paxos::Result<RunPlan> plan = PlanRun(flags);
  if (!plan.has_value()) return Complain(plan.error());
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);  // a file beyond `ulimit -f` is a write that fails: exit code 74
  StartLog(plan->self.name, flags.log_level);
  if (Status shared = ShareFiles(flags, RaiseFileLimit(), *plan); !shared.ok())
    return CannotStart(ExitCode::kConfig, shared);
  const ExitCode code = RunNode(flags, *plan);
  std::signal(SIGHUP, SIG_IGN);  // the runtime has restored the default, which would hide the code
  return code;
}

}  // namespace lockservice
