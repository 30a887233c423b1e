#include "sim/locks/spec/locks.h"

#include <algorithm>

#include "paxos/check.h"

namespace paxos::sim {
namespace {

// S31
std::optional<LockSpec::Reply> AsAsked(const LockSpec::Wait& wait,
                                       const std::optional<LockSpec::Reply>& reply) {
  if (!reply || !wait.is_acquire) return reply;
  if (const auto* taken = std::get_if<lockservice::Taken>(&*reply))
    return lockservice::Granted{taken->token, taken->count};
  if (const auto* denied = std::get_if<lockservice::Denied>(&*reply))
    return lockservice::Busy{denied->holder, denied->waiting};
  return reply;
}

}  // namespace

void LockSpec::Begin(const ApplyContext& context) {
  now_ = context;
  served_ = 0;
  if (context.levels.machine >= 2 && !events_.start()) {
    events_.StartAt(newest_.empty() ? PositionMeantBy({})
                                    : lockservice::EndOf(context.index.prev()));
  }
  keys_.Begin();
}

std::optional<LockSpec::Reply> LockSpec::Apply(const Call& call,
                                               const lockservice::Operation& operation) {
  const auto* of_lease = lockservice::detail::Find<lockservice::LeaseCall>(operation);
  const bool is_too_new =
      of_lease != nullptr &&
      ((!KnowsContenders() && of_lease->action.index() > 14) ||
       (now_.levels.machine < 6 && of_lease->action.index() > 10) ||
       (!keys_.HasRevisions() && (of_lease->tenant.door > lockservice::Door::kConsul ||
                                  of_lease->action.index() > 8)));  // U1
  const auto* traced = std::get_if<lockservice::Traced>(&operation);
  if (traced != nullptr && !is_too_new) return Do(call, *traced);
  const auto is_name = [](const std::string& name) {
    return !name.empty() && name.size() <= 512;
  };  // S25
  std::optional<Reply> reply = LockError::kBadName;
  if (const auto* acquire = std::get_if<lockservice::Acquire>(&operation)) {
    const Wait wait{
        call, {{Claim{acquire->name}}, acquire->owner, acquire->mode, acquire->note}, true, now_};
    if (is_name(acquire->name)) reply = AsAsked(wait, Ask(wait));
  } else if (const auto* release = std::get_if<lockservice::Release>(&operation)) {
    if (is_name(release->name))
      reply = Do(call.session,
                 lockservice::Give{{Claim{release->name}}, release->owner, release->token});
  } else if (std::holds_alternative<lockservice::Touch>(operation)) {
    reply = lockservice::Touched{};
  } else if (is_too_new || now_.levels.machine < (of_lease != nullptr ? 3U : 2U)) {
    reply = LockError::kBadOperation;  // U1
  } else if (const auto* take = std::get_if<lockservice::Take>(&operation)) {
    reply = Ask(WaitFor(call, *take));
  } else if (const auto* give = std::get_if<lockservice::Give>(&operation)) {
    reply = Do(call.session, *give);
  } else if (const auto* confirm = std::get_if<lockservice::Confirm>(&operation)) {
    reply = Do(call.session, *confirm);
  } else if (const auto* breaking = std::get_if<lockservice::Break>(&operation)) {
    const auto is_counter = [this](const Hold* hold) {
      return counters_.contains(hold->holder.session);
    };
    const bool insists = breaking->at_once && breaking->token != Token{};
    const bool is_refused = !insists && std::ranges::any_of(HoldsOn(breaking->name), is_counter);
    const auto is_endless = [this](const Hold* hold) {
      const auto lease = leases_.find(hold->holder.session);
      return hold->owner() && lease != leases_.end() && lease->second.ttl == lockservice::kEndless;
    };
    if (is_refused) {
      reply = Deny(Denial::kWriteLocked, breaking->name);
    } else if (!breaking->at_once && (now_.levels.core >= 11 || opening_ != Token{}) &&
               std::ranges::any_of(HitBy(*breaking), is_endless)) {
      reply = Deny(Denial::kBusy, breaking->name);  // S19
    } else {
      MarkIfBrokenAtOnce(*breaking);
      reply = Do(*breaking);
    }
    EndBrokenLeases();
  } else if (const auto* lease = std::get_if<lockservice::LeaseCall>(&operation)) {
    reply = Do(call, *lease);
  } else {
    reply = Do(call, std::get<lockservice::Transact>(operation));
  }
  if (reply) Serve();
  Settle();
  return reply;
}

LockSpec::Wait LockSpec::WaitFor(const Call& call, lockservice::Take take) const {
  take.claims = AllClaimsOf(take.claims);
  return {call, take, false, now_};
}

std::optional<LockSpec::Reply> LockSpec::Ask(const Wait& wait) {
  if (const auto refusal = WhyNot(wait)) return refusal;
  if (!ToReenter(wait).empty()) return Reenter(wait);
  if (!ToTakeOver(wait).empty()) return TakeOver(wait);
  return Step(wait);
}

// ---- who may --------------------------------------------------------------------------------

bool LockSpec::KeepsOut(const Hold& hold, const Wait& wait, const Claim& claim) {
  if (!GoTogether(hold.mode, claim.mode)) return true;
  const std::string& durable = wait.take.terms.durable_owner;
  return !durable.empty() && hold.terms.durable_owner == durable &&
         std::min(hold.mode, claim.mode) > Mode::kIntentExclusive;  // S18
}

bool LockSpec::Fits(const Wait& wait, const Claim& claim) const {
  std::set<std::uint32_t> taken;
  for (const Hold& hold : holds_) {
    if (hold.claim.name != claim.name || hold.owner() == wait.owner()) continue;
    if (KeepsOut(hold, wait, claim)) return false;
    taken.insert(hold.places.begin(), hold.places.end());
  }
  return taken.size() + claim.permits <= claim.limit;
}

std::optional<lockservice::Denial> LockSpec::Obstacle(const Wait& wait, const Claim& claim) const {
  const std::uint32_t limit = claim.limit == 0 ? 0 : LimitOf(claim.name);
  if (limit != 0 && limit != claim.limit) return Denial::kLimitDiffers;
  const auto own = OwnOn(claim.name, wait.owner());
  for (const Hold* hold : own) {
    const bool is_durable = !(hold->terms.durable_owner + wait.take.terms.durable_owner).empty();
    if (is_durable || hold->claim.permits != claim.permits) return Denial::kHeldOtherwise;
    if (IsAtLeast(hold->mode, claim.mode)) return std::nullopt;
  }
  const auto queue = QueueOf(claim.name);
  const bool upgrades = !own.empty() && wait.take.queueing == lockservice::Queueing::kWait;
  if (Fits(wait, claim) && (queue.empty() || upgrades)) return std::nullopt;  // S06
  return upgrades && !queue.empty() && queue.front()->upgrades ? Denial::kUpgradeConflict
                                                               : Denial::kBusy;  // S11
}

std::optional<LockSpec::Reply> LockSpec::WhyNot(const Wait& wait) const {
  if (!ToReenter(wait).empty()) return WhyNoReentry(wait);
  if (!ToTakeOver(wait).empty()) return std::nullopt;
  if (const auto refusal = BehindItself(wait)) return refusal;
  const std::vector<Claim>& claims = wait.take.claims;
  const auto stop = std::find_if(claims.begin(), claims.end(), [&](const Claim& claim) {
    return Obstacle(wait, claim).has_value();
  });
  if (stop != claims.end()) {
    const Denial why = *Obstacle(wait, *stop);
    if (why != Denial::kBusy || wait.take.queueing == lockservice::Queueing::kTry)
      return Deny(why, stop->name);
    std::size_t own = 0;
    for (const Wait& other : waits_) own += other.call.session == wait.call.session ? 1U : 0U;
    if (waits_.size() >= limits_.waiters_max || own >= limits_.waits_per_session_max ||
        QueueOf(stop->name).size() >= limits_.waiters_per_lock_max)
      return LockError::kTooManyWaiters;
  }
  const bool replaces =
      stop != claims.end() && claims.size() == 1 && stop->mode == Mode::kExclusive;
  const auto lasts = [](const lockservice::Terms& terms) {
    return !terms.durable_owner.empty() || terms.min_hold.count() > 0;
  };
  std::size_t lasting = claims.size();
  for (const Hold& hold : holds_) lasting += lasts(hold.terms) ? 1U : 0U;
  if ((!replaces && claims.size() + HoldsToCome() > limits_.locks_max) || !HasBytesFor(wait) ||
      HoldsOf(wait.call.session).size() + claims.size() > limits_.locks_per_session_max ||
      (lasts(wait.take.terms) && lasting > (3 * limits_.locks_max + 3) / 4))
    return LockError::kTooManyLocks;
  return std::nullopt;
}

LockSpec::Prospect LockSpec::ProspectOf(const Wait& claim) const {
  if (!OwnOn(claim.claim().name, claim.owner()).empty()) return Prospect::kBusy;
  if (const auto refusal = WhyNot(claim))
    return std::holds_alternative<LockError>(*refusal) ? Prospect::kFull : Prospect::kBusy;
  return Obstacle(claim, claim.claim()) ? Prospect::kWaits : Prospect::kGranted;
}

// S10
std::vector<const LockSpec::Hold*> LockSpec::ToReenter(const Wait& wait) const {
  const std::string& durable = wait.take.terms.durable_owner;
  std::map<Token, std::vector<const Hold*>, std::greater<>> covers;
  for (const Hold* hold : HoldsOf(wait.call.session)) {
    if (hold->owner() != wait.owner() || !hold->IsGranted() || hold->terms.durable_owner != durable)
      continue;
    auto& found = covers[hold->holder.token];
    if (found.size() == wait.take.claims.size()) continue;
    Claim next = wait.take.claims[found.size()];
    if (durable.empty() && IsAtLeast(hold->mode, next.mode)) next.mode = hold->mode;
    if (next == hold->claim) found.push_back(hold);
  }
  for (const auto& [token, found] : covers) {
    if (found.size() == wait.take.claims.size()) return found;
  }
  return {};
}

// ---- granting -------------------------------------------------------------------------------

// No simulated owner comes near kReentryMax.
std::optional<LockSpec::Reply> LockSpec::WhyNoReentry(const Wait& wait) const {
  const Token token = ToReenter(wait).front()->holder.token;
  const bool is_full = HoldsToCome() >= limits_.locks_max ||
                       HoldsOf(wait.call.session).size() >= limits_.locks_per_session_max ||
                       !HasBytesFor({});
  for (const Claim& claim : wait.take.claims) {
    if (is_full && Find(claim.name, token, claim.mode) == nullptr) return LockError::kTooManyLocks;
  }
  return std::nullopt;
}

LockSpec::Reply LockSpec::Reenter(const Wait& wait) {
  if (const auto refusal = WhyNoReentry(wait)) return *refusal;
  std::vector<const Hold*> holds = ToReenter(wait);
  lockservice::Taken taken;
  for (std::size_t i = 0; i < holds.size(); ++i) {
    if (holds[i]->mode != wait.take.claims[i].mode) {
      Hold& weaker = holds_.emplace_back(*holds[i]);
      weaker.mode = weaker.claim.mode = wait.take.claims[i].mode;
      weaker.holder.count = 0;
      weaker.terms.min_hold = {};
      Record(weaker, Change::kGranted, weaker.holder.note);
      holds[i] = &weaker;
    }
    ++Edit(holds[i]).holder.count;
    if (!holds[i]->places.empty()) taken.places[holds[i]->claim.name] = holds[i]->places;
  }
  taken.token = holds.front()->holder.token;
  taken.count = holds.front()->holder.count;
  return taken;
}

// S22
std::optional<LockSpec::Reply> LockSpec::Step(Wait wait) {
  while (wait.at < wait.take.claims.size() && !Obstacle(wait, wait.claim())) Reserve(wait);
  if (wait.at == wait.take.claims.size()) {
    auto reserved = HoldsOf(wait.call.session);
    std::erase_if(reserved, [&](const Hold* hold) { return hold->reserved_for != wait.call; });
    return Grant(wait, reserved);
  }
  const Denial why = *Obstacle(wait, wait.claim());
  std::vector<lockservice::CycleLink> cycle;
  if (why == Denial::kBusy) {
    wait.upgrades = !OwnOn(wait.claim().name, wait.owner()).empty();
    const Wait& queued = *waits_.insert(wait.upgrades ? waits_.begin() : waits_.end(), wait);
    if (!wait.is_acquire) cycle = CycleThrough(queued);
    if (cycle.empty()) return std::nullopt;
  }
  Withdraw(wait.call);
  lockservice::Denied denied = Deny(cycle.empty() ? why : Denial::kDeadlock, wait.claim().name);
  denied.cycle = cycle;
  return denied;
}

void LockSpec::Reserve(Wait& wait) {
  const Claim& claim = wait.take.claims[wait.at++];
  Hold hold{{{wait.call.session, wait.take.owner, Token{}, 1, now_.log_time},
             claim.mode,
             HoldState::kReserved,
             {},
             wait.take.terms},
            claim,
            wait.call};
  std::set<std::uint32_t> taken;
  for (const Hold* other : HoldsOn(claim.name)) {
    taken.insert(other->places.begin(), other->places.end());
    if (other->owner() == wait.owner()) hold.places = other->places;
  }
  for (std::uint32_t place = 0; hold.places.size() < claim.permits; ++place) {
    if (!taken.contains(place)) hold.places.push_back(place);
  }
  holds_.push_back(hold);
}

lockservice::Taken LockSpec::Grant(const Wait& wait, const std::vector<const Hold*>& holds) {
  lockservice::Taken taken{
      {++last_token_, 1}, {}, holds.front()->state == HoldState::kLeft};  // S04
  for (const Hold* each : holds) {
    Hold& hold = Edit(each);
    if (taken.taken_over) Record(hold, Change::kTakenOver);
    hold.holder = {wait.call.session, wait.take.owner, last_token_, 1,
                   now_.log_time,     wait.take.note};
    hold.state = taken.taken_over ? HoldState::kConfirmed : HoldState::kHeld;
    hold.terms = wait.take.terms;
    hold.reserved_for = {};
    hold.waits = KnowsContenders() && IsOfRecipe(hold.mode);
    newest_[hold.claim.name] = last_token_;
    if (!hold.places.empty()) taken.places[hold.claim.name] = hold.places;
    CheckExclusion(hold);
    Record(hold, Change::kGranted, hold.holder.note);
    listener_.OnGranted(hold.claim.name, hold.holder);
  }
  return taken;
}

// [INV-12] What all these rules are for. If it fails, they are wrong in both versions.
void LockSpec::CheckExclusion(const Hold& hold) const {
  for (const Hold* other : HoldsOn(hold.claim.name)) {
    if (other->owner() == hold.owner() || !other->IsGranted()) continue;
    const auto both = std::find_first_of(hold.places.begin(), hold.places.end(),
                                         other->places.begin(), other->places.end());
    PAXOS_CHECK("INV-12", GoTogether(hold.mode, other->mode) && both == hold.places.end(),
                hold.claim, hold.holder, other->holder);
  }
  PAXOS_CHECK("INV-12", hold.places.empty() || hold.places.back() < hold.claim.limit, hold.claim);
}

void LockSpec::Record(const Hold& hold, Change change, const std::string& data) {
  if (hold.waits && change != Change::kBroken) return;
  const std::string force = EndsHold(change) ? ForceAgainst(hold) : "";
  events_.Record({.name = hold.claim.name,
                  .change = change,
                  .session = hold.holder.session,
                  .data = force.empty() ? data.substr(0, 1024) : force,
                  .token = hold.holder.token,
                  .mode = hold.mode,
                  .held = std::chrono::duration_cast<std::chrono::milliseconds>(
                      now_.log_time - hold.holder.since)});
}

// ---- serving --------------------------------------------------------------------------------

void LockSpec::Withdraw(Call call) {
  waits_.remove_if([&](const Wait& wait) { return wait.call == call; });
  holds_.remove_if([&](const Hold& hold) { return hold.reserved_for == call; });
}

void LockSpec::Cancel(const Call& call) {
  const auto for_lease = std::find_if(waits_.begin(), waits_.end(),
                                      [&](const Wait& wait) { return wait.asker == call; });
  if (for_lease != waits_.end()) WithdrawForLease(for_lease->call);
  Withdraw(call);
  Serve();
  Settle();
}

const LockSpec::Wait* LockSpec::NextToServe(std::size_t served) const {
  std::map<std::string_view, const Wait*> firsts;
  for (const Wait& wait : waits_) firsts.try_emplace(wait.claim().name, &wait);
  for (const auto& [name, first] : firsts) {
    if (served >= limits_.serves_per_command_max && !first->is_acquire) continue;
    if (Fits(*first, first->claim())) return first;
  }
  return nullptr;
}

void LockSpec::Serve() {
  for (const std::string& durable_owner : std::exchange(left_by_, {})) {
    std::map<CommandIndex, Call> heirs;
    for (const Wait& wait : waits_) {
      if (wait.take.terms.durable_owner == durable_owner) heirs[wait.came.index] = wait.call;
    }
    for (const auto& [index, call] : heirs) ServeHeir(call);
  }
  for (;; ++served_) {
    const Wait* first = NextToServe(served_);
    if (first == nullptr) return;
    Wait wait = *first;
    const std::string name = wait.claim().name;
    waits_.remove_if([&](const Wait& each) { return each.call == wait.call; });
    Reserve(wait);
    Tell(wait, Step(wait));
    ResumeOwn(name, wait.owner());
  }
}

void LockSpec::ResumeOwn(const std::string& name, const Owner& owner) {
  if (OwnOn(name, owner).empty()) return;
  for (const Wait* own : WaitsOf(owner)) {
    const Wait wait = *own;
    if (wait.claim().name != name) continue;
    waits_.remove_if([&](const Wait& each) { return each.call == wait.call; });
    Tell(wait, wait.at == 0 && !ToReenter(wait).empty() ? Reenter(wait) : Step(wait));
  }
}

void LockSpec::Tell(const Wait& wait, const std::optional<Reply>& reply) {
  if (!reply || holders_.IsQueued(wait.call.session)) return;
  if (wait.is_claim) return claims_.ConcludeLater(CommandIndex{wait.call.seq}, *reply);
  late_.push_back(wait.is_of_lease() ? Answer{wait.asker, AfterWaitOf(wait.call.session, *reply)}
                                     : Answer{wait.call, *AsAsked(wait, reply)});
}

}  // namespace paxos::sim
