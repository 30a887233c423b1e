#include "service/group/group.h"

#include <algorithm>
#include <utility>

#include "net/peers/reach.h"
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

// A host that the group does not list may join it, and may learn that a removal is done.
bool IsOpenToAnyHost(std::string_view host, const Inquiry& inquiry, const Replica& replica) {
  const auto* change = std::get_if<MemberChange>(&inquiry);
  if (host.empty() || change == nullptr) return false;
  if (const auto* add = std::get_if<AddMember>(change)) return add->member.name == host;
  const auto* removal = std::get_if<RemoveMember>(change);
  return removal != nullptr && replica.configurations().WasRemoved(removal->node);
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
                                            const Setup& setup, ServiceMachine& machine,
                                            OnEnd on_end, detail::History* history,
                                            detail::ShellParts parts) {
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
  ShellOptions shell = detail::ShellOptionsOf(options, setup, *tls, on_end);
  if (options.hosted) options.hosted->Equip(parts);
  std::optional<net::detail::StartingPort> starting;  // [N2]
  if (!options.hosted) starting.emplace(shell.transport.listen, options.transport);
  auto disk = Shell::OpenDisk(runtime, shell, parts);
  if (!disk) return disk.error();
  (*disk)->KeepFile("service");
  if (Status s = detail::OpenDatabase(machine, options.directory, options.log); !s.ok()) return s;
  if (DiskState* database = machine.disk_state();
      database && database->ReadNote().value_or("?").empty())
    options.log(Severity::kInfo, "the database is new or has no checkpoint: the log will fill it");
  if (options.hosted) {
    if (Status s = options.hosted->AttachToJournal(**disk); !s.ok()) return s;
  }

  std::unique_ptr<Group> server(new Group(runtime, options, shell, parts, *std::move(disk),
                                          sessions, machine, std::move(on_end)));
  server->sessions_.KeepTerms(std::move(terms));
  if (Status s = server->Replay(history); !s.ok()) return s;
  server->apply_.Start(net::Slices{});
  starting.reset();
  if (Status s =
          server->TakePart(setup, shell, parts.file_writer, detail::OwnClientOptions(options));
      !s.ok())
    return s;
  const net::Address clients =
      *detail::ListenAddress(options.client_listen, setup.self.client_address);
  if (Status s = server->ports_.Open(runtime, clients, setup.cluster, setup.self.node, *tls,
                                     options.hosted ? options.hosted->ports().clients : nullptr);
      !s.ok())
    return s;
  options.log(Severity::kInfo, TitleOf(setup.self) + " listens for servers at " +
                                   ShortText(shell.transport.listen) + ", and for clients at " +
                                   ShortText(clients));
  if (!options.hosted) detail::WarnIfOutOfReach(options, setup.self);
  detail::WarnIfLeftBehind(options, setup.self, server->node().replica().KnownMembers());
  if (const Duration pause = options.storage.check_interval;
      machine.disk_state() != nullptr && pause > Duration{})
    server->database_watch_.emplace(net::Now(), server->sessions_.node(), *server->disk_, pause,
                                    options.log);
  server->TellPortsOfMembers();
  if (options.hosted) server->placement_.emplace(runtime, server->sessions_, options);
  return server;
}

Group::~Group() { lead_.WithdrawFence(); }

Group::Group(net::Runtime& runtime, const detail::LaunchOptions& options, const ShellOptions& shell,
             const detail::ShellParts& parts, std::unique_ptr<storage::LevelDbStorage> disk,
             const SessionServerOptions& sessions, ServiceMachine& machine, OnEnd on_end)
    : runtime_(runtime),
      cluster_(shell.transport.cluster),
      on_end_(std::move(on_end)),
      log_(shell.log),
      stop_time_max_(sessions.stop_time_max),
      is_restored_founder_(detail::ReadAncestor(options.directory).has_value()),
      has_own_transport_(options.transport != nullptr),
      disk_(std::move(disk)),
      shell_(runtime, shell, *disk_, parts),
      dispatcher_(DispatcherOptionsOf(sessions), machine, *disk_, shell_.transport(), *this,
                  &shell_.events()),
      loop_(runtime, *this),
      ports_(*this, shell.log, &backups_),
      lead_(sessions_, options),
      on_members_(options.on_members) {
  sessions_.node().SliceBy(net::Slices{});  // for the reads that the loop answers itself
  ports_.LeadToLeaderOf(sessions_);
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
  if (server_.is_restored_founder_) own.addresses ^= static_cast<std::uint32_t>(own.id.value());
  return own;
}

