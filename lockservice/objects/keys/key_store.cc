#include "lockservice/objects/keys/key_store.h"

#include <algorithm>

#include "lockservice/objects/keys/recipes.h"
#include "lockservice/objects/rules.h"
#include "paxos/check.h"

namespace lockservice::detail {
namespace {

bool IsLeftBehind(const KeyRecord& key) {
  return key.kind == KeyKind::kSavedNote || key.kind == KeyKind::kOutlivesLease;
}

bool IsEmptyContainer(const KeyRecord& key) {
  return key.kind == KeyKind::kContainer && key.tree.creations > 0 && key.tree.children == 0;
}

bool HasParent(const KeyRecord& key) { return key.space == KeySpace::kTree && !key.name.empty(); }

bool CouldBeWritten(const KeyRecord& key) {
  const bool is_of_tree = key.space == KeySpace::kTree;
  const bool has_name =
      is_of_tree ? key.name.empty() || key.name.starts_with('/') : IsName(key.name);
  if (key.kind == KeyKind::kContainer && (!HasParent(key) || key.lease != paxos::SessionId{}))
    return false;
  return has_name && (key.tie || key.kind != KeyKind::kPlaceholder) && key.modified != Revision{} &&
         key.tree.child_deleted < paxos::LogTime::max() - kHoldTimeMax;
}

}  // namespace

KeyStore::Place KeyStore::PlaceOf(KeySpace space, std::string_view name) {
  if (space == KeySpace::kFlat) return {0, name};
  return {1 + static_cast<std::size_t>(std::ranges::count(name, '/')), name};
}

// ---- revisions ------------------------------------------------------------------------------

Revision KeyStore::DrawRevision() {
  if (counter_ == nullptr || !RulesAt(now_.levels).has_revisions) return {};  // [U1]
  if (drawn_ != std::pair(now_.index, revision())) AdvanceTo(next_revision());
  drawn_ = {now_.index, revision()};
  return revision();
}

void KeyStore::AdvanceTo(Revision revision) {
  PAXOS_CHECK("S04", revision >= *counter_, revision, *counter_);
  while (*counter_ < revision) {
    ++*counter_;
    PAXOS_CHECK("S04", *counter_ != kTokenLimit, *counter_);
  }
}

void KeyStore::ReviseAll() {
  has_unrevised_ = false;
  if (keys_.empty()) return;
  AdvanceTo(revision().next());
  history_.ForgetUpTo(revision());
  for (const KeyRecord* older : Within(KeySpace::kFlat, {"", ""})) {
    KeyRecord key = *older;
    key.created = key.modified = revision();
    Amend(std::move(key));
  }
}

// ---- changes --------------------------------------------------------------------------------

// Without a revision the key is written as new, since older snapshots keep no more of it.
const KeyRecord& KeyStore::Put(KeyRecord key, Revision revision, paxos::SessionId writer) {
  SharedKey before = Share(key);
  const bool goes_on = before && revision != Revision{};
  if (goes_on) key.created = before->created;
  if (key.created == Revision{}) key.created = revision;
  key.modified = revision;
  key.writes = goes_on ? before->writes + 1 : 1;
  key.first_version = goes_on ? before->first_version : now_.index;
  key.version = now_.index;  // [S27]
  if (!before && HasParent(key)) {
    key.tree.children_changed = revision;
    CountInParent(key, revision, +1);
  }
  const SharedKey after = std::make_shared<KeyRecord>(std::move(key));
  Change({{revision, now_.index, std::move(before), after}, writer});
  return *after;
}

void KeyStore::Erase(const KeyRecord& key, Revision revision, paxos::SessionId writer) {
  if (HasParent(key)) CountInParent(key, revision, -1);
  Change({{revision, now_.index, Share(key), nullptr}, writer});
}

void KeyStore::Amend(KeyRecord key) {
  SharedKey before = Share(key);
  Change({{.before = std::move(before), .after = std::make_shared<KeyRecord>(std::move(key))}});
}

void KeyStore::CountInParent(const KeyRecord& child, Revision revision, int change) {
  const std::string_view path = ParentOf(child.name);
  if (Find(KeySpace::kTree, path) == nullptr) {
    PAXOS_CHECK("S33", path.empty(), child.name);
    Amend({.space = KeySpace::kTree, .writes = 1, .created = revision, .modified = revision});
  }
  TreeFacts facts = Find(KeySpace::kTree, path)->tree;
  if (is_drafting_) draft_.push_back({.counted = {{std::string(path), facts}}});
  facts.children_changed = revision;
  if (change > 0) {
    ++facts.children;
    ++facts.creations;
  } else {
    --facts.children;
    facts.child_deleted = now_.log_time;
  }
  SetTreeFacts(path, facts);
}

// A record that nothing else refers to is changed in place. Otherwise each of thousands of children
// would cost a copy of its parent's bytes.
void KeyStore::SetTreeFacts(std::string_view path, const TreeFacts& facts) {
  const SharedKey before = keys_.at(PlaceOf(KeySpace::kTree, path));
  const bool is_shared = before.use_count() > 2;
  const auto after =
      is_shared ? std::make_shared<KeyRecord>(*before) : std::const_pointer_cast<KeyRecord>(before);
  Replace(before, nullptr);
  after->tree = facts;
  Replace(nullptr, after);
}

void KeyStore::Change(Drafted change) {
  Replace(change.event.before, change.event.after);
  if (is_drafting_) return draft_.push_back(std::move(change));
  if (change.writer) Tell(change.event, *change.writer);
}

void KeyStore::Tell(const KeyEvent& event, paxos::SessionId writer) {
  if (event.revision != Revision{}) history_.Append(event);
  const KeyRecord& key = event.key();
  if (key.space != KeySpace::kFlat) return;
  using lockservice::Change;
  events_.Append({{now_.index},
                  key.name,
                  event.after ? Change::kPut : Change::kDeleted,
                  now_.log_time,
                  writer,
                  event.after ? key.bytes : ""});
}

std::vector<KeyEvent> KeyStore::Publish() {
  is_drafting_ = false;
  std::ranges::stable_sort(draft_, {}, [](const Drafted& each) { return each.event.revision; });
  std::vector<KeyEvent> told;
  for (Drafted& each : draft_) {
    if (each.writer) Tell(told.emplace_back(std::move(each.event)), *each.writer);
  }
  draft_.clear();
  return told;
}

void KeyStore::UndoDraft() {
  is_drafting_ = false;
  for (; !draft_.empty(); draft_.pop_back()) {
    const Drafted& last = draft_.back();
    if (last.counted) SetTreeFacts(last.counted->first, last.counted->second);
    Replace(last.event.after, last.event.before);
  }
}

void KeyStore::SweepContainers() {
  for (std::size_t swept = 0; swept < options_.serves_per_command_max; ++swept) {
    if (next_due().value_or(paxos::LogTime::max()) > now_.log_time) return;
    Erase(*Find(KeySpace::kTree, empty_containers_.begin()->second), DrawRevision(), {});
  }
}

// ---- indexes --------------------------------------------------------------------------------

void KeyStore::Replace(const SharedKey& before, const SharedKey& after) {
  auto behind = keys_.end();
  if (before) {
    Unindex(*before);
    behind = keys_.erase(keys_.find(PlaceOf(*before)));
  }
  if (!after) return;
  keys_.emplace_hint(behind, PlaceOf(*after), after);
  Index(*after);
}

void KeyStore::Index(const KeyRecord& key) {
  for (Amount* amount : {&all_, IsLeftBehind(key) ? &left_behind_ : nullptr}) {
    if (amount != nullptr)
      *amount = {amount->keys + 1, amount->bytes + key.name.size() + key.bytes.size()};
  }
  has_unrevised_ = has_unrevised_ || key.modified == Revision{};
  if (key.lease != paxos::SessionId{}) of_lease_[key.lease].emplace(PlaceOf(key), &key);
  if (IsEmptyContainer(key)) empty_containers_.emplace(key.tree.child_deleted, key.name);
  if (!key.tie) return;
  if (key.kind == KeyKind::kPlaceholder) {
    placeholders_[{key.tie->lock, key.tie->mode, key.tie->asked}] = &key;
  } else if (key.Waits()) {
    waiting_[key.tie->asked] = &key;
  } else {
    granted_.insert({{key.tie->lock, key.token}, &key});
    if (key.space != KeySpace::kTree || !IsOfRecipe(key.tie->mode)) return;
    const RecipeRole role = RoleOfNode(key.name);
    RecipeNodes& nodes = nodes_by_recipe_[key.tie->lock][role.recipe];
    (role.writes() ? nodes.writers : nodes.readers).insert(key.token);
  }
}

void KeyStore::Unindex(const KeyRecord& key) {
  for (Amount* amount : {&all_, IsLeftBehind(key) ? &left_behind_ : nullptr}) {
    if (amount != nullptr)
      *amount = {amount->keys - 1, amount->bytes - key.name.size() - key.bytes.size()};
  }
  if (const auto own = of_lease_.find(key.lease); own != of_lease_.end()) {
    own->second.erase(PlaceOf(key));
    if (own->second.empty()) of_lease_.erase(own);
  }
  if (IsEmptyContainer(key)) empty_containers_.erase({key.tree.child_deleted, key.name});
  if (!key.tie) return;
  if (key.kind == KeyKind::kPlaceholder) {
    placeholders_.erase({key.tie->lock, key.tie->mode, key.tie->asked});
  } else if (key.Waits()) {
    waiting_.erase(key.tie->asked);
  } else {
    auto own = granted_.lower_bound({key.tie->lock, key.token});
    while (own->second != &key) ++own;
    granted_.erase(own);
    if (key.space != KeySpace::kTree || !IsOfRecipe(key.tie->mode)) return;
    const RecipeRole role = RoleOfNode(key.name);
    NodesByRecipe& recipes = nodes_by_recipe_.at(key.tie->lock);
    RecipeNodes& nodes = recipes.at(role.recipe);
    (role.writes() ? nodes.writers : nodes.readers).extract(key.token);
    if (nodes.writers.empty() && nodes.readers.empty()) recipes.erase(role.recipe);
    if (recipes.empty()) nodes_by_recipe_.erase(key.tie->lock);
  }
}

const NodesByRecipe& KeyStore::RecipesAt(const std::string& lock) const {
  static const NodesByRecipe kNone;
  const auto recipes = nodes_by_recipe_.find(lock);
  return recipes == nodes_by_recipe_.end() ? kNone : recipes->second;
}

// ---- reading --------------------------------------------------------------------------------

SharedKey KeyStore::Share(const KeyRecord& like) const {
  const auto found = keys_.find(PlaceOf(like));
  return found == keys_.end() ? nullptr : found->second;
}

const KeyRecord* KeyStore::Find(KeySpace space, std::string_view name) const {
  const auto found = keys_.find(PlaceOf(space, name));
  return found == keys_.end() ? nullptr : found->second.get();
}

std::vector<const KeyRecord*> KeyStore::Within(KeySpace space, const KeySpan& span,
                                               std::size_t most) const {
  const Place first = PlaceOf(space, span.first);
  std::vector<const KeyRecord*> found;
  for (auto at = keys_.lower_bound(first); at != keys_.end() && found.size() < most; ++at) {
    if (at->first.first != first.first || !span.Contains(at->first.second)) break;
    found.push_back(at->second.get());
  }
  return found;
}

std::vector<const KeyRecord*> KeyStore::OfLease(paxos::SessionId lease) const {
  const auto own = of_lease_.find(lease);
  if (own == of_lease_.end()) return {};
  std::vector<const KeyRecord*> keys;
  keys.reserve(own->second.size());
  for (const auto& [place, key] : own->second) keys.push_back(key);
  return keys;
}

std::optional<paxos::LogTime> KeyStore::next_due() const {
  if (empty_containers_.empty()) return std::nullopt;
  return empty_containers_.begin()->first + options_.container_delay;
}

const KeyRecord* KeyStore::FindWaiting(paxos::CommandIndex asked) const {
  const auto found = waiting_.find(asked);
  return found == waiting_.end() ? nullptr : found->second;
}

std::size_t KeyStore::CountOf(paxos::SessionId lease) const {
  const auto own = of_lease_.find(lease);
  return own == of_lease_.end() ? 0 : own->second.size();
}

bool KeyStore::FitsHalf(const Amount& amount) const {
  return amount.keys <= options_.values_max - options_.values_max / 2 &&
         amount.bytes <= options_.value_bytes_max - options_.value_bytes_max / 2;
}

bool KeyStore::Fits(const Amount& before, const Amount& after, Reserve reserve) const {
  const auto sixteenths = static_cast<std::size_t>(reserve);
  const auto fits = [&](std::size_t Amount::*part, std::size_t limit) {
    if (after.*part <= limit) return true;
    if (!RulesAt(now_.levels).has_reserves) return false;  // [U1]
    return after.*part <= std::max(before.*part, limit + sixteenths * ((limit + 15) / 16));
  };
  return fits(&Amount::keys, options_.values_max) && fits(&Amount::bytes, options_.value_bytes_max);
}

bool KeyStore::IsWithinBounds(const Amount& before, paxos::SessionId lease, Reserve reserve) const {
  return Fits(before, all_, reserve) && CountOf(lease) <= options_.values_per_session_max &&
         FitsHalf(left_behind_);
}

// ---- snapshots ------------------------------------------------------------------------------

void KeyStore::Save(paxos::BinaryWriter& writer) const {
  writer.Write(keys_.size());
  for (const auto& [place, key] : records()) writer.Write(*key);
  history_.Save(writer);
}

const char* KeyStore::Load(paxos::BinaryReader& reader) {
  std::uint64_t count = 0;
  for (reader.Read(count); count > 0 && reader.ok(); --count) {
    KeyRecord key;
    reader.Read(key);
    if (!keys_.empty() && keys_.rbegin()->first >= PlaceOf(key)) return "keys out of order";
    if (!CouldBeWritten(key) || key.modified > revision()) return "a key that no edit leads to";
    const KeyRecord* parent = HasParent(key) ? Find(key.space, ParentOf(key.name)) : nullptr;
    if (HasParent(key) && (parent == nullptr || parent->lease != paxos::SessionId{} || parent->tie))
      return "a key without its parent";
    const bool repeats_a_tie =
        key.kind == KeyKind::kPlaceholder
            ? placeholders_.contains({key.tie->lock, key.tie->mode, key.tie->asked})
            : key.Waits() && waiting_.contains(key.tie->asked);
    if (repeats_a_tie) return "two keys for one wait";
    Copy(std::move(key));
  }
  if (const char* flaw = history_.Load(reader)) return flaw;
  const bool fits = history_.newest() <= revision() && (has_revisions() || keys_.empty());
  return fits ? nullptr : "a history that does not fit the keys";
}

void KeyStore::Copy(KeyRecord key) {
  key.tree.children = 0;
  if (HasParent(key) && Find(key.space, key.name) == nullptr) {
    TreeFacts facts = Find(key.space, ParentOf(key.name))->tree;
    ++facts.children;
    SetTreeFacts(ParentOf(key.name), facts);
  }
  Amend(std::move(key));
}

// ZooKeeper's sequence numbers are ints. A container that counts as used would be deleted.
void KeyStore::Renumber(std::uint64_t sequence_numbers) {
  constexpr std::uint64_t kSkippedMax = 1'000'000'000;
  constexpr std::uint64_t kSequenceMax = 2'000'000'000;
  const std::uint64_t skipped = std::min(sequence_numbers, kSkippedMax);
  for (auto at = keys_.begin(); at != keys_.end();) {
    KeyRecord key = *(at++)->second;
    key.version = now_.index;
    if (key.modified != Revision{}) key.modified = revision();
    if (key.space == KeySpace::kTree) {
      key.tree.children_changed = revision();
      const bool is_unused = key.kind == KeyKind::kContainer && key.tree.creations == 0;
      if (!is_unused && key.tree.creations + skipped <= kSequenceMax) key.tree.creations += skipped;
    }
    Amend(std::move(key));
  }
}

}  // namespace lockservice::detail
