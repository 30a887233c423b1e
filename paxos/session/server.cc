#include "paxos/session/server.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "paxos/codec/archive.h"

namespace paxos {
namespace {

void AppendBody(const EncodedResult& result, std::string* out) {
  out->append(result.result);
  EncodeTo(result.index, out);
}
template <class Answer>
void AppendBody(const Answer& answer, std::string* out) {
  EncodeTo(answer, out);
}

// By which the cluster knows the command; none: only its connection does.
std::optional<CallKey> CallIn(const SessionCommand& command) {
  if (const auto* call = std::get_if<SessionCall>(&command))
    return CallKey{call->session, call->seq};
  if (const auto* cancel = std::get_if<CancelCall>(&command))
    return CallKey{cancel->session, cancel->seq};
  return std::nullopt;
}

}  // namespace

// A variant is its index and its value; both variants have the same answers in the
// same order.
void AppendAnswer(const ServerAnswer& answer, std::string* out) {
  static_assert(std::variant_size_v<ServerAnswer> <= 0x80, "the index is a varint of one byte");
  out->push_back(static_cast<char>(answer.index()));
  std::visit([out](const auto& body) { AppendBody(body, out); }, answer);
}

std::string EncodeResponse(RequestId id, const ServerAnswer& answer) {
  std::string bytes = Encode(id);
  AppendAnswer(answer, &bytes);
  return bytes;
}

Status SessionServerOptions::Validate() const {
  if (Status valid = replica.Validate(); !valid.ok()) return valid;
  if (Status valid = sessions.Validate(); !valid.ok()) return valid;
  if (requests.requests_max < 2 || requests.requests_per_connection_max < 2)
    return {ErrorCode::kInvalidArgument, "requests: a bound below 2 lets nobody wait"};
  if (age_check_interval && *age_check_interval <= Duration{0})
    return {ErrorCode::kInvalidArgument, "age_check_interval: must be positive, or not set"};
  if (machine_stall_max <= Duration{0})
    return {ErrorCode::kInvalidArgument, "machine_stall_max: must be positive"};
  return Status::Ok();
}

SessionServer::SessionServer(const SessionServerOptions& options, SessionStateMachine& machine,
                             Storage& storage, Transport& transport, SessionServerEvents& events,
                             NodeEvents* observer)
    : self_(options.replica.self),
      client_addresses_(options.client_addresses),
      events_(events),
      observer_(observer),
      sessions_(options.sessions, machine),
      keeper_(options.keeper),
      requests_(options.requests, options.replica.life),
      age_(options.age_check_interval, options.sessions.drift),
      node_(options.replica, storage, transport, sessions_, *this),
      held_back_max_(options.requests.requests_max) {}

Status SessionServer::Start(Instant now,
                            const std::function<void(Slot at, Slot of)>& replay_progress) {
  now_ = now;
  return node_.Start(now, replay_progress);
}

// ---- inputs ---------------------------------------------------------------------------------

void SessionServer::Submit(Instant now, const Asker& asker, const SessionCommand& command,
                           Urgency urgency) {
  const std::optional<ProposalId> id = Admit(now, asker, CallIn(command));
  if (!id) return;
  const bool gives_back =
      std::holds_alternative<CancelCall>(command) || std::holds_alternative<CloseSession>(command);
  Propose(asker, *id, EncodeCommand(command), gives_back ? Urgency::kGivesBack : urgency);
}

void SessionServer::SubmitEncoded(Instant now, const Asker& asker, const CallKey& key,
                                  std::string_view command) {
  if (const std::optional<ProposalId> id = Admit(now, asker, key))
    Propose(asker, *id, Command(command), Urgency::kUser);
}

void SessionServer::SubmitAs(Instant now, const Asker& asker, const std::string& user,
                             const SessionCall& call) {
  const std::optional<ProposalId> id = Admit(now, asker, CallKey{call.session, call.seq});
  if (id) Propose(asker, *id, EncodeCallOf(user, call), Urgency::kUser);
}

// The node does not know its commands' clients, and would let one of them fill its whole queue.
void SessionServer::Propose(const Asker& asker, ProposalId id, Command command, Urgency urgency) {
  const bool must_yield = urgency == Urgency::kUser &&
                          node_.replica().HasLongQueue(command.size(), detail::Sender::kBusy) &&
                          requests_.CountUnderWay(asker.connection) > 1;
  if (must_yield) return AnswerNotDone(PendingId(id.value()), RetryReason::kOverloaded);
  if (IsFounding() && IsLeading()) return deferred_.push_back({id, std::move(command), urgency});
  CorrectClock();
  node_.Propose(now_, id, std::move(command), urgency);
}

// None: the command need not be proposed, or cannot be.
std::optional<ProposalId> SessionServer::Admit(Instant now, const Asker& asker,
                                               std::optional<CallKey> call) {
  now_ = now;
  if (node_.failed()) {
    Answer(asker, WhereToAsk(std::nullopt));
    return std::nullopt;
  }
  PendingRequest request{asker};
  if (call) {
    if (Attach(*call, asker)) return std::nullopt;
    request.subject = *call;
  }
  if (const std::optional<PendingId> id = requests_.Add(std::move(request)))
    return ProposalId(id->value());
  Answer(asker, RetryReason::kOverloaded);
  return std::nullopt;
}

// [X1] Another leader may have let the call in. Then it is repeated, which changes nothing and
// brings its answer. Only the leader can tell: it knows of calls that are not chosen yet, also of
// one that came while the read was under way.
void SessionServer::Refuse(Instant now, const Asker& asker, SessionCall call, Refused why) {
  now_ = now;
  if (!IsLeading()) return AnswerWhereToAsk(asker);
  if (Attach(CallKey{call.session, call.seq}, asker)) return;
  Read(now, asker, [this, call = std::move(call), why = std::move(why)](const Asker& to) {
    if (Attach(CallKey{call.session, call.seq}, to)) return;
    if (sessions().IsUnseen(call.session, call.seq)) return Answer(to, why);
    Submit(now_, to, call, Urgency::kGivesBack);
  });
}

// A call that is still owed an answer here need not be proposed again: the newest connection that
// asked for it gets it. False: it is not pending.
bool SessionServer::Attach(const CallKey& call, const Asker& asker) {
  const std::optional<PendingId> pending = requests_.FindCall(call);
  if (!pending) return false;
  if (!requests_.Reattach(*pending, asker)) {
    Answer(asker, RetryReason::kOverloaded);
  } else if (requests_.Find(*pending)->waiting) {
    Answer(asker, CallWaits{});
  }
  return true;
}

void SessionServer::OnKeepAlive(Instant now, const Asker& asker, SessionId session) {
  now_ = now;
  if (!IsLeading()) return AnswerWhereToAsk(asker);
  const std::optional<PendingId> id = requests_.Add(PendingRequest{asker});
  if (!id) return Answer(asker, RetryReason::kOverloaded);
  keeper_.KeepAlive(session, KeepAliveTag(id->value()));  // as PendingId says
}

void SessionServer::Read(Instant now, const Asker& asker, Look look) {
  now_ = now;
  if (node_.failed()) return Answer(asker, WhereToAsk(std::nullopt));
  if (node_.replica().IsSavingForStop()) return AnswerWhereToAsk(asker);
  if (node_.replica().Differs()) return AnswerWhereToAsk(asker);  // [C4] [C5]
  const std::optional<PendingId> id =
      requests_.Add(PendingRequest{.asker = asker, .subject = std::move(look), .asked = now});
  if (!id) return Answer(asker, RetryReason::kOverloaded);
  node_.Read(now_, ReadId(id->value()));
}

void SessionServer::OnDisconnect(ConnectionId connection) {
  requests_.Drop(connection);
  std::erase_if(held_back_, [&](const Asker& asker) { return asker.connection == connection; });
  std::erase_if(early_reads_, [&](PendingId id) { return requests_.Find(id) == nullptr; });
}

void SessionServer::OnTime(Instant now) {
  now_ = now;
  node_.OnTime(now);
}

void SessionServer::Drain(Instant now) {
  now_ = now;
  FollowTerms();
  ProposeDuties();
  CheckAge();
  node_.Drain(now);
  const bool was_founding = IsFounding();
  if (was_founding) FollowTerms();                           // its first clients wait for each step
  if (FinishEarlyReads() || was_founding) node_.Drain(now);  // they may have proposed something
  AnswerKeepAlives();
  AnswerHeldBack();
}

// [T1] While log time stands still, waiting brings no Tick nearer, and a timer for it would spin.
// Each heartbeat makes a turn, and so does the entry that starts the clock.
Instant SessionServer::next_wakeup() const {
  if (IsFounding()) return node_.next_wakeup();
  if (node_.IsMachineLent())
    return std::min(node_.next_wakeup(), IsLeading() ? keeper_.NextRenewalDue(now_) : kNever);
  const Instant duty = keeper_.NextWakeup(now_, LeaderLogTime(), sessions());
  if (duty > now_ && AwaitsOwnEntry()) return node_.next_wakeup();
  return std::min(node_.next_wakeup(), duty);
}

std::optional<LogTime> SessionServer::LeaderLogTime() const {
  if (!IsLeading()) return std::nullopt;
  // Until its clock starts, a leader stamps a time from before the entries that it has recovered.
  return std::max(node_.replica().LeaderLogTime(now_).value_or(log_time_), log_time_);
}

// [V1] [T1] A deposed leader may have entries that this leader's quorum did not report. Until an
// entry of this leader is chosen, a third one can recover them: then a call takes effect that was
// not seen here, and the log's time leaps. That entry is proposed with the next heartbeat at the
// latest, and the clock of the stamps starts when it is chosen. The state has what earlier leaders
// did only once that entry has left the backlog.
bool SessionServer::AwaitsOwnEntry() const {
  return IsLeading() && node_.applied() <= node_.replica().proposer().leading()->last_recovered;
}

void SessionServer::FinishRead(PendingId id) {
  const auto request = requests_.Take(id);
  if (!request) return;
  if (node_.replica().Differs())
    return AnswerWhereToAsk(request->asker);  // [C5] it has just learned
  age_.OnConfirmed(request->asked);           // [R2]
  std::get<Look>(request->subject)(request->asker);
}

// After a failover all clients ask at once. Most reads go through the node again, which spreads
// them over slices.
bool SessionServer::FinishEarlyReads() {
  if (early_reads_.empty() || AwaitsOwnEntry() || IsFounding() || node_.IsMachineLent())
    return false;
  constexpr std::size_t kAtOnceMax = 4;
  std::size_t count = 0;
  for (const PendingId id : std::exchange(early_reads_, {})) {
    if (++count <= kAtOnceMax)
      FinishRead(id);
    else if (requests_.Find(id) != nullptr)
      node_.Read(now_, ReadId(id.value()));
  }
  return true;
}

// What must be proposed for the sessions' sake: Renew and Tick. Ids of requests and of duties come
// from one counter, so that an outcome names one or the other; a number that no command took is
// skipped.
void SessionServer::ProposeDuties() {
  if (IsFounding()) return;
  keeper_.OnBacklog(node_.backlog().bytes);
  for (;;) {
    const ProposalId id(requests_.NextId().value());
    const std::optional<SessionCommand> command =
        node_.IsMachineLent() ? keeper_.NextRenewal(id, now_)
                              : keeper_.NextCommand(id, now_, LeaderLogTime(), sessions());
    if (!command) return;
    CorrectClock();
    node_.Propose(now_, id, EncodeCommand(*command), Urgency::kDuty);
  }
}

// [U3]
void SessionServer::FollowTerms() {
  if (!terms_ || node_.failed() || node_.IsMachineLent()) return;
  using enum detail::TermsKeeper::Lead;
  if (auto agreement =
          terms_->Follow(now_, sessions_.terms(), applied_, IsEstablished() ? kEstablished : kNone))
    ProposeTerms(TakeClockCorrection() + *agreement);
  if (deferred_.empty() || IsFounding()) return;
  CorrectClock();
  for (Deferred& each : std::exchange(deferred_, {}))
    node_.Propose(now_, each.id, std::move(each.command), each.urgency);
}

void SessionServer::ProposeTerms(Command command) {
  const ProposalId id(requests_.NextId().value());
  terms_->OnProposed(id, command);
  node_.Propose(now_, id, std::move(command), Urgency::kDuty);
}

void SessionServer::CorrectClock() {
  if (Command correction = TakeClockCorrection(); !correction.empty())
    ProposeTerms(std::move(correction));
}

// It is mostly empty. The commands of a turn share one look at the clock.
Command SessionServer::TakeClockCorrection() {
  if (!terms_ || !IsLeading() || clock_checked_ == now_) return {};
  if (node_.replica().learner().position().levels.core < kTermsLevel) return {};
  clock_checked_ = now_;
  return terms_->CorrectClock(*LeaderLogTime()).value_or(Command());
}

// ---- what the node says ---------------------------------------------------------------------

// Late replies: one client's command ends another's wait, a cancel its own, an end of a session
// everything of it. Whoever asked for that call here is told.
void SessionServer::OnApplied(const ApplyContext& context, const Applied& applied) {
  applied_ = context.index;
  log_time_ = context.log_time;
  if (observer_ != nullptr) observer_->OnApplied(context, applied);
  for (const SessionReply& late : applied.session_replies) {
    const auto request = requests_.TakeCall(CallKey{late.session, late.seq});
    if (request) Answer(request->asker, EncodedResult{late.reply, context.index});
  }
}

// Nobody waits here for what was skipped: a node that does not lead has told everybody so.
void SessionServer::OnRestored(const SnapshotInfo& snapshot) {
  // The age is that of an earlier state, so the state must never go back.
  PAXOS_CHECK("R2", snapshot.position.last_index >= applied_, snapshot, applied_);
  applied_ = snapshot.position.last_index;
  log_time_ = snapshot.position.log_time;
  if (observer_ != nullptr) observer_->OnRestored(snapshot);
}

void SessionServer::OnSnapshotLost(const Status& why) {
  if (observer_ != nullptr) observer_->OnSnapshotLost(why);
}

void SessionServer::OnProposal(const Done& outcome, const std::optional<std::string>& reply) {
  if (observer_ != nullptr) observer_->OnProposal(outcome, reply);
  if (keeper_.OnProposal(now_, outcome, reply)) return;
  if (terms_ && terms_->OnProposal(outcome, node_.IsMachineLent() ? nullptr : &sessions_.terms()))
    return;
  if (const auto* chosen = std::get_if<ProposalChosen>(&outcome)) {
    OnChosen(PendingId(chosen->id.value()), chosen->index, reply);
  } else if (const auto* never = std::get_if<NeverProposed>(&outcome)) {
    AnswerNotDone(PendingId(never->id.value()), WhyRefused(never->why, never->leader_hint));
  } else if (const auto* superseded = std::get_if<Superseded>(&outcome)) {
    AnswerNotDone(PendingId(superseded->id.value()), RetryReason::kSuperseded);
  } else if (const auto* unknown = std::get_if<OutcomeUnknown>(&outcome)) {
    AnswerNotDone(PendingId(unknown->id.value()), RetryReason::kOutcomeUnknown);
  }
}

void SessionServer::OnRead(const Done& outcome) {
  if (observer_ != nullptr) observer_->OnRead(outcome);
  age_.OnOutcome(outcome);
  if (const auto* refused = std::get_if<ReadRefused>(&outcome)) {
    const bool is_only_busy = now_ < keeps_readers_until_;
    return AnswerNotDone(
        PendingId(refused->id.value()),
        WhyRefused(is_only_busy ? Refusal::kOverloaded : refused->why, refused->leader_hint));
  }
  const PendingId id(std::get<ReadReady>(outcome).id.value());
  if (requests_.Find(id) == nullptr) return;
  // Also a read that was asked while this node followed: it is answered as a leader's.
  if (AwaitsOwnEntry() || IsFounding()) return early_reads_.push_back(id);
  FinishRead(id);
}

void SessionServer::OnRole() {
  if (observer_ != nullptr) observer_->OnRole();
  if (terms_) terms_->OnRole();
  if (!IsLeading()) AnswerAllNotLeader();
}

void SessionServer::OnMembers() {
  if (observer_ != nullptr) observer_->OnMembers();
}

void SessionServer::OnRemoved() {
  if (observer_ != nullptr) observer_->OnRemoved();
}

void SessionServer::OnFailed(const Status& why) {
  if (observer_ != nullptr) observer_->OnFailed(why);
  AnswerAllNotLeader();
}

// ---- answers --------------------------------------------------------------------------------

// Without a reply the call waits; it was answered already if a later command of the same turn
// ended its wait. Whoever does not wait for it any more asks again.
void SessionServer::OnChosen(PendingId id, CommandIndex index,
                             const std::optional<std::string>& reply) {
  const PendingRequest* request = reply ? nullptr : requests_.Find(id);
  if (request != nullptr && !request->IsOrphan()) {
    const Asker asker = request->asker;
    if (requests_.Park(id)) return Answer(asker, CallWaits{});
    return Answer(asker, RetryReason::kWaitsUnwatched);
  }
  const std::optional<PendingRequest> taken = requests_.Take(id);
  if (taken && reply) Answer(taken->asker, EncodedResult{*reply, index});
}

void SessionServer::AnswerNotDone(PendingId id, ServerAnswer answer) {
  const auto request = requests_.Take(id);
  if (request) Answer(request->asker, std::move(answer));
}

void SessionServer::AnswerKeepAlives() {
  for (const KeepAliveAnswer& answer : keeper_.TakeAnswers()) {
    const auto request = requests_.Take(PendingId(answer.tag.value()));
    if (!request) continue;
    const auto tell = [&](const SessionResult& result) {
      Answer(request->asker, EncodedResult{EncodeResult(result), answer.index});
    };
    switch (answer.outcome) {
      case KeepAliveOutcome::kAlive:
        tell(SessionsRenewed{{answer.session}});
        break;
      case KeepAliveOutcome::kExpired:
        tell(SessionError::kExpired);
        break;
      case KeepAliveOutcome::kRetry:
        Answer(request->asker, RetryReason::kOutcomeUnknown);
        break;
    }
  }
}

// What the node still reports of these later finds nobody to answer.
void SessionServer::AnswerAllNotLeader() {
  keeper_.OnLeadershipLost();
  deferred_.clear();
  const NotLeader not_leader = WhereToAsk(node_.replica().leader_hint());
  for (const PendingRequest& request : requests_.TakeAll()) Answer(request.asker, not_leader);
}

void SessionServer::AnswerWhereToAsk(const Asker& asker) {
  const bool knows = !node_.failed();
  Answer(asker, WhereToAsk(knows ? node_.replica().leader_hint() : std::nullopt));
}

bool SessionServer::IsHandingOver() const {
  return !node_.failed() && node_.replica().IsHandingOver();
}

void SessionServer::AnswerHeldBack() {
  if (held_back_.empty() || IsHandingOver()) return;
  for (const Asker& asker : std::exchange(held_back_, {})) AnswerWhereToAsk(asker);
}

void SessionServer::Answer(const Asker& asker, ServerAnswer&& answer) {
  if (asker.connection == ConnectionId{}) return;  // an orphan's
  // [C5] A leader may find that out amid a slot, and its requests are given up only afterwards.
  if (std::holds_alternative<EncodedResult>(answer) && node_.replica().Differs())
    answer = NotLeader{};
  const bool is_early = std::holds_alternative<NotLeader>(answer) && IsHandingOver();
  if (is_early && held_back_.size() < held_back_max_) return held_back_.push_back(asker);
  events_.OnAnswer(asker, std::move(answer));
}

ServerAnswer SessionServer::WhyRefused(Refusal why, std::optional<NodeId> leader) const {
  switch (why) {
    case Refusal::kNotLeader:
      return WhereToAsk(leader);
    case Refusal::kOverloaded:
      return RetryReason::kOverloaded;
    case Refusal::kTooLarge:
      return Refused{"the command does not fit one slot of the log"};
  }
  return RetryReason::kOutcomeUnknown;
}

// A node that hears itself named does not know better than its client.
NotLeader SessionServer::WhereToAsk(std::optional<NodeId> leader) const {
  if (!leader || *leader == self_) return NotLeader{};
  return NotLeader{leader, ClientAddressOf(*leader)};
}

std::string SessionServer::ClientAddressOf(NodeId node) const {
  const auto given = client_addresses_.find(node);
  const bool is_as_given = node_.replica().configurations().newest().version == 0;
  if (is_as_given && given != client_addresses_.end()) return given->second;
  const Configuration members = node_.replica().KnownMembers();
  const MemberInfo* member = members.Find(node);
  if (member != nullptr && (member->has_moved || given == client_addresses_.end()))
    return member->client_address;
  return given == client_addresses_.end() ? "" : given->second;
}

NodeId SessionServer::KnownLeader() const {
  if (node_.failed()) return {};
  if (IsLeading()) return self_;
  const NodeId hint = node_.replica().leader_hint().value_or(NodeId{});
  return hint == self_ ? NodeId{} : hint;
}

detail::LeaderNews SessionServer::DescribeLeader() const {
  const NodeId leader = KnownLeader();
  if (leader == NodeId{}) return {};
  const Replica& replica = node_.replica();
  return {replica.instance(), replica.acceptor().promised(), leader, ClientAddressOf(leader)};
}

// Reads that a server answers from its own state, and that say how old it is [R2].

// A coarse clock may show an age of 0 although time has passed. So an age that equals `max_age` is
// too much, and a `max_age` of 0 always asks a quorum.
void SessionServer::ReadLocal(Instant now, const Asker& asker, std::optional<Duration> max_age,
                              LocalLook look) {
  now_ = now;
  if (node_.failed() || node_.replica().IsHealing() || node_.replica().IsCutOffByFork() ||
      node_.replica().Differs())
    return AnswerWhereToAsk(asker);
  const std::optional<Duration> age = age_.At(now);
  // [T1] A new leader's log time may lag by more than the age of its state.
  if (!max_age || (age && *age < *max_age && !AwaitsOwnEntry())) return look(asker, age);
  Read(now, asker, [look = std::move(look)](const Asker& to) { look(to, Duration{0}); });
}

// It needs no timer: as long as there is a leader, each of its heartbeats is a turn on every node.
// A node without one hears its peers each second. It waits until there is somebody to ask.
void SessionServer::CheckAge() {
  if (!age_.IsCheckDue(now_) || node_.failed() || node_.replica().IsSavingForStop()) return;
  if (!node_.replica().CanAskForReads(now_)) return;
  const ReadId id(requests_.NextId().value());
  age_.OnCheckAsked(now_, id);
  node_.Read(now_, id);
}

}  // namespace paxos
