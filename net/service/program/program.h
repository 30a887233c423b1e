// What our programs do first of all.
#pragma once

#include <cstddef>
#include <functional>

#include "net/service/program/line_writer.h"

namespace paxos::cli {

// Where the process says on stderr what people should know, after BeginProgram. Nothing that it
// does waits for whoever reads that. At its end it waits for a second, if need be.
LineWriter& ErrorLines();

// From now on a broken invariant (PAXOS_CHECK) prints its line, with the program's name in front,
// and ends the process with kBug, after `at_bug`: it must not say another word. An exception that
// nobody catches calls `at_bug` too, is named, and aborts the process. Standard files that
// whoever started the program has closed are open: what is opened next must not become the place
// where errors go.
void BeginProgram(const char* name, void (*at_bug)() = nullptr);

// As it was given to BeginProgram.
std::string ProgramName();

// The exit code of `main`; of a program that the system gives no file descriptor, thread or the
// like, kSystem, with its line.
int ExitCodeOfMain(const std::function<int()>& main);

// As many open files as the system allows, and how many that are. For a server: when they run out,
// its log fails.
std::size_t RaiseFileLimit();

}  // namespace paxos::cli
