// Draws the types of a program, changes them, and compares the shapes [U3]. Each change that alters
// a meaning is refused, and no harmless change is. QUORATE_SEEDS and QUORATE_FIRST_SEED choose the
// seeds.
//
// It draws no change that shapes cannot see: two swapped fields or enumerators of one type, a field
// in a branch that zeros do not take, and an Apply that does something else.
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <map>
#include <set>

#include "paxos/base/random.h"
#include "paxos/typed/machine.h"
#include "tests/seeds.h"

namespace random_shapes_test {

using namespace paxos;

// ---- a program whose classes have the fields that `schema` says

constexpr std::size_t kDepths = 3;
struct Field {
  std::size_t type = 0;  // in Types
  std::uint32_t since = 1;
};
using Schema = std::array<std::vector<Field>, kDepths>;
const Schema* schema = nullptr;

struct Tree {
  std::vector<Tree> children;
  void serialize(auto& archive, unsigned /*version*/) { archive& children; }
};

template <std::size_t kDepth>
struct Left;
template <std::size_t kDepth>
struct Right;
template <std::size_t kDepth>
struct Renamed;

template <std::size_t kNext>
using Types =
    std::tuple<std::int32_t, std::uint32_t, long, long long, double, std::string,
               std::chrono::seconds, std::chrono::milliseconds, std::vector<int>,
               std::vector<long long>, std::set<int>, std::vector<long>, std::optional<int>,
               std::map<int, std::string>, std::array<int, 2>, std::array<int, 3>,
               std::pair<int, long>, Tree, Left<kNext>, Renamed<kNext>, std::optional<Left<kNext>>,
               std::variant<Left<kNext>, Right<kNext>>, std::variant<Renamed<kNext>, Right<kNext>>,
               std::variant<Left<kNext>, Right<kNext>, int>,
               std::variant<Right<kNext>, Left<kNext>>>;

template <std::size_t kDepth>
struct Drawn {
  template <class Archive>
  void serialize(Archive& archive, unsigned version);
  std::conditional_t<kDepth == kDepths, std::monostate, Types<kDepth + 1>> values;
};
// Three names for one shape.
template <std::size_t kDepth>
struct Left : Drawn<kDepth> {};
template <std::size_t kDepth>
struct Right : Drawn<kDepth> {};
template <std::size_t kDepth>
struct Renamed : Drawn<kDepth> {};

constexpr std::size_t kTypes = std::tuple_size_v<Types<0>>;
constexpr std::size_t kFirstWithNext = 18;  // this type and the later ones have the next class
// The second type reads what the first has written, with the same meaning. Of the changes between
// two types, these and their reverses are not drawn as harmful.
const std::vector<std::pair<std::size_t, std::size_t>> kHarmless = {
    {2, 3}, {11, 9}, {18, 19}, {21, 22}, {21, 23}};
constexpr std::size_t kRenamedVariant = 22;
constexpr std::size_t kLongerVariant = 23;

template <std::size_t kDepth>
template <class Archive>
void Drawn<kDepth>::serialize([[maybe_unused]] Archive& archive, unsigned /*version*/) {
  if constexpr (kDepth < kDepths) {
    for (const Field& field : schema->at(kDepth)) {
      const auto visit = [&](auto& value) {
        if (field.since == 1) archive& value;
        if (field.since == 2) archive& Since<2>(value);
        if (field.since == 3) archive& Since<3>(value);
      };
      std::size_t type = 0;
      std::apply([&](auto&... value) { ((type++ == field.type ? visit(value) : void()), ...); },
                 values);
    }
  }
}

template <std::uint32_t kProgramLevel>
struct InCall {
  static constexpr std::uint32_t kLevel = kProgramLevel;
  using Call = Left<0>;
  void Apply(const Call& /*call*/) {}
};
template <std::uint32_t kProgramLevel>
struct InReply {
  static constexpr std::uint32_t kLevel = kProgramLevel;
  using Call = int;
  Left<0> Apply(int /*call*/) { return {}; }
};

template <std::uint32_t kProgramLevel>
struct InState : Left<0> {
  static constexpr std::uint32_t kLevel = kProgramLevel;
  using Call = int;
  void Apply(int /*call*/) {}
};

// Through their bytes, as they come from the log.
template <class Logic>
detail::ProgramShapes ShapesOf(const Schema& drawn) {
  schema = &drawn;
  detail::ShapeBuilder builder = detail::BuildKinds<Logic>();
  if constexpr (std::is_base_of_v<Left<0>, Logic>) detail::AddStateShape<Logic>(builder);
  return *detail::DecodeShapes(detail::EncodeShapes(builder.shapes()));
}

// ---- drawing and changing it

// It has level 2, and each of its classes is in use.
Schema DrawSchema(Random& random) {
  Schema drawn;
  for (std::vector<Field>& fields : drawn) {
    const auto since = [&] { return random.Chance(1, 4) ? 2U : 1U; };
    for (std::uint64_t i = random.Below(5); i > 0; --i)
      fields.push_back({random.Below(kTypes), since()});
    const auto place = static_cast<std::ptrdiff_t>(random.Below(fields.size() + 1));
    fields.insert(fields.begin() + place, {random.Between(kFirstWithNext, kTypes - 1), since()});
    for (Field& field : fields)
      if (field.type == kFirstWithNext + 1 || field.type == kRenamedVariant) --field.type;
  }
  return drawn;
}

void Insert(Random& random, std::vector<Field>& fields, std::uint32_t since) {
  const auto place = static_cast<std::ptrdiff_t>(random.Below(fields.size() + 1));
  fields.insert(fields.begin() + place, {random.Below(kTypes), since});
}

void ChangeHarmlessly(Random& random, Schema& drawn) {
  for (std::vector<Field>& fields : drawn) {
    for (Field& field : fields) {
      const auto& [from, to] = kHarmless[random.Below(kHarmless.size())];
      if (field.type == from) field.type = to;
    }
    if (random.Chance(1, 2)) Insert(random, fields, 3);
  }
}

// A variant with Renamed may be a rename of either order, so only harmless changes bring it.
bool IsHarmful(std::size_t from, std::size_t to) {
  if (from == to || to == kRenamedVariant) return false;
  if (from == kLongerVariant) return true;
  return std::ranges::none_of(kHarmless, [&](const auto& pair) {
    return pair == std::pair(from, to) || pair == std::pair(to, from);
  });
}

// False: nothing has changed.
bool TryToChangeMeaning(Random& random, Schema& drawn) {
  std::vector<Field>& fields = drawn.at(random.Below(kDepths));
  const std::size_t at = random.Below(fields.size());
  Field& field = fields[at];
  Field& other = fields[random.Below(fields.size())];
  switch (const std::size_t type = random.Below(kTypes); random.Below(5)) {
    case 0:
      return IsHarmful(field.type, type) && std::exchange(field.type, type) != type;
    case 1:
      if (!IsHarmful(field.type, other.type) && !IsHarmful(other.type, field.type)) return false;
      std::swap(field.type, other.type);
      return true;
    case 2:
      fields.erase(fields.begin() + static_cast<std::ptrdiff_t>(at));
      return true;
    case 3:
      Insert(random, fields, field.since);
      return true;
    default:
      field.since = field.since == 1 ? 2 : 1;
      return true;
  }
}

template <template <std::uint32_t> class Program>
void ExpectOnlyChangesOfMeaningRefused() {
  ForEachSeed(300, [](std::uint64_t seed) {
    Random random(seed);
    const Schema before = DrawSchema(random);
    const detail::ProgramShapes agreed = ShapesOf<Program<2>>(before);
    const auto expect = [&](const Schema& after, bool is_accepted) {
      const detail::ProgramShapes own = ShapesOf<Program<3>>(after);
      const Status checked = detail::CheckReads(own, agreed);
      EXPECT_EQ(checked.ok(), is_accepted) << checked.message();
      if (!is_accepted) return;
      EXPECT_TRUE(detail::CheckClientKind(own, agreed, &detail::ProgramShapes::calls, 0));
      EXPECT_TRUE(detail::CheckClientKind(agreed, own, &detail::ProgramShapes::calls, 0));
    };
    Schema harmless = before;
    ChangeHarmlessly(random, harmless);
    expect(harmless, true);

    Schema harmful = before;
    while (!TryToChangeMeaning(random, harmful)) {
    }
    if (random.Chance(1, 2)) Insert(random, harmful.at(random.Below(kDepths)), 3);
    expect(harmful, false);
  });
}

TEST(RandomShapesTest, U3_OnlyChangesOfMeaningInACallAreRefused) {
  ExpectOnlyChangesOfMeaningRefused<InCall>();
}

TEST(RandomShapesTest, U3_OnlyChangesOfMeaningInAReplyAreRefused) {
  ExpectOnlyChangesOfMeaningRefused<InReply>();
}

TEST(RandomShapesTest, U3_OnlyChangesOfMeaningInAStateAreRefused) {
  // The classes of a state are known only in a program that saves them.
  const Schema empty;
  schema = &empty;
  EXPECT_EQ(Typed<InState<3>>().Restore(Typed<InState<2>>().Snapshot()), Status::Ok());
  ExpectOnlyChangesOfMeaningRefused<InState>();
}

}  // namespace random_shapes_test
