#include "storage/files/direct_writer.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "paxos/check.h"

namespace paxos::storage {

DirectWriter::DirectWriter(std::string path, int synced)
    : path_(std::move(path)), fd_(::open(path_.c_str(), O_WRONLY | O_DIRECT | O_CLOEXEC)) {
  struct ::stat mine = {};
  struct ::stat theirs = {};
  const bool is_same = ::fstat(fd_, &mine) == 0 && ::fstat(synced, &theirs) == 0 &&
                       mine.st_dev == theirs.st_dev && mine.st_ino == theirs.st_ino;
  if (!is_same) GiveUp();
}

DirectWriter::~DirectWriter() { GiveUp(); }

void DirectWriter::GiveUp() {
  if (fd_ >= 0) ::close(std::exchange(fd_, -1));
}

// A write that was cut short or interrupted has changed nothing but some of the new bytes, so the
// usual way may write them again.
Result<bool> DirectWriter::Write(std::uint64_t offset, std::string_view bytes,
                                 std::string_view before) {
  constexpr std::size_t kBlock = File::kBlockBytes;
  PAXOS_CHECK("STORAGE", before.size() == offset % kBlock, offset, before.size());
  const std::size_t size = (before.size() + bytes.size() + kBlock - 1) / kBlock * kBlock;
  const char* blocks = before.empty() ? bytes.data() : before.data();
  const bool is_in_place = reinterpret_cast<std::uintptr_t>(blocks) % kBlock == 0 &&
                           blocks + before.size() == bytes.data() &&
                           before.size() + bytes.size() == size;
  if (fd_ < 0 || (size > kBytesMax && !is_in_place)) return false;
  alignas(kBlock) std::array<char, kBytesMax> aligned;
  if (!is_in_place) {
    char* const copy = aligned.data();
    char* const new_bytes = std::copy(before.begin(), before.end(), copy);
    std::fill(std::copy(bytes.begin(), bytes.end(), new_bytes), copy + size, '\0');
    blocks = copy;
  }
  const ::ssize_t written =
      ::pwrite(fd_, blocks, size, static_cast<::off_t>(offset - before.size()));
  if (written >= 0) return static_cast<std::size_t>(written) == size;
  if (errno == EINTR) return false;
  if (errno != EINVAL) return SystemFailure("write", path_, errno);
  GiveUp();  // its blocks are larger
  return false;
}

}  // namespace paxos::storage
