// The machine of disk_server: a table of large rows on SQLite, each with a counter. A row can have
// a label, whose length grows with its key, so that labels end at any place of an overflow page.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>

#include "paxos/base/random.h"
#include "paxos/codec/archive.h"
#include "paxos/session/disk_machine.h"
#include "storage/sqlite_state.h"

namespace bench {

inline constexpr std::size_t kRowBytes = 4000;  // a row fills one page of SQLite

// The keys from `first` on.
struct Keys {
  std::uint64_t first = 0;
  std::uint64_t count = 0;
  friend PAXOS_SERIALIZE(Keys, first, count);
};

struct RowsCall {
  Keys to_make{};
  Keys to_count{};        // their counters grow by one
  std::string padding{};  // only makes the log grow
  Keys to_label{};
  friend PAXOS_SERIALIZE(RowsCall, to_make, to_count, padding, to_label);
};

// The answer to Keys. The numbers are sums over those rows, so answers can be added.
struct RowSums {
  std::string server{};  // that has answered
  std::uint64_t rows = 0;
  std::uint64_t counted = 0;
  std::uint64_t counted_digest = 0;  // has a row's HashOfKey as often as the row was counted
  std::uint64_t body_digest = 0;
  friend PAXOS_SERIALIZE(RowSums, server, rows, counted, counted_digest, body_digest);
};

inline std::uint64_t HashOfKey(std::uint64_t key) { return paxos::Mix(key, 1) >> 32; }

// Bytes that nothing can compress, and that are the same on every server.
inline std::string NoiseOf(std::uint64_t seed, std::size_t bytes) {
  std::string noise(bytes, '\0');
  for (std::size_t at = 0; at + sizeof seed <= bytes; at += sizeof seed) {
    const std::uint64_t word = paxos::Mix(seed, at);
    std::memcpy(&noise[at], &word, sizeof word);
  }
  return noise;
}

class Rows : public paxos::DiskMachine<paxos::storage::SqliteState> {
 public:
  explicit Rows(std::string server)
      : DiskMachine(
            "CREATE TABLE rows(key INTEGER PRIMARY KEY, counter, body);"
            "CREATE TABLE labels(key INTEGER PRIMARY KEY, label) WITHOUT ROWID"),
        server_(std::move(server)) {}

  paxos::CallOutcome Apply(const paxos::CallContext& /*context*/, std::string_view bytes) override {
    const RowsCall call = paxos::Decode<RowsCall>(bytes).value_or(RowsCall{});
    for (std::uint64_t i = 0; i < call.to_make.count; ++i) {
      const std::uint64_t key = call.to_make.first + i;
      Run("INSERT INTO rows VALUES (?, 0, CAST(? AS BLOB))", key, NoiseOf(key, kRowBytes));
    }
    for (std::uint64_t i = 0; i < call.to_count.count; ++i)
      Run("UPDATE rows SET counter = counter + 1 WHERE key = ?", call.to_count.first + i);
    for (std::uint64_t i = 0; i < call.to_label.count; ++i) {
      const std::uint64_t key = call.to_label.first + i;
      Run("INSERT INTO labels VALUES (?, CAST(? AS BLOB))", key, NoiseOf(~key, 1000 + key % 4096));
    }
    OnApplied(call);
    return {.reply = "ok"};
  }

  [[nodiscard]] std::string Answer(std::string_view question) const override {
    const Keys keys = paxos::Decode<Keys>(question).value_or(Keys{});
    RowSums sums{server_};
    for (const auto& [key, counter, body] : Select<std::uint64_t, std::uint64_t, std::string>(
             "SELECT key, counter, body FROM rows WHERE key >= ? AND key < ?", keys.first,
             keys.first + keys.count)) {
      ++sums.rows;
      sums.counted += counter;
      sums.counted_digest += counter * HashOfKey(key);
      sums.body_digest += paxos::Mix(key, std::hash<std::string>{}(body));
    }
    for (const std::string& label :
         Select<std::string>("SELECT label FROM labels WHERE key >= ? AND key < ?", keys.first,
                             keys.first + keys.count))
      sums.body_digest += std::hash<std::string>{}(label);
    return paxos::Encode(sums);
  }

 protected:
  virtual void OnApplied(const RowsCall& call) = 0;

 private:
  const std::string server_;
};

}  // namespace bench
