// What locks, values and events mean (docs/locks/README.md), written a second time and
// differently: one list of all holds and one of all waits, searched from front to back. Nothing is
// indexed or counted, and no lock is remembered as one to be served. The judge runs it over G
// beside the real tables; where the two differ, one of them is wrong.
//
// locks.cc grants, durable.cc takes over, ends.cc ends holds, looks.cc searches the lists,
// transactions.cc has transactions, leases.cc and pasts.cc leases, and origins.cc origins. Events,
// keys, claims, edits and holders have classes of their own, in the headers of those names.
#pragma once

#include <chrono>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "lockservice/objects/one_of.h"
#include "lockservice/objects/operation.h"
#include "lockservice/objects/options.h"
#include "paxos/state_machine.h"
#include "sim/locks/spec/claims.h"
#include "sim/locks/spec/events.h"
#include "sim/locks/spec/holders.h"
#include "sim/locks/spec/keys.h"
#include "sim/locks/spec/listener.h"

namespace paxos::sim {

using LockLimits = lockservice::LockTableOptions;

bool GoTogether(lockservice::Mode a, lockservice::Mode b);
// `strong` excludes all that `weak` does.
bool IsAtLeast(lockservice::Mode strong, lockservice::Mode weak);
// With the ancestors (S28), sorted, each name once.
std::vector<lockservice::Claim> AllClaimsOf(const std::vector<lockservice::Claim>& claims);

class LockSpec {
 public:
  LockSpec(const LockLimits& limits, GrantListener& listener)
      : limits_(limits), listener_(listener) {}
  // Its parts refer to each other.
  LockSpec(const LockSpec&) = delete;
  LockSpec& operator=(const LockSpec&) = delete;

  using Change = lockservice::Change;
  using Claim = lockservice::Claim;
  using Denial = lockservice::Denial;
  using HoldState = lockservice::HoldState;
  using Lease = lockservice::LeaseFacts;
  using LeaseId = lockservice::LeaseId;
  using LockError = lockservice::LockError;
  using Key = lockservice::KeyRecord;
  using KeySpace = lockservice::KeySpace;
  using Mode = lockservice::Mode;
  using Token = lockservice::Token;
  using Reply = lockservice::OperationReply;
  struct Call {
    SessionId session{};
    std::uint64_t seq = 0;
    friend auto operator<=>(const Call&, const Call&) = default;
  };
  // A call that waited is answered.
  struct Answer {
    Call call{};
    Reply reply{};
  };

  // ---- one command: Begin, one of the four, TakeLate
  void Begin(const ApplyContext& context);
  // None: the call waits. A newer operation must be well-formed, as servers see to.
  std::optional<Reply> Apply(const Call& call, const lockservice::Operation& operation);
  void Cancel(const Call& call);
  // These sessions end together.
  void End(const std::vector<SessionId>& ended, Change how);
  void Tick();
  std::vector<Answer> TakeLate() { return std::exchange(late_, {}); }

  using Owner = std::pair<SessionId, lockservice::OwnerId>;
  struct Hold : lockservice::HoldView {
    Claim claim{};
    Call reserved_for{};
    bool waits = false;  // for its turn in a recipe
    [[nodiscard]] bool IsGranted() const;
    // None: it is left behind, or lingers.
    [[nodiscard]] std::optional<Owner> owner() const;
  };
  struct Wait {
    Call call{};
    lockservice::Take take{};
    bool is_acquire = false;
    ApplyContext came{};
    std::size_t at = 0;
    bool upgrades = false;
    // If a lease waits, `call` is its id and the command's index, and this is whom to answer.
    Call asker{};
    bool is_claim = false;  // of a key or a named holder; nobody is answered
    [[nodiscard]] bool is_of_lease() const { return asker != Call{}; }
    [[nodiscard]] Owner owner() const { return {call.session, take.owner}; }
    [[nodiscard]] const Claim& claim() const { return take.claims[at]; }
  };

