// verify, backup and restore: the commands that are about the states of groups.
#include <charconv>
#include <map>
#include <memory>
#include <mutex>

#include "cli/quoratectl/quoratectl.h"
#include "quorate/admin.h"
#include "service/fleet/backups.h"

namespace paxos::cli {
namespace {

constexpr CommandHelp kVerifyHelp = {
    .name = "verify",
    .summary = "Check that the members of each group have the same state",
    .usage = "[GROUP]",
    .text =
        R"(All members save a snapshot at the same slot of the log, and compare the checksums. They serve
on meanwhile. A member that differs is named, and stops answering.)",
    .examples = R"(quoratectl verify)",
    .exit_codes =
        R"(0 all are the same; 65 a state differs, a log has forked, a group is lost, or two have one name;
69 no server answers; 75 none differs, but not all took part; 77 no permission; 78 such machines
cannot be compared)",
};

constexpr CommandHelp kBackupHelp = {
    .name = "backup",
    .summary = "Save the state of a group, or of all",
    .usage = "[GROUP] --to PATH",
    .text =
        R"(For all groups of hosts, PATH is a folder that gets a file GROUP.backup for each. Otherwise it
is the file, or an existing folder. Each file has every call that was answered before, and
replaces an older one only when it is whole, and of the same group. A list of the groups is written
beside them. The groups are not saved at one moment.)",
    .examples = R"(quoratectl backup --to backups/monday
quoratectl backup shard-7 --to shard-7.backup)",
    .exit_codes =
        R"(0 all are saved; 1 a file is of another group of that name; 65 a group is lost, or two have one
name; 66 no such group; 69 no server answers; 74 a file cannot be written; 75 some group has no
majority, or may be hidden on hosts that do not answer; 77 no permission)",
};

constexpr CommandHelp kRestoreHelp = {
    .name = "restore",
    .summary = "Bring lost groups back from what is left, under their names",
    .usage = "[PATH [GROUP...]] [--gone HOST,...] [--on HOST,...]",
    .text =
        R"(Founds each lost group anew, on hosts that run, new or old. It takes the newest sound state
that the group's backup and its remaining replicas have. If PATH is one file, it takes that file.
Groups that are not lost stay as they are: to take one back to its backup, delete it first.
Clients need no change, but their sessions end. What is left of the old groups is set aside,
also on hosts that come back.
The old groups must be stopped, so each host must answer or be named with --gone.)",
    .examples = R"(quoratectl restore backups/monday
quoratectl restore backups/monday shard-7
quoratectl restore backups/monday --gone a,b,c
quoratectl restore backups/monday --copy)",
    .exit_codes =
        R"(0 all serve; 1 refused; 65 a file is damaged, nothing is left of a lost group, or it takes
--lose-calls; 66 a file is missing; 69 no server answers; 74 a disk failed; 75 a host is missing;
76 a host's program is too old; 77 no permission)",
};

int VerifyGroups(const AdminClient& admin, const Words& words) {
  const Result<Survey> survey = admin.TakeSurvey();
  if (!survey) return FailWith(survey.error());
  std::map<std::string, StateComparison> comparisons;
  std::mutex mutex;
  const auto verify = [&](const std::string& group, const service::ClientOptions& options) {
    const Result<StateComparison> comparison = service::Verify(options);
    if (!comparison) return comparison.error();
    const std::lock_guard lock(mutex);
    comparisons[group] = *comparison;
    return Status::Ok();
  };
  Status status = service::detail::ForEachGroup(
      admin, *survey, words.group, verify,
      [](service::Severity /*severity*/, const std::string& line) { Say(line); });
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
  const auto [backups, status] = admin.BackUp(words.to, words.group);
  if (backups.empty()) return FailWith(status);
  boost::json::array all;
  std::vector<std::vector<std::string>> rows{{"FILE", "BYTES", "TAG"}};
  for (const auto& [group, file] : backups) {
    const service::BackupInfo& backup = file.info;
    all.push_back(boost::json::object{{"group", AsUtf8(group)},
                                      {"file", AsUtf8(file.path)},
                                      {"bytes", backup.bytes},
                                      {"last_index", backup.last_index.value()},
                                      {"tag", backup.tag}});
    rows.push_back({Printable(file.path), std::to_string(backup.bytes), backup.tag});
  }
  Print(words, boost::json::object{{"backups", all}}, Table(rows));
  return status.ok() ? 0 : FailWith(status);
}

Reader EpochInto(std::uint64_t& epoch) {
  return [&epoch](const std::string& word) -> Status {
    const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), epoch);
    if (error == std::errc{} && end == word.data() + word.size() && epoch > 0) return Status::Ok();
    return {ErrorCode::kInvalidArgument, "it takes a number above 0"};
  };
}

void AddRestoreCommand(AdminCommands& commands, Words& words) {
  const auto wish = std::make_shared<service::Restoration>();
  const auto replicas = std::make_shared<std::uint32_t>(0);
  AdminCommand& restore =
      AddCommand(commands, kRestoreHelp, [&words, wish, replicas](AdminClient& admin) {
        wish->replicas = *replicas;
        return PrintGroups(words, "restored", admin.Restore(*wish));
      });
  restore.AddOptionalOperand("PATH", "The folder that backup has written, or one file",
                             NameInto(wish->path));
  restore.AddOptionalOperand("GROUP", "Only these groups", NamesInto(wish->groups));
  restore.RepeatsLastOperand();
  Options& options = restore.options();
  options.Add("--gone", "Hosts that do not answer, and that you know to be stopped",
              NamesInto(wish->gone));
  options.Add("--on", "The hosts to choose from (default: all that are not drained)",
              NamesInto(wish->hosts));
  options.Add("--replicas", "Voters of each group (default: as many as it had)",
              CountInto(*replicas, kVotersMax));
  options.AddFlag("--copy", "Make a copy on other hosts, and leave the backup's fleet alone",
                  [wish] { wish->is_copy = true; });
  options.AddFlag("--lose-calls",
                  "Go on although a damaged or differing replica or backup may be newer",
                  [wish] { wish->accepts_loss = true; });
  options.Add("--epoch", "Fences go on from a million times this (default: seconds since 1970)",
              EpochInto(wish->epoch));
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
  AddRestoreCommand(commands, words);
}

}  // namespace paxos::cli
