// Pointers, limits and forms of a typed machine's snapshot. random_state_test.cc has the values.
#include <gtest/gtest.h>

#include <boost/serialization/export.hpp>
#include <boost/serialization/forward_list.hpp>
#include <sstream>

#include "paxos/typed/machine.h"

namespace state_archive_test {

using paxos::ErrorReason;
using paxos::Result;
using paxos::Status;
using paxos::detail::SavePurpose;

constexpr SavePurpose kBesideRelease5{.core_level = paxos::kInstanceLevel};
constexpr SavePurpose kCompared{.is_compared = true};

template <class State>
Result<std::string> Save(const State& state, const SavePurpose& purpose = {}) {
  return paxos::ReadAll(
      [&](const auto& sink) { return paxos::detail::SaveState(state, 1, {purpose}, sink); });
}

template <class State>
std::unique_ptr<State> Load(const std::string& snapshot) {
  paxos::StateSource source(snapshot);
  return *paxos::detail::LoadState<State>(1, source);
}

template <class State>
std::unique_ptr<State> Reloaded(const State& state) {
  return Load<State>(*Save(state));
}

testing::AssertionResult IsRefused(const Result<std::string>& saved, const std::string& words) {
  const std::string why = saved ? "it is saved" : saved.error().message();
  if (why.find(words) != std::string::npos) return testing::AssertionSuccess();
  return testing::AssertionFailure() << why;
}

// ---- forms

enum class Id : std::uint64_t {};
constexpr Id kLowestInt{static_cast<std::uint64_t>(std::numeric_limits<int>::min())};

std::string ByPlainArchive(const auto& value) {
  std::ostringstream bytes;
  boost::archive::binary_oarchive(bytes, boost::archive::no_codecvt) << value;
  return bytes.str();
}

TEST(StateArchiveTest, U1_AWideEnumHasTheDocumentedBytes) {
  using namespace std::string_literals;
  EXPECT_TRUE(Save(std::pair(Id{7}, Id{5'000'000'000}))
                  ->ends_with("\x07\0\0\0\0\0\0\x80\0\xf2\x05\x2a\x01\0\0\0"s));
}

TEST(StateArchiveTest, U1_BesideOlderServersAStateHasTheirForm) {
  const std::vector ids{Id{7}, kLowestInt, Id{UINT64_MAX}};
  const std::string saved = *Save(ids, kBesideRelease5);
  EXPECT_NE(saved.find("quorate typed state 1"), std::string::npos);
  EXPECT_TRUE(saved.ends_with(ByPlainArchive(ids)));
  EXPECT_EQ(*Load<std::vector<Id>>(saved), ids);
}

TEST(StateArchiveTest, U1_BesideOlderServersAWideEnumIsRefused) {
  EXPECT_TRUE(IsRefused(Save(std::vector{Id{5'000'000'000}}, kBesideRelease5),
                        "state_archive_test::Id needs more than 32 bits"));
}

TEST(StateArchiveTest, AProgramsOwnArchivesKeepBoostsBytes) {
  EXPECT_EQ(ByPlainArchive(Id{5'000'000'000}), ByPlainArchive(705'032'704));
}

// The snapshot of a state that ends with the long double 1, as the other processor writes it.
template <class State>
Status LoadOfOtherProcessor(const State& state) {
  using namespace std::string_literals;
  const std::string of_x86 = "\0\0\0\0\0\0\0\x80\xff\x3f\0\0\0\0\0\0"s;
  const std::string of_arm = std::string(14, '\0') + "\xff\x3fQ";
  const bool is_arm = paxos::detail::kLongDoubleIsQuad;
  const std::string& own = is_arm ? of_arm : of_x86;
  std::string saved = *Save(state);
  EXPECT_TRUE(saved.ends_with(own));
  saved.replace(saved.size() - own.size(), own.size(), is_arm ? of_x86 : of_arm);
  paxos::StateSource source(saved);
  const auto loaded = paxos::detail::LoadState<State>(1, source);
  return loaded ? Status::Ok() : loaded.error();
}

TEST(StateArchiveTest, ALongDoubleOfTheOtherProcessorIsRefused) {
  for (const Status& loaded : {LoadOfOtherProcessor(1.0L), LoadOfOtherProcessor(std::vector{1.0L}),
                               LoadOfOtherProcessor(std::vector{std::pair(7, 1.0L)})})
    EXPECT_TRUE(loaded.message().starts_with("it has a long double of another"))
        << loaded.message();
}

TEST(StateArchiveTest, ASubnormalLongDoubleComesBack) {
  const std::vector tiny{std::numeric_limits<long double>::denorm_min()};
  EXPECT_EQ(*Reloaded(tiny), tiny);
  EXPECT_EQ(*Reloaded(tiny[0]), tiny[0]);
}

TEST(StateArchiveTest, U1_ALongDoubleInTheFormOfRelease5ComesBack) {
  const std::string saved = *Save(0.1L, kBesideRelease5);
  EXPECT_FALSE(saved.ends_with("Q"));
  EXPECT_EQ(*Load<long double>(saved), 0.1L);
}

struct NamesTheArchives {
  void serialize(boost::archive::binary_oarchive& archive, unsigned /*version*/) const {
    archive << id;
  }
  void serialize(boost::archive::binary_iarchive& archive, unsigned /*version*/) { archive >> id; }
  Id id{};
};

TEST(StateArchiveTest, ASerializeThatNamesBoostsArchivesIsExactToo) {
  EXPECT_EQ(Reloaded(NamesTheArchives{Id{1ULL << 40U}})->id, Id{1ULL << 40U});
}

struct WithNames {
  int first = 0;
  std::string second;
  friend PAXOS_SERIALIZE(WithNames, first, second);
};

TEST(StateArchiveTest, F1_FieldsWithNamesComeBack) {
  EXPECT_EQ(Reloaded(WithNames{1, "a"})->second, "a");
}

// ---- comparisons

struct Order {
  int amount = 0;
  bool operator<(const Order& other) const { return amount < other.amount; }
  void serialize(auto& archive, unsigned /*version*/) { archive& amount; }
};

TEST(StateArchiveTest, C4_AnOrderByHashesOrAddressesIsSavedButNotCompared) {
  const std::tuple<std::unordered_map<int, int>> by_hashes;
  EXPECT_TRUE(Save(by_hashes));
  EXPECT_TRUE(IsRefused(Save(by_hashes, kCompared), "std::unordered_map<int, int"));
  EXPECT_EQ(Save(std::set<std::shared_ptr<Order>>(), kCompared).error().reason(),
            ErrorReason::kNotComparable);
  EXPECT_FALSE(Save(std::set<std::pair<int, Order*>>(), kCompared));
  EXPECT_TRUE(Save(std::map<int, std::shared_ptr<Order>>(), kCompared));
}

struct Vouching {
  static constexpr bool kHasEqualSnapshots = true;
  using Call = int;
  void Apply(int /*call*/) {}
  void serialize(auto& archive, unsigned /*version*/) { archive& unused; }
  std::unordered_set<int> unused;
};

TEST(StateArchiveTest, C4_AMachineMayVouchForItsBytes) {
  const paxos::detail::SavingFor comparison(kCompared);
  EXPECT_EQ(paxos::Typed<Vouching>().SaveTo([](auto) { return Status::Ok(); }), Status::Ok());
}

TEST(StateArchiveTest, C4_PaddingIsNotComparedWithThatOfOlderServers) {
  const std::vector<std::pair<char, long>> padded(1);
  EXPECT_TRUE(Save(padded, kCompared));
  EXPECT_TRUE(Save(padded, kBesideRelease5));
  EXPECT_TRUE(IsRefused(Save(padded, {paxos::kInstanceLevel, true}), "upgrade all servers"));
}

// ---- pointers

struct Account {
  Order last;
  std::vector<Order> orders;
  void serialize(auto& archive, unsigned /*version*/) { archive& last& orders; }
};

class Unmakeable {
 public:
  explicit Unmakeable(int amount) { account.last.amount = amount; }
  void serialize(auto& archive, unsigned /*version*/) { archive& account; }
  Account account;

 private:
  friend boost::serialization::access;
  Unmakeable() = default;
};

struct Book {
  std::map<Order, Account> by_key;
  std::unordered_map<int, Account> by_hash;
  std::list<Unmakeable> listed;
  std::vector<const Order*> index;

  [[nodiscard]] std::vector<const Order*> Parts() const {
    const auto& [key, account] = *by_key.begin();
    return {&key, &account.last, account.orders.data(), &by_hash.at(4).last,
            &listed.front().account.last};
  }
  void serialize(auto& archive, unsigned /*version*/) { archive& by_key& by_hash& listed& index; }
};

TEST(StateArchiveTest, F1_PointersIntoContainersPointThereAgain) {
  Book book{{{Order{1}, Account{{2}, {{3}}}}}, {{4, Account{}}}, {Unmakeable(5)}, {}};
  book.index = book.Parts();
  const auto loaded = Reloaded(book);
  EXPECT_EQ(loaded->index, loaded->Parts());
}

TEST(StateArchiveTest, F1_AnEmptyListOfElementsWithoutADefaultConstructorComesBack) {
  EXPECT_TRUE(Reloaded(std::forward_list<Unmakeable>())->empty());
}

struct DeepKey {
  DeepKey() = default;
  explicit DeepKey(int amount) : order(std::make_unique<Order>(Order{amount})) {}
  DeepKey(const DeepKey& other) : DeepKey(other.order->amount) {}
  bool operator<(const DeepKey& other) const { return *order < *other.order; }
  void serialize(auto& archive, unsigned /*version*/) { archive& order; }
  std::unique_ptr<Order> order;
};

TEST(StateArchiveTest, F1_AKeyIsNotCopiedBeforeItIsLoaded) {
  EXPECT_EQ(Reloaded(std::map<DeepKey, int>{{DeepKey(1), 2}})->at(DeepKey(1)), 2);
}

struct Text {
  std::string letters;
};
void save(auto& archive, const std::shared_ptr<Text>& text, unsigned /*version*/) {
  archive << text->letters;
}
void load(auto& archive, std::shared_ptr<Text>& text, unsigned /*version*/) {
  text = std::make_shared<Text>();
  archive >> text->letters;
}

TEST(StateArchiveTest, APointerThatTheProgramSavesItselfIsLeftAlone) {
  std::tuple<Order, std::shared_ptr<Text>, Order*> state({}, std::make_shared<Text>(Text{"a"}), {});
  std::get<2>(state) = &std::get<0>(state);
  EXPECT_EQ(std::get<1>(*Reloaded(state))->letters, "a");
}

TEST(StateArchiveTest, F1_ASharedObjectIsSharedAgain) {
  const auto order = std::make_shared<Order>(Order{1});
  const auto loaded = Reloaded(std::tuple(order.get(), order, std::shared_ptr<Order>(), order));
  EXPECT_EQ(std::get<0>(*loaded), std::get<1>(*loaded).get());
  EXPECT_EQ(std::get<1>(*loaded), std::get<3>(*loaded));
}

TEST(StateArchiveTest, F1_ASmartPointerIntoAnotherObjectIsRefused) {
  const auto account = std::make_shared<Account>();
  const std::shared_ptr<Order> part(account, &account->last);
  EXPECT_TRUE(IsRefused(Save(std::pair(account, part)), "Order points into another object"));
  EXPECT_TRUE(IsRefused(Save(std::pair(part, account)), "names a pointer before the member"));
}

struct Shape {
  virtual ~Shape() = default;
  void serialize(auto& /*archive*/, unsigned /*version*/) {}
};
struct Exported : Shape {
  Id id{};
  void serialize(auto& archive, unsigned /*version*/) {
    archive& boost::serialization::base_object<Shape>(*this) & id;
  }
};
struct Forgotten : Exported {
  void serialize(auto& archive, unsigned /*version*/) {
    archive& boost::serialization::base_object<Exported>(*this);
  }
};

TEST(StateArchiveTest, F1_AnExportedClassComesBackAndAnotherIsNamed) {
  const auto exported = std::make_shared<Exported>();
  exported->id = Id{1ULL << 40U};
  EXPECT_EQ(dynamic_cast<Exported&>(**Reloaded(std::shared_ptr<Shape>(exported))).id, exported->id);
  EXPECT_TRUE(Save(Forgotten{}));  // so Boost knows the class, and has no way to make one
  EXPECT_TRUE(IsRefused(Save(std::shared_ptr<Shape>(std::make_shared<Forgotten>())),
                        "Forgotten, which needs BOOST_CLASS_EXPORT"));
}

using Amounts = std::pair<int, long>;

TEST(StateArchiveTest, F1_APointerIntoWhatBoostCopiesAsAWholeIsRefused) {
  std::tuple<std::vector<std::pair<int, int>>, const std::pair<int, int>*> state{{{1, 2}}, nullptr};
  EXPECT_TRUE(Save(state));
  std::get<1>(state) = std::get<0>(state).data();
  EXPECT_TRUE(IsRefused(Save(state), "a pointer leads into a vector or an array of std::pair<int"));

  std::tuple<const Amounts*, std::array<Amounts, 3>> pointer_first;
  std::get<0>(pointer_first) = &std::get<1>(pointer_first)[2];
  EXPECT_TRUE(IsRefused(Save(pointer_first), "keep an index instead"));
}

TEST(StateArchiveTest, F1_APointerToAnObjectBesideSuchAVectorIsSaved) {
  std::tuple<std::array<Amounts, 1>, Amounts, const Amounts*, std::shared_ptr<Amounts>> state;
  std::get<2>(state) = &std::get<1>(state);
  std::get<3>(state) = std::make_shared<Amounts>(3, 4);
  const auto loaded = Reloaded(state);
  EXPECT_EQ(std::get<2>(*loaded), &std::get<1>(*loaded));
}

// ---- copies

// Order is tracked, since other tests save pointers to it.
enum class Through : std::uint8_t { kVariable, kVector, kShared, kUnique };

template <Through kWay>
struct SavesCopies {
  static void Pass(auto& archive, int& amount) {
    if constexpr (kWay == Through::kVariable) {
      Account copy{{amount}, {}};
      archive& copy;
      amount = copy.last.amount;
    } else if constexpr (kWay == Through::kVector) {
      std::vector<Order> copies{{amount}};
      archive& copies[0];
      amount = copies[0].amount;
    } else {
      using Pointer = std::conditional_t<kWay == Through::kShared, std::shared_ptr<Order>,
                                         std::unique_ptr<Order>>;
      Pointer copy = std::make_unique<Order>(Order{amount});
      archive& copy;
      amount = copy->amount;
    }
  }
  void serialize(auto& archive, unsigned /*version*/) {
    for (int& amount : amounts) Pass(archive, amount);
    archive& own& pointer;
  }
  std::array<int, 3> amounts{};
  Order own;
  Order* pointer = nullptr;
};

template <Through kWay>
void ExpectCopiesToComeBack() {
  SavesCopies<kWay> state{{1, 2, 3}, {4}};
  state.pointer = &state.own;
  const auto loaded = Reloaded(state);
  EXPECT_EQ(loaded->amounts, state.amounts);
  EXPECT_EQ(loaded->pointer, &loaded->own);
}

TEST(StateArchiveTest, F1_CopiesAtOneAddressComeBack) {
  ExpectCopiesToComeBack<Through::kVariable>();
  ExpectCopiesToComeBack<Through::kVector>();
  ExpectCopiesToComeBack<Through::kShared>();
}

struct NamesAPointerTwice {
  void serialize(auto& archive, unsigned /*version*/) { archive& order& order; }
  std::unique_ptr<Order> order = std::make_unique<Order>();
};

TEST(StateArchiveTest, F1_TwoSoleOwnersAtOneAddressAreRefused) {
  EXPECT_TRUE(IsRefused(Save(NamesAPointerTwice()), "two unique_ptr to state_archive_test::Order"));
  // Whether a copy gets the address of the one before is up to the allocator.
  const Result<std::string> saved = Save(SavesCopies<Through::kUnique>{{1, 2, 3}, {}});
  if (saved)
    EXPECT_EQ(Load<SavesCopies<Through::kUnique>>(*saved)->amounts, (std::array{1, 2, 3}));
  else
    EXPECT_TRUE(IsRefused(saved, "no pointer to a local copy"));
}

struct Top {
  Top() = default;
  Top& operator=(Top&&) = delete;
  void serialize(auto& archive, unsigned /*version*/) { archive& order; }
  std::unique_ptr<Order> order;
};
template <int kSide>
struct Side : virtual Top {
  void serialize(auto& archive, unsigned /*version*/) {
    archive& boost::serialization::base_object<Top>(*this);
  }
};
struct Diamond : Side<0>, Side<1> {
  void serialize(auto& archive, unsigned /*version*/) {
    archive& boost::serialization::base_object<Side<0>>(*this);
    archive& boost::serialization::base_object<Side<1>>(*this);
  }
};

TEST(StateArchiveTest, F1_AVirtualBaseIsSavedOnce) {
  std::pair<Diamond, Top*> state;
  state.first.order = std::make_unique<Order>(Order{7});
  EXPECT_TRUE(Save(state)->ends_with(ByPlainArchive(state)));
  EXPECT_EQ(Reloaded(state)->first.order->amount, 7);
}

// ---- comparators

struct Direction {
  bool operator()(int a, int b) const { return factor * a < factor * b; }
  long factor = 1;
};
using Directed = std::set<int, Direction>;

TEST(StateArchiveTest, F1_AComparatorThatWouldComeBackAsAnotherIsRefused) {
  EXPECT_TRUE(Save(Directed({1, 2})));
  EXPECT_TRUE(IsRefused(Save(Directed({1, 2}, {-1})), "would come back in another order"));
  EXPECT_TRUE(IsRefused(Save(Directed(Direction{-1})), "state_archive_test::Direction"));
}

struct RestoresItsComparator {
  void serialize(auto& archive, unsigned /*version*/) {
    long factor = all.key_comp().factor;
    archive& factor;
    if (factor != all.key_comp().factor) all = Directed(Direction{factor});
    archive& all;
  }
  Directed all;
};

TEST(StateArchiveTest, F1_AComparatorThatSerializeRestoresIsSaved) {
  EXPECT_EQ(*Reloaded(RestoresItsComparator{Directed({1, 2}, {-1})})->all.begin(), 2);
}

struct OrderedByFunction {
  using All = std::map<int, int, std::function<bool(int, int)>>;
  static All Times(int factor) {
    return All([factor](int a, int b) { return factor * a < factor * b; });
  }
  void serialize(auto& archive, unsigned /*version*/) { archive& all; }
  All all = Times(-1);
};

TEST(StateArchiveTest, F1_AComparatorThatTheConstructorGivesIsSaved) {
  OrderedByFunction state;
  state.all.insert({{1, 0}, {2, 0}});
  EXPECT_EQ(Reloaded(state)->all.begin()->first, 2);
  state.all = OrderedByFunction::Times(1);
  state.all.insert({{1, 0}, {2, 0}});
  EXPECT_TRUE(IsRefused(Save(state), "would come back in another order"));
}

template <bool kNamesRankFirst, bool kIsHashed>
struct Peer {
  struct ByRank {
    bool operator()(const Peer* a, const Peer* b) const { return a->rank < b->rank; }
    std::size_t operator()(const Peer* peer) const { return peer->rank; }
  };
  void serialize(auto& archive, unsigned /*version*/) {
    if constexpr (kNamesRankFirst)
      archive& rank& known;
    else
      archive& known& rank;
  }
  unsigned rank = 0;
  std::conditional_t<kIsHashed, std::unordered_set<Peer*, ByRank>, std::set<Peer*, ByRank>> known;
};

template <bool kNamesRankFirst, bool kIsHashed>
Result<std::string> SaveCycle() {
  using Each = Peer<kNamesRankFirst, kIsHashed>;
  const std::pair peers(std::make_unique<Each>(), std::make_unique<Each>());
  peers.first->rank = 2;
  peers.second->rank = 1;
  peers.first->known = {peers.first.get(), peers.second.get()};
  return Save(peers);
}

TEST(StateArchiveTest, F1_AComparatorThatWouldReadWhatIsNotLoadedYetIsRefused) {
  EXPECT_TRUE((SaveCycle<true, false>()));
  EXPECT_TRUE((SaveCycle<true, true>()));
  EXPECT_TRUE(IsRefused(SaveCycle<false, false>(), "name the fields that it reads before them"));
  EXPECT_TRUE(IsRefused(SaveCycle<false, true>(), "name the fields that it reads before them"));
}

// ---- bitwise classes

struct Padded {
  char letter;
  double number;
  bool flag;
};

}  // namespace state_archive_test
BOOST_IS_BITWISE_SERIALIZABLE(state_archive_test::Padded)
namespace state_archive_test {

TEST(StateArchiveTest, C4_ThePaddingOfABitwiseClassIsSavedAsZeros) {
  const auto save = [](int fill) {
    std::vector<Padded> all(1);
    std::memset(all.data(), fill, sizeof(Padded));
    all[0].letter = 'a';
    all[0].number = 0.5;
    all[0].flag = true;
    EXPECT_EQ(Reloaded(all)->at(0).number, 0.5);
    return *Save(all, kCompared);
  };
  EXPECT_EQ(save(0), save(0xff));
}

// ---- depth

struct Link {
  Link() = default;
  ~Link() {  // NOLINT(misc-no-recursion): each link is destroyed without a successor
    while (next) next = std::move(next->next);
  }
  void serialize(auto& archive, unsigned /*version*/) { archive& next; }
  std::unique_ptr<Link> next;
};

std::unique_ptr<Link> ChainOf(int links) {
  std::unique_ptr<Link> chain;
  for (; links > 0; --links) {
    auto link = std::make_unique<Link>();
    link->next = std::move(chain);
    chain = std::move(link);
  }
  return chain;
}

int LengthOf(const Link* link) {
  int links = 0;
  for (; link != nullptr; link = link->next.get()) ++links;
  return links;
}

TEST(StateArchiveTest, F1_AChainIsRefusedWithItsLimitOrComesBack) {
  int links = 1000;
  Result<std::string> saved = Save(ChainOf(links));
  std::string longest;
  for (; saved; saved = Save(ChainOf(links += links / 8))) longest = *saved;
  EXPECT_TRUE(IsRefused(saved, "too deeply for a stack of"));
  EXPECT_TRUE(IsRefused(saved, "state_archive_test::Link"));
#if defined(__has_feature)
#if __has_feature(address_sanitizer)
  GTEST_SKIP() << "the load may leak the links of its first try";
#endif
#endif
  EXPECT_NEAR(LengthOf(Load<std::unique_ptr<Link>>(longest)->get()), links * 8.0 / 9, 2);
}

}  // namespace state_archive_test

BOOST_CLASS_EXPORT(state_archive_test::Exported)
