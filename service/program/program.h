// What our programs do first of all.
#pragma once

#include <cstddef>
#include <functional>

#include "service/program/error_lines.h"

namespace paxos::cli {

// From now on a broken invariant (PAXOS_CHECK) prints its line, with the program's name in front,
// and ends the process with kBug, after `at_bug`: it must not say another word. An exception that
// nobody catches calls `at_bug` too, is named, and aborts the process. It calls OpenStandardFiles.
void BeginProgram(const char* name, void (*at_bug)() = nullptr);

// The exit code of `main`; of a program that the system gives no file descriptor, thread or the
// like, kSystem, with its line.
int ExitCodeOfMain(const std::function<int()>& main);

// As many open files as the system allows, and how many that are. For a server: when they run out,
// its log fails.
std::size_t RaiseFileLimit();

}  // namespace paxos::cli