  // ---- what it is like
  [[nodiscard]] const std::list<Hold>& holds() const { return holds_; }
  [[nodiscard]] const std::list<Wait>& waits() const { return waits_; }
  [[nodiscard]] std::vector<const Hold*> HoldsOn(const std::string& name) const;
  // By name, token and mode.
  [[nodiscard]] std::vector<const Hold*> HoldsOf(SessionId session) const;
  [[nodiscard]] std::vector<const Wait*> QueueOf(const std::string& name) const;
  // The holds that wait for their turn in a recipe, and how many wait in either way.
  [[nodiscard]] std::vector<const Hold*> ContendersOf(const std::string& name) const;
  [[nodiscard]] std::size_t CountWaiters(const std::string& name) const {
    return ContendersOf(name).size() + QueueOf(name).size();
  }
  [[nodiscard]] bool IsValid(const std::string& name, Token token) const {
    return Find(name, token) != nullptr && !Find(name, token)->waits;
  }
  [[nodiscard]] bool KnowsContenders() const { return now_.levels.machine >= 7; }  // U1
  [[nodiscard]] std::optional<lockservice::Holder> OldestOn(const std::string& name) const;
  [[nodiscard]] const Hold* Find(const std::string& name, Token token,
                                 std::optional<Mode> mode = {}) const;
  // The hold that a key is tied to, if the key's lease has it.
  [[nodiscard]] const Hold* HoldOf(const Key& key) const;
  [[nodiscard]] std::uint32_t LimitOf(const std::string& name) const;
  [[nodiscard]] std::vector<lockservice::CycleLink> CycleThrough(const Wait& start) const;
  [[nodiscard]] Token last_token() const { return last_token_; }
  // [S24] Tokens go on from the index of the command that opens the log. 0: none has.
  [[nodiscard]] Token opening() const { return opening_; }
  void Open(CommandIndex first) {
    last_token_ = opening_ = Token{first.value()};
    keys_.ForgetAll();
  }
  // The very first position stands for the opening, since nothing came before that.
  [[nodiscard]] lockservice::EventPosition PositionMeantBy(lockservice::EventPosition given) const {
    if (given != lockservice::EventPosition{} || opening_ == Token{}) return given;
    return lockservice::EndOf(CommandIndex{opening_.value() - 1});
  }
  [[nodiscard]] Token NewestOn(const std::string& name) const { return newest_.at(name); }
  // What it takes to end a session: its holds, waits and values.
  [[nodiscard]] std::size_t WeightOf(SessionId session) const;
  // Also after it has ended.
  [[nodiscard]] bool IsRevoked(SessionId session) const { return revoked_.contains(session); }
  // Its client may believe in what was taken from it (S19).
  [[nodiscard]] bool WasBrokenAtOnce(Token token) const { return seized_.contains(token); }
  // When the hold needs a Tick.
  [[nodiscard]] static std::optional<LogTime> DueOf(const Hold& hold);
  // Null: every waiter has a reason to wait, in a command that has served so many.
  [[nodiscard]] const Wait* NextToServe(std::size_t served = 0) const;

  [[nodiscard]] const std::map<LeaseId, Lease>& leases() const { return leases_; }
  // A later command has shortened it, or has ended it before its deadline (S32).
  [[nodiscard]] bool WasCutShortAfter(LeaseId lease, CommandIndex index) const {
    return cut_short_.contains(lease) && cut_short_.at(lease) > index;
  }
  [[nodiscard]] bool WasFreed(const std::string& name, Token token) const {
    return freed_.contains({name, token});
  }

  [[nodiscard]] bool WasRewritten(Token token) const { return rewritten_.contains(token); }
  [[nodiscard]] bool KnowsTakeovers() const { return now_.levels.machine >= 9; }  // U1
  [[nodiscard]] bool IsEased(LeaseId lease) const { return eased_.contains(lease); }
  // Only the Redis door may delete it.
  [[nodiscard]] bool IsCounter(const Key* key) const;
  // Adds what came with level 9 to the view of `name`.
  void AddPast(const std::string& name, lockservice::LeaseView& view) const;
  [[nodiscard]] std::uint32_t ResumesOf(LeaseId lease) const {
    return resumes_.contains(lease) ? resumes_.at(lease) : 0;
  }

