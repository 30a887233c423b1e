#include "paxos/session/worker.h"

#include <set>
#include <utility>

namespace paxos::detail {
namespace {

// Well below SessionClientOptions::answer_timeout, after which a client leaves a silent server.
constexpr Duration kBetweenNotices = milliseconds{200};

}  // namespace

Worker::Worker(SessionServer& calls, Duration stall_max, Tell tell)
    : calls_(calls), node_(calls.node()), stall_max_(stall_max), tell_(std::move(tell)) {
  node_.applier_.LendThrough(loan_);
}

void Worker::Ask(const Asker& asker, std::size_t bytes, std::function<SessionAnswer()> work) {
  if (!questions_.Add(calls_.now_, asker, bytes, std::move(work)))
    tell_(asker, RetryReason::kOverloaded);
}

std::optional<Nonce> Worker::NonceOf(SessionId session) const {
  const auto known = loan_.is_out ? living_.nonce(session) : calls_.sessions().nonce(session);
  const CommandIndex index(session.value());
  if (known || index <= calls_.applied()) return known;
  const Command* const command = node_.backlog_.FindCommand(index);
  if (command == nullptr) return std::nullopt;
  const Result<SessionCommand> decoded = Decode<SessionCommand>(*command);
  const auto* open = decoded ? std::get_if<OpenSession>(&*decoded) : nullptr;
  return open != nullptr ? std::optional(open->nonce) : std::nullopt;
}

// ---- a slice --------------------------------------------------------------------------------

// [H1] Until a restore is done, the machine may have no state at all.
bool Worker::MayLend() const {
  const Applier& applier = node_.applier_;
  return !loan_.is_out && !node_.failed() && !node_.backlog_.IsRestoring() &&
         !applier.HasFailed() && !applier.has_reports_left();
}

// Questions and the backlog alternate, and each may go on for as long as the other's last slice
// took.
void Worker::ChooseWork(Instant now) {
  const bool stays = answers_questions_ ? !HasBacklog() : questions_.empty();
  const bool has_more = answers_questions_ ? !questions_.empty() : HasBacklog();
  if (stays || (has_more && now < switch_at_)) return;
  answers_questions_ = !answers_questions_;
  switch_at_ = now + *last_slice_;
}

bool Worker::Lend(Instant now) {
  if (!loan_.is_out && !last_slice_) last_slice_ = now - loan_.since;
  if (!MayLend() || (!HasBacklog() && questions_.empty())) return false;
  PAXOS_CHECK("C2", loan_.taken == loan_.applied.size() && !loan_.saved, loan_.taken);
  loan_.applied.clear();
  loan_.taken = 0;
  ChooseWork(now);
  last_slice_.reset();
  if (answers_questions_)
    questions_.BeginSlice();
  else if (node_.IsStepDue())
    loan_.step = *node_.backlog_.NextStep();
  else
    node_.backlog_.CopyNextDeliveries(loan_.deliveries);
  living_.Follow(calls_.sessions());
  foreseen_ = node_.applied();
  loan_.since = now;
  loan_.is_out = true;
  // No turn runs during a short slice, but a renewal may wait for thousands of them.
  if (calls_.IsLeading() && now >= next_foresight_ && node_.backlog().wait >= kBetweenNotices) {
    next_foresight_ = now + kBetweenNotices;
    ConfirmRenewals();
  }
  return true;
}

void Worker::Work(const std::function<bool()>& is_over) {
  if (answers_questions_) return questions_.Work(is_over);
  if (!loan_.step) return node_.applier_.ApplyLent(is_over);
  loan_.saved = node_.snapshots_.Save(node_.applier_, *loan_.step);
}

void Worker::TakeBack() {
  loan_.is_out = false;
  loan_.deliveries.clear();
  loan_.step.reset();
  questions_.ForgetExpected();
  if (!answers_questions_) return;
  if (!calls_.HasDatabaseFailed()) return questions_.EndSlice(tell_);
  questions_.EndSlice([this](const Asker& to, const SessionAnswer& /*unsure*/) {
    tell_(to, NotLeader{});
  });  // [K3]
}

// ---- meanwhile ------------------------------------------------------------------------------

void Worker::Watch(Instant now) {
  if (node_.failed()) return;
  if (loan_.is_out && calls_.IsLeading()) ConfirmRenewals();
  if (now < next_notice_) return;
  next_notice_ = now + kBetweenNotices;
  TellWhoWaits(now);
  if (loan_.is_out && now - loan_.since >= stall_max_ && calls_.IsLeading()) HandOver(now);
}

// It is refused while the other machines lag too, as they do if a command is what takes long. A
// question's client would follow the lead, and stall one server after the other.
void Worker::HandOver(Instant now) {
  if (node_.HandOver(now).state == ChangeState::kRefused || !answers_questions_) return;
  if (const std::optional<Asker> asker = questions_.GiveUpRunning())
    tell_(*asker, Refused{"the question has held up the leader for longer than machine_stall_max; "
                          "raise that option, or ask a follower"});
}

Instant Worker::next_wakeup() const {
  if (loan_.is_out && !node_.failed()) return next_notice_;
  return MayLend() && !questions_.empty() ? calls_.now_ : kNever;
}

void Worker::ConfirmRenewals() {
  while (const Delivery* delivery = node_.backlog_.Find(foreseen_.next())) {
    foreseen_ = delivery->slot;
    CommandIndex next = delivery->first_index;
    for (const Command& command : CommandsOf(*delivery)) {
      const CommandIndex index = std::exchange(next, next.next());
      if (index <= calls_.applied()) continue;
      const std::vector<SessionId> alive = living_.Foresee(delivery->log_time, command);
      const auto proposal = alive.empty() ? std::nullopt : node_.backlog_.ProposalOf(index);
      if (proposal) calls_.keeper_.OnForeseen(*proposal, index, alive);
    }
  }
  calls_.AnswerKeepAlives();
}

// A follower keeps only the client whose question runs. Its other clients do better elsewhere.
void Worker::TellWhoWaits(Instant now) {
  const Instant long_ago = now - kBetweenNotices;
  const bool is_slice_long = loan_.is_out && loan_.since <= long_ago;
  std::set<ConnectionId> waiting;
  if (is_slice_long && answers_questions_) {
    if (const auto asker = questions_.running()) waiting.insert(*asker);
  }
  if (calls_.IsLeading() || !is_slice_long) {
    for (const ConnectionId each : questions_.WaitingSince(long_ago)) waiting.insert(each);
  }
  if (calls_.IsLeading() && (is_slice_long || node_.backlog().wait >= kBetweenNotices)) {
    calls_.requests_.ForEach([&](const PendingRequest& each) {
      const bool is_of_client = each.asker.request != RequestId{};  // and not of a backup
      if (is_of_client && !each.waiting) waiting.insert(each.asker.connection);
    });
    waiting.merge(pushed_back_);
  }
  pushed_back_.clear();
  for (const ConnectionId each : waiting) tell_({each}, Refused{WhatIsSlow(now, each)});
}

std::string Worker::WhatIsSlow(Instant now, ConnectionId connection) const {
  if (!loan_.is_out || now - loan_.since < kBetweenNotices)
    return "its state machine has a backlog of calls or questions";
  std::string work = "a call or a migration";
  if (loan_.step) work = loan_.step->commits ? "a commit of its database" : "a snapshot";
  if (answers_questions_)
    work =
        questions_.running() == connection ? "this client's question" : "another client's question";
  return "its state machine has been busy with " + work + " for " +
         std::to_string((now - loan_.since) / milliseconds{1}) + " ms";
}

}  // namespace paxos::detail
