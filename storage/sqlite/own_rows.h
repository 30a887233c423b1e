// The table quorate_note, which is the library's part of a database.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "storage/sqlite/connection.h"

namespace paxos::storage::detail {

inline constexpr const char* kMakeOwnTable =
    "CREATE TABLE quorate_note(id INTEGER PRIMARY KEY, note BLOB) WITHOUT ROWID;";

// The parts of the note stand between the last two.
enum class OwnRow : std::int64_t {
  kClock = -4,  // what 'now' means; sql_clock.h has the form
  kLevel = -3,  // up to which OnNewLevel has run
  kSchemaDigest = -2,
  kCommits = -1,
  kSchemaWords = 0,
  // Empty. Release 0.3 writes pages without checksums, and its first commit deletes this row.
  kHasChecksums = std::int64_t{1} << 62,
};

template <class T>
std::optional<T> ReadOwnRow(SqliteConnection& database, OwnRow row) {
  auto rows = database.Select<T>("SELECT note FROM quorate_note WHERE id = ?", row);
  return rows.empty() ? std::nullopt : std::optional(std::move(rows.front()));
}

template <class T>
void WriteOwnRow(SqliteConnection& database, OwnRow row, const T& value) {
  database.Run("REPLACE INTO quorate_note VALUES (?, ?)", row, value);
}

inline void EraseOwnRow(SqliteConnection& database, OwnRow row) {
  database.Run("DELETE FROM quorate_note WHERE id = ?", row);
}

inline Result<std::string> ReadNoteOf(SqliteConnection& database) {
  std::string note;
  for (const std::string& part :
       database.Select<std::string>("SELECT note FROM quorate_note WHERE id > 0 ORDER BY id"))
    note += part;
  if (!database.ok()) return database.failure();
  return note;
}

// In parts, since SQLite bounds the length of a value.
inline Status WriteNoteTo(SqliteConnection& database, std::string_view note) {
  constexpr std::size_t kPartBytes = 1024 * 1024;
  bool is_written =
      database.Run("DELETE FROM quorate_note WHERE id > 0 AND id < ?", OwnRow::kHasChecksums);
  for (std::size_t at = 0; at < note.size() && is_written; at += kPartBytes) {
    is_written = database.Run("INSERT INTO quorate_note VALUES (?, ?)", at + 1,
                              SqliteBlob{note.substr(at, kPartBytes)});
  }
  if (is_written || !database.ok()) return database.failure();
  return {ErrorCode::kInternal, "the table quorate_note: " + database.refusal()};
}

}  // namespace paxos::storage::detail
