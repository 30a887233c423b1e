// The calls that open, write and sync files. Each is the real call, of which the calling machine's
// disk is told.
#include <fcntl.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cstdarg>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "sim/real/os/calls/calls.h"

namespace paxos::sim::os {
namespace {

constexpr std::uint64_t kDiskBytes = std::uint64_t{1} << 40;

Disk& CallersDisk() { return *CallingMachine().disk; }

// `open_really` gives a descriptor, or -1 and an errno.
template <class Open>
int OpenWith(int directory, const char* path, int flags, Open open_really) {
  if (!HasFreeDescriptor()) return WithErrno(-EMFILE);
  Disk& disk = CallersDisk();
  const Place place = disk.Locate(directory, path);
  if (place.directory != nullptr && (flags & O_CREAT) != 0 && place.Find() == nullptr) {
    if (const int failed = disk.BeforeNaming(1)) return WithErrno(failed);
  }
  const int fd = open_really();
  if (fd < 0) return fd;
  std::shared_ptr<Inode> inode = place.Find();
  if (inode != nullptr && !inode->link_target.empty()) {
    std::error_code is_gone;
    const std::string real =
        std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(fd), is_gone);
    inode = disk.Locate(AT_FDCWD, real).Find();
    flags &= ~O_CREAT;
  }
  if (inode == nullptr) inode = disk.DirectoryOf(fd);
  if (inode == nullptr && place.directory != nullptr && (flags & O_CREAT) != 0)
    inode = disk.OnFileMade(place);
  if (inode == nullptr) return fd;
  if ((flags & O_TRUNC) != 0) disk.OnWritten(*inode, {0});
  CallingProcess().descriptors.Set(fd, std::make_shared<OpenFile>(std::move(inode), flags));
  return fd;
}

int Resize(int fd, const OpenFile& file, long size) {
  const long allowed = CallersDisk().BeforeWrite(*file.inode, static_cast<std::uint64_t>(size));
  if (allowed < size) return WithErrno(allowed < 0 ? static_cast<int>(allowed) : -ENOSPC);
  if (::ftruncate(fd, size) != 0) return -1;
  CallersDisk().OnWritten(*file.inode, {static_cast<std::uint64_t>(size)});
  return 0;
}

int SyncFile(int fd) {
  const auto* const file = DescriptionOf<OpenFile>(fd);
  const std::shared_ptr<Inode> inode =
      file != nullptr ? file->inode : CallersDisk().DirectoryOf(fd);  // as from dirfd
  return inode == nullptr ? 0 : CallersDisk().Sync(*inode, fd);
}

int FlagsOfMode(std::string_view mode) {
  if (mode.starts_with('w')) return O_RDWR | O_CREAT | O_TRUNC;
  if (mode.starts_with('a')) return O_RDWR | O_CREAT | O_APPEND;
  return mode.find('+') != std::string_view::npos ? O_RDWR : O_RDONLY;
}

// A FILE writes with calls of the C library to itself, which cannot be replaced.
void OnUnseenWrites(int fd) {
  const auto* const file = DescriptionOf<OpenFile>(fd);
  if (file != nullptr && (file->flags & O_ACCMODE) != O_RDONLY)
    file->inode->has_unseen_writes = true;
}

}  // namespace

void LinkFileCalls() {}

long WriteFile(int fd, const OpenFile& file, std::string_view bytes, long offset) {
  const std::shared_ptr<Inode> inode = file.inode;
  const bool appends = (file.flags & O_APPEND) != 0;
  const bool syncs = (file.flags & O_DSYNC) != 0;
  const long begin =
      offset >= 0 && !appends ? offset : ::lseek(fd, 0, appends ? SEEK_END : SEEK_CUR);
  const long end =
      CallersDisk().BeforeWrite(*inode, static_cast<std::uint64_t>(begin) + bytes.size());
  if (end < 0) return end;
  if (bytes.empty()) return 0;
  if (end <= begin) return -ENOSPC;
  const auto count = static_cast<std::size_t>(end - begin);
  const long written =
      offset >= 0 ? ::pwrite(fd, bytes.data(), count, offset) : ::write(fd, bytes.data(), count);
  if (written < 0) return -errno;
  bytes = bytes.substr(0, static_cast<std::size_t>(written));
  CallersDisk().OnWritten(*inode, {static_cast<std::uint64_t>(begin), std::string(bytes)});
  const int synced = syncs ? SyncFile(fd) : 0;
  return synced < 0 ? synced : written;
}

