#include "paxos/catch_up/parts_ahead.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <deque>
#include <string>

namespace paxos::detail::parts_ahead_test {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kPartBytes = 1000;
constexpr WindowBounds kBounds{
    .usual_bytes = kPartBytes, .bytes_max = 8 * kPartBytes, .queue_time = 100ms};

// Takes parts in order, as a backup does, over a link that answers in order.
class PartsAheadTest : public testing::Test {
 protected:
  PartsAheadTest() {
    snapshot_.bytes = 1000 * kPartBytes;
    parts_.OnStoring(PartAt(0));
  }

  // Returns how long it took.
  Duration Take(int count) {
    const Instant begin = now_;
    for (const std::uint64_t end = next_ + std::uint64_t(count) * kPartBytes; next_ < end;) {
      if (parts_.Take(next_)) {
        parts_.OnStoring(PartAt(next_));
        next_ += kPartBytes;
        continue;
      }
      while (const auto offset = parts_.AskAhead(kBounds, now_, snapshot_)) Ask(*offset);
      if (!parts_.AwaitedSince(next_)) {
        ADD_FAILURE() << "the part at " << next_ << " is not asked for";
        break;
      }
      Receive();
    }
    return now_ - begin;
  }

  // Until nothing more is asked for. Returns the bytes.
  std::uint64_t ReceiveWithoutStoring() {
    for (std::uint64_t bytes = 0;;) {
      while (const auto offset = parts_.AskAhead(kBounds, now_, snapshot_)) Ask(*offset);
      if (answers_.empty()) return bytes;
      bytes += Receive();
    }
  }

  Duration round_trip_ = 1ms;
  Duration per_byte_{};
  int probes_ = 0;

 private:
  struct Answer {
    Instant when;
    SnapshotPart part;
  };

  [[nodiscard]] SnapshotPart PartAt(std::uint64_t offset) const {
    return {snapshot_, offset, std::string(std::min(kPartBytes, snapshot_.bytes - offset), 'x')};
  }

  std::uint64_t Receive() {
    const Answer answer = answers_.front();
    answers_.pop_front();
    now_ = answer.when;
    EXPECT_TRUE(parts_.OnPart(kBounds, now_, answer.part));
    parts_.Hold(answer.part);
    return answer.part.bytes.size();
  }

  void Ask(std::uint64_t offset) {
    const SnapshotPart part = PartAt(offset);
    if (part.bytes.size() == 1) ++probes_;
    busy_until_ = std::max(busy_until_, now_) + per_byte_ * std::ssize(part.bytes);
    answers_.push_back({busy_until_ + round_trip_, part});
  }

  SnapshotInfo snapshot_;
  PartsAhead parts_;
  std::uint64_t next_ = kPartBytes;
  Instant now_{};
  Instant busy_until_{};
  std::deque<Answer> answers_;
};

TEST_F(PartsAheadTest, ANarrowLinkIsProbedAgainAndAgainAndStaysFull) {
  per_byte_ = 200us;
  EXPECT_LT(Take(100), 21s);
  EXPECT_GT(probes_, 3);
}

TEST_F(PartsAheadTest, TheWindowGrowsAgainWhenTheLinkHasBecomeLonger) {
  Take(10);
  round_trip_ = 200ms;
  Take(40);
  EXPECT_LT(Take(80), 12 * round_trip_);
}

TEST_F(PartsAheadTest, PartsThatWaitForASlowDiskDoNotPileUp) {
  round_trip_ = 200ms;
  Take(40);
  EXPECT_LE(ReceiveWithoutStoring(), kBounds.bytes_max);
}

}  // namespace
}  // namespace paxos::detail::parts_ahead_test
