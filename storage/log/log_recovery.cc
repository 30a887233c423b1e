#include "storage/log/log_recovery.h"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "storage/log/keys.h"
#include "storage/log/leveldb_terms.h"

namespace paxos::storage {
namespace {

Status Damaged(std::string message) { return {ErrorCode::kDamaged, std::move(message)}; }

std::string NameOfSlot(Slot slot) { return "slot " + std::to_string(slot.value()); }

// Takes the stored slots in their order and sums them up again.
class Recount {
 public:
  Recount(const LogSummary& expected, const LogBase& base, const CheckProgress* progress)
      : expected_(expected), forgotten_(base.naming.forgotten), progress_(progress) {
    found_.chosen_prefix = forgotten_;
    found_.chain = base.chain;
  }

  Status Take(Slot slot, std::string_view key, std::string_view value) {
    if (slot <= forgotten_) return Status::Ok();  // [F1] garbage that was not removed yet
    const Result<Seal> seal = CheckSeal(key, value);
    if (!seal) return seal.error().Annotate(NameOfSlot(slot));
    if (slot > expected_.chosen_prefix) return TakeAccepted(slot, key, value, *seal);
    SkipTo(slot.prev());
    found_.chosen_prefix = slot;
    found_.chain = ExtendChain(found_.chain, *seal);
    if (progress_ != nullptr) (*progress_)(slot, expected_.chosen_prefix);
    return Status::Ok();
  }

  // After the last slot.
  Status Compare(bool may_be_mended) {
    SkipTo(expected_.chosen_prefix);
    if (!lost_.empty() && (!may_be_mended || found_.chain != expected_.chain)) return Missing();
    if (found_.chain != expected_.chain) {
      return Damaged("the chosen slots are not the ones that were written (chain)");
    }
    if (found_.above_count != expected_.above_count || found_.above_sum != expected_.above_sum) {
      return Damaged("the accepted slots are not the ones that were written: " +
                     std::to_string(found_.above_count) + " found, " +
                     std::to_string(expected_.above_count) + " expected");
    }
    return Status::Ok();
  }

  std::map<Slot, LogState::StoredSlot> TakeAbove() { return std::move(above_); }
  std::vector<AcceptedEntry> TakeAccepted() { return std::move(accepted_); }
  std::vector<std::pair<Slot, Slot>> TakeLost() { return std::move(lost_); }

 private:
  void SkipTo(Slot slot) {
    if (slot > found_.chosen_prefix) lost_.emplace_back(found_.chosen_prefix.next(), slot);
  }

  Status TakeAccepted(Slot slot, std::string_view key, std::string_view value, Seal seal) {
    Result<AcceptedEntry> accepted = Unseal<AcceptedEntry>(key, value);
    if (!accepted) return accepted.error().Annotate(NameOfSlot(slot));
    if (accepted->ballot > expected_.promised) {
      return Damaged(NameOfSlot(slot) + ": accepted in " + ShortText(accepted->ballot) +
                     " above the promise " + ShortText(expected_.promised));
    }
    ++found_.above_count;
    found_.above_sum += seal;
    above_.emplace(slot, LogState::StoredSlot{seal, EncodedSizeBound(*accepted->entry)});
    accepted_.push_back(*std::move(accepted));
    return Status::Ok();
  }

  Status Missing() const {
    return Damaged(NameOfSlot(lost_.front().first) + " is missing; slots up to " +
                   std::to_string(expected_.chosen_prefix.value()) + " are chosen");
  }

  const LogSummary& expected_;
  const Slot forgotten_;
  const CheckProgress* const progress_;
  LogSummary found_;
  std::map<Slot, LogState::StoredSlot> above_;
  std::vector<AcceptedEntry> accepted_;
  std::vector<std::pair<Slot, Slot>> lost_;
};

// LevelDB skips a table that it cannot read, and goes on: what the rest seems to lack, or holds in
// an older version, says nothing until the iterator's status is known.
Status CountSlots(leveldb::DB& db, GroupId group, Recount* recount) {
  const std::unique_ptr<leveldb::Iterator> at(db.NewIterator(CarefulReads()));
  const Key end = Key::OfMeta(group);
  for (at->Seek(SliceOf(Key::OfSlot(group, Slot{0}).view())); at->Valid(); at->Next()) {
    const std::string_view key = ViewOf(at->key());
    if (key >= end.view()) break;
    const std::optional<Slot> slot = SlotOf(key, group);
    if (!slot) return Damaged("a key of " + std::to_string(key.size()) + " bytes");
    if (Status s = recount->Take(*slot, key, ViewOf(at->value())); !s.ok())
      return at->status().ok() ? s : FromLevelDb(at->status());
  }
  return FromLevelDb(at->status());
}

// None if the log was never cut.
Result<LogBase> ReadBase(leveldb::DB& db, GroupId group) {
  const Key key = Key::OfBase(group);
  std::string value;
  const leveldb::Status read = db.Get(CarefulReads(), SliceOf(key.view()), &value);
  if (read.IsNotFound()) return LogBase{};
  if (!read.ok()) return FromLevelDb(read).Annotate("read the log's base");
  const Result<LogBase> base = Unseal<LogBase>(key.view(), value);
  if (!base) return base.error().Annotate("the log's base");
  return base;
}

Result<RecoveredLog> ReadWholeLog(leveldb::DB& db, GroupId group, const CheckProgress* progress,
                                  bool may_be_mended) {
  const Key key = Key::OfMeta(group);
  std::string value;
  const leveldb::Status read = db.Get(CarefulReads(), SliceOf(key.view()), &value);
  if (read.IsNotFound()) return Damaged("no meta record of group " + ShortText(group));
  if (!read.ok()) return FromLevelDb(read).Annotate("read the meta record");
  const Result<Seal> seal = CheckSeal(key.view(), value);
  if (!seal) return seal.error().Annotate("the meta record");
  const Result<LogSummary> summary = Unseal<LogSummary>(key.view(), value);
  if (!summary) return summary.error().Annotate("the meta record");

  const Result<LogBase> base = ReadBase(db, group);
  if (!base) return base.error();
  if (base->naming.snapshot.mark > summary->chosen_prefix)
    return Damaged("the log ends before slot " + ShortText(base->naming.snapshot.mark) +
                   ", of which it has a snapshot");

  Recount recount(*summary, *base, progress);
  if (Status s = CountSlots(db, group, &recount); !s.ok()) return s;
  if (Status s = recount.Compare(may_be_mended); !s.ok()) return s;
  return RecoveredLog{LogState(*summary, recount.TakeAbove(), *base), *seal, recount.TakeAccepted(),
                      recount.TakeLost()};
}

}  // namespace

Result<RecoveredLog> RecoverLog(leveldb::DB& db, GroupId group, const CheckProgress* progress) {
  return ReadWholeLog(db, group, progress, false);
}

Result<RecoveredLog> RecoverMendedLog(leveldb::DB& db, GroupId group,
                                      const CheckProgress* progress) {
  return ReadWholeLog(db, group, progress, true);
}

}  // namespace paxos::storage
