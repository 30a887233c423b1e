// Moves the pages of an SQLite database from its WAL into its file, on a thread of its own. They
// are scattered, so their sync takes many times as long as the commit, for which SQLite would stop
// the node's thread.
//
// A WAL begins anew only if it has been moved whole before a transaction begins. So once it is
// long or damaged, the committing thread moves the rest itself, which is the last commit.
//
// Nobody else may move them. Before 3.51.3, SQLite loses a commit that begins the WAL anew while
// another connection starts a move. Here a move starts only on a WAL that cannot begin anew.
#pragma once

#include <algorithm>
#include <chrono>
#include <future>
#include <system_error>
#include <utility>

#include "paxos/base/threads.h"
#include "storage/sqlite/own_rows.h"

namespace paxos::storage::detail {

// Destroy it before the connection, and before the files are removed. That waits for its thread.
class WalMover {
 public:
  explicit WalMover(SqliteConnection& database) : database_(database) {
    sqlite3_wal_hook(
        database_.handle(),
        [](void* self, sqlite3* /*handle*/, const char* /*name*/, int pages) {
          return static_cast<WalMover*>(self)->OnCommitted(pages);
        },
        this);
  }
  ~WalMover() { sqlite3_wal_hook(database_.handle(), nullptr, nullptr); }
  WalMover(const WalMover&) = delete;
  WalMover& operator=(const WalMover&) = delete;

  void MoveAtNextCommit() { is_move_asked_for_ = true; }
  // The check has found a bad frame, and the WAL has not begun anew since.
  [[nodiscard]] bool IsBad() const {
    return database_.file()->IsBadWal(database_.wal_index().salt);
  }
  // Before a close. After a failed sync, only a new start writes all pages of the WAL again.
  [[nodiscard]] bool Finish() {
    if (move_.valid() && move_.get().code != SQLITE_OK) return false;
    const Moved last = Move();
    return last.code == SQLITE_OK && last.is_all;
  }

 private:
  static constexpr int kPagesWorthMoving = 500;
  static constexpr int kLongPages = 16'000;

  struct Moved {
    int code = SQLITE_OK;
    int pages = 0;  // of the WAL, that are in the file
    bool is_all = false;
  };

  // A move that has failed fails this commit. A later one would not write all of its pages again.
  int OnCommitted(int pages) {
    const int before = std::exchange(pages_, pages);
    if (move_.valid()) {
      const bool is_done = move_.wait_for(std::chrono::seconds{}) == std::future_status::ready;
      if (!is_done && pages >= before && !IsOutrun()) return SQLITE_OK;
      if (const int code = Note(move_.get()); code != SQLITE_OK) return code;
    }
    if (pages < before) moved_ = held_ = 0;
    const bool is_bad = IsBad();
    if (!std::exchange(is_move_asked_for_, false) && !is_bad && pages - moved_ < kPagesWorthMoving)
      return SQLITE_OK;
    const bool must_end = is_bad || pages >= kLongPages;
    const bool is_little_left = before - moved_ < kPagesWorthMoving;
    return (must_end && is_little_left) || IsOutrun() ? MoveHere() : MoveElsewhere();
  }

  // Commits come faster than the disk takes their pages, and must wait, or the WAL would never end.
  [[nodiscard]] bool IsOutrun() const { return pages_ - held_ >= 4 * kLongPages; }

  int MoveHere() {
    wanted_ = pages_;
    return Note(Move());
  }

  int MoveElsewhere() {
    wanted_ = pages_;
    try {
      std::packaged_task<Moved()> move([this] { return Move(); });
      std::future<Moved> moved = move.get_future();
      mover_ = paxos::detail::StartThread("q-wal", std::move(move));
      move_ = std::move(moved);
      return SQLITE_OK;
    } catch (const std::system_error&) {
      return MoveHere();
    }
  }

  // [K4] The reader keeps later commits from being moved, and the WAL from beginning anew. If the
  // file cannot be opened once more, the pages wait for the next commit.
  [[nodiscard]] Moved Move() const {
    const std::string& path = database_.file()->path();
    SqliteConnection reader(database_.file());
    SqliteConnection writer(database_.file());
    writer.RunScript("PRAGMA synchronous = FULL; SELECT count(*) FROM sqlite_schema");
    reader.RunScript("BEGIN");
    const auto commits = ReadOwnRow<std::uint64_t>(reader, OwnRow::kCommits).value_or(0);
    const int fd = database_.file()->Descriptor();
    if (!reader.ok() || !writer.ok() || fd < 0) return {};
    if (!reader.has_read_wal()) return {.is_all = true};
    if (!WriteWalMove(path, {commits, true})) return {SQLITE_IOERR};
    int all = 0;
    int pages = 0;
    const int code = sqlite3_wal_checkpoint_v2(writer.handle(), nullptr, SQLITE_CHECKPOINT_PASSIVE,
                                               &all, &pages);
    if (PrimaryCode(code) == SQLITE_BUSY) return {};
    writer.Check(code, "move the WAL");
    if (code != SQLITE_OK) return {code};
    if (fdatasync(fd) != 0 || !WriteWalMove(path, {commits, false})) return {SQLITE_IOERR};
    return {SQLITE_OK, std::max(pages, 0), pages == all};
  }

  int Note(const Moved& moved) {
    moved_ = moved.pages;
    if (moved_ < wanted_) held_ = pages_;
    return moved.code;
  }

  SqliteConnection& database_;
  bool is_move_asked_for_ = false;
  // Lengths of the WAL.
  int pages_ = 0;
  int wanted_ = 0;  // when the last move began
  int moved_ = 0;
  int held_ = 0;  // when a reader, such as a snapshot, last stopped a move
  std::future<Moved> move_;
  std::jthread mover_;
};

}  // namespace paxos::storage::detail
