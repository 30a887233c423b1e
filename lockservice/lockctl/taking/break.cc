// break: an operator takes a lock away from its holders (S19).
#include <cstdio>
#include <memory>
#include <set>

#include "lockservice/lockctl/inspect/events.h"
#include "lockservice/lockctl/inspect/lock_report.h"
#include "lockservice/lockctl/taking/breakage.h"
#include "lockservice/lockctl/taking/take_lock.h"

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
its names, so a break of db also breaks each grant that was taken with --tree below db.)",
    .examples = R"(lockctl break --reason "hangs since Monday" jobs/nightly
lockctl break --reason "host is switched off" --token 17 --now jobs/nightly)",
    .exit_codes =
        "0 broken; 1 it is not held, or not with --token; 64 usage; 69 no server answers; 75 try "
        "later",
};

// The reply counts only the holds that are still to end, so this counts events. 0: it is not known.
std::size_t CountBrokenGrants(Cluster& cluster, paxos::SessionId session, const Break& breaking) {
  const auto is_of_break = [&](const Event& event) {
    return event.change == Change::kBroken && event.data == breaking.reason &&
           (breaking.token == Token{} || event.token == breaking.token);
  };
  const auto past =
      AskForPast(cluster, EventsSince(session, breaking.name), UINT64_MAX, is_of_break);
  if (!past.view) return 0;
  std::set<Token> tokens;
  for (const Event& event : past.view->events) tokens.insert(event.token);
  return tokens.size();
}

int ReportBroken(Cluster& cluster, paxos::SessionId session, const Break& breaking,
                 std::uint32_t pending) {
  const std::size_t grants = CountBrokenGrants(cluster, session, breaking);
  if (breaking.at_once)
    Say("warning: until the old holder hears of it, two may believe that they hold " +
        Printable(breaking.name) + "; only a guard refuses the old token");
  boost::json::object object;
  AddText(object, "name", breaking.name);
  object["pending"] = pending;
  object["grants"] = nullptr;
  if (grants > 0) object["grants"] = grants;
  const std::string which = ": " + (grants == 0 ? "each grant" : Counted(grants, "grant")) +
                            (grants > 1 ? ", on all of their names" : ", on all of its names");
  const std::string rest = "; it passes on after the end of " + Counted(pending, "session");
  return PrintOutcome(cluster.settings(), object,
                      Printable(breaking.name) + " broken" + which + (pending == 0 ? "" : rest));
}

int ReportUnbroken(Cluster& cluster, const Break& breaking) {
  const auto lock = AskAboutLock(cluster, breaking.name);
  if (!lock.view) return lock.exit_code;
  return Fail(ExitCode::kConflict, "no such hold to break: " + Printable(breaking.name) + " is " +
                                       HumanHolds(*lock.view, lock.log_time));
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
  const CallResult result = cluster.Call(breaking);
  CloseSession(cluster);
  if (const auto* error = std::get_if<CallError>(&result)) return cluster.Explain(*error);
  const auto* released = std::get_if<Released>(&result);
  return released != nullptr ? ReportBroken(cluster, session, breaking, released->count)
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