  // Empty if none is kept.
  [[nodiscard]] lockservice::Origin OriginOf(SessionId session) const;

  [[nodiscard]] const KeySpec& keys() const { return keys_; }
  [[nodiscard]] const HolderSpec& holders() const { return holders_; }
  [[nodiscard]] lockservice::LockStanding StandingOf(const std::string& name) const;
  [[nodiscard]] const EventSpec& events() const { return events_; }
  [[nodiscard]] CommandIndex index() const { return now_.index; }
  [[nodiscard]] LogTime log_time() const { return now_.log_time; }

  // ---- all that an edit does with locks (edits.h). None of these serves a waiter.
  [[nodiscard]] Wait WaitFor(const Call& call, lockservice::Take take) const;
  enum class Prospect : std::uint8_t { kGranted, kWaits, kBusy, kFull };
  // What Ask would do with a key's claim. A claim never reenters.
  [[nodiscard]] Prospect ProspectOf(const Wait& claim) const;
  // None: it waits.
  std::optional<Reply> Ask(const Wait& wait);
  void Withdraw(Call call);
  // The hold keeps its token.
  void Move(const Hold* hold, LeaseId to);
  void Free(const Hold* hold);
  // The names whose last grant at the door of etcd or Consul has expired, the oldest first.
  std::vector<std::string>& expired_keys() { return expired_keys_; }
  // The names whose last grant at those doors was contested, the oldest first.
  std::vector<std::string>& excused_keys() { return excused_keys_; }
  // The hold keeps its old note if there is no room for the new one.
  void SetNote(const Hold* hold, const std::string& note);

 private:
  friend class HolderSpec;

  // ---- locks.cc, durable.cc and looks.cc
  [[nodiscard]] std::optional<Reply> WhyNot(const Wait& wait) const;
  [[nodiscard]] std::vector<const Hold*> OwnOn(const std::string& name, const Owner& owner) const;
  // Whoever owns the hold.
  [[nodiscard]] static bool KeepsOut(const Hold& hold, const Wait& wait, const Claim& claim);
  [[nodiscard]] bool Fits(const Wait& wait, const Claim& claim) const;
  // None: it passes. kBusy: it has to wait.
  [[nodiscard]] std::optional<Denial> Obstacle(const Wait& wait, const Claim& claim) const;
  // One hold for each claim, or none at all.
  [[nodiscard]] std::vector<const Hold*> ToReenter(const Wait& wait) const;
  [[nodiscard]] std::vector<const Hold*> ToTakeOver(const Wait& wait) const;
  // By token and name: what the durable owner has left and may take over by now.
  [[nodiscard]] std::map<Token, std::map<std::string, Claim>> LeftFor(const Wait& wait) const;
  [[nodiscard]] std::optional<Reply> BehindItself(const Wait& wait) const;
  [[nodiscard]] std::optional<Reply> WhyNoReentry(const Wait& wait) const;
  Reply Reenter(const Wait& wait);
  Reply TakeOver(const Wait& wait);
  std::optional<Reply> Step(Wait wait);
  void Reserve(Wait& wait);
  lockservice::Taken Grant(const Wait& wait, const std::vector<const Hold*>& holds);
  void CheckExclusion(const Hold& hold) const;
  void Serve();
  void ServeHeir(Call call);
  void Tell(const Wait& wait, const std::optional<Reply>& reply);
  void ResumeOwn(const std::string& name, const Owner& owner);
  [[nodiscard]] std::vector<const Wait*> WaitsOf(const Owner& owner) const;
  [[nodiscard]] lockservice::Denied Deny(Denial why, const std::string& name) const;
  // Those there are, and those that waiters will add.
  [[nodiscard]] std::size_t HoldsToCome() const;
  [[nodiscard]] std::size_t NoteBytesMaxFor(std::size_t bytes) const;
  [[nodiscard]] bool HasBytesFor(const Wait& wait) const;
  // Of all holds and waits, and of one more take.
  [[nodiscard]] std::size_t NoteBytes(const lockservice::Take& more = {}) const;
  void Record(const Hold& hold, Change change, const std::string& data = "");
  static Hold& Edit(const Hold* hold) { return const_cast<Hold&>(*hold); }

