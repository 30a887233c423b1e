#include "service/fleet/search.h"

#include <algorithm>
#include <list>

#include "service/fleet/mismatches.h"

namespace paxos::service::detail {
namespace {

std::set<InstanceId> InstanceIdsOf(const HostAnswer& answer) {
  std::set<InstanceId> ids = answer.told ? answer.told->ids : std::set<InstanceId>{};
  for (const ReplicaInfo& replica : answer.host.replicas)
    if (replica.instance.id != InstanceId{}) ids.insert(replica.instance.id);
  return ids;
}

bool HaveAnIdInCommon(const std::set<InstanceId>& one, const std::set<InstanceId>& other) {
  return std::ranges::any_of(one, [&](InstanceId id) { return other.contains(id); });
}

Fleet FleetOf(const std::vector<const HostAnswer*>& answers) {
  Fleet fleet;
  for (const HostAnswer* answer : answers) {
    fleet.addresses.push_back(answer->host.address);
    if (answer->told) fleet.known.Merge(answer->told->known);
    for (const ReplicaInfo& replica : answer->host.replicas) NoteReplica(fleet.known, replica);
  }
  std::ranges::sort(fleet.addresses);
  return fleet;
}

// Such a register can do no harm to the fleet that takes it over.
bool HasOnlyEndedGroups(const Fleet& fleet) {
  return fleet.known.OnlyRetired() == Register{} &&
         std::ranges::none_of(fleet.known.groups(),
                              [&](const auto& each) { return fleet.known.Expects(each.first); });
}

}  // namespace

std::set<InstanceId> InstanceIdsIn(const Register& known) {
  std::set<InstanceId> ids;
  for (const auto& [name, instances] : known.groups()) {
    for (const auto& [key, record] : instances)
      if (key.id != InstanceId{}) ids.insert(key.id);
  }
  return ids;
}

Search::Search(const std::vector<std::string>& given, const std::string& cluster,
               const Register& also)
    : also_(also) {
  for (const std::string& address : given) {
    wanted_[address];
    asked_.emplace(address, cluster);
  }
}

Search::Round Search::TakeRound() {
  Round round;
  for (auto& [address, what] : std::exchange(wanted_, {})) {
    for (const ReplicaInfo& replica : answers_[address].host.replicas)
      if (!replica.group.empty()) what.groups.insert(replica.group);
    round.emplace_back(address, std::move(what));
  }
  return round;
}

void Search::OnAnswers(const Round& round, std::vector<HostAnswer> answers) {
  for (std::size_t i = 0; i < round.size(); ++i) {
    const HostInfo& there = answers[i].host;
    if (const MemberInfo& wanted = round[i].second.member; IsStranger(answers[i], wanted)) {
      answers[i] = {{.address = there.address,
                     .trouble = {ErrorCode::kUnavailable,
                                 "host " + there.self.name + " of another fleet is at its address"},
                     .self = wanted,
                     .is_gone = there.self.client_address == there.address}};
    }
    answers[i].host.is_apart = goes_by_register_;
    answers_[round[i].first] = std::move(answers[i]);
  }
  displaced_.clear();
  const FleetSurvey so_far = Conclude();
  for (const auto& [name, group] : so_far.groups) {
    for (const MemberStatus& each : group.members.members)
      if (so_far.FindReplica(name, each.member.node) == nullptr) LookFor(each.member, name, so_far);
  }
  if (!wanted_.empty()) return;
  goes_by_register_ = true;
  for (const auto& [name, group] : so_far.groups)
    if (group.leader.empty()) LookForHomes(name, so_far);
  for (const auto& [name, mismatch] : so_far.mismatches) LookForHomes(name, so_far);
}

// Nobody has listed it: a host of another fleet has taken over the address of a member.
bool Search::IsStranger(const HostAnswer& answer, const MemberInfo& wanted) const {
  if (wanted.name.empty() || answer.host.self.name == wanted.name) return false;
  std::set<InstanceId> ours = InstanceIdsIn(also_);
  for (const auto& [address, earlier] : answers_) ours.merge(InstanceIdsOf(earlier));
  const std::set<InstanceId> theirs = InstanceIdsOf(answer);
  return !ours.empty() && !theirs.empty() && !HaveAnIdInCommon(theirs, ours);
}

// The replicas that are found may not run, or may have been left behind.
void Search::LookForHomes(const std::string& group, const FleetSurvey& so_far) {
  for (const LivingInstance& instance : LivingInstancesOf(so_far, group)) {
    for (const auto& each : instance.record.homes) {
      const MemberInfo home{.name = each.first, .client_address = each.second.address};
      const auto is_it = [&](const HostInfo* host) {
        return host->self.name == home.name || host->self.client_address == home.client_address;
      };
      if (std::ranges::none_of(instance.hosts, is_it) &&
          !so_far.known.retired_hosts().contains(home.name))
        LookFor(home, group, so_far);
    }
  }
}

void Search::LookFor(const MemberInfo& member, const std::string& group,
                     const FleetSurvey& so_far) {
  const std::string& address = member.client_address;
  if (address.empty()) return;
  const bool is_new = asked_.emplace(address, group).second;
  const auto found = answers_.find(address);
  if (found == answers_.end() || (is_new && found->second.host.is_lone)) {
    wanted_[address].member = member;
    wanted_[address].groups.insert(group);
    return;
  }
  HostInfo& there = found->second.host;
  if (!there.trouble.ok() && there.self.name.empty()) there.self = member;
  const HostInfo* const named = so_far.FindHost(member.name);
  if (there.self.name == member.name || there.self.name.empty() || member.name.empty() ||
      (named != nullptr && named->trouble.ok()))
    return;
  // A host that has other addresses of its own may be there only for a while.
  displaced_[member.name] = {
      .address = address,
      .trouble = there.trouble.ok() ? Status(ErrorCode::kUnavailable,
                                             "host " + there.self.name + " is at its address")
                                    : there.trouble,
      .self = member,
      .is_gone = there.trouble.ok() && there.self.client_address == address};
}

// A host may have answered at two addresses.
FleetSurvey Search::Conclude() const {
  std::vector<HostInfo> hosts;
  for (const auto& [address, answer] : answers_) {
    const auto is_same = [&one = answer.host](const HostInfo& other) {
      return other.trouble.ok() && other.self == one.self;
    };
    if (!answer.host.trouble.ok() || std::ranges::none_of(hosts, is_same))
      hosts.push_back(answer.host);
  }
  for (const auto& [name, host] : displaced_) hosts.push_back(host);
  return SurveyOf(std::move(hosts), MergeRegisters());
}

std::vector<Fleet> Search::FindFleets() const {
  struct Linked {
    std::set<InstanceId> ids{};
    std::vector<const HostAnswer*> answers{};
  };
  std::list<Linked> all;
  for (const auto& [address, answer] : answers_) {
    Linked linked{InstanceIdsOf(answer), {&answer}};
    if (linked.ids.empty()) continue;
    for (auto other = all.begin(); other != all.end();) {
      if (!HaveAnIdInCommon(linked.ids, other->ids)) {
        ++other;
        continue;
      }
      linked.ids.merge(other->ids);
      linked.answers.append_range(other->answers);
      other = all.erase(other);
    }
    all.push_back(std::move(linked));
  }
  if (all.size() < 2) return {};
  std::vector<Fleet> fleets;
  for (const Linked& each : all) {
    if (Fleet fleet = FleetOf(each.answers); !HasOnlyEndedGroups(fleet))
      fleets.push_back(std::move(fleet));
  }
  if (fleets.size() < 2) fleets.clear();
  return fleets;
}

// A retired host is not believed.
Register Search::MergeRegisters() const {
  const auto is_retired = [this](const HostInfo& host) {
    return std::ranges::any_of(answers_, [&](const auto& each) {
      return each.second.told && each.second.told->known.retired_hosts().contains(host.self.name);
    });
  };
  std::vector<const ToldRegister*> distinct;
  for (const auto& [address, answer] : answers_) {
    if (answer.told && std::ranges::count(distinct, answer.told.get()) == 0 &&
        !is_retired(answer.host))
      distinct.push_back(answer.told.get());
  }
  Register known = also_;
  for (const ToldRegister* told : distinct) known.MergeGroups(told->known);
  // If no host may use all groups, an administrator has told each of them.
  for (const ToldRegister* told : distinct) {
    const Register retired = told->known.OnlyRetired();
    const auto agrees = [&](const ToldRegister* other) { return other->known.Includes(retired); };
    if (known.IsAllNamedBy(told->holder) || std::ranges::all_of(distinct, agrees))
      known.Merge(retired);
  }
  return known;
}

}  // namespace paxos::service::detail
