#include "service/files/history.h"

#include <algorithm>
#include <cstdlib>

#include "paxos/check.h"
#include "paxos/codec/crc32c.h"
#include "paxos/typed/shapes/cursor.h"
#include "service/files/journal_share.h"
#include "storage/files/file_system.h"
#include "storage/files/replace_file.h"
#include "storage/seal.h"

namespace paxos::service::detail {
namespace {

constexpr const char* kHistoryFile = "history";
constexpr const char* kReplayFile = "replay";
constexpr const char* kLookForChangedCalls =
    "Look for a changed call without a higher BOOST_CLASS_VERSION, a reordered variant, or a "
    "changed kLevel";

// What a typed machine takes `call` for.
std::string ExplainKindOf(std::string_view call, const ServiceMachine& machine) {
  const paxos::detail::OwnShapes* const own = machine.own_shapes();
  std::size_t kind = 0;
  BinaryReader(call).Read(kind);
  if (own == nullptr) return kLookForChangedCalls;
  const std::string position = "It has position " + std::to_string(kind + 1) + " in the variant";
  if (kind >= own->shapes.calls.size())
    return position + ", which this program lacks: a newer version has made it";
  return position + ", where this program has " +
         NameOfShape(own->shapes, own->shapes.calls[kind].request) + ". " + kLookForChangedCalls;
}

// Examine reads directories whose journal is not replayed.
Result<std::string> ReadNewestHistory(const std::string& directory) {
  const auto share = ReadJournalShare(directory).value_or(std::nullopt);
  if (share && share->files.contains(kHistoryFile)) return share->files.at(kHistoryFile);
  return storage::ReadFile(directory + "/" + kHistoryFile);
}

}  // namespace

Status History::Inherit(const std::string& directory, const Outline& outline) {
  std::string sealed;
  storage::SealTo(kHistoryFile, Kept{outline}, &sealed);
  return storage::ReplaceFile(directory + "/" + kHistoryFile, sealed);
}

History::History(std::string directory, Log log, storage::Worker* writer)
    : directory_(std::move(directory)), log_(std::move(log)), writer_(writer) {
  const Result<std::string> sealed = ReadNewestHistory(directory_);
  Result<Kept> kept = sealed ? storage::Unseal<Kept>(kHistoryFile, *sealed) : sealed.error();
  if (sealed && !kept) {
    if (auto older = storage::Unseal<KeptWithoutDigest>(kHistoryFile, *sealed)) kept = Kept(*older);
    if (auto older = storage::Unseal<KeptUpToGaps>(kHistoryFile, *sealed)) kept = Kept(*older);
    if (auto older = storage::Unseal<KeptWithoutGaps>(kHistoryFile, *sealed)) kept = Kept(*older);
  }
  if (kept) {
    kept_ = *std::move(kept);
  } else if (kept.error().code() != ErrorCode::kNotFound) {
    log_(Severity::kWarning,
         "the file `history` cannot be read, so the replay is not compared with the last run: " +
             kept.error().message());
  }
  seen_ = kept_.last;
  accepts_changes_ = storage::Exists(directory_ + "/" + kReplayFile).value_or(false);
  has_replay_file_ = accepts_changes_;
  if (accepts_changes_) ForgetRepliesAfter(CommandIndex{});
}

void History::ForgetRepliesAfter(CommandIndex index) {
  std::erase_if(kept_.replies, [index](const auto& each) { return each.first > index; });
  if (kept_.digest.first > index) kept_.digest = {};
}

void History::RemoveReplayFile() {
  has_replay_file_ = false;
  Save();
  storage::FileSystem& files = storage::FileSystem::Posix();
  Status removed = files.Remove(directory_ + "/" + kReplayFile);
  if (removed.ok()) removed = files.SyncDirectory(directory_);
  log_(Severity::kWarning,
       "the file `replay` has made this start accept other replies than before. " +
           (removed.ok() ? "It is removed" : "Remove it: " + removed.message()));
}

Status History::OtherDigest() const {
  return OtherReply("a call up to command " + ShortText(kept_.digest.first));
}

Status History::OtherReply(const std::string& which) const {
  return {ErrorCode::kForeign,
          which +
              " of the log gets another reply than before, so this program would change what "
              "clients were told. If it is a new version, start the former one, and stop that "
              "cleanly: then nothing is left to replay. Otherwise look for an Apply that is not "
              "deterministic, or a field that the snapshot leaves out. To go on with the new "
              "replies, create the empty file " +
              directory_ + "/" + kReplayFile};
}

Status History::CannotRead(CommandIndex index, std::string_view call,
                           const ServiceMachine& machine) const {
  const std::string advice =
      kept_.passed_over.empty()
          ? "Nothing is lost: the program that ran last still opens " + directory_
          : "Start the former program. Earlier calls were passed over, so it checks that " +
                directory_ + " lacks none of their effects";
  return {ErrorCode::kForeign, "this program cannot read the call in command " + ShortText(index) +
                                   " of the log, which has been applied before. " +
                                   ExplainKindOf(call, machine) + ". " + advice};
}

Status History::CheckMachine(ServiceMachine& machine) {
  takes_samples_ = machine.CanRead(1, {}).has_value();
  for (const auto& [kind, sample] : kept_.samples) {
    if (sample.level > machine.UnderstoodLevel()) continue;  // [U1] the node refuses that
    if (!machine.CanRead(sample.level, sample.bytes).value_or(true))
      return CannotRead(sample.index, sample.bytes, machine);
  }
  for (const auto& [kind, call] : kept_.passed_over) {
    if (machine.CanRead(call.level, call.bytes).value_or(false)) owed_.insert(call.index);
  }
  const std::uint32_t digest = FirstStateOf(machine);
  const std::uint32_t before = std::exchange(kept_.first_state, digest);
  if (before == 0 || digest == 0 || before == digest) return Status::Ok();
  return {ErrorCode::kForeign, directory_ +
                                   " was made with another schema or other settings. Give the "
                                   "database those, and change tables in OnNewLevel"};
}

// What came before a gap stays known, since a server that joins may replay it.
void History::OnCommand(CommandIndex index) {
  if (index > seen_.next()) {
    kept_.last = index.prev();
    kept_.gaps.emplace_back(seen_.next(), kept_.last);
    if (kept_.gaps.size() > kKeptMax) {
      kept_.first = std::max(kept_.first, kept_.gaps.front().second.next());
      kept_.gaps.pop_front();
    }
  }
  seen_ = std::max(seen_, index);
}

bool History::Knows(CommandIndex index) const {
  if (index < kept_.first || index > kept_.last) return false;
  const auto gap = std::ranges::partition_point(
      kept_.gaps, [index](const auto& each) { return each.second < index; });
  return gap == kept_.gaps.end() || index < gap->first;
}

Status History::OnCall(const ServiceMachine& machine, const CallContext& context,
                       std::string_view call, const CallOutcome& outcome) {
  const CommandIndex index = context.index;
  const bool is_unreadable = outcome.reply && machine.MeansUnreadable(*outcome.reply);
  std::uint32_t reply = outcome.reply ? Crc32c(*outcome.reply, 1) : 0;
  for (const LateReply& late : outcome.late) reply = Crc32c(late.payload, reply);
  if (takes_samples_ && !is_unreadable) Sample(context, call);
  if (!owed_.empty()) {
    if (Status whole = CheckNothingIsMissing(index.prev()); !whole.ok()) return whole;
    ForgetPassedOver(index);
  }
  if (!Knows(index)) {
    // A call that has come before its level is refused by every program.
    if (is_unreadable && !machine.CanRead(machine.UnderstoodLevel(), call).value_or(false))
      OnUnexplained(index);
    if (is_unreadable && index <= kept_.last && !has_shapes_) PassOver(context, call);
    if (is_unreadable && index > kept_.last) kept_.unreadable.push_back(index);
    if (index > kept_.last) Append(index, reply);
    return Status::Ok();
  }
  const bool was_unreadable = std::ranges::binary_search(kept_.unreadable, index);
  if (is_unreadable && !was_unreadable) return CannotRead(index, call, machine);
  const auto then = std::ranges::lower_bound(kept_.replies, std::pair(index, 0U));
  if (accepts_changes_ && then == kept_.replies.end()) {
    if (!is_unreadable) std::erase(kept_.unreadable, index);
    KeepReply(index, reply);
    return Status::Ok();
  }
  const bool differs =
      was_unreadable != is_unreadable ||
      (then != kept_.replies.end() && then->first == index && then->second != reply);
  return differs ? OtherReply("the call in command " + ShortText(index)) : Status::Ok();
}

// A call begins with its kind and its class version, and the call of a newer client must not hide
// the others of its kind.
void History::PassOver(const CallContext& context, std::string_view call) {
  if (call.empty() || call.size() > kSampleBytesMax) return;
  const int version = call.size() > 1 ? static_cast<std::uint8_t>(call[1]) : 0;
  SampleCall& kept = kept_.passed_over[static_cast<std::uint8_t>(call.front() + 37 * version)];
  if (kept.index != CommandIndex{} && kept.index <= context.index) return;
  kept = {context.index, context.levels.machine, std::string(call)};
  has_news_ = true;
}

Status History::CheckNothingIsMissing(CommandIndex applied) const {
  if (owed_.empty() || *owed_.begin() > applied) return Status::Ok();
  return {ErrorCode::kForeign, "another program has passed over the call in command " +
                                   ShortText(*owed_.begin()) +
                                   ", which it could not read. Its effect may be missing in " +
                                   directory_ + ", so replace this server"};
}

void History::ForgetPassedOver(CommandIndex index) {
  if (owed_.erase(index) == 0) return;
  std::erase_if(kept_.passed_over, [&](const auto& each) { return each.second.index == index; });
  has_news_ = true;
}

// Of the highest level, and near a length at which its lists and optionals are likely to be filled.
void History::Sample(const CallContext& context, std::string_view call) {
  constexpr std::ptrdiff_t kBytesWanted = 1024;
  if (call.empty() || call.size() > kSampleBytesMax) return;
  const auto worth = [&](std::uint32_t level, std::string_view bytes) {
    return std::pair(level, -std::abs(std::ssize(bytes) - kBytesWanted));
  };
  SampleCall& kept = kept_.samples[static_cast<std::uint8_t>(call.front())];
  if (worth(context.levels.machine, call) <= worth(kept.level, kept.bytes)) return;
  kept = {context.index, context.levels.machine, std::string(call)};
  has_news_ = true;
}

void History::Append(CommandIndex index, std::uint32_t reply) {
  PAXOS_CHECK("U2", index == seen_, index, seen_);
  kept_.last = index;
  KeepReply(index, reply);
  if (kept_.unreadable.size() > kKeptMax) {
    kept_.first = std::max(kept_.first, kept_.unreadable.front().next());
    kept_.unreadable.pop_front();
  }
}

void History::KeepReply(CommandIndex index, std::uint32_t reply) {
  kept_.replies.emplace_back(index, reply);
  if (kept_.replies.size() > kKeptMax) kept_.replies.pop_front();
  has_news_ = true;
}

void History::EndReplay() {
  WarnOfUnexplained();
  next_warning_ = unexplained_ + 1;
}

void History::OnUnexplained(CommandIndex index) {
  if (++unexplained_ == 1) first_unexplained_ = index;
  if (unexplained_ != next_warning_) return;
  next_warning_ *= 10;
  WarnOfUnexplained();
}

void History::WarnOfUnexplained() {
  if (unexplained_ == 0) return;
  log_(Severity::kError,
       "this program cannot read " + std::to_string(unexplained_) +
           " of the calls in the log, from command " + ShortText(first_unexplained_) +
           " on. That is harmless if they come from a newer client. But if another server or a "
           "former program has applied them, their effects are missing here. " +
           kLookForChangedCalls);
}

std::string History::Sealed() {
  has_news_ = false;
  std::string sealed;
  storage::SealTo(kHistoryFile, kept_, &sealed);
  return sealed;
}

void History::SaveIfDue(Instant now) {
  if (now < next_save_) return;
  if (saving_.valid() && saving_.wait_for(Duration{}) == std::future_status::ready)
    OnSaved(saving_.get());
  // The file may have been damaged, and after a crash only the file is left.
  const bool is_old = kept_.last != CommandIndex{} && now >= next_save_ + std::chrono::minutes{10};
  if ((!has_news_ && !is_old) || saving_.valid() || now < next_save_) return;
  next_save_ = now + std::chrono::seconds{1};
  if (put_) return put_(kHistoryFile, Sealed());
  saving_ = storage::detail::BeginToReplaceFile(directory_ + "/" + kHistoryFile, Sealed(), writer_);
}

void History::AwaitSaving() const {
  if (saving_.valid()) saving_.wait();
}

// Also without news, since the file may have been damaged.
void History::Save() {
  AwaitSaving();
  if (kept_.last == CommandIndex{}) return;
  if (put_) return put_(kHistoryFile, Sealed());
  OnSaved(storage::ReplaceFile(directory_ + "/" + kHistoryFile, Sealed()));
}

void History::OnSaved(const Status& saved) {
  if (saved.ok()) return;
  log_(Severity::kWarning, "the file `history` is not written: " + saved.message());
  has_news_ = true;
  next_save_ += std::chrono::seconds{10};
}

}  // namespace paxos::service::detail
