#include "service/fleet/restore_plan.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "service/fleet/ending.h"
#include "service/fleet/mismatches.h"

namespace paxos::service::detail {
namespace {

// How far an epoch may be ahead of the clock. Quick restores each add a second.
constexpr std::uint64_t kEpochAheadMax = 60;

// A group that is only cut off would go on serving beside its successor.
Status CheckSilentAreGone(const FleetSurvey& survey, const Restoration& wish) {
  const std::vector<std::string>& gone = wish.gone;
  std::set<std::string> silent;
  for (const HostInfo& host : survey.hosts) {
    const std::string& name = host.self.name.empty() ? host.address : host.self.name;
    if (!host.trouble.ok() && !host.is_gone && !host.is_retired &&
        std::ranges::count(gone, name) + std::ranges::count(gone, host.address) == 0)
      silent.insert(name);
  }
  if (silent.empty()) return Status::Ok();
  std::string list;
  for (const std::string& name : silent) list += "," + name;
  return {ErrorCode::kUnavailable,
          "the old groups may still serve on hosts that do not answer. Start these hosts. Or make "
          "sure that they are stopped, and add --gone " +
              list.substr(1) +
              (wish.is_copy ? "" : ". For a copy beside the old groups, add --copy")};
}

bool IsMadeOf(const FleetSurvey& survey, const std::string& name, const LivingInstance& instance,
              const BackupToRestore& backup) {
  if (!backup.file || !backup.file->trouble.ok()) return false;
  const Origin origin{instance.key.epoch, backup.file->facts.checksum};
  const std::vector<NodeId>& founders = survey.groups.at(name).members.founders;
  return origin.epoch > 0 && std::ranges::any_of(survey.hosts, [&](const HostInfo& host) {
           return std::ranges::count(founders, FounderIdIn(origin, name, host.self.name)) > 0;
         });
}

bool HasMostDirectories(const LivingInstance& instance) {
  return 2 * instance.hosts.size() > instance.record.homes.size();
}

// Some founder of a restore has no directory yet, so the others wait for it.
bool IsHalfRestored(const FleetSurvey& survey, const std::string& name,
                    const LivingInstance& instance) {
  if (instance.hosts.empty()) return false;
  const MembersStatus& members = survey.groups.at(name).members;
  return IsRestored(members.founders) && !IsFounded(members) &&
         instance.hosts.size() < members.founders.size();
}

// Directories count that cannot run at the moment, since they may be newer than the backup. And a
// replica that is at work may reach voters that this command does not.
bool MayHaveMajority(const FleetSurvey& survey, const std::string& name,
                     const LivingInstance& instance) {
  const auto is_at_work = [&](const HostInfo* host) {
    return paxos::detail::IsAtWork(host->ReplicaOf(name)->verdict);
  };
  return (HasMostDirectories(instance) && !IsHalfRestored(survey, name, instance)) ||
         std::ranges::any_of(instance.hosts, is_at_work);
}

// An earlier run of the same command may have made it of a replica.
bool HasTakenPlaceOf(const FleetSurvey& survey, const std::string& name,
                     const LivingInstance& instance, const BackupToRestore& backup) {
  if (backup.is_named || !IsRestored(survey.groups.at(name).members.founders)) return false;
  return !backup.file || (backup.instance && backup.instance->epoch < instance.key.epoch &&
                          survey.known.HasEnded(name, *backup.instance));
}

// Those that were abandoned, or that a restore has ended which was then interrupted. None if any
// has a successor.
std::vector<LivingInstance> ReplacedInstancesOf(const FleetSurvey& survey,
                                                const std::string& name) {
  std::vector<LivingInstance> replaced;
  const std::uint64_t last = LastEpochOf(survey, name);
  for (const auto& [key, record] : survey.known.InstancesOf(name))
    if (key.epoch == last && (record.fate == Fate::kReplaced || record.fate == Fate::kAbandoned))
      replaced.push_back({key, record});
  return replaced;
}

std::vector<std::string> HomesOf(const FleetSurvey& survey, const std::string& name) {
  std::vector<LivingInstance> lost = LivingInstancesOf(survey, name);
  if (lost.empty()) lost = ReplacedInstancesOf(survey, name);
  if (lost.empty()) return {};
  return std::ranges::to<std::vector>(std::views::keys(lost.front().record.homes));
}

// Until it runs, a replica does not tell who its members are.
Status CheckNoneStarts(const FleetSurvey& survey, const std::string& name) {
  for (const HostInfo& host : survey.hosts) {
    const ReplicaInfo* const replica = host.ReplicaOf(name);
    if (replica != nullptr && !replica->members && IsUnsettled(*replica))
      return {ErrorCode::kUnavailable, name + " is starting on host " + host.self.name};
  }
  return Status::Ok();
}

class RestorePlanner {
 public:
  RestorePlanner(const FleetSurvey& survey, const Restoration& wish, Placer placer)
      : survey_(survey), wish_(wish), placer_(std::move(placer)) {}

