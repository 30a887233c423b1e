// get: who holds a lock.
#include <cstdio>
#include <memory>

#include "lockservice/lockctl/command.h"
#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/inspect/lock_report.h"

namespace lockservice {
namespace {

constexpr CommandHelp kGetHelp = {
    .name = "get",
    .summary = "Who holds a lock",
    .usage = "NAME",
    .text =
        "Says who holds a lock, since when, the --note that it left, and how many wait for it. "
        "Ages\n"
        "are counted by the log's time, which stands still while there is no leader. In an idle "
        "cluster,\n"
        "a follower or a new leader may lack up to a tenth of the shortest TTL.\n"
        "Of a lock that was taken through a door it also says the door, the "
        "user, the\n"
        "TTL and the time left, but not with --local or --max-age.\n"
        "A line for each holder says where it is from: its address and its user, and the name, "
        "host, pid\n"
        "and program that its client has given.",
    .examples =
        "lockctl get jobs/nightly\n"
        "lockctl get --max-age 5s jobs/nightly\n"
        "lockctl -o json get jobs/nightly | jq -r .holder.session_id",
    .exit_codes = "0 answered, whether the lock is held or free; 64 usage; 69 no server answers",
};

int ShowLock(const Settings& settings, const std::string& name) {
  Cluster cluster(settings);
  const auto answer = AskAboutLock(cluster, name);
  if (!answer.view) return answer.exit_code;
  const SeenLeases leases = PeekAtLeases(cluster, answer.view->holds);
  if (settings.format == OutputFormat::kJson) {
    PrintJson(WithStaleness(cluster, LockToJson(name, *answer.view, answer.log_time, leases)));
  } else {
    std::fputs(Headline(name, *answer.view, answer.log_time, leases).c_str(), stdout);
    std::fputs(HeadlineOrigins(*answer.view).c_str(), stdout);
  }
  return 0;
}

}  // namespace

Command GetCommand() {
  Command command(kGetHelp);
  const auto name = std::make_shared<std::string>();
  command.AddOperand("NAME", "The lock", LockNameInto(*name));
  DoesRead(command, [name](const Settings& settings) { return ShowLock(settings, *name); });
  return command;
}

}  // namespace lockservice
