// Preloaded into servers (LD_PRELOAD): stands in for the calls by which they write, sync, and ask
// for free space, and makes them fail or wait when lockbench says so (disk_faults.h).
//
// A preloaded library needs no second build of the servers, so what is struck is what people run.
#include "tests/rig/disk_faults.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <string>

namespace rig {
namespace {

// Null: nobody strikes this process.
const volatile char* MapState() {
  const char* path = std::getenv(kDiskStateVariable);
  const int file = path == nullptr ? -1 : ::open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return nullptr;
  void* mapped = ::mmap(nullptr, 1, PROT_READ, MAP_SHARED, file, 0);
  ::close(file);
  return mapped == MAP_FAILED ? nullptr : static_cast<const volatile char*>(mapped);
}

DiskState State() {
  static const volatile char* const state = MapState();
  return state == nullptr ? DiskState::kFine : static_cast<DiskState>(*state);
}

template <class Function>
Function* Real(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

int FailWith(int error) {
  errno = error;
  return -1;
}

bool Grows(int file, ::off_t end) {
  struct ::stat info {};
  return ::fstat(file, &info) == 0 && S_ISREG(info.st_mode) && end > info.st_size;
}

std::string PathOf(const char* path) { return path; }
std::string PathOf(int file) {
  std::error_code ignored;
  return std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(file), ignored);
}

void Step(const char* last) {
  static std::atomic<int> steps = 0;
  if (std::to_string(++steps) == last) ::kill(::getpid(), SIGKILL);
}

// Makes the call; see kKillStepVariable.
auto BetweenSteps(auto call, auto file, auto... rest) {
  static const char* const last = std::getenv(kKillStepVariable);
  const bool counts = last != nullptr && PathOf(file).find("/snapshots") != std::string::npos;
  if (counts) Step(last);
  const auto result = call(file, rest...);
  if (counts) Step(last);
  return result;
}

int SyncBy(int (*sync)(int), int file) {
  if (State() == DiskState::kFailing) return FailWith(EIO);
  if (State() == DiskState::kSlow) {
    const ::timespec longer{0, kSlowSyncMs * 1'000'000L};
    ::nanosleep(&longer, nullptr);
  }
  return BetweenSteps(sync, file);
}

}  // namespace
}  // namespace rig

extern "C" {

int fdatasync(int file) {
  static const auto real = rig::Real<int(int)>("fdatasync");
  return rig::SyncBy(real, file);
}

int fsync(int file) {
  static const auto real = rig::Real<int(int)>("fsync");
  return rig::SyncBy(real, file);
}

::ssize_t pwrite(int file, const void* bytes, std::size_t size, ::off_t offset) {
  static const auto real = rig::Real<::ssize_t(int, const void*, std::size_t, ::off_t)>("pwrite");
  const bool fails = rig::State() == rig::DiskState::kFull &&
                     rig::Grows(file, offset + static_cast<::off_t>(size));
  return fails ? rig::FailWith(ENOSPC) : rig::BetweenSteps(real, file, bytes, size, offset);
}

int rename(const char* from, const char* to) noexcept {
  static const auto real = rig::Real<int(const char*, const char*)>("rename");
  return rig::BetweenSteps(real, from, to);
}

int unlink(const char* path) noexcept {
  static const auto real = rig::Real<int(const char*)>("unlink");
  return rig::BetweenSteps(real, path);
}

int statvfs(const char* path, struct ::statvfs* space) noexcept {
  static const auto real = rig::Real<int(const char*, struct ::statvfs*)>("statvfs");
  const int result = real(path, space);
  if (result == 0 && rig::State() == rig::DiskState::kFull) space->f_bavail = 0;
  return result;
}

}  // extern "C"
