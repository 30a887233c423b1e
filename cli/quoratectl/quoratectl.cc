// Operates the hosts and services of any program that embeds Quorate.
#include "cli/quoratectl/quoratectl.h"

#include <csignal>
#include <cstdlib>

#include "cli/help.h"
#include "cli/line.h"
#include "cli/version.h"
#include "service/common/names.h"

namespace paxos::cli {
namespace {

constexpr const char* kOverview = R"help(
Examples:
  export QUORATE_ENDPOINTS=10.0.0.1:7201,10.0.0.2:7201,10.0.0.3:7201 QUORATE_TLS=tls/admin
  quoratectl create shard-{0..99}
  quoratectl status

A command names a goal, so run it again if it was interrupted. Progress goes to stderr.
Exit codes: 0; 1 refused; 64 usage; 65 states differ, a group is lost, or two have one name;
66 no such group, host or member; 69 no server answers; 74 a file or disk failed; 75 a host or a
majority is missing, try later; 76 a host's program is too old; 77 no permission; 78 wrong name,
or a host has no factory.
)help";

constexpr ProgramHelp kQuoratectlHelp = {
    .title = "Operates programs that embed Quorate.",
    .closing = kOverview,
    .summary = "operate the hosts and services of a program that embeds Quorate",
    .overview = kOverview,
    .see_also = "/usr/share/doc/quoratectl/docs/embed/operate.md\n",
    .manual = {"manual", "Print the manual page", "", "Prints the help of all commands for man(1).",
               "quoratectl manual | man -l -", "0 printed; 74 output not written"},
    .completion = {"completion", "Print the script with which bash completes quoratectl", "",
                   "Prints a script for bash that completes commands and options.",
                   "source <(quoratectl completion)", "0 printed; 74 output not written"},
};

Options OptionsOfAll(Words& words) {
  Options options;
  options.Add("--endpoints", "Addresses for clients: HOST:PORT,... (or QUORATE_ENDPOINTS)",
              [&words](const std::string& word) {
                words.endpoints += "," + word;
                return Status::Ok();
              });
  options.Add("--tls", "The folder with the certificate of user admin (or QUORATE_TLS)",
              TextInto(words.tls));
  options.Add("-o,--output", "human or json", ChoiceInto(words.output, {"human", "json"}));
  options.Add("--patience", "How long to wait for a host or a leader (default 10s)",
              DurationInto(words.patience));
  options.AddFlag("-h,--help", "This help, or that of a command", [] {});
  options.AddFlag("-V,--version", "The version", [] {});
  return options;
}

std::string GivenOr(const std::string& given, const char* variable) {
  const char* const value = std::getenv(variable);
  return WithoutLineEnd(given.empty() && value != nullptr ? value : given);
}

int Connect(const Words& words, const std::function<int(AdminClient&)>& action) {
  const std::string list = GivenOr(words.endpoints, "QUORATE_ENDPOINTS");
  if (list.empty())
    return Fail(ExitCode::kUsage,
                "which servers? Say --endpoints HOST:PORT,... or set QUORATE_ENDPOINTS");
  const auto endpoints = ParseEndpoints(list);
  if (!endpoints) return Fail(ExitCode::kUsage, "the endpoints: " + endpoints.error().message());
  if (words.patience.count() == 0) return Fail(ExitCode::kUsage, "--patience must be above 0");
  const auto admin = AdminClient::Make(
      {.servers = Joined(*endpoints, ","),
       .tls = GivenOr(words.tls, "QUORATE_TLS"),
       .cluster = words.group,
       .timeout = words.patience,
       .log = [](service::Severity /*severity*/, const std::string& line) { Say(line); }});
  return admin ? action(**admin) : FailWith(admin.error());
}

int Main(int argc, char** argv) {
  Words words;
  const Options options = OptionsOfAll(words);
  AdminCommands commands;
  AddShowingCommands(commands, words);
  AddChangingCommands(commands, words);
  AddDataCommands(commands, words);
  AddCertificateCommand(commands);
  AddManualAndCompletion(kQuoratectlHelp, options, commands);
  const Syntaxes syntaxes = SyntaxesOf(commands);
  Line line(options, syntaxes);
  Status status = line.Split(argc, argv);
  const auto* const command = static_cast<const AdminCommand*>(line.command());
  if (line.Has("--help"))
    return PrintText(command != nullptr ? HelpOf(*command)
                                        : HelpOfAll(kQuoratectlHelp, options, syntaxes));
  if (line.Has("--version"))
    return PrintText(std::string("quoratectl ") + VersionAndCommit() + "\n");
  if (command == nullptr)
    return Fail(ExitCode::kUsage,
                status.ok() ? "which command? quoratectl --help lists them" : status.message());
  if (status.ok()) status = line.ReadOptions();
  if (status.ok()) status = line.ReadOperands();
  return status.ok() ? command->Perform(words)
                     : Fail(ExitCode::kUsage, status.Annotate(command->help().name).message());
}

}  // namespace

AdminCommand& AddCommand(AdminCommands& commands, const CommandHelp& help,
                         const std::function<int(AdminClient&)>& action) {
  AdminCommand& command = commands.emplace_back(help);
  command.Does([action](const Words& words) { return Connect(words, action); });
  return command;
}

Reader NameInto(std::string& name) {
  return [&name](const std::string& word) { return FileInto(name)(WithoutLineEnd(word)); };
}

Reader NamesInto(std::vector<std::string>& names) {
  return [&names](const std::string& word) {
    for (const std::string_view each : service::detail::SplitAtCommas(word))
      if (Status read = NameInto(names.emplace_back())(std::string(each)); !read.ok()) return read;
    return Status::Ok();
  };
}

int FailWith(const Status& why) {
  std::fflush(stdout);
  return Fail(ExitCodeOf(why), why.message());
}

int Print(const Words& words, const boost::json::value& json, const std::string& text) {
  if (words.output != "json") return PrintText(text);
  PrintJson(json);
  return 0;
}

Result<Survey> SurveyOfGroups(const AdminClient& admin, const Words& words) {
  Result<Survey> survey = admin.TakeSurvey();
  if (survey && words.group.empty() &&
      std::ranges::any_of(survey->hosts, [](const auto& host) { return host.hidden > 0; }))
    Say("groups that the certificate does not name are left out");
  if (!survey || words.group.empty()) return survey;
  if (const auto found = admin.OptionsOf(*survey, words.group);
      !found && !survey->mismatches.contains(words.group))
    return found.error();
  const auto is_another = [&](const auto& each) { return each.first != words.group; };
  std::erase_if(survey->groups, is_another);
  std::erase_if(survey->mismatches, is_another);
  return survey;
}

}  // namespace paxos::cli

int main(int argc, char** argv) {
  using namespace paxos::cli;
  BeginProgram("quoratectl");
  std::signal(SIGPIPE, SIG_IGN);
  return AfterWriting(ExitCodeOfMain([&] { return Main(argc, argv); }));
}
