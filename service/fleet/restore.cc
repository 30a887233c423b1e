// AdminClient::Restore. docs/internals/fleet.md says why each step can be interrupted.
//
//   1. claim the hosts, and plan          nothing has changed
//   2. choose each group's state          hosts salvage the replicas that are left
//   3. send the states to the founders    each shows that its program can load them
//   4. end the old instances              what is left of them is set aside
//   5. found the new ones, and wait       they enter the register
#include <algorithm>
#include <filesystem>
#include <ranges>
#include <set>
#include <utility>

#include "quorate/admin.h"
#include "service/files/host_directory.h"
#include "service/fleet/backup_list.h"
#include "service/fleet/ending.h"
#include "service/fleet/founding.h"
#include "service/fleet/mismatches.h"
#include "service/fleet/restore_plan.h"
#include "service/fleet/restore_source.h"
#include "service/fleet/tasks.h"
#include "storage/files/file_system.h"

namespace paxos::service {
namespace detail {
namespace {

// A file stays when its group is deleted, and then counts only if it is asked for.
Result<AdminClient::Names> GroupsIn(const BackupPlace& place, const BackupList& list) {
  std::set<std::string> names;
  for (const auto& [name, key] : list.groups) names.insert(name);
  const Result<std::vector<std::string>> files =
      place.is_folder ? storage::ListDirectory(place.path)
                      : std::vector{std::filesystem::path(place.path).filename().string()};
  if (!files) return files.error();
  for (const std::string& file : *files) {
    if (file.ends_with(kBackupSuffix) && (place.is_folder || names.empty()))
      names.insert(file.substr(0, file.size() - kBackupSuffix.size()));
  }
  std::erase_if(names, [&](const std::string& name) {
    return !CheckGroupName(name).ok() ||
           (!list.known.InstancesOf(name).empty() && !list.known.Expects(name));
  });
  if (!names.empty()) return AdminClient::Names(names.begin(), names.end());
  return Status(ErrorCode::kNotFound, place.is_folder
                                          ? place.path + " has no file GROUP.backup"
                                          : "name the group that " + place.path + " is for");
}

Result<BackupToRestore> ReadBackupOf(const std::string& group, const BackupPlace& place,
                                     const BackupList& list) {
  if (Status named = CheckGroupName(group); !named.ok()) return named.Annotate("group " + group);
  const auto listed = list.groups.find(group);
  if (!place.is_folder && !list.groups.empty() && listed == list.groups.end())
    return Status(ErrorCode::kConflict,
                  place.path + " is a backup of " + list.groups.begin()->first);
  BackupToRestore backup{.is_named = !place.is_folder};
  const std::string file = place.FileOf(group);
  if (!place.path.empty() && (listed != list.groups.end() || storage::Exists(file).value_or(true)))
    backup.file = ReadBackupCandidate(file);
  if (listed == list.groups.end()) return backup;
  backup.instance = listed->second;
  for (const auto& [key, record] : list.known.InstancesOf(group)) {
    if (!MayBeSame(key, listed->second) || !backup.homes.empty()) continue;
    for (const auto& [host, home] : record.homes) backup.homes.push_back(host);
  }
  return backup;
}

// To take over their register would end the groups that they serve.
Status CheckNoOtherFleetAnswers(const FleetSurvey& ours, const FleetSurvey& with_backup) {
  for (const HostInfo& host : with_backup.hosts) {
    const auto is_same = [&](const HostInfo& each) {
      return each.trouble.ok() && each.self == host.self;
    };
    if (!host.trouble.ok() || std::ranges::any_of(ours.hosts, is_same)) continue;
    return {ErrorCode::kConflict,
            "the backup is of a fleet whose host " + host.self.name + " runs at " + host.address +
                ". Add that address to the endpoints. For a copy beside that fleet, add --copy"};
  }
  return Status::Ok();
}

class Restorer {
 public:
  Restorer(const Surveyor& surveyor, const Restoration& wish) : surveyor_(surveyor), wish_(wish) {}

