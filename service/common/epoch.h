// A group that is restored or made again keeps its name, and begins in a higher *epoch*: the time
// of its founding, in seconds since 1970. All other clusters have epoch 0.
//
// The epoch is part of the founders' ids, which each member and each client is told:
//
//    62   61         60 .. 28   27 .. 0
//   +---+----------+----------+-------------------------------------------+
//   | 1 | restored | epoch    | hash of cluster, name and backup checksum |
//   +---+----------+----------+-------------------------------------------+
//
// So founders link neither with servers of an earlier epoch nor with founders that have another
// backup [N1], and a member that joins later needs nothing else to know the epoch.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "paxos/base/named.h"
#include "paxos/types.h"

namespace paxos::service::detail {

// Up to here, all fences and command indexes are exact in JSON.
inline constexpr std::uint64_t kEpochMax = (std::uint64_t{1} << 33) - 1;

// Fences go on from here, and so do the command indexes of a restored group. They rise from epoch
// to epoch, since no group makes a million commits a second for all of its life.
constexpr std::uint64_t FirstOfEpoch(std::uint64_t epoch) { return epoch * 1'000'000; }

// By this machine's time of day.
std::uint64_t EpochOfToday();

// How a group begins.
struct Origin {
  std::uint64_t epoch = 0;
  std::optional<std::uint32_t> backup{};  // its checksum; none: in the machine's first state
  friend PAXOS_SERIALIZE(Origin, epoch, backup);
};

NodeId FounderIdIn(const Origin& origin, std::string_view cluster, std::string_view name);
std::uint64_t EpochOf(const std::vector<NodeId>& founders);
bool IsRestored(const std::vector<NodeId>& founders);

}  // namespace paxos::service::detail
