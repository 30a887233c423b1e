// verify: do all servers have the same state?
#include "service/tools/verify.h"

#include <cstdio>

#include "lockservice/lockctl/backup/download.h"
#include "lockservice/lockctl/command.h"
#include "lockservice/lockctl/format.h"

namespace lockservice {
namespace {

constexpr CommandHelp kVerifyHelp = {
    .name = "verify",
    .summary = "Check that all servers have the same state",
    .usage = "",
    .text =
        R"(All servers save a snapshot at the same slot of the log, and compare the checksums. They serve on
meanwhile. A server that differs is named here, in the servers' logs, and in their metrics until the
next comparison. It is not stopped: keep its directory, and replace it. This takes the same right
as a backup. In JSON, "same" says that all servers took part and agree, and "differs" that a state
or a log is wrong.)",
    .examples = R"(lockctl verify
lockctl verify -o json)",
    .exit_codes =
        R"(0 all are the same; 64 usage; 65 a state differs, or the log has forked; 69 no server could compare;
75 none differs, but not all took part; 77 no permission)",
};

int VerifyAll(const Settings& settings) {
  const auto comparison = paxos::service::detail::VerifyStates(SourceOf(settings, nullptr));
  if (!comparison) {
    const paxos::Status& why = comparison.error();
    const bool is_unreachable = why.code() == paxos::ErrorCode::kUnavailable;
    return Fail(is_unreachable ? ExitCode::kUnreachable : ExitCodeOf(why),
                "nothing was compared: " + why.message());
  }
  if (settings.format == OutputFormat::kJson)
    PrintJson(ComparisonToJson(*comparison));
  else
    std::printf("%s", Describe(*comparison).c_str());
  if (comparison->AreAllSame()) return 0;
  return static_cast<int>(comparison->Complaint().empty() ? ExitCode::kTryLater
                                                          : ExitCode::kDamaged);
}

}  // namespace

Command VerifyCommand() {
  Command command(kVerifyHelp);
  command.Does(VerifyAll);
  return command;
}

}  // namespace lockservice
