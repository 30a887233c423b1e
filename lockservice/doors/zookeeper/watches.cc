#include "lockservice/doors/zookeeper/watches.h"

#include <utility>
#include <vector>

#include "lockservice/doors/zookeeper/recipes.h"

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
  for (const lockservice::detail::KeyEvent& event : feed.history.ForWatchers(after)) {
    const KeyRecord& key = event.key();
    if (key.space != KeySpace::kTree) continue;
    if (event.before && event.after) {
      Tell(EventType::kDataChanged, key.name);
    } else {
      Tell(event.after ? EventType::kCreated : EventType::kDeleted, key.name);
      if (!event.after && key.kind == KeyKind::kPlaceholder) TellOfAlias(key);
      Tell(EventType::kChildrenChanged, ParentOf(key.name));
    }
  }
}

// The contender that gave the alias its name may be gone too, so this goes by the number.
void Watches::TellOfAlias(const KeyRecord& placeholder) {
  const std::string_view name = placeholder.name;
  const std::string_view number = name.substr(name.size() - kSequenceDigits);
  if (name.find("/held-at-another-door-") != std::string_view::npos) return;
  const KeySpan siblings = KeySpan::OfChildren(std::string(ParentOf(name)));
  std::vector<std::string> aliases;
  for (auto at = by_name_.lower_bound(siblings.first);
       at != by_name_.end() && siblings.Contains(at->first); ++at) {
    const std::string& watched = at->first;
    if (watched.ends_with(number) && watched != name && ParentOf(watched) == ParentOf(name) &&
        MayBeContender(watched) && gateway_.feed().store.Find(KeySpace::kTree, watched) == nullptr)
      aliases.push_back(watched);
  }
  for (const std::string& alias : aliases) Tell(EventType::kDeleted, alias);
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
