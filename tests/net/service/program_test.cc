// How a program ends whose last words nobody reads.
#include "service/program/program.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <stdexcept>
#include <string>

#include "paxos/check.h"

namespace paxos::cli::program_test {
namespace {

constexpr int kBug = 70;
constexpr int kSystem = 71;

class ProgramDeathTest : public ::testing::Test {
 protected:
  ProgramDeathTest() { GTEST_FLAG_SET(death_test_style, "threadsafe"); }

  // From here on nobody takes what this process says.
  static void FillStandardError() {
    int ends[2];
    if (pipe(ends) != 0) _exit(1);
    fcntl(ends[1], F_SETFL, O_NONBLOCK);
    while (write(ends[1], ".", 1) > 0) {
    }
    fcntl(ends[1], F_SETFL, 0);
    dup2(ends[1], STDERR_FILENO);
  }
  static void BreakAnInvariant() {
    BeginProgram("test");
    PAXOS_CHECK("T9", STDERR_FILENO == 0);
  }
  static void RunOutOfThreads() {
    BeginProgram("test");
    std::exit(ExitCodeOfMain([]() -> int { throw std::runtime_error("no threads"); }));
  }
};

TEST_F(ProgramDeathTest, ABrokenInvariantIsTold) {
  EXPECT_EXIT(BreakAnInvariant(), ::testing::ExitedWithCode(kBug), "test: .*check .T9. failed");
}

TEST_F(ProgramDeathTest, ABrokenInvariantEndsAProcessWhoseErrorsNobodyReads) {
  EXPECT_EXIT(
      {
        FillStandardError();
        BreakAnInvariant();
      },
      ::testing::ExitedWithCode(kBug), "");
}

TEST_F(ProgramDeathTest, WhatTheSystemRefusesIsToldOrNot) {
  EXPECT_EXIT(RunOutOfThreads(), ::testing::ExitedWithCode(kSystem), "test: no threads");
  EXPECT_EXIT(
      {
        FillStandardError();
        RunOutOfThreads();
      },
      ::testing::ExitedWithCode(kSystem), "");
}

}  // namespace
}  // namespace paxos::cli::program_test
