#include "paxos/session/table.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <set>
#include <utility>

#include "paxos/base/large_string.h"
#include "paxos/check.h"
#include "paxos/session/table_on_disk.h"

namespace paxos {
namespace {

// The bytes of SessionResult(CallAnswered{payload}).
void AppendAnswered(const std::string& payload, std::string* out) {
  constexpr std::uint8_t kIndex = FirstByteOf<CallAnswered, SessionResult>();
  EncodeTo(std::pair<std::uint8_t, const std::string&>(kIndex, payload), out);
}

// A saved state may hold any number of milliseconds, and a Duration cannot.
Duration SpanOfTtl(milliseconds ttl) {
  constexpr milliseconds kCentury = std::chrono::hours{24 * 36525};
  return std::clamp(ttl, milliseconds{}, kCentury);
}

Applied AppliedWith(const SessionResult& result) { return Applied{EncodeResult(result), {}}; }

}  // namespace

Status SessionTableOptions::Validate() const {
  const auto wrong = [](const char* why) { return Status(ErrorCode::kInvalidArgument, why); };
  if (drift.parts < 0 || drift.per <= drift.parts) return wrong("drift: not a fraction below one");
  if (ttl_min.count() <= 0) return wrong("ttl_min: not positive");
  if (ttl_max < ttl_min) return wrong("ttl_max: less than ttl_min");
  if (sessions_max == 0) return wrong("sessions_max: 0");
  if (calls_per_session_max == 0) return wrong("calls_per_session_max: 0");
  if (reply_bytes_per_session_max == 0) return wrong("reply_bytes_per_session_max: 0");
  if (reply_bytes_max == 0) return wrong("reply_bytes_max: 0");
  if (ends_per_tick_max == 0) return wrong("ends_per_tick_max: 0");
  if (weight_per_tick_max == 0) return wrong("weight_per_tick_max: 0");
  if (event_bytes_max == 0) return wrong("event_bytes_max: 0");
  return Status::Ok();
}

SessionTable::SessionTable(const SessionTableOptions& options, SessionStateMachine& inner)
    : given_(options), options_(options), inner_(inner) {
  PAXOS_CHECK("OPTIONS", options_.Validate().ok(), options_.Validate());
  if (DiskState* database = inner.disk_state())
    disk_ = std::make_unique<detail::TableOnDisk>(*this, *database);
}

Applied SessionTable::Apply(const ApplyContext& place, std::string_view command) {
  char kind = command.empty() || place.levels.core < kTermsLevel ? '\0' : command.front();
  if (kind == detail::kTimeOfDayFollows) {
    const std::string_view agreement = detail::AgreementIn(command);
    ReadClock(place, command.substr(1, command.size() - 1 - agreement.size()));
    if (!agreement.empty()) kind = (command = agreement).front();
  }
  ApplyContext context = place;
  if (terms_.clock) context.time_of_day = terms_.clock->At(context.log_time);
  inner_.BeforeCommand(context);
  log_time_ = context.log_time;
  Applied applied = kind == detail::kAgreementFollows   ? Agree(command.substr(1))
                    : kind == detail::kTimeOfDayFollows ? Applied{"", {}}
                                                        : Execute(context, command);
  inner_.TakeEvents(emitted_);
  for (EmittedEvent& event : emitted_) {  // [E1]
    event.position.index = context.index;
    events_.Keep(event, {.count = options_.event_bytes_max, .bytes = options_.event_bytes_max});
  }
  emitted_.clear();
  return applied;
}

Applied SessionTable::Execute(const ApplyContext& context, std::string_view command) {
  const bool has_user = command.starts_with(kCallOfUser);
  // Nearly all are calls, which need no variant and no allocation.
  if (has_user || BeginsAs<SessionCall, SessionCommand>(command)) {
    BinaryReader reader(command.substr(1));
    const std::string_view user = has_user ? reader.ReadView() : "";
    detail::CallView call;
    return call.ReadRest(reader) ? On(context, call, user) : AppliedWith(SessionError::kBadCommand);
  }
  const Result<SessionCommand> decoded = Decode<SessionCommand>(command);
  if (!decoded) return AppliedWith(SessionError::kBadCommand);
  const auto execute = [&]<class Kind>(const Kind& each) {
    if constexpr (std::is_same_v<Kind, SessionCall>)
      return AppliedWith(SessionError::kBadCommand);  // calls were read above
    else
      return On(context, each);
  };
  return std::visit(execute, *decoded);
}

// ---- commands -------------------------------------------------------------------------------

Applied SessionTable::On(const ApplyContext& context, const OpenSession& open) {
  const auto opened = by_nonce_.find(open.nonce);
  if (opened != by_nonce_.end()) {
    return AppliedWith(SessionOpened{opened->second, sessions_.at(opened->second).ttl});
  }
  if (sessions_.size() >= options_.sessions_max) return AppliedWith(SessionError::kTableFull);
  const SessionId id(context.index.value());
  PAXOS_CHECK("X1", sessions_.empty() || sessions_.rbegin()->first < id, id);
  Session& session = sessions_.emplace_hint(sessions_.end(), id, Session{})->second;
  session.nonce = open.nonce;
  session.ttl = std::clamp(open.ttl, options_.ttl_min, options_.ttl_max);  // S17
  session.deadline = context.log_time + options_.drift.Lengthen(session.ttl);
  AddToIndexes(id, session);
  return AppliedWith(SessionOpened{id, session.ttl});
}

Applied SessionTable::On(const ApplyContext& context, const detail::CallView& call,
                         std::string_view user) {
  if (inner_.IsRevoked(call.session)) return AppliedWith(SessionError::kExpired);
  Session* const found = Find(call.session);
  if (found == nullptr) return AppliedWith(SessionError::kExpired);
  Session& session = *found;
  DropAnswered(session, call);
  if (auto answer = WithoutExecuting(session, call.seq, options_.calls_per_session_max)) {
    return *std::move(answer);
  }
  Renew(session, context.log_time);
  SeenCall& seen = session.calls.FindOrAdd(call.seq);
  CallOutcome outcome =
      inner_.Apply(CallContext{context.index, context.log_time, call.session, call.seq,
                               context.levels, user, context.time_of_day},
                   call.payload);
  Applied applied;
  if (outcome.reply.has_value()) {
    AppendAnswered(*outcome.reply, &applied.reply.emplace());
    Keep(session, seen, *applied.reply);
  }
  if (!outcome.late.empty()) AnswerLate(std::move(outcome.late), applied);
  return applied;
}

Applied SessionTable::On(const ApplyContext& context, const CancelCall& cancel) {
  if (cancel.target >= cancel.seq) return AppliedWith(SessionError::kBadCommand);
  if (inner_.IsRevoked(cancel.session)) return AppliedWith(SessionError::kExpired);
  Session* const found = Find(cancel.session);
  if (found == nullptr) return AppliedWith(SessionError::kExpired);
  Session& session = *found;
  DropAnswered(session, cancel);
  if (auto seen = WithoutExecuting(session, cancel.seq, 2 * options_.calls_per_session_max)) {
    return *std::move(seen);
  }
  Renew(session, context.log_time);
  const CallContext call{context.index,      context.log_time, cancel.session,
                         cancel.seq,         context.levels,   {},
                         context.time_of_day};
  Applied applied;
  applied.reply = EncodeResult(CallCancelled{CancelTarget(call, session, cancel.target, applied)});
  Keep(session, session.calls.FindOrAdd(cancel.seq), *applied.reply);
  return applied;
}

Applied SessionTable::On(const ApplyContext& context, const RenewSessions& renew) {
  SessionsRenewed renewed;
  for (const SessionId id : renew.sessions) {
    if (inner_.IsRevoked(id)) continue;
    Session* const session = Find(id);
    if (session == nullptr) continue;
    Renew(*session, context.log_time);
    renewed.alive.push_back(id);
  }
  return AppliedWith(std::move(renewed));
}

Applied SessionTable::On(const ApplyContext& context, const CloseSession& close) {
  if (!IsAlive(close.session)) return AppliedWith(SessionError::kExpired);
  Applied applied = AppliedWith(SessionClosed{});
  Remove({close.session}, applied);
  AnswerLate(inner_.OnSessionsEnd(context, {close.session}), applied);
  return applied;
}

// The only place where time ends anything: the log's, strictly past the deadline (T1, S02).
Applied SessionTable::On(const ApplyContext& context, const Tick& /*tick*/) {
  std::vector<SessionId> due;
  std::size_t weight = 0;
  auto at = FirstDueFrom(by_deadline_.begin(), context.log_time);
  for (; at != by_deadline_.end(); at = FirstDueFrom(std::next(at), context.log_time)) {
    const auto& [deadline, id] = *at;
    if (deadline >= context.log_time || due.size() == options_.ends_per_tick_max) break;
    if (weight >= options_.weight_per_tick_max) break;
    due.push_back(id);
    weight += inner_.WeightOf(id);
  }
  Applied applied = AppliedWith(SessionsEnded{due});
  Remove(due, applied);
  if (!due.empty()) AnswerLate(inner_.OnSessionsExpire(context, due), applied);
  AnswerLate(inner_.OnTick(context), applied);
  return applied;
}

// ---- the terms [U3] -------------------------------------------------------------------------

void SessionTable::ReadClock(const ApplyContext& context, std::string_view time) {
  const Result<TimeOfDay> read = Decode<TimeOfDay>(time);
  if (!read) return;
  const TimeOfDay floor = terms_.clock ? terms_.clock->At(context.log_time) : *read;
  terms_.clock = {.time = *read, .log_time = context.log_time, .floor = floor};
}

Applied SessionTable::Agree(std::string_view agreement) {
  Result<detail::Agreement> next = Decode<detail::Agreement>(agreement);
  if (!next || !next->sessions.Validate().ok()) return AppliedWith(SessionError::kBadCommand);
  if (next->shapes != terms_.shapes()) {
    if (const Status fits = inner_.CheckShapes(next->shapes); !fits.ok())
      throw detail::ShapesRefused(fits.message());
    inner_.OnNewShapes(next->shapes);
  }
  terms_.agreement = *std::move(next);
  if (options_ != terms_.agreement->sessions) FollowOptions();
  return {"", {}};
}

// The indexes depend on the drift.
void SessionTable::FollowOptions() {
  options_ = terms_.agreement ? terms_.agreement->sessions : given_;
  RebuildIndexes();
}

// ---- one session ----------------------------------------------------------------------------

SessionTable::Session* SessionTable::Find(SessionId id) const {
  Session* const* const found = by_id_.Find(id);
  return found == nullptr ? nullptr : *found;
}

// What a command says was answered stays true for ever, so a delayed duplicate drops no more than
// its client meant. A call that waits has no reply that the client could have: it stays.
template <class Command>
void SessionTable::DropAnswered(Session& session, const Command& command) {
  const std::size_t bytes = session.calls.ForgetBelow(command.answered_below, command.unanswered);
  session.reply_bytes -= bytes;
  reply_bytes_ -= bytes;
  session.answered_below = std::max(session.answered_below, command.answered_below);
}

// The answer to a call that must not be executed [X1]; none if it must.
std::optional<Applied> SessionTable::WithoutExecuting(const Session& session, std::uint64_t seq,
                                                      std::uint64_t window) const {
  if (const SeenCall* call = session.calls.Find(seq)) return Applied{*call, {}};
  if (seq < session.answered_below) return AppliedWith(SessionError::kAnswered);
  // A seq below one that was executed always has room: its answer is what lets the rest be dropped.
  const bool fills_gap = session.calls.HasSeqAbove(seq);
  const bool has_bytes = fills_gap || MayKeepMore(session);
  const bool has_room = seq - session.answered_below < window && has_bytes;
  if (!has_room) return AppliedWith(SessionError::kSeqTooFar);
  return std::nullopt;
}

bool SessionTable::MayKeepMore(const Session& session) const {
  const bool is_full = reply_bytes_ >= options_.reply_bytes_max;
  if (is_full && session.reply_bytes > options_.reply_bytes_max / options_.sessions_max)
    return false;
  return session.reply_bytes < options_.reply_bytes_per_session_max;
}

// A final reply: of a call that waits, or of one that was not seen before.
void SessionTable::Keep(Session& session, SeenCall& call, const std::string& reply) {
  PAXOS_CHECK("X1", !call.has_value(), reply);
  session.reply_bytes += reply.size();
  reply_bytes_ += reply.size();
  call.emplace(reply);
}

// The target's final reply. One that was not seen gets its reply before it comes, so that a late
// acquire is never granted (S08).
std::string SessionTable::CancelTarget(const CallContext& context, Session& session,
                                       std::uint64_t target, Applied& applied) {
  const SeenCall* const call = session.calls.Find(target);
  const bool is_seen = call != nullptr;
  if (!is_seen && target < session.answered_below) return EncodeResult(SessionError::kAnswered);
  if (is_seen && call->has_value()) return **call;
  const std::string cancelled = EncodeResult(SessionError::kCancelled);
  Keep(session, session.calls.FindOrAdd(target), cancelled);
  if (is_seen) {
    applied.session_replies.push_back(SessionReply{context.session, target, cancelled});
    AnswerLate(inner_.OnCancel(context, target), applied);
  }
  return cancelled;
}

// ---- many sessions --------------------------------------------------------------------------

void SessionTable::AnswerLate(std::vector<LateReply> late, Applied& applied) {
  for (LateReply& answer : late) {
    Session* const session = Find(answer.session);
    const SeenCall* const call = session == nullptr ? nullptr : session->calls.Find(answer.seq);
    const bool waits = call != nullptr && !*call;
    if (!waits && inner_.DropsStrayReply(answer)) continue;
    PAXOS_CHECK("X1", waits, answer.session, answer.seq);
    std::string reply;
    AppendAnswered(answer.payload, &reply);
    Keep(*session, session->calls.FindOrAdd(answer.seq), reply);
    applied.session_replies.push_back(SessionReply{answer.session, answer.seq, std::move(reply)});
  }
}

// S07: first their waiting calls are answered and all of them are gone, then what they leave is
// handed on.
void SessionTable::Remove(const std::vector<SessionId>& ended, Applied& applied) {
  const std::string expired = EncodeResult(SessionError::kExpired);
  for (const SessionId id : ended) {
    const auto session = sessions_.find(id);
    for (const auto& [seq, reply] : session->second.calls.all()) {
      if (!reply.has_value()) applied.session_replies.push_back(SessionReply{id, seq, expired});
    }
    RemoveFromIndexes(session->second);
    reply_bytes_ -= session->second.reply_bytes;
    by_id_.Erase(id);
    sessions_.erase(session);
  }
}

void SessionTable::AddToIndexes(SessionId id, Session& session) {
  const bool is_new = by_nonce_.emplace(session.nonce, id).second;
  PAXOS_CHECK("X1", is_new, id, session.nonce);
  session.indexed = by_deadline_.emplace_hint(by_deadline_.end(), session.deadline, id);
  session.indexed_at = session.deadline;
  session.lengthened_ttl = options_.drift.Lengthen(SpanOfTtl(session.ttl));
  by_id_[id] = &session;
  if (changed_) changed_->push_back(id);
  ++ttls_[session.ttl];
}

void SessionTable::RemoveFromIndexes(const Session& session) {
  by_nonce_.erase(session.nonce);
  if (changed_) changed_->push_back(session.indexed->second);
  by_deadline_.erase(session.indexed);
  const auto ttl = ttls_.find(session.ttl);
  if (--ttl->second == 0) ttls_.erase(ttl);
}

std::optional<std::chrono::milliseconds> SessionTable::shortest_ttl() const {
  if (ttls_.empty()) return std::nullopt;
  return ttls_.begin()->first;
}

std::optional<std::chrono::milliseconds> SessionTable::longest_ttl() const {
  if (ttls_.empty()) return std::nullopt;
  return ttls_.rbegin()->first;
}

std::optional<LogTime> SessionTable::deadline(SessionId session) const {
  const Session* const found = Find(session);
  return found == nullptr ? std::nullopt : std::optional(found->deadline);
}

bool SessionTable::IsAlive(SessionId session) const { return Find(session) != nullptr; }

std::optional<SessionId> SessionTable::FirstAfter(SessionId session) const {
  const auto next = sessions_.upper_bound(session);
  return next == sessions_.end() ? std::nullopt : std::optional(next->first);
}

std::optional<Nonce> SessionTable::nonce(SessionId session) const {
  const Session* const found = Find(session);
  return found == nullptr ? std::nullopt : std::optional(found->nonce);
}

bool SessionTable::IsUnseen(SessionId session, std::uint64_t seq) const {
  const Session* const found = Find(session);
  return found != nullptr && seq >= found->answered_below && found->calls.Find(seq) == nullptr;
}

// How a SessionTable renews sessions, and finds those that are due first [T1].

void SessionTable::Renew(Session& session, LogTime log_time) {
  session.deadline = log_time + session.lengthened_ttl;
  const Duration later_by = session.deadline - session.indexed_at;
  if (later_by < Duration{} || later_by > SpanOfTtl(session.ttl / 4)) MoveToDeadline(session);
}

// The log's time never falls, so among sessions of one TTL the one renewed last is due last: the
// end is where to look first for its new place.
void SessionTable::MoveToDeadline(Session& session) const {
  if (changed_) changed_->push_back(session.indexed->second);
  auto entry = by_deadline_.extract(session.indexed);
  entry.value().first = session.indexed_at = session.deadline;
  session.indexed = by_deadline_.insert(by_deadline_.end(), std::move(entry));
}

// The first entry from `at` on that has its session's deadline, or is not before `horizon`. The
// outdated ones before it are moved to their places, of which some may be before it again.
SessionTable::ByDeadline::iterator SessionTable::FirstDueFrom(ByDeadline::iterator at,
                                                              LogTime horizon) const {
  while (at != by_deadline_.end() && at->first < horizon) {
    Session& session = *Find(at->second);
    if (session.deadline == at->first) break;
    const auto next = std::next(at);
    MoveToDeadline(session);
    at = next != by_deadline_.end() && *next < *session.indexed ? next : session.indexed;
  }
  return at;
}

std::optional<LogTime> SessionTable::earliest_deadline() const {
  if (by_deadline_.empty()) return std::nullopt;
  return EarliestDeadlineBefore(LogTime::max());
}

LogTime SessionTable::EarliestDeadlineBefore(LogTime horizon) const {
  const auto first = FirstDueFrom(by_deadline_.begin(), horizon);
  return first == by_deadline_.end() ? horizon : std::min(first->first, horizon);
}

// How a SessionTable gets the sessions of the next commands into the processor's cache.

// A call touches its place in the index, its session, and the session's last reply. Each address is
// known only from the one before, so Apply would wait for memory three times. Here the waits of all
// the commands overlap.
void SessionTable::Prefetch(std::span<const Command> commands) const {
  if (sessions_.size() <= kPrefetchCommands) return;  // they are in the cache
  std::array<SessionId, kPrefetchCommands> ids{};
  std::size_t calls = 0;
  for (const std::string_view command : commands.first(std::min(commands.size(), ids.size()))) {
    if (!BeginsAs<SessionCall, SessionCommand>(command)) continue;
    BinaryReader(command.substr(1)).Read(ids[calls]);
    by_id_.Prefetch(ids[calls++]);
  }
  std::array<const Session*, kPrefetchCommands> sessions{};
  for (std::size_t i = 0; i < calls; ++i) {
    sessions[i] = Find(ids[i]);
    if (sessions[i] == nullptr) continue;
    __builtin_prefetch(&sessions[i]->ttl);
    __builtin_prefetch(&sessions[i]->calls);
    __builtin_prefetch(&sessions[i]->indexed_at);
  }
  for (const Session* session : std::span(sessions).first(calls)) {
    if (session != nullptr) __builtin_prefetch(session->calls.all().data());
  }
}

// How a SessionTable is saved and restored [F1].

namespace {

// Snapshots of earlier releases have neither version nor time, and programs may have kept some.
// They begin with a count, and no count is written as these two bytes.
constexpr std::string_view kVersionFollows{"\x80\x00", 2};
// Version 1 goes on with the log time, the sessions, and the inner state as a string. Version 2 has
// a record with log time, sessions, events and any terms, and then the inner state up to the end.
// Machines that neither stream nor emit keep version 1 while the log has no terms, so their older
// programs can read it [U1].
constexpr std::uint8_t kSnapshotVersion = 1;
constexpr std::string_view kStreamFollows{"\x80\x00\x02", 3};

template <class Sessions>
Status CheckNonces(const Sessions& sessions) {
  std::set<Nonce> nonces;
  for (const auto& [id, session] : sessions) {
    if (nonces.insert(session.nonce).second) continue;
    return Status(ErrorCode::kDamaged, "restore sessions: two of one nonce");
  }
  return Status::Ok();
}

}  // namespace

std::unique_ptr<FrozenState> SessionTable::Freeze() const {
  if (freezer_) return freezer_(*this);
  if (!IsSavedAsStream()) return StateMachine::Freeze();
  return FrozenOutcome(ReadAll([this](const auto& sink) { return SaveTo(sink); }));
}

std::unique_ptr<StateMachine> SessionTable::MakeEmpty() const {
  std::unique_ptr<SessionStateMachine> inner = inner_.MakeEmpty();
  if (inner == nullptr) return nullptr;
  auto table = std::make_unique<SessionTable>(given_, *inner);
  table->owned_ = std::move(inner);
  return table;
}

void SessionTable::Swap(StateMachine& other) {
  auto& table = dynamic_cast<SessionTable&>(other);
  std::swap(log_time_, table.log_time_);
  sessions_.swap(table.sessions_);
  by_nonce_.swap(table.by_nonce_);
  std::swap(by_id_, table.by_id_);
  by_deadline_.swap(table.by_deadline_);
  ttls_.swap(table.ttls_);
  std::swap(reply_bytes_, table.reply_bytes_);
  std::swap(events_, table.events_);
  std::swap(terms_, table.terms_);
  std::swap(options_, table.options_);
  changed_.reset();
  inner_.Swap(table.inner_);
  inner_.UseShapes(terms_.shapes());
}

bool SessionTable::IsSavedAsStream() const {
  return inner_.StreamsState() || disk_ != nullptr || events_.newest() != EventPosition{} ||
         !terms_.empty();
}

std::string SessionTable::Snapshot() const {
  if (IsSavedAsStream()) return *ReadAll([this](const auto& sink) { return SaveTo(sink); });
  std::string bytes(kVersionFollows);
  BinaryWriter writer(&bytes);
  writer.Write(kSnapshotVersion);
  writer.Write(log_time_);
  writer.Write(sessions_);
  std::string inner = inner_.Snapshot();
  writer.Write(inner.size());
  // Mostly in place, which is quicker.
  if (inner.size() + bytes.size() <= inner.capacity()) return std::move(inner.insert(0, bytes));
  detail::MoveToEnd(bytes, inner);
  return bytes;
}

Status SessionTable::SaveTo(const FrozenState::Sink& sink) const {
  if (!IsSavedAsStream()) return FrozenCopy(Snapshot())->WriteTo(sink);
  const Status written = WriteHead(sink, EncodeOwn());
  return written.ok() ? inner_.SaveTo(sink) : written;
}

Status SessionTable::WriteHead(const FrozenState::Sink& sink, std::string_view own) {
  const Status written = sink(kStreamFollows);
  return written.ok() ? WriteRecord(sink, own) : written;
}

std::string SessionTable::EncodeOwn(LogTime log_time, const Sessions& sessions,
                                    const detail::KeptEvents& events, const detail::Terms& terms) {
  std::string bytes = Encode(log_time);
  EncodeTo(sessions, &bytes);
  events.Save(bytes);
  if (!terms.empty()) EncodeTo(terms, &bytes);  // [U1]
  return bytes;
}

Result<SessionTable::Own> SessionTable::DecodeOwn(std::string_view bytes,
                                                  const SessionStateMachine& machine) {
  Own own;
  BinaryReader reader(bytes);
  reader.Read(own.log_time);
  reader.Read(own.sessions);
  const char* wrong = own.events.LoadAs<EmittedEvent>(reader);
  if (wrong != nullptr) return Status(ErrorCode::kDamaged, wrong).Annotate("restore sessions");
  if (reader.ok() && reader.remaining() > 0) reader.Read(own.terms);
  reader.ExpectEnd();
  if (!reader.ok()) return reader.status().Annotate("restore sessions");
  if (Status distinct = CheckNonces(own.sessions); !distinct.ok()) return distinct;
  if (!own.terms.agreement) return own;
  if (const Status valid = own.terms.agreement->sessions.Validate(); !valid.ok())
    return Status(ErrorCode::kDamaged, valid.message()).Annotate("restore sessions");
  if (own.terms.shapes().empty()) return own;
  if (Status fits = machine.CheckShapes(own.terms.shapes()); !fits.ok()) return fits;  // [U3]
  return own;
}

Status SessionTable::Restore(std::string_view snapshot) {
  if (snapshot.starts_with(kStreamFollows)) {
    StateSource source(snapshot);
    return RestoreFrom(source);
  }
  std::string_view inner;
  Result<Own> own = ReadWhole(snapshot, inner);
  if (!own) return own.error();
  if (!snapshot.starts_with(kVersionFollows)) own->log_time = log_time_;
  if (Status restored = inner_.Restore(inner); !restored.ok()) return restored;
  Adopt(*std::move(own));
  return Status::Ok();
}

Status SessionTable::RestoreFrom(StateSource& snapshot) {
  const Result<std::string> head = snapshot.Peek(kStreamFollows.size());
  if (!head) return head.error();
  if (*head != kStreamFollows) {
    Result<std::string> whole = snapshot.ReadRest();
    if (!whole) return whole.error();
    Status restored = Restore(*whole);
    detail::FreeInSlices(*whole);
    return restored;
  }
  Result<Own> own = ReadSnapshot(snapshot, inner_,
                                 [this](StateSource& rest) { return inner_.RestoreFrom(rest); });
  if (!own) return own.error();
  Adopt(*std::move(own));
  return Status::Ok();
}

Result<SessionTable::Own> SessionTable::ReadSnapshot(
    StateSource& snapshot, const SessionStateMachine& machine,
    const std::function<Status(StateSource&)>& restore_inner) {
  const auto with_inner = [&](Result<Own> own, StateSource& inner) -> Result<Own> {
    if (!own) return own;
    if (Status restored = restore_inner(inner); !restored.ok()) return restored;
    return own;
  };
  const Result<std::string> head = snapshot.Peek(kStreamFollows.size());
  if (!head) return head.error();
  if (*head == kStreamFollows) {
    static_cast<void>(snapshot.Read(kStreamFollows.size()));
    const Result<std::string> record = snapshot.ReadRecord();
    return with_inner(record ? DecodeOwn(*record, machine) : record.error(), snapshot);
  }
  const Result<std::string> whole = snapshot.ReadRest();
  if (!whole) return whole.error();
  std::string_view inner;
  Result<Own> own = ReadWhole(*whole, inner);
  StateSource rest(inner);
  return with_inner(std::move(own), rest);
}

// Of version 1 or older. `inner` becomes the rest, which is too much to copy.
Result<SessionTable::Own> SessionTable::ReadWhole(std::string_view snapshot,
                                                  std::string_view& inner) {
  Own own;
  std::uint64_t inner_bytes = 0;
  const bool has_version = snapshot.starts_with(kVersionFollows);
  BinaryReader reader(snapshot.substr(has_version ? kVersionFollows.size() : 0));
  if (has_version) {
    std::uint8_t version = 0;
    reader.Read(version);
    if (reader.ok() && version != kSnapshotVersion)
      return Status(ErrorCode::kForeign, "restore sessions: version " + std::to_string(version));
    reader.Read(own.log_time);
  }
  reader.Read(own.sessions);
  reader.Read(inner_bytes);
  if (!reader.ok()) return reader.status().Annotate("restore sessions");
  if (inner_bytes != reader.remaining())
    return Status(ErrorCode::kDamaged, "restore sessions: the inner state has the wrong length");
  inner = snapshot.substr(snapshot.size() - inner_bytes);
  if (Status distinct = CheckNonces(own.sessions); !distinct.ok()) return distinct;
  return own;
}

void SessionTable::Adopt(Own own) {
  log_time_ = own.log_time;
  sessions_ = std::move(own.sessions);
  events_ = std::move(own.events);
  terms_ = std::move(own.terms);
  inner_.UseShapes(terms_.shapes());
  FollowOptions();
}

void SessionTable::RebuildIndexes() {
  changed_.reset();
  by_nonce_.clear();
  by_id_.Clear();
  by_deadline_.clear();
  ttls_.clear();
  reply_bytes_ = 0;
  for (auto& [id, session] : sessions_) {
    AddToIndexes(id, session);
    session.reply_bytes = 0;
    for (const auto& [seq, reply] : session.calls.all()) {
      if (reply.has_value()) session.reply_bytes += reply->size();
    }
    reply_bytes_ += session.reply_bytes;
  }
}

}  // namespace paxos
