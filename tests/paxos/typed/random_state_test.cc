// Random values of every type that a state may have must come back from a snapshot as they were.
// QUORATE_SEEDS and QUORATE_FIRST_SEED choose the seeds.
#include <gtest/gtest.h>

#include <boost/serialization/bitset.hpp>
#include <boost/serialization/complex.hpp>
#include <boost/serialization/forward_list.hpp>
#include <cmath>

#include "paxos/base/random.h"
#include "paxos/typed/machine.h"
#include "tests/seeds.h"

namespace random_state_test {

using paxos::Random;
using paxos::shape::kIs;

enum class Tiny : std::int8_t {};
enum class Unsigned : std::uint32_t {};
enum class Wide : std::uint64_t {};
enum class SignedWide : std::int64_t {};

// Many are equivalent, and only their order tells them apart.
struct Job {
  std::uint8_t priority = 0;
  std::string name;
  bool operator<(const Job& other) const { return priority % 3 < other.priority % 3; }
  auto Fields() { return std::tie(priority, name); }
  void serialize(auto& archive, unsigned /*version*/) { archive& priority& name; }
};

// NOLINTBEGIN(misc-no-recursion): the values are trees
struct Tree {
  Wide id{};
  std::vector<Tree> children;
  std::unique_ptr<Tree> own;
  std::shared_ptr<Job> job;
  auto Fields() { return std::tie(id, children, own, job); }
  void serialize(auto& archive, unsigned /*version*/) { archive& id& children& own& job; }
};

template <class T>
concept Tuple = kIs<T, std::tuple> || kIs<T, std::pair>;
template <class T>
concept Pointer = kIs<T, std::unique_ptr> || kIs<T, std::shared_ptr>;
template <class T>
concept Unordered = requires {
  typename T::hasher;
};

// Often at the edge of some width.
std::uint64_t DrawBits(Random& random) {
  const std::uint64_t edge = (std::uint64_t{1} << random.Below(64)) - random.Below(2);
  const std::array bits{random.Next(), random.Below(3),         edge,
                        -edge,         std::uint64_t{1} << 31U, -(std::uint64_t{1} << 31U)};
  return bits.at(random.Below(bits.size()));
}

template <class T>
void Draw(Random& random, T& value, std::uint64_t size);

template <class T>
void DrawElements(Random& random, T& all, std::uint64_t size) {
  for (std::uint64_t left = random.Below(size + 1); left > 0; --left) {
    typename paxos::detail::ElementOf<T>::type element{};
    Draw(random, element, size / 2);
    if constexpr (kIs<T, std::forward_list>)
      all.push_front(std::move(element));
    else
      all.insert(all.end(), std::move(element));
  }
}

// NOLINTNEXTLINE(readability-function-cognitive-complexity): one branch for each kind of type
template <class T>
void Draw(Random& random, T& value, std::uint64_t size) {
  const auto draw = [&](auto&... each) { (Draw(random, each, size), ...); };
  if constexpr (std::is_same_v<T, bool>) {
    value = random.Chance(1, 2);
  } else if constexpr (std::is_integral_v<T> || std::is_enum_v<T> || paxos::shape::Duration<T> ||
                       std::is_same_v<T, std::bitset<70>>) {
    value = static_cast<T>(DrawBits(random));
  } else if constexpr (std::is_floating_point_v<T>) {
    using Limits = std::numeric_limits<T>;
    const std::array<T, 5> all{-T{0}, Limits::quiet_NaN(), Limits::infinity(), Limits::denorm_min(),
                               static_cast<T>(random.Next()) / 3};
    value = all.at(random.Below(all.size()));
  } else if constexpr (kIs<T, std::complex>) {
    value = {static_cast<long double>(random.Next()) / 3, -0.1L};
  } else if constexpr (paxos::shape::TimePoint<T>) {
    value = T(typename T::duration(DrawBits(random)));
  } else if constexpr (Tuple<T>) {
    std::apply(draw, value);
  } else if constexpr (requires { value.Fields(); }) {
    std::apply(draw, value.Fields());
  } else if constexpr (kIs<T, std::optional>) {
    if (random.Chance(2, 3)) draw(value.emplace());
  } else if constexpr (Pointer<T>) {
    if (size == 0 || random.Chance(1, 3)) return;
    value = std::make_unique<typename T::element_type>();
    Draw(random, *value, size / 2);
  } else if constexpr (kIs<T, std::variant>) {
    boost::serialization::EmplaceAlternative(value, random.Below(std::variant_size_v<T>));
    std::visit(draw, value);
  } else if constexpr (paxos::detail::kIsArray<T>) {
    for (auto& element : value) draw(element);
  } else if constexpr (!std::is_same_v<T, std::monostate>) {
    DrawElements(random, value, size);
  }
}

// NOLINTNEXTLINE(readability-function-cognitive-complexity): one branch for each kind of type
template <class T>
bool AreSame(const T& a, const T& b) {
  const auto same = [](const auto& x, const auto& y) { return AreSame(x, y); };
  if constexpr (std::is_floating_point_v<T>) {
    return (a == b || (std::isnan(a) && std::isnan(b))) && std::signbit(a) == std::signbit(b);
  } else if constexpr (Tuple<T>) {
    return [&]<std::size_t... kIndex>(std::index_sequence<kIndex...> /*all*/) {
      return (same(std::get<kIndex>(a), std::get<kIndex>(b)) && ...);
    }
    (std::make_index_sequence<std::tuple_size_v<T>>{});
  } else if constexpr (requires(T each) { each.Fields(); }) {
    return same(const_cast<T&>(a).Fields(), const_cast<T&>(b).Fields());
  } else if constexpr (kIs<T, std::optional> || Pointer<T>) {
    return a && b ? same(*a, *b) : !a && !b;
  } else if constexpr (kIs<T, std::variant>) {
    return std::visit(
        [&]<class Held>(const Held& x) {
          return a.index() == b.index() && same(x, std::get<Held>(b));
        },
        a);
  } else if constexpr (Unordered<T>) {
    return std::is_permutation(a.begin(), a.end(), b.begin(), b.end(), same);
  } else if constexpr (std::ranges::range<T>) {
    return std::equal(std::begin(a), std::end(a), std::begin(b), std::end(b), same);
  } else {
    return a == b;
  }
}
// NOLINTEND(misc-no-recursion)

template <class Value>
struct Holder {
  using Call = std::uint64_t;  // a seed
  void Apply(std::uint64_t seed) {
    Random random(seed);
    Draw(random, value, 8);
  }
  void serialize(auto& archive, unsigned /*version*/) { archive& value; }
  Value value{};
};

// Leaves other bytes in the memory that the next state gets, and so in its padding.
void SoilTheHeap(char fill) {
  std::vector<std::string> blocks;
  for (std::size_t bytes = 16; bytes < 1024; bytes += 8) blocks.emplace_back(bytes, fill);
}

template <class Value>
std::unique_ptr<paxos::Typed<Holder<Value>>> DrawMachine(std::uint64_t seed, char fill) {
  SoilTheHeap(fill);
  auto machine = std::make_unique<paxos::Typed<Holder<Value>>>();
  machine->Apply({}, paxos::EncodeCall<Holder<Value>>(seed));
  return machine;
}

enum class Bytes : std::uint8_t { kEqual, kMayDiffer };

template <class... Values>
void ExpectToComeBack(Bytes bytes = Bytes::kEqual) {
  using Value = std::tuple<Values...>;
  paxos::ForEachSeed(100, [bytes](std::uint64_t seed) {
    const auto original = DrawMachine<Value>(seed, 'a');
    paxos::Typed<Holder<Value>> loaded;
    ASSERT_EQ(loaded.Restore(original->Snapshot()), paxos::Status::Ok());
    EXPECT_TRUE(AreSame(loaded.logic().value, original->logic().value));
    if (bytes == Bytes::kMayDiffer) return;
    EXPECT_TRUE(loaded.Snapshot() == original->Snapshot());
    EXPECT_TRUE(DrawMachine<Value>(seed, 'b')->Snapshot() == original->Snapshot());
  });
}

TEST(RandomStateTest, F1_NumbersEnumsAndTimesComeBack) {
  ExpectToComeBack<bool, char, wchar_t, char32_t, std::int16_t, std::uint64_t, float, double,
                   long double, std::byte, Tiny, Unsigned, Wide, SignedWide,
                   std::chrono::nanoseconds, std::chrono::sys_seconds, std::bitset<70>>();
}

TEST(RandomStateTest, F1_SequencesComeBackWithoutTheirPadding) {
  using Padded = std::pair<char, std::int64_t>;
  ExpectToComeBack<std::string, std::wstring, std::vector<bool>, std::vector<Wide>,
                   std::vector<Padded>, std::vector<std::pair<Padded, long double>>,
                   std::array<Padded, 70>, std::vector<std::complex<long double>>,
                   std::deque<std::array<long double, 2>>, std::list<SignedWide>,
                   std::forward_list<Job>>();
}

TEST(RandomStateTest, F1_OrderedContainersKeepTheOrderOfEquivalentElements) {
  ExpectToComeBack<std::set<Wide>, std::multiset<Job>, std::multimap<Job, std::multiset<Job>>,
                   std::map<SignedWide, std::optional<std::string>, std::greater<>>>();
}

TEST(RandomStateTest, F1_UnorderedContainersKeepTheirElements) {
  ExpectToComeBack<std::unordered_set<Wide>, std::unordered_multiset<bool>,
                   std::unordered_map<std::string, std::multiset<Job>>,
                   std::unordered_multimap<Tiny, Wide>>(Bytes::kMayDiffer);
}

TEST(RandomStateTest, F1_VariantsTreesAndPointersComeBack) {
  using Choice = std::variant<std::monostate, Wide, std::optional<long double>, Tree>;
  ExpectToComeBack<std::vector<Choice>, std::map<Wide, std::shared_ptr<Tree>>>();
}

}  // namespace random_state_test
