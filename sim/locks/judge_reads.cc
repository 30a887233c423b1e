// What reads must say (INV-20): the state at the index that they name, which is not too old.
#include <algorithm>

#include "paxos/check.h"
#include "sim/locks/judge.h"
#include "sim/locks/objects/operations.h"
#include "sim/locks/spec/reads.h"

namespace paxos::sim {

using lockservice::Token;
using lockservice::TokenStanding;

void LockJudge::OnReadResult(CommandIndex asked, const lockservice::Query& query,
                             const lockservice::ReadResult& result) {
  ++totals_.reads;
  PAXOS_CHECK("INV-20", result.index >= asked, query, result, asked);
  PAXOS_CHECK("INV-20", result.index <= current_, query, result, current_);
  if (const auto* check = std::get_if<lockservice::Check>(&query);
      check != nullptr && !IsObjectName(check->name))
    Check(result.index, *check, std::get<TokenStanding>(result.reply));
  if (const auto* get = std::get_if<lockservice::GetLock>(&query);
      get != nullptr && !IsObjectName(get->name))
    Check(result.index, *get, std::get<lockservice::LockView>(result.reply));
  if (const auto* get = std::get_if<lockservice::GetSession>(&query))
    Check(result.index, *get, std::get<lockservice::SessionView>(result.reply));
}

std::optional<lockservice::Holder> LockJudge::HolderAt(CommandIndex index,
                                                       const std::string& name) const {
  const auto changes = changes_.find(name);
  if (changes == changes_.end()) return std::nullopt;
  const auto after = std::partition_point(changes->second.begin(), changes->second.end(),
                                          [index](const Change& c) { return c.from <= index; });
  return after == changes->second.begin() ? std::nullopt : std::prev(after)->holder;
}

Token LockJudge::LastTokenAt(CommandIndex index) const {
  const auto after = std::partition_point(grants_.begin(), grants_.end(),
                                          [index](const auto& g) { return g.first <= index; });
  return Token{static_cast<std::uint64_t>(after - grants_.begin())};
}

void LockJudge::Check(CommandIndex index, const lockservice::Check& check,
                      const TokenStanding& standing) const {
  const TokenStanding expected =
      StandingOf(check.token, LastTokenAt(index), HolderAt(index, check.name));
  PAXOS_CHECK("INV-20", standing == expected, index, check, standing, expected);
}

void LockJudge::Check(CommandIndex index, const lockservice::GetLock& get,
                      const lockservice::LockView& view) const {
  const auto holder = HolderAt(index, get.name);
  const Token expected = holder ? holder->token : Token{};
  const Token told = view.holder ? view.holder->token : Token{};
  PAXOS_CHECK("INV-20", told == expected, index, get, view, expected);
}

void LockJudge::Check(CommandIndex index, const lockservice::GetSession& get,
                      const lockservice::SessionView& view) const {
  const auto known = sessions_.find(get.session);
  const bool is_alive = known != sessions_.end() && known->second.opened <= index &&
                        (!known->second.ended || *known->second.ended > index);
  PAXOS_CHECK("INV-20", view.alive == is_alive, index, get, view, is_alive);
}

// ---- answers as they leave ------------------------------------------------------------------

// Down to the last field, where the specification is at the same command. Answers that do not fit
// a frame are cut; no simulated state is that large.
void LockJudge::CheckWhole(const lockservice::Query& query,
                           const lockservice::ReadResult& result) const {
  if (const auto* read = std::get_if<lockservice::ReadEvents>(&query)) {
    CheckPage(*read, result);
    if (read->wait.count() > 0) return;  // it may have kept up with what is forgotten by now
  }
  if (result.index != current_) return;
  // The simulator's clients speak the oldest level of the protocol, which leaves some fields out.
  const auto expected = *Decode<lockservice::QueryReply>(Encode(AnswerBy(spec_, query)));
  PAXOS_CHECK("INV-20", result.reply == expected, result.index, query, result.reply, expected);
}

// [INV-19] From whichever server, at whichever index: pages that follow each other have every event
// once and in order, or say that some are forgotten.
void LockJudge::CheckPage(const lockservice::ReadEvents& read,
                          const lockservice::ReadResult& result) const {
  const auto& page = std::get<lockservice::EventPage>(result.reply);
  const LockSpec& locks = spec_.locks();
  const auto newest = std::max(read.after, lockservice::EndOf(result.index));
  PAXOS_CHECK("INV-19", read.after <= page.through && page.through <= newest, read, result);
  std::vector<lockservice::Event> owed = EventsFor(locks, read, page.through);
  if (page.compacted) {
    PAXOS_CHECK("INV-19", read.after < locks.forgotten() && page.events.size() <= owed.size(), read,
                result);
    owed.erase(owed.begin(), owed.end() - std::ssize(page.events));
  } else if (page.through != read.after) {
    PAXOS_CHECK("INV-19", locks.events_begin() && *locks.events_begin() <= read.after, read,
                result);
  }
  PAXOS_CHECK("INV-19", page.events == owed, read, result, owed);
}

void LockJudge::OnAcknowledged(CommandIndex index) {
  if (index <= acknowledged_) return;
  acknowledged_ = index;
  acknowledgements_.emplace_back(index, queue_->now());
}

// [R2] The first acknowledged command that the state lacks is no older than `age`. The only slack
// is what clocks can hide; their drift is for the server to allow for.
void LockJudge::CheckAge(CommandIndex state, std::optional<Duration> age, Time asked) {
  if (!age || state >= acknowledged_) return;
  const auto missed = std::partition_point(acknowledgements_.begin(), acknowledgements_.end(),
                                           [&](const auto& each) { return each.first <= state; });
  const Duration missed_for = asked - missed->second;
  const bool is_bound = missed_for <= *age + options_.clock_slack + options_.suspend_slack;
  if (MustHold(is_bound)) PAXOS_CHECK("R2", is_bound, state, *age, missed->first, missed_for);
}

void LockJudge::OnLocalResult(const lockservice::RequestBody& request, Time received,
                              const lockservice::StaleResult& result) {
  const auto* bounded = std::get_if<lockservice::LocalReadRequest>(&request);
  const lockservice::ReadRequest& read =
      bounded != nullptr ? *bounded : std::get<lockservice::StaleReadRequest>(request);
  CheckWhole(read.query, result);
  CheckAge(result.index, result.age, received);
  if (bounded == nullptr) return;
  const bool is_young_enough = result.age && *result.age <= bounded->max_age;
  PAXOS_CHECK("S23", is_young_enough, request, result);
}

}  // namespace paxos::sim
