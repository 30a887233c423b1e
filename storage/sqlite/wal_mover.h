// Moves the pages of an SQLite database from its WAL into its file, on a thread of its own. They
// are scattered, so their sync takes many times as long as the commit, for which SQLite would stop
// the node's thread.
//
// A WAL begins anew only if it has been moved whole before a transaction begins. So once it is
// long, the committing connection moves the rest itself, which is the last commit.
#pragma once

#include <algorithm>
#include <chrono>
#include <future>
#include <string>
#include <system_error>
#include <utility>

#include "storage/sqlite/connection.h"

namespace paxos::storage::detail {

// Destroy it before the connection, and before the files are removed. That waits for its thread.
class WalMover {
 public:
  WalMover(const SqliteConnection& database, std::string path)
      : handle_(database.handle()), path_(std::move(path)) {
    sqlite3_wal_hook(
        handle_,
        [](void* self, sqlite3* /*handle*/, const char* /*name*/, int pages) {
          static_cast<WalMover*>(self)->OnCommitted(pages);
          return SQLITE_OK;
        },
        this);
  }
  ~WalMover() { sqlite3_wal_hook(handle_, nullptr, nullptr); }
  WalMover(const WalMover&) = delete;
  WalMover& operator=(const WalMover&) = delete;

 private:
  static constexpr int kPagesWorthMoving = 500;
  static constexpr int kLongPages = 16'000;

  // A move that fails loses nothing, since the pages stay in the WAL. Nor does it pass a reader.
  void OnCommitted(int pages) {
    const int before = std::exchange(pages_, pages);
    if (pages < before) moved_ = 0;
    if (move_.valid()) {
      const bool is_done = move_.wait_for(std::chrono::seconds{}) == std::future_status::ready;
      if (!is_done && !IsOutrun(pages)) return;
      const int moved = move_.get();
      moved_ = pages < before ? 0 : moved;
    }
    if (pages - moved_ < kPagesWorthMoving) return;
    const bool is_little_left = before - moved_ < kPagesWorthMoving;
    if ((pages >= kLongPages && is_little_left) || IsOutrun(pages)) {
      moved_ = Move(handle_);
      return;
    }
    try {
      move_ = std::async(std::launch::async, [this] {
        SqliteConnection own(path_);
        own.RunScript("PRAGMA synchronous = FULL; SELECT count(*) FROM sqlite_schema");
        return own.ok() ? Move(own.handle()) : 0;
      });
    } catch (const std::system_error&) {
      moved_ = Move(handle_);
    }
  }

  // Commits come faster than the disk takes their pages, and must wait, or the WAL would never end.
  static bool IsOutrun(int pages) { return pages >= 4 * kLongPages; }

  // Returns how many of the WAL's pages are in the file.
  static int Move(sqlite3* handle) {
    int moved = 0;
    sqlite3_wal_checkpoint_v2(handle, nullptr, SQLITE_CHECKPOINT_PASSIVE, nullptr, &moved);
    return std::max(moved, 0);
  }

  sqlite3* const handle_;
  const std::string path_;
  int pages_ = 0;
  int moved_ = 0;
  std::future<int> move_;
};

}  // namespace paxos::storage::detail
