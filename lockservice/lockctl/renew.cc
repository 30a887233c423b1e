// renew: an acquired lock is held for another TTL.
#include <cstdio>
#include <memory>

#include "lockservice/lockctl/command.h"
#include "lockservice/lockctl/format.h"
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
        R"(0 renewed; 64 usage; 69 no server answers; 75 the session has ended, and its locks with it)",
};

// No call: whoever opened the session may be making calls in it.
int Renew(const Settings& settings, std::uint64_t session) {
  Cluster cluster(settings);
  Adopt(cluster, session, std::nullopt);
  const auto result = cluster.Wait(
      cluster.client().Ensure(paxos::net::Now(), std::chrono::milliseconds{1}, settings.patience));
  if (const auto* error = std::get_if<CallError>(&*result))
    return ExplainInSession(cluster, *error, session);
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
