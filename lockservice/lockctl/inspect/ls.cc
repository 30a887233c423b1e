// ls: the locks that are held.
#include <cstdio>
#include <memory>

#include "lockservice/lockctl/command.h"
#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/inspect/query.h"

namespace lockservice {
namespace {

constexpr CommandHelp kLsHelp = {
    .name = "ls",
    .summary = "The locks that are held",
    .usage = "[PREFIX]",
    .text =
        "Lists the locks that are held, in order of their names. Of several holders it shows the "
        "oldest;\n`lockctl why` shows all.",
    .examples =
        "lockctl ls jobs/\n"
        "lockctl -o json ls | jq -r '.[] | select(.waiting > 0) | .name'",
    .exit_codes = "0 answered; 64 usage; 69 no server answers",
};

std::vector<std::string> Row(const LockView& lock, paxos::LogTime now) {
  const Holder holder = lock.holder.value_or(Holder{});
  return {Printable(lock.name),         ShortText(holder.session),
          ShortText(holder.token),      HumanDuration(now - holder.since),
          std::to_string(lock.waiting), Printable(holder.note)};
}

int ListAllLocks(const Settings& settings, const std::string& prefix) {
  Cluster cluster(settings);
  std::vector<std::vector<std::string>> rows = {
      {"NAME", "SESSION", "TOKEN", "HELD", "WAITING", "NOTE"}};
  boost::json::array locks;
  ListLocks list{prefix};
  for (bool more = true; more;) {
    const auto answer = Ask<LockViews>(cluster, list);
    if (!answer.view) return answer.exit_code;
    for (const LockView& lock : answer.view->locks) {
      rows.push_back(Row(lock, answer.log_time));
      locks.push_back(WithStaleness(cluster, ToJson(lock, answer.log_time)));
      list.after = lock.name;
    }
    more = answer.view->more && !answer.view->locks.empty();
  }
  if (settings.format == OutputFormat::kJson)
    PrintJson(locks);
  else
    std::fputs(Table(rows).c_str(), stdout);
  return 0;
}

}  // namespace

Command ListCommand() {
  Command command(kLsHelp);
  const auto prefix = std::make_shared<std::string>();
  command.AddOptionalOperand("PREFIX", "Only those whose names begin so", TextInto(*prefix));
  DoesRead(command, [prefix](const Settings& settings) { return ListAllLocks(settings, *prefix); });
  return command;
}

}  // namespace lockservice
