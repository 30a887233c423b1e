#include "lockservice/doors/leasing/key_follower.h"

#include <vector>

namespace lockservice::doors::leasing {

KeyFollower::Ticket KeyFollower::When(Gateway& gateway, KeySpan span, OnChange on_change) {
  gateway_ = &gateway;
  if (!pending_) {
    seen_ = gateway.feed().revision;
    heard_ = gateway.feed().events.newest();
    Await();
  }
  by_prefix_.emplace(span.prefix(), ++last_id_);
  ++lengths_[span.prefix().size()];
  waiters_.emplace(last_id_, Waiter{std::move(span), std::move(on_change)});
  return {this, Withdrawal{last_id_}};
}

void KeyFollower::Await() {
  pending_ = gateway_->WhenApplied(gateway_->feed().applied.next(), [this](paxos::Status applied) {
    Await();
    applied.ok() ? Look() : WakeAll(std::move(applied));
  });
}

void KeyFollower::Withdraw(std::uint64_t id) {
  if (const auto waiter = waiters_.extract(id)) Unlist(id, waiter.mapped().span);
  if (waiters_.empty()) pending_.reset();
}

void KeyFollower::Unlist(std::uint64_t id, const KeySpan& span) {
  const std::string_view prefix = span.prefix();
  if (by_prefix_.erase({std::string(prefix), id}) > 0 && --lengths_[prefix.size()] == 0)
    lengths_.erase(prefix.size());
}

void KeyFollower::Look() {
  if (!pending_) return;
  const KeyFeed feed = gateway_->feed();
  const Revision after = std::exchange(seen_, feed.revision);
  const EventPosition heard = std::exchange(heard_, feed.events.newest());
  if (after < feed.oldest_for_watchers() || heard < feed.events.forgotten()) return WakeAll(after);
  Due due;
  misses_ = 0;
  for (const lockservice::detail::KeyEvent& event : feed.history.ForWatchers(after)) {
    if (event.key().space == KeySpace::kFlat) FindDue(event, due);
  }
  if (heard < heard_) FindDueForLocks(feed, heard, due);
  Wake(due);
}

// Those whose keys have changed are no longer listed.
void KeyFollower::FindDueForLocks(const KeyFeed& feed, EventPosition after, Due& due) {
  feed.events.NamesAfter(after, [&](std::string_view name) {
    if (!lengths_.contains(name.size())) return;
    auto at = by_prefix_.lower_bound({std::string(name), 0});
    while (at != by_prefix_.end() && at->first == name) {
      const std::uint64_t id = (at++)->second;
      if (waiters_.at(id).span.end) continue;
      Unlist(id, waiters_.at(id).span);
      due.emplace(id, feed.revision);
    }
  });
}

// A span can share the key's prefix without containing the key. After many such misses it is woken
// in vain, and its waiter reads the events itself, in slices.
void KeyFollower::FindDue(const lockservice::detail::KeyEvent& event, Due& due) {
  constexpr std::size_t kMissesMax = 200'000;
  const std::string& name = event.key().name;
  std::vector<std::uint64_t> found;
  for (const auto& [length, count] : lengths_) {
    if (length > name.size()) break;
    const std::pair<std::string, std::uint64_t> first{name.substr(0, length), 0};
    for (auto at = by_prefix_.lower_bound(first);
         at != by_prefix_.end() && at->first == first.first; ++at) {
      if (waiters_.at(at->second).span.Contains(name) || ++misses_ > kMissesMax)
        found.push_back(at->second);
    }
  }
  for (const std::uint64_t id : found) {
    Unlist(id, waiters_.at(id).span);
    due.emplace(id, event.revision.prev());
  }
}

void KeyFollower::WakeAll(const paxos::Result<Revision>& outcome) {
  Due due;
  for (const auto& [id, waiter] : waiters_) due.emplace(id, outcome);
  Wake(due);
}

// A callback may end the waits of others.
void KeyFollower::Wake(const Due& due) {
  for (const auto& [id, outcome] : due) {
    const auto waiter = waiters_.find(id);
    if (waiter == waiters_.end()) continue;
    const OnChange on_change = std::move(waiter->second.on_change);
    Withdraw(id);
    on_change(outcome);
  }
}

}  // namespace lockservice::doors::leasing
