// renew: an acquired lock is held for another TTL.
#include <cstdio>
#include <memory>

#include "lockservice/lockctl/command.h"
#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/inspect/lease_report.h"
#include "lockservice/lockctl/inspect/query.h"
#include "lockservice/lockctl/taking/breakage.h"
#include "lockservice/lockctl/taking/session_calls.h"

namespace lockservice {
namespace {

constexpr CommandHelp kRenewHelp = {
    .name = "renew",
    .summary = "Begin the TTL of an acquired lock anew",
    .usage = "[--session N]",
    .text =
        R"(The locks of a session end when --ttl of `lockctl acquire` has passed since the last renewal.)",
    .examples = "lockctl renew --session $LOCK_SESSION",
    .exit_codes =
        R"(0 renewed; 64 usage; 69 no server answers; 75 the session has ended, and its locks with it
unless they are durable; or its lock was broken, and is held until `lockctl release` or the end
of --ttl)",
};

// S19: a session that is alive and is not renewed has had a lock broken.
int ExplainUnrenewed(Cluster& cluster, const CallError& error, paxos::SessionId session) {
  if (error.why != CallFailure::kSessionLost || IsForbidden(error)) return cluster.Explain(error);
  const auto result = cluster.Peek(GetSession{session}, cluster.settings().patience);
  const auto* read = std::get_if<ReadResult>(&*result);
  const auto* view = read == nullptr ? nullptr : std::get_if<SessionView>(&read->reply);
  const std::string refused = "session " + ShortText(session) + " is not renewed: ";
  if (view == nullptr) return Fail(ExitCode::kTryLater, refused + "it has ended, or was broken");
  if (!view->alive) return ExplainInSession(cluster, error, session.value());
  HoldView any;
  any.holder.session = session;
  if (const SeenLeases leases = PeekAtLeases(cluster, {any}); !leases.empty())
    return Fail(ExitCode::kTryLater, refused + "it was opened " +
                                         HumanTenant(leases.begin()->second.tenant) +
                                         ", so only its client can renew it");
  std::vector<std::string> held;
  for (const LockView& lock : view->holds) held.push_back(lock.name);
  auto breakage = AskForBreakage(cluster, session, held).found;
  if (!breakage && !held.empty()) breakage = AskForBreakage(cluster, session, {}).found;
  const std::string cause = breakage ? Printable(breakage->name) + ' ' + WasBroken(*breakage)
                                     : "its lock was broken (lockctl history says why)";
  const bool is_gone = held.empty() || (breakage && breakage->is_at_once);
  return Fail(
      ExitCode::kTryLater,
      refused + cause +
          (is_gone ? ", and somebody else may hold it already; stop the work"
                   : ", and is held only until its TTL is over; stop the work, and release it"));
}

// No call: whoever opened the session may be making calls in it.
int Renew(const Settings& settings, std::uint64_t session) {
  Cluster cluster(settings);
  Adopt(cluster, session, std::nullopt);
  const auto result = cluster.Wait(
      cluster.client().Ensure(paxos::net::Now(), std::chrono::milliseconds{1}, settings.patience));
  if (const auto* error = std::get_if<CallError>(&*result))
    return ExplainUnrenewed(cluster, *error, paxos::SessionId(session));
  if (settings.format == OutputFormat::kJson) {
    boost::json::object object;
    AddId(object, "session", session);
    object["renewed"] = true;
    PrintJson(object);
  } else {
    std::printf("session %s renewed\n", std::to_string(session).c_str());
  }
  return 0;
}

}  // namespace

Command RenewCommand() {
  Command command(kRenewHelp);
  const auto session = std::make_shared<std::uint64_t>();
  command.options().AddIdentifier("--session", "LOCK_SESSION", "The session that acquire printed",
                                  NumberInto(*session));
  command.Does([session](const Settings& settings) { return Renew(settings, *session); });
  return command;
}

}  // namespace lockservice
