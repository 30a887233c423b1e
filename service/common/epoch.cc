#include "service/common/epoch.h"

#include <algorithm>
#include <ctime>

#include "paxos/base/random.h"
#include "service/common/names.h"

namespace paxos::service::detail {
namespace {

constexpr int kFounderHashBits = 28;
constexpr std::uint64_t kHasEpoch = std::uint64_t{1} << 62;
constexpr std::uint64_t kIsRestored = std::uint64_t{1} << 61;

std::uint64_t BitsOfEpoch(const std::vector<NodeId>& founders) {
  const std::uint64_t id = founders.empty() ? 0 : founders.front().value();
  return (id & kHasEpoch) != 0 ? id : 0;
}

}  // namespace

std::uint64_t EpochOfToday() {
  return static_cast<std::uint64_t>(std::max<std::time_t>(std::time(nullptr), 1));
}

NodeId FounderIdIn(const Origin& origin, std::string_view cluster, std::string_view name) {
  const NodeId plain = FounderIdOf(cluster, name);
  if (origin.epoch == 0) return plain;
  const std::uint64_t hash = Mix(plain.value(), origin.backup.value_or(0));
  return NodeId{kHasEpoch | (origin.backup ? kIsRestored : 0) |
                (origin.epoch & kEpochMax) << kFounderHashBits |
                hash % (std::uint64_t{1} << kFounderHashBits)};
}

std::uint64_t EpochOf(const std::vector<NodeId>& founders) {
  return BitsOfEpoch(founders) >> kFounderHashBits & kEpochMax;
}

bool IsRestored(const std::vector<NodeId>& founders) {
  return (BitsOfEpoch(founders) & kIsRestored) != 0;
}

}  // namespace paxos::service::detail
