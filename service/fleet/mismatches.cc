#include "service/fleet/mismatches.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

namespace paxos::service::detail {
namespace {

std::vector<std::string> HostNamesOf(const LivingInstance& instance) {
  std::set<std::string> names;
  for (const auto& [name, home] : instance.record.homes) names.insert(name);
  for (const HostInfo* host : instance.hosts) names.insert(host->self.name);
  return {names.begin(), names.end()};
}

Mismatch LossOf(const FleetSurvey& survey, const std::string& name,
                const std::vector<LivingInstance>& living) {
  const std::string advice = "`quoratectl restore` it, or `quoratectl delete` it";
  if (living.empty())
    return {Mismatch::Kind::kLost,
            {ErrorCode::kDamaged, name + " is lost: its restore was interrupted, so repeat that"}};
  const std::vector<std::string> homes = HostNamesOf(living.front());
  const auto may_come_back = [&](const std::string& home) {
    const HostInfo* const host = survey.FindHost(home);
    return !survey.known.retired_hosts().contains(home) &&
           (host == nullptr || (!host->trouble.ok() && !host->is_gone));
  };
  if (std::ranges::none_of(homes, may_come_back))
    return {Mismatch::Kind::kLost,
            {ErrorCode::kDamaged, name + " is lost: it was on " + ListOfNames(homes) +
                                      ", and no host has it. " + advice}};
  return {
      Mismatch::Kind::kLost,
      {ErrorCode::kUnavailable, name + " may be lost: it was on " + ListOfNames(homes) +
                                    ", and no host that answers has it. Start them, or " + advice}};
}

Mismatch TwinsOf(const std::string& name, const std::vector<LivingInstance>& living) {
  std::string text = name + " is the name of " + std::to_string(living.size()) + " groups: ";
  for (const LivingInstance& each : living) {
    text += "instance " + ShortText(each.key) + (each.hosts.empty() ? ", which was on " : " on ") +
            ListOfNames(HostNamesOf(each)) + (&each == &living.back() ? ". " : "; ");
  }
  return {Mismatch::Kind::kTwins,
          {ErrorCode::kDamaged,
           text + "Choose the one to give up, and `quoratectl delete " + name + " --instance ID`"}};
}

void NoteLeftOvers(FleetSurvey& survey, const HostInfo& host) {
  for (const ReplicaInfo& replica : host.replicas) {
    if (!survey.known.HasEnded(replica.group, replica.instance)) continue;
    const bool obeys = host.has_factory && KeepsRegister(host);
    survey.mismatches.try_emplace(
        replica.group,
        Mismatch{Mismatch::Kind::kLeftOver,
                 {ErrorCode::kUnavailable,
                  "host " + host.self.name + " still has a group " + replica.group +
                      " that was replaced or deleted. " +
                      (obeys ? "If that lasts, `quoratectl repair` the host"
                             : "Stop the host, and remove that group's directory")}});
  }
}

auto FreshnessOf(const MembersStatus& view) {
  return std::tuple(view.version, view.leader == view.node, view.chosen, !view.members.empty());
}

void CountVoters(const Survey& survey, const std::string& name, GroupInfo& group) {
  const MemberInfo* const leader =
      MemberWithId(group.members, group.members.leader.value_or(NodeId{}));
  bool is_at_work = false;
  for (const MemberStatus& each : group.members.members) {
    if (each.member.role != MemberRole::kVoter) continue;
    ++group.voters;
    const ReplicaInfo* const replica = survey.FindReplica(name, each.member.node);
    if (replica != nullptr && replica->verdict.is_ready) ++group.ready_voters;
    is_at_work = is_at_work || (replica != nullptr && paxos::detail::IsAtWork(replica->verdict));
  }
  if (leader != nullptr && is_at_work) group.leader = leader->name;
}

}  // namespace

std::vector<LivingInstance> LivingInstancesOf(const FleetSurvey& survey, const std::string& name) {
  std::vector<LivingInstance> living;
  for (const auto& [key, record] : survey.known.InstancesOf(name))
    if (record.IsAlive()) living.push_back({key, record});
  for (const HostInfo& host : survey.hosts) {
    const ReplicaInfo* const replica = host.is_retired ? nullptr : host.ReplicaOf(name);
    if (replica == nullptr || replica->instance.genesis == GenesisDigest{} ||
        survey.known.HasEnded(name, replica->instance))
      continue;
    auto found = std::ranges::find_if(
        living, [&](const LivingInstance& each) { return MayBeSame(each.key, replica->instance); });
    if (found == living.end()) found = living.insert(living.end(), {replica->instance});
    if (found->record.homes.empty() && replica->members)
      found->record = RecordOf(*replica->members);
    found->hosts.push_back(&host);
  }
  return living;
}

bool IsDeleted(const FleetSurvey& survey, const std::string& group) {
  const Register::Instances& instances = survey.known.InstancesOf(group);
  return !instances.empty() && !survey.groups.contains(group) &&
         std::ranges::all_of(instances,
                             [](const auto& each) { return each.second.fate == Fate::kDeleted; });
}

void CompareWithRegister(FleetSurvey& survey) {
  std::set<std::string> homes;
  const auto compare = [&](const std::string& name) {
    const std::vector<LivingInstance> living = LivingInstancesOf(survey, name);
    if (living.size() > 1) {
      survey.mismatches[name] = TwinsOf(name, living);
    } else if (!survey.groups.contains(name) && survey.known.Expects(name)) {
      survey.mismatches[name] = LossOf(survey, name, living);
    }
    for (const LivingInstance& each : living)
      for (const auto& [home, where] : each.record.homes)
        if (each.hosts.empty()) homes.insert(home);
  };
  for (const auto& [name, instances] : survey.known.groups()) compare(name);
  for (const auto& [name, group] : survey.groups)
    if (!name.empty() && !survey.known.groups().contains(name)) compare(name);
  for (HostInfo& host : survey.hosts) {
    host.is_in_use = host.is_in_use || homes.contains(host.self.name);
    NoteLeftOvers(survey, host);
  }
}

Status CheckMatchesRegister(const Survey& survey, const std::string& only) {
  const auto found = only.empty() ? survey.mismatches.begin() : survey.mismatches.find(only);
  if (found == survey.mismatches.end()) return Status::Ok();
  if (!only.empty() || survey.mismatches.size() == 1) return found->second.status;
  return found->second.status.Annotate(std::to_string(survey.mismatches.size()) +
                                       " names are not as the register says, such as this");
}

Status CheckHasNoTwins(const FleetSurvey& survey) {
  for (const auto& [name, mismatch] : survey.mismatches)
    if (mismatch.kind == Mismatch::Kind::kTwins)
      return {ErrorCode::kConflict,
              "this is refused while there are twins. " + mismatch.status.message()};
  return Status::Ok();
}

Status CheckIsOneFleet(const FleetSurvey& survey, const std::vector<std::string>& founded) {
  const std::set names(founded.begin(), founded.end());
  const auto is_being_founded = [&](const Fleet& fleet) {
    return fleet.known.OnlyRetired() == survey.fleets.front().known.OnlyRetired() &&
           std::ranges::all_of(fleet.known.groups(),
                               [&](const auto& each) { return names.contains(each.first); });
  };
  if (std::ranges::all_of(survey.fleets, is_being_founded)) return Status::Ok();
  std::string text = "these hosts belong to " + std::to_string(survey.fleets.size()) +
                     " fleets, which have never shared a group";
  for (const Fleet& fleet : survey.fleets)
    text += (&fleet == &survey.fleets.front() ? ": one at " : "; one at ") +
            ListOfNames(fleet.addresses);
  return {ErrorCode::kConflict,
          text + ". List only the hosts of one, or make them one for good with `quoratectl merge`"};
}

Status CheckCanMergeFleets(const FleetSurvey& survey) {
  if (Status single = CheckHasNoTwins(survey); !single.ok()) return single;
  for (const Fleet& fleet : survey.fleets) {
    for (const HostInfo& host : survey.hosts) {
      const std::string& name = host.self.name;
      if (!std::ranges::contains(fleet.addresses, host.address) ||
          fleet.known.retired_hosts().contains(name))
        continue;
      if (host.is_retired)
        return {ErrorCode::kConflict,
                "another fleet has retired the name of host " + name + ": replace that host first"};
      if (survey.FindHost(name) != &host)
        return {ErrorCode::kConflict, "two hosts have the name " + name + ": replace one first"};
    }
  }
  return Status::Ok();
}

std::string ListOfNames(const std::vector<std::string>& names) {
  std::string list;
  for (const std::string& name : names) list += (list.empty() ? "" : ", ") + name;
  return list;
}

FleetSurvey SurveyOf(std::vector<HostInfo> hosts, Register known) {
  std::ranges::sort(hosts, {},
                    [](const HostInfo& host) { return std::tie(host.self.name, host.address); });
  FleetSurvey survey{{.hosts = std::move(hosts),
                      .retired_hosts = known.retired_hosts(),
                      .retired_users = known.retired_users()},
                     std::move(known)};
  for (HostInfo& host : survey.hosts) {
    host.is_retired = survey.known.retired_hosts().contains(host.self.name);
    for (ReplicaInfo& replica : host.replicas) {
      replica.has_ended = survey.known.HasEnded(replica.group, replica.instance);
      if (host.is_retired || replica.has_ended) continue;
      GroupInfo& group = survey.groups[replica.group];
      if (!host.is_lone) NoteReplica(survey.known, replica);
      group.instance = std::max(group.instance, replica.instance);
      if (replica.members && FreshnessOf(*replica.members) > FreshnessOf(group.members))
        group.members = *replica.members;
    }
  }
  for (auto& [name, group] : survey.groups) CountVoters(survey, name, group);
  CompareWithRegister(survey);
  return survey;
}

}  // namespace paxos::service::detail
