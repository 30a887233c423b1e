// The processes of this machine, as the kernel tells of them in proc(5).
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>

namespace lockservice {

struct Process {
  pid_t parent = 0;
  pid_t group = 0;
  pid_t session = 0;
  std::uint64_t began = 0;  // in ticks since the machine did: tells it from others of its number
};
using Processes = std::map<pid_t, Process>;

// All that have not ended. None: /proc cannot be read now. Where there is no /proc, or only that of
// another pid namespace, nobody is found. Takes 10 ms per thousand processes, and
// far longer on a busy machine, so it calls `meanwhile` before it reads each.
std::optional<Processes> AllProcesses(const std::function<void()>& meanwhile = {});

// This process's children.
std::set<pid_t> Children();

// To `pid`, if that is `process` still. False: not permitted.
bool SendSignal(pid_t pid, const Process& process, int signal);

}  // namespace lockservice
