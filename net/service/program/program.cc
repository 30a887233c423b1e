#include "net/service/program/program.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cstdlib>
#include <exception>
#include <stdexcept>
#include <string>

#include "net/service/program/exit_code.h"
#include "paxos/check.h"

namespace paxos::cli {
namespace {

const char* program_name = "";
void (*last_deed)() = nullptr;
std::atomic<LineWriter*> error_lines = nullptr;   // once something was said
std::terminate_handler name_exception = nullptr;  // the system's: it needs no memory

// For last words: whoever reads at all has read them by then.
constexpr std::chrono::milliseconds kLastWordsMax{1000};

// For this program alone: what it executes finds them closed, as it did.
void OpenStandardFiles() {
  int fd = 0;
  while (fd >= 0 && fd <= STDERR_FILENO) fd = open("/dev/null", O_RDWR | O_CLOEXEC);
  if (fd >= 0) close(fd);
}

// The system's handler would wait for whoever reads standard error.
[[noreturn]] void OnTerminate() {
  if (LineWriter* const lines = error_lines) lines->Flush(kLastWordsMax);
  if (last_deed != nullptr) last_deed();
  pollfd errors{STDERR_FILENO, POLLOUT, 0};
  if (poll(&errors, 1, 0) == 1) name_exception();
  std::abort();
}

}  // namespace

// Never destroyed: other threads may have something to say until the end.
LineWriter& ErrorLines() {
  static LineWriter* const lines = error_lines = new LineWriter(STDERR_FILENO, program_name);
  return *lines;
}

void BeginProgram(const char* name, void (*at_bug)()) {
  OpenStandardFiles();
  program_name = name;
  last_deed = at_bug;
  name_exception = std::set_terminate(OnTerminate);
  std::atexit([] { ErrorLines().Flush(kLastWordsMax); });
  SetCheckFailureHandler([](const CheckFailure& failure) {
    ErrorLines().Write(std::string(program_name) + ": " + failure.ToString());
    ErrorLines().Flush(kLastWordsMax);
    if (last_deed != nullptr) last_deed();
    _exit(static_cast<int>(ExitCode::kBug));
  });
}

std::string ProgramName() { return program_name; }

int ExitCodeOfMain(const std::function<int()>& main) {
  try {
    return main();
  } catch (const std::runtime_error& error) {  // the library's system_error or Boost's
    ErrorLines().Write(std::string(program_name) + ": " + error.what());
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
