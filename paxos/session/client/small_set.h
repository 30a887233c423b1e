// An ordered set that needs no allocation while it has only one element. Most clients have one call
// at a time, and each call is in several such sets.
#pragma once

#include <optional>
#include <set>
#include <utility>

namespace paxos {

template <class T>
class SmallSet {
 public:
  [[nodiscard]] bool empty() const { return !least_.has_value(); }
  // None if the set is empty.
  [[nodiscard]] const std::optional<T>& least() const { return least_; }

  void Insert(T value) {
    if (empty()) {
      least_ = value;
    } else if (value < *least_) {
      rest_.insert(rest_.begin(), std::exchange(*least_, value));
    } else if (*least_ < value) {
      rest_.insert(rest_.end(), value);
    }
  }

  // Whether it was there.
  bool Erase(const T& value) {
    if (least_ != value) return rest_.erase(value) > 0;
    least_.reset();
    if (!rest_.empty()) least_ = rest_.extract(rest_.begin()).value();
    return true;
  }

 private:
  std::optional<T> least_;
  std::set<T> rest_;  // all greater
};

}  // namespace paxos
