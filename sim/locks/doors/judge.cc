#include "sim/locks/doors/judge.h"

#include <algorithm>

#include "paxos/check.h"

namespace paxos::sim {

// A new leader's stamps stand still at first.
void DoorJudge::OnCommand(CommandIndex /*index*/, const GlobalLog::Numbered& command,
                          const SessionSpec::Outcome& /*outcome*/) {
  const std::optional<Time> since = locks_.led_since();
  const bool runs = since && last_.chosen > *since && command.log_time > last_.log_time;
  last_ = {locks_.now(), command.log_time, runs};
  for (const auto& [name, lock] : names_) CheckDeadlineOf(name, lock);
}

// If this leader stays and nobody renews, the hold ends by then, however the two clocks drift.
void DoorJudge::CheckDeadlineOf(const std::string& name, const Lock& lock) {
  const std::optional<Time> since = locks_.led_since();
  if (!lock.holder || !lock.belief || !locks_.clocks_are_bounded()) return;
  if (!last_.is_of_running_clock || !since || *since > last_.chosen) return;
  const auto& leases = locks_.spec().locks().leases();
  const auto lease = leases.find(lock.holder->session);
  if (lease == leases.end()) return;
  const std::optional<LogTime>& deadline = lease->second.deadline;
  if (!deadline) return;
  const Duration lasts = std::max(*deadline - last_.log_time, Duration{});
  const Duration at_most = std::max(last_.chosen + lasts + lasts / 40 - locks_.now(), Duration{});
  const Duration left = TimeLeft(*lock.belief) - clock_slack_;
  PAXOS_CHECK("INV-29", left <= at_most, name, *lock.holder, left, at_most);
}

// A take that is sent again can be granted twice, and the client then hears of the second grant.
void DoorJudge::OnGranted(const std::string& name, const lockservice::Holder& holder) {
  PAXOS_CHECK("INV-30", !denied_.contains(holder.note), name, holder);
  names_[name] = {.holder = holder, .last_token = holder.token};
  tokens_[holder.note] = holder.token;
  notes_[holder.token] = holder.note;
}

void DoorJudge::OnGrantOver(const std::string& name, const lockservice::Holder& holder) {
  Lock& lock = names_[name];
  const Duration left = lock.belief ? TimeLeft(*lock.belief) : Duration{};
  PAXOS_CHECK("INV-29", left <= Duration{}, name, holder, lock.belief->client->id(), left);
  ends_[holder.token] = locks_.now();
  lock.holder.reset();
  lock.belief.reset();
}

Duration DoorJudge::TimeLeft(const Belief& belief) {
  if (belief.client->clock_epoch() != belief.clock_epoch) return {};
  const Duration left = belief.until - belief.client->Now() - clock_slack_;
  if (left <= Duration{} || locks_.clocks_are_bounded()) return left;
  locks_.OnConditionalBreach();
  return {};
}

lockservice::Token DoorJudge::TokenOf(const DoorAttempt& attempt) const {
  if (attempt.token != lockservice::Token{}) return attempt.token;
  const auto found = tokens_.find(attempt.note);
  return found == tokens_.end() ? lockservice::Token{} : found->second;
}

bool DoorJudge::Holds(const DoorAttempt& attempt) {
  const std::optional<lockservice::Holder>& holder = names_[attempt.name].holder;
  return holder && holder->token == TokenOf(attempt);
}

void DoorJudge::OnBelief(const ClientHost& client, const DoorAttempt& attempt, Instant until) {
  ++told_;
  const Belief belief{&client, client.clock_epoch(), until};
  if (Holds(attempt)) {
    names_[attempt.name].belief = belief;
    return CheckDeadlineOf(attempt.name, names_[attempt.name]);
  }
  PAXOS_CHECK("INV-30", TokenOf(attempt) != lockservice::Token{}, attempt.name, attempt.note);
  const Duration left = TimeLeft(belief);
  PAXOS_CHECK("INV-29", left <= Duration{}, attempt.name, attempt.note, client.id(), left);
}

void DoorJudge::OnToken(const DoorAttempt& attempt) {
  const LockJudge::Grant* grant = locks_.FindGrant(attempt.token);
  PAXOS_CHECK("INV-30", grant != nullptr && grant->name == attempt.name, attempt.name,
              attempt.token);
  const std::string& note = attempt.note;
  PAXOS_CHECK("INV-30", note.empty() || notes_.at(attempt.token) == note, note, attempt.token);
}

void DoorJudge::OnBusy(const DoorAttempt& attempt, Time sent) {
  const std::optional<Time>& released = names_[attempt.name].released;
  PAXOS_CHECK("INV-30", !released || *released >= sent, attempt.name, attempt.note);
  PAXOS_CHECK("INV-30", !Holds(attempt), attempt.name, attempt.note);
  if (!attempt.note.empty()) denied_.insert(attempt.note);
}

void DoorJudge::OnNothingDone(const DoorAttempt& attempt) {
  if (attempt.note.empty()) return;
  PAXOS_CHECK("INV-30", !tokens_.contains(attempt.note), attempt.name, attempt.note);
  denied_.insert(attempt.note);
}

// A door may take a lease for ended while only its padding is left.
void DoorJudge::OnLost(const ClientHost& client, const DoorAttempt& attempt) {
  const std::optional<Belief>& belief = names_[attempt.name].belief;
  const bool goes_on = Holds(attempt) && belief && TimeLeft(*belief) > Duration{};
  PAXOS_CHECK("INV-30", !goes_on, attempt.name, attempt.note, client.id());
}

void DoorJudge::OnWasHeld(const DoorAttempt& attempt, Time sent) {
  const auto end = ends_.find(TokenOf(attempt));
  PAXOS_CHECK("INV-30", end != ends_.end() && end->second >= sent, attempt.name, attempt.note);
}

void DoorJudge::OnReleased(const DoorAttempt& attempt, Time now) {
  PAXOS_CHECK("INV-30", !Holds(attempt), attempt.name, attempt.note);
  Lock& lock = names_[attempt.name];
  if (lock.last_token == TokenOf(attempt) && !lock.released) lock.released = now;
}

}  // namespace paxos::sim
