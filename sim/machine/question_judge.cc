#include "sim/machine/question_judge.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"
#include "sim/judges/violation.h"

namespace paxos::sim::detail {

bool QuestionJudge::HasRoom(const std::list<Open>& questions, ConnectionId connection) {
  constexpr std::size_t kKiB = 1024;
  std::size_t all = 0;
  std::size_t own = 0;
  for (const Open& each : questions) {
    all += each.bytes + kKiB;
    if (each.asker.connection == connection) own += each.bytes + kKiB;
  }
  return all < 64 * kKiB * kKiB && own < 8 * kKiB * kKiB;
}

bool QuestionJudge::Admits(ConnectionId connection, std::size_t bytes) {
  if (!HasRoom(admitted_, connection)) return false;
  admitted_.push_back({{connection}, bytes});
  return true;
}

void QuestionJudge::OnAsked(const Asker& asker, std::size_t bytes, bool is_in_slice) {
  std::erase_if(open_, [](const Open& each) { return each.has_run && each.is_told; });
  if (HasRoom(open_, asker.connection))
    return open_.push_back({.asker = asker, .bytes = bytes, .has_missed_slice = is_in_slice});
  to_refuse_ = asker;
}

void QuestionJudge::OnRuns(const Asker& asker) {
  std::set<ConnectionId> waiting;
  for (Open& each : open_) {
    if (each.has_run || each.has_missed_slice || !waiting.insert(each.asker.connection).second)
      continue;
    if (each.asker.connection == asker.connection) {
      PAXOS_CHECK("INV-40", each.asker == asker, self_, asker.request, each.asker.request);
      each.has_run = true;
    } else {
      const bool is_first_time = each.passed_by.insert(asker.connection).second;
      PAXOS_CHECK("INV-40", is_first_time, Verbatim{"a connection is passed over"}, self_);
    }
  }
  PAXOS_CHECK("INV-40", waiting.contains(asker.connection),
              Verbatim{"a question runs that nobody waits for"}, self_, asker.request);
}

// A question that has held up the leader is refused before its slice ends.
void QuestionJudge::OnTold(const Asker& to, const SessionAnswer& answer) {
  if (to.request == RequestId{}) {
    noticed_.insert(to.connection);
  } else if (std::holds_alternative<RetryReason>(answer)) {
    PAXOS_CHECK("INV-40", to_refuse_ == to, Verbatim{"a question is refused despite room"}, self_);
    to_refuse_.reset();
  } else {
    const auto told = std::ranges::find_if(
        open_, [&](const Open& each) { return each.asker == to && !each.is_told; });
    PAXOS_CHECK("INV-40", told != open_.end(), self_, to.request, answer);
    PAXOS_CHECK("INV-40", told->has_run || std::holds_alternative<Refused>(answer), self_, answer);
    told->is_told = true;
  }
}

void QuestionJudge::OnDisconnect(ConnectionId connection) {
  std::erase_if(open_, [&](const Open& each) { return each.asker.connection == connection; });
}

void QuestionJudge::OnSliceEnd() {
  for (const Open& each : open_)
    PAXOS_CHECK("INV-40", each.has_run == each.is_told, self_, each.asker.request);
  std::erase_if(open_, [](const Open& each) { return each.has_run; });
  for (Open& each : open_) each.has_missed_slice = false;
  admitted_.clear();
  silent_since_.clear();
}

void QuestionJudge::OnTurnEnd(Instant now, const SessionServer& server,
                              std::optional<Instant> slice, Instant wakeup) {
  constexpr Duration kSilenceMax = milliseconds{200};
  PAXOS_CHECK("INV-40", !to_refuse_, Verbatim{"a question without room is not refused"}, self_);
  const std::set<ConnectionId> noticed = std::exchange(noticed_, {});
  if (!slice) return;
  PAXOS_CHECK("INV-40", wakeup <= now + kSilenceMax, self_, now, wakeup);
  if (now - *slice < kSilenceMax) return;
  const std::map<ConnectionId, Instant> before = std::exchange(silent_since_, {});
  std::set<ConnectionId> waiting;
  for (const Open& each : open_) waiting.insert(each.asker.connection);
  const Configuration& members = server.node().replica().configurations().newest();
  if (!server.IsLeading() && !members.IsReadReplica(self_)) {
    PAXOS_CHECK("INV-40", noticed.size() <= 1, Verbatim{"a busy follower keeps its clients"},
                self_);
    return;
  }
  server.requests().ForEach([&](const PendingRequest& each) {
    if (!each.IsOrphan() && !each.waiting) waiting.insert(each.asker.connection);
  });
  for (const ConnectionId each : waiting) {
    const Instant since = before.contains(each) && !noticed.contains(each) ? before.at(each) : now;
    PAXOS_CHECK("INV-40", now - since < kSilenceMax, Verbatim{"a client is not told why it waits"},
                self_, each);
    silent_since_[each] = since;
  }
}

}  // namespace paxos::sim::detail
