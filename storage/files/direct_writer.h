// Writes into a file past the system's page cache (O_DIRECT). A small write and its sync then take
// about a tenth less time. The sync is still needed, since the disk has a cache too.
//
// Such a write covers whole blocks, as the system's own writes of pages do. So the caller says what
// the first block holds before the new bytes, and the last one must hold zeros behind them:
//
//   |  before  |    bytes    |    bytes    |  bytes  | zeros |
//   ^ a block  ^ offset
//
// Tables do go through the page cache, since a merge soon reads them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "storage/files/file_system.h"

namespace paxos::storage {

class DirectWriter {
 public:
  // Longer writes gain too little to be worth a copy. Whole blocks that are aligned in memory, with
  // `before` directly in front of `bytes`, need no copy and have no limit.
  static constexpr std::size_t kBytesMax = 16 * File::kBlockBytes;

  // Opens the file once more that `synced` has open. If `path` names another one by now, it writes
  // nothing.
  DirectWriter(std::string path, int synced);
  ~DirectWriter();
  DirectWriter(const DirectWriter&) = delete;
  DirectWriter& operator=(const DirectWriter&) = delete;

  // False: write the bytes in the usual way. They are too many, or the file system or the disk
  // takes no such writes. Any other error leaves the file in an unknown state.
  Result<bool> Write(std::uint64_t offset, std::string_view bytes, std::string_view before);

 private:
  void GiveUp();

  const std::string path_;
  int fd_;  // below 0: it has given up
};

}  // namespace paxos::storage