// [U2] A log that has ended in a bad record may go on with other commands than the history knows.
Status Group::Replay(detail::History* history) {
  if (history == nullptr) return shell_.Start(sessions_, loop_);
  const bool is_in_doubt = disk_->IsInDoubt();
  if (history->accepts_changes()) sessions_.node().PreferLogToSnapshot();
  if (!is_in_doubt) sessions_.node().ExpectReplies(history->digest(), history->OtherDigest());
  if (Status s = shell_.Start(sessions_, loop_); !s.ok()) return s;
  const CommandIndex applied = node().replica().learner().position().last_index;
  if (Status whole = history->CheckNothingIsMissing(applied); !whole.ok()) return whole;
  if (is_in_doubt) history->ForgetRepliesAfter(applied);
  history->EndReplay();
  history->WriteThrough(disk_->journaled_files());
  history_ = history;
  return Status::Ok();
}

void Group::MakeWay(const std::function<void()>& then) {
  shell_.MakeWay([this, then] {
    if (stop_time_max_ <= Duration{}) return then();
    stop_.emplace(net::Now(), sessions_.node(), stop_time_max_, log_, then);
  });
}

// [N1]
Status Group::TakePart(const Setup& setup, const ShellOptions& shell, storage::Worker* file_writer,
                       const ClientOptions& asking) {
  const auto open = [this] { return loop_.OpenNetwork().Annotate("the address for servers"); };
  if (setup.has_joined() || setup.others.empty() || node().durable() > DurableAtFounding())
    return open();
  const Result<bool> has_passed = FirstStart::HasPassed(shell.directory);
  if (!has_passed || *has_passed) return has_passed ? open() : has_passed.error();
  auto begun = FirstStart::BeginWith(runtime_, setup, asking, [this, open](const Status& verdict) {
    first_start_.reset();
    if (verdict.ok()) shell_.transport().OnFounding();
    if (const Status opened = verdict.ok() ? open() : verdict; !opened.ok())
      on_end_(Ending::kFailed, opened);
  });
  if (!begun) return begun.error();
  first_start_ = *std::move(begun);
  first_start_->NoteIn(shell.directory, file_writer);
  first_start_->ExpectFirstState(detail::FirstStateOf(apply_.TryAccess().value().machine));
  return Status::Ok();
}

// A founder's disk that holds no more has never voted. Restore writes the first batch itself, with
// a snapshot whose level is lower than that of any later one.
PersistSeq Group::DurableAtFounding() const {
  const SnapshotInfo& snapshot = node().replica().compaction().newest();
  const bool is_restored =
      snapshot.mark == Slot{1} && snapshot.position.levels.core == kSnapshotLevel;
  return PersistSeq{is_restored ? 1U : 0U};
}

NodeStatus Group::status() const { return shell_.status(); }

detail::ServerMetrics Group::MeasureAt(NodeStatus current) const {
  detail::ServerMetrics metrics = shell_.MeasureAt(std::move(current));
  metrics.requests = meters_.counts();
  metrics.sessions = open_sessions_;
  metrics.is_lead_chosen = placement_ && placement_->IsChosen();
  metrics.instance = node().replica().instance();
  metrics.moved = detail::MovesGivenTo(node().replica());
  return metrics;
}

void Group::HandOver(NodeId to) {
  if (placement_) return placement_->Offer(to);
  if (sessions_.IsLeading()) static_cast<void>(sessions_.node().HandOver(net::Now(), to));
}

Instant Group::EndTurn(Instant now) {
  if (sessions_.next_wakeup() <= now) sessions_.OnTime(now);
  lead_.ReportIfLost();  // before a slice that runs in the turn
  dispatcher_.Drain(now);
  lead_.ReportIfLost();
  const auto access = apply_.TryAccess();
  const Instant tending = access ? TendMachine(now, access->machine) : kNever;
  ports_.SendBackups(now);
  dispatcher_.EndTurn(now);
  meters_.EndTurn();
  const Instant stopping = stop_ ? stop_->OnTurn(now) : kNever;
  if (node().failed()) return kNever;
  return std::min({stopping, dispatcher_.next_wakeup(), tending});
}

// All that touches the machine, or that a program may expect on the machine's thread.
Instant Group::TendMachine(Instant now, ServiceMachine& machine) {
  TellOfMembers();
  lead_.ReportFence();
  open_sessions_ = sessions_.sessions().size();
  if (history_ != nullptr) {
    history_->NoteDigest(node().replies());
    history_->SaveIfDue(now);
    // Not before the snapshot that the replay has passed over is replaced for good.
    if (history_->has_replay_file() && !node().replica().compaction().is_newest_damaged() &&
        node().IsAllDurable())
      history_->RemoveReplayFile();
  }
  return database_watch_ ? database_watch_->OnTurn(now, *machine.disk_state()) : kNever;
}

