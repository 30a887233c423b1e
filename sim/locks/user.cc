#include "sim/locks/user.h"

#include <algorithm>
#include <utility>

namespace paxos::sim {

using lockservice::Client;
using lockservice::Completion;
using lockservice::Token;

// ---- calls ----------------------------------------------------------------------------------

void LockUser::Call(PendingCall call, const Ask& ask) {
  client_->Do([&](Client& client, Instant now) {
    ++calls_;
    call.id = ask(client, now);
    client_->judge().OnAsked(now, call.id, call.asked);
    pending_.push_back(std::move(call));
  });
}

SessionId LockUser::Session() const { return client_->client().session().value_or(SessionId{}); }

void LockUser::CallAcquire(const lockservice::AcquireOptions& options) {
  if (!client_->IsRunning()) return;
  PendingCall call{{}, "acquire", {ClientJudge::Asked::Kind::kAcquire, options.timeout}};
  call.acquire = Wanted{options.name, options.owner};
  call.deal = writer_.OnAcquire(Session(), options);
  Call(std::move(call), [&](Client& client, Instant now) { return client.Acquire(now, options); });
}

void LockUser::CallRelease(const lockservice::ReleaseOptions& options,
                           const std::optional<Held>& released) {
  if (!client_->IsRunning()) return;
  PendingCall call{{}, "release", {ClientJudge::Asked::Kind::kRelease, options.timeout}};
  call.asked.lock = {options.name, options.owner};
  call.asked.token = options.token;
  call.release = released;
  call.deal = writer_.OnRelease(Session(), options);
  Call(std::move(call), [&](Client& client, Instant now) { return client.Release(now, options); });
}

void LockUser::CallRead(const lockservice::Query& query) {
  if (!client_->IsRunning()) return;
  PendingCall call{{}, "read"};
  call.asked.timeout = PickTimeout();
  call.deal = writer_.OnRead(query);
  Call(std::move(call), [&, timeout = call.asked.timeout](Client& client, Instant now) {
    const lockservice::CallId id = client.Read(now, query, timeout);
    client_->NoteRead(id);
    return id;
  });
}

// ---- life and death -------------------------------------------------------------------------

void LockUser::OnStarted() {
  ++life_;
  role_ = Role::kOwner;
  std::optional<Legacy> legacy = std::exchange(legacy_, std::nullopt);
  if (legacy && !is_winding_down_ && random_.Chance(1, 3)) Inherit(*std::move(legacy));
  ActSoon();
}

// It goes on with the calls and the locks of the process that died, or only keeps them alive. What
// that process has asked for and not heard of, nobody knows.
void LockUser::Inherit(Legacy legacy) {
  constexpr std::uint64_t kSeqsOfALife = 1'000'000;
  role_ = random_.Chance(1, 3) ? Role::kRenewer : Role::kHeir;
  const bool may_call = role_ == Role::kHeir;
  const auto first_seq = may_call ? std::optional(life_ * kSeqsOfALife) : std::nullopt;
  once_held_.clear();
  if (may_call) held_ = legacy.held;
  client_->Do([&](Client& client, Instant now) {
    client.Adopt(now, legacy.session, legacy.ttl, first_seq);
    client_->judge().OnAdopted(legacy.session, legacy.ttl, may_call);
  });
  legacy_ = std::move(legacy);
}

void LockUser::OnDied() {
  ++life_;
  pending_.clear();
  if (legacy_ && role_ != Role::kRenewer) legacy_->held = held_;
  held_.clear();
  updating_.clear();
}

void LockUser::WindDown() {
  is_winding_down_ = true;
  ReleaseAll();
  CloseIfDone();
}

void LockUser::CloseIfDone() {
  if (!is_winding_down_ || !HasSession()) return;
  // An heir may hold what it does not know of, and wait for it: closing ends that as well.
  if (role_ != Role::kHeir && (!pending_.empty() || !held_.empty())) return;
  Close();
}

bool LockUser::HasSession() const {
  if (!client_->IsUp()) return false;
  const auto state = client_->client().state(client_->Now());
  return state == lockservice::SessionState::kSafe || state == lockservice::SessionState::kJeopardy;
}

std::string LockUser::WhyNotDone() const {
  if (!pending_.empty())
    return " waits for call " + std::to_string(pending_.front().id.value()) + " (" +
           pending_.front().what + ")";
  if (!held_.empty()) return " holds " + held_.front().lock.name;
  return HasSession() ? " has not closed its session" : "";
}

void LockUser::OnState(const lockservice::StateChange& change) {
  if (change.to == lockservice::SessionState::kLost) writer_.OnLost(change.session);
  const bool is_over = change.to == lockservice::SessionState::kLost ||
                       change.to == lockservice::SessionState::kClosed;
  if (!is_over) return;
  held_.clear();
  legacy_.reset();
  role_ = Role::kOwner;
}

// ---- what it is told ------------------------------------------------------------------------

void LockUser::OnCompletion(const Completion& completion) {
  const auto call = std::find_if(pending_.begin(), pending_.end(), [&](const PendingCall& each) {
    return each.id == completion.call;
  });
  if (call == pending_.end()) return;
  const PendingCall done = std::move(*call);
  pending_.erase(call);
  if (done.deal) writer_.OnCompletion(*done.deal, completion.result);
  const auto* granted = std::get_if<lockservice::Granted>(&completion.result);
  const auto* error = std::get_if<lockservice::CallError>(&completion.result);
  if (const auto* opened = std::get_if<SessionOpened>(&completion.result)) OnOpened(*opened);
  if (granted != nullptr && done.acquire) OnGranted(*done.acquire, granted->token);
  const bool is_refused = error != nullptr && error->why == lockservice::CallFailure::kOverloaded;
  if (is_refused && done.release) OnReleaseRefused(*done.release);
  CloseIfDone();
}

// What was asked for meanwhile is asked for in this session.
void LockUser::OnOpened(const SessionOpened& opened) {
  legacy_ = Legacy{opened.session, opened.ttl, {}};
  for (const PendingCall& call : pending_) {
    if (call.acquire && call.deal) writer_.OnOpened(*call.deal, opened.session);
  }
}

void LockUser::OnQueued(lockservice::CallId acquire) {
  for (const PendingCall& call : pending_) {
    if (call.id == acquire && call.deal) writer_.OnQueued(*call.deal);
  }
}

LockUser::Held& LockUser::Hold(const Wanted& lock, Token token) {
  Held* held = Find(lock, token);
  if (held == nullptr) held = &held_.emplace_back(Held{lock, token, 0});
  ++held->count;
  return *held;
}

void LockUser::OnGranted(const Wanted& lock, Token token) {
  Held& held = Hold(lock, token);
  if (is_winding_down_) Release(held);
}

// ---- acts -----------------------------------------------------------------------------------
// What a user does, as chance has it.

void LockUser::ActSoon(int last_burst) {
  queue_.After(Exponential(random_.Next(), last_burst * options_.think_mean), [this, life = life_] {
    if (life != life_ || is_winding_down_) return;
    const int burst = detail::DrawBurst(random_, options_.burst_max);
    for (int i = 0; i < burst; ++i) Act();
    ActSoon(burst);
  });
}

void LockUser::Act() {
  if (!client_->IsRunning() || pending_.size() >= options_.pending_max) return;
  const auto state = client_->client().state(client_->Now());
  const bool is_open =
      state == lockservice::SessionState::kSafe || state == lockservice::SessionState::kJeopardy;
  if (!is_open) return Open();
  if (role_ == Role::kRenewer) return random_.Chance(1, 6) ? Close() : Ensure();
  if (role_ == Role::kHeir && held_.empty()) return Close();
  if (role_ == Role::kHeir) return random_.Chance(1, 4) ? AcquireAgain() : Release(*PickHeld());
  const std::uint64_t dice = random_.Below(100);
  Held* held = PickHeld();
  if (dice < 1) return AcquireOddly();
  if (dice < 30) return Acquire();
  if (dice < 64 && held != nullptr) return Release(*held);
  if (dice < 76 && held != nullptr) return Update(*held);
  if (dice < 86) return ReadSomething();
  if (dice < 88) return ReleaseWrongly();
  if (dice < 91) return Cancel();
  if (dice < 94 && held != nullptr) return AcquireAgain();
  if (dice < 96) return Touch();
  if (dice < 98) return Ensure();
  if (dice < 99) return Close();
  AskNonsense();
}

// What the servers refuse without trying, or answer about themselves.
void LockUser::AskNonsense() {
  const std::string name(random_.Chance(1, 2) ? 0 : lockservice::kNameBytesMax + 1, 'x');
  switch (random_.Below(4)) {
    case 0: {
      const auto timeout = PickTimeout();
      return Call({{}, "status", {ClientJudge::Asked::Kind::kOther, timeout}},
                  [&](Client& client, Instant now) { return client.Status(now, timeout); });
    }
    case 1:
      return CallRead(lockservice::GetLock{name});
    case 2:
      return CallRead(lockservice::ListLocks{name, "", 10});
    default:
      return CallRead(lockservice::ListLocks{"", name, 10});
  }
}

// Mostly without waiting for what is left of the last session. What is asked for meanwhile waits
// for the new one.
void LockUser::Open() {
  const bool is_opening = std::any_of(pending_.begin(), pending_.end(),
                                      [](const PendingCall& call) { return call.is_open; });
  if (is_opening && random_.Chance(1, 4)) return Acquire();
  if (is_opening || (!pending_.empty() && random_.Chance(1, 4))) return;
  const auto ttl = std::chrono::duration_cast<milliseconds>(
      LogUniform(random_, options_.ttl_min, options_.ttl_max));
  const auto timeout = PickTimeout();
  PendingCall call{{}, "open", {ClientJudge::Asked::Kind::kOther, timeout}};
  call.is_open = true;
  Call(std::move(call),
       [&](Client& client, Instant now) { return client.Open(now, ttl, timeout); });
}

void LockUser::Close() {
  if (!client_->IsRunning()) return;
  const auto timeout = PickTimeout();
  PendingCall call{{}, "close", {ClientJudge::Asked::Kind::kClose, timeout}};
  call.deal = writer_.OnClose(Session());
  Call(std::move(call), [&](Client& client, Instant now) { return client.Close(now, timeout); });
}

void LockUser::Touch() {
  const auto timeout = PickTimeout();
  Call({{}, "touch", {ClientJudge::Asked::Kind::kOther, timeout}},
       [&](Client& client, Instant now) { return client.Touch(now, timeout); });
}

void LockUser::Ensure() {
  const auto timeout = PickTimeout();
  // More than nine tenths is refused: it might never be there.
  const Duration wanted =
      client_->client().ttl() * static_cast<int>(random_.Between(10, 100)) / 100;
  PendingCall call{{}, "ensure", {ClientJudge::Asked::Kind::kOther, timeout}};
  call.asked.ensured = wanted;
  Call(std::move(call),
       [&](Client& client, Instant now) { return client.Ensure(now, wanted, timeout); });
}

std::optional<Duration> LockUser::PickTimeout() {
  const bool is_timed = random_.Chance(1, 3);
  const Duration timeout = LogUniform(random_, milliseconds{5}, seconds{5});
  return is_timed ? std::optional(timeout) : std::nullopt;
}

// Hot ones mostly; owners 1 and 2 of a session exclude each other (S10).
LockUser::Wanted LockUser::PickLock() {
  const bool is_hot = random_.Chance(3, 4);
  const std::uint64_t hot = random_.Below(options_.hot_locks);
  const std::uint64_t cold = random_.Below(options_.cold_locks);
  const lockservice::OwnerId owner{random_.Chance(1, 8) ? 2U : 1U};
  return Wanted{is_hot ? "hot/" + std::to_string(hot) : "cold/" + std::to_string(cold), owner};
}

void LockUser::Acquire() {
  if (held_.size() >= options_.held_max) return Release(held_.front());
  const Wanted lock = PickLock();
  lockservice::AcquireOptions options;
  options.name = lock.name;
  options.owner = lock.owner;
  options.note = "c" + std::to_string(client_->id().value());
  // Longer than a refusal shows, and than what fits the smallest batch.
  if (random_.Chance(1, 32)) options.note.resize(lockservice::kBusyNoteBytesMax + 100, '.');
  const bool is_try = random_.Chance(1, 4);
  options.mode = is_try ? lockservice::Queueing::kTry : lockservice::Queueing::kWait;
  options.timeout = PickTimeout();
  CallAcquire(options);
}

// S25: names and notes as long as they may be, and longer.
void LockUser::AcquireOddly() {
  if (held_.size() >= options_.held_max) return;
  constexpr std::size_t kNameSizes[] = {0, lockservice::kNameBytesMax,
                                        lockservice::kNameBytesMax + 1};
  const std::uint64_t kind = random_.Below(7);
  lockservice::AcquireOptions options;
  options.name = kind < 3 ? std::string(kNameSizes[kind], 'n') : PickLock().name;
  options.owner = lockservice::OwnerId{1};
  options.note = std::string(kind == 6 ? lockservice::kNoteBytesMax + 1 : random_.Below(1500), 'w');
  options.timeout = PickTimeout();
  CallAcquire(options);
}

void LockUser::AcquireAgain() {
  lockservice::AcquireOptions options;
  const Wanted lock = PickHeld()->lock;
  options.name = lock.name;
  options.owner = lock.owner;
  CallAcquire(options);
}

// n acquires need n releases.
void LockUser::Release(Held& held) {
  const lockservice::ReleaseOptions options{held.lock.name, held.lock.owner, held.token,
                                            PickTimeout()};
  const Held released{held.lock, held.token, 1};
  if (--held.count == 0) {
    once_held_.push_front(held);
    if (once_held_.size() > 4) once_held_.pop_back();
    std::erase_if(held_, [](const Held& each) { return each.count == 0; });
  }
  CallRelease(options, released);
}

void LockUser::ReleaseAll() {
  for (const Held& each : std::vector<Held>(held_)) {
    for (std::uint32_t left = each.count; left > 0; --left) {
      if (Held* held = Find(each.lock, each.token)) Release(*held);
    }
  }
}

// The client had no room for it: nothing was done.
void LockUser::OnReleaseRefused(const Held& released) {
  Hold(released.lock, released.token);
  if (!is_winding_down_ || std::exchange(releases_soon_, true)) return;
  queue_.After(milliseconds{100}, [this] {
    releases_soon_ = false;
    ReleaseAll();
  });
}

// With a stale token, as another owner, with another lock's token, once more than it was acquired
// while an acquire is on its way that may enter it again, or of somebody else's lock.
void LockUser::ReleaseWrongly() {
  const Wanted lock = PickLock();
  const std::uint64_t kind = random_.Below(5);
  constexpr Token kNeverGranted{std::uint64_t{1} << 40};
  lockservice::ReleaseOptions options{lock.name, lock.owner, kNeverGranted, {}};
  const Held* held = PickHeld();
  if (kind == 0 && !once_held_.empty()) {
    const Held& old = once_held_.front();
    options = {old.lock.name, old.lock.owner, old.token, {}};
  } else if (kind == 1 && held != nullptr) {
    options = {held->lock.name, lockservice::OwnerId{3}, held->token, {}};
  } else if (kind == 2 && held != nullptr) {
    options.token = held->token;
  } else if (kind == 3 && held != nullptr && role_ == Role::kOwner) {
    const Held once = *held;
    options = {once.lock.name, once.lock.owner, once.token, {}};
    lockservice::AcquireOptions again;
    again.name = once.lock.name;
    again.owner = once.lock.owner;
    CallAcquire(again);
    if (Held* still = Find(once.lock, once.token)) Release(*still);
  }
  // Its own grants it releases rightly, or it could not tell what it holds.
  if (Find({options.name, options.owner}, options.token) != nullptr) return;
  CallRelease(options, std::nullopt);
}

void LockUser::Cancel() {
  for (const PendingCall& call : pending_) {
    if (!call.acquire) continue;
    const lockservice::CallId id = call.id;
    return client_->Do([this, id](Client& client, Instant now) {
      client_->judge().OnAskedToCancel(id);
      client.Cancel(now, id);
    });
  }
}

void LockUser::ReadSomething() {
  const Wanted lock = PickLock();
  const std::uint64_t kind = random_.Below(8);
  lockservice::Query query = lockservice::GetLock{lock.name};
  const Held* held = PickHeld();
  if (kind <= 1 && held != nullptr) query = lockservice::Check{held->lock.name, held->token};
  if (kind == 2 && held != nullptr) query = lockservice::Check{lock.name, held->token};
  if (kind == 3 && !once_held_.empty())
    query = lockservice::Check{once_held_.front().lock.name, once_held_.front().token};
  if (kind == 4) query = lockservice::GetQueue{lock.name};
  if (kind == 5) query = lockservice::GetSession{*client_->client().session()};
  if (kind == 6)
    query = lockservice::ListLocks{random_.Chance(1, 2)   ? "hot/"
                                   : random_.Chance(1, 2) ? lock.name
                                                          : "",
                                   random_.Chance(1, 2) ? "" : lock.name,
                                   static_cast<std::uint32_t>(random_.Below(4))};
  if (kind == 7) query = lockservice::GetTotals{};
  CallRead(query);
}

LockUser::Held* LockUser::PickHeld() {
  return held_.empty() ? nullptr : &held_[random_.Below(held_.size())];
}

LockUser::Held* LockUser::Find(const Wanted& lock, Token token) {
  const auto found = std::find_if(held_.begin(), held_.end(), [&](const Held& held) {
    return held.lock.name == lock.name && held.lock.owner == lock.owner && held.token == token;
  });
  return found == held_.end() ? nullptr : &*found;
}

// ---- what it protects -----------------------------------------------------------------------

// Read, then write one more, each on its slow way while the world goes on: the lock may be lost
// before either arrives.
void LockUser::Update(Held& held) {
  if (role_ == Role::kHeir) return;  // its predecessor's may be on their way, under the same token
  if (!client_->client().session() || !updating_.insert(held.token).second) return;
  const FencedStore::Presented presented{held.lock.name, held.token, *client_->client().session(),
                                         held.lock.owner};
  const Duration there = LogUniform(random_, options_.store_min, options_.store_max);
  const Duration back = LogUniform(random_, options_.store_min, options_.store_max);
  const Duration again = LogUniform(random_, options_.store_min, options_.store_max);
  queue_.After(there, [this, presented, back, again, life = life_] {
    const auto value = store_.Read(presented);
    queue_.After(back, [this, presented, again, life, value] {
      if (life != life_) return;  // it died before it had anything to write
      queue_.After(again, [this, presented, life, value] { FinishUpdate(presented, life, value); });
    });
  });
}

// The write was on its way, whatever became of its process.
void LockUser::FinishUpdate(const FencedStore::Presented& presented, std::uint64_t life,
                            std::optional<std::uint64_t> read) {
  trace_.Add(queue_.now(), EventKind::kStore, NodeId{}, Number{presented.token.value()});
  if (read) store_.Write(presented, *read + 1);
  if (life == life_) updating_.erase(presented.token);
}

}  // namespace paxos::sim
