#include "paxos/session/migrating_state.h"

#include <utility>

#include "paxos/state_machine.h"

namespace paxos::detail {
namespace {

constexpr std::string_view kMigratedTo = "quorate: migrated to level ";
constexpr std::size_t kLevelHeadBytes = kMigratedTo.size() + sizeof(std::uint32_t);

std::string HeadOfLevel(std::optional<std::uint32_t> level) {
  if (!level) return {};
  std::string head(kMigratedTo);
  for (std::uint32_t rest = *level; head.size() < kLevelHeadBytes; rest >>= 8U)
    head += static_cast<char>(rest);
  return head;
}

std::optional<std::uint32_t> LevelInHead(std::string_view bytes) {
  if (bytes.size() < kLevelHeadBytes || !bytes.starts_with(kMigratedTo)) return std::nullopt;
  std::uint32_t level = 0;
  for (std::size_t at = kLevelHeadBytes; at > kMigratedTo.size(); --at)
    level = level << 8U | static_cast<std::uint8_t>(bytes[at - 1]);
  return level;
}

struct FrozenWithLevel final : FrozenState {
  Status WriteTo(const Sink& sink) override {
    const Status written = sink(head);
    return written.ok() ? inner->WriteTo(sink) : written;
  }

  std::string head;
  std::unique_ptr<FrozenState> inner;
};

struct LoadedWithLevel final : LoadedState {
  Status Load(StateSource& snapshot) override {
    const Result<std::string> head = snapshot.Peek(kLevelHeadBytes);
    if (!head) return head.error();
    level = LevelInHead(*head);
    if (level) static_cast<void>(snapshot.Read(kLevelHeadBytes));
    return inner->Load(snapshot);
  }
  Status Commit(std::string_view note) override {
    return inner->Commit(HeadOfLevel(level).append(note));
  }

  std::optional<std::uint32_t> level;
  std::unique_ptr<LoadedState> inner;
};

}  // namespace

Result<std::string> MigratingState::ReadNote() {
  Result<std::string> note = inner_->ReadNote();
  const std::optional<std::uint32_t> noted = note ? LevelInHead(*note) : std::nullopt;
  if (!noted) return note;
  if (!level_) level_ = noted;  // otherwise a migration may have run since the note
  note->erase(0, kLevelHeadBytes);
  return note;
}

Status MigratingState::WriteNote(std::string_view note) {
  return level_ ? inner_->WriteNote(HeadOfLevel(level_).append(note)) : inner_->WriteNote(note);
}

std::unique_ptr<FrozenState> MigratingState::FreezeCommitted() {
  if (!level_) return inner_->FreezeCommitted();
  auto frozen = std::make_unique<FrozenWithLevel>();
  frozen->head = HeadOfLevel(level_);
  frozen->inner = inner_->FreezeCommitted();
  return frozen;
}

std::unique_ptr<LoadedState> MigratingState::PrepareLoad() {
  auto loaded = std::make_unique<LoadedWithLevel>();
  loaded->inner = inner_->PrepareLoad();
  return loaded;
}

Status MigratingState::SwitchTo(LoadedState& state) {
  const auto& loaded = dynamic_cast<LoadedWithLevel&>(state);
  Status switched = inner_->SwitchTo(*loaded.inner);
  if (switched.ok()) level_ = loaded.level;
  return switched;
}

void MigratingState::EnterCommand(const ApplyContext& context) {
  inner_->EnterCommand(context);
  if (!level_ && context.levels.core >= kTermsLevel && inner_->MigratedLevel() == UINT32_MAX)
    level_ = context.index == CommandIndex(1) ? 1 : context.levels.machine;
  for (; level_ && *level_ < context.levels.machine && failure().ok(); ++*level_)
    inner_->OnNewLevel(*level_ + 1);
}

}  // namespace paxos::detail
