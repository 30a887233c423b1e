// All locks of the table. Its functions stand in these files:
//
//   grant.cc      the grant rule: who gets a lock, who waits, and who is served next
//   release.cc    how holds end: by a release, with their session, by a break, by time
//   durable.cc    confirming a durable hold, leaving it behind, and taking it over
//   deadlock.cc   the search for a cycle of waits
//   lock_set.cc   adding and removing holds and waiters, with the indexes and bounds
//   reads.cc, snapshot.cc
//
// Operations must be valid and their claims flattened. Each command ends with Serve. A lock without
// holds and waiters is forgotten; the tokens go on (S04).
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <variant>
#include <vector>

#include "lockservice/objects/event_log.h"
#include "lockservice/objects/locks/lock_state.h"
#include "lockservice/objects/locks/origin_set.h"
#include "lockservice/objects/query.h"
#include "paxos/hash_index.h"
#include "paxos/session/state_machine.h"

namespace lockservice {

class LockSet {
 public:
  // `now` is the command that is being applied. All must outlive the set.
  LockSet(const LockTableOptions& options, const paxos::ApplyContext& now, EventLog& events)
      : options_(options), now_(now), events_(events), origins_(options.origin_bytes_max) {}

  // The short way for most of all requests. None: it is not that simple, and `acquire` is as it
  // was.
  std::optional<Granted> GrantIfFree(paxos::SessionId session, lockservice::Acquire& acquire);
  // None: it waits.
  std::optional<OperationReply> Acquire(LockRequest request);
  // What Acquire would refuse the request with at once. A try that is not refused is granted.
  [[nodiscard]] std::optional<OperationReply> Refusal(const LockRequest& request) const;
  void Withdraw(paxos::SessionId session, std::uint64_t seq);
  void WithdrawAll(paxos::SessionId session);

  OperationReply Apply(paxos::SessionId session, const Release& release);
  OperationReply Apply(paxos::SessionId session, const Give& give);
  OperationReply Apply(paxos::SessionId session, const Confirm& confirm);
  OperationReply Apply(const Break& breaking);
  // These two release granted holds that have a session, however often they were entered.
  void Free(const std::string& name, LockState::HoldAt hold);
  void FreeGrant(paxos::SessionId session, Token token);
  // The hold must stand alone, and there must be bytes for the note.
  void Rewrite(const std::string& name, LockState::HoldAt hold, OwnerId owner, std::string note);
  // `how` is kReleased or kExpired. The session's waits were withdrawn before.
  void EndSession(paxos::SessionId session, Change how);
  // Ends lock-delays and min-holds, and breaks holds at their max-hold.
  void FireTimers();

  // Lets waiters go on. What they are answered stays here until TakeLate.
  void Serve();
  [[nodiscard]] std::vector<paxos::LateReply> TakeLate() { return std::exchange(late_, {}); }
  // False for most commands: Serve, TakeLate and TakeRevoked would do and give nothing.
  [[nodiscard]] bool HasMoreToDo() const {
    return !dirty_.empty() || !put_off_.empty() || !left_by_.empty() || !late_.empty() ||
           !newly_revoked_.empty();
  }
  // The sessions that were revoked since the last call, in that order.
  [[nodiscard]] std::vector<paxos::SessionId> TakeRevoked() {
    return std::exchange(newly_revoked_, {});
  }

  // The set forgets them as sessions end and holds go. It neither adds nor saves them.
  [[nodiscard]] detail::OriginSet& origins() { return origins_; }

