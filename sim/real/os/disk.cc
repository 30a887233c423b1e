#include "sim/real/os/disk.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>

#include "sim/real/os/kernel.h"
#include "sim/world/chance.h"

namespace paxos::sim::os {
namespace {

constexpr std::size_t kSectorBytes = 512;
constexpr Duration kLooksAtHungDiskEvery = std::chrono::milliseconds{50};

std::uint64_t BlocksOf(std::uint64_t bytes) { return (bytes + kBlockBytes - 1) / kBlockBytes; }

void Apply(const Inode::Change& change, std::string& bytes) {
  if (!change.bytes) return bytes.resize(change.offset);
  bytes.resize(std::max(bytes.size(), change.offset + change.bytes->size()));
  change.bytes->copy(bytes.data() + change.offset, change.bytes->size());
}

void Name(const Place& place, const std::shared_ptr<Inode>& inode, Inode::Entries Inode::*which) {
  Inode::Entries& entries = place.directory->*which;
  if (inode != nullptr)
    entries[place.name] = inode;
  else
    entries.erase(place.name);
}

// Bytes that the write did not change survive, as docs/guarantees.md asks of a disk. Returns
// whether some sector is not as the write meant it.
bool Tear(const Inode::Change& change, std::string& bytes, Random& random) {
  const std::uint64_t end = change.offset + change.bytes->size();
  if (random.Chance(3, 4)) bytes.resize(std::max(bytes.size(), end));
  bool is_torn = end > bytes.size();
  for (std::uint64_t at = change.offset; at < std::min(end, bytes.size());) {
    const std::uint64_t fate = random.Below(8);
    const bool is_new = fate < 4;
    const bool is_garbage = fate == 7;
    const std::uint64_t next =
        std::min({end, bytes.size(), (at / kSectorBytes + 1) * kSectorBytes});
    for (; at < next; ++at) {
      const char written = (*change.bytes)[at - change.offset];
      if (bytes[at] == written) continue;
      if (is_new) bytes[at] = written;
      if (is_garbage) bytes[at] = static_cast<char>(random.Next());
      is_torn = is_torn || !is_new;
    }
  }
  return is_torn;
}

// Returns whether a write was torn.
bool Settle(Inode& file, Unsynced unsynced, Random& random) {
  bool is_torn = false;
  if (unsynced == Unsynced::kLost || (unsynced == Unsynced::kMixed && random.Chance(1, 3))) {
    file.unsynced.clear();
  } else if (unsynced == Unsynced::kMixed && file.unsynced.size() > 1 && random.Chance(1, 2)) {
    file.unsynced.resize(random.Between(1, file.unsynced.size() - 1));
    is_torn = true;
  }
  for (const Inode::Change& change : std::exchange(file.unsynced, {})) {
    if (unsynced == Unsynced::kTorn && change.bytes)
      is_torn = Tear(change, file.durable, random) || is_torn;
    else
      Apply(change, file.durable);
  }
  file.size = file.durable.size();
  file.written_at.resize(BlocksOf(file.size));
  file.has_unseen_writes = false;
  return is_torn;
}

// `fd` may be open for writing only.
std::string ReadAll(int fd, std::uint64_t size) {
  std::string bytes(size, '\0');
  std::ifstream("/proc/self/fd/" + std::to_string(fd))
      .read(bytes.data(), static_cast<std::streamsize>(size));
  return bytes;
}

void List(const Inode& directory, const std::string& prefix,
          std::map<std::string, const Inode*>& files) {
  for (const auto& [name, inode] : directory.entries) {
    if (inode->is_directory)
      List(*inode, prefix + name + "/", files);
    else
      files[prefix + name] = inode.get();
  }
}

}  // namespace

std::shared_ptr<Inode> Place::Find() const {
  if (directory == nullptr) return nullptr;
  const auto found = directory->entries.find(name);
  return found == directory->entries.end() ? nullptr : found->second;
}

Disk::Disk(std::string folder, std::uint64_t seed, Duration sync_time)
    : folder_(std::move(folder)), random_(seed), sync_time_(sync_time) {
  Erase();
}

// ---- names --------------------------------------------------------------------------------------

Place Disk::Locate(int directory, std::string_view path) const {
  while (path.size() > 1 && path.ends_with('/')) path.remove_suffix(1);
  const std::size_t name_at = path.rfind('/') + 1;
  const std::string parent = std::string(path.substr(0, name_at)) + ".";
  struct stat facts {};
  if (::fstatat(directory, parent.c_str(), &facts, 0) != 0 || facts.st_dev != device_) return {};
  const auto found = directories_.find(facts.st_ino);
  if (found == directories_.end()) return {};
  return {found->second.get(), std::string(path.substr(name_at))};
}

std::shared_ptr<Inode> Disk::DirectoryOf(int fd) const {
  struct stat facts {};
  if (::fstat(fd, &facts) != 0 || !S_ISDIR(facts.st_mode) || facts.st_dev != device_)
    return nullptr;
  const auto found = directories_.find(facts.st_ino);
  return found == directories_.end() ? nullptr : found->second;
}

void Disk::Register(int directory, const char* path, std::shared_ptr<Inode> inode) {
  struct stat facts {};
  PAXOS_CHECK("DISK", ::fstatat(directory, path, &facts, 0) == 0, errno);
  device_ = facts.st_dev;
  all_directories_.push_back(inode);
  directories_[facts.st_ino] = std::move(inode);
}

int Disk::BeforeNaming(std::uint64_t new_bytes) {
  if (const int failed = BeforeStep(Step::kNaming)) return failed;
  return free_bytes && *free_bytes < new_bytes ? -ENOSPC : 0;
}

std::shared_ptr<Inode> Disk::OnFileMade(const Place& place) {
  auto file = std::make_shared<Inode>();
  OnNamed({{place, file}});
  return file;
}

void Disk::OnDirectoryMade(const Place& place, int directory, const char* path) {
  const auto made = std::make_shared<Inode>(Inode{.is_directory = true});
  Register(directory, path, made);
  OnNamed({{place, made}});
}

void Disk::OnNamed(Naming names) {
  std::erase_if(names, [](const auto& each) { return each.first.directory == nullptr; });
  for (const auto& [place, inode] : names) {
    // The real file system may give a directory's number to another one.
    const std::shared_ptr<Inode> former = place.Find();
    if (former != nullptr && former->is_directory && names.size() == 1)
      std::erase_if(directories_, [&](const auto& each) { return each.second == former; });
    Name(place, inode, &Inode::entries);
  }
  unsynced_names_[namings_++] = std::move(names);
}

// A rename between two directories is durable in both or in neither.
void Disk::CommitNames(const Inode& directory, std::uint64_t before) {
  for (auto at = unsynced_names_.begin(); at != unsynced_names_.end() && at->first < before;) {
    const auto is_here = [&](const auto& each) { return each.first.directory == &directory; };
    if (std::ranges::none_of(at->second, is_here)) {
      ++at;
      continue;
    }
    for (const auto& each : at->second)
      if (!is_here(each)) CommitNames(*each.first.directory, at->first);
    for (const auto& [place, inode] : at->second) Name(place, inode, &Inode::durable_entries);
    at = unsynced_names_.erase(at);
  }
}

// ---- bytes --------------------------------------------------------------------------------------

int Disk::BeforeStep(Step step) {
  const int error = before_step ? before_step(step) : 0;
  Scheduler& scheduler = kernel().scheduler;
  if (scheduler.running().process->is_frozen) scheduler.Yield();
  return -error;
}

long Disk::BeforeWrite(const Inode& file, std::uint64_t end) {
  if (const int failed = BeforeStep(Step::kWrite)) return failed;
  if (!free_bytes) return static_cast<long>(end);
  const std::uint64_t blocks = BlocksOf(file.size) + *free_bytes / kBlockBytes;
  return static_cast<long>(std::min(end, blocks * kBlockBytes));
}

void Disk::OnWritten(Inode& file, Inode::Change change) {
  const Time now = kernel().scheduler.now();
  const std::uint64_t end = change.offset + (change.bytes ? change.bytes->size() : 0);
  const std::uint64_t size = change.bytes ? std::max(file.size, end) : end;
  if (free_bytes && size > file.size)
    *free_bytes -= std::min(*free_bytes, (BlocksOf(size) - BlocksOf(file.size)) * kBlockBytes);
  file.size = size;
  file.written_at.resize(BlocksOf(size), now);
  for (std::uint64_t block = change.offset / kBlockBytes; block < BlocksOf(end); ++block)
    file.written_at[block] = now;
  kernel().trace.Add(now, end, {});
  file.unsynced.push_back(std::move(change));
}

int Disk::Sync(Inode& inode, int fd) {
  if (const int failed = BeforeStep(Step::kSync)) {
    if (inode.unsynced.empty() || random_.Chance(1, 2)) return failed;
    for (Inode::Change& change : inode.unsynced)
      if (change.bytes) change.bytes->clear();
    return failed;
  }
  if (struct stat facts{}; inode.has_unseen_writes && ::fstat(fd, &facts) == 0) {
    const auto size = static_cast<std::uint64_t>(facts.st_size);
    OnWritten(inode, {0, ReadAll(fd, size)});
    OnWritten(inode, {size});
  }
  // What is written while it waits is not covered.
  const std::uint64_t changes = inode.synced_changes + inode.unsynced.size();
  const std::uint64_t namings = namings_;
  Scheduler& scheduler = kernel().scheduler;
  scheduler.SleepUntil(scheduler.now() +
                       DurationBetween(random_, sync_time_, 2 * sync_time_ + sync_delay));
  while (hangs > 0) scheduler.SleepUntil(scheduler.now() + kLooksAtHungDiskEvery);
  if (inode.is_directory) CommitNames(inode, namings);
  for (; inode.synced_changes < changes; ++inode.synced_changes) {
    Apply(inode.unsynced.front(), inode.durable);
    inode.unsynced.pop_front();
  }
  return 0;
}

// ---- faults -------------------------------------------------------------------------------------

bool Disk::LosePower(Unsynced unsynced, Random random) {
  // Each directory keeps its changes of names up to some point.
  const bool keeps_names = unsynced == Unsynced::kKept || random.Chance(1, 2);
  for (const auto& [number, naming] : std::map(unsynced_names_)) {
    if (unsynced == Unsynced::kKept || (keeps_names && random.Chance(1, 2)))
      for (const auto& each : naming) CommitNames(*each.first.directory, number + 1);
  }
  unsynced_names_.clear();
  directories_.clear();
  all_directories_.clear();
  std::filesystem::remove_all(folder_);
  return Rebuild(root_, folder_, unsynced, random);
}

bool Disk::Rebuild(const std::shared_ptr<Inode>& directory, const std::string& path,
                   Unsynced unsynced, Random& random) {
  std::filesystem::create_directory(path);
  Register(AT_FDCWD, path.c_str(), directory);
  directory->entries = directory->durable_entries;
  bool is_torn = false;
  for (const auto& [name, inode] : directory->entries) {
    const std::string inner = path + "/" + name;
    if (inode->is_directory) {
      is_torn = Rebuild(inode, inner, unsynced, random) || is_torn;
      continue;
    }
    if (!inode->link_target.empty()) {
      std::filesystem::create_symlink(inode->link_target, inner);
      continue;
    }
    is_torn = Settle(*inode, unsynced, random) || is_torn;
    std::ofstream file(inner);
    PAXOS_CHECK("DISK", !(file << inode->durable << std::flush).fail(), inner);
    ::chmod(inner.c_str(), 0600);
  }
  return is_torn;
}

void Disk::Erase() {
  unsynced_names_.clear();
  root_ = std::make_shared<Inode>(Inode{.is_directory = true});
  LosePower(Unsynced::kLost, random_);
}

std::map<std::string, const Inode*> Disk::Files() const {
  std::map<std::string, const Inode*> files;
  List(*root_, "", files);
  return files;
}

void Disk::Overwrite(const std::string& path, std::uint64_t offset, std::string_view bytes) {
  const std::string real = folder_ + "/" + path;
  Apply({offset, std::string(bytes)}, Locate(AT_FDCWD, real).Find()->durable);
  std::fstream(real).seekp(static_cast<std::streamoff>(offset)) << bytes;
}

}  // namespace paxos::sim::os
