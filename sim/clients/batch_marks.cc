#include "sim/clients/batch_marks.h"

#include <array>
#include <string_view>

namespace paxos::sim::detail {
namespace {

constexpr auto kLockBatchMarks = std::to_array<NamedMark<BatchMark>>({
    {BatchMark::kAnswered, {"lock-batch-answered", "replies to a batch come back together"}},
    {BatchMark::kCancelled, {"lock-batch-cancelled", "a later call of a batch is cancelled"}},
    {BatchMark::kOverloaded, {"lock-batch-overloaded", "a bound refuses a part of a batch"}},
    {BatchMark::kTooLarge, {"lock-batch-too-large", "one call of a batch fits no slot"}},
    {BatchMark::kWaits, {"lock-batch-waits", "one call of a batch waits, and another is done"}},
    {BatchMark::kSliced, {"lock-batch-sliced", "a slice ends between a batch's calls in one slot"}},
    {BatchMark::kFailedOver,
     {"lock-batch-failed-over", "a batch is partly done, and the rest goes to another server"}},
    {BatchMark::kRegrouped,
     {"lock-batch-regrouped", "a batch's call is repeated in another batch"}},
    {BatchMark::kSharedRead,
     {"lock-batch-shared-read", "a follower's reads share one question to the leader (R1)"}},
    {BatchMark::kFullLog, {"lock-batch-full-log", "a full log refuses a later call of a batch"}},
});
static_assert(IsInOrder(kLockBatchMarks));

}  // namespace

void AddMachineBatchMarks(std::vector<Mark>& marks) {
  constexpr std::string_view kPrefix = "lock-";
  for (const auto& [id, mark] : kLockBatchMarks)
    if (id != BatchMark::kFullLog)
      marks.push_back({mark.name.substr(kPrefix.size()), mark.meaning});
}

void AddLockBatchMarks(std::vector<Mark>& marks) {
  for (const auto& [id, mark] : kLockBatchMarks) marks.push_back(mark);
}

}  // namespace paxos::sim::detail
