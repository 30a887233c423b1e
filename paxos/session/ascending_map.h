// A map for keys that are added in ascending order and mostly leave in that order, as the ids of
// calls do. It has the members of std::map that their tables use. Under a steady load it allocates
// nothing, and finds a key by its distance from the first or the last.
//
// References to entries are valid until those are erased, and iterators until the map changes.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "paxos/check.h"

namespace paxos::detail {

// `Key` is a StrongId or a std::uint64_t.
template <class Key, class Value>
class AscendingMap {
 public:
  using key_type = Key;
  using value_type = std::pair<const Key, Value>;

 private:
  using Node = std::unique_ptr<std::optional<value_type>>;
  struct Place {
    std::uint64_t number = 0;
    Node node{};  // null: it was erased
  };

 public:
  class Iterator {
   public:
    using difference_type = std::ptrdiff_t;
    using value_type = AscendingMap::value_type;

    Iterator() = default;
    value_type& operator*() const { return **map_->places_[at_].node; }
    value_type* operator->() const { return &**this; }
    Iterator& operator++() {
      at_ = map_->FirstTakenFrom(at_ + 1);
      return *this;
    }
    Iterator operator++(int) { return std::exchange(*this, ++Iterator(*this)); }
    friend bool operator==(const Iterator&, const Iterator&) = default;

   private:
    friend AscendingMap;
    Iterator(const AscendingMap* map, std::size_t at) : map_(map), at_(at) {}

    const AscendingMap* map_ = nullptr;
    std::size_t at_ = 0;
  };

  AscendingMap() = default;
  AscendingMap(const AscendingMap& other) {
    for (const auto& [key, value] : other) try_emplace(end(), key, value);
  }
  AscendingMap(AscendingMap&& other) noexcept { Swap(other); }
  AscendingMap& operator=(AscendingMap other) noexcept {
    Swap(other);
    return *this;
  }
  ~AscendingMap() = default;

  [[nodiscard]] Iterator begin() const { return {this, first_}; }
  [[nodiscard]] Iterator end() const { return {this, places_.size()}; }
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  [[nodiscard]] bool contains(Key key) const { return find(key) != end(); }

  [[nodiscard]] Iterator find(Key key) const {
    const std::uint64_t number = NumberOf(key);
    if (size_ == 0 || number < places_[first_].number || number > places_.back().number)
      return end();
    std::size_t at = places_.size() - 1 - (places_.back().number - number);
    if (!IsAt(at, number)) at = first_ + (number - places_[first_].number);
    if (!IsAt(at, number)) at = Search(number);
    return IsAt(at, number) && places_[at].node ? Iterator(this, at) : end();
  }

  // `key` must be above all that were added before.
  template <class... Arguments>
  Iterator try_emplace(Iterator /*end*/, Key key, Arguments&&... arguments) {
    PAXOS_CHECK("CLIENT", places_.empty() || places_.back().number < NumberOf(key), key);
    if (spare_.empty()) spare_.push_back(std::make_unique<std::optional<value_type>>());
    spare_.back()->emplace(std::piecewise_construct, std::tuple(key),
                           std::forward_as_tuple(std::forward<Arguments>(arguments)...));
    places_.push_back({NumberOf(key), std::move(spare_.back())});
    spare_.pop_back();
    ++size_;
    return {this, places_.size() - 1};
  }

  // An entry that is out of the map. It must not outlive the map, which reuses its memory.
  class Extracted {
   public:
    Extracted(AscendingMap& map, Node node) : map_(map), node_(std::move(node)) {}
    Extracted(const Extracted&) = delete;
    Extracted& operator=(const Extracted&) = delete;
    ~Extracted() {
      node_->reset();
      if (map_.spare_.size() < kSpareMax) map_.spare_.push_back(std::move(node_));
    }
    [[nodiscard]] Value& mapped() const { return (*node_)->second; }

   private:
    AscendingMap& map_;
    Node node_;
  };

  Extracted extract(Iterator entry) {
    Node node = std::move(places_[entry.at_].node);
    first_ = FirstTakenFrom(first_);
    if (--size_ <= places_.size() / 8) CloseGaps();
    return {*this, std::move(node)};
  }
  void erase(Iterator entry) { extract(entry); }

 private:
  static constexpr std::size_t kSpareMax = 1024;

  static std::uint64_t NumberOf(std::uint64_t key) { return key; }
  static std::uint64_t NumberOf(const auto& key) { return key.value(); }
  [[nodiscard]] bool IsAt(std::size_t at, std::uint64_t number) const {
    return at < places_.size() && places_[at].number == number;
  }
  [[nodiscard]] std::size_t Search(std::uint64_t number) const {
    return static_cast<std::size_t>(std::ranges::lower_bound(places_, number, {}, &Place::number) -
                                    places_.begin());
  }
  [[nodiscard]] std::size_t FirstTakenFrom(std::size_t at) const {
    while (at < places_.size() && !places_[at].node) ++at;
    return at;
  }
  void CloseGaps() {
    std::erase_if(places_, [](const Place& place) { return !place.node; });
    first_ = 0;
    if (size_ == 0 && places_.capacity() > 4 * kSpareMax) places_.shrink_to_fit();
  }
  void Swap(AscendingMap& other) noexcept {
    places_.swap(other.places_);
    std::swap(first_, other.first_);
    std::swap(size_, other.size_);
  }

  std::vector<Place> places_;
  std::size_t first_ = 0;  // the first place that is taken
  std::size_t size_ = 0;
  std::vector<Node> spare_;
};

}  // namespace paxos::detail
