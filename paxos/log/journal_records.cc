#include "paxos/log/journal_records.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

#include "paxos/check.h"

namespace paxos::storage::detail {
namespace {

constexpr const char* kHeadFile = "journal-head";
constexpr const char* kDoubtFile = "doubt";
constexpr std::size_t kMentionBytes = 96;
constexpr std::size_t kKeptBatchBytesMax = std::size_t{1} << 20;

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
  index_[id] = &(held_.shares[id] = empty);
  files_[id] = empty.files;
}

void JournalWriter::Add(ShareId id, JournaledBatch batch) {
  JournalShare& share = Held(id);
  share.last = batch.seq;
  share.head = batch.head;
  const std::size_t begin = batches_.size();
  EncodeTo(batch, &batches_);
  pieces_.push_back({id, begin, batches_.size() - begin});
  share.batches.push_back(std::move(batch));
}

void JournalWriter::PutFile(ShareId id, const std::string& name, std::string bytes) {
  Held(id).files[name] = bytes;
  files_[id][name] = std::move(bytes);
}

void JournalWriter::OnFlushed(ShareId id, PersistSeq seq) {
  std::erase_if(Held(id).batches, [seq](const auto& each) { return each.seq <= seq; });
}

void JournalWriter::Forget(ShareId id) {
  index_.Erase(id);
  held_.shares.erase(id);
  std::erase_if(pieces_, [id](const Piece& each) { return each.id == id; });
  files_.erase(id);
  std::erase(in_last_record_, id);
  forgotten_.push_back(id);
}

EncodedRecord JournalWriter::TakeRecord(Scope scope) {
  std::ranges::sort(pieces_);
  const std::vector<ShareId> mentioned = TakeMentioned(scope);
  EncodedRecord record{.number = ++held_.last_number};
  record.bytes.reserve(batches_.size() + mentioned.size() * kMentionBytes);
  EncodeTo(std::pair<std::uint64_t, std::uint64_t>(record.number, mentioned.size()), &record.bytes);
  for (const ShareId id : mentioned) Mention(id, scope, &record);
  EncodeTo(std::exchange(forgotten_, {}), &record.bytes);
  batches_.clear();
  if (batches_.capacity() > kKeptBatchBytesMax) batches_.shrink_to_fit();
  pieces_.clear();
  files_.clear();
  return record;
}

// In ascending order.
std::vector<ShareId> JournalWriter::TakeMentioned(Scope scope) {
  std::vector<ShareId> all;
  if (scope != Scope::kNews) all.assign_range(std::views::keys(held_.shares));
  if (scope == Scope::kAll) return in_last_record_ = all;
  std::vector<ShareId> with_news;
  std::ranges::merge(std::views::transform(pieces_, &Piece::id), std::views::keys(files_),
                     std::back_inserter(with_news));
  with_news.erase(std::ranges::unique(with_news).begin(), with_news.end());
  if (scope == Scope::kNews)
    std::ranges::set_union(with_news, in_last_record_, std::back_inserter(all));
  in_last_record_ = std::move(with_news);
  return all;
}

// Appends an element of JournalRecord::shares.
void JournalWriter::Mention(ShareId id, Scope scope, EncodedRecord* record) {
  const JournalShare& held = Held(id);
  BinaryWriter writer(&record->bytes);
  writer.Write(std::pair(id, std::pair(held.cluster, held.node)));
  writer.Write(std::pair(held.last, held.is_in_doubt));
  const auto news = std::ranges::equal_range(pieces_, id, {}, &Piece::id);
  if (scope == Scope::kAll) {
    writer.Write(held.batches);
    files_[id] = held.files;
  } else {
    writer.Write(std::uint64_t{news.size()});
    for (const Piece& each : news) record->bytes.append(batches_, each.begin, each.bytes);
  }
  if (scope == Scope::kAll ? !held.batches.empty() : !news.empty())
    record->journaled.emplace_back(id, held.last);
  const auto changed = files_.find(id);
  Files& files = changed != files_.end() ? changed->second : only_head_;
  if (held.head)
    EncodeTo(*held.head, &files[kHeadFile].erase());
  else
    files.erase(kHeadFile);
  writer.Write(files);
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
