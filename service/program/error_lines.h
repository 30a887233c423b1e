// Standard error, for our programs and for the library's default log. Writing there never waits for
// the reader, and raises no signal when the reader has gone.
#pragma once

#include <string>

#include "service/program/line_writer.h"

namespace paxos::cli {

// The one writer of the process. A forked child gets another.
LineWriter& ErrorLines();
// Writes a line that may have the words of strangers, which must make no lines of their own.
void WriteLogLine(std::string line);
// Waits up to a second for the lines so far. The process does so by itself when it exits.
void FlushErrorLines();

// Before the first line. `name` is a literal.
void SetProgramName(const char* name);
std::string ProgramName();

// Opens those of the standard files that are closed, so that no socket or file of ours becomes the
// place where the program prints. Programs that this one executes still find them closed.
void OpenStandardFiles();

}  // namespace paxos::cli
