// queue: who holds a lock and who waits for it.
#include <algorithm>
#include <cstdio>
#include <memory>

#include "lockservice/lockctl/command.h"
#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/query.h"

namespace lockservice {
namespace {

constexpr CommandHelp kQueueHelp = {
    .name = "queue",
    .summary = "Who holds a lock and who waits for it",
    .usage = "NAME",
    .text = "Lists those who wait for a lock, the next one first.",
    .examples = "lockctl queue jobs/nightly",
    .exit_codes = "0 answered, whether the lock is held or free; 64 usage; 69 no server answers",
};

boost::json::object ToJson(const Waiter& waiter, paxos::LogTime now) {
  const auto waited = std::chrono::duration_cast<std::chrono::milliseconds>(now - waiter.since);
  boost::json::object object;
  AddId(object, "session", waiter.session.value());
  AddId(object, "owner", waiter.owner.value());
  object["waiting_ms"] = std::max<std::int64_t>(waited.count(), 0);
  AddText(object, "note", waiter.note);
  return object;
}

void PrintAsJson(const std::string& name, const QueueView& queue, paxos::LogTime now) {
  boost::json::array waiters;
  for (const Waiter& waiter : queue.waiters) waiters.push_back(ToJson(waiter, now));
  boost::json::object object;
  AddText(object, "name", name);
  object["holder"] = HolderToJson(queue.holder, now);
  object["waiting"] = queue.waiting;
  object["waiters"] = std::move(waiters);
  PrintJson(object);
}

void PrintForPeople(const std::string& name, const QueueView& queue, paxos::LogTime now) {
  std::printf("%s: %s; %s waiting\n", Printable(name).c_str(),
              HumanHolder(queue.holder, now).c_str(), std::to_string(queue.waiting).c_str());
  std::vector<std::vector<std::string>> rows = {{"PLACE", "SESSION", "WAITING", "NOTE"}};
  for (const Waiter& waiter : queue.waiters) {
    rows.push_back({std::to_string(rows.size()), ShortText(waiter.session),
                    HumanDuration(now - waiter.since), Printable(waiter.note)});
  }
  if (rows.size() > 1) std::fputs(Table(rows).c_str(), stdout);
}

int ShowQueue(const Settings& settings, const std::string& name) {
  Cluster cluster(settings);
  const auto answer = Ask<QueueView>(cluster, GetQueue{name});
  if (!answer.view) return answer.exit_code;
  const auto print = settings.format == OutputFormat::kJson ? PrintAsJson : PrintForPeople;
  print(name, *answer.view, answer.log_time);
  return 0;
}

}  // namespace

Command QueueCommand() {
  Command command(kQueueHelp);
  const auto name = std::make_shared<std::string>();
  command.AddOperand("NAME", "The lock", LockNameInto(*name));
  command.Does([name](const Settings& settings) { return ShowQueue(settings, *name); });
  return command;
}

}  // namespace lockservice