  Status Add(const std::string& name, const BackupToRestore& backup) {
    const std::vector<LivingInstance> living = LivingInstancesOf(survey_, name);
    const auto standing = std::ranges::find_if(
        living, [&](const LivingInstance& each) { return MayHaveMajority(survey_, name, each); });
    if (standing != living.end() && !HasMostDirectories(*standing))
      return {ErrorCode::kUnavailable,
              name + " has lost most of its voters, but one still knows a leader"};
    const bool can_use_survivor =
        !backup.is_named && standing == living.end() && !SurvivorsOf(survey_, name).empty();
    if (backup.file && !backup.file->trouble.ok() && !can_use_survivor) return backup.file->trouble;
    if (!backup.file && !can_use_survivor && standing == living.end())
      return {ErrorCode::kNotFound, name + " has no backup, and no host has a replica of it"};
    if (living.size() == 1 && !living.front().hosts.empty() &&
        IsMadeOf(survey_, name, living.front(), backup)) {
      if (GoOnWith(name, {living.front().key.epoch, backup.file->facts.checksum}))
        return Status::Ok();
      if (standing != living.end()) return Keep(name);
    }
    if (wish_.groups.empty() && IsDeleted(survey_, name)) {
      plan_.deleted.push_back(name);
      return Status::Ok();
    }
    if (standing == living.end()) return Replace(name, living, backup);
    if (living.size() > 1 && backup.instance && !MayBeSame(standing->key, *backup.instance))
      return {ErrorCode::kConflict, name +
                                        " is not the group of which this is a backup, and may "
                                        "have been made in its place. To give it up, first "
                                        "`quoratectl delete " +
                                        name + " --instance " + ShortText(standing->key) + "`"};
    if (wish_.groups.empty() || HasTakenPlaceOf(survey_, name, *standing, backup))
      return Keep(name);
    return {ErrorCode::kConflict, name +
                                      " is not lost. To go back to the backup, first "
                                      "`quoratectl delete " +
                                      name + "`"};
  }
  RestorePlan& plan() { return plan_; }

 private:
  Status Keep(const std::string& name) {
    plan_.kept.push_back(name);
    return Status::Ok();
  }

  // A restore that was interrupted keeps its founders.
  bool GoOnWith(const std::string& name, const Origin& origin) {
    if (IsFounded(survey_.groups.at(name).members)) return false;
    Result<NewGroup> rest = PlanRestOfFounding(survey_, name);
    if (!rest) return false;
    rest->origin = origin;
    plan_.groups.push_back(*std::move(rest));
    return true;
  }

  Status Replace(const std::string& name, const std::vector<LivingInstance>& living,
                 const BackupToRestore& backup) {
    if (Status starts = CheckNoneStarts(survey_, name); !starts.ok()) return starts;
    if (Status can = CheckCanEnd(survey_, name); !can.ok()) return can;
    const std::vector<std::string> homes =
        backup.homes.empty() ? HomesOf(survey_, name) : backup.homes;
    const std::size_t before = homes.empty() ? Placement{}.replicas : homes.size();
    auto founders = placer_.Place(name, wish_.replicas != 0 ? wish_.replicas : before, homes);
    if (!founders) return founders.error().Annotate(name);
    plan_.groups.push_back({name, *std::move(founders)});
    Register& ending = plan_.endings[name];
    for (LivingInstance each : living) {
      each.record.fate = Fate::kReplaced;
      ending.Note(name, each.key, each.record);
    }
    return Status::Ok();
  }

