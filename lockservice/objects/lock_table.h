// The lock service's state machine: locks, values, and the events of both. Everything is decided
// here, in log order and by log time. Pure and deterministic.
//
// This class decodes commands and hands them to its parts: locks/lock_set.h, leases/lease_set.h,
// value_store.h, keys/ and event_log.h. Transactions span the parts, and are in
// lock_table_transact.cc. Snapshots are in layouts.cc.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lockservice/objects/event_log.h"
#include "lockservice/objects/keys/key_history.h"
#include "lockservice/objects/operation.h"
#include "lockservice/objects/options.h"
#include "lockservice/objects/query.h"
#include "paxos/session/state_machine.h"

namespace lockservice {

struct LockTableParts;
namespace detail {
class Inventory;
class KeyStore;
struct Force;
struct RedisMaster;
using OnForce = std::function<void(const Force&)>;

// For an OperationReply or a CallResult.
bool LacksRoomForKeys(const auto& reply) {
  const auto* edited = std::get_if<Edited>(&reply);
  const auto* denied = std::get_if<Denied>(&reply);
  return (edited != nullptr && edited->fault == EditFault::kFull) ||
         (denied != nullptr && denied->why == Denial::kFull);
}
bool LacksRoomForLocks(const auto& reply) {
  const auto* error = std::get_if<LockError>(&reply);
  return error != nullptr &&
         (*error == LockError::kTooManyLocks || *error == LockError::kTooManyWaiters);
}
}  // namespace detail

class LockTable final : public paxos::SessionStateMachine {
 public:
  explicit LockTable(const LockTableOptions& options);
  ~LockTable() override;
  LockTable(const LockTable&) = delete;
  LockTable& operator=(const LockTable&) = delete;

  void BeforeCommand(const paxos::ApplyContext& context) override;
  paxos::CallOutcome Apply(const paxos::CallContext& context, std::string_view payload) override;
  std::vector<paxos::LateReply> OnCancel(const paxos::CallContext& context,
                                         std::uint64_t target) override;
  // Releases what they hold: session by session, each one's locks in order of their names.
  std::vector<paxos::LateReply> OnSessionsEnd(const paxos::ApplyContext& context,
                                              const std::vector<paxos::SessionId>& ended) override;
  std::vector<paxos::LateReply> OnSessionsExpire(
      const paxos::ApplyContext& context, const std::vector<paxos::SessionId>& ended) override;
  std::vector<paxos::LateReply> OnTick(const paxos::ApplyContext& context) override;
  [[nodiscard]] std::optional<paxos::LogTime> NextTickDue() const override;
  [[nodiscard]] bool IsRevoked(paxos::SessionId session) const override;
  // Holds, waits and values.
  [[nodiscard]] std::size_t WeightOf(paxos::SessionId session) const override;
  // In a layout that the level in force at the last command has [U1].
  [[nodiscard]] std::string Snapshot() const override;
  paxos::Status Restore(std::string_view snapshot) override;
  [[nodiscard]] std::unique_ptr<paxos::SessionStateMachine> MakeEmpty() const override;
  void Swap(paxos::SessionStateMachine& other) override;

  // `tell` hears of each call that has ended holds by force (force.h), also in a replay.
  void TellForceTo(detail::OnForce tell) { on_force_ = std::move(tell); }

  // An empty table grants tokens above `last` (S24).
  void GoOnFrom(Token last);
  // After GoOnFrom: takes the durable locks and endless leases of `from` under new tokens, and its
  // keys that end with no other session or lease. The log goes on behind `last`. If that is 0, it
  // must begin with an opening (paxos/core/first_index.h), at which all is numbered anew.
  void CopyDurable(const LockTable& from, paxos::CommandIndex last);
  // After CopyDurable: every key counts as written by the restore, and sequence numbers skip ahead.
  // Clients may have seen changes that the backup lacks. `epochs` have passed since the backup.
  void RenumberKeys(std::uint64_t epochs);
  // The level at which such a log begins.
  [[nodiscard]] std::uint32_t LevelOfCopy() const;

  // Reads the state as it is now. What sessions there are is the session table's to fill in:
  // SessionView::alive and Totals::sessions.
  [[nodiscard]] QueryReply Answer(const Query& query) const;

  // None: ReadKeys::at is before oldest_revision().
  [[nodiscard]] std::optional<KeyPage> Read(const ReadKeys& read) const;

  // This cluster's tokens and revisions are above it, and its commands not below. Those of the
  // clusters before it are lower (S24).
  [[nodiscard]] Token first_token() const;

  // The history has every change after it. None from before a restore (S24) is known.
  [[nodiscard]] Revision oldest_revision() const;

  // What the answer may take beyond its own size, as so many bytes to be looked through.
  [[nodiscard]] std::size_t SearchCostOf(const Query& query) const;

  // For whoever watches over the table (simulator, status): every lock that is held.
  [[nodiscard]] Token last_token() const;
  [[nodiscard]] std::vector<LockView> Held() const;
  // When the request began that has waited longest. It goes through all that wait.
  [[nodiscard]] std::optional<paxos::LogTime> OldestWait() const;
  [[nodiscard]] std::size_t value_count() const;
  // As LockTableOptions::value_bytes_max counts them.
  [[nodiscard]] std::size_t value_bytes() const;
  [[nodiscard]] std::size_t lease_count() const;
  // It goes through all leases.
  [[nodiscard]] std::vector<LeaseId> LeasesOf(const Tenant& tenant) const;
  // The tenant's named holders of a lock whose notes begin so.
  [[nodiscard]] std::vector<NamedHolder> HoldersOf(const Tenant& tenant, const std::string& lock,
                                                   const std::string& note_prefix) const;
  [[nodiscard]] bool IsLease(LeaseId lease) const;
  [[nodiscard]] bool HasOrigin(paxos::SessionId session) const;
  // Also of a session that has ended lately. Servers differ in this, and may know none.
  [[nodiscard]] const Origin& RecallOrigin(paxos::SessionId session) const;
  // For how long from `log_time` on a client may believe in a lease that is not endless.
  [[nodiscard]] std::chrono::milliseconds LongestLeaseTtl(paxos::LogTime log_time) const;
  // How many calls this object has refused for lack of room. It is no part of the state.
  [[nodiscard]] std::uint64_t refusals() const { return refusals_; }
  // These four are valid until the next Restore or Swap.
  [[nodiscard]] const EventLog& events() const;
  [[nodiscard]] const detail::KeyHistory& key_history() const;
  [[nodiscard]] const detail::KeyStore& key_store() const;
  [[nodiscard]] const detail::RedisMaster& redis_master() const;

 private:
  friend class detail::Inventory;

  void Open(paxos::CommandIndex first);
  std::vector<paxos::LateReply> End(const paxos::ApplyContext& context,
                                    const std::vector<paxos::SessionId>& ended, Change how);
  std::vector<paxos::LateReply> Serve();

  std::unique_ptr<LockTableParts> parts_;
  std::uint64_t refusals_ = 0;
  detail::OnForce on_force_;
};

}  // namespace lockservice
