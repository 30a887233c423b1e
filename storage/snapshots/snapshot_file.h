// A snapshot as a file:
//
//   0                    4096
//   +--------------------+----------+-----------+----------+-----------+----
//   | which snapshot     | crc      | 64 KiB of | crc      | the next  | ...
//   |                    |          | the state |          | 64 KiB    |
//   +--------------------+----------+-----------+----------+-----------+----
//
// First comes the length of what follows (u16, little endian), a sealed SnapshotInfo (seal.h, its
// name is "snapshot") and zeros. Each block of the state has its CRC-32C in front (u32, little
// endian); the last block may be shorter. Equal states have equal files.
//
// A SnapshotInfo with many members needs more room. The header then takes a multiple of 4096 bytes,
// and a length of 65535 or more is written as ff ff and a u32.
//
// A backup may have a sealed *trailer* after its last block, which no release needs to load the
// state.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "paxos/core/snapshot.h"
#include "paxos/state_source.h"
#include "quorate/result.h"
#include "storage/files/file_system.h"

namespace paxos::storage {

class SnapshotWriter {
 public:
  // A new file in place of what has the name.
  static Result<std::unique_ptr<SnapshotWriter>> Create(FileSystem& files, const std::string& path);
  // Goes on with a file of this snapshot that was not finished: behind its last sound block.
  // kNotFound: there is none.
  static Result<std::unique_ptr<SnapshotWriter>> Resume(FileSystem& files, const std::string& path,
                                                        const SnapshotInfo& snapshot);

  // Before Append, if WriteHeader comes after it. The size and checksum may be unknown yet.
  void LeaveRoomFor(const SnapshotInfo& snapshot);
  // Says which snapshot it is; needed for Resume.
  Status WriteHeader(const SnapshotInfo& snapshot);
  // The next bytes of the state.
  Status Append(std::string_view bytes);
  // Writes what is left, and syncs.
  Status Finish();

  // Of what was appended.
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  [[nodiscard]] std::uint32_t checksum() const { return checksum_; }

 private:
  explicit SnapshotWriter(std::unique_ptr<File> file);
  Status WriteBlock();

  std::unique_ptr<File> file_;
  std::size_t header_bytes_;
  std::string block_;           // that is not written yet
  std::uint64_t blocks_ = 0;    // written
  std::uint64_t unsynced_ = 0;  // bytes
  std::uint64_t bytes_ = 0;
  std::uint32_t checksum_ = 0;
};

class SnapshotReader {
 public:
  static Result<SnapshotReader> Open(const std::string& path);

  [[nodiscard]] const SnapshotInfo& snapshot() const { return snapshot_; }
  // The state from byte `offset` on, at most `bytes_max`. kDamaged: a block is missing or wrong.
  Result<std::string> Read(std::uint64_t offset, std::size_t bytes_max);
  // Reads all of the state. kDamaged: a block or the checksum of the whole is wrong.
  Status CheckState();
  // Empty if there is none. kDamaged: something else follows the state.
  Result<std::string> ReadTrailer();

 private:
  SnapshotReader(FileReader file, const SnapshotInfo& snapshot);

  FileReader file_;
  SnapshotInfo snapshot_;
  std::size_t header_bytes_;
};

namespace detail {

inline constexpr std::string_view kTrailerSeal = "salvaged";

struct BackupFile {
  SnapshotInfo snapshot{};
  std::string state{};
};

// Reads and checks all of a snapshot file that was made as a backup. Errors name the file.
Result<BackupFile> ReadBackupFile(const std::string& path);
// The same check, without keeping the state in memory.
Result<SnapshotReader> OpenBackupFile(const std::string& path);
// Adds to a finished file of this snapshot, and syncs.
Status AppendTrailer(const std::string& path, const SnapshotInfo& snapshot,
                     std::string_view trailer);
// `file` must outlive it.
StateSource SourceOf(SnapshotReader& file);

}  // namespace detail

}  // namespace paxos::storage
