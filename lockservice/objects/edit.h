// Edits (S33, S34): comparisons, writes and listings of keys in one command. Each step sees the
// earlier ones, and all take effect or none does. This is how etcd's clients ask for a lock:
//
//   {Branch{{{{key}, KeyField::kCreated, Relation::kEqual, 0}}, 2, 1},
//      PutKey{.name = key, .lease = lease, .claim = KeyClaim{"jobs", "jobs/waits-"}},
//      ListKeys{KeySpan::OfPrefix("jobs/"), KeyField::kCreated, false, 1},
//    // otherwise:
//      ListKeys{{key}}}
//
// Branches count their steps and do not contain them, so no reader of the log needs recursion.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "lockservice/objects/key.h"

namespace lockservice {

inline constexpr std::size_t kEditPartsMax = 1024;  // steps and the comparisons of branches

enum class Relation : std::uint8_t { kEqual, kNotEqual, kLess, kGreater };
constexpr bool IsKnown(Relation relation) { return relation <= Relation::kGreater; }

// It is met if "field relation operand" is true of every key of the span. If there is none, every
// number counts as 0, and no comparison of bytes is met. As a step it must be met, or the edit
// fails with kUnmet.
struct CompareKeys {
  static constexpr const char* kName = "Compare";
  KeySpan span{};
  KeyField field = KeyField::kWrites;
  Relation relation = Relation::kEqual;
  std::uint64_t number = 0;
  std::string bytes{};
  friend bool operator==(const CompareKeys&, const CompareKeys&) = default;
  friend PAXOS_SERIALIZE(CompareKeys, span, field, relation, number, bytes);
};

// The next `then_steps` are carried out if all comparisons are met, and otherwise the `else_steps`
// behind them. The counts include the steps of inner branches. As in etcd, these comparisons see
// the keys as they were before the edit.
struct Branch {
  static constexpr const char* kName = "Branch";
  std::vector<CompareKeys> comparisons{};
  std::uint32_t then_steps = 0;
  std::uint32_t else_steps = 0;
  friend bool operator==(const Branch&, const Branch&) = default;
  friend PAXOS_SERIALIZE(Branch, comparisons, then_steps, else_steps);
};

// A claim (S34) takes a lock for the key's lease, with the key's bytes as its note. Key and claim
// end together. There are three kinds:
//
//  - With a `token`, the key shares a hold in X or R that its lease has. That ends with the last of
//    its keys. A new key gets the token as `created`.
//  - With a `placeholder`, it waits for R. All clients of a recipe hold R together, and settle by
//    the order of their keys who may work. While the claim waits, a placeholder key stands just
//    before its key, which must be new, so the recipe keeps the client waiting.
//  - Otherwise it is a try for X.
//
// If one of the last two kinds is granted at once, its token is the edit's revision. A key that has
// a claim keeps it, and a put may only repeat that claim.
//
// A put with another lease moves a hold in X there, with its token, so no waiter comes between.
// That needs a comparison as for `is_guarded`, a hold that nothing else depends on, and two leases
// that wait for nothing. A key in R keeps its lease, since it keeps its place in the recipe.
// A restarted Patroni moves its leader key in this way while it still leads.
//
// An edit makes at most one new claim or move.
struct KeyClaim {
  std::string lock{};
  // How the placeholder's name begins. Its revision follows, or in the tree its sequence number.
  std::string placeholder{};
  Token token{};
  std::chrono::milliseconds lock_delay{};  // of a try
  // A client that comes late must not free its successor's lock. So the claim is ended only by an
  // edit in which a comparison has found a field of this one key equal, other than its `writes`.
  // From kContendersLevel on, that holds only if such a client is expected: the grant before has
  // expired or has left its key behind, or this grant is broken.
  bool is_guarded = false;
  friend bool operator==(const KeyClaim&, const KeyClaim&) = default;
  friend PAXOS_SERIALIZE(KeyClaim, lock, placeholder, token, lock_delay, is_guarded);
};

// What the result of a put has.
enum class PutShows : std::uint8_t { kNothing, kFormer, kWrittenWithoutBytes };
constexpr bool IsKnown(PutShows shows) { return shows <= PutShows::kWrittenWithoutBytes; }

struct PutKey {
  static constexpr const char* kName = "PutKey";
  std::string name{};
  std::optional<std::string> bytes{};  // none: they stay
  std::uint64_t flags = 0;
  // 0: no lease. That ends a claim, but only with kOutlivesLease: the client of a plain key would
  // take it for the lock as long as it is there. None: its lease and kind stay. In the tree, a put
  // that has this field creates the key.
  std::optional<paxos::SessionId> lease{};
  KeyKind kind = KeyKind::kPlain;
  std::optional<KeyClaim> claim{};
  // Of the tree: the parent's `creations` is appended to the name, in ten digits.
  bool is_sequential = false;
  PutShows shows = PutShows::kNothing;
  friend bool operator==(const PutKey&, const PutKey&) = default;
  friend PAXOS_SERIALIZE(PutKey, name, bytes, flags, lease, kind, claim, is_sequential, shows);
};

// Its result counts the keys. A span with an end passes over placeholders.
struct DeleteKeys {
  static constexpr const char* kName = "DeleteKeys";
  KeySpan span{};
  bool shows_former = false;
  friend bool operator==(const DeleteKeys&, const DeleteKeys&) = default;
  friend PAXOS_SERIALIZE(DeleteKeys, span, shows_former);
};

using EditStep = std::variant<CompareKeys, Branch, PutKey, DeleteKeys, ListKeys>;

struct RenewLease;

// An action of a LeaseCall (lease.h), whose tenant it acts for. It needs kKeysLevel, renews
// nothing, and gets Edited.
struct EditKeys {
  static constexpr const char* kName = "EditKeys";
  KeySpace space = KeySpace::kFlat;
  std::vector<EditStep> steps{};
  // Unless it is 0, this lease must be alive, and must have had exactly so many ResumeLease. So a
  // write that was held up on a client's old connection does nothing.
  paxos::SessionId writer{};
  std::uint32_t resumes = 0;
  std::int64_t date = 0;  // the time of day at the door, only to show it
  friend bool operator==(const EditKeys&, const EditKeys&) = default;
  friend PAXOS_SERIALIZE(EditKeys, space, steps, writer, resumes, date);
};

enum class EditFault : std::uint8_t {
  kNone,
  kUnmet,
  kNoLease,      // it has ended, is broken, or is for one grant
  kOtherTenant,  // of a lease that is named, or of the claim of a key that would change
  kResumed,
  kBusy,  // a try would have to wait, or a claim cannot be shared, repeated or moved
  kSecondClaim,
  kGuarded,  // see KeyClaim
  // A placeholder, a flat key whose name another tenant holds in X (S29), or the counter of a Redis
  // script that would be deleted.
  kWriteLocked,
  kExists,  // a key that must be new
  kNoParent,
  kParentHasLease,
  kHasChildren,
  kFull,      // no room for the key or its claim
  kTooLarge,  // the edit looks at too many keys, or its results weigh too much
};
constexpr bool IsKnown(EditFault fault) { return fault <= EditFault::kTooLarge; }
const char* Name(EditFault fault);
inline std::string ShortText(EditFault fault) { return Name(fault); }

struct StepResult {
  bool is_met = false;  // of a branch
  KeyPage page{};
  friend bool operator==(const StepResult&, const StepResult&) = default;
  friend PAXOS_SERIALIZE(StepResult, is_met, page);
};

struct Edited {
  static constexpr const char* kName = "Edited";
  // Of all that it wrote, but for a placeholder. If it wrote nothing: the newest revision.
  Revision revision{};
  Version version{};                  // the command's index
  std::vector<StepResult> results{};  // one for each step, also if that was not carried out
  // With a fault nothing has changed, and there are no results.
  EditFault fault = EditFault::kNone;
  std::uint32_t failed_step = 0;
  friend bool operator==(const Edited&, const Edited&) = default;
  friend PAXOS_SERIALIZE(Edited, revision, version, results, fault, failed_step);
};

// kInvalidArgument, with what is wrong.
paxos::Status Validate(const KeySpan& span);
paxos::Status Validate(const EditKeys& edit);

}  // namespace lockservice