  Result<AdminClient::Names> Run() {
    for (const auto step : {&Restorer::ReadBackups, &Restorer::Plan, &Restorer::SendAll,
                            &Restorer::EndOldInstances, &Restorer::FoundAll, &Restorer::AwaitAll})
      if (Status done = (this->*step)(); !done.ok()) return done;
    if (failure_.ok()) return NamesOfGroups();
    if (plan_.groups.empty()) return failure_;
    return failure_.Annotate("only " + std::to_string(plan_.groups.size()) + " restored");
  }

 private:
  // Of one group. The others go on.
  void NoteFailure(const Status& why) {
    if (failure_.ok())
      failure_ = why;
    else if (!why.ok())
      surveyor_.Say(Severity::kWarning, why.message());
  }

  [[nodiscard]] AdminClient::Names NamesOfGroups() const {
    AdminClient::Names names;
    for (const NewGroup& group : plan_.groups) names.push_back(group.name);
    return names;
  }

  Status ReadBackups() {
    if (wish_.path.empty() && wish_.is_copy)
      return {ErrorCode::kInvalidArgument, "a copy is made of a backup: give its path"};
    if (wish_.path.empty() && wish_.groups.empty()) return Status::Ok();
    std::error_code is_missing;
    const BackupPlace place{
        wish_.path, wish_.path.empty() || std::filesystem::is_directory(wish_.path, is_missing)};
    if (!wish_.path.empty() && !std::filesystem::exists(wish_.path, is_missing))
      return {ErrorCode::kNotFound, "there is no file or folder \"" + wish_.path + "\""};
    if (!place.is_folder && wish_.groups.size() > 1)
      return {ErrorCode::kInvalidArgument, "a file is the backup of one group: give the folder"};
    const Result<BackupList> list = wish_.path.empty() ? BackupList{} : ReadBackupList(place);
    if (!list) return list.error();
    const auto groups = wish_.groups.empty() ? GroupsIn(place, *list) : wish_.groups;
    if (!groups) return groups.error();
    for (const std::string& group : *groups) {
      const Status named = surveyor_.CheckIsNamed(group);
      Result<BackupToRestore> backup = named.ok() ? ReadBackupOf(group, place, *list) : named;
      if (!backup) NoteFailure(backup.error());
      if (backup && wish_.is_copy) backup->instance.reset();
      if (backup) backups_[group] = *std::move(backup);
    }
    takes_all_lost_ = place.is_folder && wish_.groups.empty() && !wish_.is_copy;
    known_ = wish_.is_copy ? list->known.OnlyRetired() : list->known;
    return backups_.empty() ? failure_ : Status::Ok();
  }

  Status Plan() {
    const Result<FleetSurvey> found = claims_.SurveyUntil([this](const FleetSurvey& ours) {
      if (Status single = CheckHasNoTwins(ours); !single.ok()) return single;
      const auto names = std::ranges::to<AdminClient::Names>(std::views::keys(backups_));
      if (Status one = CheckIsOneFleet(ours, names); !one.ok()) return one;
      Result<FleetSurvey> whole = ours.known.Includes(known_) ? ours : surveyor_.Take(known_);
      if (!whole) return whole.error();
      if (Status alone = CheckNoOtherFleetAnswers(ours, *whole); !alone.ok()) return alone;
      std::map<std::string, BackupToRestore> wanted = backups_;
      if (takes_all_lost_)
        for (const std::string& name : LostGroupsWithSurvivors(*whole)) wanted.try_emplace(name);
      Result<RestorePlan> plan = PlanRestore(*whole, wanted, wish_);
      if (!plan) return plan.error();
      backups_ = std::move(wanted);
      survey_ = *std::move(whole);
      plan_ = *std::move(plan);
      return Status::Ok();
    });
    if (!found) return found.error();
    for (const Status& refusal : plan_.refusals) NoteFailure(refusal);
    if (!plan_.deleted.empty())
      surveyor_.Say(
          Severity::kWarning,
          "these were deleted, and come back only if you name them: " + ListOfNames(plan_.deleted));
    if (!plan_.kept.empty())
      surveyor_.Say(Severity::kInfo, std::to_string(plan_.kept.size()) + " of " +
                                         std::to_string(backups_.size()) +
                                         " groups are not lost, and stay as they are");
    return Status::Ok();
  }

