#include "service/group/group.h"

#include <algorithm>
#include <atomic>
#include <csignal>
#include <cstdlib>
#include <utility>

#include "net/slices.h"
#include "net/streams/starting.h"
#include "net/tls/owned_nonce.h"
#include "paxos/status/health.h"
#include "service/common/epoch.h"
#include "service/files/ancestor.h"
#include "service/group/hosted_group.h"
#include "service/group/tuning.h"

namespace paxos::service {
namespace {

constexpr Duration kBetweenStatuses = std::chrono::milliseconds{100};
// A status costs about as much as a slot, which is all that each of many groups does in that time.
constexpr Duration kBetweenStatusesInCrowd = std::chrono::seconds{1};
constexpr long kCrowdOnReactor = 128;

// The program has begun to destroy the statics that it had before its first group.
std::atomic<bool> is_exiting = false;

void WatchForExit() {
  [[maybe_unused]] static const int error = std::atexit([] { is_exiting = true; });
}

// Null without an address.
Result<std::unique_ptr<detail::MonitorPort>> OpenMonitor(const std::string& address,
                                                         detail::GroupHandle& handle) {
  if (address.empty()) return std::unique_ptr<detail::MonitorPort>();
  const Status lone(ErrorCode::kNotFound, "only a host has groups");
  const auto text = [&handle, lone](const std::string& group) {
    return group.empty() ? Result<std::string>(handle.metrics().Text()) : lone;
  };
  const auto obstacle = [&handle, lone](const std::string& group) -> Result<std::string> {
    if (!group.empty()) return lone;
    return detail::ObstacleOf(handle.replay().verdict().value_or(handle.status().verdict));
  };
  return detail::MonitorPort::Open(address, {.metrics = text, .obstacle = obstacle});
}

detail::DispatcherOptions DispatcherOptionsOf(const SessionServerOptions& sessions) {
  const std::vector<NodeId>& founders = sessions.replica.membership.voters();
  return {.sessions = sessions,
          .first_session = SessionId{detail::IsRestored(founders)
                                         ? detail::FirstOfEpoch(detail::EpochOf(founders))
                                         : 0},
          .owner_for = net::detail::OwnerFor,
          .owned_nonce = net::detail::OwnedNonce};
}

}  // namespace

Result<std::unique_ptr<Group>> Group::Start(net::Runtime& runtime,
                                            const detail::LaunchOptions& options,
                                            const Setup& setup, WatchedMachine& machine,
                                            detail::GroupHandle& handle,
                                            const detail::ShellParts& parts) {
  auto monitor = OpenMonitor(options.http, handle);
  if (!monitor) return monitor.error();
  if (Status s = options.stops_at_signals ? detail::CheckSignalsAreFree() : Status::Ok(); !s.ok())
    return s;
  auto history =
      std::make_unique<detail::History>(options.directory, options.log, parts.file_writer);
  if (Status s = machine.Follow(*history); !s.ok()) return s;
  if (Status s = CheckAddresses(options, setup.self); !s.ok()) return s;
  if (Status s = detail::CheckCallsFit(options, setup.alpha); !s.ok()) return s;
  SessionServerOptions sessions = detail::SessionOptionsOf(options, setup, machine);
  paxos::detail::OwnTerms terms = detail::OwnTermsOf(options, machine);
  sessions.replica.program = ProgramIdOf(terms, sessions.replica.program.build);
  if (Status s = sessions.Validate(); !s.ok()) return s.Annotate("ServiceOptions");
  if (Status s = CheckFitsSlot(terms, sessions.replica); !s.ok())
    return s.Annotate("ServiceOptions");
  const auto tls = LoadTlsOf(options, setup);
  if (!tls) return tls.error();
  const ShellOptions shell = detail::ShellOptionsOf(
      options, setup, *tls, std::bind_front(&detail::GroupHandle::End, &handle));
  std::optional<net::detail::StartingPort> starting;  // [N2]
  if (!options.hosted) starting.emplace(shell.transport.listen, options.transport);
  auto disk = Shell::OpenDisk(runtime, shell, parts);
  if (!disk) return disk.error();
  (*disk)->KeepFile("service");
  if (Status s = detail::OpenDatabase(machine, options.directory, options.log); !s.ok()) return s;
  if (DiskState* database = machine.disk_state();
      database && database->ReadNote().value_or("?").empty())
    options.log(Severity::kInfo, "the database is new or has no checkpoint: the log will fill it");
  if (options.hosted && options.hosted->journal != nullptr) {
    const Status s = (*disk)->AttachTo(*options.hosted->journal, net::DrawFromSystem() | 1U);
    if (!s.ok()) return s;
  }

  std::unique_ptr<Group> group(new Group(runtime, options, shell, parts, std::move(history),
                                         *std::move(disk), sessions, machine, handle));
  group->monitor_ = *std::move(monitor);
  group->sessions_.KeepTerms(std::move(terms));
  if (Status s = group->Replay(); !s.ok()) return s;
  group->apply_.Start(net::Slices{});
  starting.reset();
  if (Status s =
          group->TakePart(setup, shell, parts.file_writer, detail::OwnClientOptions(options));
      !s.ok())
    return s;
  const net::Address clients =
      *detail::ListenAddress(options.client_listen, setup.self.client_address);
  if (Status s = group->ports_.Open(clients, setup.cluster, setup.self.node, *tls,
                                    options.hosted ? options.hosted->ports.clients : nullptr);
      !s.ok())
    return s;
  options.log(Severity::kInfo, TitleOf(setup.self) + " listens for servers at " +
                                   ShortText(shell.transport.listen) + ", and for clients at " +
                                   ShortText(clients));
  if (!options.hosted) detail::WarnIfOutOfReach(options, setup.self);
  detail::WarnIfLeftBehind(options, setup.self, group->node().replica().KnownMembers());
  group->Begin(options);
  return group;
}

void Group::Begin(const detail::LaunchOptions& options) {
  if (const Duration pause = options.storage.check_interval;
      machine_.disk_state() != nullptr && pause > Duration{})
    database_watch_.emplace(net::Now(), sessions_.node(), *disk_, pause, log_);
  TellPortsOfMembers();
  if (options.hosted) placement_.emplace(runtime_, sessions_, options);
  machine_.OnStarted();
  shell_.LogSlowTurns();
  if (options.stops_at_signals)
    runtime_.OnSignals({SIGINT, SIGTERM}, [this](int /*signal*/) { Stop(); });
  WatchForExit();
  has_begun_ = true;
  Publish();
  runtime_.AddTurnHandler(*this);
}

Group::~Group() {
  runtime_.RemoveTurnHandler(*this);
  if (has_begun_) history_->Save();
  lead_.WithdrawFence();
}

Group::Group(net::Runtime& runtime, const detail::LaunchOptions& options, const ShellOptions& shell,
             const detail::ShellParts& parts, std::unique_ptr<detail::History> history,
             std::unique_ptr<storage::LevelDbStorage> disk, const SessionServerOptions& sessions,
             WatchedMachine& machine, detail::GroupHandle& handle)
    : runtime_(runtime),
      machine_(machine),
      handle_(handle),
      log_(shell.log),
      stop_time_max_(sessions.stop_time_max),
      is_restored_founder_(detail::ReadAncestor(options.directory).has_value()),
      history_(std::move(history)),
      disk_(std::move(disk)),
      shell_(runtime, shell, *disk_, parts),
      ports_(runtime, dispatcher_, backups_, shell.log,
             {.on_inquiry = std::bind_front(&ServerInquiries::Answer, &inquiries_),
              .members_news = std::bind_front(&ServerInquiries::MembersNews, &inquiries_)}),
      dispatcher_(DispatcherOptionsOf(sessions), machine, *disk_, shell_.transport(), ports_,
                  &shell_.events()),
      loop_(runtime, *this),
      lead_(sessions_, options),
      inquiries_(shell, options.transport != nullptr, shell_, ports_, dispatcher_, machine,
                 *history_, placement_),
      on_members_(options.on_members),
      hosted_(options.hosted.get()) {
  sessions_.node().SliceBy(net::Slices{});  // for the reads that the loop answers itself
  shell_.AmendStatusBy([this](NodeStatus& status) {
    if (first_start_)
      paxos::detail::AddWait(status, first_start_->WhyItWaits(), VerdictCause::kFounding);
    status.is_level_held = sessions_.terms()->holds_level();
    if (placement_) placement_->AddWarning(status);
    paxos::detail::AddFullPort(status, ports_.CheckRoom());
  });
  if (!machine.HasEqualSnapshots()) backups_.RefuseComparisons();
}

// [N3] A restore is meant to replace whatever was at its addresses, also an earlier restore of the
// same backup, whose founders have the same ids. So its founders claim addresses that no other
// instance has. A leftover server is then a stranger, which can neither stop them nor show a fork.
paxos::detail::Instance Group::Loop::OwnInstance() const {
  paxos::detail::Instance own = NodeLoop::OwnInstance();
  if (group_.is_restored_founder_) own.addresses ^= static_cast<std::uint32_t>(own.id.value());
  return own;
}

// [U2] A log that has ended in a bad record may go on with other commands than the history knows.
Status Group::Replay() {
  const bool is_in_doubt = disk_->IsInDoubt();
  if (history_->accepts_changes()) sessions_.node().PreferLogToSnapshot();
  if (!is_in_doubt) sessions_.node().ExpectReplies(history_->digest(), history_->OtherDigest());
  if (Status s = shell_.Start(sessions_, loop_); !s.ok()) return s;
  const CommandIndex applied = node().replica().learner().position().last_index;
  if (Status whole = history_->CheckNothingIsMissing(applied); !whole.ok()) return whole;
  if (is_in_doubt) history_->ForgetRepliesAfter(applied);
  history_->EndReplay();
  history_->WriteThrough(disk_->journaled_files());
  return Status::Ok();
}

// A global is destroyed after statics that saving may need, such as those of Boost.Serialization.
void Group::Stop() {
  if (std::exchange(is_stopping_, true)) return;
  const auto stop = [this] { runtime_.Stop(); };
  if (is_exiting || stop_time_max_ <= Duration{}) return shell_.MakeWay(stop);
  shell_.MakeWay(
      [this, stop] { stop_.emplace(net::Now(), sessions_.node(), stop_time_max_, log_, stop); });
}

void Group::OnLastTurn() {
  shell_.OnStopped();
  lead_.ReportLoss();
  handle_.OnLastTurn();
}

// [N1]
Status Group::TakePart(const Setup& setup, const ShellOptions& shell, storage::Worker* file_writer,
                       const ClientOptions& asking) {
  const auto open = [this] { return loop_.OpenNetwork().Annotate("the address for servers"); };
  if (setup.has_joined() || setup.others.empty() ||
      node().durable() > DurableAtFounding(node().replica()))
    return open();
  const Result<bool> has_passed = FirstStart::HasPassed(shell.directory);
  if (!has_passed || *has_passed) return has_passed ? open() : has_passed.error();
  const FirstStart::Disk disk{shell.directory, file_writer, detail::FirstStateOf(machine_)};
  auto begun =
      FirstStart::Begin(runtime_, setup, disk, asking, [this, open](const Status& verdict) {
        first_start_.reset();
        if (verdict.ok()) shell_.transport().OnFounding();
        if (const Status opened = verdict.ok() ? open() : verdict; !opened.ok())
          handle_.End(Ending::kFailed, opened);
      });
  if (!begun) return begun.error();
  first_start_ = *std::move(begun);
  return Status::Ok();
}

// Only a turn changes the status, so an idle group is not woken for it again and again. In a crowd,
// the turns of its heartbeats must do.
Instant Group::OnTurn(Instant now) {
  const Replica& replica = node().replica();
  const Headline headline{node().failed(), replica.IsLeading(), replica.leader_hint(),
                          replica.configurations().newest().version};
  const bool may_wait = was_ready_ && headline == published_ && hosted_ != nullptr &&
                        hosted_->place.use_count() > kCrowdOnReactor + 1;
  const Instant soon = published_at_ + (may_wait ? kBetweenStatusesInCrowd : kBetweenStatuses);
  const Instant due = soon - soon.time_since_epoch() % kBetweenStatuses;  // groups wake together
  if (now < due) return may_wait ? kNever : due;
  published_at_ = now;
  published_ = headline;
  Publish();
  return kNever;
}

void Group::Publish() {
  detail::ServerMetrics metrics = shell_.Measure();
  metrics.requests = ports_.counts();
  metrics.sessions = open_sessions_;
  metrics.is_lead_chosen = placement_ && placement_->IsChosen();
  metrics.instance = node().replica().instance();
  metrics.moved = detail::MovesGivenTo(node().replica());
  was_ready_ = metrics.facts.status.verdict.is_ready;
  handle_.Publish(std::move(metrics));
}

void Group::HandOver(NodeId to) {
  if (is_stopping_) return;
  if (placement_) return placement_->Offer(to);
  if (sessions_.IsLeading()) static_cast<void>(sessions_.node().HandOver(net::Now(), to));
}

Instant Group::EndTurn(Instant now) {
  if (sessions_.next_wakeup() <= now) sessions_.OnTime(now);
  lead_.ReportIfLost();  // before a slice that runs in the turn
  dispatcher_.Drain(now);
  lead_.ReportIfLost();
  const Instant tending = apply_.TryAccess() ? TendMachine(now) : kNever;
  ports_.EndTurn(now);
  dispatcher_.EndTurn(now);
  const Instant stopping = stop_ ? stop_->OnTurn(now) : kNever;
  if (stop_) lead_.ReportIfLost();  // it resigns before it saves
  if (node().failed()) return kNever;
  return std::min({stopping, dispatcher_.next_wakeup(), tending});
}

// All that touches the machine, or that a program may expect on the machine's thread.
Instant Group::TendMachine(Instant now) {
  TellOfMembers();
  lead_.ReportFence();
  open_sessions_ = sessions_.sessions().size();
  history_->NoteDigest(node().replies());
  history_->SaveIfDue(now);
  // Not before the snapshot that the replay has passed over is replaced for good.
  if (history_->has_replay_file() && !node().replica().compaction().is_newest_damaged() &&
      node().IsAllDurable())
    history_->RemoveReplayFile();
  return database_watch_ ? database_watch_->OnTurn(now, *machine_.disk_state()) : kNever;
}

void Group::TellOfMembers() {
  const std::uint64_t version = node().replica().configurations().newest().version;
  const bool has_changed = std::exchange(members_version_, version) != version;
  if (has_changed) {
    TellPortsOfMembers();
    ports_.SendToAll(inquiries_.MembersNews());
  }
  const bool is_first = !std::exchange(has_told_members_, true);
  if (!has_changed && !is_first) return;
  const Replica& replica = node().replica();
  const bool is_read_replica =
      replica.configurations().newest().IsReadReplica(replica.options().self);
  if (lend_) disk_->LendThread(is_read_replica ? nullptr : lend_);
  if (placement_) placement_->OnMembers();
  if (on_members_) on_members_(node().members(net::Now()));
}

// An address that this server has had before may be another server's.
void Group::TellPortsOfMembers() {
  const Configuration members = node().replica().KnownMembers();
  const MemberInfo* const self = members.Find(node().replica().options().self);
  ports_.near()->SetAddress(self != nullptr ? self->client_address : "");
  std::set<std::string> names;
  for (const MemberInfo& member : members.members) names.insert(member.name);
  ports_.SetMemberNames(std::move(names));
}

}  // namespace paxos::service
