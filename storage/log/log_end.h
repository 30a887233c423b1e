// Where a log file of LevelDB really ends.
//
// LevelDB takes too little for damage and too much for it. A length that points past the file, or a
// stretch of zeros, counts as a clean end, so the acknowledged records behind it vanish; but a
// write that power loss tore, in a file that was filled with zeros beforehand, counts as
// corruption, though nothing of it was ever acknowledged.
//
// We know more: every record is synced before the next one is written. So whatever follows the last
// whole record can only be what is left of the last write, unless the beginning
// of a later record stands behind it. Then the bad place had been synced: damage.
//
//   | record | record | torn, zeros ... |            ends after the second record, in doubt [N2]
//   | record | ?????? | record | zeros  |            damaged
//
// A record may carry bytes that a client chose, and those may look like the beginning of a record.
// So a beginning counts only where LevelDB could have put one: a record of a log starts with a
// WriteBatch, whose sequence number goes on from the last whole record's by no more than fits in
// between. Somebody who guesses that number can still make us take a torn write for damage, never
// damage for a torn write.
//
// The file is a row of 32 KiB blocks. Each holds fragments of records: a header of 7 bytes (masked
// CRC-32C of type and payload, length u16, type; little endian) and the payload. A record is one
// FULL fragment, or FIRST, MIDDLE ..., LAST. The last 6 bytes of a block may be a filler.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "quorate/result.h"

namespace paxos::storage {

// A MANIFEST's records are LevelDB's own.
enum class LogKind : std::uint8_t { kWriteBatches, kManifest };

// The offset behind the last whole record of the file `path`. kDamaged as above.
Result<std::uint64_t> FindLogEnd(const std::string& path, LogKind kind);

namespace detail {

// Reads the whole write batches of log files, also those behind damage.
class LogReader {
 public:
  // `operations` is a batch without its header. `is_behind_gap`: batches before it are lost.
  using Take = std::function<Status(std::string_view operations, bool is_behind_gap)>;
  // The files of a database in their order.
  Status Read(const std::string& path, const Take& take);
  // What follows the last whole batch: only zeros, other bytes, or a sector that cannot be read.
  enum class End : std::uint8_t { kClean, kTorn, kUnreadable };
  [[nodiscard]] End end() const { return end_; }

 private:
  std::uint64_t next_sequence_ = 0;
  End end_ = End::kClean;
  bool has_empty_file_ = false;  // before the first batch, where no sequence number shows a loss
};

// A string of LevelDB's: its length as a varint, and its bytes.
std::optional<std::string_view> TakeCounted(std::string_view& bytes);

// [N2] Whether a log file ends in a bad record: a torn write, or a synced record that has changed.
// A write that stops at the end of a page, as that of a killed process does, is neither, unless it
// has stopped within a long run of zeros.
Result<bool> EndsInBadRecord(const std::string& database);

// kDamaged if the oldest log file that the manifest counts on is gone. LevelDB would open without
// it, and leave no trace of that. A mending would then put its loss down to some bad block.
Status CheckForFirstLogFile(const std::string& database);

}  // namespace detail

}  // namespace paxos::storage
