#include "lockservice/doors/zookeeper/watches.h"

#include <set>
#include <utility>
#include <vector>

#include "lockservice/doors/zookeeper/recipes.h"
#include "lockservice/doors/zookeeper/tree.h"

namespace lockservice::doors::zookeeper {

Watches::Own::ByName Watches::Own::RemoveAll() {
  for (const auto& [name, kinds] : kinds_) all_.Unlist(*this, name);
  return std::exchange(kinds_, {});
}

void Watches::Own::ChargeTo(const Caller& caller) {
  share_ = {all_.gateway_.budgets().zookeeper_watches, PayerOf(caller), share_.amount()};
}

Verdict Watches::Own::Add(const std::string& name, WatchKinds kinds) {
  if (const auto found = kinds_.find(name); found != kinds_.end()) {
    found->second |= kinds;
    return {};
  }
  if (kinds_.size() >= kOwnPathsMax || !share_.HasRoomFor(1)) {
    share_.CountRefusal();
    const std::size_t limit = all_.gateway_.budgets().zookeeper_watches.limit();
    return {Code::kSystemError, "a connection watches at most " + std::to_string(kOwnPathsMax) +
                                    " paths, and those of a server " + std::to_string(limit)};
  }
  kinds_.emplace(name, kinds);
  all_.by_name_[name].emplace(id_, this);
  share_.Resize(share_.amount() + 1);
  if (!all_.pending_) {
    all_.seen_ = all_.gateway_.feed().revision;
    all_.Await();
  }
  return {};
}

bool Watches::Own::Has(std::string_view name, WatchKinds kinds) const {
  const auto found = kinds_.find(name);
  return found != kinds_.end() && (found->second & kinds) != 0;
}

bool Watches::Own::Remove(std::string_view name, WatchKinds kinds) {
  const auto found = kinds_.find(name);
  if (found == kinds_.end() || (found->second & kinds) == 0) return false;
  found->second &= ~kinds;
  if (found->second != 0) return true;
  all_.Unlist(*this, name);
  kinds_.erase(found);
  return true;
}

void Watches::Unlist(Own& own, std::string_view name) {
  const auto audience = by_name_.find(name);
  audience->second.erase(own.id_);
  if (audience->second.empty()) by_name_.erase(audience);
  own.share_.Resize(own.share_.amount() - 1);
  if (by_name_.empty()) pending_.reset();
}

// A server that is cut off closes its connections, and their watches end with them.
void Watches::Await() {
  const paxos::CommandIndex next = gateway_.feed().applied.next();
  pending_ = gateway_.WhenApplied(next, [this](const paxos::Status& /*applied*/) {
    Await();
    Look();
  });
}

void Watches::Look() {
  if (!pending_) return;
  const KeyFeed feed = gateway_.feed();
  const Revision after = std::exchange(seen_, feed.revision);
  if (after < feed.oldest_for_watchers()) {
    Audience all;
    for (const auto& [name, audience] : by_name_) all.insert(audience.begin(), audience.end());
    for (const auto& [id, own] : all) own->watcher_.OnChangesMissed(after);
    return;
  }
  told_ = 0;
  told_beyond_.clear();
  std::set<std::string> with_aliases;
  for (const lockservice::detail::KeyEvent& event : feed.history.ForWatchers(after)) {
    const KeyRecord& key = event.key();
    if (key.space != KeySpace::kTree) continue;
    if (event.before && event.after) {
      Tell(EventType::kDataChanged, key.name);
      TellOfTranslations(EventType::kDataChanged, key);
    } else {
      Tell(event.after ? EventType::kCreated : EventType::kDeleted, key.name);
      if (!event.after) TellOfTranslations(EventType::kDeleted, key);
      if (!event.after && (key.kind == KeyKind::kPlaceholder || key.Waits()))
        with_aliases.emplace(ParentOf(key.name));
      Tell(EventType::kChildrenChanged, ParentOf(key.name));
    }
  }
  for (const std::string& parent : with_aliases) TellOfAliases(parent);
}

void Watches::TellOfTranslations(EventType type, const KeyRecord& node) {
  if (RecipeOf(node).empty()) return;
  for (const std::string_view recipe : kLibraryRecipes) {
    const std::string name = TranslatedName(node, recipe);
    if (recipe != RecipeOf(node) && by_name_.contains(name)) Tell(type, name);
  }
}

// A data watch is only set on what exists, and those of stored nodes that are gone have fired.
void Watches::TellOfAliases(const std::string& parent) {
  const lockservice::detail::KeyStore& store = gateway_.feed().store;
  const KeySpan below = KeySpan::OfChildren(parent);
  std::vector<std::string> gone;
  for (auto at = by_name_.lower_bound(below.first);
       at != by_name_.end() && below.Contains(at->first); ++at) {
    const std::string& name = at->first;
    if (ParentOf(name) != parent || IsBuiltIn(name) || store.Find(KeySpace::kTree, name) != nullptr)
      continue;
    Audience audience;
    Gather(name, kDataWatch, audience);
    if (!audience.empty() && PlaceholderBehind(store, name) == nullptr &&
        ContenderBehind(store, name) == nullptr)
      gone.push_back(name);
  }
  for (const std::string& alias : gone) Tell(EventType::kDeleted, alias);
}

// A connection gets one notification, however many of its watches the change meets.
void Watches::Tell(EventType type, std::string_view name) {
  const bool is_of_children = type == EventType::kChildrenChanged;
  const WatchKinds once = (is_of_children ? 0 : kDataWatch | kAbsenceWatch) |
                          (is_of_children || type == EventType::kDeleted ? kChildWatch : 0);
  Audience audience;
  Gather(name, once | kPersistentWatch, audience);
  for (std::string_view above = name; !is_of_children; above = ParentOf(above)) {
    Gather(above, kRecursiveWatch, audience);
    if (above.empty()) break;
  }
  for (const auto& [id, own] : audience) {
    if (own->Remove(name, once) || ++told_ <= kNotificationsMax ||
        ++told_beyond_[id] <= kFewNotifications)
      own->watcher_.Notify(type, name);
    else
      own->watcher_.OnChangesMissed(seen_);
  }
}

void Watches::Gather(std::string_view name, WatchKinds kinds, Audience& audience) const {
  const auto found = by_name_.find(name);
  if (found == by_name_.end()) return;
  for (const auto& [id, own] : found->second) {
    if (own->Has(name, kinds)) audience.emplace(id, own);
  }
}

}  // namespace lockservice::doors::zookeeper
