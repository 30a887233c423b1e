#include "lockservice/doors/leasing/hold_ends.h"

#include <algorithm>
#include <utility>

#include "lockservice/doors/gateway.h"

namespace lockservice::doors::leasing {

HoldEnds::Last HoldEnds::Of(const KeyFeed& feed, const std::string& lock) {
  if (heard_ < feed.events.newest()) CatchUp(feed);
  return Find(std::hash<std::string>{}(lock));
}

HoldEnds::Last HoldEnds::Find(std::size_t hash) const {
  for (const ByLock* ends : {&newer_, &older_}) {
    if (const auto found = ends->find(hash); found != ends->end()) return found->second;
  }
  return {};
}

void HoldEnds::CatchUp(const KeyFeed& feed) {
  const paxos::CommandIndex newest = feed.events.newest().index;
  if (newest.value() > kRecent)
    heard_ = std::max(heard_, EndOf(paxos::CommandIndex{newest.value() - kRecent}));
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
  if (!EndsHold(event.change) && event.change != Change::kCleared) return;
  const paxos::CommandIndex index = event.position.index;
  const std::size_t hash = std::hash<std::string>{}(event.name);
  Last last = Find(hash);
  if (EndsHold(event.change)) last.any = index;

  const auto changes = feed.history.ForWatchers({});
  const auto first =
      std::ranges::lower_bound(changes.begin(), changes.end(), index, {}, &KeyEvent::version);
  const auto behind = std::ranges::upper_bound(first, changes.end(), index, {}, &KeyEvent::version);
  const auto is_its_key = [&event](const KeyEvent& change) {
    const KeyRecord* key = change.before.get();
    return key != nullptr && key->token == event.token && key->space == KeySpace::kFlat && key->tie;
  };
  const bool is_forgotten =
      first == changes.begin() && feed.history.forgotten_here() > newest_token_;
  if (!is_forgotten && event.mode != Mode::kEtcdRecipe && std::none_of(first, behind, is_its_key)) {
    last.keyless = index;
    last.revision =
        std::max(newest_token_, first == changes.begin() ? Revision{} : std::prev(first)->revision);
  }
  if (newer_.size() == kRecent) older_ = std::exchange(newer_, {});
  newer_[hash] = last;
}

}  // namespace lockservice::doors::leasing
