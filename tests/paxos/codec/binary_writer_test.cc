#include "paxos/codec/binary_writer.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <limits>
#include <string>
#include <utility>
#include <variant>

#include "paxos/codec/archive.h"

namespace paxos::codec_binary_writer_test {
namespace {

TEST(BinaryWriterTest, TheStringHasEachValueWhenTheCallReturns) {
  std::string bytes = "a";
  BinaryWriter writer(&bytes);
  writer.Write(std::uint8_t{'b'});
  bytes += 'c';
  std::uint8_t field = 'd';
  writer& Named("field", field);
  EXPECT_EQ(bytes, "abcd");
}

TEST(BinaryWriterTest, WritesTheLongestNumberBehindTextOfEveryLength) {
  constexpr std::uint64_t kLongest = std::numeric_limits<std::uint64_t>::max();
  for (std::size_t length = 0; length < 600; ++length) {
    const std::string text(length, 'x');
    ASSERT_EQ(Encode(std::pair(text, std::pair(true, kLongest))),
              Encode(length) + text + "\x01" + std::string(9, '\xff') + "\x01");
  }
}

TEST(BinaryWriterTest, AVariantBeginsWithTheByteOfItsAlternative) {
  using Either = std::variant<bool, std::string>;
  EXPECT_TRUE((BeginsAs<std::string, Either>(Encode(Either(std::string("text"))))));
  EXPECT_FALSE((BeginsAs<std::string, Either>(Encode(Either(true)))));
  EXPECT_FALSE((BeginsAs<bool, Either>("")));
}

}  // namespace
}  // namespace paxos::codec_binary_writer_test
