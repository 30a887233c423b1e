#include "service/program/program.h"

#include <poll.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cstdlib>
#include <exception>
#include <stdexcept>
#include <string>

#include "paxos/check.h"
#include "service/program/exit_code.h"

namespace paxos::cli {
namespace {

void (*last_deed)() = nullptr;
std::terminate_handler name_exception = nullptr;  // the system's: it needs no memory

// The system's handler would wait for whoever reads standard error.
[[noreturn]] void OnTerminate() {
  FlushErrorLines();
  if (last_deed != nullptr) last_deed();
  pollfd errors{STDERR_FILENO, POLLOUT, 0};
  if (poll(&errors, 1, 0) == 1) name_exception();
  std::abort();
}

}  // namespace

void BeginProgram(const char* name, void (*at_bug)()) {
  OpenStandardFiles();
  SetProgramName(name);
  last_deed = at_bug;
  name_exception = std::set_terminate(OnTerminate);
  SetCheckFailureHandler([](const CheckFailure& failure) {
    ErrorLines().Write(ProgramName() + ": " + failure.ToString());
    FlushErrorLines();
    if (last_deed != nullptr) last_deed();
    _exit(static_cast<int>(ExitCode::kBug));
  });
}

int ExitCodeOfMain(const std::function<int()>& main) {
  try {
    return main();
  } catch (const std::runtime_error& error) {  // the library's system_error or Boost's
    ErrorLines().Write(ProgramName() + ": " + error.what());
    return static_cast<int>(ExitCode::kSystem);
  }
}

std::size_t RaiseFileLimit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return 0;
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);
  return limit.rlim_cur;
}

}  // namespace paxos::cli
