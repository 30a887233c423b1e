// break: an operator takes a lock away from its holders (S19).
#include <algorithm>
#include <cstdio>
#include <memory>
#include <set>

#include "lockservice/lockctl/inspect/events.h"
#include "lockservice/lockctl/inspect/lock_report.h"
#include "lockservice/lockctl/taking/breakage.h"
#include "lockservice/lockctl/taking/take_lock.h"
#include "lockservice/objects/force.h"
#include "lockservice/objects/leases/script_commit.h"

namespace lockservice {
namespace {

constexpr CommandHelp kBreakHelp = {
    .name = "break",
    .summary = "Take a lock away from its holders",
    .usage = "--reason TEXT [OPTION...] NAME",
    .text =
        R"(The servers stop renewing the sessions of the holders, which tells them. The lock passes on when
those sessions have ended, so it never has two holders. Their other session locks end too. A durable
lock that no session uses, a lock-delay and a min-hold end at once. Every grant is broken on all of
its names, so a break of db also breaks each grant that was taken with --tree below db.
A lock that was taken through a door is free when its TTL is over. Without a TTL it needs --now,
since its holder would go on trusting it. In a recipe of etcd or ZooKeeper, the waiters keep their
places. If the recipe is unknown, only its oldest contender is broken.)",
    .examples = R"(lockctl break --reason "hangs since Monday" jobs/nightly
lockctl break --reason "host is switched off" --token 17 --now jobs/nightly)",
    .exit_codes =
        "0 broken; 1 it is not held, or not with --token, or it needs --now; 64 usage; 69 no "
        "server "
        "answers; 75 try later",
};

constexpr paxos::Duration kLookBeforeBreak = std::chrono::seconds{2};

// The reply counts only the holds that are still to end, so this reads events. Empty: not known.
std::set<Token> BrokenGrants(Cluster& cluster, paxos::SessionId session, const Break& breaking) {
  const auto is_of_break = [&](const Event& event) {
    return event.change == Change::kBroken &&
           detail::SplitReason(event.data).reason == breaking.reason &&
           (breaking.token == Token{} || event.token == breaking.token);
  };
  const auto past =
      AskForPast(cluster, EventsSince(session, breaking.name), UINT64_MAX, is_of_break);
  if (!past.view) return {};
  std::set<Token> tokens;
  for (const Event& event : past.view->events) tokens.insert(event.token);
  return tokens;
}

// The holds of leases just before the break.
struct LeasedHolds {
  std::vector<HoldView> timed{};
  bool has_endless = false;
  bool spares_others = false;  // other holds or contenders of the lock stay
  bool names_waiter = false;   // --token can only be that of a recipe's waiter
};

LeasedHolds PeekAtLeasedHolds(Cluster& cluster, const Break& breaking) {
  if (breaking.at_once && breaking.token == Token{}) return {};
  auto lock = PeekAtLock(cluster, breaking.name, kLookBeforeBreak);
  if (!lock.view) return {};
  std::vector<HoldView>& holds = lock.view->holds;
  const auto is_spared = [&](const HoldView& hold) {
    return breaking.token != Token{} && hold.holder.token != breaking.token;
  };
  const bool is_recipe = !holds.empty() && IsOfRecipe(holds.front().mode);
  const bool has_waiters = is_recipe && lock.view->waiting > 0;
  if (has_waiters && holds.size() == lock.view->holding && std::ranges::all_of(holds, is_spared))
    return {.names_waiter = true};
  if (breaking.at_once) return {};
  LeasedHolds leased{.spares_others = has_waiters || HasSeveralContenders(*lock.view)};
  leased.spares_others |= std::erase_if(holds, is_spared) > 0;
  const SeenLeases leases = PeekAtLeases(cluster, holds);
  for (const HoldView& hold : holds) {
    const auto lease = leases.find(hold.holder.session);
    if (lease == leases.end()) continue;
    if (lease->second.ttl != kEndless) {
      leased.timed.push_back(hold);
    } else if (!is_recipe) {  // of a recipe's contenders, only the servers know whom a break hits
      leased.has_endless = true;
    }
  }
  return leased;
}

// What becomes of the broken holds.
struct Aftermath {
  std::size_t pending = 0;                 // holds that are still to end
  std::optional<paxos::Duration> left{};   // until the last one ends, if all are of leases
  std::chrono::milliseconds lock_delay{};  // the longest of the leases
};

Aftermath AftermathOf(Cluster& cluster, LeasedHolds leased, const std::set<Token>& grants,
                      std::size_t pending) {
  // The lock may have changed hands between the look and the break.
  const auto was_missed = [&](const HoldView& hold) { return !grants.contains(hold.holder.token); };
  std::erase_if(leased.timed, was_missed);
  Aftermath after{pending};
  for (const HoldView& hold : leased.timed)
    after.lock_delay = std::max(after.lock_delay, hold.terms.lock_delay);
  if (leased.timed.size() != after.pending) return after;
  // Asked again, since a renewal may have come before the break.
  const SeenLeases leases = PeekAtLeases(cluster, leased.timed);
  paxos::Duration longest{};
  for (const HoldView& hold : leased.timed) {
    const auto lease = leases.find(hold.holder.session);
    if (lease == leases.end()) return after;
    longest = std::max(longest, lease->second.left.value_or(longest));
  }
  if (after.pending > 0) after.left = longest;
  return after;
}

