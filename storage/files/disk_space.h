// How much of a data directory's disk must be free, so that LevelDB never meets a full one.
//
// LevelDB writes new files before it removes the old ones. With a write buffer of B bytes, and
// tables of B/2, it may have on the disk beside the log itself:
//
//   reserve   5   B   a start turns what is left of two log files into tables         2.7 B
//                     a full buffer becomes a table                                   1.1 B
//                     the log, until space is looked at again                         0.2 B
//                     the table that a merge is writing                               0.5 B
//   merge    12.5 B   twelve young tables and one old one, at most, are written anew; and never
//                     more than the database has. Young tables of a larger buffer count as they are
//
// The reserve is StorageOptions::free_bytes_min: while a node runs, no file is begun and nothing is
// logged once less than that is free. So a merge that does not fit ends the writing (D2) with the
// reserve untouched, and the next start can use it: to open the log, and to remove what the merge
// left behind. To go on, a start then wants room for the next merge as well.
#pragma once

#include <cstdint>
#include <string>

#include "quorate/result.h"
#include "storage/files/file_system.h"
#include "storage/storage_options.h"

namespace paxos::storage {

// How large the tables of a merge become at most, in any release.
std::size_t TableBytes(std::size_t write_buffer_bytes);

class DiskSpace {
 public:
  // `files` must outlive it. Without a free_bytes_min nothing is asked for.
  DiskSpace(FileSystem& files, std::string directory, const StorageOptions& options);

  // Before LevelDB is opened: what it has to leave free while that lasts. kIo: the tables that its
  // log files become do not fit.
  Result<std::uint64_t> KeptByOpening() const;

  // kIo: less is free than a node needs to start and go on.
  Status CheckStart() const;
  // The same once LevelDB is open. Then more may be free, since it has removed what a merge left
  // behind; or less, since it may have begun another. So tables beside the `table_bytes` that it
  // counts as its own are taken for free.
  Status CheckOpened(std::uint64_t table_bytes) const;

  // kIo: less is free than the reserve.
  Status CheckWriting() const;

  // kIo: a snapshot that grew further would bring the log close to the reserve. It asks for less
  // than a start does, since only a snapshot can free a disk that is so full.
  [[nodiscard]] Status CheckSnapshot() const;

  // `failure`; and if the disk is too full to start again, how much must be free for that.
  Status Explain(const Status& failure) const;

 private:
  Result<std::uint64_t> NeededToMerge() const;
  Result<std::uint64_t> NeededToStart() const;

  FileSystem& files_;
  std::string directory_;
  std::uint64_t reserve_;
  std::size_t buffer_;
  std::uint64_t merge_max_;
};

}  // namespace paxos::storage
