// history: what has happened to a lock or a value.
#include <cstdio>
#include <memory>

#include "lockservice/lockctl/inspect/events.h"

namespace lockservice {
namespace {

constexpr CommandHelp kHistoryHelp = {
    .name = "history",
    .summary = "What has happened to a lock or a value",
    .usage = "[OPTION...] NAME",
    .text =
        R"(Lists grants, releases, expiries, breaks and writes, the newest last. The servers keep the newest
1,000,000 events or 64 MiB, of all names together.)",
    .examples = "lockctl history jobs/nightly\nlockctl history --prefix --last 20 jobs/",
    .exit_codes = "0 answered; 64 usage; 69 no server answers; 75 try later",
};

struct HistoryFlags {
  ReadEvents read{};
  std::uint64_t last = UINT64_MAX;
};

void PrintPastAsJson(const Cluster& cluster, const PastEvents& past, paxos::LogTime now) {
  boost::json::array events;
  for (const Event& event : past.events) {
    boost::json::object object = EventToJson(event);
    object["ago_ms"] = WholeMs(now - event.time);
    events.push_back(WithStaleness(cluster, std::move(object)));
  }
  PrintJson(events);
}

void PrintPastAsTable(const PastEvents& past, paxos::LogTime now) {
  std::vector<std::vector<std::string>> rows = {{"POSITION", "AGO", "CHANGE", "NAME", "DETAILS"}};
  for (const Event& event : past.events) {
    rows.push_back({PositionText(event.position), HumanDuration(now - event.time),
                    Name(event.change), Printable(event.name), EventDetails(event)});
  }
  std::fputs(Table(rows).c_str(), stdout);
}

int ShowHistory(const Settings& settings, const HistoryFlags& flags) {
  Cluster cluster(settings);
  const auto past = AskForPast(cluster, flags.read, flags.last, [](const Event&) { return true; });
  if (!past.view) return past.exit_code;
  if (past.view->is_cut && past.view->events.size() < flags.last)
    Say("there may have been earlier events, which the servers do not keep");
  if (settings.format == OutputFormat::kJson)
    PrintPastAsJson(cluster, *past.view, past.log_time);
  else
    PrintPastAsTable(*past.view, past.log_time);
  return 0;
}

}  // namespace

Command HistoryCommand() {
  Command command(kHistoryHelp);
  const auto flags = std::make_shared<HistoryFlags>();
  command.AddOperand("NAME", "The lock or value", LockNameInto(flags->read.name));
  command.options().AddFlag("--prefix", "All names that begin with NAME",
                            [flags] { flags->read.is_prefix = true; });
  command.options().Add("--last", "Only so many events (default: all)", NumberInto(flags->last));
  DoesRead(command, [flags](const Settings& settings) { return ShowHistory(settings, *flags); });
  return command;
}

}  // namespace lockservice
