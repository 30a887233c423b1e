#include <fcntl.h>
#include <spdlog/spdlog.h>

#include <csignal>
#include <optional>
#include <string>
#include <utility>

#include "cli/version.h"
#include "lockservice/cluster_file/first_number.h"
#include "lockservice/lockd/directory/notes.h"
#include "lockservice/lockd/directory/serial.h"
#include "lockservice/lockd/doors.h"
#include "lockservice/lockd/forked_heap.h"
#include "lockservice/lockd/lockd.h"
#include "lockservice/lockd/log.h"
#include "lockservice/lockd/members/listing.h"
#include "lockservice/lockd/meters.h"
#include "lockservice/lockd/protection.h"
#include "lockservice/lockd/run_plan.h"
#include "lockservice/lockd/service_manager.h"
#include "lockservice/lockd/upkeep.h"
#include "lockservice/server/server_io.h"
#include "net/peers/reach.h"
#include "net/runtime.h"
#include "net/service/shell.h"
#include "net/slices.h"
#include "net/streams/starting.h"
#include "paxos/status/health.h"
#include "service/program/program.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Status;
using paxos::net::Address;
using paxos::service::Ending;
using paxos::service::Shell;
using paxos::service::ShellOptions;

namespace {

constexpr std::chrono::seconds kAgeCheckInterval{1};

ServerOptions OptionsOf(const RunPlan& plan, const ServeFlags& flags) {
  ServerOptions options;
  options.replica.log_bytes_max = flags.log_bytes_max;
  options.replica.read_lease = std::chrono::milliseconds{flags.read_lease_ms};
  options.replica.gather_max = std::chrono::milliseconds{flags.gather_ms};
  options.replica.election_timeout_min = std::chrono::milliseconds{flags.election_timeout_ms};
  options.replica.election_timeout_max = 2 * options.replica.election_timeout_min;
  options.replica.commands_per_reply_check = 4096;  // as in the other releases' servers
  options.replica.reports_while_applying = true;
  options.replica.self = plan.self.id;
  options.replica.membership = plan.genesis.membership;
  options.replica.alpha = plan.genesis.alpha;
  options.replica.has_joined = plan.has_joined;
  options.replica.known_members = MembersOf(plan.nodes);
  for (const paxos::MemberInfo& moved : plan.moved) options.replica.known_members.push_back(moved);
  options.replica.levels = {paxos::kCoreLevel, kLockTableLevel};
  options.replica.floor = {paxos::kCoreFloor, kLockTableFloor};
  options.age_check_interval = kAgeCheckInterval;
  options.replica.seed = paxos::net::DrawFromSystem();
  options.replica.life = paxos::net::DrawFromSystem();
  for (const ClusterNode& node : plan.nodes)
    options.nodes[node.id] = ServerIdentity{node.name, ShortText(node.client)};
  if (plan.founding && !plan.founding->BeginsAtItsEpoch()) {
    options.first_index = [file = *plan.founding] {
      return paxos::CommandIndex{FirstNumberOf(file, ClockAsNumber())};
    };
    options.may_have_older_founders = plan.founding->made == 0;
  }
  return options;
}

ShellOptions ShellOf(const RunPlan& plan, Protection& protection, const ServeFlags& flags) {
  paxos::net::TcpTransportOptions transport{
      .self = plan.self.id,
      .cluster = plan.cluster,
      .listen = plan.listen_peer,
      .admits_plain = protection.admits_plain(),
      .spare_delay = std::chrono::milliseconds{flags.spare_delay_ms}};
  for (const ClusterNode& node : plan.nodes) {
    if (node.id != plan.self.id) transport.peers[node.id] = node.peer;
  }
  const auto audit = [&protection, &flags](const Status& reloaded) {
    protection.AuditReload(flags.tls_directory, reloaded);
  };
  return {.directory = flags.directory,
          .genesis = plan.genesis,
          .transport = std::move(transport),
          .tls = protection.tls(),
          .tls_folder = flags.tls_directory,
          .on_tls_reload = audit,
          .forks_for_snapshots = true,
          .prepare_fork = UseForkedHeap,
          .writes_on_the_loop = true,
          .age_check_interval = kAgeCheckInterval,
          .log_limit_name = "--log-max",
          .log = LogForLibrary};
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

// The lock table and its doors, in the library's shell.
class Lockd final {
 public:
  Lockd(paxos::net::Runtime& runtime, const RunPlan& plan, Protection& protection,
        const ServeFlags& flags, ShellOptions shell, paxos::storage::LevelDbStorage& disk,
        std::uint32_t serial)
      : runtime_(runtime),
        plan_(plan),
        flags_(flags),
        protection_(protection),
        shell_(runtime, WithEnd(std::move(shell)), disk, {.transport = {.serial = serial}}),
        server_(OptionsOf(plan, flags), disk, shell_.transport(), &shell_.events()),
        loop_(runtime, shell_.transport(), server_, ClientPortOf(plan, protection)),
        meters_(runtime, server_, shell_),
        upkeep_(runtime, server_.node(), plan) {
    // Every server applies the command, and replays it at a start. One line is enough.
    server_.TellForceTo([this](const detail::Force& force) {
      if (server_.node().replica().IsLeading()) protection_.AuditForce(force);
    });
    server_.node().SliceBy(paxos::net::Slices{});
    loop_.WhenCuttingOff([](const std::string& line) { spdlog::warn("client {}", line); });
    loop_.NameNodes([this](paxos::NodeId node) { return shell_.NameOf(node); });
  }

  Status Recover() {
    Status recovered = shell_.Start(server_.session_server(), loop_);
    shell_.LogSlowTurns();
    shell_.AmendStatusBy([this](paxos::NodeStatus& status) {
      server_.AddWait(status);
      const Status native = loop_.CheckRoom();
      paxos::detail::AddFullPort(status, native.ok() && doors_ ? doors_->CheckRoom() : native);
    });
    server_.TakeStatusFrom([this] { return shell_.status(); });
    if (!recovered.ok()) return WithAdvice(recovered, plan_.patient());
    const bool is_begun = server_.node().replica().compaction().newest().mark != paxos::Slot{};
    if (!plan_.BeginsWithSnapshot() || is_begun) return recovered;
    return {ErrorCode::kDamaged,
            "the directory lacks the state that its cluster goes on from: `lockd restore` was not "
            "finished. Remove the directory, and restore it again"};
  }
  void TellOfBatching() {
    constexpr std::chrono::milliseconds kUnit{1};
    spdlog::info("under load, commands gather for up to {} ms, and spare servers wait up to {} ms",
                 server_.node().replica().options().gather_max / kUnit,
                 shell_.transport().spare_delay() / kUnit);
  }
  Status OpenPorts() {
    Status opened = loop_.OpenPorts();
    if (!opened.ok() || plan_.doors.empty()) return opened;
    opened = doors_.emplace(runtime_, plan_, server_, loop_.near_server(), protection_, meters_)
                 .Open(plan_.doors);
    server_.set_redis_address(doors_->RedisAddress(plan_.self.client.host));
    server_.set_http_url(doors_->HttpUrl(plan_.self.client.host));
    return opened;
  }

  // SIGHUP comes from a terminal that closes, and from whoever rotates logs. The second of the
  // other signals stops the loop at once.
  void OnSignal(int signal) {
    if (signal == SIGHUP) {
      spdlog::info("SIGHUP: serving on; the files of --tls, --access and --audit are opened anew");
      protection_.OpenFilesAgain();
      return shell_.ReloadCertificates();
    }
    spdlog::info("stopping: signal {}", signal);
    if (std::exchange(is_stopping_, true)) return runtime_.Stop();
    shell_.MakeWay([this] { Stop(); });
  }

  // What tests and scripts wait for.
  [[nodiscard]] std::string ReadyLine() {
    return "ready node=" + plan_.self.name + " peer=" + ShortText(shell_.transport().address()) +
           " client=" + ShortText(loop_.client_address()) + (doors_ ? doors_->Addresses() : "");
  }
  [[nodiscard]] const Server& server() const { return server_; }
  [[nodiscard]] ExitCode exit_code() const { return exit_code_; }

 private:
  ShellOptions WithEnd(ShellOptions shell) {
    shell.on_end = [this](Ending ending, const Status& why) {
      return ending == Ending::kRemoved ? Leave() : End(why);
    };
    return shell;
  }

  void Stop() {
    const auto stop = [this] {
      runtime_.Flush();
      runtime_.Stop();
    };
    doors_ ? doors_->Stop(stop) : stop();
  }

  void Leave() {
    if (Status noted = NoteRemoved(plan_.directory); !noted.ok())
      spdlog::warn("the removal is not noted: {}", noted.ToString());
    spdlog::error("{}", RemovedText(plan_.directory));
    if (flags_.stays_if_removed) return;
    exit_code_ = ExitCode::kRemoved;
    is_stopping_ = true;
    shell_.AfterLastAnswers([this] { Stop(); });
  }

  void End(const Status& why) {
    spdlog::error("{}", WithAdvice(why, plan_.patient()).ToString());
    exit_code_ = ExitCodeOf(why);
    runtime_.Stop();
  }

  paxos::net::Runtime& runtime_;
  const RunPlan& plan_;
  const ServeFlags& flags_;
  Protection& protection_;
  Shell shell_;
  Server server_;
  ServerLoop loop_;
  Meters meters_;
  Upkeep upkeep_;
  std::optional<Doors> doors_;
  bool is_stopping_ = false;
  ExitCode exit_code_ = ExitCode::kOk;
};

ExitCode CannotStart(ExitCode code, const Status& why) {
  spdlog::error("cannot start: {}", why.ToString());
  return code;
}

// A low `ulimit -n` lowers the bounds without a flag. The doors of all servers are clients too.
void TellOfBounds(const ServeFlags& flags, const RunPlan& plan) {
  constexpr std::size_t kRoomForDoors = 32;
  spdlog::info("each port takes {} connections, {} from one address; read leases: {}",
               plan.clients_max, plan.clients_per_address_max,
               flags.read_lease_ms == 0 ? "off" : std::to_string(flags.read_lease_ms) + " ms");

  if (plan.doors.empty() ||
      std::min(plan.clients_max, plan.clients_per_address_max) >= kRoomForDoors)
    return;
  spdlog::warn(
      "the doors of each server need up to six of these connections, and may find no room: raise "
      "--clients-max and --clients-per-address-max to {} or more, and ulimit -n if that is low",
      kRoomForDoors);
}

// How long the ready line may keep the loop from beginning.
constexpr std::chrono::milliseconds kReadyLineMax{100};

ExitCode RunNode(const ServeFlags& flags, const RunPlan& plan) {
  const std::vector<int> signals{SIGTERM, SIGINT, SIGHUP};
  paxos::net::Runtime runtime;
  runtime.PrepareForErrands(signals);
  Protection protection(runtime, flags);
  if (Status opened = protection.Open(plan); !opened.ok())
    return CannotStart(ExitCodeOf(opened), opened);
  ShellOptions shell = ShellOf(plan, protection, flags);
  std::optional<paxos::net::detail::StartingPort> starting;  // [N2]
  // A peer that dials in TLS would take the end of that port for a reason to go on without TLS.
  if (protection.tls() == nullptr || !protection.admits_plain()) starting.emplace(plan.listen_peer);
  auto disk = Shell::OpenDisk(runtime, shell);
  if (!disk.has_value())
    return CannotStart(ExitCodeOf(disk.error()), WithAdvice(disk.error(), plan.patient()));
  const std::uint32_t serial = ProvideSerial(flags.directory);
  (*disk)->KeepFile("serial");
  if (Status claimed = ClaimDiskNote(flags.cluster_file, plan, serial); !claimed.ok())
    return CannotStart(ExitCodeOf(claimed), claimed);
  std::optional<Lockd> lockd(std::in_place, runtime, plan, protection, flags, shell, **disk,
                             serial);
  if (Status recovered = lockd->Recover(); !recovered.ok())
    return CannotStart(ExitCodeOf(recovered), recovered);
  // Not before: nobody would look while the log is replayed, and until then SIGTERM may just end
  // the process.
  runtime.OnSignals(signals, [&](int signal) { lockd->OnSignal(signal); });
  if (HasEarlyReload()) lockd->OnSignal(SIGHUP);
  starting.reset();
  if (Status opened = lockd->OpenPorts(); !opened.ok())
    return CannotStart(ExitCode::kSystem, opened);
  spdlog::info("node {} of cluster {}: peers on {}, clients on {}, commands applied up to {}",
               plan.self.id.value(), plan.cluster.value(), ShortText(plan.listen_peer),
               ShortText(plan.listen_client), lockd->server().applied().value());
  if (const char* warning = paxos::cli::UnoptimizedWarning()) spdlog::warn("{}", warning);
  TellOfBounds(flags, plan);
  lockd->TellOfBatching();
  using paxos::net::detail::WhyOutOfReach;
  for (const std::string& why :
       {WhyOutOfReach(plan.self.peer, plan.listen_peer, "--listen-peer"),
        WhyOutOfReach(plan.self.client, plan.listen_client, "--listen-client")})
    if (!why.empty()) spdlog::warn("{}", why);
  paxos::cli::LineWriter ready(flags.ready_fd, "lockd");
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
  if (Status shared = ShareFiles(flags, paxos::cli::RaiseFileLimit(), *plan); !shared.ok())
    return CannotStart(ExitCode::kConfig, shared);
  return RunNode(flags, *plan);
}

}  // namespace lockservice
