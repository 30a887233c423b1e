// How a SessionTable renews sessions, and finds those that are due first [T1].
#include <algorithm>
#include <iterator>
#include <utility>

#include "paxos/session/table.h"

namespace paxos {

void SessionTable::Renew(Session& session, LogTime log_time) {
  session.deadline = log_time + options_.drift.Lengthen(session.ttl);
  const Duration later_by = session.deadline - session.indexed_at;
  if (later_by < Duration{} || later_by > session.ttl / 4) MoveToDeadline(session);
}

// The log's time never falls, so among sessions of one TTL the one renewed last is due last: the
// end is where to look first for its new place.
void SessionTable::MoveToDeadline(Session& session) const {
  auto entry = by_deadline_.extract(session.indexed);
  entry.value().first = session.indexed_at = session.deadline;
  session.indexed = by_deadline_.insert(by_deadline_.end(), std::move(entry));
}

// The first entry from `at` on that has its session's deadline, or is not before `horizon`. The
// outdated ones before it are moved to their places, of which some may be before it again.
SessionTable::ByDeadline::iterator SessionTable::FirstDueFrom(ByDeadline::iterator at,
                                                              LogTime horizon) const {
  while (at != by_deadline_.end() && at->first < horizon) {
    Session& session = *Find(at->second);
    if (session.deadline == at->first) break;
    const auto next = std::next(at);
    MoveToDeadline(session);
    at = next != by_deadline_.end() && *next < *session.indexed ? next : session.indexed;
  }
  return at;
}

std::optional<LogTime> SessionTable::earliest_deadline() const {
  if (by_deadline_.empty()) return std::nullopt;
  return EarliestDeadlineBefore(LogTime::max());
}

LogTime SessionTable::EarliestDeadlineBefore(LogTime horizon) const {
  const auto first = FirstDueFrom(by_deadline_.begin(), horizon);
  return first == by_deadline_.end() ? horizon : std::min(first->first, horizon);
}

}  // namespace paxos
