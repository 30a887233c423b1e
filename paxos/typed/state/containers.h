// The standard containers of a typed machine's state keep their order, and pointers to their
// elements. The bytes are Boost's.
//
// Boost loads an element on the stack, and moves it into the container. It then corrects the
// addresses that it tracks, but not those of keys, nor always those of members, so a pointer to one
// would dangle. And it puts each element of a multiset before its equals. Here an element is loaded
// where it stays, and goes to the end.
#pragma once

#include <boost/serialization/archive_input_unordered_map.hpp>
#include <boost/serialization/archive_input_unordered_set.hpp>
#include <concepts>
#include <forward_list>
#include <functional>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include "paxos/codec/shape.h"
#include "paxos/typed/standard_types.h"
#include "paxos/typed/state/archives.h"
#include "paxos/typed/state/orders.h"

namespace paxos::detail {

template <class Element>
using MadeForLoad = boost::serialization::detail::stack_construct<binary_iarchive, Element>;

// Makes the element of the next node in `cradle`. A class may not bear being copied before it is
// loaded, so it is moved only if the container has no other way to make one.
template <class Cradle>
auto MakeNode(binary_iarchive& archive, Cradle& cradle, unsigned version) {
  using Element = typename Cradle::value_type;
  if constexpr (std::is_default_constructible_v<Element>) {
    const auto place = cradle.emplace_hint(cradle.end());
    auto* const element = const_cast<Element*>(std::addressof(*place));
    std::destroy_at(element);
    try {
      boost::serialization::load_construct_data_adl(archive, element, version);
    } catch (...) {
      std::construct_at(element);
      throw;
    }
    return place;
  } else {
    MadeForLoad<Element> made(archive, version);
    return cradle.insert(cradle.end(), std::move(made.reference()));
  }
}

// `cradle` is an empty container with the same kind of nodes. It compares and hashes nothing.
template <class Container, class Cradle>
void LoadNode(binary_iarchive& archive, Container& all, Cradle& cradle, unsigned version) {
  const auto place = MakeNode(archive, cradle, version);
  archive >> const_cast<typename Container::value_type&>(*place);
  [[maybe_unused]] const auto* const element = std::addressof(*place);
  all.insert(all.end(), cradle.extract(place));
  if constexpr (OrderedNodes<Container> && MayLoseOrder<Container>) {
    const StateInput* const ours = StateInput::Of(archive);
    if (ours != nullptr && ours->is_trial() && std::addressof(*all.rbegin()) != element)
      throw StateRefused(WhyOrderIsLost(typeid(Container)));
  }
}

// Calls `load_one` with the elements' class version, once for each of them.
template <class LoadOne>
void LoadEach(binary_iarchive& archive, const std::function<void(std::size_t)>& prepare,
              const LoadOne& load_one) {
  boost::serialization::collection_size_type count;
  boost::serialization::item_version_type version(0);
  archive >> count;
  if (boost::serialization::library_version_type(3) < archive.get_library_version())
    archive >> version;
  if (prepare) prepare(std::as_const(count));
  for (std::size_t left = std::as_const(count); left > 0; --left) load_one(std::as_const(version));
}

template <class Container>
void LoadOrdered(binary_iarchive& archive, Container& all) {
  all.clear();
  Container cradle(all.key_comp(), all.get_allocator());
  LoadEach(archive, {}, [&](unsigned version) { LoadNode(archive, all, cradle, version); });
}

// Boost itself loads elements in place if they have a default constructor.
template <class Archive, class Element>
concept MovesElements =
    std::same_as<Archive, binary_iarchive> && !std::is_default_constructible_v<Element>;

template <class Sequence>
void LoadSequence(binary_iarchive& archive, Sequence& all) {
  all.clear();
  const auto prepare = [&]([[maybe_unused]] std::size_t count) {
    if constexpr (shape::kIs<Sequence, std::vector>) all.reserve(count);
  };
  LoadEach(archive, prepare, [&](unsigned version) {
    MadeForLoad<typename Sequence::value_type> made(archive, version);
    all.push_back(std::move(made.reference()));
    archive >> all.back();
  });
}

template <class Element, class Allocator>
void LoadSequence(binary_iarchive& archive, std::forward_list<Element, Allocator>& all) {
  all.clear();
  auto last = all.before_begin();
  LoadEach(archive, {}, [&](unsigned version) {
    MadeForLoad<Element> made(archive, version);
    last = all.insert_after(last, std::move(made.reference()));
    archive >> *last;
  });
}

// A key that is not loaded yet may be one that the user's hash cannot take. In libstdc++, a node
// has room for its hash unless the hash is quick and cannot throw, so there are two of these.
template <bool kCannotThrow>
struct NoHash {
  std::size_t operator()(const auto& /*key*/) const noexcept(kCannotThrow) { return 0; }
};

template <class Set, class Hash>
struct WithHash {
  using type = std::unordered_multiset<typename Set::key_type, Hash, typename Set::key_equal,
                                       typename Set::allocator_type>;
};
template <class Map, class Hash>
requires requires { typename Map::mapped_type; }
struct WithHash<Map, Hash> {
  using type = std::unordered_multimap<typename Map::key_type, typename Map::mapped_type, Hash,
                                       typename Map::key_equal, typename Map::allocator_type>;
};

template <class T>
concept Primitive = std::is_arithmetic_v<T> || std::is_enum_v<T> || std::same_as<T, std::string>;

// Boost makes one for each container, and calls it for each element.
template <class Container>
class HashedLoader {
 public:
  void operator()(binary_iarchive& archive, Container& all, unsigned version) {
    if constexpr (requires {
                    requires Primitive<typename Container::key_type>;
                    requires Primitive<typename Container::mapped_type>;
                  }) {
      // The cradle costs a quarter more, and is needless unless pointers lead to whole entries.
      using Entry = typename Container::value_type;
      using Loader = boost::archive::detail::iserializer<binary_iarchive, Entry>;
      if (!boost::serialization::singleton<Loader>::get_const_instance().tracking(0)) {
        Entry entry;
        archive >> entry;
        all.insert(std::move(entry));
        return;
      }
    }
    if (!cradle_) cradle_.emplace(0, typename Cradle::hasher(), all.key_eq(), all.get_allocator());
    LoadNode(archive, all, *cradle_, version);
  }

