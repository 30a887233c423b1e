// All leases of the table (S32). To the locks, a lease is a session: its id stands in their holders
// and waiters. This class keeps the deadlines, and knows which call each wait of a lease answers.
// What clients can do with them is in lease_actions.h.
//
// Calls must be valid.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "lockservice/objects/keys/claims.h"
#include "lockservice/objects/leases/expiry_marks.h"
#include "lockservice/objects/leases/holder_set.h"
#include "lockservice/objects/leases/refusals.h"
#include "lockservice/objects/leases/upkeep.h"
#include "lockservice/objects/locks/lock_set.h"
#include "lockservice/objects/value_store.h"

namespace lockservice {

namespace detail {
class JointAction;
class LeaseActions;
}  // namespace detail

class LeaseSet {
 public:
  // `now` is the command that is being applied. All must outlive the set.
  LeaseSet(const LockTableOptions& options, const paxos::ApplyContext& now, LockSet& locks,
           ValueStore& values)
      : LeaseSet(options, now, locks) {
    values_ = &values;
  }
  // Without values, RewriteHeld, EditKeys, EnterHold and DrawPermits are bad operations.
  LeaseSet(const LockTableOptions& options, const paxos::ApplyContext& now, LockSet& locks)
      : options_(options), now_(now), locks_(locks), marks_(options.expiry_marks_max) {}

  // None: it waits.
  std::optional<OperationReply> Apply(const paxos::CallContext& call, LeaseCall lease_call);
  // False: that call is not a wait of a lease.
  bool Withdraw(paxos::SessionId session, std::uint64_t seq);
  void WithdrawAll(paxos::SessionId session);
  // Before a break is applied. A grant that is broken at once leaves expiry marks.
  void BeforeBreak(const Break& breaking);
  // After it: the keys of such a grant end.
  void AfterBreak();
  // Ends the endless leases that this command has broken.
  void EndBroken();
  // Ends leases whose deadline has come, the earliest first, as many as one command may serve.
  void Expire();
  // The late replies of the locks, those to leases addressed to the calls that wait for them. It
  // also settles what has become of claims.
  [[nodiscard]] std::vector<paxos::LateReply> TakeLate();
  [[nodiscard]] bool has_late() const { return !late_.empty(); }

  // ---- reads
  [[nodiscard]] LeaseView Answer(const DescribeLease& describe) const;
  [[nodiscard]] bool IsAlive(LeaseId lease) const { return leases_.contains(lease); }
  [[nodiscard]] bool IsCounter(LeaseId lease) const {
    return pasts_.contains(lease) && pasts_.at(lease).is_counter;
  }
  [[nodiscard]] std::size_t size() const { return leases_.size(); }
  [[nodiscard]] const std::map<LeaseId, LeaseFacts>& all() const { return leases_; }
  [[nodiscard]] const detail::HolderSet& holders() const { return holders_; }
  [[nodiscard]] const detail::RedisMaster& redis_master() const { return redis_master_; }
  // The waits that the session has begun for leases.
  [[nodiscard]] std::size_t WeightOf(paxos::SessionId session) const;
  [[nodiscard]] std::optional<paxos::LogTime> next_due() const;
  // The longest that a client may still believe in a lease which is not endless.
  [[nodiscard]] std::chrono::milliseconds longest_ttl(paxos::LogTime log_time) const;

  // ---- snapshots. Load fills an empty set after the locks, and returns what is wrong, or null.
  void Save(paxos::BinaryWriter& writer) const;
  const char* Load(paxos::BinaryReader& reader);
  // What came with kRenewalsLevel: the rest of LeaseFacts, and the expiry marks. It follows Load.
  [[nodiscard]] bool HasRenewals() const;
  void SaveRenewals(paxos::BinaryWriter& writer) const;
  const char* LoadRenewals(paxos::BinaryReader& reader);
  // What came with kKeysLevel. It follows Load too.
  [[nodiscard]] bool NeedsKeysLevel() const;
  [[nodiscard]] bool has_resumes() const { return !resumes_.empty(); }
  void SaveResumes(paxos::BinaryWriter& writer) const { writer.Write(resumes_); }
  const char* LoadResumes(paxos::BinaryReader& reader);
  // What came with kHoldersLevel. It follows Load too.
  [[nodiscard]] bool NeedsHoldersLevel() const;
  const char* LoadHolders(paxos::BinaryReader& reader) { return holders_.Load(reader); }
  // What came with kContendersLevel: the expiry marks of keys, and the master for Redis clients.
  [[nodiscard]] bool HasMarksOrMaster() const {
    return !key_marks_.expired.empty() || redis_master_.epoch > 0;
  }
  void SaveMarksAndMaster(paxos::BinaryWriter& writer) const {
    writer.Write(redis_master_);
    key_marks_.expired.Save(writer);
  }
  const char* LoadMarksAndMaster(paxos::BinaryReader& reader) {
    reader.Read(redis_master_);
    return key_marks_.expired.Load(reader);
  }
  // What came with kExcusesLevel.
  [[nodiscard]] detail::ExpiryMarks& excused_keys() { return key_marks_.excused; }
  // What came with kTakeoversLevel. It follows Load too.
  [[nodiscard]] bool HasPasts() const { return !pasts_.empty() || !refusals_.empty(); }
  void SavePasts(paxos::BinaryWriter& writer) const;
  const char* LoadPasts(paxos::BinaryReader& reader);
  // S24: the endless leases of `from`, with their keys, and their holds under new tokens. It
  // follows ValueStore::CopyDurable.
  void CopyEndless(const LeaseSet& from);

