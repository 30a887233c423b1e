// How answers that list things stay within kAnswerBytesMax.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "lockservice/objects/query.h"

namespace lockservice {

// Lists things until the answer is full. The first always fits.
template <class Thing>
class BoundedList {
 public:
  // A `limit` of 0: any number.
  explicit BoundedList(std::vector<Thing>& list, std::size_t limit = 0,
                       std::size_t bytes_max = kAnswerBytesMax)
      : list_(list), limit_(limit), bytes_max_(bytes_max) {}

  // False: no room.
  bool Add(Thing thing) {
    bytes_ += SizeBound(thing);
    if (bytes_ > bytes_max_ || (limit_ != 0 && list_.size() >= limit_)) return false;
    list_.push_back(std::move(thing));
    return true;
  }

 private:
  std::vector<Thing>& list_;
  std::size_t limit_;
  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
};

// Where a ListLocks or ListValues begins in a map of names.
template <class Map, class List>
auto FirstListed(const Map& names, const List& list) {
  return list.after < list.prefix ? names.lower_bound(list.prefix) : names.upper_bound(list.after);
}

}  // namespace lockservice
