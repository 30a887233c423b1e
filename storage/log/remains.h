// Reads what is left of a damaged database, by the rules of mending.h, and leaves it unchanged.
#pragma once

#include <leveldb/db.h>

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "paxos/log/log_state.h"
#include "storage/files/durable_env.h"
#include "storage/log/keys.h"
#include "storage/log/mending.h"

namespace paxos::storage::detail {

class Remains {
 public:
  Remains(const Mending& mending, FileSystem& files)
      : mending_(mending), group_(mending.group), files_(files), env_(files, {}) {}

  // LevelDB writes to what it opens, so it gets links to the tables, in the new folder `scratch`.
  // The log files are read here.
  Status Open(const std::string& scratch);

  // The newest value, or none if there never was one. kDamaged if it may be lost.
  Result<std::optional<std::string>> Get(const Key& key);

  // Calls `take` for each slot behind `forgotten` whose value is whole, in order. `is_newest` is
  // false if a lost record of a log file may have replaced that value.
  using Take = std::function<Status(Slot slot, std::string_view value, bool is_newest)>;
  Status ForEachSlot(Slot forgotten, const Take& take);

  // A bad block, record or value was met. Otherwise nothing explains a wrong sum.
  [[nodiscard]] bool has_met_damage() const { return has_met_damage_; }

 private:
  struct Logged {
    std::optional<std::string> value{};  // none: deleted
    std::size_t gaps_before = 0;
  };

  Status ReadLogFiles(const std::vector<std::string>& paths);
  Result<LogSummary> ReadMeta();
  Status TakeBatch(std::string_view batch, const LogSummary& of_tables);
  Status TakeSlot(std::string_view key, const Logged& found, const Take& take);
  Result<std::optional<std::string>> GetFromTables(std::string_view key);

  const Mending& mending_;
  const GroupId group_;
  FileSystem& files_;
  DurableEnv env_;
  std::unique_ptr<leveldb::DB> opened_;
  leveldb::DB* tables_ = nullptr;  // that, or the running database
  std::map<std::string, Logged, std::less<>> logged_;
  Slot prefix_;  // as of the last record that was read
  std::vector<Slot> prefix_before_gap_;
  bool has_met_damage_ = false;
};

}  // namespace paxos::storage::detail
