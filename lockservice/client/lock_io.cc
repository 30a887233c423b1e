#include "lockservice/client/lock_io.h"

#include <utility>

#include "lockservice/client/session_thread_io.h"
#include "net/runtime.h"

namespace lockservice {

using detail::Delivery;
using detail::OnEnd;
using paxos::ErrorCode;
using paxos::ErrorReason;
using paxos::Instant;
using paxos::Status;

namespace {

Acquire AsAcquire(const Take& take) {
  return {take.claims.front().name, take.owner, take.queueing, take.note};
}

// Words the answer to an Acquire as that of a Take.
CallResult AsAnswerToTake(CallResult result, const std::string& name) {
  if (const auto* granted = std::get_if<Granted>(&result)) return Taken{*granted};
  if (const auto* busy = std::get_if<Busy>(&result))
    return Denied{busy->holder, busy->waiting, Denial::kBusy, name};
  return result;
}

template <class Outcome>
void Fail(const OnEnd<Outcome>& on_end, Status error) {
  on_end([error = std::move(error)]() -> Outcome { return error; });
}

Status NotHeldByHandle(const std::string& name) {
  return detail::Mistake(name + ": not held by this handle");
}

}  // namespace

// ---- acquiring ------------------------------------------------------------------------------

Take Lock::TakeFor(const std::string& name, const LockOptions& options, OwnerId owner) {
  Take take{.owner = owner, .note = options.note, .terms = options.terms};
  take.claims.push_back({name, options.mode, options.permits, options.limit, options.tree});
  take.claims.insert(take.claims.end(), options.also.begin(), options.also.end());
  return take;
}

Deniable<Lock> Lock::Obtain(const std::shared_ptr<SessionThread>& thread, Take take,
                            const WaitOptions& wait, Wording wording) {
  return thread->Await<Deniable<Lock>>(
      [&](auto on_end) { StartObtain(thread, std::move(take), wait, wording, on_end); });
}

void Lock::StartObtain(const std::shared_ptr<SessionThread>& thread, Take take,
                       const WaitOptions& wait, Wording wording, OnEnd<Deniable<Lock>> on_end) {
  Operation operation = wording == Wording::kPlain ? Operation(AsAcquire(take)) : Operation(take);
  auto on_answer = [thread, take = std::move(take), wording,
                    on_end = std::move(on_end)](const Delivery<CallResult>& answer) {
    const std::string& name = take.claims.front().name;
    Deniable<Taken> taken = ReplyAs<Taken>(AsAnswerToTake(answer(), name));
    if (taken.denied())
      return on_end([taken] { return Deniable<Lock>(taken.error(), taken.denied()); });
    if (!taken.has_value()) return Fail(on_end, taken.error().Annotate(name));
    StartAccept(Lock(thread, take, std::move(*taken), wording), on_end);
  };
  thread->StartOperation(std::move(operation), wait, {}, std::move(on_answer));
}

Deniable<Lock> Lock::Accept(const std::shared_ptr<SessionThread>& thread, Take take, Taken taken,
                            Wording wording) {
  return thread->Await<Deniable<Lock>>([&](auto on_end) {
    StartAccept(Lock(thread, std::move(take), std::move(taken), wording), on_end);
  });
}

void Lock::StartAccept(Lock granted, OnEnd<Deniable<Lock>> on_end) {
  // Nobody has worked under a lock that was never delivered, so a durable one is freed too. One
  // that was taken over is left behind again (S18).
  const std::shared_ptr<Lock> lock(new Lock(std::move(granted)), [](Lock* left) {
    if (left->thread_ != nullptr && !left->taken_over()) left->GiveUnheard(left->AsGive());
    delete left;
  });
  const auto deliver = [lock]() -> Deniable<Lock> { return std::move(*lock); };
  if (lock->take_.terms.durable_owner.empty() || lock->taken_over()) return on_end(deliver);
  auto on_answer = [lock, deliver, on_end = std::move(on_end)](const Delivery<CallResult>& answer) {
    const CallResult result = answer();
    if (std::holds_alternative<Touched>(result)) return on_end(deliver);
    // The Confirm may still take effect, and the destructor would then leave the lock behind.
    lock->GiveUnheard(lock->AsGive());
    Fail(
        on_end,
        FailureOf(result).Annotate(lock->name_ + ": confirm the durable lock").WithUnknownEffect());
  };
  const auto thread = lock->thread_;
  thread->StartOperation(Confirm{lock->take_.claims, lock->take_.owner, lock->token()},  // [S18]
                         {}, {}, std::move(on_answer));
}

Lock::Lock(std::shared_ptr<SessionThread> thread, Take take, Taken taken, Wording wording)
    : thread_(std::move(thread)),
      name_(take.claims.front().name),
      mode_(take.claims.front().mode),
      take_(std::move(take)),
      taken_(std::move(taken)),
      wording_(wording),
      stop_token_(thread_->stop_token()) {}

// ---- holding --------------------------------------------------------------------------------

Lock& Lock::operator=(Lock&& other) noexcept {
  if (this == &other) return *this;
  Abandon();
  thread_ = std::move(other.thread_);
  name_ = std::move(other.name_);
  mode_ = other.mode_;
  take_ = std::move(other.take_);
  taken_ = std::move(other.taken_);
  wording_ = other.wording_;
  stop_token_ = std::move(other.stop_token_);
  is_stale_ = std::move(other.is_stale_);
  return *this;
}

Lock::~Lock() { Abandon(); }

bool Lock::valid() const {
  const paxos::KernelClocks clocks = paxos::net::ReadKernelClocks();
  if (is_stale_ != nullptr && *is_stale_) return false;
  return thread_ != nullptr && TimeOf(clocks) < thread_->valid_until(clocks);
}

std::stop_token Lock::stop_token() const {
  if (thread_ == nullptr || !thread_->IsInherited()) return stop_token_;
  return StoppedToken();
}

std::vector<std::uint32_t> Lock::places(const std::string& name) const {
  const auto found = taken_.places.find(name);
  return found == taken_.places.end() ? std::vector<std::uint32_t>{} : found->second;
}

// ---- changing the mode (S11) ----------------------------------------------------------------

paxos::Result<Take> Lock::Converted(Mode to) const {
  if (thread_ == nullptr || (is_stale_ != nullptr && *is_stale_)) return NotHeldByHandle(name_);
  const Mode from = to == Mode::kShared ? Mode::kExclusive : Mode::kShared;
  Take take = take_;
  for (Claim& claim : take.claims) {
    if (claim.mode == from) claim.mode = to;
  }
  if (take.claims != take_.claims) return take;
  return detail::Mistake(name_ + ": not held in mode " + Name(from));
}

Deniable<Token> Lock::Upgrade(const WaitOptions& wait) {
  paxos::Result<Take> take = Converted(Mode::kExclusive);
  if (!take.has_value()) return take.error();
  const auto thread = thread_;  // a callback may release the lock meanwhile
  Deniable<Lock> stronger = Obtain(thread, std::move(*take), wait, Wording::kTake);
  if (!stronger.has_value()) return {stronger.error(), stronger.denied()};
  // If this fails, the session has ended or goes on trying.
  static_cast<void>(Release());
  Become(std::move(*stronger));
  return token();
}

// Unlike Upgrade, it does not wait until the shared grant is given back.
void Lock::StartUpgrade(const WaitOptions& wait, OnEnd<Deniable<Token>> on_end) {
  paxos::Result<Take> take = Converted(Mode::kExclusive);
  if (!take.has_value()) return Fail(on_end, take.error());
  const auto become = [this](Deniable<Lock> stronger) -> Deniable<Token> {
    if (!stronger.has_value()) return {stronger.error(), stronger.denied()};
    Become(std::move(*stronger));
    return token();
  };
  const auto thread = thread_;  // the handler may destroy the lock meanwhile
  StartObtain(thread, std::move(*take), wait, Wording::kTake,
              detail::Converting<Deniable<Lock>>(std::move(on_end), become));
}

Status Lock::Downgrade() {
  if (thread_ == nullptr) return NotHeldByHandle(name_);
  const auto thread = thread_;  // a callback may release the lock meanwhile
  return thread->Await<Status>([&](auto on_end) { StartDowngrade({}, on_end); });
}

void Lock::StartDowngrade(const WaitOptions& wait, OnEnd<Status> on_end) {
  paxos::Result<Take> take = Converted(Mode::kShared);
  if (!take.has_value()) return Fail(on_end, take.error());
  const auto thread = thread_;
  is_stale_ = std::make_shared<std::atomic<bool>>(false);
  auto on_answer = [this, thread, take = *take, is_stale = is_stale_,
                    on_end = std::move(on_end)](const Delivery<CallResult>& answer) {
    const CallResult result = answer();
    if (const auto* committed = std::get_if<Committed>(&result); committed && committed->taken) {
      const auto unless_taken_over = [thread, is_stale](Lock* lock) {
        const std::unique_ptr<Lock> owned(lock);
        if (lock->thread_ == nullptr) return;
        *is_stale = true;
        thread->StopPresentLocksSoon();
      };
      const std::shared_ptr<Lock> weaker(new Lock(thread, take, *committed->taken, Wording::kTake),
                                         unless_taken_over);
      return on_end([this, weaker] {
        Forget();
        Become(std::move(*weaker));
        return Status::Ok();
      });
    }
    if (FailureOf(result).reason() == ErrorReason::kNoAnswer) *is_stale = true;
    on_end([this, result] {
      Status failure = FailureOf(result).Annotate("downgrade " + name_);
      if (failure.reason() != ErrorReason::kNoAnswer) return failure;
      // The command goes on, and the client gives back what it takes (S14).
      Abandon();
      return failure.WithReason(ErrorReason::kGoesOn);
    });
  };
  thread->StartOperation(Transact{.take = *take, .gives = {AsGive()}}, wait,
                         {.stops_locks_if_unanswered = true}, std::move(on_answer));
}

void Lock::Become(Lock other) {
  other.stop_token_ = stop_token_;
  *this = std::move(other);
}

// ---- giving back ----------------------------------------------------------------------------

Status Lock::Release() {
  if (thread_ == nullptr) return NotHeldByHandle(name_);
  if (thread_->IsCurrent() && !thread_->IsInherited()) {
    GiveUnheard(AsGive());
    return Status(ErrorCode::kUnavailable,
                  name_ + ": given back, but a callback cannot wait for the answer")
        .WithReason(ErrorReason::kGoesOn);
  }
  const auto thread = thread_;
  return thread->Await<Status>([&](auto on_end) { StartRelease({}, on_end); });
}

void Lock::StartRelease(const WaitOptions& wait, OnEnd<Status> on_end) {
  if (thread_ == nullptr) return Fail(on_end, NotHeldByHandle(name_));
  if (thread_->IsInherited()) stop_token_ = stop_token();  // it stays stopped
  const auto read = [name = name_](const CallResult& result) {
    if (std::holds_alternative<Released>(result)) return Status::Ok();
    const Status failure = FailureOf(result).Annotate(name);
    // The handle is empty, so only the client can go on asking, and it does.
    return failure.reason() == ErrorReason::kNoAnswer ? failure.WithReason(ErrorReason::kGoesOn)
                                                      : failure;
  };
  const auto thread = std::exchange(thread_, nullptr);
  thread->StartOperation(Worded(AsGive()), wait,
                         {.is_always_made = true, .is_abandoned_at_cancel = true},
                         detail::Converting<CallResult>(std::move(on_end), read));
}

Operation Lock::Worded(Give give) const {
  if (wording_ == Wording::kTake) return give;
  return lockservice::Release{name_, give.owner, give.token};
}

void Lock::GiveUnheard(Give give) {
  const auto thread = std::exchange(thread_, nullptr);
  thread->Begin([operation = Worded(std::move(give))](Client& client, Instant now) {
    return client.Call(now, operation);
  });
}

// Without waiting: a destructor has nobody to tell.
void Lock::Abandon() {
  if (thread_ == nullptr) return;
  Give give = AsGive();
  give.keep_durable = true;
  GiveUnheard(std::move(give));
}

// The Client remembers an Acquire until its Release, which the servers refuse without any effect.
void Lock::Forget() {
  if (wording_ == Wording::kPlain) Abandon();
  thread_ = nullptr;
}

}  // namespace lockservice
