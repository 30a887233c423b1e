// A cluster, and lines for bash as a user types them. They run in the test's directory.
#pragma once

#include <fnmatch.h>

#include "tests/lockservice/process_cluster.h"

namespace process {

class ShellTest : public ClusterTest {
 protected:
  [[nodiscard]] std::size_t NodeCount() const override { return 1; }

  std::unique_ptr<Process> Spawn(const std::string& command) {
    return StartLine("exec " + command);
  }

  // `lockctl WORDS -- CMD`, once CMD runs. CMD prints its token, and ends on a signal.
  std::unique_ptr<Process> Holding(const std::string& words) {
    auto holder = Spawn("lockctl " + words + " -c 'echo $LOCK_TOKEN; exec sleep 600'");
    EXPECT_TRUE(holder->AwaitOut("\n")) << holder->Err();
    return holder;
  }

  // The line ends with this code, and its output and errors contain `pattern`, in which * is any
  // text.
  void Expect(const std::string& line, int exit_code, const std::string& pattern = "") {
    SCOPED_TRACE(line);
    ExpectEnd(*StartLine(line), exit_code, pattern);
  }
  static void ExpectEnd(Process& process, int exit_code, const std::string& pattern = "") {
    const int ended = process.ExitCode();
    const std::string said = process.Out() + process.Err();
    EXPECT_EQ(ended, exit_code) << said;
    EXPECT_EQ(fnmatch(('*' + pattern + '*').c_str(), said.c_str(), FNM_NOESCAPE), 0)
        << "no " << pattern << " in:\n"
        << said;
  }
  void Await(const std::string& line) {
    EXPECT_TRUE(Eventually([&] { return StartLine(line)->ExitCode() == 0; })) << line;
  }

 private:
  std::unique_ptr<Process> StartLine(const std::string& line) {
    return Start("/bin/bash",
                 {"-ec", "cd \"$1\"; PATH=${2%/*}:$PATH; " + line, "bash", dir(), LOCKCTL_PATH},
                 {{"LOCK_ENDPOINTS", endpoints()}});
  }
};

}  // namespace process
