// queue: who holds a lock and who waits for it.
#include <cstdio>
#include <memory>
#include <set>

#include "lockservice/lockctl/command.h"
#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/inspect/ancestors.h"

namespace lockservice {
namespace {

constexpr CommandHelp kQueueHelp = {
    .name = "queue",
    .summary = "Who holds a lock and who waits for it",
    .usage = "NAME",
    .text =
        "Lists those who wait for a lock, the next one first. A request with --tree may still wait "
        "at an\n"
        "ancestor of NAME, so the queue of each ancestor that has such a waiter follows.",
    .examples = "lockctl queue jobs/nightly",
    .exit_codes = "0 answered, whether the lock is held or free; 64 usage; 69 no server answers",
};

// GetQueue lists four times as many waiters as DescribeLock, but not their modes.
int AddLaterWaiters(Cluster& cluster, const std::string& name, LockDetail& lock) {
  constexpr auto kUnknownMode = static_cast<Mode>(UINT8_MAX);
  if (lock.waiters.size() == lock.waiting) return 0;
  const auto queue = Ask<QueueView>(cluster, GetQueue{name});
  if (!queue.view) return queue.exit_code;
  std::set<std::pair<paxos::SessionId, OwnerId>> listed;
  for (const WaitView& each : lock.waiters) listed.emplace(each.session, each.owner);
  for (const Waiter& each : queue.view->waiters) {
    if (lock.waiters.size() == lock.waiting || listed.contains({each.session, each.owner}))
      continue;
    lock.waiters.push_back({.session = each.session,
                            .owner = each.owner,
                            .mode = kUnknownMode,
                            .since = each.since,
                            .note = each.note});
  }
  return 0;
}

int ShowQueue(const Settings& settings, const std::string& name) {
  Cluster cluster(settings);
  auto [lock, now, exit_code] = AskAboutLock(cluster, name);
  if (lock) exit_code = AddLaterWaiters(cluster, name, *lock);
  if (!lock || exit_code != 0) return exit_code;
  auto ancestors = AskAboutAncestors(cluster, name);
  if (!ancestors.view) return ancestors.exit_code;
  std::erase_if(*ancestors.view, [](const Ancestor& each) { return !HasTreeWaiter(each); });
  if (settings.format == OutputFormat::kJson) {
    boost::json::object object = LockToJson(name, *lock, now);
    object["waiters"] = WaitersToJson(*lock, now);
    object["ancestors"] = AncestorsToJson(*ancestors.view);
    PrintJson(WithStaleness(cluster, std::move(object)));
  } else {
    std::fputs((Headline(name, *lock, now) + QueueTable(*lock, now) + OriginLines(*lock) +
                AncestorsInWords(*ancestors.view))
                   .c_str(),
               stdout);
  }
  return 0;
}

}  // namespace

Command QueueCommand() {
  Command command(kQueueHelp);
  const auto name = std::make_shared<std::string>();
  command.AddOperand("NAME", "The lock", LockNameInto(*name));
  DoesRead(command, [name](const Settings& settings) { return ShowQueue(settings, *name); });
  return command;
}

}  // namespace lockservice
