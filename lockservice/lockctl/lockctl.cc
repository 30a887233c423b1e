// The lock service on the command line. Each command is described in the file of its name, such as
// acquire.cc.
#include "lockservice/lockctl/lockctl.h"

#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include "cli/line.h"
#include "cli/version.h"
#include "lockservice/access/environment.h"
#include "lockservice/lockctl/command.h"
#include "lockservice/lockctl/help.h"
#include "lockservice/lockctl/lockctl.h"
#include "lockservice/lockctl/signals.h"
#include "service/program/program.h"

namespace lockservice {

namespace {

using paxos::Status;

// ---- what a shell evaluates -----------------------------------------------------------------

// `eval "$(lockctl acquire ...)"` must fail as the command did, and eval sees only what it prints.
// Until a command is known to be another one, it may be `acquire`.
bool may_be_evaluated = false;

void TellEval(int exit_code) {
  if (may_be_evaluated && exit_code != 0) dprintf(STDOUT_FILENO, "(exit %d)\n", exit_code);
}

// After a broken invariant or an exception that nobody expects.
void TellEvalOfABug() { TellEval(static_cast<int>(ExitCode::kBug)); }

// ---- the command line -----------------------------------------------------------------------

Status ReadFormat(const std::string& word, OutputFormat& format) {
  if (word == "json" || word == "1") format = OutputFormat::kJson;
  if (word == "human" || word == "0") format = OutputFormat::kHuman;
  if (word == "json" || word == "human" || word == "0" || word == "1") return Status::Ok();
  return {paxos::ErrorCode::kInvalidArgument,
          "\"" + word +
              "\" is neither human nor json (flock(1)'s -o has no meaning here: CMD does not "
              "hold the lock)"};
}

struct Common {
  Settings settings{};
  std::string endpoints{};
};

Options CommonOptions(Common& common) {
  Options options;
  options.Add("--endpoints", "Servers: HOST:PORT,... (or LOCK_ENDPOINTS)",
              [&common](const std::string& word) {
                common.endpoints += "," + word;
                return Status::Ok();
              });
  options.AddFlag("--only-endpoints", "Do not learn the addresses of the other servers",
                  [&common] { common.settings.learns_endpoints = false; });
  options.Add("-o,--output", "human or json", [&common](const std::string& word) {
    return ReadFormat(word, common.settings.format);
  });
  options.Add("--patience", "How long to try to reach a server that answers (seconds; default 10s)",
              DurationInto(common.settings.patience));
  options.Add("--tls",
              "Use TLS, with this folder's ca.crt and any tls.crt and tls.key (or LOCK_TLS)",
              TextInto(common.settings.identity_files.tls_directory));
  options.Add("--auth-file",
              "File with an access token (or LOCK_AUTH_FILE, or the token in LOCK_AUTH)",
              TextInto(common.settings.identity_files.token_file));
  options.AddFlag("-h,--help", "This help, or that of a command", [] {});
  options.AddFlag("-V,--version", "The version", [] {});
  return options;
}

Status SetEndpoints(Common& common) {
  const char* const variable = std::getenv("LOCK_ENDPOINTS");
  const bool is_given = !common.endpoints.empty();
  const std::string text = is_given || variable == nullptr ? common.endpoints : variable;
  if (text.empty())
    return {paxos::ErrorCode::kInvalidArgument,
            "which servers? Say --endpoints HOST:PORT,... or set LOCK_ENDPOINTS"};
  const auto endpoints = ParseEndpoints(text);
  if (!endpoints.has_value())
    return endpoints.error().Annotate(is_given ? "--endpoints" : "LOCK_ENDPOINTS");
  common.settings.endpoints = *endpoints;
  return Status::Ok();
}

// "lockctl run backup.sh". Whoever may read a lock sees this, so the program's arguments are left
// out, also those that a mistake has put into its name.
std::string TitleOf(const Syntax& command) {
  std::string title = std::string("lockctl ") + command.help().name;
  if (command.program() == nullptr || command.program()->empty()) return title;
  const std::string& word = command.program()->front();
  const std::string path = word.substr(0, word.find_first_of(" \t\n="));
  return title + ' ' + path.substr(path.rfind('/') + 1);
}

Status SetIdentity(Settings& settings, const Syntax& command) {
  settings.identity_files = detail::WithVariables(settings.identity_files);
  paxos::Result<ClientIdentity> identity = detail::ReadIdentityOrVariable(settings.identity_files);
  if (!identity.has_value()) return identity.error();
  settings.identity = *std::move(identity);
  settings.identity.program = TitleOf(command);
  return Status::Ok();
}

// ---- from words to deeds --------------------------------------------------------------------

std::list<Command> AllCommands() {
  return {RunCommand(),      AcquireCommand(), RenewCommand(),    ReleaseCommand(), BreakCommand(),
          ElectCommand(),    SemCommand(),     BarrierCommand(),  LatchCommand(),   ValueCommand(),
          TxnCommand(),      GetCommand(),     ListCommand(),     QueueCommand(),   WhyCommand(),
          HistoryCommand(),  WatchCommand(),   CheckCommand(),    StatusCommand(),  GuardCommand(),
          SessionsCommand(), KeysCommand(),    SnapshotCommand(), VerifyCommand(),  MemberCommand(),
          LeaderCommand()};
}

Status ReadRest(const Line& line, Common& common) {
  if (line.command() == nullptr)
    return {paxos::ErrorCode::kInvalidArgument, "which command? lockctl --help lists them"};
  if (Status status = line.ReadOperands(); !status.ok()) return status;
  using Servers = Command::Servers;
  const Servers servers = line.command()->servers();
  const bool is_said = !common.endpoints.empty() || std::getenv("LOCK_ENDPOINTS") != nullptr;
  const bool is_needed = servers == Servers::kNeeded || (servers == Servers::kPerhaps && is_said);
  if (!is_needed) return Status::Ok();
  if (Status set = SetEndpoints(common); !set.ok()) return set;
  return SetIdentity(common.settings, *line.command());
}

int Main(int argc, char** argv) {
  Common common;
  const Options options = CommonOptions(common);
  std::list<Command> commands = AllCommands();
  AddManualAndCompletion(kLockctlHelp, options, commands);
  const Syntaxes syntaxes = SyntaxesOf(commands);
  Line line(options, syntaxes);
  const Status split = line.Split(argc, argv);
  const Status read = line.ReadOptions();
  const auto* const command = static_cast<const Command*>(line.command());
  const bool is_acquire = command == nullptr || std::strcmp(command->help().name, "acquire") == 0;
  may_be_evaluated &= is_acquire && common.settings.format == OutputFormat::kHuman;
  if (line.Has("--help"))
    return PrintText(command == nullptr ? HelpOfAll(kLockctlHelp, options, syntaxes)
                                        : HelpOf(*command));
  if (line.Has("--version")) return PrintText(std::string("lockctl ") + VersionAndCommit() + "\n");
  const Status status = !split.ok() ? split : !read.ok() ? read : ReadRest(line, common);
  if (status.ok()) return command->Perform(common.settings);
  const std::string name = command == nullptr ? "" : std::string(command->help().name) + ": ";
  return Fail(ExitCode::kUsage, name + status.message());
}

}  // namespace
}  // namespace lockservice

int main(int argc, char** argv) {
  using namespace lockservice;
  may_be_evaluated = isatty(STDOUT_FILENO) == 0;
  BeginProgram("lockctl", TellEvalOfABug);
  IgnorePipeSignal();
  const int exit_code = ExitCodeOfMain([&] { return Main(argc, argv); });
  TellEval(exit_code);
  return AfterWriting(exit_code);
}
