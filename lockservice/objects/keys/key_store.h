// The keys of both spaces, with their indexes, their bounds and their history (S33). The store
// decides nothing, and knows nothing of locks: editor.h, claims.h and ../value_store.h decide.
//
// Pointers to records are valid until that key changes. In the tree, a key also changes when one of
// its children comes or goes.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "lockservice/objects/event_log.h"
#include "lockservice/objects/keys/key_history.h"
#include "lockservice/objects/rules.h"
#include "paxos/state_machine.h"

namespace lockservice::detail {

// The tokens of one recipe's nodes at a lock. All nodes of unknown recipes count as readers.
struct RecipeNodes {
  std::multiset<Token> readers{};
  std::multiset<Token> writers{};
};
using NodesByRecipe = std::map<std::string_view, RecipeNodes>;

class KeyStore {
 public:
  // `now` is the command that is being applied, and `counter` the newest token. Without a counter
  // there are no revisions. All must outlive the store.
  KeyStore(const LockTableOptions& options, const paxos::ApplyContext& now, EventLog& events,
           Token* counter)
      : options_(options), now_(now), events_(events), counter_(counter), history_(options) {}
  [[nodiscard]] const LockTableOptions& options() const { return options_; }
  [[nodiscard]] const paxos::ApplyContext& now() const { return now_; }

  // ---- revisions
  [[nodiscard]] Revision revision() const { return counter_ != nullptr ? *counter_ : Revision{}; }
  // No write has revision 1. etcd's clients are told that one of a store in which nothing has
  // happened, and watch from the next.
  [[nodiscard]] Revision next_revision() const { return std::max(revision(), Revision{1}).next(); }
  // For a change by this command. Its changes share a revision unless a grant comes between them.
  // It is 0 below kKeysLevel.
  Revision DrawRevision();
  // As if all up to it had been drawn. The next change gets a new one.
  void AdvanceTo(Revision revision);
  // Before each command. [U1] The first one at kKeysLevel gives older values their revision.
  void Revise() {
    if (has_unrevised_ && RulesAt(now_.levels).has_revisions) ReviseAll();
  }

  // ---- changes. `writer` is the session that native watchers are told.
  // Sets the key's counts, revisions and versions. A new key keeps a `created` that is not 0.
  const KeyRecord& Put(KeyRecord key, Revision revision, paxos::SessionId writer);
  void Erase(const KeyRecord& key, Revision revision, paxos::SessionId writer);
  // It is no write: only the record is replaced, and nobody is told.
  void Amend(KeyRecord key);
  // The changes from here on are told to nobody until Publish, which returns them by revision.
  void BeginDraft() { is_drafting_ = true; }
  std::vector<KeyEvent> Publish();
  void UndoDraft();
  // Deletes those whose time has come, as many as one command may serve.
  void SweepContainers();

  // ---- reading
  [[nodiscard]] const KeyRecord* Find(KeySpace space, std::string_view name) const;
  // In order, and no more than `most`.
  [[nodiscard]] std::vector<const KeyRecord*> Within(KeySpace space, const KeySpan& span,
                                                     std::size_t most = SIZE_MAX) const;
  // Likewise, the flat ones first.
  [[nodiscard]] std::vector<const KeyRecord*> OfLease(paxos::SessionId lease) const;
  // Calls `each` for the flat keys from `first` on, until it returns false.
  template <class Each>
  void ForFlatFrom(std::string_view first, Each each) const {
    for (auto at = keys_.lower_bound({0, first}); at != keys_.end() && at->first.first == 0; ++at) {
      if (!each(*at->second)) return;
    }
  }
  [[nodiscard]] const KeyHistory& history() const { return history_; }
  [[nodiscard]] std::optional<paxos::LogTime> next_due() const;

  // ---- the keys that are tied to locks
  [[nodiscard]] const KeyRecord* FindWaiting(paxos::CommandIndex asked) const;
  [[nodiscard]] std::size_t CountKeysOf(const std::string& lock, Token token) const {
    return granted_.count({lock, token});
  }
  // The granted claims of the tree, by RoleOfNode.
  [[nodiscard]] const NodesByRecipe& RecipesAt(const std::string& lock) const;
  // By lock and token. The order of keys with one token must not show.
  [[nodiscard]] const auto& granted() const { return granted_; }
  // By lock and mode, and then the oldest first.
  using TiePlace = std::tuple<std::string_view, Mode, paxos::CommandIndex>;
  [[nodiscard]] const std::map<TiePlace, const KeyRecord*>& placeholders() const {
    return placeholders_;
  }

