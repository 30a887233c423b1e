// Whose disk this is (rule N1): the file `identity` of a data directory.
//
//   quorate data directory, format 1
//   cluster 1185913470238414
//   node 77120983
//   name a
//   genesis 7012345678
//   checksum 5ad3c0e1
//
// The checksum is the CRC-32C, in hexadecimal, of the lines above it. Formats 2 and 3 differ in the
// number alone: programs that do not know it refuse the directory. While its node may have granted
// a read lease, a directory is of format 4, and two more lines follow the genesis:
//
//   read lease 250000000       in nanoseconds
//   otherwise format 3         which it is again once the lease is stored as 0
//
// A later format keeps its number in the first line, and has these two lines while it has a lease.
//
// While a host's journal has the end of its log, a directory is of format 6 at least, and two lines
// precede the checksum:
//
//   journal share 5120937745   which of the journal's shares is its own
//   without it format 5
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "paxos/core/genesis.h"
#include "paxos/types.h"
#include "quorate/result.h"

namespace paxos::storage {

// The log has an entry that raises its level [U1].
inline constexpr std::uint32_t kRaisedFormat = 2;
// It has an entry or a snapshot of kMembersLevel, or the node is no founder.
inline constexpr std::uint32_t kMembersFormat = 3;
// What the file says in place of Identity::format while Identity::read_lease is not 0 [L1] [U1].
inline constexpr std::uint32_t kReadLeaseFormat = 4;
// It has an entry or a snapshot of kComparingLevel.
inline constexpr std::uint32_t kComparingFormat = 5;
// It has an entry or a snapshot of kInstanceLevel.
inline constexpr std::uint32_t kInstanceFormat = 6;
// It has an entry or a snapshot of kTermsLevel.
inline constexpr std::uint32_t kTermsFormat = 7;

struct Identity {
  ClusterId cluster{};
  NodeId node{};
  std::string name{};        // for people: what the operator calls the node; one line
  GenesisDigest genesis{};   // of the founders and the window that it was made for; 0: not known
  std::uint32_t format = 1;  // it only grows
  Duration read_lease{};     // DurableState's
  std::uint64_t journal_share = 0;  // 0: the directory has its whole log
  friend bool operator==(const Identity&, const Identity&) = default;
};

// "node 77120983 (a) of cluster 1185913470238414"
std::string ShortText(const Identity& identity);

std::string ToFileText(const Identity& identity);

// kDamaged, or kForeign if another version of the format wrote it.
Result<Identity> ParseIdentity(std::string_view text);

}  // namespace paxos::storage