extern "C" {

// ---- opening ------------------------------------------------------------------------------------

// Direct writes are as durable as others, so the flag means nothing here.
int openat(int directory, const char* path, int flags, ...) {
  va_list arguments;
  va_start(arguments, flags);
  const mode_t mode = va_arg(arguments, mode_t);
  va_end(arguments);
  PAXOS_UNLESS_SIMULATED(openat, directory, path, flags, mode);
  if ((flags & O_TMPFILE) == O_TMPFILE) return WithErrno(-EOPNOTSUPP);  // as some file systems say
  if (std::strcmp(path, "/dev/urandom") == 0 || std::strcmp(path, "/dev/random") == 0)
    return WithErrno(NewDescriptor(OpenChance(), flags));
  return OpenWith(directory, path, flags,
                  [&] { return openat(directory, path, flags & ~(O_DIRECT | O_SYNC), mode); });
}
int openat64(int directory, const char* path, int flags, ...) __attribute__((alias("openat")));

int open(const char* path, int flags, ...) {
  va_list arguments;
  va_start(arguments, flags);
  const mode_t mode = va_arg(arguments, mode_t);
  va_end(arguments);
  return openat(AT_FDCWD, path, flags, mode);
}
int open64(const char* path, int flags, ...) __attribute__((alias("open")));
int __open_2(const char* path, int flags) { return open(path, flags, 0); }    // NOLINT
int __open64_2(const char* path, int flags) { return open(path, flags, 0); }  // NOLINT
int creat(const char* path, mode_t mode) { return open(path, O_WRONLY | O_CREAT | O_TRUNC, mode); }

int mkostemp(char* pattern, int flags) {
  if (!IsSimulated()) return PAXOS_REAL(mkostemp)(pattern, flags);
  DrawName(pattern);
  return open(pattern, flags | O_RDWR | O_CREAT | O_EXCL, 0600);
}
int mkostemp64(char* pattern, int flags) { return mkostemp(pattern, flags); }
int mkstemp(char* pattern) { return mkostemp(pattern, 0); }
int mkstemp64(char* pattern) { return mkostemp(pattern, 0); }

FILE* fopen(const char* path, const char* mode) {
  PAXOS_UNLESS_SIMULATED(fopen, path, mode);
  FILE* file = nullptr;
  OnUnseenWrites(OpenWith(AT_FDCWD, path, FlagsOfMode(mode), [&] {
    file = fopen(path, mode);
    return file != nullptr ? fileno(file) : -1;
  }));
  return file;
}
FILE* fopen64(const char* path, const char* mode) __attribute__((alias("fopen")));

FILE* fdopen(int fd, const char* mode) noexcept {
  PAXOS_UNLESS_SIMULATED(fdopen, fd, mode);
  OnUnseenWrites(fd);
  return fdopen(fd, mode);
}

int fclose(FILE* file) {
  PAXOS_UNLESS_SIMULATED(fclose, file);
  CallingProcess().descriptors.Close(fileno(file));
  return fclose(file);
}

void* mmap(void* address, size_t size, int rights, int flags, int fd, off_t offset) noexcept {
  PAXOS_UNLESS_SIMULATED(mmap, address, size, rights, flags, fd, offset);
  if ((rights & PROT_WRITE) != 0 && (flags & MAP_SHARED) != 0) OnUnseenWrites(fd);
  return mmap(address, size, rights, flags, fd, offset);
}
void* mmap64(void* address, size_t size, int rights, int flags, int fd, off64_t offset) noexcept {
  return mmap(address, size, rights, flags, fd, offset);
}

int flock(int fd, int operation) noexcept {
  PAXOS_UNLESS_SIMULATED(flock, fd, operation);
  for (;; kernel().scheduler.SleepUntil(AfterMilliseconds(1))) {
    const int result = flock(fd, operation | LOCK_NB);
    if (result == 0 || errno != EWOULDBLOCK || (operation & LOCK_NB) != 0) return result;
  }
}

// ---- writing ------------------------------------------------------------------------------------

ssize_t pwrite(int fd, const void* bytes, size_t count, off_t offset) {
  PAXOS_UNLESS_SIMULATED(pwrite, fd, bytes, count, offset);
  const auto* const file = DescriptionOf<OpenFile>(fd);
  if (file == nullptr || offset < 0) return pwrite(fd, bytes, count, offset);
  return WithErrno(WriteFile(fd, *file, {static_cast<const char*>(bytes), count}, offset));
}
ssize_t pwrite64(int fd, const void* bytes, size_t count, off64_t offset) {
  return pwrite(fd, bytes, count, offset);
}

int ftruncate(int fd, off_t size) noexcept {
  PAXOS_UNLESS_SIMULATED(ftruncate, fd, size);
  const auto* const file = DescriptionOf<OpenFile>(fd);
  return file == nullptr ? ftruncate(fd, size) : Resize(fd, *file, size);
}
int ftruncate64(int fd, off64_t size) noexcept { return ftruncate(fd, size); }

int truncate(const char* path, off_t size) noexcept {
  if (!IsSimulated()) return PAXOS_REAL(truncate)(path, size);
  const int fd = open(path, O_WRONLY);
  if (fd < 0) return -1;
  const int result = ftruncate(fd, size);
  close(fd);
  return result;
}

int posix_fallocate(int fd, off_t offset, off_t count) {
  if (!IsSimulated()) return PAXOS_REAL(posix_fallocate)(fd, offset, count);
  struct stat facts {};
  if (fstat(fd, &facts) != 0) return errno;
  return offset + count <= facts.st_size || ftruncate(fd, offset + count) == 0 ? 0 : errno;
}

int posix_fallocate64(int fd, off64_t offset, off64_t count) {
  return posix_fallocate(fd, offset, count);
}

// A file system need not have these three, so their callers have another way.
int fallocate(int fd, int mode, off_t offset, off_t count) {
  PAXOS_UNLESS_SIMULATED(fallocate, fd, mode, offset, count);
  return WithErrno(-EOPNOTSUPP);
}

int fallocate64(int fd, int mode, off64_t offset, off64_t count) {
  return fallocate(fd, mode, offset, count);
}

ssize_t sendfile(int to, int from, off_t* offset, size_t count) noexcept {
  PAXOS_UNLESS_SIMULATED(sendfile, to, from, offset, count);
  return WithErrno(-ENOSYS);
}

ssize_t copy_file_range(int from, off64_t* from_offset, int to, off64_t* to_offset, size_t count,
                        unsigned flags) {
  PAXOS_UNLESS_SIMULATED(copy_file_range, from, from_offset, to, to_offset, count, flags);
  return WithErrno(-ENOSYS);
}

int fsync(int fd) {
  PAXOS_UNLESS_SIMULATED(fsync, fd);
  return WithErrno(SyncFile(fd));
}

int fdatasync(int fd) {
  PAXOS_UNLESS_SIMULATED(fdatasync, fd);
  return WithErrno(SyncFile(fd));
}

int statvfs(const char* path, struct statvfs* space) noexcept {
  PAXOS_UNLESS_SIMULATED(statvfs, path, space);
  if (statvfs(path, space) != 0) return -1;
  space->f_bsize = space->f_frsize = kBlockBytes;
  space->f_blocks = kDiskBytes / kBlockBytes;
  space->f_bfree = space->f_bavail = CallersDisk().free_bytes.value_or(kDiskBytes) / kBlockBytes;
  return 0;
}

}  // extern "C"
}  // namespace paxos::sim::os
