// Sees the syncs in one directory, so that a test can lose power there without being root.
//
// A program that includes this header has its own fsync and fdatasync, which take the place of the
// C library's, also in shared libraries. For files outside the directory they do what they always
// do. So include it only in tests. It needs Linux and its /proc.
//
// `write` is not replaced: the C library's streams would not go through the replacement, and
// sanitizers replace that function themselves.
#pragma once

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "storage/contract/synced_files.h"
#include "storage/post.h"

namespace paxos::storage {

// One at a time. It must outlive the storages in the directory, and what they have posted.
class SyncWatch {
 public:
  explicit SyncWatch(const std::string& directory) : root_(std::filesystem::canonical(directory)) {
    const std::lock_guard lock(mutex_);
    EXPECT_EQ(current_, nullptr) << "only one FileDisk may exist at a time";
    files_.emplace(root_);
    current_ = this;
  }
  ~SyncWatch() {
    const std::lock_guard lock(mutex_);
    current_ = nullptr;
  }
  SyncWatch(const SyncWatch&) = delete;
  SyncWatch& operator=(const SyncWatch&) = delete;

  // What fsync or fdatasync returns; nothing if the file is not watched.
  static std::optional<int> OnSync(int fd) {
    std::unique_lock lock(mutex_);
    if (current_ == nullptr || !current_->Holds(fd)) return std::nullopt;
    return current_->Sync(fd, lock);
  }

  // The same as `post`; HoldSyncs needs to know what is on its way.
  Post Follow(Post post) {
    return [this, post = std::move(post)](std::function<void()> function) {
      CountPosted(+1);
      post([this, function = std::move(function)] {
        function();
        CountPosted(-1);
      });
    };
  }

  // Until power is cut, a sync on another thread waits for what was posted before it. Otherwise a
  // storage that reports first and syncs then would mostly win the race against its own report.
  void HoldSyncs() {
    const std::lock_guard lock(mutex_);
    holds_syncs_ = true;
  }

  // Only the next one, as on Linux, where a second try succeeds although the data is lost. A file
  // that is open with O_DSYNC needs no sync, so its writes fail instead.
  void FailNextSync() {
    const std::lock_guard lock(mutex_);
    fails_next_ = true;
    for (const int fd : SelfSyncing()) {
      files_->Sync(PathOf(fd));
      const int read_only = ::open(PathOf(fd).c_str(), O_RDONLY | O_CLOEXEC);
      EXPECT_EQ(::dup2(read_only, fd), fd);
      ::close(read_only);
    }
  }

  // Later syncs succeed and keep nothing.
  void CutPower() {
    const std::lock_guard lock(mutex_);
    if (std::exchange(is_cut_, true)) return;
    for (const int fd : SelfSyncing()) files_->Sync(PathOf(fd));
    unsynced_ = files_->Unsynced();
    changed_.notify_all();
  }

  // After CutPower, once the storage is gone. Returns SyncedFiles::Unsynced of that moment.
  std::vector<std::string> RestorePower() {
    const std::lock_guard lock(mutex_);
    files_->DropUnsynced();
    files_.emplace(root_);
    is_cut_ = fails_next_ = holds_syncs_ = false;
    return std::exchange(unsynced_, {});
  }

 private:
  // The owner's thread may be waiting for the one that syncs.
  static constexpr std::chrono::seconds kHoldMax{2};

  static std::string PathOf(int fd) { return "/proc/self/fd/" + std::to_string(fd); }

  bool Holds(int fd) const {
    std::error_code closed;
    const std::string path = std::filesystem::read_symlink(PathOf(fd), closed);
    return (path + "/").starts_with(root_ + "/");
  }

  int Sync(int fd, std::unique_lock<std::mutex>& lock) {
    if (holds_syncs_ && std::this_thread::get_id() != owner_)
      changed_.wait_for(lock, kHoldMax, [this] { return posted_ == 0 || is_cut_; });
    if (std::exchange(fails_next_, false)) return -1;
    if (!is_cut_) files_->Sync(PathOf(fd));
    return 0;
  }

  // The files that are open with O_DSYNC or O_SYNC, which includes it.
  std::vector<int> SelfSyncing() const {
    std::vector<int> found;
    for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
      const int fd = std::stoi(entry.path().filename());
      const int flags = ::fcntl(fd, F_GETFL);
      if (flags >= 0 && (flags & O_DSYNC) != 0 && Holds(fd)) found.push_back(fd);
    }
    return found;
  }

  void CountPosted(int change) {
    const std::lock_guard lock(mutex_);
    posted_ += change;
    changed_.notify_all();
  }

  static inline std::mutex mutex_;  // guards all that changes
  static inline SyncWatch* current_ = nullptr;

  const std::string root_;
  const std::thread::id owner_ = std::this_thread::get_id();
  std::condition_variable changed_;
  std::optional<SyncedFiles> files_;
  std::vector<std::string> unsynced_;
  int posted_ = 0;  // and not run yet
  bool holds_syncs_ = false;
  bool fails_next_ = false;
  bool is_cut_ = false;
};

// `call`: the number of the system call, for a file that is not watched.
inline int WatchedSync(long call, int fd) {
  const std::optional<int> result = SyncWatch::OnSync(fd);
  if (!result) return static_cast<int>(::syscall(call, fd));
  if (*result != 0) errno = EIO;
  return *result;
}

}  // namespace paxos::storage

// `used`: the callers are in other files and libraries, which the compiler does not see.
extern "C" {
[[gnu::used, gnu::visibility("default")]] inline int fsync(int fd) {
  return paxos::storage::WatchedSync(SYS_fsync, fd);
}
[[gnu::used, gnu::visibility("default")]] inline int fdatasync(int fd) {
  return paxos::storage::WatchedSync(SYS_fdatasync, fd);
}
}