std::string HumanAftermath(const Aftermath& after, bool spares_others) {
  const bool is_delayed = after.lock_delay.count() > 0;
  const std::string delay =
      is_delayed ? "; a lock-delay of " + HumanDuration(after.lock_delay) + " follows" : "";
  const char* const hold_ends = after.pending > 1 ? "; those holds end " : "; that hold ends ";
  const std::string ends = spares_others || is_delayed ? hold_ends : "; it is free ";
  if (after.left) {
    const auto seconds = std::chrono::ceil<std::chrono::seconds>(*after.left).count();
    return ends + "in " + Counted(static_cast<std::uint64_t>(seconds), "second") +
           ", when the TTL is over" + delay;
  }
  if (after.pending > 0)
    return "; it passes on after the end of " + Counted(after.pending, "session");
  return "";
}

int ReportBroken(Cluster& cluster, paxos::SessionId session, const Break& breaking,
                 const LeasedHolds& leased, std::uint32_t pending) {
  const std::set<Token> tokens = BrokenGrants(cluster, session, breaking);
  const std::size_t grants = tokens.size();
  const Aftermath after = AftermathOf(cluster, leased, tokens, pending);
  if (breaking.at_once)
    Say(std::string("warning: until the ") + (leased.names_waiter ? "waiter" : "old holder") +
        " hears of it, two may believe that they hold " + Printable(breaking.name) +
        "; only a guard refuses the old token");
  boost::json::object object;
  AddText(object, "name", breaking.name);
  object["pending"] = after.pending;
  if (after.left) object["expires_in_ms"] = WholeMs(*after.left);
  object["grants"] = nullptr;
  if (grants > 0) object["grants"] = grants;
  if (leased.names_waiter) {
    return PrintOutcome(
        cluster.settings(), object,
        Printable(breaking.name) + ": a waiter is broken, and no holder; it " +
            (pending > 0 ? "leaves the queue when its session ends" : "has left the queue"));
  }
  const std::string which = ": " + (grants == 0 ? "each grant" : Counted(grants, "grant")) +
                            (grants > 1 ? ", on all of their names" : ", on all of its names");
  return PrintOutcome(
      cluster.settings(), object,
      Printable(breaking.name) + " broken" + which + HumanAftermath(after, leased.spares_others));
}

int ReportUnbroken(Cluster& cluster, const Break& breaking) {
  const auto lock = AskAboutLock(cluster, breaking.name);
  if (!lock.view) return lock.exit_code;
  return Fail(ExitCode::kConflict, "no such hold to break: " + Printable(breaking.name) + " is " +
                                       HumanHolds(*lock.view, lock.log_time));
}

int RefuseWithoutNow(const Break& breaking) {
  return Fail(ExitCode::kConflict,
              Printable(breaking.name) +
                  " is not broken: a holder has no TTL, and would go on trusting the lock. Add "
                  "--now if that holder is dead, or if a guard refuses its token");
}

int BreakLock(const Settings& settings, const Break& breaking) {
  if (breaking.reason.empty())
    return Fail(ExitCode::kUsage,
                "break: say why with --reason TEXT; it is kept in the lock's history");
  if (const auto valid = Validate(breaking); !valid.ok())
    return Fail(ExitCode::kUsage, "break: " + valid.message());
  Cluster cluster(settings);
  int exit_code = 0;
  if (!cluster.Open(AcquireFlags{}.ttl, settings.patience, &exit_code)) return exit_code;
  const paxos::SessionId session = *cluster.client().session();
  const LeasedHolds leased = PeekAtLeasedHolds(cluster, breaking);
  if (leased.has_endless) {  // the servers refuse it too, but not on a log of an old level
    CloseSession(cluster);
    return RefuseWithoutNow(breaking);
  }
  const CallResult result = cluster.Call(breaking);
  CloseSession(cluster);
  if (const auto* error = std::get_if<CallError>(&result)) return cluster.Explain(*error);
  const auto* denied = std::get_if<Denied>(&result);
  if (denied != nullptr && denied->why == Denial::kBusy) return RefuseWithoutNow(breaking);
  if (denied != nullptr)
    return Fail(ExitCode::kConflict,
                Printable(breaking.name) + ": " + std::string(detail::kCounterIsNotBroken));
  const auto* released = std::get_if<Released>(&result);
  return released != nullptr ? ReportBroken(cluster, session, breaking, leased, released->count)
                             : ReportUnbroken(cluster, breaking);
}

}  // namespace

Command BreakCommand() {
  Command command(kBreakHelp);
  const auto breaking = std::make_shared<Break>();
  const auto token = std::make_shared<std::uint64_t>();
  command.AddOperand("NAME", "The lock", LockNameInto(breaking->name));
  Options& options = command.options();
  options.Add("--reason", "Why, for the holder and for lockctl history",
              TextInto(breaking->reason));
  options.Add("--token", "Only the grant with this token (default: all holders)",
              TokenInto(*token));
  options.AddFlag("--now", "Pass the lock on at once, though its holder may still be at work",
                  [breaking] { breaking->at_once = true; });
  command.Does([breaking, token](const Settings& settings) {
    breaking->token = Token(*token);
    return BreakLock(settings, *breaking);
  });
  return command;
}

}  // namespace lockservice
