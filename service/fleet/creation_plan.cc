#include "service/fleet/creation_plan.h"

#include <algorithm>
#include <set>

#include "quorate/admin.h"
#include "service/files/host_directory.h"
#include "service/fleet/mismatches.h"

namespace paxos::service::detail {
namespace {

// Clients may have been told to use the tagged name, or may be about to be.
Status CheckHasNoTaggedHeir(const FleetSurvey& survey, const std::string& name) {
  const auto heir_in = [&](const auto& groups, const auto& counts) -> std::string {
    for (auto each = groups.lower_bound(name + "+");
         each != groups.end() && each->first.starts_with(name + "+"); ++each)
      if (EndsInBackupTag(each->first) && WithoutBackupTag(each->first) == name &&
          counts(each->first))
        return each->first;
    return "";
  };
  std::string heir = heir_in(survey.groups, [](const std::string& /*group*/) { return true; });
  if (heir.empty())
    heir = heir_in(survey.known.groups(),
                   [&](const std::string& group) { return survey.known.Expects(group); });
  if (heir.empty()) return Status::Ok();
  return {ErrorCode::kConflict,
          name + " was restored as " + heir + ", so a new " + name + " would be empty beside it"};
}

// Two groups of one name would each take a part of its calls, and an empty one would hide a loss.
Status CheckIsNew(const FleetSurvey& survey, const std::string& name) {
  if (survey.known.InstancesOf(name).empty()) {
    for (const HostInfo& host : survey.hosts) {
      if (std::ranges::binary_search(host.given_up, name))
        return {ErrorCode::kConflict,
                "host " + host.self.name + " has had a group " + name +
                    ". List the hosts that have it today, or choose another name"};
    }
  }
  if (Status alone = CheckHasNoTaggedHeir(survey, name); !alone.ok()) return alone;
  if (EndsInBackupTag(name))
    return {ErrorCode::kInvalidArgument, "a name with a backup's tag is only for a restored group"};
  return CheckAllAnswer(survey, ", and may have " + name +
                                    " already. Start it, or drain it and leave its address out");
}

// Clients with the same addresses as this command would not find the group.
Status CheckIsNotApart(const FleetSurvey& survey, const std::string& name) {
  AdminClient::Names homes;
  for (const HostInfo& host : survey.hosts) {
    if (host.ReplicaOf(name) == nullptr) continue;
    if (!host.is_apart) return Status::Ok();
    homes.push_back(host.self.name);
  }
  if (homes.empty()) return Status::Ok();
  return {ErrorCode::kConflict,
          name + " exists on " + ListOfNames(homes) + ", which the endpoints lack: add them"};
}

// A replica that is left over is about to go.
Status CheckMayBeCreated(const FleetSurvey& survey, const std::string& name) {
  if (Status named = CheckGroupName(name); !named.ok()) return named.Annotate("group " + name);
  const auto found = survey.mismatches.find(name);
  if (found == survey.mismatches.end()) return CheckIsNotApart(survey, name);
  const Status& why = found->second.status;
  if (found->second.kind == Mismatch::Kind::kLeftOver) return why;
  return {ErrorCode::kConflict, why.message()};
}

Status CheckRegisterHasRoom(const FleetSurvey& survey, const std::vector<NewGroup>& plan) {
  constexpr std::size_t kBytesOfAnEntry = 32;  // beside its names and addresses
  std::size_t bytes = plan.empty() ? 0 : Encode(survey.known).size();
  for (const NewGroup& group : plan) {
    bytes += kBytesOfAnEntry + group.name.size();
    for (const MemberInfo& founder : group.founders)
      bytes += 3 + founder.name.size() + founder.client_address.size();
  }
  if (bytes <= kRegisterBytesToCreateMax) return Status::Ok();
  return {ErrorCode::kConflict,
          "the register is full: it keeps each name that was ever founded, in at most 3 MiB"};
}

Result<NewGroup> PlanNewGroup(const FleetSurvey& survey, const std::string& name, Placer& placer,
                              std::size_t replicas) {
  if (Status is_new = CheckIsNew(survey, name); !is_new.ok()) return is_new;
  Origin origin;
  if (!survey.known.InstancesOf(name).empty())
    origin.epoch = std::max(EpochOfToday(), LastEpochOf(survey, name) + 1);
  auto founders = placer.Place(name, replicas);
  if (!founders) return founders.error();
  return NewGroup{name, *std::move(founders), origin};
}

Result<NewGroup> PlanRestOfCreation(const FleetSurvey& survey, const std::string& name) {
  const std::vector<NodeId>& founders = survey.groups.at(name).members.founders;
  if (IsRestored(founders))
    return Status(ErrorCode::kConflict, "the restore of " + name + " was interrupted: repeat that");
  Result<NewGroup> rest = PlanRestOfFounding(survey, name);
  if (rest) rest->origin.epoch = EpochOf(founders);
  return rest;
}

}  // namespace

// [N1] Every replica that is there must run, and so be able to say that the founding is not over.
Result<NewGroup> PlanRestOfFounding(const FleetSurvey& survey, const std::string& name) {
  for (const HostInfo& host : survey.hosts) {
    const ReplicaInfo* const replica = host.ReplicaOf(name);
    if (replica != nullptr && !replica->members)
      return Status(ErrorCode::kUnavailable,
                    name + " on host " + host.self.name + " is " + Describe(replica->verdict));
  }
  NewGroup group{name};
  for (const MemberStatus& each : survey.groups.at(name).members.members) {
    if (Status takes = CheckTakesOrders(survey, each.member.name); !takes.ok())
      return takes.Annotate("a founder of " + name);
    group.founders.push_back(each.member);
  }
  return group;
}

Result<std::vector<NewGroup>> PlanCreation(const FleetSurvey& survey,
                                           const AdminClient::Names& groups,
                                           const Placement& placement) {
  if (placement.replicas == 0)
    return Status(ErrorCode::kInvalidArgument, "a group needs a replica");
  Result<Placer> placer = Placer::Make(survey, placement.hosts);
  if (!placer) return placer.error();
  std::vector<NewGroup> plan;
  for (const std::string& name : std::set(groups.begin(), groups.end())) {
    if (Status may = CheckMayBeCreated(survey, name); !may.ok()) return may;
    const bool exists = survey.groups.contains(name);
    if (exists && IsFounded(survey.groups.at(name).members)) continue;
    const Result<NewGroup> group = exists ? PlanRestOfCreation(survey, name)
                                          : PlanNewGroup(survey, name, *placer, placement.replicas);
    if (!group) return group.error();
    plan.push_back(*group);
  }
  if (Status single = CheckHasNoTwins(survey); !single.ok() && !plan.empty()) return single;
  if (Status fits = CheckRegisterHasRoom(survey, plan); !fits.ok()) return fits;
  return plan;
}

std::uint64_t LastEpochOf(const FleetSurvey& survey, const std::string& name) {
  std::uint64_t last = survey.groups.contains(name) ? survey.groups.at(name).instance.epoch : 0;
  for (const auto& [key, record] : survey.known.InstancesOf(name)) last = std::max(last, key.epoch);
  return last;
}

Status CheckHasNeverServed(const FleetSurvey& survey, const std::string& name) {
  std::size_t witnesses = 0;
  for (const HostInfo& host : survey.hosts) {
    const ReplicaInfo* const replica = host.ReplicaOf(name);
    if (replica != nullptr &&
        (!replica->members || IsFounded(*replica->members) || replica->members->chosen > Slot{}))
      return {ErrorCode::kConflict,
              name + " may have served, by what host " + host.self.name + " has of it"};
    if (host.trouble.ok() && MemberNamed(survey.groups.at(name).members, host.self.name) != nullptr)
      ++witnesses;
  }
  if (2 * witnesses >= survey.groups.at(name).voters) return Status::Ok();
  return {ErrorCode::kUnavailable,
          "a majority of the founders of " + name + " does not answer, and may have served"};
}

}  // namespace paxos::service::detail
