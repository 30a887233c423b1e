// sem: a command under a semaphore, which is a lock with permits.
#include <memory>

#include "lockservice/lockctl/taking/lock_options.h"

namespace lockservice {
namespace {

constexpr CommandHelp kSemHelp = {
    .name = "sem",
    .summary = "Run a command, at most N of them at a time",
    .usage = "[OPTION...] NAME N -- CMD...",
    .text =
        R"(A short form of `lockctl run --permits 1/N NAME`; for --also, --tree or --durable, use the long one.
CMD finds its place, from 0 to N-1, in LOCK_PLACES. The permit of a machine that dies comes back
after --ttl. All who hold or wait must say the same N.)",
    .examples = R"(lockctl sem encoders 5 -- ./encode film.mov
lockctl sem gpus 2/8 -c 'CUDA_VISIBLE_DEVICES=$LOCK_PLACES ./train')",
    .exit_codes = "Those of lockctl run; 64 also if others use another N",
};

}  // namespace

Command SemCommand() {
  Command command(kSemHelp);
  const auto flags = std::make_shared<RunFlags>();
  AddLockWords(command, flags->acquire);
  command.AddOperand("N", "How many permits there are; K/N takes K of them",
                     PermitsInto(flags->acquire.kind));
  AddRunWords(command, *flags);
  command.Does([flags](const Settings& settings) { return CheckAndRun(settings, *flags); });
  return command;
}

}  // namespace lockservice
