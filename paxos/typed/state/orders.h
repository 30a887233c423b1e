// The order of sets and maps: whether it follows from the elements' values, and whether it would
// come back.
//
// A comparator is not saved. A loaded container has the one that the state's constructors and
// `serialize` give it, which only a load can show. So a state in which that may be another one, or
// in which a comparator may read a pointer's target before that is loaded, is loaded on trial.
#pragma once

#include <algorithm>
#include <array>
#include <functional>
#include <memory>
#include <string_view>
#include <type_traits>

#include "paxos/codec/shape.h"
#include "paxos/typed/standard_types.h"
#include "paxos/typed/state/archives.h"
#include "paxos/typed/state/values.h"

namespace paxos::detail {

// ---- what cannot be compared

template <class T>
inline constexpr bool kHasAddress = std::is_pointer_v<T>;
template <class T, std::size_t kSize>
inline constexpr bool kHasAddress<std::array<T, kSize>> = kHasAddress<T>;
template <template <class...> class Template, class... Parts>
inline constexpr bool kHasAddress<Template<Parts...>> = [] {
  using T = Template<Parts...>;
  constexpr bool kComparesParts = shape::kIs<T, std::pair> || shape::kIs<T, std::tuple> ||
                                  shape::kIs<T, std::optional> || shape::kIs<T, std::variant> ||
                                  shape::kIs<T, std::vector>;
  return shape::kIs<T, std::shared_ptr> || shape::kIs<T, std::unique_ptr> ||
         shape::kIs<T, std::weak_ptr> || (kComparesParts && (kHasAddress<Parts> || ...));
}();

template <class T, class Order = typename T::key_compare>
inline constexpr bool kHasPlainOrder =
    shape::kIs<Order, std::less> || shape::kIs<Order, std::greater> ||
    shape::kIs<Order, std::owner_less>;

// The order of its elements does not follow from their values.
template <class T>
concept HasOwnOrder = requires {
  typename T::hasher;
}
|| (kHasAddress<typename T::key_type> && kHasPlainOrder<T>);

// ---- what may not come back

template <OrderedNodes T>
auto ComparatorOf(const T& all) {
  return all.key_comp();
}
// A hash may have any state, since the elements are hashed anew.
template <HashedNodes T>
auto ComparatorOf(const T& all) {
  return all.key_eq();
}

template <class T>
concept ComparesWithState = !std::is_empty_v<decltype(ComparatorOf(std::declval<T>()))>;
template <class T>
concept MayReadTargets = kHasAddress<typename T::key_type> &&
    ((OrderedNodes<T> && !requires { requires kHasPlainOrder<T>; }) ||
     (HashedNodes<T> && !shape::kIs<typename T::hasher, std::hash>));
template <class T>
concept MayLoseOrder = ComparesWithState<T> || MayReadTargets<T>;

inline std::string WhyOrderIsLost(const std::type_info& container) {
  return NameOfType(container) +
         " would come back in another order. A comparator is not saved: let serialize restore it "
         "before the container. If it follows pointers, name the fields that it reads before them";
}

// Equal for two comparators that are surely alike, and for all of which nobody can tell.
template <class Comparator>
std::size_t DigestOfComparator(const Comparator& comparator) {
  if constexpr (std::is_pointer_v<Comparator>) {
    return std::hash<Comparator>()(comparator);
  } else if constexpr (shape::kIs<Comparator, std::function>) {
    return comparator.target_type().hash_code();
  } else if constexpr (PlainData<Comparator>) {
    std::array<char, sizeof(Comparator)> bytes{};
    if (CopyWithoutPadding(comparator, bytes.data()))
      return std::hash<std::string_view>()({bytes.data(), bytes.size()});
  }
  return 0;
}

template <class Container>
void NoteOrder(StateOutput& archive, const Container& all) {
  if constexpr (MayLoseOrder<Container>) {
    // Only a cycle of pointers leads to a target that is not loaded yet.
    if (!ComparesWithState<Container> && !archive.tracking().innermost().is_in_tracked) return;
    std::size_t& digest = archive.DigestOfOrder(typeid(Container));
    digest += DigestOfComparator(ComparatorOf(all));
    if constexpr (HashedNodes<Container>) {
      for (const auto& element : all) {
        if constexpr (requires { typename Container::mapped_type; })
          digest += all.contains(element.first) ? 1U : 0U;
        else
          digest += all.contains(element) ? 1U : 0U;
      }
    }
  }
}

}  // namespace paxos::detail

namespace boost::serialization {

template <paxos::detail::HasOwnOrder Container>
void save(archive::binary_oarchive& ar, const Container& all, const version_type& version) {
  if (const auto* ours = paxos::detail::StateOutput::Of(ar))
    ours->OnUnequalBytes(typeid(Container), "is ordered by hashes or addresses");
  save(ar, all, QuoratePassedVersion{version});
}

}  // namespace boost::serialization
