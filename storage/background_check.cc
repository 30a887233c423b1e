#include "storage/background_check.h"

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>
#include <utility>
#include <vector>

#include "storage/files/file_system.h"
#include "storage/log/mending.h"

namespace paxos::storage::detail {
namespace {

constexpr std::size_t kStepBytes = 1024 * 1024;

// Or the check would read the page cache, and not the disk.
void DropFromCache(const std::filesystem::path& folder) {
  for (const std::string& name : ListDirectory(folder).value_or(std::vector<std::string>{})) {
    if (name == "LOCK") continue;  // closing it would release LevelDB's lock
    const int fd = open((folder / name).c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) continue;
    posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    close(fd);
  }
}

}  // namespace

BackgroundCheck::BackgroundCheck(std::string directory, const DurableEnv& env, LevelDbLog& log,
                                 const SnapshotStore& snapshots, OnSnapshotDamaged on_damaged)
    : directory_(std::move(directory)),
      env_(env),
      log_(log),
      snapshots_(snapshots),
      on_damaged_(std::move(on_damaged)) {}

// A snapshot that was just written needs no check in this pass.
void BackgroundCheck::OnNamed(const SnapshotInfo& snapshot) {
  named_ = snapshot;
  offset_.reset();
}

void BackgroundCheck::CheckFiles() const {
  log_.CheckFiles([this] { return env_.CheckManifest(); });
}

bool BackgroundCheck::Step() {
  if (!std::exchange(has_begun_, true)) {
    log_.EndLogFile();
    DropFromCache(directory_ + "/db");
    DropFromCache(directory_ + "/snapshots");
    DropFromCache(directory_);
    CheckFiles();
    if (named_.mark != Slot{}) offset_ = 0;
  }
  if (!offset_) return has_begun_ = log_.CheckSome(key_, kStepBytes);
  const Result<std::string> part = snapshots_.Read(named_, *offset_, kStepBytes);
  if (!part && (IsDamage(part.error()) || part.error().code() == ErrorCode::kNotFound))
    on_damaged_(named_, part.error());
  if (part) *offset_ += part->size();
  if (!part || *offset_ >= named_.bytes) offset_.reset();
  return true;
}

}  // namespace paxos::storage::detail
