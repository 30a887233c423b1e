#include "service/tools/salvage_newest.h"

#include <filesystem>
#include <utility>

#include "service/tools/newest_state.h"
#include "storage/files/file_system.h"
#include "storage/files/new_file.h"
#include "storage/log/mending.h"

namespace paxos::service::detail {
namespace {

bool IsFolder(const std::string& path) {
  std::error_code is_missing;
  return std::filesystem::is_directory(path, is_missing);
}

Status CopyBackup(const std::string& from, const std::string& to) {
  constexpr std::size_t kPartBytes = std::size_t{1} << 20;
  auto source = storage::FileReader::Open(from);
  const auto target = source ? storage::FileSystem::Posix().Create(to) : source.error();
  if (!target) return target.error();
  for (std::uint64_t offset = 0;; offset += kPartBytes) {
    const Result<std::string_view> part = source->Read(kPartBytes);
    if (!part) return part.error();
    if (Status written = (*target)->WriteAt(offset, *part); !written.ok()) return written;
    if (part->size() < kPartBytes) return (*target)->Sync();
  }
}

// All directories are salvaged into the one draft, so that it takes room for one state only.
class Collector {
 public:
  explicit Collector(const SalvageOrder& order) : order_(order) {}

  Status WriteTo(const std::string& draft) {
    for (const std::string& source : order_.sources)
      if (Status added = Add(source, draft); !added.ok()) return added;
    if (candidates_.empty()) return empty_;
    const Result<StateChoice> choice = order_.sources.size() == 1 ? TakeTheOne() : Choose();
    if (!choice) return choice.error();
    StateCandidate& taken = candidates_[choice->taken];
    if (!IsFolder(taken.name)) {
      if (Status copied = CopyBackup(taken.name, draft); !copied.ok()) return copied;
    } else if (taken.name != in_draft_) {
      if (const Result<StateFacts> again = Salvage(taken.name, draft); !again) return again.error();
    }
    const Result<BackupInfo> backup = CheckBackup(draft);
    if (!backup) return backup.error();
    info_.backup = *backup;
    info_.ballot = taken.facts.ballot;
    info_.end = taken.facts.end;
    info_.chosen = taken.facts.chosen;
    info_.source = taken.name;
    info_.passed_over.append_range(choice->reasons);
    info_.warnings = std::move(taken.facts.warnings);
    info_.warnings.append_range(choice->warnings);
    return Status::Ok();
  }

  [[nodiscard]] const SalvageInfo& info() const { return info_; }

 private:
  Result<StateFacts> Salvage(const std::string& directory, const std::string& draft) {
    in_draft_ = directory;
    const Result<SalvageSource> source = order_.open(directory);
    return source ? SalvageDirectory(*source, draft) : source.error();
  }

  // Only damage is weighed. Whatever else is in the way, the operator can remove.
  Status Add(const std::string& source, const std::string& draft) {
    StateCandidate candidate{source};
    if (!IsFolder(source)) {
      candidate = ReadBackupCandidate(source);
    } else if (Result<StateFacts> facts = Salvage(source, draft)) {
      candidate.facts = *std::move(facts);
    } else {
      candidate.trouble = facts.error();
    }
    const Status& trouble = candidate.trouble;
    if (trouble.code() == ErrorCode::kNotFound &&
        storage::Exists(source + "/identity").value_or(false)) {
      empty_ = trouble;
      info_.passed_over.push_back(source + " is passed over: its log is empty");
      return Status::Ok();
    }
    if (!trouble.ok() && !storage::detail::IsDamage(trouble)) return trouble;
    candidates_.push_back(std::move(candidate));
    return Status::Ok();
  }

  // Whoever names one source has made the choice.
  [[nodiscard]] Result<StateChoice> TakeTheOne() const {
    const StateCandidate& one = candidates_.front();
    if (!one.trouble.ok()) return one.trouble;
    if (one.facts.loss.empty() || order_.options.accepts_loss) return StateChoice{};
    return Status(ErrorCode::kDamaged, one.name + ": " + one.facts.loss +
                                           ". If no other directory or backup is left, " +
                                           order_.loss_option + " takes the state after command " +
                                           ShortText(one.facts.last_index));
  }

  [[nodiscard]] Result<StateChoice> Choose() const {
    return ChooseNewest(candidates_, {.accepts_loss = order_.options.accepts_loss,
                                      .loss_option = order_.loss_option,
                                      .how_to_pick = "give it alone"});
  }

  const SalvageOrder& order_;
  std::vector<StateCandidate> candidates_;
  std::string in_draft_;  // the directory that has last been written to the draft
  Status empty_;          // of a directory that has never had a call
  SalvageInfo info_;
};

}  // namespace

Result<SalvageInfo> SalvageNewest(const std::string& path, const SalvageOrder& order) {
  if (order.sources.empty())
    return Status(ErrorCode::kInvalidArgument, "name a directory or a backup to salvage");
  for (const std::string& source : order.sources) {
    if (!storage::Exists(source).value_or(true))
      return Status(ErrorCode::kNotFound, "there is no directory or file \"" + source + "\"");
  }
  Collector collector(order);
  const Status made =
      storage::detail::MakeNewFile(path, 0600, std::bind_front(&Collector::WriteTo, &collector));
  if (!made.ok()) return made;
  return collector.info();
}

std::string DescribeChoice(const SalvageInfo& info) {
  std::string text = "It is from " + info.source + ", whose ballot is " + ShortText(info.ballot) +
                     ". It ends at slot " + ShortText(info.end) +
                     ", and is known to be chosen up to slot " + ShortText(info.chosen) + ".\n";
  for (const std::string& reason : info.passed_over) text += reason + ".\n";
  return text +
         "The last calls of the salvaged state may never have been acknowledged. Later calls may "
         "be missing if another server had them, so salvage all directories and backups that are "
         "left together.\n";
}

}  // namespace paxos::service::detail
