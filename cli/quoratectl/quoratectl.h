// What the commands of quoratectl share. Each is a call of the library, and returns the exit code
// of the process, having said why on stderr.
#pragma once

#include <chrono>
#include <functional>
#include <list>
#include <string>
#include <vector>

#include "cli/command.h"
#include "cli/json.h"
#include "cli/output.h"
#include "quorate/admin.h"

namespace paxos::cli {

using service::AdminClient;
using service::Survey;

// What the words of the command line say. A command reads those that it takes.
struct Words {
  std::string endpoints{};
  std::string tls{};
  std::string output = "human";
  std::chrono::milliseconds patience{10'000};

  std::string group{};
  std::string host{};
  std::string instance{};
  std::string from{};
  std::string to{};
  std::vector<std::string> groups{};
  std::vector<std::string> hosts{};
  bool adds_read_replica = false;
  bool needs_all_ready = false;
  bool is_long = false;
  AdminClient::Loss loss{};
};

using AdminCommand = CommandWith<Words>;
using AdminCommands = std::list<AdminCommand>;

// Their readers fill `words`.
void AddShowingCommands(AdminCommands& commands, Words& words);
void AddChangingCommands(AdminCommands& commands, Words& words);
void AddDataCommands(AdminCommands& commands, Words& words);
void AddCertificateCommand(AdminCommands& commands);

// Adds a command that talks to servers.
AdminCommand& AddCommand(AdminCommands& commands, const CommandHelp& help,
                         const std::function<int(AdminClient& admin)>& action);
// A name that is not empty. An unset variable must not stand for all groups or hosts.
Reader NameInto(std::string& name);
// Adds names, with commas between them.
Reader NamesInto(std::vector<std::string>& names);

int FailWith(const Status& why);
// Prints one of the two, and returns 0. `text` is printable, and has whole lines.
int Print(const Words& words, const boost::json::value& json, const std::string& text);
// Says for how many groups `verb` was done, or why it has failed.
int PrintGroups(const Words& words, const std::string& verb,
                const Result<AdminClient::Names>& groups);
// A survey whose `groups` and `mismatches` have only `words.group`, if that is given. Otherwise it
// says whether the certificate hides some.
Result<Survey> SurveyOfGroups(const AdminClient& admin, const Words& words);

}  // namespace paxos::cli
