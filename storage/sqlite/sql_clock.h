// What 'now' is in the statements of an SqliteState.
//
// Up to release 0.6, 'now' in a call was the log's time, counted from 1970, and nothing recorded
// whether a program used it. A deadline in such a database must not jump by decades. So the row
// OwnRow::kClock says which clock a database has:
//
//   the row     in a command       in a question
//   none        the log's time     the server's time of day    until the log has a time of day
//   "day"       the time of day    the server's time of day    it had no rows then, or has switched
//   "unused"    the log's time     the server's time of day    it had rows; no command has asked
//   "log N"     the log's time     the log's time              N: seconds of UTC at log time 0
//
// A question cannot take the time of the last command, which may be days ago. It takes the server's
// clock, but no earlier time than that command had.
#pragma once

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "paxos/time.h"
#include "storage/sqlite/own_rows.h"

namespace paxos::storage::detail {

class SqlClock {
 public:
  // Goes on with this database, which must not run a statement once the clock is gone.
  void Use(SqliteConnection& database) {
    *this = {};
    database_ = &database;
    row_ = saved_row_ = ReadOwnRow<std::string>(database, OwnRow::kClock).value_or("");
    database.SetClock([this] { return Now(); });
  }

  [[nodiscard]] bool is_chosen() const { return !row_.empty(); }
  void KeepLogTime() { row_ = kUnused; }
  // `make_first_state` runs at the time of day at which the log began, if the log has one.
  void BeginWithTimeOfDay(const std::function<void()>& make_first_state) {
    row_ = kDay;
    if (!time_of_day_) return;
    const TimeOfDay now = std::exchange(*time_of_day_, TimeOfDay{Origin()});
    make_first_state();
    time_of_day_ = now;
  }
  // How far 'now' has jumped. None: the log has no time of day.
  std::optional<std::chrono::seconds> UseTimeOfDay() {
    if (row_ == kDay) return std::chrono::seconds{};
    if (!time_of_day_) return std::nullopt;
    row_ = kDay;
    return Origin();
  }

  void EnterCommand(LogTime log_time, std::optional<TimeOfDay> time_of_day) {
    SetLogTime(log_time);
    time_of_day_ = time_of_day;
    is_in_command_ = true;
  }
  void SetLogTime(LogTime log_time) {
    log_time_ = TimeOfDay{std::chrono::floor<TimeOfDay::duration>(log_time.time_since_epoch())};
  }
  // The row is written only here, where no savepoint can undo that.
  void LeaveCommand() {
    is_in_command_ = false;
    if (row_ != saved_row_) WriteOwnRow(*database_, OwnRow::kClock, saved_row_ = row_);
  }

 private:
  static constexpr std::string_view kDay = "day";
  static constexpr std::string_view kUnused = "unused";
  static constexpr std::string_view kLog = "log ";
  static constexpr const char* kNoTimeYet =
      "a statement asks for 'now', and is refused, since the log has no time of day yet";
  static constexpr const char* kCountsFrom1970 =
      "a statement asks for 'now', and gets the log's time, which begins in 1970, since release "
      "0.6 or older has filled this database. Once all servers are upgraded, raise kLevel and call "
      "UseTimeOfDay() in OnNewLevel";

  // It moves on whenever the log's time stands still, as it does without a leader.
  [[nodiscard]] std::chrono::seconds Origin() const {
    if (time_of_day_) return std::chrono::round<std::chrono::seconds>(*time_of_day_ - log_time_);
    std::int64_t seconds = 0;
    if (row_.starts_with(kLog))
      std::from_chars(row_.data() + kLog.size(), row_.data() + row_.size(), seconds);
    return std::chrono::seconds{seconds};
  }

  TimeOfDay Now() {
    if (database_->is_in_question() || (row_ == kDay && !is_in_command_)) return NowOfServer();
    if (row_ == kDay && time_of_day_) return *time_of_day_;
    if (row_ == kDay) database_->Veto(kNoTimeYet);
    database_->Tell(row_ == kDay ? kNoTimeYet : kCountsFrom1970);
    // NextTickDue runs between commands, and not on all servers.
    if (is_in_command_ && time_of_day_) row_ = std::string(kLog) + std::to_string(Origin().count());
    return log_time_;
  }

  [[nodiscard]] TimeOfDay NowOfServer() const {
    const TimeOfDay now = CheckedVfs::SystemTime();
    if (row_.starts_with(kLog)) return std::max(now - Origin(), log_time_);
    return row_ == kDay ? std::max(now, time_of_day_.value_or(now)) : now;
  }

  SqliteConnection* database_ = nullptr;
  std::string row_;
  std::string saved_row_;
  TimeOfDay log_time_{};  // of the last command, counted from 1970
  std::optional<TimeOfDay> time_of_day_;
  bool is_in_command_ = false;
};

}  // namespace paxos::storage::detail
