#include "tests/rig/lockcheck/log.h"

#include <algorithm>
#include <optional>

#include "paxos/codec/archive.h"
#include "paxos/core/first_index.h"
#include "paxos/core/log_position.h"
#include "paxos/levels.h"

namespace rig {

using paxos::Applied;
using paxos::Command;
using paxos::Entry;
using paxos::SessionId;
using paxos::SessionResult;
using paxos::Slot;
using paxos::Status;

namespace {

std::string NameOf(SessionId session, std::uint64_t seq) {
  return "call " + std::to_string(seq) + " of session " + ShortText(session);
}

std::string PayloadText(const std::string& payload) {
  const auto operation = paxos::Decode<lockservice::Operation>(payload);
  return operation ? RequestText(lockservice::detail::WithoutOrigin(*operation)) : "unreadable";
}

// Null if the reply is none that a client may count on, or cannot be read.
std::optional<SessionResult> FinalReply(const std::string& bytes) {
  const auto result = paxos::Decode<SessionResult>(bytes);
  return result && IsFinal(*result) ? std::optional(*result) : std::nullopt;
}

std::optional<paxos::Configuration> NewestMembersOf(const paxos::SnapshotInfo& snapshot) {
  if (snapshot.members.configurations.empty()) return std::nullopt;
  paxos::Configuration newest = snapshot.members.configurations.back();
  newest.from = Slot{};  // as in its entry
  return newest;
}

// The replica that says what is chosen in `slot`: the longest of those that have it. Null if none.
const ReplicaLog* WitnessOf(Slot slot, const std::vector<ReplicaLog>& replicas) {
  const ReplicaLog* witness = nullptr;
  for (const ReplicaLog& replica : replicas) {
    if (slot <= replica.forgotten || slot > replica.prefix()) continue;
    if (witness == nullptr || replica.prefix() > witness->prefix()) witness = &replica;
  }
  return witness;
}

// The log of a removed member may end long before those of the others begin.
const ReplicaLog& FirstToReplay(const std::vector<ReplicaLog>& replicas) {
  const ReplicaLog* first = &Longest(replicas);
  Slot missing = first->forgotten;
  while (const ReplicaLog* earlier = WitnessOf(missing, replicas)) missing = earlier->forgotten;
  for (const ReplicaLog& replica : replicas)
    if (replica.snapshot.mark >= missing && replica.snapshot.mark < first->snapshot.mark)
      first = &replica;
  return *first;
}

}  // namespace

// ---- replay ---------------------------------------------------------------------------------

LogReplay::LogReplay()
    : locks_before_({}), sessions_before_({}, locks_before_), locks_({}), sessions_({}, locks_) {}

Status LogReplay::BeginWith(const ReplicaLog& replica) {
  if (Status status = sessions_before_.Restore(replica.state); !status.ok())
    return status.Annotate(replica.name);
  const paxos::LogPosition& position = replica.snapshot.position;
  last_first_ballot_ = position.last_first_ballot;
  log_time_ = position.log_time;
  levels_ = position.levels;
  members_ = NewestMembersOf(replica.snapshot);
  index_ = index_before_ = position.last_index;
  return sessions_.Restore(replica.state);
}

void LogReplay::Compare(const ReplicaLog& replica) {
  if (sessions_.Snapshot() == replica.state && members_ == NewestMembersOf(replica.snapshot))
    return;
  violations_.push_back("[F1] the snapshot of " + replica.name + " behind slot " +
                        ShortText(replica.snapshot.mark) + " is not the state that the log gives");
}

void LogReplay::Apply(Slot slot, const Entry& entry) {
  if (entry.first_ballot < last_first_ballot_) return;  // [V1]
  last_first_ballot_ = entry.first_ballot;
  log_time_ = std::max(log_time_, entry.log_time);  // [T1]
  if (const auto to = paxos::RaiseOf(entry)) {
    levels_ = paxos::Higher(levels_, *to);  // [U1]
    return;
  }
  if (auto change = paxos::ConfigurationOf(entry)) {
    if (change->version == members_version() + 1) members_ = std::move(change);  // [M1]
    return;
  }
  if (!paxos::IsForStateMachine(entry)) return;
  if (const auto first = paxos::detail::FirstIndexIn(entry); first && index_.value() == 0)
    index_ = first->prev();
  for (const Command& command : entry.commands) Apply(slot, command);
}

void LogReplay::Apply(Slot slot, const Command& command) {
  std::optional<std::pair<CallKey, std::string>> call;
  const auto decoded = paxos::Decode<paxos::SessionCommand>(command);
  if (decoded) {
    if (const auto* made = std::get_if<paxos::SessionCall>(&*decoded))
      call.emplace(CallKey{made->session, made->seq}, PayloadText(made->payload));
    if (const auto* cancel = std::get_if<paxos::CancelCall>(&*decoded))
      call.emplace(CallKey{cancel->session, cancel->seq}, CancelText(cancel->target));
  }
  const Applied applied = sessions_.Apply({++index_, log_time_, levels_}, command);
  const bool is_executed = call && (!applied.reply || FinalReply(*applied.reply));
  if (is_executed) outcomes_.emplace(call->first, Outcome{call->second, {}, slot, {}});
  if (is_executed && applied.reply) OnReply(slot, call->first, *applied.reply);
  for (const paxos::SessionReply& late : applied.session_replies)
    OnReply(slot, {late.session, late.seq}, late.reply);
}

void LogReplay::OnReply(Slot slot, const CallKey& key, const std::string& reply) {
  const auto result = FinalReply(reply);
  if (!result) return;
  Outcome& outcome = outcomes_[key];
  const std::string text = ReplyText(*result);
  if (outcome.reply.empty()) {
    outcome.reply = text;
    outcome.answered_at = slot;
  } else if (outcome.reply != text) {
    violations_.push_back("[X1] " + NameOf(key.first, key.second) +
                          " got two replies: " + outcome.reply + " and " + text);
  }
}

const Outcome* LogReplay::Find(SessionId session, std::uint64_t seq) const {
  const auto found = outcomes_.find({session, seq});
  return found == outcomes_.end() ? nullptr : &found->second;
}

LogReplay::Before LogReplay::FindBefore(SessionId session, std::uint64_t seq) const {
  if (sessions_before_.IsAlive(session))
    return sessions_before_.IsUnseen(session, seq) ? Before::kUnseen : Before::kSeen;
  // A session is named by the index of the command that opened it.
  return session.value() > index_before_.value() ? Before::kUnseen : Before::kSessionEnded;
}

// ---- replicas -------------------------------------------------------------------------------

const ReplicaLog& Longest(const std::vector<ReplicaLog>& replicas) {
  return *std::max_element(
      replicas.begin(), replicas.end(),
      [](const ReplicaLog& a, const ReplicaLog& b) { return a.prefix() < b.prefix(); });
}

// Above its own prefix a replica may hold a value that was never chosen: that is no disagreement,
// but then it does not have the chosen one.
Violations CheckAgreement(const std::vector<ReplicaLog>& replicas) {
  Violations violations;
  for (const ReplicaLog& replica : replicas) {
    for (Slot slot = replica.forgotten.next(); slot <= replica.prefix(); ++slot) {
      const ReplicaLog& witness = *WitnessOf(slot, replicas);
      if (*replica.Find(slot) == *witness.Find(slot)) continue;
      violations.push_back("[C1] " + replica.name + " and " + witness.name +
                           " differ in chosen slot " + ShortText(slot));
      break;  // what follows is a consequence
    }
  }
  return violations;
}

Status Replay(const std::vector<ReplicaLog>& replicas, LogReplay& replay) {
  const ReplicaLog& first = FirstToReplay(replicas);
  const ReplicaLog& longest = Longest(replicas);
  const auto compare_snapshots_of = [&](Slot slot) {
    for (const ReplicaLog& replica : replicas)
      if (replica.snapshot.mark == slot && slot != Slot{}) replay.Compare(replica);
  };
  if (first.snapshot.mark != Slot{})
    if (Status status = replay.BeginWith(first); !status.ok()) return status;
  compare_snapshots_of(first.snapshot.mark);
  for (Slot slot = first.snapshot.mark.next(); slot <= longest.prefix(); ++slot) {
    const ReplicaLog* witness = WitnessOf(slot, replicas);
    if (witness == nullptr)
      return {paxos::ErrorCode::kNotFound, "no server has slot " + ShortText(slot) + " any more"};
    replay.Apply(slot, **witness->Find(slot));
    compare_snapshots_of(slot);
  }
  return Status::Ok();
}

// ---- answers --------------------------------------------------------------------------------

namespace {

// Or its snapshot covers it, which was compared with the log.
bool Has(const ReplicaLog& replica, Slot slot, const ReplicaLog& longest) {
  if (slot <= replica.snapshot.mark || slot <= longest.forgotten) return slot <= replica.prefix();
  const paxos::SharedEntry* own = replica.Find(slot);
  return own != nullptr && *own == *longest.Find(slot);
}

std::string Contradiction(const Answer& answer, const Outcome& outcome) {
  return NameOf(answer.session, answer.seq) + ", " + answer.request + ", was told " + answer.reply +
         ", but the log says " + outcome.request + ": " + outcome.reply;
}

void CheckAnswer(const Answer& answer, const LogReplay& replay,
                 const std::vector<ReplicaLog>& replicas, Violations& violations) {
  const Outcome* outcome = replay.Find(answer.session, answer.seq);
  const std::string name = NameOf(answer.session, answer.seq);
  if (outcome == nullptr || outcome->executed_at == Slot{}) {
    violations.push_back("acknowledged and lost: " + name + ", " + answer.request + ", was told " +
                         answer.reply + ", but no replica has it");
    return;
  }
  if (outcome->request != answer.request || outcome->reply != answer.reply)
    return violations.push_back(Contradiction(answer, *outcome));
  const ReplicaLog& longest = Longest(replicas);
  for (const ReplicaLog& replica : replicas) {
    if (!replay.Votes(replica.node)) continue;
    if (Has(replica, outcome->executed_at, longest) && Has(replica, outcome->answered_at, longest))
      continue;
    violations.push_back("acknowledged and not on " + replica.name + ": " + name + " of slot " +
                         ShortText(outcome->executed_at));
  }
}

}  // namespace

Violations CheckAnswers(const std::vector<Answer>& answers, const LogReplay& replay,
                        const std::vector<ReplicaLog>& replicas, std::size_t* untold) {
  Violations violations;
  *untold = 0;
  const auto votes = [&](const ReplicaLog& replica) { return replay.Votes(replica.node); };
  if (std::none_of(replicas.begin(), replicas.end(), votes))
    violations.emplace_back("[M1] all of these disks are of removed members: name a voter's, too");
  for (const Answer& answer : answers) {
    const Outcome* outcome = replay.Find(answer.session, answer.seq);
    const auto before = replay.FindBefore(answer.session, answer.seq);
    if (before == LogReplay::Before::kSeen) {
      const bool differs =
          outcome != nullptr && !outcome->reply.empty() && outcome->reply != answer.reply;
      if (differs) violations.push_back(Contradiction(answer, *outcome));
    } else if (before == LogReplay::Before::kSessionEnded) {
      ++*untold;
    } else {
      CheckAnswer(answer, replay, replicas, violations);
    }
  }
  return violations;
}

}  // namespace rig
