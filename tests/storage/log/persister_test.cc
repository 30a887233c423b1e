#include "storage/log/persister.h"

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <future>

namespace paxos::storage::log_persister_test {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;

// What tidying up would write then counts what is not there: on a full disk the log cannot grow,
// but the anchor, which lies in place, can be written.
TEST(PersisterTest, AfterAFailureNothingIsTidiedUp) {
  std::promise<int> failed;
  std::function<void(std::uint64_t)> add;
  int tidied = 0;
  Persister persister({.commit =
                           [&](const std::vector<NumberedBatch>& group) {
                             const std::uint64_t seq = group.back().seq.value();
                             if (seq == 3) return Status(ErrorCode::kIo, "full");
                             add(seq + 1);
                             return Status::Ok();
                           },
                       .tidy = [&] { return ++tidied, Status::Ok(); },
                       .fail = [&](const Status&) { failed.set_value(tidied); }},
                      hours{1});
  add = [&](std::uint64_t seq) { persister.Add({PersistSeq{seq}, {}}); };
  add(1);
  EXPECT_EQ(failed.get_future().get(), 1) << "after the first batch, and no more";
}

// Else the anchor would be as old as the last quiet moment.
TEST(PersisterTest, TidiesUpWhileBatchesNeverCease) {
  constexpr std::uint64_t kBatches = 50;
  std::promise<int> done;
  std::function<void(std::uint64_t)> add;
  int tidied = 0;
  Persister persister({.commit =
                           [&](const std::vector<NumberedBatch>& group) {
                             const std::uint64_t seq = group.back().seq.value();
                             if (seq == kBatches) done.set_value(tidied);
                             if (seq < kBatches) add(seq + 1);  // before this one is done
                             return Status::Ok();
                           },
                       .tidy = [&] { return ++tidied, Status::Ok(); },
                       .fail = [](const Status&) {}},
                      milliseconds{0});
  add = [&](std::uint64_t seq) { persister.Add({PersistSeq{seq}, {}}); };
  add(1);
  EXPECT_GT(done.get_future().get(), 10);
}

}  // namespace
}  // namespace paxos::storage::log_persister_test
