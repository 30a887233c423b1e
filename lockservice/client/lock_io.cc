#include "lockservice/client/lock_io.h"

#include <utility>

#include "lockservice/client/session_thread_io.h"
#include "net/runtime.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::ErrorReason;
using paxos::Instant;
using paxos::Status;

namespace {

// Sends the Take of one exclusive name as an Acquire, and words the answer as that of a Take.
CallResult AcquirePlainly(SessionThread& thread, const Take& take, const WaitOptions& wait) {
  const std::string& name = take.claims.front().name;
  CallResult result = thread.Perform(Acquire{name, take.owner, take.queueing, take.note}, wait);
  if (const auto* granted = std::get_if<Granted>(&result)) return Taken{*granted};
  if (const auto* busy = std::get_if<Busy>(&result)) return Denied{*busy, Denial::kBusy, name};
  return result;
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
  Deniable<Taken> taken =
      ReplyAs<Taken>(wording == Wording::kPlain ? AcquirePlainly(*thread, take, wait)
                                                : thread->Perform(take, wait));
  if (taken.denied()) return {taken.error(), taken.denied()};
  if (!taken.has_value()) return taken.error().Annotate(take.claims.front().name);
  return Accept(thread, std::move(take), std::move(*taken), wording);
}

Deniable<Lock> Lock::Accept(const std::shared_ptr<SessionThread>& thread, Take take, Taken taken,
                            Wording wording) {
  Lock lock(thread, std::move(take), std::move(taken), wording);
  if (lock.take_.terms.durable_owner.empty() || lock.taken_over()) return lock;
  const CallResult result =
      thread->Perform(Confirm{lock.take_.claims, lock.take_.owner, lock.token()});  // [S18]
  if (std::holds_alternative<Touched>(result)) return lock;
  // The Confirm may still take effect, and the destructor would then leave the lock behind.
  lock.GiveUnheard(lock.AsGive());
  return FailureOf(result).Annotate(lock.name_ + ": confirm the durable lock").WithUnknownEffect();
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
  return *this;
}

Lock::~Lock() { Abandon(); }

bool Lock::valid() const {
  const paxos::KernelClocks clocks = paxos::net::ReadKernelClocks();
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
  if (thread_ == nullptr) return NotHeldByHandle(name_);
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
  stronger->stop_token_ = stop_token_;
  // If this fails, the session has ended or goes on trying.
  static_cast<void>(Release());
  *this = std::move(*stronger);
  return token();
}

Status Lock::Downgrade() {
  paxos::Result<Take> take = Converted(Mode::kShared);
  if (!take.has_value()) return take.error();
  const auto thread = thread_;  // a callback may release the lock meanwhile
  const CallResult result = thread->Perform(Transact{.take = *take, .gives = {AsGive()}}, {},
                                            {.stops_locks_if_unanswered = true});
  if (const auto* committed = std::get_if<Committed>(&result); committed && committed->taken) {
    Lock weaker(thread, std::move(*take), *committed->taken, Wording::kTake);
    weaker.stop_token_ = stop_token_;
    Forget();
    *this = std::move(weaker);
    return Status::Ok();
  }
  Status failure = FailureOf(result).Annotate("downgrade " + name_);
  if (failure.reason() != ErrorReason::kNoAnswer) return failure;
  // The command goes on, and the client gives back what it takes (S14).
  Abandon();
  return failure.WithReason(ErrorReason::kGoesOn);
}

// ---- giving back ----------------------------------------------------------------------------

Status Lock::Release() {
  if (thread_ == nullptr) return NotHeldByHandle(name_);
  if (thread_->IsInherited()) stop_token_ = stop_token();  // it stays stopped
  if (thread_->IsCurrent()) {
    GiveUnheard(AsGive());
    return Status(ErrorCode::kUnavailable,
                  name_ + ": given back, but a callback cannot wait for the answer")
        .WithReason(ErrorReason::kGoesOn);
  }
  const CallResult result =
      std::exchange(thread_, nullptr)->Perform(Worded(AsGive()), {}, {.is_always_made = true});
  if (std::holds_alternative<Released>(result)) return Status::Ok();
  const Status failure = FailureOf(result).Annotate(name_);
  // The handle is empty, so only the client can go on asking, and it does.
  return failure.reason() == ErrorReason::kNoAnswer ? failure.WithReason(ErrorReason::kGoesOn)
                                                    : failure;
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