 private:
  using Quick = typename WithHash<Container, NoHash<true>>::type;
  using Cradle =
      std::conditional_t<std::same_as<typename Quick::node_type, typename Container::node_type>,
                         Quick, typename WithHash<Container, NoHash<false>>::type>;
  std::optional<Cradle> cradle_;
};

}  // namespace paxos::detail

namespace boost::archive {

template <paxos::detail::OrderedNodes Container>
void load_set_collection(binary_iarchive& ar, Container& all) {
  paxos::detail::LoadOrdered(ar, all);
}
template <paxos::detail::OrderedNodes Container>
void load_map_collection(binary_iarchive& ar, Container& all) {
  paxos::detail::LoadOrdered(ar, all);
}

}  // namespace boost::archive

namespace boost::serialization {

namespace stl {

template <paxos::detail::HashedNodes Container>
struct archive_input_unordered_set<archive::binary_iarchive, Container>
    : paxos::detail::HashedLoader<Container> {};
template <paxos::detail::HashedNodes Container>
struct archive_input_unordered_multiset<archive::binary_iarchive, Container>
    : paxos::detail::HashedLoader<Container> {};
template <paxos::detail::HashedNodes Container>
struct archive_input_unordered_map<archive::binary_iarchive, Container>
    : paxos::detail::HashedLoader<Container> {};
template <paxos::detail::HashedNodes Container>
struct archive_input_unordered_multimap<archive::binary_iarchive, Container>
    : paxos::detail::HashedLoader<Container> {};

}  // namespace stl

// These have the signatures of Boost's, and are preferred for their constraint.
template <class Archive, class U, class Allocator>
requires paxos::detail::MovesElements<Archive, U>
void load(Archive& ar, std::vector<U, Allocator>& all, const unsigned int /*version*/) {
  paxos::detail::LoadSequence(ar, all);
}
template <class Archive, class U, class Allocator>
requires paxos::detail::MovesElements<Archive, U>
void load(Archive& ar, std::deque<U, Allocator>& all, const unsigned int /*version*/) {
  paxos::detail::LoadSequence(ar, all);
}
template <class Archive, class U, class Allocator>
requires paxos::detail::MovesElements<Archive, U>
void load(Archive& ar, std::list<U, Allocator>& all, const unsigned int /*version*/) {
  paxos::detail::LoadSequence(ar, all);
}
template <class Archive, class U, class Allocator>
requires paxos::detail::MovesElements<Archive, U>
void load(Archive& ar, std::forward_list<U, Allocator>& all, const unsigned int /*version*/) {
  paxos::detail::LoadSequence(ar, all);
}

}  // namespace boost::serialization
