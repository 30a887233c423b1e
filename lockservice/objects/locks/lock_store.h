// The holds and waiters of all locks, with their indexes, their bounds and the token counter. The
// store decides nothing: grant.h and release.h do. A lock without holds and waiters is forgotten,
// and the tokens go on (S04).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "lockservice/objects/event_log.h"
#include "lockservice/objects/force.h"
#include "lockservice/objects/key.h"
#include "lockservice/objects/locks/contenders.h"
#include "lockservice/objects/locks/lock_state.h"
#include "lockservice/objects/locks/origin_set.h"
#include "paxos/base/hash_index.h"
#include "paxos/session/state_machine.h"

namespace lockservice::detail {

using LocksByName = std::map<std::string, LockState>;
using LockAt = LocksByName::iterator;
struct HoldRef {
  LockAt lock{};
  LockState::HoldAt hold{};
  [[nodiscard]] LockHold& Edit() const { return lock->second.Edit(hold); }
};

// For keys/claims.h, which must hear when a lock that has placeholders becomes idle.
struct PlaceholderLocks {
  std::set<std::string> locks{};  // and some that have had
  // ---- within one command
  std::set<std::string> idle{};
  std::vector<KeyTie> orphaned{};  // claims that have ended while they waited
};

class LockStore {
 public:
  using WaitsOf = std::map<std::uint64_t, LockRequest>;  // by seq
  using Timer = std::tuple<paxos::LogTime, std::string_view, Token, Mode>;

  // `now` is the command that is being applied. All must outlive the store.
  LockStore(const LockTableOptions& options, const paxos::ApplyContext& now, EventLog& events)
      : options_(options), now_(now), events_(events), origins_(options.origin_bytes_max) {}
  [[nodiscard]] const LockTableOptions& options() const { return options_; }
  [[nodiscard]] const paxos::ApplyContext& now() const { return now_; }

  // ---- locks. A lock that is made must get a hold or a waiter.
  [[nodiscard]] const LocksByName& locks() const { return locks_; }
  LockAt Find(const std::string& name) { return locks_.find(name); }
  LockAt FindOrMake(const std::string& name) { return locks_.try_emplace(name).first; }
  // False: the lock exists, and `name` is as it was.
  std::pair<LockAt, bool> Make(std::string&& name) { return locks_.try_emplace(std::move(name)); }
  LockAt MakeLast(std::string name) { return locks_.try_emplace(locks_.end(), std::move(name)); }
  // An empty lock if there is none of that name.
  [[nodiscard]] const LockState& Look(const std::string& name) const;
  [[nodiscard]] Denied Deny(Denial why, const std::string& name) const;

  // ---- holds
  Holder NewHolder(const LockOwner& owner, std::string note);
  [[nodiscard]] Token last_token() const { return last_token_; }
  void set_last_token(Token token) { last_token_ = token; }
  [[nodiscard]] Token opening_token() const { return opening_token_; }
  void set_opening_token(Token token) { opening_token_ = token; }
  Token& token_counter() { return last_token_; }
  HoldRef Add(LockAt lock, LockHold hold);
  void Remove(HoldRef ref);
  void SetState(HoldRef ref, HoldState state, paxos::LogTime until = {});
  void Regrant(HoldRef ref, const Holder& holder, HoldState state, const Terms& terms);
  void Rewrite(const std::string& name, LockState::HoldAt hold, OwnerId owner, std::string note);
  void SetCount(const std::string& name, LockState::HoldAt hold, std::uint32_t count) {
    HoldRef{locks_.find(name), hold}.Edit().holder.count = count;
  }
  // Of a lock whose holds all have permits, and that has no waiter.
  void RaiseLimit(const std::string& name, std::uint32_t limit);
  // To another session, under the same token.
  void Move(const std::string& name, LockState::HoldAt hold, paxos::SessionId session);
  // In the same session, under a new token.
  void DrawToken(const std::string& name, LockState::HoldAt hold);
  // Tells the watchers, except of a contender that waits. A new hold in R begins as one.
  void Record(HoldRef ref, Change change, std::string_view data = {});
  // In an order that must not show.
  [[nodiscard]] std::span<const HoldRef> HoldsOf(paxos::SessionId session) const;
  [[nodiscard]] std::vector<HoldRef> HoldsByName(paxos::SessionId session) const;
  [[nodiscard]] std::vector<HoldRef> DurableGrant(Token token) const;
  [[nodiscard]] const auto& durable() const { return durable_; }
  [[nodiscard]] const auto& timers() const { return timers_; }

