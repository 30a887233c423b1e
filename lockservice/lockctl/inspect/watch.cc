// watch: every change of some names, once and in order (S13).
#include <memory>

#include "lockservice/client/recipes/watch_io.h"
#include "lockservice/lockctl/inspect/events.h"
#include "lockservice/lockctl/recipes/blocking.h"

namespace lockservice {
namespace {

constexpr CommandHelp kWatchHelp = {
    .name = "watch",
    .summary = "Print each change of locks and values",
    .usage = "[OPTION...] [PREFIX]",
    .text =
        R"(Prints a line or a JSON object for each event, once and in order, also while servers fail. It
begins with the event's position, behind which --from goes on. If the servers have forgotten
events, it prints `compacted` and the present state in their place: `held` for each lock, with its
oldest holder, and `value` for each value.)",
    .examples = R"(lockctl watch jobs/
lockctl watch --exact --from $version --count 1 config      until it changes
lockctl -o json watch --state services/)",
    .exit_codes =
        R"(0 after --count events; 64 usage; 69 no server answers at first; 74 output not written;
75 try later; 128 + signal)",
};

struct WatchFlags {
  WatchOptions watch{.is_prefix = true};
  bool begins_with_state = false;
  std::uint64_t count = UINT64_MAX;
};

void PrintWatchedState(const Settings& settings, const WatchedState& state, const char* title) {
  const std::string position = PositionText(EndOf(state.index));
  const auto print = [&](const std::string& change, boost::json::object object,
                         const std::string& rest) {
    object["position"] = position;
    object["change"] = change;
    PrintOutcome(settings, object, position + ' ' + change + rest);
  };
  print(title, {}, "");
  for (const auto& [name, holder, waiting] : state.locks) {
    boost::json::object object = HolderToJson(holder, holder->since).as_object();
    object.erase("held_ms");
    AddText(object, "name", name);
    print("held", object,
          ' ' + Printable(name) + " session " + ShortText(holder->session) + ", token " +
              ShortText(holder->token) + ", note: " + Printable(holder->note));
  }
  for (const ValueView& value : state.values) {
    print("value", ValueToJson(value),
          ' ' + Printable(value.name) + " version " + std::to_string(value.version.value()) +
              ", value: " + Printable(value.bytes));
  }
}

// A compaction counts as an event, since it may stand for the one that a script waits for.
std::uint64_t PrintUpdate(const Settings& settings, WatchUpdate update, std::uint64_t at_most) {
  if (update.compacted)
    Say("the servers have forgotten events that were not shown, or are of a new cluster; the "
        "present state follows");
  if (update.state)
    PrintWatchedState(settings, *update.state, update.compacted ? "compacted" : "state");
  if (update.events.size() > at_most) update.events.resize(at_most);
  for (const Event& event : update.events) {
    PrintOutcome(settings, EventToJson(event),
                 PositionText(event.position) + ' ' + Name(event.change) + ' ' +
                     Printable(event.name) + ' ' + EventDetails(event));
  }
  return update.compacted ? 1 : update.events.size();
}

// It asks for events, since that waits until the servers keep some.
paxos::Result<Watch> BeginWatch(Observer& observer, WatchFlags flags) {
  const auto now = observer.ReadIndexed(
      ReadEvents{.is_prefix = true, .after = EndOf(paxos::CommandIndex(UINT64_MAX))});
  if (!now.has_value()) return now.error();
  std::optional<EventPosition>& after = flags.watch.after;
  if (after && after->index > now->index)
    return BadWord("--from: this cluster is only at position " + PositionText(EndOf(now->index)));
  if (!after && !flags.begins_with_state) {
    after = EndOf(now->index);
    Say("watching from position " + PositionText(*after));
  }
  return Watch(observer, flags.watch);
}

int WatchNames(const Settings& settings, const WatchFlags& flags) {
  if (flags.begins_with_state && flags.watch.after)
    return Fail(ExitCode::kUsage, "watch: say --state or --from, not both");
  const auto observer = Observer::Open(SessionOptionsFor(settings));
  if (!observer.has_value()) return FailWith(settings, observer.error());
  std::optional<Watch> watch;
  return Follow(settings, flags.count, [&](std::uint64_t at_most) -> paxos::Result<std::uint64_t> {
    if (!watch) {
      const auto begun = BeginWatch(**observer, flags);
      if (!begun.has_value()) return begun.error();
      watch.emplace(*begun);
      return 0U;
    }
    auto update = watch->Next();
    if (!update.has_value()) return update.error();
    return PrintUpdate(settings, std::move(*update), at_most);
  });
}

}  // namespace

Command WatchCommand() {
  Command command(kWatchHelp);
  const auto flags = std::make_shared<WatchFlags>();
  command.AddOptionalOperand("PREFIX", "Only the names that begin so", TextInto(flags->watch.name));
  Options& options = command.options();
  options.AddFlag("--exact", "PREFIX is the whole name",
                  [flags] { flags->watch.is_prefix = false; });
  options.Add("--from", "Begin behind this position or version (default: the present)",
              PositionInto(flags->watch.after));
  options.AddFlag("--state", "Print the present state first",
                  [flags] { flags->begins_with_state = true; });
  options.Add("--count", "End after so many events; `compacted` counts as one",
              NumberInto(flags->count));
  command.Does([flags](const Settings& settings) { return WatchNames(settings, *flags); });
  return command;
}

}  // namespace lockservice
