// latch: scripts wait until others have done N things.
#include <memory>

#include "lockservice/client/recipes/latch_io.h"
#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/recipes/blocking.h"

namespace lockservice {
namespace {

constexpr CommandHelp kLatchHelp = {
    .name = "latch",
    .summary = "Count finished steps, or wait until there are N",
    .usage = "down|wait|get|reset NAME [N]",
    .text =
        R"(A latch opens after N times `down`, and stays open until `reset`. `wait` ends when it is open, and
`get` says how many steps are left. Nobody has to create it: it is the value NAME, which counts the
steps made so far. `reset` deletes that value, and refuses one that `down` has not made. A latch that
a client before release 0.3 has counted down is reset only with N, and if it has at most N steps.)",
    .examples = R"(./load-shard && lockctl latch down loaded 8
lockctl latch wait -w 1h loaded 8 && ./build-index)",
    .exit_codes =
        "0 done; 1 not open within -w; 64 usage; 69 no server answers; 75 try later; 128 + signal",
};

struct LatchFlags {
  std::string action{};
  std::string name{};
  std::uint32_t count = 0;
  WaitFlags wait{};
};

// How many steps are left afterwards.
paxos::Result<std::uint32_t> ActOnLatch(Latch& latch, const std::string& action,
                                        const WaitOptions& wait) {
  if (action == "down") return latch.CountDown();
  if (action == "get") return latch.Remaining();
  const paxos::Status status = action == "wait" ? latch.Wait(wait) : latch.Reset();
  if (!status.ok()) return status;
  return 0U;
}

int UseLatch(const Settings& settings, const LatchFlags& flags) {
  if (flags.count == 0 && flags.action != "reset")
    return Fail(ExitCode::kUsage,
                "latch: N is missing; say lockctl latch " + flags.action + " NAME N");
  return InSession(settings, flags.wait, [&](Session& session, const WaitOptions& wait) {
    Latch latch(session, flags.name, flags.count);
    const auto left = [&] {
      const TimeLimit limit(settings, wait.timeout,
                            Printable(flags.name) + (flags.action == "wait" || flags.action == "get"
                                                         ? ""
                                                         : " may or may not have been changed"));
      return ActOnLatch(latch, flags.action, wait);
    }();
    if (!left.has_value()) return FailWith(settings, left.error());
    boost::json::object object;
    AddText(object, "name", flags.name);
    if (flags.action == "reset")
      return PrintOutcome(settings, object, Printable(flags.name) + " reset");
    object["remaining"] = *left;
    return PrintOutcome(
        settings, object,
        Printable(flags.name) + ": " + (*left == 0 ? "open" : Counted(*left, "step") + " left"));
  });
}

}  // namespace

Command LatchCommand() {
  Command command(kLatchHelp);
  const auto flags = std::make_shared<LatchFlags>();
  command.AddOperand("ACTION", "down, wait, get or reset",
                     ChoiceInto(flags->action, {"down", "wait", "get", "reset"}));
  command.AddOperand("NAME", "The latch", LockNameInto(flags->name));
  command.AddOptionalOperand("N", "How many steps open it; reset needs none",
                             CountInto(flags->count, UINT32_MAX));
  AddWaitWords(command.options(), flags->wait);
  command.Does([flags](const Settings& settings) { return UseLatch(settings, *flags); });
  return command;
}

}  // namespace lockservice
