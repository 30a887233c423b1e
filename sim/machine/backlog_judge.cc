#include "sim/machine/backlog_judge.h"

#include <algorithm>
#include <type_traits>

#include "paxos/check.h"

namespace paxos::sim::detail {
namespace {

// An archive that picks from a replica what it was last told about its machine.
struct OwnMachinePicker {
  using is_loading = std::false_type;
  template <class T>
  OwnMachinePicker& operator&([[maybe_unused]] const NamedValue<T>& field) {
    if constexpr (std::is_same_v<T, paxos::detail::OwnMachine>) machine = field.value;
    return *this;
  }
  paxos::detail::OwnMachine machine;
};

}  // namespace

// A snapshot may be about to take the place of the slots that seem to wait.
bool BacklogJudge::MayAwaitSwitch() const {
  const Replica& replica = node_.replica();
  return replica.IsPausingMachine() && replica.compaction().newest().mark > node_.applied();
}

void BacklogJudge::OnSliceBegin(const SessionTable& table) const {
  for (const SessionId session : newest_sessions_) {
    if (session.value() <= server_.applied().value())
      PAXOS_CHECK("INV-41", scheduler_.NonceOf(session) == table.nonce(session), self(), session);
  }
}

void BacklogJudge::Follow(Instant now, std::optional<Duration> in_questions) {
  for (; !waiting_.empty() && waiting_.front().slot <= node_.applied(); waiting_.pop_front()) {
    commands_ -= waiting_.front().commands;
    bytes_ -= waiting_.front().bytes;
  }
  Slot slot = waiting_.empty() ? node_.applied() : waiting_.back().slot;
  while (++slot <= node_.replica().learner().delivered()) {
    const Choices::Chosen* chosen = chosen_.choices().Find(slot);
    PAXOS_CHECK("INV-7", chosen != nullptr, self(), slot);
    waiting_.push_back({slot, now, chosen->entry->commands.size(), EncodedSizeBound(*chosen->entry),
                        in_questions});
    commands_ += waiting_.back().commands;
    bytes_ += waiting_.back().bytes;
  }
}

// Outcomes that wait add to the bytes.
void BacklogJudge::OnDrained(Instant now, std::optional<Duration> in_questions) {
  if (node_.failed()) return;
  Follow(now, in_questions);
  if (MayAwaitSwitch()) return;
  const BacklogStatus told = node_.backlog();
  const Duration wait = waiting_.empty() ? Duration{} : now - waiting_.front().since;
  PAXOS_CHECK("INV-41", told.commands == commands_, self(), told.commands, commands_);
  PAXOS_CHECK("INV-41", told.bytes >= bytes_, self(), told.bytes, bytes_);
  PAXOS_CHECK("INV-41", told.wait == wait, self(), told.wait, wait);
  if (waiting_.empty()) return;
  CheckNewNonces();
  if (!in_questions || !waiting_.front().in_questions) return;
  OwnMachinePicker picked;
  serialize(picked, const_cast<Replica&>(node_.replica()), 0U);
  const Duration expected = *in_questions - *waiting_.front().in_questions;
  PAXOS_CHECK("INV-41", picked.machine.in_questions == expected, self(), picked.machine, expected);
}

void BacklogJudge::CheckNewNonces() {
  constexpr std::size_t kSessionsWatched = 8;
  checked_ = std::max(checked_, server_.applied());
  // [H1] A node that has lost its state is at the slot of that state before the restore brings it.
  if (node_.applied() != Slot{})
    checked_ = std::max(checked_, chosen_.log().PositionAt(node_.applied()).last_index);
  while (checked_ < chosen_.log().PositionAt(waiting_.back().slot).last_index) {
    const SessionId session((++checked_).value());
    const auto command = Decode<SessionCommand>(chosen_.log().Find(checked_).command());
    const auto* open = command ? std::get_if<OpenSession>(&*command) : nullptr;
    const std::optional<Nonce> told = scheduler_.NonceOf(session);
    PAXOS_CHECK("INV-41", open != nullptr ? told == open->nonce : !told, self(), session);
    if (open != nullptr) newest_sessions_.push_back(session);
    if (newest_sessions_.size() > kSessionsWatched) newest_sessions_.pop_front();
  }
}

void BacklogJudge::OnIdle() const {
  const BacklogStatus told = node_.backlog();
  PAXOS_CHECK("INV-41", told == BacklogStatus{}, self(), told.commands, told.bytes, told.wait);
}

}  // namespace paxos::sim::detail