  // ---- reads
  [[nodiscard]] std::vector<std::string> NamesHeldBy(paxos::SessionId session) const;  // sorted
  [[nodiscard]] TokenStanding Answer(const Check& check) const;
  [[nodiscard]] LockView Answer(const GetLock& get) const;
  [[nodiscard]] LockViews Answer(const ListLocks& list) const;
  [[nodiscard]] LockModes Answer(const ListModes& list) const;
  [[nodiscard]] QueueView Answer(const GetQueue& get) const;
  [[nodiscard]] SessionView Answer(const GetSession& get) const;
  [[nodiscard]] Totals Answer(const GetTotals& get) const;
  [[nodiscard]] LockDetail Answer(const DescribeLock& describe) const;
  [[nodiscard]] std::vector<LockView> Held() const;
  [[nodiscard]] std::optional<paxos::LogTime> OldestWait() const;
  // An empty one if there is no such lock.
  [[nodiscard]] const LockState& Look(const std::string& name) const;
  [[nodiscard]] Denied Deny(Denial why, const std::string& name) const;
  [[nodiscard]] std::size_t WeightOf(paxos::SessionId session) const;
  // Of a granted hold that has a session: it is in X, it is the only hold of its name and of its
  // grant, and its session waits for nothing. So nothing depends on its owner id.
  [[nodiscard]] bool StandsAlone(const std::string& name, LockState::HoldAt hold) const;
  // For `note` in place of the hold's own.
  [[nodiscard]] bool HasBytesFor(LockState::HoldAt hold, const std::string& note) const;
  [[nodiscard]] bool IsWaiting(paxos::SessionId session, std::uint64_t seq) const {
    return WaitsOfSession(session).contains(seq);
  }
  [[nodiscard]] bool IsRevoked(paxos::SessionId session) const {
    return revoked_.contains(session);
  }
  // Locks with holds or waiters, but without a holder. A list passes over them.
  [[nodiscard]] std::size_t unlisted() const { return locks_.size() - locks_held_; }
  // When FireTimers or Serve has something to do.
  [[nodiscard]] std::optional<paxos::LogTime> next_due() const;
  [[nodiscard]] Token last_token() const { return last_token_; }

  // ---- snapshots. The Loads fill an empty set, and return what is wrong, or null.
  void Save(paxos::BinaryWriter& writer) const;
  const char* Load(paxos::BinaryReader& reader);
  // In the layout below kObjectsLevel.
  void SaveExclusive(paxos::BinaryWriter& writer) const;
  const char* LoadExclusive(paxos::BinaryReader& reader);
  // S24
  void GoOnFrom(Token last);
  void CopyDurable(const LockSet& from);
  void CopyHolds(const LockSet& from, paxos::SessionId session);

 private:
  using Locks = std::map<std::string, LockState>;
  using LockAt = Locks::iterator;
  struct HoldRef {
    LockAt lock{};
    LockState::HoldAt hold{};
    [[nodiscard]] LockHold& Edit() const { return lock->second.Edit(hold); }
  };
  using WaitsOf = std::map<std::uint64_t, LockRequest>;  // by seq
  using Timer = std::tuple<paxos::LogTime, std::string_view, Token, Mode>;

  // ---- grant.cc
  std::optional<OperationReply> Admit(LockRequest request);
  [[nodiscard]] std::optional<Token> ReentryOf(const LockRequest& request) const;
  [[nodiscard]] std::optional<OperationReply> RefusalOfReentry(const LockRequest& request,
                                                               Token token) const;
  [[nodiscard]] std::optional<OperationReply> RefusalOfNew(const LockRequest& request) const;
  OperationReply Reenter(const LockRequest& request, Token token);
  HoldRef AddWeaker(HoldRef cover, Mode mode);
  std::optional<OperationReply> Step(LockRequest request);
  std::optional<OperationReply> Pass(LockAt lock, LockRequest request);
  std::optional<OperationReply> Wait(LockAt lock, LockRequest request);
  Taken Grant(LockAt last, const LockRequest& request);
  Holder NewHolder(const LockOwner& owner, std::string note);
  void Regrant(HoldRef ref, const Holder& holder, HoldState state, const Terms& terms);
  void NoteGranted(HoldRef ref, Taken& taken);
  void ServeFirst(LockAt lock);
  void ResumeOwnWaits(const std::string& name, const LockOwner& owner);
  template <class GoOn>
  void Resume(paxos::SessionId session, std::uint64_t seq, GoOn go_on);

  // ---- release.cc
  std::variant<LockError, HoldRef> FindHold(const LockOwner& owner, const std::string& name,
                                            Mode mode, Token token);
  std::variant<LockError, std::vector<HoldRef>> FindHolds(const LockOwner& owner,
                                                          const std::vector<Claim>& claims,
                                                          Token token);
  void End(HoldRef ref, Change how);
  [[nodiscard]] std::vector<HoldRef> WholeGrantsOf(const std::vector<HoldRef>& holds) const;
  void BreakHold(HoldRef ref, const Break& breaking);
  void Clear(HoldRef ref);

  // ---- durable.cc
  void Leave(HoldRef ref, Change how);
  void EndDelayOfLeft(HoldRef ref);
  [[nodiscard]] std::vector<HoldRef> DurableGrant(Token token) const;
  [[nodiscard]] std::vector<Claim> LeftClaims(Token token) const;
  [[nodiscard]] std::optional<Token> InheritanceOf(const LockRequest& request) const;
  [[nodiscard]] std::optional<std::string> DifferenceToLeft(const LockRequest& request) const;
  Taken TakeOver(const LockRequest& request, Token left);
  void ServeHeirs();
  void ServeHeir(const LockRequest& waiter);