  // ---- recipes.cc
  enum class Turn : std::uint8_t { kWaits, kUnknown, kWorks };
  [[nodiscard]] Turn TurnOf(const Hold& hold) const;
  // The last step of a command.
  void Settle();

  // ---- ends.cc
  [[nodiscard]] std::optional<LockError> WhyNotHeld(SessionId session,
                                                    const lockservice::Give& give) const;
  Reply Do(SessionId session, const lockservice::Give& give);
  Reply Do(SessionId session, const lockservice::Confirm& confirm);
  [[nodiscard]] std::vector<const Hold*> HitBy(const lockservice::Break& breaking) const;
  Reply Do(const lockservice::Break& breaking);
  void Finish(const Hold* hold, Change how, const std::string& why = "");
  void EndKeysOf(SessionId session);
  void BreakOne(const Hold* hold, const lockservice::Break& breaking);

  // ---- transactions.cc
  Reply Do(const Call& call, const lockservice::Transact& transact);
  [[nodiscard]] std::optional<Reply> Failure(const lockservice::Condition& check) const;
  std::optional<Reply> WriteInto(KeySpec::Keys& after, SessionId session,
                                 const lockservice::Transact& transact) const;

  // ---- origins.cc
  std::optional<Reply> Do(const Call& call, const lockservice::Traced& traced);
  // What the event of the hold's end says. Empty: the call that is being applied uses no force.
  [[nodiscard]] std::string ForceAgainst(const Hold& hold) const;
  [[nodiscard]] bool NeedsOrigin(SessionId session) const;

