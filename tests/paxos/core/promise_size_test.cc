#include "paxos/core/promise_size.h"

#include <gtest/gtest.h>

#include "paxos/codec/archive.h"
#include "paxos/core/message.h"

namespace paxos::promise_size_test {

TEST(PromiseSizeTest, P3_NoLimitPassesThatTheLargestPromiseExceeds) {
  constexpr std::uint64_t kHuge = ~std::uint64_t{0};
  const Ballot ballot{kHuge, NodeId{kHuge}};
  const SharedEntry entry(Entry{ballot, LogTime{}, {std::string(1000, 'x')}});
  const ReplicaOptions options{.alpha = 5, .batch_bytes_max = EncodedSizeBound(*entry)};
  const std::vector<AcceptedEntry> votes(10, {Slot{kHuge}, ballot, entry});
  const std::size_t bytes = Encode(Envelope{NodeId{kHuge}, NodeId{kHuge}, PersistSeq{kHuge},
                                            Promise{ballot, Slot{kHuge}, Slot{kHuge}, votes}})
                                .size();
  EXPECT_TRUE(
      detail::CheckPromiseFits(options, bytes - 1).message().ends_with("4 or less would do"));
  EXPECT_TRUE(detail::CheckPromiseFits(options, bytes + bytes / 10).ok());
  EXPECT_TRUE(detail::CheckPromiseFits(options, 100).message().ends_with("no alpha would do"));
}

}  // namespace paxos::promise_size_test
