// What a door can ask of the lock service. A door translates the protocol of some clients into
// these calls, and keeps their state. The gateway checks permissions, finds the leader, repeats
// calls across failovers so that each takes effect once [X1], and counts.
//
// Everything happens on the thread of the runtime. A callback is called once, never from inside
// the call that it was given to, and may call the gateway or destroy its own Pending.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "lockservice/access/caller.h"
#include "lockservice/doors/kit/budget.h"
#include "lockservice/doors/kit/disputes.h"
#include "lockservice/doors/leasing/hold_ends.h"
#include "lockservice/objects/keys/key_store.h"
#include "lockservice/objects/leases/upkeep.h"
#include "lockservice/protocol.h"
#include "quorate/result.h"

namespace lockservice::doors {

class Gateway;

// A request that is on its way. Destroy it when its client has gone: the callback is not called
// then, and a wait is withdrawn.
class [[nodiscard]] Pending {
 public:
  Pending() = default;
  Pending(Gateway& gateway, std::uint64_t id) : gateway_(&gateway), id_(id) {}
  Pending(Pending&& other) noexcept
      : gateway_(std::exchange(other.gateway_, nullptr)), id_(other.id_) {}
  Pending& operator=(Pending&& other) noexcept;
  ~Pending();

 private:
  Gateway* gateway_ = nullptr;
  std::uint64_t id_ = 0;
};

constexpr paxos::Duration LatenessMax(std::chrono::milliseconds ttl) {
  return std::max(ttl / 10, std::chrono::milliseconds{100});
}

// How far this server is. It is valid until the next command is applied.
struct KeyFeed {
  paxos::CommandIndex applied{};
  Revision revision{};
  Revision oldest{};                           // the history has every change after it
  const lockservice::detail::KeyStore& store;  // of all names, whoever may read them
  const EventLog& events;                      // of all names too
  lockservice::detail::RedisMaster redis_master{};
  Revision first{};  // as LockTable::first_token
  const lockservice::detail::KeyHistory& history = store.history();

  // As `oldest`, for KeyHistory::ForWatchers.
  [[nodiscard]] Revision oldest_for_watchers() const {
    return std::max(history.forgotten_here(), first);
  }
};

enum class Work : std::uint8_t {
  kShort,  // at most about a millisecond
  kLong,   // it grows with the state
};

// The errors of all requests. Their messages are for users.
//   kNotPermitted     the caller may not
//   kInvalidArgument  it makes no sense, or is too large
//   kUnavailable      there is no leader, or the log is below kLockTableFloor; nothing was done
//   kOverloaded       a bound is reached; nothing was done
//   kTimeout          the cluster did not answer, and the outcome is unknown
class Gateway {
 public:
  using OnReply = std::function<void(paxos::Result<OperationReply>)>;
  using OnRead = std::function<void(paxos::Result<ReadResult>)>;
  using OnApplied = std::function<void(paxos::Status)>;

  virtual ~Gateway() = default;

  // Without rules everybody is admitted, as anonymous. With rules, a client that shows nothing is
  // anonymous too and may do what they say; a wrong token is kNotPermitted.
  virtual paxos::Result<Caller> Admit(const Credentials& credentials) = 0;
  // For what a door answers by itself, such as metrics. `prefix` is a name or begins some.
  virtual paxos::Status Permit(const Caller& caller, Right right, std::string_view prefix) = 0;
  // By the rules as they are at this moment. Asking is no refusal, so it is neither counted nor
  // logged.
  virtual Rights RightsOf(const Caller& caller) = 0;

  // A LeaseCall, whose tenant is set to the caller's; a Break; or a Transact of values. A take that
  // may wait is withdrawn after `wait_max`, and then gets Denied with Denial::kBusy. Bounds of the
  // table come as kOverloaded, and not as a LockError.
  //
  // A new lease gets the caller as its origin (objects/origin.h). A FreeHeld that comes with a
  // tenant is recorded as force (objects/force.h), whoever holds the lock.
  //
  // If an OpenLease with a take is granted after a wait, or its answer is late, the gateway renews
  // the lease before it answers. So Leased::ttl is the whole TTL, and it began at most LatenessMax
  // before judged_at(). The same holds for the leases of an EnterHold and of an ActTogether.
  virtual Pending Call(const Caller& caller, Operation operation,
                       std::optional<paxos::Duration> wait_max, OnReply on_reply) = 0;
  // In the callback of such a grant: when its lateness was judged. The process may have been
  // stopped since then.
  [[nodiscard]] virtual paxos::Instant judged_at() const { return paxos::kNever; }
  // By how much the clock may be off in all, since a kernel counts a suspend only roughly. A
  // span that a client is told to trust must leave out what this has grown meanwhile.
  [[nodiscard]] virtual paxos::Duration clock_excess() const { return {}; }
  // Linearizable [R1]. A ReadEvents may wait, as objects/watch.h says.
  virtual Pending Read(const Caller& caller, Query query, OnRead on_read) = 0;
  // From this server's own state, at once and also without a quorum. It may be behind (S23).
  virtual paxos::Result<StaleResult> Peek(const Caller& caller, const Query& query) = 0;

