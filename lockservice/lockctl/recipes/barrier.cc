// barrier: N scripts go on together.
#include <memory>

#include "lockservice/client/recipes/barrier_io.h"
#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/recipes/blocking.h"

namespace lockservice {
namespace {

constexpr CommandHelp kBarrierHelp = {
    .name = "barrier",
    .summary = "Wait until N have arrived",
    .usage = "[OPTION...] NAME N",
    .text =
        R"(Ends when N parties wait at NAME, and prints the number of their round. The next N make another
round. A party that gives up is not counted; one that is killed counts until its --ttl is over.
`lockctl value ls NAME/party/` shows who is there.)",
    .examples = "./download && lockctl barrier -w 10m downloaded 3 && ./switch-over",
    .exit_codes =
        R"(0 all have arrived; 1 not within -w; 64 usage, or others wait for another N; 69 no server answers;
75 try later; 128 + signal)",
};

struct BarrierFlags {
  std::string name{};
  std::uint32_t parties = 0;
  WaitFlags wait{};
};

int WaitAtBarrier(const Settings& settings, const BarrierFlags& flags) {
  return InSession(settings, flags.wait, [&](Session& session, const WaitOptions& wait) {
    const auto round = [&] {
      const TimeLimit limit(settings, wait.timeout,
                            Printable(flags.name) +
                                " is not passed, but this party may count until its --ttl is over");
      return Barrier(session, flags.name, flags.parties).Wait(wait);
    }();
    if (!round.has_value()) return FailWith(settings, round.error());
    boost::json::object object;
    AddText(object, "name", flags.name);
    AddId(object, "round", round->value());
    return PrintOutcome(
        settings, object,
        Printable(flags.name) + " passed in round " + std::to_string(round->value()));
  });
}

}  // namespace

Command BarrierCommand() {
  Command command(kBarrierHelp);
  const auto flags = std::make_shared<BarrierFlags>();
  command.AddOperand("NAME", "The barrier", LockNameInto(flags->name));
  command.AddOperand("N", "How many parties there are: 1 to " + std::to_string(kPartiesMax),
                     CountInto(flags->parties, kPartiesMax));
  AddWaitWords(command.options(), flags->wait);
  command.Does([flags](const Settings& settings) { return WaitAtBarrier(settings, *flags); });
  return command;
}

}  // namespace lockservice
