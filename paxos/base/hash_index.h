// Finds a value by its key in constant time. It cannot be iterated, so the order of its entries
// never shows in a reply or a snapshot.
//
// The entries lie in one array that is at most half full, each in the first free place from its
// hash on. A key is a StrongId, or has a function `HashOf(seed, key)` beside it. If clients are
// free to choose the keys, give a seed that they do not know.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "paxos/base/random.h"
#include "paxos/base/strong_id.h"

namespace paxos {

template <class Tag, class Rep>
constexpr std::uint64_t HashOf(std::uint64_t seed, StrongId<Tag, Rep> id) {
  return random_internal::Scramble(seed + id.value());
}

template <class Key, class Value>
class HashIndex {
 public:
  explicit HashIndex(std::uint64_t seed = 0) : seed_(seed) {}

  // Null: there is none. Valid until an entry is added or erased.
  [[nodiscard]] const Value* Find(const Key& key) const {
    if (size_ == 0) return nullptr;
    const Place& place = places_[PlaceFor(key)];
    return place.is_taken ? &place.value : nullptr;
  }
  [[nodiscard]] Value* Find(const Key& key) {
    return const_cast<Value*>(std::as_const(*this).Find(key));
  }

  // Begins to load what Find will look at.
  void Prefetch(const Key& key) const {
    if (size_ > 0) __builtin_prefetch(&places_[HomeOf(key)]);
  }

  // Adds an entry with Value{} if there is none.
  Value& operator[](const Key& key) {
    if (2 * size_ >= places_.size()) Resize(std::max(kPlacesMin, 2 * places_.size()));
    Place& place = places_[PlaceFor(key)];
    if (!std::exchange(place.is_taken, true)) ++size_;
    place.key = key;
    return place.value;
  }

  // The entries behind it move up where the gap would hide them from a search.
  void Erase(const Key& key) {
    if (size_ == 0) return;
    std::size_t gap = PlaceFor(key);
    if (!places_[gap].is_taken) return;
    for (std::size_t at = Wrap(gap + 1); places_[at].is_taken; at = Wrap(at + 1)) {
      if (Wrap(at - HomeOf(places_[at].key)) < Wrap(at - gap)) continue;
      places_[gap] = std::move(places_[at]);
      gap = at;
    }
    places_[gap] = Place{};
    --size_;
    if (places_.size() > kPlacesKept && size_ < places_.size() / 16) Resize(places_.size() / 4);
  }

  void Clear() { *this = HashIndex(seed_); }
  [[nodiscard]] std::size_t size() const { return size_; }

 private:
  // Sizes are powers of two. A table that fills and empties in each turn keeps its array.
  static constexpr std::size_t kPlacesMin = 8;
  static constexpr std::size_t kPlacesKept = 4096;

  struct Place {
    Key key{};
    Value value{};
    bool is_taken = false;
  };

  [[nodiscard]] std::size_t Wrap(std::uint64_t at) const { return at & mask_; }
  [[nodiscard]] std::size_t HomeOf(const Key& key) const { return Wrap(HashOf(seed_, key)); }

  // Where the key is, or would be put.
  [[nodiscard]] std::size_t PlaceFor(const Key& key) const {
    std::size_t at = HomeOf(key);
    while (places_[at].is_taken && places_[at].key != key) at = Wrap(at + 1);
    return at;
  }

  [[gnu::noinline]] void Resize(std::size_t places) {
    std::vector<Place> old = std::exchange(places_, std::vector<Place>(places));
    mask_ = places - 1;
    for (Place& place : old) {
      if (place.is_taken) places_[PlaceFor(place.key)] = std::move(place);
    }
  }

  std::uint64_t seed_;
  std::vector<Place> places_;
  std::size_t mask_ = 0;
  std::size_t size_ = 0;
};

}  // namespace paxos
