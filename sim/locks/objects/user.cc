#include "sim/locks/objects/user.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "paxos/check.h"
#include "sim/world/chance.h"

namespace paxos::sim {

template <class Ask>
void ObjectUser::Call(Pending pending, const ClientJudge::Asked& asked, Ask ask) {
  client_->Do([&](lockservice::Client& client, Instant now) {
    ++calls_;
    const lockservice::CallId id = ask(client, now);
    client_->judge().OnAsked(now, id, asked);
    pending_.emplace(id, std::move(pending));
  });
}

void ObjectUser::Do(const lockservice::Operation& operation, Pending pending,
                    const ClientJudge::Asked& asked) {
  Call(std::move(pending), asked, [&](lockservice::Client& client, Instant now) {
    return client.Call(now, operation, asked.timeout);
  });
}

// ---- what it does ---------------------------------------------------------------------------

void ObjectUser::ActSoon(int last_burst) {
  queue_.After(Exponential(random_.Next(), last_burst * options_.think_mean), [this, life = life_] {
    if (life != life_ || is_winding_down_) return;
    const int burst = detail::DrawBurst(random_, options_.burst_max);
    for (int i = 0; i < burst && client_->IsRunning(); ++i) Act();
    ActSoon(burst);
  });
}

void ObjectUser::Act() {
  if (!HasSession()) {
    if (!pending_.empty()) return;
    const auto ttl = std::chrono::duration_cast<milliseconds>(
        LogUniform(random_, options_.ttl_min, options_.ttl_max));
    return Call({}, {},
                [&](lockservice::Client& client, Instant now) { return client.Open(now, ttl); });
  }
  CheckAgainstLog();
  const bool is_busy = pending_.size() >= options_.pending_max;
  if (is_busy && !held_.empty() && random_.Chance(1, 2)) Give();
  if (is_busy) return;
  if (const auto breaking = operations_.TidyUp()) return Do(*breaking, {});
  if (random_.Chance(options_.lease_eighths, 8)) return UseLease();
  const std::uint64_t dice = random_.Below(100);
  if (!held_.empty() && (dice < 30 || held_.size() >= options_.held_max)) return Give();
  if (!held_.empty() && dice < 48)
    return Take(operations_.Again(held_[random_.Below(held_.size())].take));
  if (dice < 58) return Take(operations_.Take());
  if (dice < 70) return Transact();
  if (dice < 82) return client_->client().holdings().empty() ? Read() : UseReleasedCalls();
  if (dice < 86) return UseReleasedCalls();
  if (dice < 98) return Watch();
  if (dice < 99) return Do(operations_.Break(), {});
  Close();
}

void ObjectUser::Take(const lockservice::Take& take) {
  Do(take, {take}, {ClientJudge::Asked::Kind::kAcquire, Timeout()});
}

// The belief ends before the call leaves.
lockservice::Give ObjectUser::GiveUp(Pending& pending) {
  const auto at = held_.begin() + static_cast<std::ptrdiff_t>(random_.Below(held_.size()));
  const Grant& grant = pending.gives.emplace_back(*at);
  held_.erase(at);
  return {grant.take.claims, grant.take.owner, grant.token, random_.Chance(1, 3)};
}

void ObjectUser::Give() {
  Pending pending;
  const lockservice::Give give = GiveUp(pending);
  Do(give, std::move(pending));
}

// With gives, this is the commit of S30, and it needs to know the outcome.
void ObjectUser::Transact() {
  lockservice::Transact transact = operations_.Transact();
  Pending pending{transact.take};
  while (!held_.empty() && random_.Chance(1, 3)) transact.gives.push_back(GiveUp(pending));
  Do(transact, std::move(pending),
     {.timeout = transact.gives.empty() ? std::optional(Timeout()) : std::nullopt});
}

void ObjectUser::UseReleasedCalls() {
  const lockservice::OwnerId owner{1};
  if (client_->client().holdings().empty()) {
    const auto queueing =
        random_.Chance(1, 4) ? lockservice::Queueing::kTry : lockservice::Queueing::kWait;
    const lockservice::Acquire acquire{operations_.Name(), owner, queueing};
    return Do(acquire, {}, {ClientJudge::Asked::Kind::kAcquire, Timeout()});
  }
  const auto [lock, holding] = *client_->client().holdings().begin();
  Do(lockservice::Release{lock.name, owner, holding.token}, {},
     {ClientJudge::Asked::Kind::kRelease, {}, lock, holding.token});
}

void ObjectUser::UseLease() {
  const LeaseUser::Asking asking =
      random_.Chance(options_.key_eighths, 8) ? leases_.NextEdit() : leases_.Next();
  using Kind = ClientJudge::Asked::Kind;
  Do(asking.call, {.lease = asking},
     {TakesSomething(asking.call) ? Kind::kAcquire : Kind::kOther, Timeout()});
}

void ObjectUser::Read() {
  const lockservice::Query query = operations_.Query(*client_->client().session());
  Call({}, {}, [&](lockservice::Client& client, Instant now) {
    if (random_.Chance(1, 4)) return client.ReadStale(now, query);
    if (random_.Chance(1, 4))
      return client.ReadLocal(
          now, query,
          {LogUniform(random_, std::chrono::milliseconds{10}, std::chrono::seconds{30})});
    const lockservice::CallId id = client.Read(now, query);
    client_->NoteRead(id);
    return id;
  });
}

void ObjectUser::Watch() {
  if (std::exchange(is_watching_, true)) return;
  if (watch_.name.empty() || random_.Chance(1, 10)) watch_ = operations_.Events();
  watch_.wait = kTermMax;
  Call({.is_watch = true}, {},
       [&](lockservice::Client& client, Instant now) { return client.Read(now, watch_); });
}

void ObjectUser::Close() {
  if (!HasSession()) return;
  Call({}, {ClientJudge::Asked::Kind::kClose},
       [](lockservice::Client& client, Instant now) { return client.Close(now); });
}

void ObjectUser::WindDown() {
  is_winding_down_ = true;
  Close();
}

// ---- what it is told ------------------------------------------------------------------------

void ObjectUser::OnCompletion(const lockservice::Completion& completion) {
  const Pending call = std::move(pending_.extract(completion.call).mapped());
  const lockservice::CallResult& result = completion.result;
  if (call.is_watch) is_watching_ = false;
  if (call.lease) leases_.OnCompletion(*call.lease, completion);
  if (is_winding_down_) return Close();
  if (const auto* read = std::get_if<lockservice::ReadResult>(&result);
      read != nullptr && call.is_watch) {
    watch_.after = std::get<lockservice::EventPage>(read->reply).through;
    if (random_.Chance(1, 2)) Watch();
  }
  if (!HasSession()) return;
  const auto* committed = std::get_if<lockservice::Committed>(&result);
  if (committed == nullptr && !std::holds_alternative<lockservice::Released>(result))
    held_.insert(held_.end(), call.gives.begin(), call.gives.end());
  if (committed != nullptr && committed->taken) OnTaken(*call.take, *committed->taken);
  if (const auto* taken = std::get_if<lockservice::Taken>(&result)) OnTaken(*call.take, *taken);
}

void ObjectUser::OnTaken(const lockservice::Take& take, const lockservice::Taken& taken) {
  held_.push_back({take, taken.token});
  for (const lockservice::Claim& claim : AllClaimsOf(take.claims)) {
    if (IsSafe())
      judge_.CheckBelief(*client_->client().session(), claim.name, take.owner, taken.token);
  }
  if (random_.Chance(take.terms.durable_owner.empty() ? 1 : 24, 32))
    Do(lockservice::Confirm{take.claims, take.owner, taken.token}, {});
}

void ObjectUser::OnState(const lockservice::StateChange& /*change*/) {
  if (!HasSession()) held_.clear();
}

void ObjectUser::OnDied() {
  ++life_;
  pending_.clear();
  held_.clear();
  is_watching_ = false;
}

// ---- what it is like ------------------------------------------------------------------------

bool ObjectUser::IsSafe() const {
  return client_->IsUp() &&
         client_->client().state(client_->Now()) == lockservice::SessionState::kSafe;
}

bool ObjectUser::HasSession() const {
  return IsSafe() || (client_->IsUp() && client_->client().state(client_->Now()) ==
                                             lockservice::SessionState::kJeopardy);
}

std::string ObjectUser::WhyNotDone() const {
  if (!pending_.empty()) return " waits for call " + ShortText(pending_.begin()->first);
  return HasSession() ? " has not closed its session" : "";
}

bool ObjectUser::Believes(SessionId session, const std::string& name,
                          lockservice::OwnerId /*owner*/, lockservice::Token token) const {
  for (const Grant& grant : held_) {
    if (grant.token != token) continue;
    for (const lockservice::Claim& claim : AllClaimsOf(grant.take.claims)) {
      if (claim.name == name) return IsSafe();
    }
  }
  return leases_.Believes(session, name, token);
}

void ObjectUser::CheckAgainstLog() const {
  const SessionId session = *client_->client().session();
  if (client_->pending() > 0 || !judge_.spec().MayGoOn(session)) return;
  std::map<std::tuple<std::string, lockservice::Token, lockservice::Mode>, std::int64_t> surplus;
  for (const LockSpec::Hold* hold : judge_.spec().locks().HoldsOf(session)) {
    if (hold->holder.owner >= kFirstTakeOwner)
      surplus[{hold->claim.name, hold->holder.token, hold->mode}] += hold->holder.count;
  }
  for (const Grant& grant : held_) {
    for (const lockservice::Claim& claim : AllClaimsOf(grant.take.claims))
      --surplus[{claim.name, grant.token, claim.mode}];
  }
  for (const auto& each : surplus)
    PAXOS_CHECK("S14", each.second == 0, session, std::get<0>(each.first), each.second);
}

}  // namespace paxos::sim