  // ---- counts and bounds
  struct Amount {
    std::size_t keys = 0;
    std::size_t bytes = 0;  // of names and values
  };
  [[nodiscard]] const Amount& all() const { return all_; }
  [[nodiscard]] std::size_t CountOf(paxos::SessionId lease) const;
  // Clients that lock ever new names leave saved notes and keys of kOutlivesLease behind. These get
  // half of the store, rounded up, so that they cannot keep others from writing.
  [[nodiscard]] const Amount& left_behind() const { return left_behind_; }
  [[nodiscard]] bool FitsHalf(const Amount& amount) const;
  // Room beyond the bounds, in sixteenths of them. Locks in the tree need empty nodes or containers
  // as parents.
  enum class Reserve : std::uint8_t { kNone, kEmptyNode, kContainer, kLock };
  // Whether the store may go from `before` to `after`. From kContendersLevel on, the reserve
  // counts, and what does not grow always fits.
  [[nodiscard]] bool Fits(const Amount& before, const Amount& after, Reserve reserve) const;
  // After a key of `lease` was put into a store that had `before`.
  [[nodiscard]] bool IsWithinBounds(const Amount& before, paxos::SessionId lease,
                                    Reserve reserve) const;

  // ---- snapshots
  [[nodiscard]] const auto& records() const { return keys_; }
  // Otherwise the layouts below kKeysLevel can hold all of it.
  [[nodiscard]] bool has_revisions() const { return history_.newest() != Revision{}; }
  void Save(paxos::BinaryWriter& writer) const;
  // Fills an empty store. Returns what is wrong, or null.
  const char* Load(paxos::BinaryReader& reader);
  // Takes over a key from a snapshot or a backup, after its parent. The store counts its children.
  void Copy(KeyRecord key);
  // For a copy of keys that have revisions: nothing is known of how they came to be.
  void ForgetHistory() { history_.ForgetUpTo(revision()); }
  // See LockTable::RenumberKeys.
  void Renumber(std::uint64_t sequence_numbers);

 private:
  // 0 in the flat space, and otherwise 1 + the depth. The name is that in the key's record.
  using Place = std::pair<std::size_t, std::string_view>;
  static Place PlaceOf(KeySpace space, std::string_view name);
  static Place PlaceOf(const KeyRecord& key) { return PlaceOf(key.space, key.name); }

  struct Drafted {
    KeyEvent event{};
    std::optional<paxos::SessionId> writer{};  // none: it is an amendment
    // In place of an event: a parent, and its counts before the change.
    std::optional<std::pair<std::string, TreeFacts>> counted{};
  };

  void ReviseAll();
  [[nodiscard]] SharedKey Share(const KeyRecord& like) const;
  void CountInParent(const KeyRecord& child, Revision revision, int change);
  void SetTreeFacts(std::string_view path, const TreeFacts& facts);
  void Change(Drafted change);
  void Tell(const KeyEvent& event, paxos::SessionId writer);
  void Replace(const SharedKey& before, const SharedKey& after);
  void Index(const KeyRecord& key);
  void Unindex(const KeyRecord& key);

  const LockTableOptions& options_;
  const paxos::ApplyContext& now_;
  EventLog& events_;
  Token* counter_;
  std::map<Place, SharedKey> keys_;
  KeyHistory history_;

  // ---- derived from keys_
  std::map<paxos::SessionId, std::map<Place, const KeyRecord*>> of_lease_;
  std::map<paxos::CommandIndex, const KeyRecord*> waiting_;
  std::multimap<std::pair<std::string_view, Token>, const KeyRecord*> granted_;
  std::map<std::string, NodesByRecipe> nodes_by_recipe_;  // by lock
  std::map<TiePlace, const KeyRecord*> placeholders_;
  std::set<std::pair<paxos::LogTime, std::string_view>> empty_containers_;  // by when they emptied
  Amount all_;
  Amount left_behind_;
  bool has_unrevised_ = false;  // or has had

  // ---- within one command
  std::pair<paxos::CommandIndex, Revision> drawn_{};
  bool is_drafting_ = false;
  std::vector<Drafted> draft_;
};

}  // namespace lockservice::detail
