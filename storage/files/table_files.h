// Reads LevelDB's tables through a bounded number of file descriptors, which many databases can
// share. A table whose descriptor was closed for another one is opened again at its next read.
#pragma once

#include <leveldb/cache.h>
#include <leveldb/env.h>

#include <cstddef>
#include <memory>
#include <string>

namespace paxos::storage::detail {

class TableFiles {
 public:
  // Beyond these, each read that is under way may keep one open.
  explicit TableFiles(std::size_t descriptors_max)
      : descriptors_(leveldb::NewLRUCache(descriptors_max)) {}

  // As Env::NewRandomAccessFile. From any thread. This object must outlive the file.
  leveldb::Status Open(const std::string& path, leveldb::RandomAccessFile** result);

  // For a database that relies on LevelDB's own bound.
  static TableFiles& Unbounded();

 private:
  const std::unique_ptr<leveldb::Cache> descriptors_;
};

}  // namespace paxos::storage::detail
