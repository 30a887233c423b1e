#include "net/service/shell.h"

#include <algorithm>
#include <utility>

#include "net/loop/clock_watch.h"
#include "net/streams/client_budget.h"
#include "net/streams/listening_socket.h"
#include "paxos/core/promise_size.h"
#include "paxos/status/health.h"
#include "service/files/fork_note.h"
#include "service/group/forked_state.h"
#include "service/monitor/certificate_watch.h"
#include "service/monitor/hang_watch.h"
#include "service/monitor/replay_progress.h"
#include "service/monitor/report.h"
#include "storage/data_directory.h"
#include "storage/journal/replay.h"
#include "storage/witness.h"

namespace paxos::service {
namespace {

constexpr Duration kBetweenProgressLines = std::chrono::seconds{1};
// With slow elections, a handover gets two of their time-outs.
constexpr Duration kHandOverTime = std::chrono::seconds{2};
// Whoever passes calls on, as a proxy does, needs a few round trips to find the successor.
constexpr Duration kLastAnswersTime = std::chrono::milliseconds{100};
// An operator may stop a forked server before the report has looked at it.
constexpr Duration kBetweenLooksForFork = std::chrono::milliseconds{100};
// A handover is refused while no other server is fit to lead, and each try is logged.
constexpr Duration kBetweenForcedHandOvers = std::chrono::seconds{10};

// Turns come at least this often, so that a loop that hangs differs from one that is idle.
// A slow heartbeat comes a little sooner, and saves that turn.
constexpr Duration kBetweenTurnsMax = paxos::detail::kRestMax * 6 / 5;
constexpr detail::HangWatch::Work kNextTurn{
    "turn",
    "Something blocks its thread, or nobody runs its io_context: a debugger shows which. A restart "
    "loses nothing",
    std::chrono::seconds{3}};

std::function<void(const std::string&)> LinesOf(Severity severity, const Log& log) {
  return [severity, log](const std::string& line) { log(severity, line); };
}

// Logs how far a pass over the log has come: now and then, and at its end.
std::function<void(Slot, Slot)> ProgressOf(const char* verb, const Log& log) {
  return [verb, log, next = net::Now() + kBetweenProgressLines](Slot at, Slot of) mutable {
    if (at != of && net::Now() < next) return;
    next = net::Now() + kBetweenProgressLines;
    log(Severity::kInfo,
        std::string(verb) + " the log up to slot " + ShortText(at) + " of " + ShortText(of));
  };
}

// Names and addresses of members come from users, and must make no lines of their own.
Log OneLineEach(Log log) {
  return [log = std::move(log)](Severity severity, const std::string& line) {
    log(severity, net::detail::WithoutControls(line));
  };
}

net::TcpTransportOptions TransportOf(const ShellOptions& options,
                                     const storage::Witnessed& witnessed) {
  net::TcpTransportOptions transport = options.transport;
  transport.tls = options.tls;
  transport.witnessed = witnessed.durable;
  return transport;
}

net::detail::TransportParts WithSerials(net::detail::TransportParts parts,
                                        const storage::Witnessed& witnessed) {
  parts.witnessed_serials = witnessed.serials;
  return parts;
}

// A cluster cannot change its alpha, so this must not keep its servers from starting.
void WarnOfLargePromises(const ReplicaOptions& replica, const ShellOptions& shell) {
  const Status fits = paxos::detail::CheckPromiseFits(replica, shell.transport.message_bytes_max);
  if (!fits.ok()) shell.log(Severity::kWarning, fits.message());
}

}  // namespace

Result<std::unique_ptr<storage::LevelDbStorage>> Shell::OpenDisk(net::Runtime& runtime,
                                                                 const ShellOptions& options,
                                                                 const detail::ShellParts& parts) {
  options.log(Severity::kInfo, "checking the log in " + options.directory);
  const storage::CheckProgress progress = ProgressOf("checked", options.log);
  storage::StorageOptions disk = options.storage;
  disk.check_progress = &progress;
  disk.heals = true;
  return storage::OpenStorage(
      options.directory, options.transport.cluster, options.transport.self, options.genesis,
      options.transport.group, disk, [&runtime](auto done) { runtime.Post(std::move(done)); },
      storage::FileSystem::Posix(), parts.disk);
}

Shell::Shell(net::Runtime& runtime, ShellOptions options, storage::LevelDbStorage& disk,
             const detail::ShellParts& parts)
    : runtime_(runtime),
      options_(std::move(options)),
      replay_(parts.replay),
      disk_(disk),
      witness_(std::make_unique<storage::Witness>(
          options_.directory, LinesOf(Severity::kWarning, options_.log), parts.file_writer)),
      transport_(runtime, TransportOf(options_, witness_->seen()),
                 WithSerials(parts.transport, witness_->seen())),
      fork_note_(std::make_unique<detail::ForkNote>(options_.directory, parts.file_writer)),
      clock_warnings_(
          std::make_unique<net::ClockWarnings>(runtime, LinesOf(Severity::kWarning, options_.log))),
      departure_(runtime),
      hangs_(std::make_unique<detail::HangWatch>("the loop", options_.log, parts.watchers)) {
  PAXOS_CHECK("SHELL", options_.log && options_.on_end);
  if (parts.transport.shared_port == nullptr)
    share_ = std::make_unique<net::detail::ServersShare>();
  witness_->WriteThrough(disk.journaled_files());
  if (options_.tls == nullptr || options_.tls->is_of_host()) return;  // a host watches its own
  certificates_ = std::make_unique<detail::CertificateWatch>(
      runtime, options_.tls, options_.tls_folder, options_.log, options_.on_tls_reload);
}

Shell::~Shell() {
  if (sessions_ != nullptr) runtime_.RemoveTurnHandler(*this);
}

Status Shell::Start(SessionServer& sessions, net::NodeLoop& loop) {
  PAXOS_CHECK("SHELL", sessions_ == nullptr);
  if (!witness_->failure().ok()) return witness_->failure();
  sessions_ = &sessions;
  loop_ = &loop;
  runtime_.AddTurnHandler(*this);
  FollowLoop();
  meters_.emplace(runtime_, sessions.node(), disk_, options_.directory);
  report_ = std::make_unique<detail::OperatorReport>(runtime_, sessions, OneLineEach(options_.log),
                                                     options_.log_limit_name,
                                                     [this] { return NotedStatus(); });
  if (options_.forks_for_snapshots) {
    const detail::ForkOptions forking{.is_first_to_go = !detail::IsKilledAsAGroup(),
                                      .prepare_copy = options_.prepare_fork};
    sessions.FreezeBy([forking](const StateMachine& state) { return ForkState(state, forking); });
  }
  if (options_.writes_on_the_loop) {
    disk_.LendThread([&runtime = runtime_](auto write) { runtime.RunErrand(std::move(write)); });
  }
  disk_.Start(sessions.node());

  options_.log(Severity::kInfo, "restoring the state");
  const auto log_progress = ProgressOf("replayed", options_.log);
  Status replayed = sessions.Start(net::Now(), [&](Slot at, Slot of) {
    log_progress(at, of);
    if (replay_ != nullptr) replay_->Note(at, of);
  });
  if (replay_ != nullptr) replay_->End();
  // The node must know what was witnessed before a founder can ask whether it has run before.
  if (replayed.ok()) FollowWitness(net::Now());
  if (replayed.ok()) WarnOfLargePromises(sessions.node().replica().options(), options_);
  if (replayed.ok()) replayed = CheckCanHeal();
  return replayed.ok() ? CheckCanRecover() : replayed;
}

// [H1] Its old state may not list the members that have joined since, but it has witnessed them.
Status Shell::CheckCanHeal() const {
  const Node& node = sessions_->node();
  const bool has_peers = !node.status().health.peers.empty() || !witness_->seen().durable.empty();
  if (has_peers || !node.damage().is_fetched) return Status::Ok();
  return {ErrorCode::kDamaged, "data directory " + options_.directory + ": " + node.damage().last +
                                   ". No other server has a copy: restore a backup"};
}

// [N2] A sole voter would end its doubt at once, and go on without calls that it has acknowledged.
// A node knows who votes only when it has healed.
Status Shell::CheckCanRecover() const {
  const Replica& replica = sessions_->node().replica();
  if (!replica.IsInDoubt() || replica.IsHealing()) return Status::Ok();
  const auto is_other_voter = [&](const MemberInfo& member) {
    return member.role == MemberRole::kVoter && member.node != replica.options().self;
  };
  if (std::ranges::any_of(replica.configurations().newest().members, is_other_voter))
    return Status::Ok();
  const Result<bool> has_missed = storage::detail::HasMissedVotes(options_.directory);
  if (!has_missed || !*has_missed) return has_missed ? Status::Ok() : has_missed.error();
  return {ErrorCode::kDamaged,
          "data directory " + options_.directory +
              ": the host's journal has lost records that may hold its votes, and no other server "
              "votes. Restore a backup, or salvage the directory and accept the loss. Or delete "
              "the file `doubt` there to go on without the calls in those records"};
}

void Shell::FollowLoop() {
  loop_->WhenLogging(LinesOf(Severity::kInfo, options_.log));
  loop_->WhenWarning(LinesOf(Severity::kWarning, options_.log));
  loop_->WhenCastOut([this](const Status& why) {
    // [N1] The peers that know better may be down at the next start, so the disk must keep it.
    if (why.code() == ErrorCode::kDamaged) disk_.Condemn(why);
    End(Ending::kCastOut, why);
  });
  loop_->WhenRemoved([this] {
    End(Ending::kRemoved, {ErrorCode::kNotFound,
                           "the cluster has removed this server. Its directory can be deleted"});
  });
}

// The program says the reason.
void Shell::End(Ending ending, const Status& why) {
  const ServerVerdict verdict = ending == Ending::kRemoved ? paxos::detail::VerdictOfRemoval()
                                                           : paxos::detail::VerdictOfEnd(why);
  options_.log(Severity::kInfo,
               "this server cannot go on. " + verdict.next_step + detail::LogTagOf(verdict));
  options_.on_end(ending, why);
}

NodeStatus Shell::NotedStatus() {
  NodeStatus current = status();
  fork_note_->Follow(current);
  return current;
}

Instant Shell::OnTurn(Instant now) {
  hangs_->Begin(kNextTurn);
  FollowWitness(now);
  const Node& node = sessions_->node();
  if (const Status can = node.failed() ? Status::Ok() : CheckCanRecover(); !can.ok())
    End(Ending::kFailed, can);
  if (!node.failed() && node.replica().IsCutOffByFork() && now >= next_look_for_fork_) {
    next_look_for_fork_ = now + kBetweenLooksForFork;
    fork_note_->Follow(status());
  }
  if (HandOverIfUnableToAccept(now)) return now;
  const Instant latest = std::min(now + kBetweenTurnsMax, witness_->NextWrite(now));
  // Checks of the state's age have no timer, and slow heartbeats may be too few for them.
  const Duration check = options_.age_check_interval.value_or(kBetweenTurnsMax);
  if (node.failed() || check >= paxos::detail::kRestMax) return latest;
  return std::min(latest, now + std::max(check, node.replica().options().heartbeat_interval));
}

// Its links to its peers go on, so no election would give new clients a leader that they can reach.
bool Shell::HandOverIfUnableToAccept(Instant now) {
  using paxos::detail::Reach;
  const bool is_unable = net::detail::IsUnableToAccept(now);
  sessions_->node().OnReach(is_unable ? Reach::kClosed : Reach::kOpen);
  if (!is_unable || now < next_forced_hand_over_) return false;
  if (sessions_->node().failed() || !sessions_->IsLeading()) return false;
  next_forced_hand_over_ = now + kBetweenForcedHandOvers;
  options_.log(Severity::kWarning,
               "this leader cannot accept connections: raise its limit on open files. It tries to "
               "hand over: " +
                   net::detail::WithoutControls(sessions_->node().HandOver(now).text));
  return true;
}

void Shell::FollowWitness(Instant now) {
  Node& node = sessions_->node();
  if (!node.failed() && !node.replica().is_removed())
    witness_->Follow(node, transport_.witnessed_serials(), now);
}

void Shell::OnRestored(const SnapshotInfo& snapshot) {
  if (snapshot.bytes == 0) {
    return options_.log(Severity::kInfo,
                        "went on with the checkpoint of slot " + ShortText(snapshot.mark));
  }
  options_.log(Severity::kInfo, "went on with the snapshot of slot " + ShortText(snapshot.mark) +
                                    ", " + std::to_string(snapshot.bytes) + " bytes");
}

void Shell::OnSnapshotLost(const Status& why) {
  options_.log(Severity::kWarning, "no snapshot, until the next try: " + why.ToString());
}

void Shell::LogSlowTurns() { report_->LogSlowTurns(); }

void Shell::OnStopped() { hangs_->End(); }

std::string Shell::NameOf(NodeId node) const { return report_->NameOf(node); }

void Shell::ReloadCertificates() {
  if (certificates_) certificates_->Reload();
}

// ---- the end --------------------------------------------------------------------------------

void Shell::MakeWay(std::function<void()> then) {
  Node& node = sessions_->node();
  if (node.failed() || !(node.replica().IsLeading() || node.replica().IsHandingOver()))
    return then();
  const ChangeAnswer answer = node.HandOver(net::Now());
  if (answer.state != ChangeState::kUnderWay) {
    options_.log(Severity::kInfo, "not handing over: " + answer.text);
    return then();
  }
  options_.log(Severity::kInfo, "handing over: " + answer.text);
  after_hand_over_ = std::move(then);
  departure_.SetAfter(std::max(kHandOverTime, 2 * node.replica().options().election_timeout_max),
                      [this] { EndHandOver(sessions_->node().HandOver(net::Now())); });
  loop_->HandOver(NodeId{}, [this](const ChangeAnswer& last) { EndHandOver(last); });
}

void Shell::EndHandOver(const ChangeAnswer& answer) {
  if (!after_hand_over_) return;
  if (answer.state == ChangeState::kDone) {
    options_.log(Severity::kInfo, "handed over: " + answer.text);
  } else {
    options_.log(Severity::kWarning, "stopping without a successor: " + answer.text);
  }
  AfterLastAnswers(std::exchange(after_hand_over_, nullptr));
}

// One more heartbeat lets the clients hear where to go.
void Shell::AfterLastAnswers(std::function<void()> then) {
  after_hand_over_ = nullptr;
  const Duration heartbeat = sessions_->node().replica().options().heartbeat_interval;
  departure_.SetAfter(std::max(kLastAnswersTime, heartbeat), std::move(then));
}

// ---- what it is like ------------------------------------------------------------------------

void Shell::WaitFor(std::function<std::string()> why) {
  AmendStatusBy([why = std::move(why)](NodeStatus& status) {
    if (why) paxos::detail::AddWait(status, why());
  });
}

NodeStatus Shell::status() const {
  const Instant now = net::Now();
  NodeStatus status = sessions_->node().status();
  status.applied_index = sessions_->applied();
  if (amend_status_) amend_status_(status);
  paxos::detail::AddAge(status, sessions_->AgeAt(now), options_.age_check_interval);
  if (!fork_note_->empty()) paxos::detail::AddNotedFork(status);
  for (const auto& [peer, why] : transport_.TooOldPeers())
    paxos::detail::AddTooOldPeer(status, peer, why);
  if (options_.tls != nullptr) detail::AddCertificate(status, *options_.tls);
  if (net::detail::IsUnableToAccept(now)) {
    paxos::detail::AddBarrier(status, VerdictCause::kNoRoom,
                              "it has no file descriptor left for a new connection",
                              "Raise its limit on open files");
  }
  return status;
}

detail::ServerMetrics Shell::Measure() const {
  detail::NodeFacts facts{.status = status(),
                          .cluster = options_.transport.cluster,
                          .members = sessions_->node().members(net::Now())};
  for (const MemberStatus& each : facts.members.members)
    if (each.member.node == facts.status.node) facts.member_role = each.member.role;
  return {std::move(facts), measures()};
}

}  // namespace paxos::service
