// why: all that is known about a lock that somebody waits for.
#include <algorithm>
#include <cstdio>
#include <memory>

#include "lockservice/lockctl/inspect/ancestors.h"
#include "lockservice/lockctl/inspect/events.h"
#include "lockservice/lockctl/inspect/keys_below.h"

namespace lockservice {
namespace {

constexpr CommandHelp kWhyHelp = {
    .name = "why",
    .summary = "Why a lock is not free, and how long that may take",
    .usage = "[OPTION...] NAME",
    .text =
        R"(Shows each hold with its age and note, the queue and your place in it, a deadlock if there is one,
and how long the last 100 holds took. It also shows the ancestors of NAME at which a request with
--tree may have to wait, the keys below NAME that etcd's clients wait for, and whether doors have
refused to free the lock.)",
    .examples = "lockctl why jobs/nightly\nlockctl why --session 4711 jobs/nightly",
    .exit_codes =
        "0 answered, whether the lock is held or free; 64 usage; 69 no server answers; 75 try "
        "later",
};

constexpr std::uint64_t kRecentHoldsMax = 100;

struct WhyFlags {
  std::string name{};
  std::uint64_t session = 0;
};

using HoldTimes = std::vector<std::chrono::milliseconds>;  // the shortest first

HoldTimes HoldTimesOf(const PastEvents& past) {
  HoldTimes times;
  for (const Event& event : past.events) times.push_back(event.held);
  std::sort(times.begin(), times.end());
  return times;
}

std::string TermsPhrase(const Terms& terms) {
  const auto phrase = [](const std::string& name, std::chrono::milliseconds time) {
    return time.count() == 0 ? "" : "; " + name + ' ' + HumanDuration(time);
  };
  return phrase("lock-delay", terms.lock_delay) + phrase("min-hold", terms.min_hold) +
         phrase("max-hold", terms.max_hold);
}

std::string PlaceSentence(const LockDetail& lock, paxos::SessionId session) {
  if (session == paxos::SessionId{}) {
    return lock.holding == 0
               ? ""
               : "A new waiter would get place " + std::to_string(lock.waiting + 1) + ".\n";
  }
  const std::size_t place = PlaceInQueue(lock, session);
  return "Session " + ShortText(session) +
         (place == 0 ? " is not among these waiters.\n"
                     : " has place " + std::to_string(place) + ".\n");
}

std::string AncestorSentences(const std::vector<Ancestor>& ancestors, paxos::SessionId session) {
  std::string text = AncestorsInWords(ancestors);
  for (const Ancestor& each : ancestors) {
    if (const std::size_t place = PlaceInQueue(each.lock, session); place > 0)
      text += "Session " + ShortText(session) + " has place " + std::to_string(place) + " at " +
              Printable(each.name) + ".\n";
  }
  return text;
}

std::string TimesSentence(const HoldTimes& times) {
  if (times.empty()) return "No earlier hold is known.\n";
  return "Lately: " + Counted(times.size(), "hold") + ", median " +
         HumanDuration(times[times.size() / 2]) + ", longest " + HumanDuration(times.back()) +
         ".\n";
}

// 0 also if the servers are too old to tell.
std::uint32_t AskForRefusals(Cluster& cluster, const std::string& name) {
  const paxos::Duration patience = cluster.settings().patience;
  const auto result = cluster.Wait(
      cluster.client().ReadStale(paxos::net::Now(), DescribeLease{name}, patience), patience);
  const auto* read = result ? std::get_if<StaleResult>(&*result) : nullptr;
  const auto* view = read != nullptr ? std::get_if<LeaseView>(&read->reply) : nullptr;
  return view != nullptr ? view->refusals : 0;
}

std::string RefusalSentences(std::uint32_t refusals) {
  if (refusals == 0) return "";
  return "Disputed: within a day, doors have refused at least " + Counted(refusals, "request") +
         " to free or shorten this lock that did not show the holder's value.\n"
         "If refusals pile up, let clients release by value, or start the servers with "
         "`lockd run --disputes warn`.\n"
         "The price of that setting: a client that comes late can then free another's lock.\n";
}

std::string WhyInWords(const WhyFlags& flags, const LockDetail& lock, paxos::LogTime now,
                       const SeenLeases& leases) {
  std::string text = Printable(flags.name) + ": " +
                     (lock.holding == 0 ? "free" : CountedHolds(lock)) +
                     (lock.limit == 0 ? "" : ", " + Counted(lock.limit, "place") + " in all") +
                     "; " + std::to_string(lock.waiting) + " waiting\n";
  for (const HoldView& hold : lock.holds)
    text += "  " + HumanHold(hold, now, leases) + TermsPhrase(hold.terms) + '\n';
  text += QueueTable(lock, now) + OriginLines(lock) +
          PlaceSentence(lock, paxos::SessionId(flags.session));
  if (lock.cycle.empty()) return text;
  return text + "Deadlock: " + HumanCycle(lock.cycle) +
         ". End one of them, or use lockctl break.\n";
}

boost::json::object WhyAsJson(const WhyFlags& flags, const LockDetail& lock, paxos::LogTime now,
                              const HoldTimes& times, const SeenLeases& leases) {
  boost::json::object object = LockToJson(flags.name, lock, now, leases);
  object["waiters"] = WaitersToJson(lock, now);
  object["place"] =
      flags.session == 0 ? lock.waiting + 1 : PlaceInQueue(lock, paxos::SessionId(flags.session));
  boost::json::array& cycle = object["cycle"].emplace_array();
  for (const CycleLink& link : lock.cycle) {
    boost::json::object& each = cycle.emplace_back(nullptr).emplace_object();
    AddId(each, "session", link.session.value());
    AddText(each, "name", link.name);
  }
  boost::json::array& recent = object["recent_holds_ms"].emplace_array();
  for (const auto time : times) recent.emplace_back(time.count());
  return object;
}

int ShowWhy(const Settings& settings, const WhyFlags& flags) {
  Cluster cluster(settings);
  const auto past = AskForPast(cluster, {flags.name}, kRecentHoldsMax,
                               [](const Event& event) { return EndsHold(event.change); });
  if (!past.view) return past.exit_code;
  const auto lock = AskAboutLock(cluster, flags.name);
  if (!lock.view) return lock.exit_code;
  const auto ancestors = AskAboutAncestors(cluster, flags.name);
  if (!ancestors.view) return ancestors.exit_code;
  const auto keys = AskAboutKeysBelow(cluster, flags.name, *lock.view);
  if (!keys.view) return keys.exit_code;
  const HoldTimes times = HoldTimesOf(*past.view);
  const SeenLeases leases = PeekAtLeases(cluster, lock.view->holds);
  const std::uint32_t refusals = AskForRefusals(cluster, flags.name);
  if (settings.format == OutputFormat::kJson) {
    boost::json::object object = WhyAsJson(flags, *lock.view, lock.log_time, times, leases);
    object["ancestors"] = AncestorsToJson(*ancestors.view);
    object["keys_below"] = KeysBelowToJson(*keys.view);
    object["refusals"] = refusals;
    PrintJson(WithStaleness(cluster, std::move(object)));
  } else {
    const std::string text = WhyInWords(flags, *lock.view, lock.log_time, leases) +
                             TimesSentence(times) + RefusalSentences(refusals) +
                             KeysBelowInWords(*keys.view) +
                             AncestorSentences(*ancestors.view, paxos::SessionId(flags.session));
    std::fputs(text.c_str(), stdout);
  }
  return 0;
}

}  // namespace

Command WhyCommand() {
  Command command(kWhyHelp);
  const auto flags = std::make_shared<WhyFlags>();
  command.AddOperand("NAME", "The lock", LockNameInto(flags->name));
  command.options().Add("--session", "Say the place of this session (default: of a new waiter)",
                        NumberInto(flags->session));
  DoesRead(command, [flags](const Settings& settings) { return ShowWhy(settings, *flags); });
  return command;
}

}  // namespace lockservice