  // ---- Keys are read from this server's own state. That is linearizable after WhenApplied for the
  // index of a Read, and shows a client its own write after WhenApplied for Edited::version.
  // kNotFound: the history does not reach back to ReadKeys::at. Of the keys of a lease, the page
  // has those that the caller may read.
  virtual paxos::Result<KeyPage> PeekKeys(const Caller& caller, const ReadKeys& read) = 0;
  // Those of the caller's tenant.
  [[nodiscard]] virtual std::vector<LeaseId> PeekLeases(const Caller& caller) const = 0;
  // Likewise, as LockTable::HoldersOf. The door must have asked whether the caller may read `lock`.
  [[nodiscard]] virtual std::vector<NamedHolder> PeekHolders(
      const Caller& caller, const std::string& lock, const std::string& note_prefix) const = 0;
  // As LockTable::RecallOrigin. The caller must be allowed to read a lock that the session has
  // held.
  [[nodiscard]] virtual Origin RecallOrigin(paxos::SessionId /*session*/) const { return {}; }
  // A door follows it by waiting for `applied` + 1, and may look at any time between. So it can
  // tell its watchers of a change before it shows that in an answer.
  [[nodiscard]] virtual KeyFeed feed() const = 0;
  // It has no time limit, and gets kUnavailable if this server is or gets cut off first.
  virtual Pending WhenApplied(paxos::CommandIndex index, OnApplied on_applied) = 0;
  // For a wait that a door keeps by itself. At a planned stop it gets what to tell its client.
  virtual Pending WhenStopping(const OnApplied& /*on_stop*/) { return {}; }

  // Calls `then` when it is the turn of the caller's connection. Each kind of work gets a few
  // milliseconds of a turn, for all doors together. The callbacks of reads and of WhenApplied count
  // as short work. Those of calls, and of reads of a lease, never wait, so renewals go first.
  virtual Pending Yield(const Caller& caller, Work work, std::function<void()> then) = 0;
  [[nodiscard]] Budgets& budgets() { return budgets_; }
  [[nodiscard]] Disputes& disputes() { return disputes_; }
  // The door must have asked whether the caller may read `lock`.
  [[nodiscard]] leasing::HoldEnds::Last LastEndsOf(const std::string& lock) {
    return hold_ends_.Of(feed(), lock);
  }

  // For the metrics: the door has denied a try after a read, without a Call.
  virtual void CountBusy(Door /*door*/) {}
  // Likewise: an edit has taken a lock, or a place in a recipe.
  virtual void CountGrant(Door /*door*/, paxos::Duration /*waited*/) {}

  // kUnavailable while calls and reads are refused at once. In an election they wait, so it is ok.
  // They are refused while the log is below kLockTableFloor, so a door may use all of that level.
  [[nodiscard]] virtual paxos::Status CheckReady() const { return paxos::Status::Ok(); }
  // As server/quorum_watch.h decides. Then the gateway is not ready, what was pending has failed,
  // and a door closes each connection after its answer.
  [[nodiscard]] virtual bool is_cut_off() const { return false; }

 protected:
  friend class Pending;
  // Does nothing if the request has ended.
  virtual void Forget(std::uint64_t id) = 0;

 private:
  Budgets budgets_;
  Disputes disputes_;
  leasing::HoldEnds hold_ends_;
};

inline Pending::~Pending() {
  if (gateway_ != nullptr) gateway_->Forget(id_);
}

inline Pending& Pending::operator=(Pending&& other) noexcept {
  const Pending former(std::move(*this));
  gateway_ = std::exchange(other.gateway_, nullptr);
  id_ = other.id_;
  return *this;
}

}  // namespace lockservice::doors
