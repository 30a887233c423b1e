#include "net/service/parts/server.h"

#include <algorithm>
#include <utility>

#include "net/service/admin/forked_state.h"
#include "storage/data_directory.h"

namespace paxos::service {
namespace {

constexpr Duration kBetweenLooks = std::chrono::seconds{2};
// So many checks of its age in a row may fail before a server is not ready.
constexpr int kAgeChecksMissedMax = 3;

Result<net::Address> ListenAddress(const std::string& given, const std::string& known) {
  return net::ParseAddress(given.empty() ? known : given);
}

SessionServerOptions SessionOptionsOf(const ServiceOptions& options, const Setup& setup) {
  SessionServerOptions sessions = options.tuning;
  ReplicaOptions& replica = sessions.replica;
  replica.self = setup.self.node;
  replica.membership = setup.genesis().membership;
  replica.alpha = setup.alpha;
  replica.has_joined = setup.has_joined();
  replica.levels = {.core = kCoreLevel, .machine = options.machine_level};
  if (options.read_lease != Duration{}) replica.read_lease = options.read_lease;
  replica.gather_max = std::min(replica.gather_max, replica.heartbeat_interval);
  replica.seed = net::DrawFromSystem();
  replica.life = net::DrawFromSystem() | 1U;
  replica.known_members = setup.others;
  replica.known_members.push_back(setup.self);
  for (const MemberInfo& member : replica.known_members)
    sessions.client_addresses[member.node] = member.client_address;
  return sessions;
}

// Says how far a long step of a start is, every few seconds.
std::function<void(Slot, Slot)> ProgressOf(const char* step, const Log& log) {
  return [step, log, next = net::Now() + kBetweenLooks](Slot at, Slot of) mutable {
    if (net::Now() < next) return;
    next = net::Now() + kBetweenLooks;
    log(Severity::kInfo, std::string(step) + ": slot " + ShortText(at) + " of " + ShortText(of));
  };
}

Result<std::unique_ptr<storage::LevelDbStorage>> OpenDisk(net::Runtime& runtime,
                                                          const ServiceOptions& options,
                                                          const Setup& setup) {
  const storage::CheckProgress progress = ProgressOf("checking the log", options.log);
  storage::StorageOptions disk = options.storage;
  disk.check_progress = &progress;
  return storage::OpenStorage(options.directory, setup.cluster, setup.self.node, setup.genesis(),
                              GroupId{}, disk,
                              [&runtime](auto done) { runtime.Post(std::move(done)); });
}

}  // namespace

Status CheckAddresses(const ServiceOptions& options, const MemberInfo& self) {
  for (const auto& address : {ListenAddress(options.peer_listen, self.peer_address),
                              ListenAddress(options.client_listen, self.client_address)}) {
    if (!address) return address.error().Annotate("where the server is to listen");
    if (IsLoopback(*address) || !options.tls.empty() || options.trusts_network) continue;
    return {ErrorCode::kNotPermitted,
            "whoever reaches " + ShortText(*address) +
                " could read and change everything. Set ServiceOptions::tls, or set "
                "trusts_network if only your own programs reach it"};
  }
  return Status::Ok();
}

Result<std::shared_ptr<net::Tls>> LoadTlsOf(const ServiceOptions& options, const Setup& setup) {
  if (options.tls.empty()) return std::shared_ptr<net::Tls>();
  auto tls = net::Tls::Load(options.tls);
  if (!tls) return tls;
  const net::Certified wanted{setup.cluster, net::Certified::Role::kServer, setup.self.node};
  if ((*tls)->identity() == wanted) return tls;
  return Status(ErrorCode::kInvalidArgument,
                options.tls + " does not have the certificate of this server, " + setup.self.name +
                    " (" + ShortText(wanted) +
                    "). Give each server the folder that was made for it");
}

Result<std::unique_ptr<Server>> Server::Start(net::Runtime& runtime, const ServiceOptions& options,
                                              const Setup& setup, ServiceMachine& machine,
                                              OnEnd on_end) {
  if (Status s = CheckAddresses(options, setup.self); !s.ok()) return s;
  const SessionServerOptions sessions = SessionOptionsOf(options, setup);
  if (Status s = sessions.Validate(); !s.ok()) return s.Annotate("ServiceOptions");
  const auto tls = LoadTlsOf(options, setup);
  if (!tls) return tls.error();
  auto disk = OpenDisk(runtime, options, setup);
  if (!disk) return disk.error();

  const net::TcpTransportOptions tcp{
      .self = setup.self.node,
      .cluster = setup.cluster,
      .listen = *ListenAddress(options.peer_listen, setup.self.peer_address),
      .tls = *tls,
      .spare_delay =
          std::clamp(options.spare_delay, Duration{}, sessions.replica.heartbeat_interval / 4),
      .witnessed = storage::ReadWitnessed(options.directory).durable};
  std::unique_ptr<Server> server(
      new Server(runtime, {sessions, tcp, *tls, *std::move(disk), options.directory}, machine,
                 options.log, std::move(on_end)));
  if (options.forks_for_snapshots) {
    const detail::ForkOptions forking{.is_first_to_go = !detail::IsKilledAsAGroup()};
    server->sessions_.FreezeBy(
        [forking](const StateMachine& state) { return ForkState(state, forking); });
  }
  if (Status s = server->Replay(); !s.ok()) return s;
  if (Status s = server->TakePart(runtime, setup, options.tls); !s.ok()) return s;
  const net::Address clients = *ListenAddress(options.client_listen, setup.self.client_address);
  if (Status s = server->ports_.Open(runtime, clients, setup.cluster, tcp.self, *tls); !s.ok())
    return s;
  options.log(Severity::kInfo, TitleOf(setup.self) + " listens for servers at " +
                                   ShortText(tcp.listen) + ", and for clients at " +
                                   ShortText(clients));
  return server;
}

Server::Server(net::Runtime& runtime, Opened opened, ServiceMachine& machine, Log log, OnEnd on_end)
    : cluster_(opened.tcp.cluster),
      age_check_interval_(opened.sessions.age_check_interval),
      log_(std::move(log)),
      on_end_(std::move(on_end)),
      machine_(machine),
      tls_(std::move(opened.tls)),
      disk_(std::move(opened.disk)),
      transport_(runtime, opened.tcp),
      sessions_(opened.sessions, machine, *disk_, transport_, *this, this),
      witness_(opened.directory,
               [this](const std::string& line) { log_(Severity::kWarning, line); }),
      loop_(runtime, *this),
      meters_(runtime, sessions_.node(), *disk_, opened.directory),
      clock_warnings_(runtime, [this](const std::string& line) { log_(Severity::kWarning, line); }),
      ports_(*this, log_),
      look_(runtime),
      way_made_(runtime) {
  loop_.WhenLogging([this](const std::string& line) { log_(Severity::kInfo, line); });
  loop_.WhenWarning([this](const std::string& line) { log_(Severity::kWarning, line); });
  loop_.WhenCastOut([this](const Status& why) {
    const bool is_about_disk = why.code() == ErrorCode::kDamaged;
    if (is_about_disk) disk_->Condemn(why);  // the others may be down at the next start [N1]
    on_end_({why.code(), "the other servers refuse this one: " + why.message() +
                             (is_about_disk ? ". Replace it by Join, with a new directory" : "")});
  });
  loop_.WhenRemoved([this] {
    on_end_({ErrorCode::kNotFound,
             "the cluster has removed this server. Its directory can be deleted"});
  });
  look_.SetAfter(kBetweenLooks, [this] { LookAround(); });
}

Status Server::Replay() {
  disk_->Start(sessions_.node());
  Status replayed = sessions_.Start(net::Now(), ProgressOf("replaying the log", log_));
  // Before a founder can ask whether it has run before (first_start.h).
  if (replayed.ok()) witness_.Follow(sessions_.node(), {}, net::Now());
  return replayed;
}

// [N1]
Status Server::TakePart(net::Runtime& runtime, const Setup& setup, const std::string& tls) {
  const auto open = [this] { return loop_.OpenNetwork().Annotate("the address for servers"); };
  if (setup.has_joined() || setup.others.empty() || node().durable() > DurableAtFounding())
    return open();
  auto begun = FirstStart::Begin(runtime, setup, tls, [this, open](const Status& verdict) {
    first_start_.reset();
    if (const Status opened = verdict.ok() ? open() : verdict; !opened.ok()) on_end_(opened);
  });
  if (!begun) return begun.error();
  first_start_ = *std::move(begun);
  return Status::Ok();
}

// A founder's disk that holds no more has never voted. Restore writes the first batch itself, with
// a snapshot whose level is lower than that of any later one.
PersistSeq Server::DurableAtFounding() const {
  const SnapshotInfo& snapshot = node().replica().compaction().newest();
  const bool is_restored =
      snapshot.mark == Slot{1} && snapshot.position.levels.core == kSnapshotLevel;
  return PersistSeq{is_restored ? 1U : 0U};
}

NodeStatus Server::status() const {
  NodeStatus status = node().status();
  if (first_start_ != nullptr) status.health.no_progress = first_start_->WhyItWaits();
  return status;
}

detail::ServerMetrics Server::Measure() const {
  const Instant now = net::Now();
  const NodeStatus current = status();
  detail::NodeFacts facts{.cluster = cluster_,
                          .name = current.health.name,
                          .is_leader = sessions_.IsLeading(),
                          .has_leader = current.leader.has_value(),
                          .read_lease = current.read_lease,
                          .applied = sessions_.applied(),
                          .age = sessions_.AgeAt(now),
                          .log_bytes = current.log_bytes,
                          .log_bytes_max = current.health.log_bytes_max,
                          .members = node().members(now)};
  for (const MemberStatus& each : facts.members.members)
    if (each.member.node == current.node) facts.member_role = each.member.role;
  const bool is_confirmed = !age_check_interval_ ||
                            (facts.age && *facts.age / kAgeChecksMissedMax <= *age_check_interval_);
  facts.is_ready =
      is_confirmed && facts.member_role == MemberRole::kVoter && current.health.no_progress.empty();
  return {std::move(facts), meters_.Read()};
}

std::string detail::ServerMetrics::Text() const {
  MetricsText out("quorate_");
  AddNodeFacts(out, facts);
  AddNodeMeasures(out, measures);
  return out.text();
}

Instant Server::EndTurn(Instant now) {
  if (sessions_.next_wakeup() <= now) sessions_.OnTime(now);
  sessions_.Drain(now);
  for (const auto& [to, part] : backups_.TakeAnswers(now)) ports_.SendBackup(to, part);
  witness_.Follow(sessions_.node(), {}, now);
  return sessions_.node().failed() ? kNever : sessions_.next_wakeup();
}

void Server::MakeWay(const std::function<void()>& then) {
  if (!sessions_.IsLeading()) return then();
  const ReplicaOptions& options = node().replica().options();
  way_made_.SetAfter(2 * options.election_timeout_max, then);
  // One more heartbeat lets its clients hear where to go.
  loop_.HandOver(NodeId{}, [this, then, linger = options.heartbeat_interval](const auto& answer) {
    way_made_.SetAfter(answer.state == ChangeState::kDone ? linger : Duration{}, then);
  });
}

// Trouble is logged once it has lasted from one look to the next.
void Server::LookAround() {
  look_.SetAfter(kBetweenLooks, [this] { LookAround(); });
  const NodeHealth health = status().health;
  if (health.replies_differ_at && !std::exchange(is_difference_logged_, true))
    log_(Severity::kError, ExplainDifferingReplies(*health.replies_differ_at));
  if (std::exchange(trouble_, health.no_progress) != health.no_progress) {
    is_trouble_logged_ = false;
  } else if (!trouble_.empty() && !std::exchange(is_trouble_logged_, true)) {
    log_(Severity::kWarning, "this server makes no progress: " + trouble_);
  }
  if (tls_ == nullptr || !tls_->HaveFilesChanged()) return;
  const Status reloaded = tls_->Reload();
  if (reloaded.ok()) return log_(Severity::kInfo, "the certificates were read again");
  log_(Severity::kWarning, "the old certificates stay in use: " + reloaded.message());
}

void Server::OnRole() {
  log_(Severity::kInfo, sessions_.IsLeading() ? "this server leads" : "this server leads no more");
}

void Server::OnSnapshotLost(const Status& why) {
  log_(Severity::kWarning, "a snapshot failed, and will be tried again: " + why.message());
}

}  // namespace paxos::service
