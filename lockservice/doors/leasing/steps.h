// What the doors of etcd and Consul have in common. Their clients open a lease, take locks in it,
// and count its TTL (time to live) from the answer that they get. The reasons for the steps are in
// docs/internals/lock-service.md.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "lockservice/doors/http/exchange.h"
#include "lockservice/doors/leasing/padding.h"
#include "lockservice/objects/keys/editor.h"

namespace lockservice::doors::leasing {

using lockservice::detail::kTtlOfEnded;

// Of the keys in one answer, by their weight.
inline constexpr std::size_t kListingBytesMax = std::size_t{16} << 20;
paxos::Status ListingIsTooLarge();
// A listing that costs more waits for its turn and for room, and is made in pieces.
inline constexpr std::size_t kShortListingBytes = std::size_t{32} << 10;

inline constexpr std::size_t kCountedBytesMax = std::size_t{1} << 20;

inline constexpr std::string_view kLockedByAnother =
    "the key cannot be changed while another door or user has its lock; `lockctl ls` shows who. "
    "And only the Redis door deletes the counter of a script";

// The key has a claim on a lock in X.
inline bool HoldsAlone(const KeyRecord& key) {
  return key.HasClaim() && key.tie->mode == Mode::kExclusive;
}

// A LeaseView, and when it was true.
struct Sight : LeaseView {
  paxos::CommandIndex index{};
  paxos::LogTime time{};

  [[nodiscard]] bool IsOf(Door door) const { return lease && lease->tenant.door == door; }
  // The lease still keeps others out, but its client must not believe in it any more.
  [[nodiscard]] bool IsLost() const { return lease && (is_broken || lease->ttl == kTtlOfEnded); }
  [[nodiscard]] bool IsLive(LeaseId id) const { return lease && lease->id == id && !IsLost(); }
};

// What became of a try. With neither, the lease has ended.
struct Tried {
  std::optional<Token> granted{};
  std::optional<Sight> busy{};  // of the name, which may be free again, or held by the same lease
};

// The steps of one exchange (kit/request_steps.h), for leases and keys. A step that fails replies
// to the client, and does not call `then`. Callbacks capture it by value.
class Steps {
 public:
  template <class... Values>
  using Then = doors::Then<Values...>;
  using Refusal = http::Exchange::Refusal;

  Steps(http::Exchange& exchange, Refusal refusal) : exchange_(&exchange) {
    exchange.RefuseWith(refusal);
  }

  [[nodiscard]] http::Exchange& exchange() const { return *exchange_; }
  [[nodiscard]] Gateway& gateway() const { return exchange_->context().gateway; }
  [[nodiscard]] KeyFeed feed() const { return gateway().feed(); }
  void Reply(http::HttpResponse response) const { exchange_->Reply(std::move(response)); }
  void Fail(const paxos::Status& why) const { exchange_->Fail(why); }
  // Fails if the lease is another user's.
  [[nodiscard]] bool MayActOn(const LeaseFacts& lease) const;

  [[nodiscard]] paxos::Status Permit(Right right, std::string_view prefix) const {
    return gateway().Permit(exchange_->caller(), right, prefix);
  }
  // Asking is no refusal, so it is neither counted nor logged.
  [[nodiscard]] bool MayRead(std::string_view prefix) const;

  // These three are linearizable, and write nothing to the log.
  void Read(Query query, Then<ReadResult> then) const {
    exchange_->ReadOrFail(std::move(query), std::move(then));
  }
  void LookAt(const std::string& name, Then<Sight> then) const;
  void LookAt(LeaseId lease, Then<Sight> then) const;
  // From this server's own state.
  [[nodiscard]] std::optional<Sight> Glance(const std::string& name) const;

  // Likewise. The second gives no page that is cut short by its size.
  [[nodiscard]] paxos::Result<std::optional<KeyRecord>> FindKey(const std::string& name) const;
  [[nodiscard]] paxos::Result<KeyPage> ListKeysNow(ReadKeys read) const;
  // What it takes to list the span, at a past revision or with 0 as it is, in bytes of keys. It
  // stops counting soon after kCountedBytesMax.
  [[nodiscard]] std::size_t CostOf(const KeySpan& span, Revision at = {}) const;
  // The same measure for a listing of the caller's leases.
  [[nodiscard]] std::size_t CostOfLeases() const;
  // Calls `then` at once if that cost is small, and as long work otherwise.
  void WhenMayWalk(std::size_t cost, Then<> then) const;
  // In `then`, this server's own state has all that was answered before the call.
  void CatchUp(Then<> then) const;
  // Or all up to this index.
  void WaitFor(paxos::CommandIndex index, Then<> then) const {
    exchange_->WaitFor(index, std::move(then));
  }

  // If the edit makes its client believe in a lease, an answer that is late comes only while that
  // lease is alive. If the gateway gives an error, `on_error` is called in place of Fail.
  void Edit(EditKeys edit, LeaseId believed, Then<Edited> then,
            Then<paxos::Status> on_error = nullptr) const;
  // Fails if the lease is another tenant's. A take may wait for as long as the client does.
  void Act(LeaseAction action, Then<OperationReply> then) const;

  // After these two, the lease lasts for the TTL that was asked, counted from the call of `then`.
  void Open(std::chrono::milliseconds asked, std::string label, Then<LeaseId> then) const;
  void Renew(LeaseId lease, Then<std::optional<std::chrono::milliseconds>> then) const;

  // For a take of one name. If the name is not free, nothing is written to the log.
  void Try(TakeInLease in, Then<Tried> then) const;
  // Of a hold that goes on. Unless the reply is LockError::kNotHeld, the client may believe in it.
  void Rewrite(const RewriteHeld& rewrite, Then<OperationReply> then) const;
  // Frees the very grant that `seen` shows, and says whether its client still had it.
  void Free(const std::string& name, const Sight& seen, Then<bool> then) const;

 private:
  void Send(LeaseCall call, Then<OperationReply> then,
            Then<paxos::Status> on_error = nullptr) const;
  void Describe(DescribeLease describe, Then<Sight> then) const;
  void RenewInTime(LeaseId lease, int tries,
                   Then<std::optional<std::chrono::milliseconds>> then) const;
  void TakeNow(const TakeInLease& in, Then<Tried> then) const;
  [[nodiscard]] paxos::Instant Now() const;
  [[nodiscard]] bool IsLate(paxos::Instant sent, std::chrono::milliseconds asked) const;

  http::Exchange* exchange_;
};

}  // namespace lockservice::doors::leasing
