#include "service/program/error_lines.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "paxos/base/forks.h"

namespace paxos::cli {
namespace {

// Whoever reads at all has read the last lines by then.
constexpr std::chrono::milliseconds kLastWordsMax{1000};

const char* program_name = "quorate";

paxos::detail::PerProcess<LineWriter> error_lines;

// It runs after the destructors of the program's globals, which may log.
[[gnu::destructor]] void FlushAtExit() { FlushErrorLines(); }

}  // namespace

LineWriter& ErrorLines() { return error_lines.Provide(STDERR_FILENO, program_name); }

void WriteLogLine(std::string line) {
  std::ranges::replace_if(
      line, [](unsigned char c) { return c < ' '; }, ' ');
  ErrorLines().Write(std::move(line));
}

void FlushErrorLines() {
  if (LineWriter* const lines = error_lines.Find()) lines->Flush(kLastWordsMax);
}

void SetProgramName(const char* name) { program_name = name; }

std::string ProgramName() { return program_name; }

// A new descriptor gets the lowest free number.
void OpenStandardFiles() {
  for (const int standard : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (fcntl(standard, F_GETFD) >= 0) continue;
    const int fd = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (fd > STDERR_FILENO) close(fd);  // another thread was quicker
  }
}

}  // namespace paxos::cli
