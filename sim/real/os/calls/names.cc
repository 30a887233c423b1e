// The calls that change or list the names in directories.
#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <map>
#include <string_view>
#include <vector>

#include "sim/real/os/calls/calls.h"

namespace paxos::sim::os {
namespace {

Place PlaceOf(int directory, const char* path) {
  return CallingMachine().disk->Locate(directory, path);
}

// Returns 0, or -1 and an errno.
int MayName(const Place& place, std::uint64_t new_bytes) {
  return place.directory == nullptr ? 0 : WithErrno(CallingMachine().disk->BeforeNaming(new_bytes));
}

// What is left to list of each open directory of this process, the last name first.
struct Listing {
  std::vector<dirent> left{};
  dirent current{};
};
std::map<DIR*, Listing>* listings = nullptr;

// Each real file system has an order of its own.
Listing ReadSorted(DIR* directory) {
  Listing listing;
  while (const dirent* const entry = PAXOS_REAL(readdir)(directory)) {
    std::memcpy(&listing.left.emplace_back(), entry,
                offsetof(dirent, d_name) + std::strlen(entry->d_name) + 1);
  }
  std::ranges::sort(listing.left, [](const dirent& a, const dirent& b) {
    return std::strcmp(a.d_name, b.d_name) > 0;
  });
  return listing;
}

}  // namespace

void LinkNameCalls() {}

extern "C" {

int mkdirat(int directory, const char* path, mode_t mode) noexcept {
  PAXOS_UNLESS_SIMULATED(mkdirat, directory, path, mode);
  const Place place = PlaceOf(directory, path);
  if (faccessat(directory, path, F_OK, 0) == 0) return WithErrno(-EEXIST);
  if (MayName(place, kBlockBytes) != 0 || mkdirat(directory, path, mode) != 0) return -1;
  if (place.directory != nullptr) CallingMachine().disk->OnDirectoryMade(place, directory, path);
  return 0;
}

int mkdir(const char* path, mode_t mode) noexcept { return mkdirat(AT_FDCWD, path, mode); }

// The real name is drawn by the system, and must not get into what a server sends.
char* getcwd(char* into, size_t size) noexcept {
  if (!IsSimulated()) return PAXOS_REAL(getcwd)(into, size);
  constexpr char kHere[] = "/proc/self/cwd";
  if (into == nullptr) return strdup(kHere);
  if (size >= sizeof kHere) return static_cast<char*>(std::memcpy(into, kHere, sizeof kHere));
  errno = ERANGE;
  return nullptr;
}

char* mkdtemp(char* pattern) noexcept {
  if (!IsSimulated()) return PAXOS_REAL(mkdtemp)(pattern);
  DrawName(pattern);
  return mkdir(pattern, 0700) == 0 ? pattern : nullptr;
}

int unlinkat(int directory, const char* path, int flags) noexcept {
  PAXOS_UNLESS_SIMULATED(unlinkat, directory, path, flags);
  const Place place = PlaceOf(directory, path);
  if (MayName(place, 0) != 0 || unlinkat(directory, path, flags) != 0) return -1;
  CallingMachine().disk->OnNamed({{place, nullptr}});
  return 0;
}

int unlink(const char* path) noexcept { return unlinkat(AT_FDCWD, path, 0); }
int rmdir(const char* path) noexcept { return unlinkat(AT_FDCWD, path, AT_REMOVEDIR); }

int remove(const char* path) noexcept {
  const int result = unlink(path);
  return result != 0 && errno == EISDIR ? rmdir(path) : result;
}

int renameat2(int from_directory, const char* from, int to_directory, const char* to,
              unsigned flags) noexcept {
  PAXOS_UNLESS_SIMULATED(renameat2, from_directory, from, to_directory, to, flags);
  const Place old_place = PlaceOf(from_directory, from);
  const Place new_place = PlaceOf(to_directory, to);
  if (old_place.directory == nullptr && new_place.directory != nullptr &&
      faccessat(from_directory, from, F_OK, 0) == 0)
    return WithErrno(-EXDEV);
  if (MayName(new_place, 0) != 0 || renameat2(from_directory, from, to_directory, to, flags) != 0)
    return -1;
  const bool was_made_by_a_simulated_call =
      old_place.directory == nullptr || old_place.Find() != nullptr;
  PAXOS_CHECK("UNREPLACED", was_made_by_a_simulated_call, old_place.name);
  CallingMachine().disk->OnNamed(
      {{old_place, (flags & RENAME_EXCHANGE) != 0 ? new_place.Find() : nullptr},
       {new_place, old_place.Find()}});
  return 0;
}

int renameat(int from_directory, const char* from, int to_directory, const char* to) noexcept {
  return renameat2(from_directory, from, to_directory, to, 0);
}

int rename(const char* from, const char* to) noexcept {
  return renameat2(AT_FDCWD, from, AT_FDCWD, to, 0);
}

int linkat(int from_directory, const char* from, int to_directory, const char* to,
           int flags) noexcept {
  PAXOS_UNLESS_SIMULATED(linkat, from_directory, from, to_directory, to, flags);
  const Place place = PlaceOf(to_directory, to);
  if (MayName(place, 1) != 0 || linkat(from_directory, from, to_directory, to, flags) != 0)
    return -1;
  CallingMachine().disk->OnNamed({{place, PlaceOf(from_directory, from).Find()}});
  return 0;
}

int link(const char* from, const char* to) noexcept {
  return linkat(AT_FDCWD, from, AT_FDCWD, to, 0);
}

int symlink(const char* target, const char* path) noexcept {
  PAXOS_UNLESS_SIMULATED(symlink, target, path);
  const Place place = PlaceOf(AT_FDCWD, path);
  if (MayName(place, 1) != 0 || symlink(target, path) != 0) return -1;
  CallingMachine().disk->OnNamed({{place, std::make_shared<Inode>(Inode{.link_target = target})}});
  return 0;
}

// ---- listing ------------------------------------------------------------------------------------

DIR* opendir(const char* path) {
  PAXOS_UNLESS_SIMULATED(opendir, path);
  if (HasFreeDescriptor()) return opendir(path);
  errno = EMFILE;
  return nullptr;
}

dirent* readdir(DIR* directory) {
  if (!IsSimulated()) return PAXOS_REAL(readdir)(directory);
  if (listings == nullptr) listings = new std::map<DIR*, Listing>;
  if (!listings->contains(directory)) listings->emplace(directory, ReadSorted(directory));
  Listing& listing = listings->at(directory);
  if (listing.left.empty()) return nullptr;
  listing.current = listing.left.back();
  listing.left.pop_back();
  return &listing.current;
}

dirent64* readdir64(DIR* directory) { return reinterpret_cast<dirent64*>(readdir(directory)); }

void rewinddir(DIR* directory) noexcept {
  if (listings != nullptr) listings->erase(directory);
  PAXOS_REAL(rewinddir)(directory);
}

int closedir(DIR* directory) {
  PAXOS_UNLESS_SIMULATED(closedir, directory);
  if (listings != nullptr) listings->erase(directory);
  CallingProcess().descriptors.Close(dirfd(directory));
  return closedir(directory);
}

}  // extern "C"
}  // namespace paxos::sim::os
