#include "service/fleet/backups.h"

#include <algorithm>
#include <filesystem>
#include <mutex>

#include "service/client/inquiries.h"
#include "service/files/file_claim.h"
#include "service/files/host_directory.h"
#include "service/fleet/backup_list.h"
#include "service/fleet/mismatches.h"
#include "service/fleet/surveyor.h"
#include "service/fleet/tasks.h"
#include "service/tools/download.h"
#include "storage/snapshots/snapshot_file.h"

namespace paxos::service {
namespace detail {
namespace {

Status CheckNoneIsMissed(const Survey& survey, const Log& log) {
  for (const HostInfo& host : survey.hosts) {
    if (!host.trouble.ok() && !survey.groups.contains(""))
      log(Severity::kWarning,
          host.address + " does not answer, so any group that only it has is left out");
  }
  if (Status whole = CheckNoGroupIsMissed(survey); !whole.ok()) return whole;
  if (survey.groups.empty()) return {ErrorCode::kNotFound, "these hosts have no groups"};
  return Status::Ok();
}

// What is known of the file that a new backup is about to replace.
enum class Earlier : std::uint8_t {
  kNothing,  // also at lone services, which have no list. Backup then goes by the file itself
  kSameInstance,
  kNotListed,      // release 0.5 has written it, or Salvage
  kEndedInstance,  // which was replaced or deleted, or has another name
  kOtherInstance,
};

Earlier WhatIsIn(const BackupPlace& place, const BackupList& list, const FleetSurvey& survey,
                 const std::string& group, bool has_list) {
  if (!has_list || !storage::Exists(place.FileOf(group)).value_or(true)) return Earlier::kNothing;
  const auto listed = list.groups.find(group);
  if (listed == list.groups.end())
    return place.is_folder || list.groups.empty() ? Earlier::kNotListed : Earlier::kEndedInstance;
  const InstanceKey& now = survey.groups.at(group).instance;
  // Under release 0.5 it was listed without its id, which a group made anew would fit as well.
  if (MayBeSame(now, listed->second))
    return listed->second.id == InstanceId{} && now.id != InstanceId{} ? Earlier::kNotListed
                                                                       : Earlier::kSameInstance;
  return survey.known.HasEnded(group, listed->second) ? Earlier::kEndedInstance
                                                      : Earlier::kOtherInstance;
}

Status RefuseToReplace(const std::string& file, const std::string& why) {
  return {ErrorCode::kConflict, file + " is kept, since " + why +
                                    ". Restore it, move it away, or back up to another place"};
}

Status Replace(const std::string& file, const std::string& fresh, const BackupInfo& info,
               Earlier earlier, const Log& log) {
  storage::FileSystem& files = storage::FileSystem::Posix();
  const auto old = storage::SnapshotReader::Open(file);
  if (!old && old.error().code() != ErrorCode::kDamaged)
    return RefuseToReplace(file, "it cannot be read: " + old.error().message());
  const BackupInfo before = old ? BackupInfoOf(old->snapshot()) : BackupInfo{};
  if (before.last_index > info.last_index && earlier != Earlier::kEndedInstance)
    return RefuseToReplace(file, "it has more commands than the group, and so is of another one");
  if (old && earlier != Earlier::kSameInstance && before.tag != info.tag) {
    const Result<std::string> kept = KeepBackup(file, old->snapshot());
    if (!kept) return kept.error();
    log(Severity::kInfo,
        "the earlier backup is kept as " + *kept + ", since " +
            (earlier == Earlier::kNotListed ? "no list says which instance it is of"
                                            : "it is of an earlier instance"));
  }
  const Status placed = files.Rename(fresh, file);
  return placed.ok() ? files.SyncDirectory(storage::DirectoryOf(file)) : placed;
}

// It may have been deleted and made anew since the survey.
Status CheckIsStill(const InstanceKey& surveyed, const ClientOptions& options) {
  const Result<MembersReport> report = FetchMembers(options, {.is_linearizable = false});
  if (!report) return {ErrorCode::kUnavailable, report.error().message()};
  if (surveyed == InstanceKey{} || MayBeSame(surveyed, KeyOf(report->members))) return Status::Ok();
  return {ErrorCode::kUnavailable, "another group has taken its name meanwhile"};
}

Result<BackupInfo> BackUpInto(const std::string& file, const ClientOptions& options,
                              const InstanceKey& surveyed, Earlier earlier, const Log& log) {
  if (earlier == Earlier::kNothing) return Backup(options, file);
  if (earlier == Earlier::kOtherInstance)
    return RefuseToReplace(file, "it is of another group of that name");
  const std::string fresh = file + ".next";
  const std::string lock = file + ".part";
  FileClaim claim;
  if (Status taken = claim.Take(lock, std::bind_front(log, Severity::kInfo)); !taken.ok())
    return taken;
  const Result<BackupInfo> info = Backup(options, fresh);
  Status placed = info ? Status::Ok() : info.error();
  if (placed.ok()) placed = CheckIsStill(surveyed, options);
  if (placed.ok()) placed = Replace(file, fresh, *info, earlier, log);
  for (const std::string& left : {fresh, lock})
    static_cast<void>(storage::FileSystem::Posix().Remove(left));
  return placed.ok() ? info : placed;
}

}  // namespace

Status ForEachGroup(const AdminClient& admin, const Survey& survey, const std::string& only,
                    const GroupWork& work, const Log& log) {
  if (only.empty() &&
      std::ranges::any_of(survey.hosts, [](const auto& host) { return host.hidden > 0; }))
    log(Severity::kInfo, "groups that the certificate does not name are left out");
  if (const auto found = admin.OptionsOf(survey, only); !only.empty() && !found)
    return found.error();
  const auto run = [&](const std::string& group) {
    const Result<ClientOptions> options = admin.OptionsOf(survey, group);
    return options ? work(group, *options) : options.error();
  };
  std::vector<GroupTask> tasks;
  for (const auto& [name, group] : survey.groups) {
    if (!only.empty() && name != only) continue;
    tasks.push_back({name.empty() ? "the cluster" : name, std::bind_front(run, name),
                     group.leader.empty() ? kLeaderlessRisk : ""});
  }
  const Status done = RunTasks(tasks, log);
  if (Status same = CheckMatchesRegister(survey, only); !same.ok()) {
    if (!done.ok() && tasks.size() == 1 && only.empty()) log(Severity::kWarning, done.message());
    return same;
  }
  return done.ok() && only.empty() ? CheckNoneIsMissed(survey, log) : done;
}

}  // namespace detail

AdminClient::Backups AdminClient::BackUp(const std::string& path, const std::string& group) const {
  if (path.empty()) return {.status = {ErrorCode::kInvalidArgument, "the backup needs a path"}};
  const Log& log = surveyor_->log();
  const auto survey = surveyor_->TakeUntil([](const Survey& /*any*/) { return Status::Ok(); });
  if (!survey) return {.status = survey.error()};
  std::error_code ignored;  // Backup says why it cannot write
  const bool is_there = std::filesystem::is_directory(path, ignored);
  const bool is_all = group.empty() && !(survey->groups.size() == 1 && survey->groups.contains(""));
  const detail::BackupPlace place{path, is_there || is_all};
  const bool has_list = std::ranges::any_of(
      survey->hosts, [](const HostInfo& host) { return host.trouble.ok() && !host.is_lone; });
  const Result<detail::BackupList> list = has_list ? ReadBackupList(place) : detail::BackupList{};
  if (!list) return {.status = list.error()};
  if (place.is_folder && !is_there && !survey->groups.empty()) {
    if (Status made = detail::MakeIfMissing(path); !made.ok()) return {.status = made};
  }
  Backups backups;
  detail::BackupList written{.known = survey->known};
  std::mutex mutex;
  const auto save = [&](const std::string& name, const ClientOptions& options) {
    const std::string file = place.FileOf(name);
    const bool is_listed = has_list && !name.empty();
    const Result<BackupInfo> info =
        detail::BackUpInto(file, options, survey->groups.at(name).instance,
                           detail::WhatIsIn(place, *list, *survey, name, is_listed), log);
    if (!info) return info.error();
    const std::lock_guard lock(mutex);
    backups.files[name] = {file, *info};
    if (is_listed) written.groups[name] = survey->groups.at(name).instance;
    return Status::Ok();
  };
  backups.status = detail::ForEachGroup(*this, *survey, group, save, log);
  if (written.groups.empty()) return backups;
  if (Status listed = AddToBackupList(place, written); backups.status.ok()) backups.status = listed;
  return backups;
}

}  // namespace paxos::service