  // Those for which it fails are left out of the later steps.
  void ForEachNewGroup(const std::string& verb, const std::function<Status(NewGroup&)>& work) {
    std::vector<GroupTask> tasks;
    for (NewGroup& group : plan_.groups)
      tasks.push_back({verb + group.name, [&] { return work(group); }, "a founder"});
    NoteFailure(RunTasks(tasks, surveyor_.log()));
    for (auto&& [group, task] : std::views::zip(std::exchange(plan_.groups, {}), tasks))
      if (task.has_succeeded) plan_.groups.push_back(std::move(group));
  }

  Status ChooseOrigin(RestoreSource& source, NewGroup& group) const {
    if (!plan_.endings.contains(group.name)) return Status::Ok();  // an earlier run has chosen
    if (Status chosen = source.Choose(wish_); !chosen.ok()) return chosen;
    const auto epoch = EpochOfRestore(survey_, group.name, source.facts().last_index, wish_);
    if (!epoch) return epoch.error();
    group.origin = {*epoch, source.facts().checksum};
    return Status::Ok();
  }

  [[nodiscard]] Status SendToFounders(const RestoreSource& source, const NewGroup& group) const {
    for (const MemberInfo& founder : group.founders) {
      const NodeId node = FounderIdIn(group.origin, group.name, founder.name);
      if (survey_.FindReplica(group.name, node) != nullptr) continue;
      Status sent = source.SendTo(*survey_.FindHost(founder.name));
      if (sent.ok()) continue;
      if (sent.code() != ErrorCode::kUnavailable) UndoOnHosts(surveyor_, survey_, claims_, group);
      return sent;
    }
    return Status::Ok();
  }

  Status SendAll() {
    ForEachNewGroup("prepare ", [this](NewGroup& group) {
      RestoreSource source(surveyor_, survey_, claims_.token(), group.name,
                           backups_.at(group.name));
      Status status = ChooseOrigin(source, group);
      if (status.ok()) status = SendToFounders(source, group);
      source.Release();
      return status;
    });
    return Status::Ok();
  }

  Status EndOldInstances() {
    if (plan_.groups.empty()) return Status::Ok();
    Register news = known_;
    for (const NewGroup& group : plan_.groups) {
      if (plan_.endings.contains(group.name)) news.Merge(plan_.endings.at(group.name));
    }
    if (Status told = surveyor_.Publish(survey_, news); !told.ok()) return told;
    const Result<FleetSurvey> after = AwaitSetAside(surveyor_, NamesOfGroups());
    return after ? Status::Ok() : after.error();
  }

  Status FoundAll() {
    ForEachNewGroup("found ", [this](const NewGroup& group) {
      return FoundOnHosts(surveyor_, survey_, claims_, group);
    });
    return Status::Ok();
  }

  // The claims last, or another restore could take a group that is not founded yet for lost.
  Status AwaitAll() {
    if (const Result<FleetSurvey> founded = AwaitFounding(surveyor_, plan_.groups); !founded)
      return founded.error();
    const Result<FleetSurvey> after = surveyor_.TakeUntil([this](
                                                              const FleetSurvey& found) -> Status {
      for (const std::string& name : plan_.kept) {
        const auto group = found.groups.find(name);
        if (group != found.groups.end() && 2 * group->second.ready_voters > group->second.voters)
          continue;
        return {ErrorCode::kUnavailable,
                name +
                    " does not serve, but most of its directories are there, so it is not "
                    "restored. To give these up, `quoratectl abandon " +
                    name + " --lost`"};
      }
      return Status::Ok();
    });
    if (!after) NoteFailure(after.error());
    if (after && wish_.groups.empty() && failure_.ok()) NoteFailure(CheckMatchesRegister(*after));
    return Status::Ok();
  }

  const Surveyor& surveyor_;
  const Restoration& wish_;
  Claims claims_{surveyor_, Claims::Purpose::kFounding};
  std::map<std::string, BackupToRestore> backups_;
  bool takes_all_lost_ = true;  // also the groups without a backup
  Register known_;              // that has come with them
  FleetSurvey survey_;
  RestorePlan plan_;
  Status failure_;
};

}  // namespace

}  // namespace detail

Result<AdminClient::Names> AdminClient::Restore(const Restoration& restoration) {
  return detail::Restorer(*surveyor_, restoration).Run();
}

}  // namespace paxos::service
