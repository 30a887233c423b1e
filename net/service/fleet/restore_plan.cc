#include "net/service/fleet/restore_plan.h"

#include <algorithm>
#include <set>

#include "net/service/fleet/ending.h"
#include "net/service/fleet/mismatches.h"

namespace paxos::service::detail {
namespace {

// How far an epoch may be ahead of the clock. Quick restores each add a second.
constexpr std::uint64_t kEpochAheadMax = 60;

// A group that is only cut off would go on serving beside its successor.
Status CheckSilentAreGone(const Survey& survey, const Restoration& wish) {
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

bool IsMadeOf(const Survey& survey, const std::string& name, const LivingInstance& instance,
              const BackupToRestore& backup) {
  const Origin origin{instance.key.epoch, backup.checksum};
  const std::vector<NodeId>& founders = survey.groups.at(name).members.founders;
  return origin.epoch > 0 && std::ranges::any_of(survey.hosts, [&](const HostInfo& host) {
           return std::ranges::count(founders, FounderIdIn(origin, name, host.self.name)) > 0;
         });
}

bool HasMostDirectories(const LivingInstance& instance) {
  return 2 * instance.hosts.size() > instance.record.homes.size();
}

// Directories count that cannot run at the moment, since they may be newer than the backup. And a
// replica that is at work may reach voters that this command does not.
bool MayHaveMajority(const LivingInstance& instance, const std::string& name) {
  const auto is_at_work = [&](const HostInfo* host) {
    return paxos::detail::IsAtWork(host->ReplicaOf(name)->verdict);
  };
  return HasMostDirectories(instance) || std::ranges::any_of(instance.hosts, is_at_work);
}

// Until it runs, a replica does not tell who its members are.
Status CheckNoneStarts(const Survey& survey, const std::string& name) {
  for (const HostInfo& host : survey.hosts) {
    const ReplicaInfo* const replica = host.ReplicaOf(name);
    if (replica != nullptr && !replica->members && IsUnsettled(*replica))
      return {ErrorCode::kUnavailable, name + " is starting on host " + host.self.name};
  }
  return Status::Ok();
}

// Commands of sessions count too, so a replica that is ahead need not have later calls.
Status CheckNoneIsNewer(const std::string& name, const LivingInstance& instance,
                        const BackupToRestore& backup) {
  const bool is_another = backup.instance && !MayBeSame(instance.key, *backup.instance);
  for (const HostInfo* host : instance.hosts) {
    const std::optional<NodeStatus>& status = host->ReplicaOf(name)->status;
    if (!is_another && status && status->applied_index <= backup.last_index) continue;
    const std::string has = is_another || !status
                                ? " may have calls that the backup lacks"
                                : " has applied command " + ShortText(status->applied_index) +
                                      ", and the backup ends at " + ShortText(backup.last_index);
    return {ErrorCode::kConflict,
            name + " is not restored, since its replica on host " + host->self.name + has +
                ". To keep those calls, Salvage that directory, and restore the salvaged file. To "
                "give them up, add --lose-calls"};
  }
  return Status::Ok();
}

class RestorePlanner {
 public:
  RestorePlanner(const Survey& survey, const Restoration& wish, Placer placer)
      : survey_(survey), wish_(wish), placer_(std::move(placer)) {}

  Status Add(const std::string& name, const BackupToRestore& backup) {
    const std::vector<LivingInstance> living = LivingInstancesOf(survey_, name);
    const auto standing = std::ranges::find_if(
        living, [&](const LivingInstance& each) { return MayHaveMajority(each, name); });
    if (standing != living.end() && !HasMostDirectories(*standing))
      return {ErrorCode::kUnavailable,
              name + " has lost most of its voters, but one still knows a leader"};
    if (living.size() == 1 && !living.front().hosts.empty() &&
        IsMadeOf(survey_, name, living.front(), backup)) {
      if (GoOnWith(name, {living.front().key.epoch, backup.checksum})) return Status::Ok();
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
    if (wish_.groups.empty()) return Keep(name);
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

  [[nodiscard]] bool IsInterruptedRestore(const std::string& name, const LivingInstance& instance,
                                          const BackupToRestore& backup) const {
    return !instance.hosts.empty() && IsMadeOf(survey_, name, instance, backup) &&
           !IsFounded(survey_.groups.at(name).members);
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
    for (const LivingInstance& each : living) {
      if (wish_.accepts_loss || IsInterruptedRestore(name, each, backup)) continue;
      if (Status kept = CheckNoneIsNewer(name, each, backup); !kept.ok()) return kept;
    }
    const Result<std::uint64_t> epoch = EpochFor(name, backup);
    if (!epoch) return epoch.error();
    const std::size_t before = backup.homes.empty() ? Placement{}.replicas : backup.homes.size();
    auto founders = placer_.Place(name, wish_.replicas != 0 ? wish_.replicas : before,
                                  {.preferred = backup.homes, .needs_register = true});
    if (!founders) return founders.error().Annotate(name);
    plan_.groups.push_back({name, *std::move(founders), {*epoch, backup.checksum}});
    Register& ending = plan_.endings[name];
    for (LivingInstance each : living) {
      each.record.fate = Fate::kReplaced;
      ending.Note(name, each.key, each.record);
    }
    return Status::Ok();
  }

  [[nodiscard]] Result<std::uint64_t> EpochFor(const std::string& name,
                                               const BackupToRestore& backup) const {
    const std::uint64_t last =
        std::max(LastEpochOf(survey_, name), backup.last_index.value() / FirstOfEpoch(1));
    const std::uint64_t now = EpochOfToday();
    if (wish_.epoch == 0 && last < std::min(now + kEpochAheadMax, kEpochMax))
      return std::max(now, last + 1);
    if (wish_.epoch > last && wish_.epoch <= kEpochMax) return wish_.epoch;
    return Status(
        ErrorCode::kConflict,
        name + " has had epoch " + std::to_string(last) + ", and needs a higher one. " +
            (wish_.epoch == 0 ? "This machine's clock is behind that: set it, or give --epoch"
                              : "Leave out --epoch to take the time of day"));
  }

  const Survey& survey_;
  const Restoration& wish_;
  Placer placer_;
  RestorePlan plan_;
};

}  // namespace

Result<RestorePlan> PlanRestore(const Survey& survey,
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
