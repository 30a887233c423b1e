#include "paxos/typed/call_archive.h"

#include <gtest/gtest.h>

#include <boost/serialization/split_free.hpp>
#include <list>
#include <unordered_map>
#include <unordered_set>

#include "paxos/base/random.h"
#include "paxos/time.h"
#include "paxos/types.h"

namespace call_archive_test {

enum class Colour : std::int8_t { kRed = -1, kGreen };

struct Foreign {
  int number = 0;
  bool operator==(const Foreign&) const = default;
};

struct Free {
  float ratio = 0;
  bool operator==(const Free&) const = default;
};
template <class Archive>
void serialize(Archive& archive, Free& free, unsigned /*version*/) {
  archive& boost::serialization::make_nvp("ratio", free.ratio);
}

class Private {
 public:
  explicit Private(char letter = 0) : letter_(letter) {}
  bool operator==(const Private&) const = default;

 private:
  friend class boost::serialization::access;
  template <class Archive>
  void save(Archive& archive, unsigned /*version*/) const {
    archive << BOOST_SERIALIZATION_NVP(letter_);
  }
  template <class Archive>
  void load(Archive& archive, unsigned /*version*/) {
    archive >> BOOST_SERIALIZATION_NVP(letter_);
  }
  BOOST_SERIALIZATION_SPLIT_MEMBER()

  char letter_;
};

struct Everything : Free {
  Foreign foreign{};
  Private hidden{};
  Colour colour{};
  double weight = 0;
  std::vector<bool> flags{};
  std::list<std::optional<std::string>> names{};
  std::multimap<int, std::tuple<int, bool>> pairs{};
  std::unordered_map<std::string, std::array<short, 2>> hashed{};
  std::variant<std::monostate, paxos::LogTime, paxos::Ballot> either{};
  bool operator==(const Everything&) const = default;

  void serialize(auto& archive, unsigned /*version*/) {
    archive& boost::serialization::base_object<Free>(*this);
    archive& foreign& hidden& colour& weight& flags& names& pairs& hashed& either;
  }
};

struct Tree {
  std::vector<Tree> children{};
  void serialize(auto& archive, unsigned /*version*/) { archive& children; }
};

}  // namespace call_archive_test

namespace boost::serialization {
template <class Archive>
void serialize(Archive& archive, call_archive_test::Foreign& foreign, unsigned /*version*/) {
  archive& foreign.number;
}
}  // namespace boost::serialization

namespace call_archive_test {

using paxos::DecodeValue;
using paxos::EncodeValue;

Everything Sample() {
  return {{0.5F},
          {-7},
          Private('x'),
          Colour::kRed,
          -1e300,
          {true, false},
          {"a", std::nullopt},
          {{1, {2, true}}, {1, {3, false}}},
          {{"k", {4, -5}}, {"l", {6, 7}}},
          paxos::Ballot{3, paxos::NodeId{2}}};
}

TEST(CallArchiveTest, TakesBoostsSpellingsAndTheStandardTypes) {
  EXPECT_TRUE(*DecodeValue<Everything>(EncodeValue(Sample())) == Sample());
}

TEST(CallArchiveTest, TheBytesAreThoseOfTheManual) {
  using namespace std::string_literals;
  EXPECT_EQ(EncodeValue(std::tuple(Foreign{-2}, std::optional("ab"s), 2.0F)),
            "\x00\x03\x01\x02"s + "ab\x80\x80\x80\x80\x04");
}

TEST(CallArchiveTest, AnUnorderedContainerHasTheSameBytesWhateverItsHistory) {
  std::unordered_set<int> grown{3, 1, 2};
  grown.rehash(1000);
  EXPECT_EQ(EncodeValue(grown), EncodeValue(std::unordered_set<int>{1, 2, 3}));
}

TEST(CallArchiveTest, AClaimedCountAllocatesNothing) {
  const std::string huge = paxos::Encode(std::uint64_t{1} << 60);
  EXPECT_FALSE(DecodeValue<std::vector<Everything>>(huge));
  EXPECT_FALSE(DecodeValue<std::vector<std::monostate>>(huge));
  EXPECT_FALSE(DecodeValue<std::string>(huge));
}

TEST(CallArchiveTest, AClassThatContainsItselfIsReadOnlySoDeep) {
  const auto nested = [](int depth) {
    std::string bytes;
    for (int i = 1; i < depth; ++i) bytes.append("\x00\x01", 2);
    return bytes.append("\x00\x00", 2);
  };
  EXPECT_TRUE(DecodeValue<Tree>(nested(64)));
  EXPECT_EQ(DecodeValue<Tree>(nested(60'000)).error().message(),
            "classes are nested more than 64 deep");
}

TEST(CallArchiveTest, RefusesEachPrefixAndBytesBehindTheValue) {
  const std::string whole = EncodeValue(Sample());
  for (std::size_t size = 0; size < whole.size(); ++size)
    EXPECT_FALSE(DecodeValue<Everything>(whole.substr(0, size))) << size;
  EXPECT_FALSE(DecodeValue<Everything>(whole + "x"));
}

}  // namespace call_archive_test