  // ---- waiters
  const LockRequest& Enqueue(LockAt lock, LockRequest request);
  LockRequest Dequeue(paxos::SessionId session, std::uint64_t seq);
  void Withdraw(paxos::SessionId session, std::uint64_t seq);
  void WithdrawAll(paxos::SessionId session);
  HoldRef ReservationOf(const LockRequest& request, std::size_t claim);
  void Unreserve(const LockRequest& request);
  [[nodiscard]] const WaitsOf& WaitsOfSession(paxos::SessionId session) const;
  [[nodiscard]] const auto& waits() const { return waits_; }
  [[nodiscard]] const auto& heirs() const { return heirs_; }
  // The work for Grants::Serve: locks whose first waiter may fit, and durable owners that may take
  // over what they have left.
  std::set<std::string>& dirty() { return dirty_; }
  std::set<std::string>& left_by() { return left_by_; }
  PlaceholderLocks& placeholders() { return placeholders_; }
  WaitingContenders& contenders() { return contenders_; }
  [[nodiscard]] const WaitingContenders& contenders() const { return contenders_; }
  // The turn of a waiting contender has come.
  void BeginTurn(const std::string& name, Token token);

  // ---- sessions
  void Revoke(paxos::SessionId session);  // S19
  [[nodiscard]] const std::set<paxos::SessionId>& revoked() const { return revoked_; }
  void set_revoked(std::set<paxos::SessionId> sessions) { revoked_ = std::move(sessions); }
  std::vector<paxos::SessionId> TakeRevoked() { return std::exchange(newly_revoked_, {}); }
  // The session has no holds and no waits any more.
  void ForgetSession(paxos::SessionId session);
  OriginSet& origins() { return origins_; }
  // While it is set, Record notes the holds that end by force.
  std::optional<Force>& force() { return force_; }
  // There is something to serve or to settle, or for TakeRevoked.
  [[nodiscard]] bool HasNews() const {
    return !dirty_.empty() || !left_by_.empty() || !newly_revoked_.empty() ||
           !placeholders_.idle.empty() || !placeholders_.orphaned.empty() ||
           contenders_.has_changed();
  }

  // ---- counts and bounds
  [[nodiscard]] std::size_t locks_held() const { return locks_held_; }
  [[nodiscard]] std::size_t waiters() const { return waiters_; }
  [[nodiscard]] bool MayWait(paxos::SessionId session, const LockState& lock) const;
  [[nodiscard]] std::size_t NoteBytesMaxFor(std::size_t bytes) const;
  [[nodiscard]] bool HasBytesFor(const LockRequest& request) const;
  [[nodiscard]] bool HasBytesFor(LockState::HoldAt hold, const std::string& note) const;
  [[nodiscard]] bool HasRoomForOne(paxos::SessionId session, std::size_t note_bytes) const;
  struct Room {
    std::size_t holds = 0;
    std::size_t bytes = 0;
  };
  [[nodiscard]] bool Has(const Room& room) const {
    return hold_count_ + holds_promised_ + room.holds <= options_.locks_max &&
           note_bytes_ + room.bytes <= NoteBytesMaxFor(room.bytes);
  }
  [[nodiscard]] bool MayOutliveSession(const LockRequest& request) const;
  [[nodiscard]] bool SessionHasRoomFor(const LockRequest& request) const;
  [[nodiscard]] bool TableHasRoomFor(const LockRequest& request) const;

 private:
  void Index(HoldRef ref);
  void Unindex(HoldRef ref);
  void Loosen(LockAt lock);
  void Tell(HoldRef ref, Change change, std::string_view data);

  const LockTableOptions& options_;
  const paxos::ApplyContext& now_;
  EventLog& events_;
  Token last_token_{};
  Token opening_token_{};
  LocksByName locks_;
  std::map<paxos::SessionId, WaitsOf> waits_;
  std::set<paxos::SessionId> revoked_;  // S19
  OriginSet origins_;
  WaitingContenders contenders_;

  // ---- derived from those
  // In no order: that would cost every grant a second search by name. An empty list stays until
  // its session ends.
  paxos::HashIndex<paxos::SessionId, std::vector<HoldRef>> holds_;
  std::map<Timer, HoldRef> timers_;
  std::map<std::pair<Token, std::string_view>, HoldRef> durable_;  // by grant and name
  // The waiters that have a durable owner, by that and by their commands.
  std::map<std::pair<std::string, paxos::CommandIndex>, const LockRequest*> heirs_;
  std::set<std::string> dirty_;
  PlaceholderLocks placeholders_;
  std::size_t hold_count_ = 0;
  std::size_t holds_promised_ = 0;  // that waiters will add
  std::size_t holds_lasting_ = 0;   // that are durable or have a min-hold
  std::size_t locks_held_ = 0;
  std::size_t note_bytes_ = 0;
  std::size_t waiters_ = 0;

  // ---- within one command
  std::set<std::string> left_by_;  // durable owners
  std::vector<paxos::SessionId> newly_revoked_;
  std::optional<Force> force_;
  Event event_;  // saves Record two allocations
};

}  // namespace lockservice::detail
