// Keys (S33): values as the clients of etcd, Consul and ZooKeeper need them. A key can end with a
// lease, says at which revisions it was created and last written, and can have a claim on a lock.
// edit.h changes keys. Native values (value.h) are the keys of the flat space.
//
// Revisions are drawn from the counter of tokens, so the two can be compared. They have gaps.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lockservice/objects/levels.h"
#include "lockservice/objects/lock.h"
#include "lockservice/objects/value.h"

namespace lockservice {

using Revision = Token;

enum class KeySpace : std::uint8_t {
  kFlat,  // of native values, etcd and Consul; sorted by name
  // ZooKeeper's, sorted by depth and name. "/a/b" needs its parent "/a". The root has the name "",
  // and is stored once it has had a child.
  kTree,
};
constexpr bool IsKnown(KeySpace space) { return space <= KeySpace::kTree; }

constexpr std::string_view ParentOf(std::string_view path) {
  return path.substr(0, path.rfind('/'));
}

enum class KeyKind : std::uint8_t {
  kPlain,
  // Of the flat space. The end of its lease takes only the lease and the claim from it.
  kOutlivesLease,
  // Of the tree. It is deleted LockTableOptions::container_delay after its last child.
  kContainer,
  // ---- No put makes these two.
  kPlaceholder,  // see KeyClaim
  kSavedNote,    // see RewriteHeld; `flags` is the owner id of the hold
};
constexpr bool IsKnown(KeyKind kind) { return kind <= KeyKind::kSavedNote; }

// What ties a key to a lock: the claim that it has, or for which it is the placeholder.
struct KeyTie {
  std::string lock{};
  Mode mode = Mode::kExclusive;
  paxos::CommandIndex asked{};  // the command that made the tie
  bool is_guarded = false;      // as in KeyClaim
  friend bool operator==(const KeyTie&, const KeyTie&) = default;
  friend PAXOS_SERIALIZE(KeyTie, lock, mode, asked, is_guarded);
};

// All 0 in the flat space.
struct TreeFacts {
  std::uint64_t children = 0;
  std::uint64_t creations = 0;  // of children
  Revision children_changed{};
  paxos::LogTime child_deleted{};  // last
  // EditKeys::date of the edits that created and last wrote it.
  std::int64_t created_on = 0;
  std::int64_t modified_on = 0;
  friend bool operator==(const TreeFacts&, const TreeFacts&) = default;
  friend PAXOS_SERIALIZE(TreeFacts, children, creations, children_changed, child_deleted,
                         created_on, modified_on);
};

struct KeyRecord {
  static constexpr const char* kName = "Key";
  KeySpace space = KeySpace::kFlat;
  KeyKind kind = KeyKind::kPlain;
  std::string name{};
  std::string bytes{};
  std::uint64_t flags = 0;   // for the door's own use
  paxos::SessionId lease{};  // or the native session with which it ends; 0: none
  std::uint64_t writes = 0;  // its creation included
  Revision created{};
  Revision modified{};
  // The same two as indexes of commands, which is what native clients and Consul's see.
  Version first_version{};
  Version version{};
  // Of its newest claim, also when that has ended. 0: it has had none, or the claim waits.
  Token token{};
  std::optional<KeyTie> tie{};
  TreeFacts tree{};

  [[nodiscard]] bool HasClaim() const { return tie && kind != KeyKind::kPlaceholder; }
  [[nodiscard]] bool Waits() const { return HasClaim() && token == Token{}; }
  // About what it takes as bytes.
  [[nodiscard]] std::size_t weight() const {
    return 64 + name.size() + bytes.size() + (tie ? tie->lock.size() : 0);
  }
  friend bool operator==(const KeyRecord&, const KeyRecord&) = default;
  friend PAXOS_SERIALIZE(KeyRecord, space, kind, name, bytes, flags, lease, writes, created,
                         modified, first_version, version, token, tie, tree);
};

// ---- reading

// One key, or those from `first` up to but without `end`. In the tree these are only keys of the
// same depth as `first`.
struct KeySpan {
  std::string first{};
  std::optional<std::string> end{};  // none: `first` alone; empty: all from `first` on

  static KeySpan OfPrefix(std::string prefix);
  static KeySpan OfChildren(const std::string& path) { return {path + '/', path + '0'}; }
  // By the name alone.
  [[nodiscard]] bool Contains(std::string_view name) const {
    return end ? name >= first && (end->empty() || name < *end) : name == first;
  }
  // The longest one that all names of the span begin with.
  [[nodiscard]] std::string_view prefix() const;
  friend bool operator==(const KeySpan&, const KeySpan&) = default;
  friend PAXOS_SERIALIZE(KeySpan, first, end);
};

enum class KeyField : std::uint8_t {
  kWrites,
  kCreated,
  kModified,
  kVersion,
  kLease,
  kToken,
  kBytes,  // the only one that is no number
};
constexpr bool IsKnown(KeyField field) { return field <= KeyField::kBytes; }

enum class KeyDetail : std::uint8_t { kAll, kWithoutBytes, kOnlyCount };
constexpr bool IsKnown(KeyDetail detail) { return detail <= KeyDetail::kOnlyCount; }

// Both are included, and 0 means no bound.
struct RevisionBounds {
  Revision min{};
  Revision max{};
  friend bool operator==(const RevisionBounds&, const RevisionBounds&) = default;
  friend PAXOS_SERIALIZE(RevisionBounds, min, max);
};

struct ListKeys {
  static constexpr const char* kName = "ListKeys";
  KeySpan span{};
  std::optional<KeyField> order{};  // and then by name
  bool descends = false;
  std::uint32_t limit = 0;  // 0: none
  KeyDetail detail = KeyDetail::kAll;
  RevisionBounds created{};
  RevisionBounds modified{};
  friend bool operator==(const ListKeys&, const ListKeys&) = default;
  friend PAXOS_SERIALIZE(ListKeys, span, order, descends, limit, detail, created, modified);
};

struct KeyPage {
  static constexpr const char* kName = "Keys";
  std::vector<KeyRecord> keys{};
  std::uint64_t count = 0;  // of the whole span, whatever the bounds and the limit are
  bool more = false;        // a limit has left some out
  friend bool operator==(const KeyPage&, const KeyPage&) = default;
  friend PAXOS_SERIALIZE(KeyPage, keys, count, more);
};

// For LockTable::Read. It is no Query: a door reads the keys of its own server, once that has
// caught up, so a listing has one state however many frames it would take.
struct ReadKeys {
  static constexpr const char* kName = "ReadKeys";
  KeySpace space = KeySpace::kFlat;
  ListKeys list{};
  // The flat keys as they were at this revision, without their ties and tokens. 0: as they are.
  Revision at{};
  // In place of the span and `at`: the keys that end with this lease.
  paxos::SessionId lease{};
  std::size_t weight_max = SIZE_MAX;  // of the page's keys; a limit like ListKeys::limit
  friend PAXOS_SERIALIZE(ReadKeys, space, list, at, lease, weight_max);
};

}  // namespace lockservice
