// The named holders (S36) of a LeaseSet: which lease each one has, and what their actions do.
// objects/holder.h says what those mean.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "lockservice/objects/leases/script_commit.h"
#include "lockservice/objects/locks/lock_set.h"
#include "lockservice/objects/operation.h"

namespace lockservice {

class LeaseSet;

namespace detail {

class HolderSet {
 public:
  HolderSet(const LockTableOptions& options, LeaseSet& leases, LockSet& locks)
      : options_(options), leases_(leases), locks_(locks) {}

  OperationReply Enter(const Tenant& tenant, const EnterHold& enter);
  OperationReply Leave(const Tenant& tenant, const LeaveHold& leave);
  // Says whether the hold may get this note, and makes it a named holder's if that has entries.
  bool Rename(const Tenant& tenant, const Holder& holder, const NewNote& change);
  // Before the locks hear of it. It withdraws the holder's wait.
  void OnLeaseEnd(LeaseId lease);

  // Its holder waits, or has not heard of its grant. No call is answered when it is granted.
  [[nodiscard]] bool IsQueued(LeaseId lease) const;
  // Those whose notes begin so, in the order of their notes.
  [[nodiscard]] std::vector<NamedHolder> Find(const Tenant& tenant, const std::string& lock,
                                              const std::string& note_prefix) const;

  // ---- snapshots. Load follows that of the leases, and returns what is wrong, or null.
  [[nodiscard]] bool empty() const { return holders_.empty() && leaves_.empty(); }
  void Save(paxos::BinaryWriter& writer) const;
  const char* Load(paxos::BinaryReader& reader);
  // S24: those of `from` whose leases were copied.
  void Copy(const HolderSet& from);

 private:
  // The tenant's door and user, the lock, the note and the owner id.
  using Key = std::tuple<Door, std::string, std::string, std::string, OwnerId>;
  struct Entry {
    LeaseId lease{};
    bool is_queued = false;
  };
  using Holders = std::map<Key, Entry>;

  // Null: there is none, or a break has left it nothing.
  Entry* Live(const Key& key);
  void Add(Key key, Entry entry);
  OperationReply EnterAgain(Entry& entry, const EnterHold& enter);
  OperationReply EnterPermits(const Tenant& tenant, const EnterHold& enter);
  [[nodiscard]] bool HasLockToItself(const Tenant& tenant, const std::string& lock) const;
  OperationReply Open(LeaseId id, const Tenant& tenant, const EnterHold& enter, const Claim& claim,
                      const std::string& note);
  [[nodiscard]] std::optional<LockState::HoldAt> HoldOf(const std::string& lock,
                                                        const LockOwner& owner, Mode mode) const;
  void Remember(std::uint64_t request, bool has_more);

  const LockTableOptions& options_;
  LeaseSet& leases_;
  LockSet& locks_;
  Holders holders_;
  std::deque<std::uint64_t> leaves_;  // LeaveHold::request, the oldest first
  // ---- only looked up
  std::map<std::uint64_t, bool> had_more_;  // after each of those
  std::map<LeaseId, Holders::iterator> by_lease_;
};

}  // namespace detail
}  // namespace lockservice