  // ---- leases.cc
  using Tenant = lockservice::Tenant;
  using Ttl = std::chrono::milliseconds;
  std::optional<Reply> Do(const Call& call, const lockservice::LeaseCall& asked);
  std::optional<Reply> Act(const Call& call, const Tenant& tenant,
                           const lockservice::OpenLease& open);
  std::optional<Reply> Act(const Call& call, const Tenant& tenant,
                           const lockservice::RenewLease& renew);
  std::optional<Reply> Act(const Call& call, const Tenant& tenant,
                           const lockservice::CloseLease& close);
  std::optional<Reply> Act(const Call& call, const Tenant& tenant,
                           const lockservice::TakeInLease& in);
  std::optional<Reply> Act(const Call& call, const Tenant& tenant,
                           const lockservice::KeepHeld& keep,
                           std::optional<CommandIndex> as_of = {});
  std::optional<Reply> Act(const Call& call, const Tenant& tenant,
                           const lockservice::RetimeHeld& retime);
  std::optional<Reply> Act(const Call& call, const Tenant& tenant,
                           const lockservice::FreeHeld& free);
  std::optional<Reply> Act(const Call& call, const Tenant& tenant,
                           const lockservice::RewriteHeld& rewrite);
  std::optional<Reply> Act(const Call& call, const Tenant& tenant,
                           const lockservice::ContestLease& contest);
  std::optional<Reply> Act(const Call& call, const Tenant& tenant,
                           const lockservice::ResumeLease& resume);
  std::optional<Reply> Act(const Call& call, const Tenant& tenant,
                           const lockservice::EditKeys& edit);
  std::optional<Reply> Act(const Call& call, const Tenant& tenant,
                           const lockservice::detail::OpaqueAction& opaque);
  template <lockservice::detail::OneOf<lockservice::EnterHold, lockservice::LeaveHold,
                                       lockservice::DrawPermits, lockservice::ActTogether>
                OfHolders>
  std::optional<Reply> Act(const Call& call, const Tenant& tenant, const OfHolders& action) {
    return holders_.Act(call.session, tenant, action);
  }
  [[nodiscard]] LeaseId IdOfLease(std::size_t nth) const {
    return LeaseId{now_.index.value() + (nth << 47)};
  }
  [[nodiscard]] bool HasRoomForLeases(const Tenant& tenant,
                                      const std::vector<std::string>& labels) const;
  std::optional<Reply> Open(LeaseId id, const Call& call, const Tenant& tenant,
                            const lockservice::OpenLease& open);
  void BeginLease(const Lease& facts);
  std::optional<Reply> TakeFor(LeaseId lease, const Call& call, const lockservice::Take& take);
  Reply AfterWaitOf(LeaseId id, const Reply& reply);
  [[nodiscard]] std::optional<LockError> WhyNotFor(const Tenant& tenant, LeaseId id) const;
  [[nodiscard]] const Hold* Proved(const Tenant& tenant, const std::string& name,
                                   const lockservice::Proof& proof) const;
  Ttl Keep(Lease& lease, const lockservice::KeepHeld& keep, std::size_t holds,
           std::optional<CommandIndex> as_of);
  [[nodiscard]] bool KnowsRenewals() const { return now_.levels.machine >= 4; }  // U1
  [[nodiscard]] Duration Longer(Ttl ttl) const;
  Ttl Renew(Lease& lease, Ttl ttl);
  void SetDeadline(Lease& lease, LogTime deadline, LeaseChange why, Ttl ttl);
  void ExpireLeases();
  void EndBrokenLeases();
  void NoteRenewal(Lease& lease);
  void NoteNewNote(const Hold& hold, const std::string& note);
  [[nodiscard]] std::string ExcuseOf(LeaseId id) const;
  void MarkNamesOf(LeaseId id);
  void MarkIfBrokenAtOnce(const lockservice::Break& breaking);
  void WithdrawForLease(Call wait);
  void EndLeases(const std::vector<LeaseId>& ended, LeaseChange why);

  LockLimits limits_;
  GrantListener& listener_;
  ApplyContext now_{};
  std::list<Hold> holds_;  // in the order in which they came
  std::list<Wait> waits_;  // likewise, but upgraders first
  Token last_token_{};
  Token opening_{};
  std::map<std::string, Token> newest_;
  std::set<SessionId> revoked_;
  std::set<Token> seized_;
  std::map<LeaseId, Lease> leases_;
  std::map<LeaseId, CommandIndex> cut_short_;
  std::set<LeaseId> contested_;  // and not renewed since
  std::set<LeaseId> eased_;
  std::set<LeaseId> counters_;
  std::map<LeaseId, LogTime> asked_to_end_;  // by then
  std::set<std::pair<std::string, Token>> of_another_value_;
  std::vector<std::pair<std::string, LogTime>> refusals_;
  std::vector<std::string> expired_at_redis_;  // the oldest first
  std::set<std::pair<std::string, Token>> freed_;
  std::set<Token> rewritten_;
  std::vector<std::string> expired_keys_;
  std::vector<std::string> excused_keys_;
  std::uint64_t master_epoch_ = 0;
  std::map<SessionId, lockservice::Origin> origins_;  // also some that nothing needs any more
  const lockservice::Traced* forcing_ = nullptr;      // while a call is applied that may be force
  std::set<SessionId> traced_sessions_;               // that live
  std::map<LeaseId, std::uint32_t> resumes_;
  EventSpec events_{limits_, listener_, now_};
  KeySpec keys_{limits_, listener_, now_, last_token_, events_};
  ClaimSpec claims_{*this, keys_, listener_};
  HolderSpec holders_{*this};
  // ---- of this command
  std::size_t served_ = 0;
  std::set<std::string> left_by_;
  std::vector<Answer> late_;
};

}  // namespace paxos::sim
