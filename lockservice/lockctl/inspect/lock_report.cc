#include "lockservice/lockctl/inspect/lock_report.h"

#include <algorithm>

namespace lockservice {
namespace {

constexpr std::size_t kHoldsPerLine = 5;

std::string ModePhrase(const HoldView& hold) {
  if (hold.mode == Mode::kExclusive) return "";
  if (hold.mode != Mode::kPermits) return std::string(" ") + ModeWord(hold.mode);
  return (hold.places.size() == 1 ? " at place " : " at places ") + PlacesText(hold.places);
}

std::string StatePhrase(const HoldView& hold, paxos::LogTime now) {
  const std::string durable = " (durable, owner " + Printable(hold.terms.durable_owner);
  if (hold.state == HoldState::kConfirmed) return durable + ")";
  if (hold.state == HoldState::kLeft) {
    const std::string delay = "; its lock-delay lasts another " + HumanDuration(hold.until - now);
    return durable + ", not in use by any session" + (hold.until == paxos::LogTime{} ? "" : delay) +
           ")";
  }
  return hold.state == HoldState::kBroken ? " (broken: it ends with its session)" : "";
}

boost::json::value HoldToJson(const HoldView& hold, paxos::LogTime now) {
  boost::json::object object = HolderToJson(hold.holder, now).as_object();
  object["mode"] = ModeWord(hold.mode);
  object["state"] = Name(hold.state);
  object["places"] = boost::json::array(hold.places.begin(), hold.places.end());
  AddText(object, "durable_owner", hold.terms.durable_owner);
  object["lock_delay_ms"] = hold.terms.lock_delay.count();
  object["min_hold_ms"] = hold.terms.min_hold.count();
  object["max_hold_ms"] = hold.terms.max_hold.count();
  if (hold.until != paxos::LogTime{}) object["remaining_ms"] = WholeMs(hold.until - now);
  AddOrigin(object, hold.origin);
  return object;
}

std::string WishOf(const WaitView& waiter) {
  if (waiter.mode == Mode::kPermits) return Counted(waiter.permits, "permit");
  return std::string(waiter.upgrades ? "upgrade to " : "") + ModeWord(waiter.mode);
}

}  // namespace

Answer<LockDetail> AskAboutLock(Cluster& cluster, const std::string& name) {
  int exit_code = 0;
  const auto read = cluster.Read(DescribeLock{name}, &exit_code);
  if (!read) return {.exit_code = exit_code};
  return {std::get<LockDetail>(read->reply), read->log_time};
}

Answer<LockDetail> AskAboutRelatedLock(Cluster& cluster, const std::string& name) {
  int exit_code = 0;
  const auto read = cluster.Read(DescribeLock{name}, &exit_code, IfForbidden::kSayNothing);
  if (exit_code == static_cast<int>(ExitCode::kNotPermitted)) return {LockDetail{}};
  if (!read) return {.exit_code = exit_code};
  return {std::get<LockDetail>(read->reply), read->log_time};
}

Answer<LockDetail> PeekAtLock(Cluster& cluster, const std::string& name, paxos::Duration at_most) {
  const auto result = cluster.Peek(DescribeLock{name}, at_most);
  const auto* read = result ? std::get_if<ReadResult>(&*result) : nullptr;
  if (read == nullptr) return {};
  return {std::get<LockDetail>(read->reply), read->log_time};
}

std::size_t PlaceInQueue(const LockDetail& lock, paxos::SessionId session) {
  for (std::size_t i = 0; i < lock.waiters.size(); ++i)
    if (lock.waiters[i].session == session) return i + 1;
  return 0;
}

bool HasSeveralContenders(const LockDetail& lock) {
  return lock.holds.size() > 1 && IsOfRecipe(lock.holds.front().mode);
}

std::string CountedHolds(const LockDetail& lock) {
  if (!HasSeveralContenders(lock)) return Counted(lock.holding, "hold");
  return Counted(lock.holding, "contender") +
         " (readers, or clients of an unknown recipe, who may be waiting)";
}

std::string HumanHold(const HoldView& hold, paxos::LogTime now, const SeenLeases& leases) {
  const Holder& holder = hold.holder;
  const std::string who = ModePhrase(hold) + " by session " + ShortText(holder.session);
  const std::string age = HumanDuration(now - holder.since);
  const std::string grant = ", token " + ShortText(holder.token) + LeasePhrase(leases, holder) +
                            StatePhrase(hold, now) +
                            (holder.note.empty() ? "" : ", note: " + Printable(holder.note));
  if (IsGranted(hold.state)) return "held" + who + " for " + age + grant;
  if (hold.state == HoldState::kReserved)
    return "reserved" + who + " for " + age + ", which waits for another of its names";
  const bool is_min_hold = hold.until == holder.since + hold.terms.min_hold;
  return "blocked for another " + HumanDuration(hold.until - now) + " by the " +
         (is_min_hold ? "min-hold" : "lock-delay") + " of a hold that was taken" + who + ' ' + age +
         " ago" + grant;
}

std::string HumanHolds(const LockDetail& lock, paxos::LogTime now, const SeenLeases& leases) {
  std::vector<std::string> holds;
  for (const HoldView& hold : lock.holds)
    if (holds.size() < kHoldsPerLine) holds.push_back(HumanHold(hold, now, leases));
  if (lock.holding > holds.size())
    holds.push_back(Counted(lock.holding - holds.size(), "more hold"));
  if (holds.empty()) return "free";
  if (HasSeveralContenders(lock)) holds.push_back("these are " + CountedHolds(lock));
  if (lock.limit > 0) holds.push_back(Counted(lock.limit, "place") + " in all");
  return Joined(holds, "; ");
}

std::string Headline(const std::string& name, const LockDetail& lock, paxos::LogTime now,
                     const SeenLeases& leases) {
  return Printable(name) + ": " + HumanHolds(lock, now, leases) + "; " +
         std::to_string(lock.waiting) + " waiting\n";
}

std::string HeadlineOrigins(const LockDetail& lock) {
  LockDetail shown{lock.holds};
  shown.holds.resize(std::min(lock.holds.size(), kHoldsPerLine));
  return OriginLines(shown);
}

std::string QueueTable(const LockDetail& lock, paxos::LogTime now) {
  std::vector<std::vector<std::string>> rows = {{"PLACE", "SESSION", "WAITING", "WANTS", "NOTE"}};
  bool all_are_exclusive = true;
  for (const WaitView& waiter : lock.waiters) {
    rows.push_back({std::to_string(rows.size()), ShortText(waiter.session),
                    HumanDuration(now - waiter.since), WishOf(waiter), Printable(waiter.note)});
    all_are_exclusive &=
        !IsKnown(waiter.mode) || (waiter.mode == Mode::kExclusive && !waiter.upgrades);
  }
  if (all_are_exclusive)
    for (auto& row : rows) row.erase(row.end() - 2);
  return lock.waiters.empty() ? "" : Table(rows);
}

std::string HumanCycle(const std::vector<CycleLink>& cycle) {
  std::vector<std::string> links;
  for (std::size_t i = 0; i < cycle.size(); ++i) {
    links.push_back("session " + ShortText(cycle[i].session) + " waits for " +
                    Printable(cycle[i].name) + " behind session " +
                    ShortText(cycle[(i + 1) % cycle.size()].session));
  }
  return Joined(links, ", ");
}

boost::json::object LockToJson(const std::string& name, const LockDetail& lock, paxos::LogTime now,
                               const SeenLeases& leases) {
  LockView view{.name = name, .waiting = lock.waiting};
  boost::json::array holds;
  Origin origin;
  for (const HoldView& hold : lock.holds) {
    if (!view.holder && IsGranted(hold.state)) {
      view.holder = hold.holder;
      origin = hold.origin;
    }
    holds.push_back(HoldToJson(hold, now));
    AddLease(holds.back().as_object(), leases, hold.holder);
  }
  boost::json::object object = ToJson(view, now);
  if (view.holder) {
    AddLease(object["holder"].as_object(), leases, *view.holder);
    AddOrigin(object["holder"].as_object(), origin);
  }
  object["holding"] = lock.holding;
  object["limit"] = lock.limit;
  object["holds"] = std::move(holds);
  return object;
}

boost::json::array WaitersToJson(const LockDetail& lock, paxos::LogTime now) {
  boost::json::array waiters;
  for (const WaitView& waiter : lock.waiters) {
    boost::json::object object;
    AddId(object, "session", waiter.session.value());
    AddId(object, "owner", waiter.owner.value());
    object["waiting_ms"] = WholeMs(now - waiter.since);
    AddText(object, "note", waiter.note);
    object["mode"] = ModeWord(waiter.mode);
    object["permits"] = waiter.permits;
    AddOrigin(object, waiter.origin);
    waiters.push_back(std::move(object));
  }
  return waiters;
}

}  // namespace lockservice
