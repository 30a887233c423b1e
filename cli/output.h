// What a command prints for people, and how it ends.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/text.h"
#include "service/program/exit_code.h"

namespace paxos::cli {

// Columns as wide as their widest cell.
std::string Table(const std::vector<std::vector<std::string>>& rows);

// "1 hold", "2 holds".
std::string Counted(std::uint64_t count, const std::string& noun);
// "lockctl: text" on stderr, on one line and without control characters.
void Say(const std::string& text);
// Says `text`; `code` as a number.
int Fail(ExitCode code, const std::string& text);

// Returns the exit code 0.
int PrintText(const std::string& text);
// Closes stdout, and returns the exit code of the process.
int AfterWriting(int exit_code);

}  // namespace paxos::cli
