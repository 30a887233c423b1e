#include "lockservice/doors/redis/locks/holder_order.h"

#include <iterator>

namespace lockservice::doors::redis {

bool HolderOrder::MayRun(const Lines& lines, Lines::const_iterator entry) {
  if (entry == lines.begin() || std::prev(entry)->first.first != entry->first.first) return true;
  const Entry& before = std::prev(entry)->second;
  return !before.waits && before.kind == Kind::kTry && entry->second.kind == Kind::kTry;
}

void HolderOrder::Place::Enter(Holder holder, Kind kind) {
  if (holders_.empty()) arrival_ = ++order_.arrivals_;
  Lines& lines = order_.LinesOf(holder);
  const auto [own, is_new] = lines.try_emplace({holder, arrival_}, Entry{this, kind});
  if (!is_new) return;
  holders_.push_back(holder);
  own->second.waits = !MayRun(lines, own);
  if (own->second.waits) ++blocked_;
}

void HolderOrder::Place::Leave() {
  for (const Holder holder : holders_) {
    Lines& lines = order_.LinesOf(holder);
    auto next = lines.erase(lines.find({holder, arrival_}));
    for (; next != lines.end() && next->second.waits && MayRun(lines, next); ++next) {
      next->second.waits = false;
      Place& place = *next->second.place;
      if (--place.blocked_ == 0) std::exchange(place.on_turn_, {})();
    }
  }
  holders_.clear();
  blocked_ = 0;
}

}  // namespace lockservice::doors::redis
