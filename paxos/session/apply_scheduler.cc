#include "paxos/session/apply_scheduler.h"

#include <algorithm>
#include <utility>

namespace paxos::detail {
namespace {

// Well below SessionClientOptions::answer_timeout, after which a client leaves a silent server.
constexpr Duration kBetweenNotices = milliseconds{200};
// A client that is sent to the leader takes all its questions along. So a busy read replica sends
// none there, in an election or while it fetches what it has missed.
constexpr Duration kTimeToCatchUp = std::chrono::seconds{5};

}  // namespace

void ApplyScheduler::Start(std::function<bool(Instant)> is_over) {
  is_over_ = std::move(is_over);
  parts_.emplace(node_.HandMachineTo(*this));
  NoteMachine();
}

void ApplyScheduler::ObserveBy(QuestionObserver& observer, std::size_t ballast) {
  observer_ = &observer;
  ballast_ = ballast;
  tell_ = [&observer, tell = std::move(tell_)](const Asker& to, SessionAnswer answer) {
    observer.OnTold(to, answer);
    tell(to, std::move(answer));
  };
}

bool ApplyScheduler::Admit(ConnectionId connection, std::size_t bytes) {
  bytes += ballast_;
  const bool is_admitted = !is_busy_ || questions_.Expect(connection, bytes);
  if (observer_ != nullptr) observer_->OnAdmission(connection, bytes, is_admitted);
  return is_admitted;
}

void ApplyScheduler::Drain(Instant now) {
  now_ = now;
  if (!is_busy_ && !last_slice_) MeasureLastSlice();
  calls_.Drain(now_);
  if (!is_busy_) TickAtNewLevel();
  if (executor_ || !BeginSlice()) return;
  RunSlice();
  EndSlice();
  calls_.Drain(now_);
}

void ApplyScheduler::MeasureLastSlice() {
  in_questions_ = TimeInQuestions(now_);
  last_slice_ = now_ - slice_.since;
}

void ApplyScheduler::EndTurn() {
  Watch();
  if (executor_ && BeginSlice()) executor_([this] { RunSlice(); }, [this] { EndSlice(); });
  if (!is_busy_) NoteMachine();  // the next turn may find its thread away
}

Instant ApplyScheduler::next_wakeup() const {
  if (is_busy_ && !node_.failed()) return next_notice_;
  return MayBeginSlice() && !questions_.empty() ? now_ : kNever;
}

Duration ApplyScheduler::TimeInQuestions(Instant now) const {
  return in_questions_ +
         (slice_.answers_questions && !last_slice_ ? now - slice_.since : Duration{});
}

std::optional<bool> ApplyScheduler::NeedsUsers() const {
  if (!is_busy_) return machine_.NeedsUsers(levels());
  return levels() == slice_.levels ? std::optional(slice_.needs_users) : std::nullopt;
}

Levels ApplyScheduler::LevelsOfState(Levels of_log) const {
  if (const DiskState* database = machine_.disk_state())
    of_log.machine = std::min(of_log.machine, database->MigratedLevel());
  return of_log;
}

// A database changes its tables before the first command of a level, and questions need them.
void ApplyScheduler::TickAtNewLevel() {
  if (!calls_.IsLeading() || now_ < next_level_tick_ || LevelsOfState(levels()) == levels()) return;
  next_level_tick_ = now_ + node_.replica().options().election_timeout_max;
  calls_.Submit(now_, Asker{}, Tick{}, Urgency::kDuty);
  calls_.Drain(now_);
}

std::optional<Nonce> ApplyScheduler::NonceOf(SessionId session) const {
  const auto known = is_busy_ ? living_.nonce(session) : calls_.sessions().nonce(session);
  const CommandIndex index(session.value());
  if (known || index <= calls_.applied()) return known;
  const Command* const command = parts_->backlog.FindCommand(index);
  if (command == nullptr) return std::nullopt;
  const Result<SessionCommand> decoded = Decode<SessionCommand>(*command);
  const auto* open = decoded ? std::get_if<OpenSession>(&*decoded) : nullptr;
  return open != nullptr ? std::optional(open->nonce) : std::nullopt;
}

// ---- a slice --------------------------------------------------------------------------------

// [H1] Until a restore is done, the machine may have no state at all.
bool ApplyScheduler::MayBeginSlice() const {
  const Applier& applier = parts_->applier;
  return !is_busy_ && !node_.failed() && !parts_->backlog.IsRestoring() && !applier.HasFailed() &&
         !applier.has_reports_left();
}

bool ApplyScheduler::HasBacklog() const {
  return parts_->backlog.NextDelivery() != nullptr ||
         parts_->backlog.DueStep(node_.durable()) != nullptr;
}

// Questions and the backlog alternate, and each may go on for as long as the other's last slice
// took.
void ApplyScheduler::ChooseWork() {
  const bool stays = slice_.answers_questions ? !HasBacklog() : questions_.empty();
  const bool has_more = slice_.answers_questions ? !questions_.empty() : HasBacklog();
  if (stays || (has_more && now_ < switch_at_)) return;
  slice_.answers_questions = !slice_.answers_questions;
  switch_at_ = now_ + *last_slice_;
}

bool ApplyScheduler::BeginSlice() {
  if (!MayBeginSlice() || (!HasBacklog() && questions_.empty())) return false;
  PAXOS_CHECK("C2", taken_ == slice_.applied.size() && !slice_.saved, taken_);
  slice_.applied.clear();
  taken_ = 0;
  ChooseWork();
  last_slice_.reset();
  if (slice_.answers_questions)
    questions_.BeginSlice();
  else if (const StateStep* step = parts_->backlog.DueStep(node_.durable()))
    slice_.step = *step;
  else
    parts_->backlog.CopyNextDeliveries(slice_.slots);
  NoteMachine();
  GiveUpMachine();
  // No turn runs during a short slice, but a renewal may wait for thousands of them.
  if (calls_.IsLeading() && now_ >= next_foresight_ && node_.backlog().wait >= kBetweenNotices) {
    next_foresight_ = now_ + kBetweenNotices;
    ConfirmRenewals();
  }
  return true;
}

// What the turns need to know of the machine while they do not have it.
void ApplyScheduler::NoteMachine() {
  living_.Follow(calls_.sessions());
  slice_.levels = levels();
  slice_.needs_users = machine_.NeedsUsers(levels());
}

void ApplyScheduler::GiveUpMachine() {
  foreseen_ = node_.applied();
  stalls_since_ = slice_.since = now_;
  is_queued_.store(excuses_waits_, std::memory_order_relaxed);
  is_busy_ = true;
}

void ApplyScheduler::OnThreadAway(Instant now) {
  PAXOS_CHECK("WORKER", !is_busy_);
  now_ = now;
  if (!last_slice_) MeasureLastSlice();
  GiveUpMachine();
  is_away_ = true;
}

void ApplyScheduler::OnThreadBack() {
  is_busy_ = is_away_ = false;
  questions_.ForgetExpected();
}

// The only function that may run beside the loop.
void ApplyScheduler::RunSlice() noexcept {
  is_queued_.store(false, std::memory_order_relaxed);
  const auto is_over = [this] { return is_over_(slice_.since); };
  try {
    if (slice_.answers_questions) return questions_.Work(is_over);
    if (!slice_.step) return parts_->applier.ApplyAhead(slice_.slots, is_over, slice_.applied);
    slice_.saved = parts_->snapshots.Save(parts_->applier, *slice_.step);
  } catch (...) {
    slice_.thrown = std::current_exception();
  }
}

void ApplyScheduler::EndSlice() {
  if (slice_.thrown) std::rethrow_exception(slice_.thrown);
  is_busy_ = false;
  slice_.slots.clear();
  slice_.step.reset();
  questions_.ForgetExpected();
  if (!slice_.answers_questions) return;
  if (!calls_.HasDatabaseFailed()) return questions_.EndSlice(tell_);
  questions_.EndSlice([this](const Asker& to, const SessionAnswer& /*unsure*/) {
    tell_(to, NotLeader{});
  });  // [K3]
}

// ---- meanwhile ------------------------------------------------------------------------------

void ApplyScheduler::Watch() {
  if (node_.failed()) return;
  // [H1] The sessions of a state that is about to be replaced foretell nothing.
  if (is_busy_ && calls_.IsLeading() && !parts_->backlog.IsRestoring()) ConfirmRenewals();
  if (now_ < next_notice_) return;
  next_notice_ = now_ + kBetweenNotices;
  TellWhoWaits();
  if (is_queued_.load(std::memory_order_relaxed)) stalls_since_ = now_;
  if (is_busy_ && now_ - stalls_since_ >= stall_max_ && calls_.IsLeading()) HandOver();
}

// It is refused while the other machines lag too, as they do if a command is what takes long. A
// question's client would follow the lead, and stall one server after the other.
void ApplyScheduler::HandOver() {
  if (node_.HandOver(now_).state == ChangeState::kRefused || !IsAnswering()) return;
  if (const std::optional<Asker> asker = questions_.GiveUpRunning())
    tell_(*asker, Refused{"the question has held up the leader for longer than machine_stall_max; "
                          "raise that option, or ask a read replica"});
}

void ApplyScheduler::ConfirmRenewals() {
  while (const Delivery* delivery = parts_->backlog.Find(foreseen_.next())) {
    foreseen_ = delivery->slot;
    CommandIndex next = delivery->first_index;
    for (const Command& command : CommandsOf(*delivery)) {
      const CommandIndex index = std::exchange(next, next.next());
      if (index <= calls_.applied()) continue;
      const std::vector<SessionId> alive = living_.Foresee(delivery->log_time, command);
      const auto proposal = alive.empty() ? std::nullopt : parts_->backlog.ProposalOf(index);
      if (proposal) calls_.ConfirmRenewal(*proposal, index, alive);
    }
  }
}

// A follower keeps only the client whose question runs. Its other clients do better elsewhere. But
// a read replica keeps all [M2]: it is there so that their questions do not hold up the voters.
void ApplyScheduler::TellWhoWaits() {
  const Instant long_ago = now_ - kBetweenNotices;
  const bool is_slice_long = is_busy_ && slice_.since <= long_ago;
  const Replica& replica = node_.replica();
  const bool is_read_replica =
      replica.configurations().newest().IsReadReplica(replica.options().self);
  const bool keeps_all = calls_.IsLeading() || is_read_replica;
  std::set<ConnectionId> waiting;
  if (is_slice_long && IsAnswering()) {
    if (const auto asker = questions_.running()) waiting.insert(*asker);
  }
  if (keeps_all || !is_slice_long) {
    for (const ConnectionId each : questions_.WaitingSince(is_slice_long ? now_ : long_ago))
      waiting.insert(each);
  }
  if (keeps_all && (is_slice_long || node_.backlog().wait >= kBetweenNotices)) {
    calls_.requests().ForEach([&](const PendingRequest& each) {
      const bool is_of_client = each.asker.request != RequestId{};  // and not of a backup
      if (is_of_client && !each.waiting) waiting.insert(each.asker.connection);
    });
    waiting.merge(pushed_back_);
  }
  if (is_read_replica && !waiting.empty()) calls_.KeepReadersUntil(now_ + kTimeToCatchUp);
  pushed_back_.clear();
  for (const ConnectionId each : waiting) tell_({each}, Refused{WhatIsSlow(each)});
}

std::string ApplyScheduler::WhatIsSlow(ConnectionId connection) const {
  if (!is_busy_ || now_ - slice_.since < kBetweenNotices)
    return "its state machine has a backlog of calls or questions";
  const std::string time = std::to_string((now_ - slice_.since) / milliseconds{1}) + " ms";
  if (is_away_)
    return "its state machine has waited for a write to the disk, or for a callback, for " + time;
  std::string work = "a call or a migration";
  if (slice_.step) work = slice_.step->commits ? "a commit of its database" : "a snapshot";
  if (slice_.answers_questions)
    work =
        questions_.running() == connection ? "this client's question" : "another client's question";
  return "its state machine has been busy with " + work + " for " + time;
}

}  // namespace paxos::detail
