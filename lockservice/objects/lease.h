// Leases (S32): what holds locks for clients that cannot keep a session, such as those of Redis,
// etcd and HTTP. A lease owns holds as a session does, and ends by log time unless it is renewed.
// It has no calls of its own: any session may act on it, for the lease's tenant. So a lock does not
// depend on the server through which it was taken.
//
// A lease that was opened or renewed by a call is surely alive until the call was first sent, plus
// Leased::ttl (1 - rho), unless another call shortens or ends it.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "lockservice/objects/edit.h"
#include "lockservice/objects/holder.h"
#include "lockservice/objects/levels.h"
#include "lockservice/objects/lock.h"

namespace lockservice {

// The index of the command that opened it, and so never the id of a session. Holders, waiters and
// events show it as their session.
using LeaseId = paxos::SessionId;

// A command opens up to kClaimsMax leases. No log gets as long as the ids of the further ones.
constexpr LeaseId NthLease(LeaseId first, std::size_t nth) {
  return LeaseId{first.value() + (std::uint64_t{nth} << 47)};
}
// `first_token` is the cluster's, from which its commands are numbered too. An id that the cluster
// cannot have given out stays as it is.
constexpr LeaseId FirstOfItsCommand(LeaseId lease, Token first_token) {
  const std::uint64_t first = first_token.value();
  if (first != 0 && lease.value() - first >= NthLease({}, kClaimsMax).value()) return lease;
  return LeaseId{first + (lease.value() - first) % NthLease({}, 1).value()};
}

inline constexpr std::chrono::milliseconds kEndless{0};  // as a TTL (time to live)
inline constexpr std::chrono::days kLeaseTtlMax{366};
inline constexpr std::size_t kUserBytesMax = 128;
inline constexpr std::size_t kLabelBytesMax = 1024;

// The TTL after a wait, at most: whoever waited may have gone. A renewal brings the whole TTL.
inline constexpr std::chrono::milliseconds kTtlAfterWaitMax{10'000};

// The protocol by which a client came. The last one needs kKeysLevel.
enum class Door : std::uint8_t { kNative, kRedis, kHttp, kEtcd, kConsul, kZooKeeper };
constexpr bool IsKnown(Door door) { return door <= Door::kZooKeeper; }
const char* Name(Door door);
inline std::string ShortText(Door door) { return Name(door); }

// Whose a lease is. Notes and tokens are public, so only an equal tenant may act on it.
struct Tenant {
  Door door = Door::kNative;
  std::string user{};  // empty: anonymous
  friend bool operator==(const Tenant&, const Tenant&) = default;
  friend auto operator<=>(const Tenant&, const Tenant&) = default;
  friend PAXOS_SERIALIZE(Tenant, door, user);
};

// Which hold of a name is meant: the one with `token`, or without a token the one in X. Each other
// field that is set must match too.
struct Proof {
  Token token{};
  std::optional<std::string> note{};
  LeaseId lease{};
  friend bool operator==(const Proof&, const Proof&) = default;
  friend PAXOS_SERIALIZE(Proof, token, note, lease);
};

// ---- actions. Each gets Leased, or what its comment says; the others change nothing.
//
// A lease that has ended is LockError::kNotHeld, and one of another tenant kNotOwner. After a break
// of one of its holds (S19) a lease counts as ended for all actions but CloseLease and FreeHeld. It
// ends at its deadline then, or at once if it is endless. A Take has no durable owner.

// With a `take`, the lease is for that one grant: it is opened only if the take is granted or
// waits, and ends when its last hold is freed. The answer may then be Denied or a LockError, as to
// a Take. While the take waits, the lease has no deadline, and ends if the call is cancelled or its
// session ends. LockError::kTooManyLocks also says that there are too many leases.
struct OpenLease {
  static constexpr const char* kName = "OpenLease";
  std::chrono::milliseconds ttl = kEndless;
  std::string label{};  // for the door's own use
  std::optional<Take> take{};
  friend bool operator==(const OpenLease&, const OpenLease&) = default;
  friend PAXOS_SERIALIZE(OpenLease, ttl, label, take);
};

// Its TTL begins anew, unless more is left. One whose take still waits is kNotHeld, here and in the
// next two.
struct RenewLease {
  static constexpr const char* kName = "RenewLease";
  LeaseId lease{};
  friend bool operator==(const RenewLease&, const RenewLease&) = default;
  friend PAXOS_SERIALIZE(RenewLease, lease);
};

// Ends its waits and its keys, and releases its holds.
struct CloseLease {
  static constexpr const char* kName = "CloseLease";
  LeaseId lease{};
  friend bool operator==(const CloseLease&, const CloseLease&) = default;
  friend PAXOS_SERIALIZE(CloseLease, lease);
};

// As a Take of a session, but it renews nothing, and a try never re-enters: if its owner has a hold
// on one of the names, that is Denial::kBusy. A wait is withdrawn if the call is cancelled or its
// session ends, and gets kNotHeld if the lease ends. A lease for one grant gives kNotOwner.
struct TakeInLease {
  static constexpr const char* kName = "TakeInLease";
  LeaseId lease{};
  Take take{};
  friend bool operator==(const TakeInLease&, const TakeInLease&) = default;
  friend PAXOS_SERIALIZE(TakeInLease, lease, take);
};

// Renews the leases that hold `names`, if the proof fits every name; otherwise it gets kNotHeld. A
// new `ttl` replaces the lease's own, and so can bring its deadline forward. It only moves the
// deadline on if it `adds`, or if the proof has no token and the lease has other holds or waits.
// From kTakeoversLevel on, a Redis lease that runs out at such an earlier deadline leaves no expiry
// marks, since its holder has asked for that end.
struct KeepHeld {
  static constexpr const char* kName = "KeepHeld";
  std::vector<std::string> names{};  // 1 to kClaimsMax
  Proof proof{};
  std::optional<std::chrono::milliseconds> ttl{};  // none: the lease's own; kEndless: RetimeHeld
  bool adds = false;  // to what is left, up to kLeaseTtlMax; an endless lease gives kNotHeld
  // The deadline that the caller saw, or 0 if it saw none. With it, a lease whose deadline is
  // another one by now is not shortened. A renewal can leave the deadline as it was, so a call that
  // must not undo any later renewal is a RetimeHeld.
  std::optional<paxos::LogTime> seen{};
  friend bool operator==(const KeepHeld&, const KeepHeld&) = default;
  friend PAXOS_SERIALIZE(KeepHeld, names, proof, ttl, adds, seen);
};

// Releases those of `names` that the proof fits, one after the other and however often they were
// entered. A proof with a token releases the whole grant. Gets Leased with only `count` set.
struct FreeHeld {
  static constexpr const char* kName = "FreeHeld";
  std::vector<std::string> names{};  // 1 to kClaimsMax
  Proof proof{};
  friend bool operator==(const FreeHeld&, const FreeHeld&) = default;
  friend PAXOS_SERIALIZE(FreeHeld, names, proof);
};

// A KeepHeld that does not shorten a lease which was renewed after the command `as_of`: a call that
// was delayed must not undo a later renewal. It needs kRenewalsLevel.
// With a `ttl` of kEndless it removes the TTL, or gets kNotHeld after such a renewal.
struct RetimeHeld {
  static constexpr const char* kName = "RetimeHeld";
  KeepHeld keep{};
  paxos::CommandIndex as_of{};  // the index of a read that showed LeaseFacts::renewed
  friend bool operator==(const RetimeHeld&, const RetimeHeld&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, RetimeHeld& r, unsigned version) {
    serialize(ar, r.keep, version);
    ar& paxos::Named("as_of", r.as_of);
  }
};

// What becomes of the hold and the value of a RewriteHeld.
enum class Sequel : std::uint8_t {
  kValueStays,
  kValueEndsWithLease,
  kHoldIsReleased,  // and the value stays
};
constexpr bool IsKnown(Sequel sequel) { return sequel <= Sequel::kHoldIsReleased; }
const char* Name(Sequel sequel);
inline std::string ShortText(Sequel sequel) { return Name(sequel); }

// Replaces the note and the owner id of a hold, and writes the note as the value of the same name
// (SavedNote), which can outlast the hold. Watches see a Change::kPut. The token stays, and the
// lease is not renewed. It needs kRenewalsLevel, and gets Leased with only `lease` set, or:
//   kNotHeld                 no lease of the tenant holds the name with this token
//   Denial::kHeldOtherwise   the hold is not in X, its name or its grant has another hold, or its
//                            lease waits. A new owner id would change who excludes whom.
//   Denial::kVersionDiffers  the name has a value that a transaction has written
//   Denial::kFull            there is no room for the note or the value
struct RewriteHeld {
  static constexpr const char* kName = "RewriteHeld";
  std::string name{};
  Token token{};
  OwnerId owner{};
  std::string note{};
  Sequel sequel = Sequel::kValueStays;
  friend bool operator==(const RewriteHeld&, const RewriteHeld&) = default;
  friend PAXOS_SERIALIZE(RewriteHeld, name, token, owner, note, sequel);
};

// Records that a door has refused to free a hold of the lease. The refused client was
// probably its holder, who will not come late. So the lease leaves no expiry marks, unless it is
// renewed after this. It renews nothing, needs kRenewalsLevel, and gets Leased with only `lease`.
struct ContestLease {
  static constexpr const char* kName = "ContestLease";
  LeaseId lease{};
  friend bool operator==(const ContestLease&, const ContestLease&) = default;
  friend PAXOS_SERIALIZE(ContestLease, lease);
};

// Records that the lease's client has come back on a new connection. Leased::count says how often
// that has happened, and edits that name a lower count do nothing (EditKeys::writer). It renews
// nothing, since the client has not logged in yet, and needs kKeysLevel.
struct ResumeLease {
  static constexpr const char* kName = "ResumeLease";
  LeaseId lease{};
  friend bool operator==(const ResumeLease&, const ResumeLease&) = default;
  friend PAXOS_SERIALIZE(ResumeLease, lease);
};

// As much of a lock as decides what the steps of an ActTogether do. See StandingOf.
struct LockStanding {
  std::string name{};
  Token token{};                  // of its oldest holder
  paxos::CommandIndex renewed{};  // of that holder's lease
  bool is_broken = false;
  bool is_free = true;
  bool is_awaited = false;
  friend bool operator==(const LockStanding&, const LockStanding&) = default;
  friend PAXOS_SERIALIZE(LockStanding, name, token, renewed, is_broken, is_free, is_awaited);
};

// Several actions in one command (S37), for a caller that has seen what they will do. If a lock
// does not stand as expected, it gets Denial::kVersionDiffers. Otherwise the steps are carried out
// until one gets no Leased, as when the table is full, and it gets Leased:
//   count  the steps that were carried out
//   lease  that of the first OpenLease; NthLease gives the others
//   ttl    the least one that an OpenLease or a RenewLease has begun
// It needs kHoldersLevel. Its takes are tries. From kContendersLevel on, it does nothing and gets
// LockError::kTooManyLocks unless there is room for all that it opens.
struct ActTogether {
  static constexpr const char* kName = "ActTogether";
  using Step = std::variant<OpenLease, RenewLease, RetimeHeld, FreeHeld>;
  std::vector<LockStanding> expected{};
  std::vector<Step> steps{};
  friend bool operator==(const ActTogether&, const ActTogether&) = default;
  friend PAXOS_SERIALIZE(ActTogether, expected, steps);
};

namespace detail {
// Further actions travel in its bytes (leases/upkeep.h).
struct OpaqueAction {
  static constexpr const char* kName = "Opaque";
  std::string bytes{};
  friend bool operator==(const OpaqueAction&, const OpaqueAction&) = default;
  friend PAXOS_SERIALIZE(OpaqueAction, bytes);
};
}  // namespace detail

using LeaseAction =
    std::variant<OpenLease, RenewLease, CloseLease, TakeInLease, KeepHeld, FreeHeld, RetimeHeld,
                 RewriteHeld, ContestLease, EditKeys, ResumeLease, EnterHold, LeaveHold,
                 DrawPermits, ActTogether, detail::OpaqueAction>;

// The operation.
struct LeaseCall {
  static constexpr const char* kName = "LeaseCall";
  Tenant tenant{};
  LeaseAction action{};
  friend bool operator==(const LeaseCall&, const LeaseCall&) = default;
  friend PAXOS_SERIALIZE(LeaseCall, tenant, action);
};

struct Leased {
  static constexpr const char* kName = "Leased";
  LeaseId lease{};  // of KeepHeld: that of the first name, as is `ttl`
  // The TTL that this command began. kEndless also if it began none, as TakeInLease does.
  std::chrono::milliseconds ttl{};
  std::optional<Taken> taken{};
  std::uint32_t count = 0;  // of KeepHeld and FreeHeld: the names that were kept or freed
  friend bool operator==(const Leased&, const Leased&) = default;
  friend PAXOS_SERIALIZE(Leased, lease, ttl, taken, count);
};

// ---- reading

// About the lease that has the oldest hold of `name`; without a name, about `lease`. Answered by a
// LeaseView.
struct DescribeLease {
  static constexpr const char* kName = "DescribeLease";
  std::string name{};
  LeaseId lease{};
  friend bool operator==(const DescribeLease&, const DescribeLease&) = default;
  friend PAXOS_SERIALIZE(DescribeLease, name, lease);
};

struct LeaseFacts {
  LeaseId id{};
  Tenant tenant{};
  std::chrono::milliseconds ttl{};
  std::string label{};
  // A Tick at or behind this time ends it: its last renewal + TTL (1 + rho). None: it is endless,
  // or its take waits.
  std::optional<paxos::LogTime> deadline{};
  bool is_for_one_grant = false;
  // ---- These two stay as they are below kRenewalsLevel, and older servers do not say them.
  paxos::CommandIndex renewed{};  // the last command that began its TTL, also an endless one
  // It was opened with a grant at the Redis door, and the grant before it there has left no expiry
  // mark on any of its names. So no late client is expected to take this lock for its own.
  bool is_undisputed = false;
  friend bool operator==(const LeaseFacts&, const LeaseFacts&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, LeaseFacts& l, unsigned version) {
    ar& paxos::Named("id", l.id) & paxos::Named("tenant", l.tenant) & paxos::Named("ttl", l.ttl) &
        paxos::Named("label", l.label) & paxos::Named("deadline", l.deadline) &
        paxos::Named("is_for_one_grant", l.is_for_one_grant);
    // Snapshots have the plain format version, and keep these apart (LeaseSet). Clients get them.
    if (version > paxos::kFormatVersion)
      ar& paxos::Named("renewed", l.renewed) & paxos::Named("is_undisputed", l.is_undisputed);
  }
};

// A value that a RewriteHeld or a script (token 0) has written, and no transaction since.
struct SavedNote {
  std::string note{};
  OwnerId owner{};
  Token token{};
  paxos::CommandIndex version{};
  LeaseId ends_with{};  // 0: it stays
  friend bool operator==(const SavedNote&, const SavedNote&) = default;
  friend PAXOS_SERIALIZE(SavedNote, note, owner, token, version, ends_with);
};

struct LeaseView {
  static constexpr const char* kName = "LeaseView";
  std::optional<LeaseFacts> lease{};  // none: it has ended, or no lease holds the name
  bool is_broken = false;             // that lease is renewed no more (S19)
  std::optional<Holder> holder{};     // of the name: the oldest, be it a lease or a session
  bool is_free = true;                // the name has no hold of any state, and no waiter
  Token last_token{};                 // of the cluster
  std::optional<SavedNote> saved{};   // of the name
  // ---- These three come with kTakeoversLevel.
  // The holder's note has changed since its token was drawn, so the token may be another client's.
  bool is_rewritten = false;
  // The lease was renewed after a ContestLease. If it is disputed, a door refuses only the clients
  // that it knows to be late.
  bool is_eased = false;
  std::uint32_t refusals = 0;  // of the name, that a ContestLease has recorded within a day
  friend bool operator==(const LeaseView&, const LeaseView&) = default;
  friend PAXOS_SERIALIZE(LeaseView, lease, is_broken, holder, is_free, last_token, saved,
                         is_rewritten, is_eased, refusals);
};

LockStanding StandingOf(std::string name, const LeaseView& view, std::uint64_t waiting);

// kInvalidArgument, with what is wrong.
paxos::Status Validate(const LeaseCall& call);

// Below kKeysLevel it gets LockError::kBadOperation, as from a server that cannot read it.
bool NeedsKeysLevel(const LeaseCall& call);
// The same for kHoldersLevel.
bool NeedsHoldersLevel(const LeaseCall& call);

// It asks for a lock or permits, so a client withdraws it when its time is over (S14).
bool TakesSomething(const LeaseCall& call);

// How many leases it opens at most.
std::size_t LeasesOpenedBy(const LeaseAction& action);

// The take of an OpenLease or a TakeInLease; null if there is none.
const Take* TakeOf(const LeaseCall& call);

}  // namespace lockservice
