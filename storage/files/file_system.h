// The few system calls by which anything here becomes durable. Everything that the storage writes
// goes through them: LevelDB's files, the identity and the anchor. So a test can fail the k-th
// call, or record them all and build what any power loss would have left behind.
//
// What POSIX gives, and no more, is assumed: bytes survive once Sync of their file has returned, a
// name (created, renamed, removed) once SyncDirectory has. Errors name the call and the path,
// "write /var/lib/node/db/000005.log: No space left on device"; error_code_of.h has their codes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "quorate/result.h"

namespace paxos::storage {

// A file open for writing. The destructor closes it.
class File {
 public:
  virtual ~File() = default;
  // All of `bytes`, or an error with the file in an unknown state.
  virtual Status WriteAt(std::uint64_t offset, std::string_view bytes) = 0;
  // The bytes, and the size if it changed.
  virtual Status Sync() = 0;

  // WriteAt for a caller who knows the whole blocks that `bytes` go into, which can be faster.
  // `before` is what the file has from the beginning of the first block up to `offset`. Behind
  // `bytes` it has zeros, up to the end of the last block. A write that makes the file longer ends
  // at the end of a block.
  static constexpr std::size_t kBlockBytes = 4096;
  virtual Status WriteIntoZeros(std::uint64_t offset, std::string_view bytes,
                                std::string_view /*before*/) {
    return WriteAt(offset, bytes);
  }
};

// Called from several threads; a File from one.
class FileSystem {
 public:
  // The real one.
  static FileSystem& Posix();

  virtual ~FileSystem() = default;
  // An empty file for its owner alone; what had the name is gone.
  virtual Result<std::unique_ptr<File>> Create(const std::string& path) = 0;
  // A file that is there, as it is.
  virtual Result<std::unique_ptr<File>> OpenExisting(const std::string& path) = 0;
  virtual Status Rename(const std::string& from, const std::string& to) = 0;
  virtual Status Remove(const std::string& path) = 0;
  // For its owner alone (0700). Fails if the name is taken.
  virtual Status CreateDirectory(const std::string& path) = 0;
  virtual Status SyncDirectory(const std::string& path) = 0;
  // What a user without privileges may still fill on the disk that holds `path`.
  virtual Result<std::uint64_t> FreeBytes(const std::string& path) = 0;
};

// "a/b" of "a/b/c", and "." of "c".
std::string DirectoryOf(const std::string& path);

// ---- reading. Only kNotFound says something about the data; whatever else goes wrong may pass,
// and the same call then gives what is there.

// A file, from its beginning on.
class FileReader {
 public:
  static Result<FileReader> Open(const std::string& path);
  FileReader(FileReader&& other) noexcept;
  FileReader& operator=(FileReader&&) = delete;
  ~FileReader();

  // The next `count` bytes; fewer at the end of the file only.
  Result<std::string_view> Read(std::size_t count);
  // The same from byte `offset` on; where Read goes on does not change.
  Result<std::string_view> ReadAt(std::uint64_t offset, std::size_t count);

 private:
  FileReader(int fd, std::string path) : fd_(fd), path_(std::move(path)) {}

  int fd_;
  std::string path_;
  std::string buffer_;
};

Result<std::string> ReadFile(const std::string& path);
Result<bool> Exists(const std::string& path);
// The names in it, without "." and "..".
Result<std::vector<std::string>> ListDirectory(const std::string& path);

// What a system call on `path` said; `code` is errno's.
Status SystemFailure(const char* call, const std::string& path, int code);

// ---- space

// "65 MiB", never less than it is.
std::string RoundedUpMiB(std::uint64_t bytes);

// kIo if the disk that holds `path` has less than `bytes_min` to spare.
Status CheckFreeSpace(FileSystem& files, const std::string& path, std::uint64_t bytes_min);

}  // namespace paxos::storage
