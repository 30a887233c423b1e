#include "sim/locks/doors/judge.h"

#include <algorithm>
#include <iterator>
#include <tuple>

#include "paxos/check.h"
#include "sim/clients/workload_with_clients.h"

namespace paxos::sim {

using lockservice::Token;

DoorJudge::DoorJudge(Cluster& cluster, LockJudge& locks, Duration clock_slack)
    : cluster_(cluster),
      locks_(locks),
      clock_slack_(clock_slack),
      prompt_(seconds{1} + 10 * CommandTime(cluster.swarm())) {}

// ---- what becomes of the locks --------------------------------------------------------------

// A new leader's stamps stand still at first.
void DoorJudge::OnCommand(CommandIndex index, const GlobalLog::Numbered& command,
                          const SessionSpec::Outcome& /*outcome*/) {
  const std::optional<Time> since = locks_.led_since();
  const bool runs = since && last_.chosen > *since && command.log_time > last_.log_time;
  last_ = {locks_.now(), command.log_time, runs};
  for (auto& [name, lock] : names_) {
    Follow(index, name, lock);
    CheckDeadlineOf(name, lock);
    CheckQueueOf(name, lock);
  }
}

// A take that is sent again can be granted twice, and the client then hears of the second grant.
void DoorJudge::OnGranted(const std::string& name, const lockservice::Holder& holder) {
  PAXOS_CHECK("INV-30", !denied_.contains(holder.note), name, holder);
  tokens_[{name, holder.note}] = holder.token;
  notes_[holder.token] = holder.note;
  queued_.insert(holder.note);
}

void DoorJudge::OnChange(const lockservice::Event& event) {
  if (event.change == lockservice::Change::kExpired) expired_.insert(event.token);
}

void DoorJudge::Follow(CommandIndex index, const std::string& name, Lock& lock) {
  const LockSpec& spec = locks_.spec().locks();
  const lockservice::Holder holder = spec.OldestOn(name).value_or(lockservice::Holder{});
  State state{index, locks_.now(), holder.token, holder.note};
  state.is_free =
      holder.token == Token{} && spec.HoldsOn(name).empty() && spec.QueueOf(name).empty();
  if (const auto lease = spec.leases().find(holder.session); lease != spec.leases().end()) {
    state.is_lost = spec.IsRevoked(holder.session) || lease->second.ttl == milliseconds{1};
    if (lease->second.is_undisputed || spec.IsEased(holder.session))
      undisputed_.insert(holder.token);
    // The price of ending a dispute: from here on, a late client can free the lock.
    if (spec.IsEased(holder.session) && holder.token == lock.states.back().token && lock.belief &&
        lock.belief->is_among_blind)
      lock.belief.reset();
  }
  const LockSpec::Hold* oldest = spec.Find(name, holder.token);
  state.is_held_below = (oldest != nullptr && IsOfRecipe(oldest->mode)) ||
                        holder.note == "lock/lock" || campaigns_.contains(holder.note);
  state.lease = holder.session;
  const LockSpec::Key* key = spec.keys().Find(lockservice::KeySpace::kFlat, name);
  state.has_key = key != nullptr && key->tie && key->tie->lock == name;
  const State& was = lock.states.back();
  if (state.token != was.token) {
    OnHoldOver(name, lock);
    lock.lease = holder.session;
  }
  const auto facts = [](const State& s) { return std::tie(s.token, s.note, s.is_free, s.is_lost); };
  if (facts(state) != facts(was)) lock.states.push_back(std::move(state));
  lock.has_unguarded_key =
      key != nullptr && key->tie && !key->tie->is_guarded && !spec.IsRevoked(key->lease);
  for (const LockSpec::Wait* wait : spec.QueueOf(name)) queued_.insert(wait->take.note);
}

// A delete by name frees only an undisputed key, and leaves its lease.
void DoorJudge::OnHoldOver(const std::string& name, Lock& lock) {
  const LockSpec& spec = locks_.spec().locks();
  const Token token = lock.states.back().token;
  const std::optional<Belief> belief = std::exchange(lock.belief, std::nullopt);
  if (lock.is_deleted_by_name && lock.has_unguarded_key && spec.leases().contains(lock.lease) &&
      spec.keys().Find(lockservice::KeySpace::kFlat, name) == nullptr) {
    deleted_notes_.insert(notes_.at(token));
    return;
  }
  if (!belief) return;
  const Duration left = TimeLeft(*belief);
  PAXOS_CHECK("INV-29", left <= Duration{}, name, token, belief->client->id(), left);
  const bool lingers = std::ranges::any_of(spec.HoldsOn(name), [&](const LockSpec::Hold* hold) {
    return hold->until >= last_.log_time + belief->lock_delay;
  });
  PAXOS_CHECK("INV-29", lingers || belief->lock_delay == Duration{}, name, token);
}

// If this leader stays and nobody renews, the hold ends by then, however the two clocks drift.
void DoorJudge::CheckDeadlineOf(const std::string& name, const Lock& lock) {
  const std::optional<Time> since = locks_.led_since();
  if (!lock.belief || !locks_.clocks_are_bounded()) return;
  if (!last_.is_of_running_clock || !since || *since > last_.chosen) return;
  const std::optional<LogTime>& deadline = locks_.spec().locks().leases().at(lock.lease).deadline;
  if (!deadline) return;
  const Duration lasts = std::max(*deadline - last_.log_time, Duration{});
  const Duration at_most = std::max(last_.chosen + lasts + lasts / 40 - locks_.now(), Duration{});
  const Duration left = TimeLeft(*lock.belief) - clock_slack_;
  PAXOS_CHECK("INV-29", left <= at_most, name, lock.lease, left, at_most);
}

void DoorJudge::CheckQueueOf(const std::string& name, Lock& lock) {
  while (!lock.left.empty() && lock.left.front() + prompt_ < locks_.now()) lock.left.pop_front();
  if (lock.states.back().is_free || !cluster_.quiet().IsSteady()) return;
  // The wait of a recipe lasts as long as its key, and that of a fair lock as long as its lease.
  const auto queued = static_cast<std::size_t>(std::ranges::count_if(
      locks_.spec().locks().QueueOf(name), [](const auto* wait) { return !wait->is_claim; }));
  PAXOS_CHECK("INV-22", queued <= lock.waits + lock.left.size(), name, queued, lock.waits);
}

// ---- what clients do and believe ------------------------------------------------------------

void DoorJudge::OnNewAttempt(const DoorAttempt& attempt) {
  names_.try_emplace(attempt.name());
  names_.try_emplace(attempt.next_name);
}

void DoorJudge::OnWaitBegins(const DoorAttempt& attempt) {
  for (const std::string& name : attempt.names) ++names_.at(name).waits;
  if (attempt.campaigns) campaigns_.insert(attempt.note);
}

void DoorJudge::OnWaitEnds(const DoorAttempt& attempt) {
  for (const std::string& name : attempt.names) {
    --names_.at(name).waits;
    names_.at(name).left.push_back(locks_.now());
  }
}

void DoorJudge::OnBelief(const ClientHost& client, const DoorAttempt& attempt, Instant until) {
  // Of two locks, one may become anyone's later. The client can still shorten or free the other.
  if (IsAnyones(attempt)) {
    for (const std::string& name : attempt.names) {
      Lock& lock = names_.at(name);
      if (lock.belief && lock.states.back().token == TokenOf(attempt, name))
        lock.belief->until = std::min(lock.belief->until, until);
    }
    return;
  }
  ++told_;
  const Belief belief{&client, client.clock_epoch(), until,
                      attempt.waives_delay ? Duration{} : attempt.lock_delay,
                      attempt.blindness == Blindness::kUser};
  for (const std::string& name : attempt.names) {
    Lock& lock = names_.at(name);
    const Token token = TokenOf(attempt, name);
    PAXOS_CHECK("INV-30", token != Token{}, name, attempt.note);
    if (lock.states.back().token != token) {
      const Duration left = TimeLeft(belief);
      PAXOS_CHECK("INV-29", left <= Duration{} || WasDeletedByName(attempt), name, attempt.note,
                  client.id(), left);
      continue;
    }
    lock.belief = belief;
    CheckDeadlineOf(name, lock);
    const Duration asked = attempt.ttl_max + attempt.added;
    const LogTime most = last_.log_time + ClockDrift{}.Lengthen(asked + asked / 10 + seconds{1});
    const auto& deadline = locks_.spec().locks().leases().at(lock.lease).deadline;
    PAXOS_CHECK("INV-29", deadline && (*deadline <= most || attempt.blindness == Blindness::kUser),
                name, attempt.ttl_max);
  }
}

void DoorJudge::OnRecipeEntered(const DoorAttempt& attempt, Time created) {
  const std::string& name = attempt.name();
  const auto granted = tokens_.find({name, attempt.note});
  PAXOS_CHECK("INV-30", granted != tokens_.end() && granted->second == attempt.token, name,
              attempt.token);
  const std::vector<State>& states = names_.at(name).states;
  const auto first = std::ranges::find(states, attempt.token, &State::token);
  PAXOS_CHECK("INV-30", first != states.end(), name, attempt.token);
  const Duration late = locks_.now() - first->chosen;
  PAXOS_CHECK("INV-22", !IsCalmSince(created) || late <= prompt_ + seconds{2}, name, late);
}

void DoorJudge::OnConnectionLost(const ClientHost& client, Time dialed) {
  PAXOS_CHECK("INV-22", !IsCalmSince(dialed), client.id());
}

bool DoorJudge::IsCalmSince(Time time) const {
  return cluster_.quiet().IsSteady() && time >= Time{cluster_.swarm().healing_max} &&
         CommandTime(cluster_.swarm()) < milliseconds{30};
}

void DoorJudge::OnGatewayAnswered(NodeId door, const lockservice::Response& response) {
  const auto* result = std::get_if<CommandResult>(&response.body);
  const auto* read = std::get_if<lockservice::ReadResult>(&response.body);
  if (result == nullptr && read == nullptr) return;
  heard_[door] = locks_.now();
  locks_.OnAcknowledged(read != nullptr ? read->index : result->index);
  const auto* view = read != nullptr ? std::get_if<lockservice::LeaseView>(&read->reply) : nullptr;
  if (view == nullptr) return;
  const LookUp look_up{read->index, locks_.now()};
  if (view->holder) {
    looked_up_[{door, view->holder->session}].push_back(look_up);
  } else if (view->lease && !view->is_broken) {
    looked_up_[{door, view->lease->id}].push_back(look_up);
  }
}

// ---- what doors say -------------------------------------------------------------------------

void DoorJudge::OnExchange(const Exchange& exchange, const DoorAnswer& answer) {
  const DoorAttempt& attempt = exchange.attempt;
  if (cluster_.quiet().IsSteady() && exchange.sent >= Time{cluster_.swarm().healing_max})
    CheckPromptness(exchange, answer);
  if (answer.age_max) {
    locks_.CheckAge(answer.index, answer.age_max, exchange.sent);
    Exchange stale = exchange;
    stale.asked = answer.index;
    return CheckSight(stale, answer.sight.value_or(DoorSight{}));
  }
  const bool is_verdict = answer.kind <= DoorAnswer::Kind::kLost &&
                          exchange.step != DoorStep::kMeddle && exchange.step != DoorStep::kWait;
  PAXOS_CHECK("INV-30", !is_verdict || heard_[exchange.door] >= exchange.sent, attempt.name());
  if (answer.sight) CheckSight(exchange, *answer.sight);
  if (answer.kind == DoorAnswer::Kind::kQueued) CheckQueued(exchange);
  if (answer.token != Token{}) {
    const LockJudge::Grant* grant = locks_.FindGrant(answer.token);
    PAXOS_CHECK("INV-30", grant != nullptr && std::ranges::count(attempt.names, grant->name) > 0,
                attempt.name(), answer.token);
    const std::string& note = attempt.note;
    PAXOS_CHECK("INV-30", note.empty() || notes_.at(answer.token) == note, note, answer.token);
  }
  if (exchange.step == DoorStep::kTry || exchange.step == DoorStep::kWait)
    return OnTakeAnswered(exchange, answer);
  if (exchange.step == DoorStep::kRelease) return OnReleaseAnswered(exchange, answer);
  PAXOS_CHECK("INV-30", answer.kind != DoorAnswer::Kind::kQueued || !exchange.is_holder,
              attempt.name());
  if (answer.kind == DoorAnswer::Kind::kLost && exchange.is_holder)
    PAXOS_CHECK("INV-30", MayBeLost(exchange), attempt.name(), attempt.note);
}

void DoorJudge::OnTakeAnswered(const Exchange& exchange, const DoorAnswer& answer) {
  using enum DoorAnswer::Kind;
  const DoorAttempt& attempt = exchange.attempt;
  if (answer.kind == kYes) {
    const bool is_told = answer.token != Token{};
    return CheckGrantIsFresh(exchange, is_told ? answer.token : TokenOf(attempt, attempt.name()));
  }
  if (answer.kind == kUnknown || answer.kind == kQueued || !exchange.is_first) return;
  // A wait is also busy if its time ends during an election.
  if (answer.kind == kBusy && exchange.step == DoorStep::kTry) {
    const bool was_busy = std::ranges::any_of(attempt.names, [&](const std::string& name) {
      return Ever(exchange, name, [](const State& state) { return !state.is_free; });
    });
    PAXOS_CHECK("INV-30", was_busy, attempt.name(), attempt.note);
  }
  if (attempt.note.empty() || attempt.is_note_used) return;
  denied_.insert(attempt.note);
  for (const std::string& name : attempt.names) {
    const Token token = TokenOf(attempt, name);
    if (token == Token{}) continue;
    // A grant may have ended before its client could be told, or was given back.
    const State& state = names_.at(name).states.back();
    PAXOS_CHECK("INV-30", state.token != token || state.is_lost, name, attempt.note);
    PAXOS_CHECK("INV-30", answer.kind != kNothingDone || attempt.has_steps, name, token);
  }
}

// A client also has to ask again if its own grant has ended before it could be told.
void DoorJudge::CheckQueued(const Exchange& exchange) {
  const std::string& name = exchange.attempt.name();
  const std::string& note = exchange.attempt.note;
  const bool was_busy = Ever(exchange, name, [](const State& state) { return !state.is_free; });
  const bool lacked_it =
      Ever(exchange, name, [&](const State& state) { return state.note != note || state.is_lost; });
  PAXOS_CHECK("INV-30", was_busy && lacked_it && queued_.contains(note), name, note);
}

void DoorJudge::CheckGrantIsFresh(const Exchange& exchange, Token token) {
  const std::string& name = exchange.attempt.name();
  const auto has_it = [token](const State& state) { return state.token == token; };
  PAXOS_CHECK("INV-30", token != Token{} && Ever(exchange, name, has_it), name, token);
  if (!locks_.clocks_are_bounded() || IsAnyones(exchange.attempt)) return;
  const std::vector<State>& states = names_.at(name).states;
  const auto after = std::find_if(states.rbegin(), states.rend(), has_it).base();
  if (after == states.end()) return;
  const State& first = *std::ranges::find_if(states, has_it);
  const auto has_shown_it = [&](const LookUp& look_up) {
    return look_up.heard >= exchange.sent && first.from <= look_up.index &&
           look_up.index < after->from;
  };
  if (std::ranges::any_of(looked_up_[{exchange.door, first.lease}], has_shown_it)) return;
  const Duration over_for = exchange.written - after->chosen - clock_slack_;
  PAXOS_CHECK("INV-30", over_for < milliseconds{600}, name, token, over_for);
}

void DoorJudge::OnReleaseAnswered(const Exchange& exchange, const DoorAnswer& answer) {
  using enum DoorAnswer::Kind;
  const DoorAttempt& attempt = exchange.attempt;
  if (answer.kind != kYes && answer.kind != kLost) return;
  // Consul's door makes a session with a lock-delay expire. A broken holder that asks again and
  // then leaves the queue may still work under its first entry, so that hold runs out too.
  const bool may_linger =
      (attempt.lock_delay > Duration{} && attempt.ends_lease) || attempt.only_leaves_queue;
  for (const std::string& name : attempt.names) {
    const bool is_over = Ever(exchange, name, [&, token = TokenOf(attempt, name)](const State& s) {
      return token == Token{} || s.token != token || (may_linger && s.is_lost);
    });
    PAXOS_CHECK("INV-30", is_over, name, attempt.note);
  }
  if (!exchange.is_first || IsAnyones(attempt)) return;
  const Token token = TokenOf(attempt, attempt.name());
  const auto has_it = [token](const State& state) { return state.token == token; };
  const bool was_held = Ever(exchange, attempt.name(), has_it) && !expired_.contains(token);
  PAXOS_CHECK("INV-30", was_held || !answer.was_held, attempt.name(), token);
  if (answer.kind == kLost && exchange.is_sure) {
    const bool was_broken =
        std::ranges::any_of(names_.at(attempt.name()).states,
                            [=](const State& s) { return s.token == token && s.is_lost; });
    PAXOS_CHECK("INV-30", was_broken, attempt.name(), token);
  }
}

void DoorJudge::CheckSight(const Exchange& exchange, const DoorSight& sight) {
  const bool was_so = Ever(exchange, exchange.attempt.name(), [&sight](const State& state) {
    if (!sight.is_held)
      return state.token == Token{} || state.is_lost ||
             (state.is_held_below && sight.misses_recipes);
    return !state.is_free && !(sight.is_live && state.is_lost) &&
           (sight.token == Token{} || sight.token == state.token) &&
           sight.note.value_or(state.note) == state.note;
  });
  PAXOS_CHECK("INV-30", was_so, exchange.attempt.name(), sight.is_held, sight.token,
              exchange.client.id());
}

void DoorJudge::CheckPromptness(const Exchange& exchange, const DoorAnswer& answer) {
  using enum DoorAnswer::Kind;
  const DoorAttempt& attempt = exchange.attempt;
  const bool has_failed = answer.kind == kUnknown || answer.kind == kNothingDone;
  // A grant must be told within a tenth of its TTL, or 100 ms.
  if (CommandTime(cluster_.swarm()) < milliseconds{30} && !attempt.has_steps)
    PAXOS_CHECK("INV-22", !has_failed, attempt.name(), exchange.client.id());
  if (exchange.step == DoorStep::kWait && attempt.wait == Duration{}) return;
  const Duration took = exchange.written - exchange.sent;
  const Duration wait = std::max<Duration>(attempt.wait, seconds{1});  // a lane may have to open
  PAXOS_CHECK("INV-22", took <= wait + wait / 50 + prompt_, attempt.name(), took);
  // A grant that is broken before its client has heard of it ends the wait too.
  const auto is_broken_grant = [token = TokenOf(attempt, attempt.name())](const State& state) {
    return state.token == token && state.is_lost;
  };
  if (exchange.step == DoorStep::kWait && answer.kind == kBusy &&
      !Ever(exchange, attempt.name(), is_broken_grant))
    PAXOS_CHECK("INV-22", took + clock_slack_ >= attempt.wait * 49 / 50, attempt.name(), took);
  if (exchange.step != DoorStep::kLook || attempt.wait == Duration{}) return;
  const std::vector<State>& states = names_.at(attempt.name()).states;
  // A free key's index is that of its last write. Holds without a key that were over when the door
  // looked have left the key as the client saw it. The first may have begun with that very write.
  auto seen = std::prev(std::ranges::upper_bound(states, attempt.looked_at, {}, &State::from));
  const bool saw_it_free =
      seen->token == Token{} || (attempt.saw_no_holder && seen->from == attempt.looked_at);
  for (auto at = seen; saw_it_free && at != states.end(); ++at) {
    if (at->has_key || at->chosen > exchange.sent + prompt_) break;
    if (at->token == Token{}) seen = at;
  }
  const auto change = std::adjacent_find(
      seen, states.end(), [](const State& a, const State& b) { return a.token != b.token; });
  if (change == states.end()) return;
  const Duration late = exchange.written - std::max(exchange.sent, std::next(change)->chosen);
  PAXOS_CHECK("INV-22", late <= prompt_, attempt.name(), late);
}

bool DoorJudge::Ever(const Exchange& exchange, const std::string& name,
                     const std::function<bool(const State&)>& is_so) {
  const std::vector<State>& states = names_.at(name).states;
  const auto later = std::ranges::upper_bound(states, exchange.asked, {}, &State::from);
  return std::any_of(std::prev(later), states.end(), is_so);
}

bool DoorJudge::MayBeLost(const Exchange& exchange) {
  return std::ranges::any_of(exchange.attempt.names, [&](const std::string& name) {
    return Ever(exchange, name, [token = TokenOf(exchange.attempt, name)](const State& state) {
      return state.token != token || state.is_lost;
    });
  });
}

bool DoorJudge::HasSuccessor(const DoorAttempt& attempt) const {
  const Lock& lock = names_.at(attempt.name());
  return lock.belief && lock.states.back().token != TokenOf(attempt, attempt.name());
}

Token DoorJudge::TokenOf(const DoorAttempt& attempt, const std::string& name) const {
  const bool is_one_grant = attempt.lease.empty() || name == attempt.name();
  if (is_one_grant && attempt.token != Token{}) return attempt.token;
  const auto found = tokens_.find({name, attempt.note});
  return found == tokens_.end() ? Token{} : found->second;
}

bool DoorJudge::IsAnyones(const DoorAttempt& attempt) const {
  return attempt.blindness == Blindness::kUser &&
         std::ranges::any_of(attempt.names, [&](const std::string& name) {
           return undisputed_.contains(TokenOf(attempt, name));
         });
}

Duration DoorJudge::TimeLeft(const Belief& belief) {
  if (belief.client->clock_epoch() != belief.clock_epoch) return {};
  const Duration left = belief.until - belief.client->Now() - clock_slack_;
  if (left <= Duration{} || locks_.clocks_are_bounded()) return left;
  locks_.OnConditionalBreach();
  return {};
}

}  // namespace paxos::sim