  const FleetSurvey& survey_;
  const Restoration& wish_;
  Placer placer_;
  RestorePlan plan_;
};

}  // namespace

std::vector<Survivor> SurvivorsOf(const FleetSurvey& survey, const std::string& name) {
  std::vector<LivingInstance> lost = LivingInstancesOf(survey, name);
  const bool was_interrupted = lost.empty();
  if (was_interrupted) lost = ReplacedInstancesOf(survey, name);
  std::vector<Survivor> survivors;
  for (const HostInfo& host : survey.hosts) {
    const ReplicaInfo* const replica = host.ReplicaOf(name);
    const bool has_set_aside = was_interrupted && std::ranges::count(host.set_aside, name) > 0;
    const auto found = std::ranges::find_if(lost, [&](const LivingInstance& each) {
      if (replica == nullptr) return has_set_aside;
      return replica->instance.genesis == GenesisDigest{} || MayBeSame(replica->instance, each.key);
    });
    if (found != lost.end() && !host.is_retired) survivors.push_back({&host, found->key});
  }
  return survivors;
}

std::vector<std::string> LostGroupsWithSurvivors(const FleetSurvey& survey) {
  std::set<std::string> names;
  for (const auto& [name, instances] : survey.known.groups()) names.insert(name);
  for (const auto& [name, group] : survey.groups)
    if (IsRestored(group.members.founders)) names.insert(name);  // it may not be founded yet
  std::erase_if(names, [&](const std::string& name) {
    const auto stands = [&](const LivingInstance& each) {
      return HasMostDirectories(each) && !IsHalfRestored(survey, name, each);
    };
    const auto is_abandoned = [](const LivingInstance& each) {
      return each.record.fate == Fate::kAbandoned;
    };
    const std::vector<LivingInstance> living = LivingInstancesOf(survey, name);
    if (living.empty() && std::ranges::any_of(ReplacedInstancesOf(survey, name), is_abandoned))
      return true;  // it comes back by its backup or its name
    return std::ranges::any_of(living, stands) || SurvivorsOf(survey, name).empty();
  });
  return {names.begin(), names.end()};
}

Result<std::uint64_t> EpochOfRestore(const FleetSurvey& survey, const std::string& name,
                                     CommandIndex last_index, const Restoration& wish) {
  const std::uint64_t last =
      std::max(LastEpochOf(survey, name), last_index.value() / FirstOfEpoch(1));
  const std::uint64_t now = EpochOfToday();
  if (wish.epoch == 0 && last < std::min(now + kEpochAheadMax, kEpochMax))
    return std::max(now, last + 1);
  if (wish.epoch > last && wish.epoch <= kEpochMax) return wish.epoch;
  return Status(
      ErrorCode::kConflict,
      name + " has had epoch " + std::to_string(last) + ", and needs a higher one. " +
          (wish.epoch == 0 ? "This machine's clock is behind that: set it, or give --epoch"
                           : "Leave out --epoch to take the time of day"));
}

Result<RestorePlan> PlanRestore(const FleetSurvey& survey,
                                const std::map<std::string, BackupToRestore>& backups,
                                const Restoration& wish) {
  Result<Placer> placer = Placer::Make(survey, wish.hosts);
  if (!placer) return placer.error();
  RestorePlanner planner(survey, wish, *std::move(placer));
  RestorePlan& plan = planner.plan();
  for (const auto& [name, backup] : backups) {
    const Status added = planner.Add(name, backup);
    if (added.code() == ErrorCode::kUnavailable) return added;
    if (!added.ok()) plan.refusals.push_back(added);
  }
  if (plan.kept.size() + plan.deleted.size() == backups.size()) return plan;
  const Status stopped = CheckSilentAreGone(survey, wish);
  return stopped.ok() ? Result<RestorePlan>(std::move(plan)) : stopped;
}

}  // namespace paxos::service::detail
