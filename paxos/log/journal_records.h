// What the journal of many groups writes, and what a start makes of it. There is no I/O here, so
// the real journal (storage/journal/) and the simulated one go by the same rules.
//
// A *generation* is a row of numbered records. The first has all that the journal holds, and each
// later one adds to that. A record also mentions the groups of its predecessor, so that the loss of
// one record harms only those groups [H1]. Each mention has the head of the group's log, with which
// a replay goes on after a loss (journal_gaps.h).
//
// Records hold batches, and not LevelDB's keys and values. So a flush and a replay are ordinary
// writes, and a database can be repaired without regard to the journal. The price is the heads,
// about 50 bytes for each group that a record mentions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "paxos/base/hash_index.h"
#include "paxos/codec/archive.h"
#include "paxos/log/log_tail.h"
#include "paxos/log/numbered_batch.h"

namespace paxos::storage::detail {

// Drawn whenever a group attaches. Its directory names it meanwhile.
using ShareId = StrongId<struct ShareTag>;

// [N2] What the file `doubt` says if records were lost that had been synced, and so may have been
// answered for. A share has that file among its own until it is replayed.
inline constexpr std::string_view kMissedVotes =
    "The host's journal has lost votes of this server.\n";

struct JournaledBatch {
  PersistSeq seq{};
  std::vector<Record> records{};
  LogHead head{};  // after this batch. Only a share's newest head is stored
  friend PAXOS_SERIALIZE(JournaledBatch, seq, records);
};

// What the journal holds for one group, or what a record adds to that.
struct JournalShare {
  ClusterId cluster{};
  NodeId node{};
  PersistSeq last{};         // so far the group's log is durable, here or in its database
  bool is_in_doubt = false;  // [N2] later batches may be lost
  std::vector<JournaledBatch> batches{};       // ascending; those in between went to the database
  std::map<std::string, std::string> files{};  // small files of its directory, by name
  // After batch `last`. None before the first batch, and in a journal of release 0.5. A record has
  // it among the files, where that release can read past it.
  std::optional<LogHead> head{};
  friend PAXOS_SERIALIZE(JournalShare, cluster, node, last, is_in_doubt, batches, files);
};
[[nodiscard]] bool HasMissedVotes(const JournalShare& share);
using JournalShares = std::map<ShareId, JournalShare>;

struct JournalRecord {
  static constexpr const char* kName = "JournalRecord";
  std::uint64_t number = 0;
  JournalShares shares{};
  std::vector<ShareId> forgotten{};
  friend PAXOS_SERIALIZE(JournalRecord, number, shares, forgotten);
};

struct JournalContent {
  std::uint64_t last_number = 0;
  JournalShares shares{};
};

// A JournalRecord on its way to the disk.
struct EncodedRecord {
  std::uint64_t number = 0;
  std::string bytes{};
  // The shares of which it has batches, each with its `last`.
  std::vector<std::pair<ShareId, PersistSeq>> journaled{};
};

// Each record that is taken must be durable before the next one is written. A batch is encoded when
// it is added, while it is in the cache, into one buffer for all groups.
class JournalWriter {
 public:
  explicit JournalWriter(JournalContent content = {});
  JournalWriter(JournalWriter&&) = default;
  JournalWriter& operator=(JournalWriter&&) = default;

  void Attach(ShareId id, const JournalShare& empty);
  void Add(ShareId id, JournaledBatch batch);
  void PutFile(ShareId id, const std::string& name, std::string bytes);
  // The group's database has these batches, so the next generation does without them.
  void OnFlushed(ShareId id, PersistSeq seq);
  void Forget(ShareId id);

  enum class Scope : std::uint8_t {
    kNews,
    kRollCall,  // also mentions every group, which ends the doubt about earlier losses
    kAll,       // begins a generation
  };
  EncodedRecord TakeRecord(Scope scope);

  [[nodiscard]] bool has_news() const {
    return !pieces_.empty() || !files_.empty() || !forgotten_.empty();
  }
  [[nodiscard]] std::uint64_t next_number() const { return held_.last_number + 1; }
  [[nodiscard]] const JournalShares& shares() const { return held_.shares; }

 private:
  using Files = std::map<std::string, std::string>;
  // A batch in `batches_`.
  struct Piece {
    ShareId id{};
    std::size_t begin = 0;
    std::size_t bytes = 0;
    friend auto operator<=>(const Piece&, const Piece&) = default;
  };

  JournalShare& Held(ShareId id);
  std::vector<ShareId> TakeMentioned(Scope scope);
  void Mention(ShareId id, Scope scope, EncodedRecord* record);

  JournalContent held_;
  HashIndex<ShareId, JournalShare*> index_;  // of `held_`
  std::vector<ShareId> in_last_record_;
  Files only_head_;  // spares a mention its allocations
  // ---- for the next record
  std::string batches_;
  std::vector<Piece> pieces_;
  std::map<ShareId, Files> files_;  // a new share has an entry too
  std::vector<ShareId> forgotten_;
};

// Takes the readable records of a generation in their order.
class JournalReader {
 public:
  explicit JournalReader(std::uint64_t first_number) : content_{first_number - 1} {}

  void Take(JournalRecord record);
  // [N2] Records are lost here, and nothing says whose they were.
  void OnUnknownLoss();
  // [N1] After the last record: `noted` was synced, so any group may have missed votes without it.
  void CheckReaches(std::uint64_t noted);
  // [N1] kDamaged if the records end before `anchored`, which is known to have been written.
  Result<JournalContent> Finish(std::uint64_t anchored);

 private:
  void OnLossOfSyncedRecords();

  JournalContent content_;
};

// [A1] The batches that follow a database which ends with `persisted`, up to the first gap. The
// database may be ahead of the journal. kDamaged if the two do not reach `share.last`: then see
// ReplayPastGaps.
Result<std::vector<NumberedBatch>> BatchesToReplay(const JournalShare& share, PersistSeq persisted);

}  // namespace paxos::storage::detail
