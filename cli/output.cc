#include "cli/output.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>

#include "service/program/program.h"

namespace paxos::cli {
namespace {

// Character cells, near enough: continuation bytes take none.
std::size_t Width(const std::string& text) {
  return static_cast<std::size_t>(std::ranges::count_if(
      text, [](char c) { return (static_cast<unsigned char>(c) & 0xc0) != 0x80; }));
}

}  // namespace

std::string Table(const std::vector<std::vector<std::string>>& rows) {
  std::vector<std::size_t> widths;
  for (const auto& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], Width(row[i]));
  }
  std::string out;
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) {
      out += row[i];
      const bool is_last = i + 1 == row.size();
      if (!is_last) out += std::string(widths[i] - Width(row[i]) + 2, ' ');
    }
    out += '\n';
  }
  return out;
}

std::string Counted(std::uint64_t count, const std::string& noun) {
  return std::to_string(count) + ' ' + noun + (count == 1 ? "" : "s");
}

void Say(const std::string& text) {
  ErrorLines().Write(ProgramName() + ": " + WithoutControls(text));
}

int Fail(ExitCode code, const std::string& text) {
  Say(text);
  return static_cast<int>(code);
}

int PrintText(const std::string& text) {
  std::fputs(text.c_str(), stdout);
  return 0;
}

// What could not be written was not said: the disk is full, or the reader has left.
int AfterWriting(int exit_code) {
  const bool was_lost = std::ferror(stdout) != 0;
  errno = 0;
  if (std::fflush(stdout) == 0 && close(STDOUT_FILENO) == 0 && !was_lost) return exit_code;
  constexpr int kLost = static_cast<int>(ExitCode::kDisk);
  if (exit_code == kLost) return exit_code;  // and why has been said
  Say("the output could not be written" +
      (errno == 0 ? "" : std::string(": ") + std::strerror(errno)));
  return exit_code == 0 ? kLost : exit_code;
}

}  // namespace paxos::cli
