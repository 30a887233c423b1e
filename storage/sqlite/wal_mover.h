// Moves the pages of an SQLite database from its WAL into its file, on a thread of its own. They
// are scattered, so their sync takes many times as long as the commit, for which SQLite would stop
// the node's thread.
//
// A WAL begins anew only if it has been moved whole before a transaction begins. So once it is
// long, the committing connection moves the rest itself, which is the last commit.
//
// Nobody else may move them. Before 3.51.3, SQLite loses a commit that begins the WAL anew while
// another connection starts a move. Here a move starts only on a WAL that cannot begin anew.
#pragma once

#include <algorithm>
#include <chrono>
#include <future>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

#include "storage/sqlite/connection.h"

namespace paxos::storage::detail {

// Destroy it before the connection, and before the files are removed. That waits for its thread.
class WalMover {
 public:
  WalMover(SqliteConnection& database, std::string path)
      : database_(database), path_(std::move(path)) {
    sqlite3_wal_hook(
        database_.handle(),
        [](void* self, sqlite3* /*handle*/, const char* /*name*/, int pages) {
          return static_cast<WalMover*>(self)->OnCommitted(pages);
        },
        this);
  }
  ~WalMover() {
    sqlite3_wal_hook(database_.handle(), nullptr, nullptr);
    if (move_.valid() && move_.get().value_or(Moved{}).code != SQLITE_OK)
      database_.KeepWalAtClose();
  }
  WalMover(const WalMover&) = delete;
  WalMover& operator=(const WalMover&) = delete;

 private:
  static constexpr int kPagesWorthMoving = 500;
  static constexpr int kLongPages = 16'000;

  struct Moved {
    int code = SQLITE_OK;
    int pages = 0;  // of the WAL, that are in the file
  };

  // A move that has failed fails this commit. A later one would not write all of its pages again.
  int OnCommitted(int pages) {
    const int before = std::exchange(pages_, pages);
    if (move_.valid()) {
      const bool is_done = move_.wait_for(std::chrono::seconds{}) == std::future_status::ready;
      if (!is_done && pages >= before && !IsOutrun()) return SQLITE_OK;
      const std::optional<Moved> moved = move_.get();
      if (const int code = moved ? Note(*moved) : MoveHere(); code != SQLITE_OK) return code;
    }
    if (pages < before) moved_ = held_ = 0;
    if (pages - moved_ < kPagesWorthMoving) return SQLITE_OK;
    const bool is_little_left = before - moved_ < kPagesWorthMoving;
    return (pages >= kLongPages && is_little_left) || IsOutrun() ? MoveHere() : MoveElsewhere();
  }

  // Commits come faster than the disk takes their pages, and must wait, or the WAL would never end.
  [[nodiscard]] bool IsOutrun() const { return pages_ - held_ >= 4 * kLongPages; }

  int MoveHere() {
    wanted_ = pages_;
    return Note(Move(database_));
  }

  int MoveElsewhere() {
    wanted_ = pages_;
    try {
      move_ = std::async(std::launch::async, [this] {
        SqliteConnection own(path_);
        own.KeepWalAtClose();
        own.RunScript("PRAGMA synchronous = FULL; SELECT count(*) FROM sqlite_schema");
        return own.ok() ? std::optional(Move(own)) : std::nullopt;
      });
      return SQLITE_OK;
    } catch (const std::system_error&) {
      return MoveHere();
    }
  }

  static Moved Move(const SqliteConnection& database) {
    int pages = 0;
    const int code = sqlite3_wal_checkpoint_v2(database.handle(), nullptr,
                                               SQLITE_CHECKPOINT_PASSIVE, nullptr, &pages);
    return {code == SQLITE_BUSY ? SQLITE_OK : code, std::max(pages, 0)};
  }

  int Note(const Moved& moved) {
    moved_ = moved.pages;
    if (moved_ < wanted_) held_ = pages_;
    return moved.code;
  }

  SqliteConnection& database_;
  const std::string path_;
  // Lengths of the WAL.
  int pages_ = 0;
  int wanted_ = 0;  // when the last move began
  int moved_ = 0;
  int held_ = 0;  // when a reader, such as a snapshot, last stopped a move
  std::future<std::optional<Moved>> move_;  // none: the file could not be opened once more
};

}  // namespace paxos::storage::detail