void Group::TellOfMembers() {
  const std::uint64_t version = node().replica().configurations().newest().version;
  const bool has_changed = std::exchange(members_version_, version) != version;
  if (has_changed) {
    TellPortsOfMembers();
    ports_.SendToAll(MembersNews());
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

void Group::OnClientGone(ConnectionId connection) {
  dispatcher_.OnDisconnect(connection);
  backups_.OnDisconnect(connection);
  meters_.OnDisconnect(connection);
}

// ---- what clients ask about the server itself -----------------------------------------------

void Group::OnServerInquiry(const Asker& asker, const Inquiry& inquiry, bool is_admin) {
  const bool needs_admin = std::holds_alternative<MemberChange>(inquiry) ||
                           std::holds_alternative<HandOverInquiry>(inquiry) ||
                           std::holds_alternative<detail::HoldInquiry>(inquiry) ||
                           std::holds_alternative<detail::KeepInquiry>(inquiry);
  if (needs_admin && !is_admin &&
      !IsOpenToAnyHost(ports_.HostOf(asker.connection), inquiry, node().replica()))
    return dispatcher_.Refuse(asker, {"this takes the certificate of a server, or of user admin",
                                      ErrorReason::kForbidden});
  const auto answer = [&]<class Asked>(const Asked& asked) {
    constexpr bool kIsForMachine = std::is_same_v<Asked, Question> ||
                                   std::is_same_v<Asked, LocalInquiry> ||
                                   std::is_same_v<Asked, ReadEmitted>;
    if constexpr (!kIsForMachine) On(asker, asked);
  };
  std::visit(answer, inquiry);
}

std::string Group::EncodedMembers() const {
  MembersReport report{cluster_, node().members(net::Now())};
  for (const NodeId founder : report.members.founders)
    if (node().replica().RememberedDurable(founder) > DurableAtFounding())
      report.heard_of.push_back(founder);
  return Encode(report);
}

std::string Group::MembersNews() const {
  return Encode(SessionResponse{RequestId{}, QuestionAnswered{EncodedMembers()}});
}

void Group::On(const Asker& asker, const StatusInquiry& /*inquiry*/) {
  dispatcher_.Tell(asker, Encode(StatusReport{status()}));
}

void Group::On(const Asker& asker, const detail::VerdictInquiry& /*inquiry*/) {
  NodeStatus current = status();
  if (machine_complaint_)
    paxos::detail::AddWait(current, machine_complaint_(), VerdictCause::kSlowMachine);
  dispatcher_.Tell(asker, paxos::detail::EncodeWithReasons(
                              detail::VerdictReport{{current}, current.verdict, current}));
}

void Group::On(const Asker& asker, const OutlineInquiry& /*inquiry*/) {
  apply_.Ask(asker, 0, [this](ServiceMachine& /*machine*/, const Levels& /*levels*/) {
    return QuestionAnswered{Encode(history_ != nullptr ? history_->outline() : detail::Outline{})};
  });
}

void Group::On(const Asker& asker, const MembersInquiry& inquiry) {
  const auto look = [this](const Asker& to) { dispatcher_.Tell(to, EncodedMembers()); };
  if (!inquiry.is_linearizable) return look(asker);
  sessions_.Read(net::Now(), asker, look);
}

void Group::On(const Asker& asker, const MemberChange& change) {
  const Status reach =
      net::detail::CheckChangeReaches(change, node().replica().KnownMembers().members);
  if (!reach.ok() && !has_own_transport_)
    return Tell(asker, paxos::detail::RefuseChange(reach.message()));
  Tell(asker, sessions_.node().ChangeMembers(net::Now(), change));
}

// A successor that was asked for "anybody else" would hand over as well.
void Group::On(const Asker& asker, const HandOverInquiry& inquiry) {
  if (inquiry.to == NodeId{}) return dispatcher_.Refuse(asker, {"name the server that is to lead"});
  Tell(asker, placement_ ? placement_->HandOver(inquiry.to)
                         : sessions_.node().HandOver(net::Now(), inquiry.to));
}

void Group::On(const Asker& asker, const detail::ShapesInquiry& /*inquiry*/) {
  sessions_.Read(net::Now(), asker, [this](const Asker& to) {
    dispatcher_.Tell(to, std::string(sessions_.sessions().terms().shapes()));
  });
}

void Group::On(const Asker& asker, const detail::HoldInquiry& inquiry) {
  if (!sessions_.IsLeading()) return sessions_.AnswerWhereToAsk(asker);
  Tell(asker, sessions_.terms()->Hold(inquiry.holds));
}

void Group::On(const Asker& asker, const detail::KeepInquiry& inquiry) {
  if (inquiry.keeper != node().replica().options().self || inquiry.token == 0)
    return dispatcher_.Refuse(asker, {"another server than the named one is at this address"});
  Tell(asker, sessions_.node().KeepState(net::Now(), inquiry.token));
}

void Group::Tell(const Asker& asker, const ChangeAnswer& answer) {
  if (answer.state == ChangeState::kNotLeader) return sessions_.AnswerWhereToAsk(asker);
  dispatcher_.Tell(asker, paxos::detail::EncodeWithReasons(answer));
}

}  // namespace paxos::service