  // ---- deadlock.cc. Empty: there is none. `steps` is set to how many the search took.
  [[nodiscard]] std::vector<CycleLink> FindCycle(const LockRequest& start,
                                                 std::size_t& steps) const;
  [[nodiscard]] bool MayBeWaitedFor(const LockOwner& owner) const;
  [[nodiscard]] std::vector<const LockRequest*> WaitedForBy(const LockRequest& request,
                                                            std::size_t& steps) const;

  // ---- lock_set.cc
  HoldRef Add(LockAt lock, LockHold hold);
  void Remove(HoldRef ref);
  void SetState(HoldRef ref, HoldState state, paxos::LogTime until = {});
  void Index(HoldRef ref);
  void Unindex(HoldRef ref);
  static std::optional<Timer> TimerOf(HoldRef ref);
  void Record(HoldRef ref, Change change, std::string_view data = {});
  [[nodiscard]] std::vector<HoldRef> HoldsByName(paxos::SessionId session) const;
  const LockRequest& Enqueue(LockAt lock, LockRequest request);
  LockRequest Dequeue(paxos::SessionId session, std::uint64_t seq);
  HoldRef ReservationOf(const LockRequest& request, std::size_t claim);
  void Unreserve(const LockRequest& request);
  void Loosen(LockAt lock);
  [[nodiscard]] const WaitsOf& WaitsOfSession(paxos::SessionId session) const;
  [[nodiscard]] std::size_t HoldCountOf(paxos::SessionId session) const;
  [[nodiscard]] bool MayWait(paxos::SessionId session, const LockState& lock) const;
  [[nodiscard]] bool HasBytesFor(const LockRequest& request) const;
  [[nodiscard]] bool HasRoomForOne(paxos::SessionId session, std::size_t note_bytes) const;
  [[nodiscard]] bool MayOutliveSession(const LockRequest& request) const;
  [[nodiscard]] bool SessionHasRoomFor(const LockRequest& request) const;
  [[nodiscard]] bool TableHasRoomFor(const LockRequest& request) const;

  // ---- reads.cc
  template <class Predicate>
  [[nodiscard]] LockViews List(const ListLocks& list, Predicate is_listed) const;

  // ---- snapshot.cc
  const char* LoadLock(paxos::BinaryReader& reader);
  const char* LoadHold(LockAt lock, LockHold hold);
  const char* LoadWaiter(LockAt lock, LockRequest request);
  const char* LoadExclusiveLock(paxos::BinaryReader& reader);
  [[nodiscard]] bool IsNextName(const std::string& name) const;

  const LockTableOptions& options_;
  const paxos::ApplyContext& now_;
  EventLog& events_;
  Token last_token_{};
  Locks locks_;
  std::map<paxos::SessionId, WaitsOf> waits_;
  std::set<paxos::SessionId> revoked_;  // S19
  detail::OriginSet origins_;

  // ---- derived from those
  // In no order: that would cost every grant a second search by name. An empty list stays until
  // its session ends.
  paxos::HashIndex<paxos::SessionId, std::vector<HoldRef>> holds_;
  std::map<Timer, HoldRef> timers_;
  std::map<std::pair<Token, std::string_view>, HoldRef> durable_;  // by grant and name
  // The waiters that have a durable owner, by that and by their commands.
  std::map<std::pair<std::string, paxos::CommandIndex>, const LockRequest*> heirs_;
  // Every lock whose first waiter fits is in one of these two.
  std::set<std::string> dirty_;
  std::set<std::string> put_off_;  // until the next command
  std::size_t hold_count_ = 0;
  std::size_t holds_promised_ = 0;  // that waiters will add
  std::size_t holds_lasting_ = 0;   // that are durable or have a min-hold
  std::size_t locks_held_ = 0;
  std::size_t note_bytes_ = 0;
  std::size_t waiters_ = 0;

  // ---- within one command
  std::set<std::string> left_by_;  // durable owners
  std::vector<paxos::LateReply> late_;
  std::vector<paxos::SessionId> newly_revoked_;
  paxos::CommandIndex serving_{};
  std::size_t served_ = 0;
  Event event_;  // saves Record two allocations
};

}  // namespace lockservice
