// An ordered set for elements that mostly come in ascending order and leave in the same order, as
// the ids, sequence numbers and alarms of calls do. Those cost no search and no allocation. Any
// other order costs what it does in a std::set, amortized.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <vector>

namespace paxos {

template <class T>
class SmallSet {
 public:
  [[nodiscard]] bool empty() const { return tree_.empty() && queue_.empty(); }
  // None if the set is empty.
  [[nodiscard]] std::optional<T> least() const {
    if (!tree_.empty()) return *tree_.begin();
    return queue_.empty() ? std::nullopt : std::optional(queue_[front_]);
  }

  void Insert(T value) {
    if (queue_.empty() ? tree_.empty() || *tree_.rbegin() < value : queue_.back() < value)
      return queue_.push_back(value);
    MoveToTree(value);
    tree_.insert(value);
  }

  // Whether it was there.
  bool Erase(const T& value) {
    if (!queue_.empty() && queue_[front_] == value) {
      PopFront();
      return true;
    }
    MoveToTree(value);
    return tree_.erase(value) > 0;
  }

 private:
  void MoveToTree(const T& last) {
    for (; !queue_.empty() && !(last < queue_[front_]); PopFront())
      tree_.insert(tree_.end(), queue_[front_]);
  }

  // A std::deque would take 600 bytes for a client with one call.
  void PopFront() {
    constexpr std::size_t kPlacesKept = 4096;
    if (2 * ++front_ < queue_.size()) return;
    queue_.erase(queue_.begin(), queue_.begin() + static_cast<std::ptrdiff_t>(front_));
    front_ = 0;
    if (queue_.empty() && queue_.capacity() > kPlacesKept) queue_.shrink_to_fit();
  }

  std::set<T> tree_;
  std::vector<T> queue_;  // ascending from `front_` on, and greater than all of `tree_`
  std::size_t front_ = 0;
};

}  // namespace paxos
