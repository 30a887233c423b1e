#include "lockservice/doors/leasing/hold_ends.h"

#include <algorithm>
#include <utility>

#include "lockservice/doors/gateway.h"

namespace lockservice::doors::leasing {

HoldEnds::Last HoldEnds::Of(const KeyFeed& feed, const std::string& lock) {
  if (heard_ < feed.events.newest()) CatchUp(feed);
  return Find(std::hash<std::string>{}(lock));
}

paxos::CommandIndex HoldEnds::ForgottenAt(const KeyFeed& feed) {
  const std::uint64_t newest = feed.events.newest().index.value();
  return std::max(feed.events.forgotten().index,
                  paxos::CommandIndex{newest > kRecent ? newest - kRecent : 1});
}

HoldEnds::Last HoldEnds::Find(std::size_t hash) const {
  for (const ByLock* ends : {&newer_, &older_}) {
    if (const auto found = ends->find(hash); found != ends->end()) return found->second;
  }
  return {};
}

void HoldEnds::CatchUp(const KeyFeed& feed) {
  const paxos::CommandIndex newest = feed.events.newest().index;
  heard_ = std::max(heard_, EndOf(ForgottenAt(feed).prev()));
  Event event;
  for (bool has_more = true; has_more;) {
    EventPage page;
    feed.events.FillPage(ReadEvents{"", true, heard_}, newest, page, [&](std::string_view bytes) {
      paxos::BinaryReader(bytes).Read(event);
      Hear(feed, event);
      return true;
    });
    heard_ = page.through;
    has_more = page.more;
  }
}

void HoldEnds::Hear(const KeyFeed& feed, const Event& event) {
  using lockservice::detail::KeyEvent;
  newest_token_ = std::max(newest_token_, event.token);
  const bool is_of_lock = EndsHold(event.change) || event.change == Change::kCleared;
  if (!is_of_lock && event.change != Change::kDeleted) return;
  const paxos::CommandIndex index = event.position.index;
  const std::size_t hash = std::hash<std::string>{}(event.name);
  Last last = Find(hash);
  (event.change == Change::kCleared ? last.cleared : last.any) = index;

  const auto changes = feed.history.ForWatchers({});
  const auto first =
      std::ranges::lower_bound(changes.begin(), changes.end(), index, {}, &KeyEvent::version);
  if (std::exchange(keyed_at_, index) != index) {
    keyed_.clear();
    for (auto change = first; change != changes.end() && change->version == index; ++change) {
      const KeyRecord* key = change->before.get();
      if (key != nullptr && key->space == KeySpace::kFlat && key->tie) keyed_.insert(key->token);
    }
  }
  const bool is_forgotten =
      first == changes.begin() && feed.history.forgotten_here() > newest_token_;
  if (is_of_lock && !is_forgotten && event.mode != Mode::kEtcdRecipe &&
      !keyed_.contains(event.token)) {
    last.keyless = index;
    last.revision =
        std::max(newest_token_, first == changes.begin() ? Revision{} : std::prev(first)->revision);
  }
  if (newer_.size() == kRecent) older_ = std::exchange(newer_, {});
  newer_[hash] = last;
}

}  // namespace lockservice::doors::leasing
