#include "paxos/log/journal_records.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "paxos/check.h"

namespace paxos::storage::detail {
namespace {

constexpr const char* kHeadFile = "journal-head";
constexpr const char* kDoubtFile = "doubt";

std::optional<LogHead> TakeHead(std::map<std::string, std::string>& files) {
  const auto file = files.extract(kHeadFile);
  if (!file) return std::nullopt;
  const Result<LogHead> head = Decode<LogHead>(file.mapped());
  return head ? std::optional(*head) : std::nullopt;
}

}  // namespace

bool HasMissedVotes(const JournalShare& share) { return share.files.contains(kDoubtFile); }

JournalWriter::JournalWriter(JournalContent content) : held_(std::move(content)) {
  for (auto& [id, share] : held_.shares) index_[id] = &share;
}

JournalShare& JournalWriter::Held(ShareId id) {
  JournalShare* const* const share = index_.Find(id);
  PAXOS_CHECK("STORAGE", share != nullptr, id);
  return **share;
}

void JournalWriter::Attach(ShareId id, const JournalShare& empty) {
  next_.shares[id] = held_.shares[id] = empty;
  index_[id] = &held_.shares.at(id);
}

void JournalWriter::Add(ShareId id, JournaledBatch batch) {
  JournalShare& share = Held(id);
  share.last = batch.seq;
  share.head = batch.head;
  share.batches.push_back(batch);
  next_.shares[id].batches.push_back(std::move(batch));
}

void JournalWriter::PutFile(ShareId id, const std::string& name, std::string bytes) {
  Held(id).files[name] = bytes;
  next_.shares[id].files[name] = std::move(bytes);
}

void JournalWriter::OnFlushed(ShareId id, PersistSeq seq) {
  std::erase_if(Held(id).batches, [seq](const auto& each) { return each.seq <= seq; });
}

void JournalWriter::Forget(ShareId id) {
  index_.Erase(id);
  held_.shares.erase(id);
  next_.shares.erase(id);
  std::erase(in_last_record_, id);
  next_.forgotten.push_back(id);
}

JournalRecord JournalWriter::TakeRecord(Scope scope) {
  JournalRecord record = std::exchange(next_, {});
  record.number = ++held_.last_number;
  if (scope == Scope::kAll) record.shares = held_.shares;
  const std::vector<ShareId> in_predecessor = std::exchange(in_last_record_, {});
  for (const auto& [id, share] : record.shares) in_last_record_.push_back(id);
  for (const ShareId id : in_predecessor) record.shares.try_emplace(id);
  if (scope == Scope::kRollCall) {
    for (const auto& [id, share] : held_.shares) record.shares.try_emplace(id);
  }
  for (auto& [id, share] : record.shares) {
    const JournalShare& held = Held(id);
    share.cluster = held.cluster;
    share.node = held.node;
    share.last = held.last;
    share.is_in_doubt = held.is_in_doubt;
    if (held.head) share.files[kHeadFile] = Encode(*held.head);
  }
  return record;
}

void JournalReader::Take(JournalRecord record) {
  if (record.number <= content_.last_number) return OnUnknownLoss();
  const std::uint64_t lost = record.number - std::exchange(content_.last_number, record.number) - 1;
  if (lost > 1) OnLossOfSyncedRecords();
  for (const ShareId id : record.forgotten) content_.shares.erase(id);
  for (auto& [id, more] : record.shares) {
    JournalShare& share = content_.shares[id];
    share.cluster = more.cluster;
    share.node = more.node;
    share.last = more.last;
    share.is_in_doubt = more.is_in_doubt;  // `last` shows any loss up to here
    if (!share.is_in_doubt) share.files.erase(kDoubtFile);
    share.head = TakeHead(more.files);
    std::ranges::move(more.batches, std::back_inserter(share.batches));
    for (auto& [name, bytes] : more.files) share.files[name] = std::move(bytes);
  }
}

void JournalReader::OnUnknownLoss() {
  for (auto& [id, share] : content_.shares) share.is_in_doubt = true;
}

void JournalReader::OnLossOfSyncedRecords() {
  OnUnknownLoss();
  for (auto& [id, share] : content_.shares) share.files[kDoubtFile] = kMissedVotes;
}

void JournalReader::CheckReaches(std::uint64_t noted) {
  if (content_.last_number < noted) OnLossOfSyncedRecords();
}

Result<JournalContent> JournalReader::Finish(std::uint64_t anchored) {
  if (content_.last_number >= anchored) return std::move(content_);
  return Status(ErrorCode::kDamaged, "it ends with record " + std::to_string(content_.last_number) +
                                         ", and its anchor remembers " + std::to_string(anchored));
}

Result<std::vector<NumberedBatch>> BatchesToReplay(const JournalShare& share,
                                                   PersistSeq persisted) {
  std::vector<NumberedBatch> batches;
  for (const JournaledBatch& batch : share.batches)
    if (batch.seq == persisted.next()) batches.push_back({++persisted, batch.records});
  if (persisted >= share.last) return batches;
  return Status(ErrorCode::kDamaged,
                "this server has lost acknowledged data: neither the log nor the host's journal "
                "has batch " +
                    ShortText(persisted.next()));
}

}  // namespace paxos::storage::detail