 private:
  friend class detail::HolderSet;
  friend class detail::JointAction;
  friend class detail::LeaseActions;

  // A call, or a lease and the index of the command that began its wait.
  using WaitKey = std::pair<paxos::SessionId, std::uint64_t>;

  // What has happened to a lease of the Redis door. Most have no such record.
  struct Past {
    bool is_shortened = false;          // to its present deadline
    bool is_eased = false;              // as in LeaseView
    std::set<std::string> rewritten{};  // likewise
    bool is_counter = false;            // see ScriptCommit::counters
    friend PAXOS_SERIALIZE(Past, is_shortened, is_eased, rewritten, is_counter);
  };

  // ---- how leases begin and go on
  [[nodiscard]] LeaseId NewId(std::size_t nth) const {
    return NthLease(LeaseId{now_.index.value()}, nth);
  }
  [[nodiscard]] bool HasRoomFor(const Tenant& tenant, const std::string& label) const;
  [[nodiscard]] bool HasRoomForLeases(const Tenant& tenant, std::size_t more) const;
  void Begin(LeaseFacts&& facts);
  void TakeOverMarks(LeaseFacts& lease);
  void Prolong(LeaseFacts& lease, std::chrono::milliseconds ttl);

  // ---- how leases and their waits end
  LeaseFacts& Add(LeaseFacts&& lease);
  [[nodiscard]] bool OnlyTimesACompanion(LeaseId id) const;
  [[nodiscard]] bool UsesMarks(const LeaseFacts& lease) const;
  [[nodiscard]] bool KeepsPastOf(const LeaseFacts& lease) const;
  [[nodiscard]] std::string_view ExcuseOf(const LeaseFacts& lease) const;
  void LeaveMarks(const LeaseFacts& lease);
  void NoteRewrite(const LeaseFacts& lease, const std::string& name);
  void NoteRenewal(LeaseFacts& lease);
  void MakeEndless(LeaseFacts& lease);
  void SetDeadline(LeaseFacts& lease, paxos::LogTime deadline);
  [[nodiscard]] paxos::LogTime DeadlineAfter(std::chrono::milliseconds ttl) const;
  void AddWait(const WaitKey& wait, const WaitKey& call);
  WaitKey RemoveWait(WaitKey wait);
  void Readdress();
  OperationReply AfterWait(LeaseId id, detail::TakeOutcome outcome);
  void End(const std::vector<LeaseId>& ended, Change how);
  void Remove(LeaseId id, Change how);
  [[nodiscard]] detail::Claims claims() const { return {values_->keys(), locks_}; }

  const LockTableOptions& options_;
  const paxos::ApplyContext& now_;
  LockSet& locks_;
  ValueStore* values_ = nullptr;
  std::map<LeaseId, LeaseFacts> leases_;
  std::map<WaitKey, WaitKey> call_of_wait_;
  detail::ExpiryMarks marks_;
  detail::KeyMarks key_marks_{options_.expiry_marks_max};
  detail::RedisMaster redis_master_{};
  detail::HolderSet holders_{options_, *this, locks_};
  std::set<LeaseId> contested_;               // since their last renewal
  std::map<LeaseId, std::uint32_t> resumes_;  // of those that have had any
  std::map<LeaseId, Past> pasts_;
  detail::Refusals refusals_;

  // ---- derived from those
  std::map<paxos::SessionId, std::map<std::uint64_t, WaitKey>> waits_of_session_;  // by seq
  std::set<std::pair<paxos::LogTime, LeaseId>> by_deadline_;
  std::size_t text_bytes_ = 0;  // of users and labels
  std::map<Tenant, std::size_t> count_of_tenant_;

  // ---- within one command
  std::vector<paxos::LateReply> late_;
  std::set<LeaseId> broken_at_once_;
};

}  // namespace lockservice
