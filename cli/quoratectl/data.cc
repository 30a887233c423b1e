// verify and backup: the commands that have servers write their states down.
#include <algorithm>
#include <filesystem>
#include <map>
#include <mutex>

#include "cli/quoratectl/quoratectl.h"
#include "net/service/admin.h"
#include "net/service/fleet/tasks.h"
#include "net/service/host/directory.h"

namespace paxos::cli {
namespace {

constexpr CommandHelp kVerifyHelp = {
    .name = "verify",
    .summary = "Check that the members of each group have the same state",
    .usage = "[GROUP]",
    .text =
        R"(All members save a snapshot at the same slot of the log, and compare the checksums. They serve
on meanwhile. A member that differs is named, and is not stopped.)",
    .examples = R"(quoratectl verify)",
    .exit_codes =
        R"(0 all are the same; 65 a state differs, or a log has forked; 69 no server answers; 75 none
differs, but not all took part; 77 no permission; 78 such machines cannot be compared)",
};

constexpr CommandHelp kBackupHelp = {
    .name = "backup",
    .summary = "Save the state of a group, or of all",
    .usage = "[GROUP] --to PATH",
    .text =
        R"(For all groups of hosts, PATH is a folder that gets a file GROUP.backup for each. Otherwise it
is the file, or an existing folder. Each file has every call that was answered before, and
replaces an older one only when it is whole. The groups are not saved at one moment.)",
    .examples = R"(quoratectl backup --to backups/monday
quoratectl backup shard-7 --to shard-7.backup)",
    .exit_codes =
        R"(0 all are saved; 66 no such group; 69 no server answers; 74 a file cannot be written; 75 some
group has no majority, or may be hidden on hosts that do not answer; 77 no permission)",
};

Status CheckNoneIsMissed(const Survey& survey) {
  for (const service::HostInfo& host : survey.hosts) {
    if (!host.trouble.ok() && !survey.groups.contains(""))
      Say(host.address + " does not answer, so any group that only it has is left out");
  }
  Status whole = service::detail::CheckNoGroupIsMissed(survey);
  if (whole.ok() && survey.groups.empty())
    return {ErrorCode::kNotFound, "these hosts have no groups"};
  return whole;
}

// `results` gets an entry for each group that has succeeded.
template <class T, class Work>
Status ForEachGroup(const AdminClient& admin, const Words& words, std::map<std::string, T>& results,
                    const Work& work) {
  const Result<Survey> survey = SurveyOfGroups(admin, words);
  if (!survey) return survey.error();
  std::mutex mutex;
  const auto run = [&](const std::string& group) {
    const auto options = admin.OptionsOf(*survey, group);
    const Result<T> result = options ? work(*options, group) : options.error();
    if (!result) return result.error();
    const std::lock_guard lock(mutex);
    results[group] = *result;
    return Status::Ok();
  };
  std::vector<service::detail::GroupTask> tasks;
  for (const auto& [name, group] : survey->groups) {
    tasks.push_back({name.empty() ? "the cluster" : name, std::bind_front(run, name),
                     group.leader.empty() ? service::detail::kLeaderlessRisk : ""});
  }
  const Status done =
      RunTasks(tasks, [](service::Severity /*severity*/, const std::string& line) { Say(line); });
  return done.ok() && words.group.empty() ? CheckNoneIsMissed(*survey) : done;
}

int VerifyGroups(const AdminClient& admin, const Words& words) {
  std::map<std::string, StateComparison> comparisons;
  Status status = ForEachGroup(
      admin, words, comparisons,
      [](const auto& options, const auto& /*group*/) { return service::Verify(options); });
  if (comparisons.empty()) return FailWith(status);
  boost::json::array all;
  std::string text;
  std::size_t same = 0;
  for (const auto& [group, comparison] : comparisons) {
    all.emplace_back(ComparisonToJson(comparison)).as_object()["group"] = AsUtf8(group);
    if (comparison.AreAllSame()) {
      ++same;
      continue;
    }
    for (const ComparedMember& member : comparison.members)
      text += Printable(group + (group.empty() ? "" : " on ") + member.name) + ": " +
              ShortText(member.likeness) + "\n";
    if (!comparison.Complaint().empty()) status = {ErrorCode::kDamaged, comparison.Complaint()};
    if (status.ok()) status = {ErrorCode::kUnavailable, "not all members took part"};
  }
  Print(words, boost::json::object{{"groups", all}},
        same == 0 ? text
                  : text + "all members have the same state in " + Counted(same, "group") + "\n");
  return status.ok() ? 0 : FailWith(status);
}

int BackUpGroups(const AdminClient& admin, const Words& words) {
  std::error_code ignored;  // Backup says why it cannot write
  const bool is_folder = std::filesystem::is_directory(words.to, ignored);
  const auto file_of = [&](const std::string& group) {
    // A lone cluster may have any name.
    const std::string name = service::detail::CheckGroupName(group).ok() ? group : "cluster";
    return is_folder || group != words.group ? words.to + "/" + name + ".backup" : words.to;
  };
  std::once_flag once;
  Status folder;
  std::map<std::string, service::BackupInfo> backups;
  const Status status =
      ForEachGroup(admin, words, backups, [&](const auto& options, const std::string& group) {
        if (file_of(group) != words.to && !is_folder)
          std::call_once(once, [&] { folder = service::detail::MakeIfMissing(words.to); });
        return folder.ok() ? service::Backup(options, file_of(group)) : folder;
      });
  if (backups.empty()) return FailWith(status);
  boost::json::array all;
  std::vector<std::vector<std::string>> rows{{"FILE", "BYTES", "TAG"}};
  for (const auto& [group, backup] : backups) {
    all.push_back(boost::json::object{{"group", AsUtf8(group)},
                                      {"file", AsUtf8(file_of(group))},
                                      {"bytes", backup.bytes},
                                      {"last_index", backup.last_index.value()},
                                      {"tag", backup.tag}});
    rows.push_back({Printable(file_of(group)), std::to_string(backup.bytes), backup.tag});
  }
  Print(words, boost::json::object{{"backups", all}}, Table(rows));
  return status.ok() ? 0 : FailWith(status);
}

}  // namespace

void AddDataCommands(AdminCommands& commands, Words& words) {
  AdminCommand& verify = AddCommand(commands, kVerifyHelp,
                                    [&](AdminClient& admin) { return VerifyGroups(admin, words); });
  verify.AddOptionalOperand("GROUP", "Only this group", NameInto(words.group));
  AdminCommand& backup = AddCommand(commands, kBackupHelp,
                                    [&](AdminClient& admin) { return BackUpGroups(admin, words); });
  backup.AddOptionalOperand("GROUP", "Only this group", NameInto(words.group));
  backup.options().AddRequired("--to", "The folder or the file", NameInto(words.to));
}

}  // namespace paxos::cli
