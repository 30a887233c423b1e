#include "service/files/register.h"

#include <algorithm>

#include "paxos/codec/archive.h"
#include "paxos/codec/crc32c.h"
#include "paxos/session/tie.h"
#include "service/common/epoch.h"
#include "service/files/host_directory.h"

namespace paxos::service::detail {
namespace {

void MergeRecord(InstanceRecord& ours, const InstanceRecord& theirs) {
  ours.fate = std::max(ours.fate, theirs.fate);
  if (theirs.version < ours.version) return;
  if (theirs.version > ours.version) ours.homes.clear();
  ours.version = theirs.version;
  for (const auto& [name, told] : theirs.homes) {
    Home& home = ours.homes[name];
    home = {std::max(home.address, told.address), home.has_deleted || told.has_deleted};
  }
}

// A living instance that was noted before it had its id gives way to the entry with the id.
void MergeInstances(Register::Instances& ours, const Register::Instances& theirs) {
  for (const auto& [key, record] : theirs) MergeRecord(ours[key], record);
  for (auto at = ours.begin(); at != ours.end();) {
    const auto next = std::next(at);
    if (at->first.id == InstanceId{} && at->second.fate == Fate::kLiving && next != ours.end() &&
        MayBeSame(at->first, next->first))
      ours.erase(at);
    at = next;
  }
}

}  // namespace

InstanceKey KeyOf(const Genesis& genesis) {
  return {EpochOf(genesis.membership.voters()), genesis.digest()};
}

InstanceKey KeyOf(const MembersStatus& members) {
  const std::set founders(members.founders.begin(), members.founders.end());
  if (founders.empty() || founders.size() > kVotersMax || founders.contains(NodeId{})) return {};
  return KeyOf(Genesis{members.alpha, Membership(std::vector(founders.begin(), founders.end()))});
}

bool MayBeSame(const InstanceKey& one, const InstanceKey& other) {
  return one.epoch == other.epoch && one.genesis == other.genesis &&
         !paxos::detail::AreOtherInstances(one.id, other.id);
}

std::string ShortText(const InstanceKey& key) {
  std::string digits;
  for (std::uint32_t rest = Crc32c(Encode(key)); digits.size() < 8; rest /= 16)
    digits += "0123456789abcdef"[rest % 16];
  return digits;
}

bool InstanceRecord::IsAlive() const {
  return fate == Fate::kLiving &&
         std::ranges::any_of(homes, [](const auto& each) { return !each.second.has_deleted; });
}

InstanceRecord RecordOf(const MembersStatus& members) {
  InstanceRecord record{.version = members.version};
  for (const MemberStatus& each : members.members) {
    if (each.member.role == MemberRole::kVoter)
      record.homes[each.member.name].address = each.member.client_address;
  }
  return record;
}

Result<Register> Register::Parse(std::string_view bytes) {
  Result<Register> known = Decode<Register>(bytes);
  if (!known) return known;
  if (Status valid = known->Validate(); !valid.ok()) return valid;
  return known;
}

Status Register::Validate() const {
  for (const auto& [name, instances] : groups_) {
    if (!CheckGroupName(name).ok() || instances.empty())
      return {ErrorCode::kDamaged, "it lists a group that cannot be"};
  }
  if (retired_hosts_.contains("") || retired_users_.contains(""))
    return {ErrorCode::kDamaged, "it retires the empty name"};
  return Status::Ok();
}

void Register::Note(const std::string& group, const InstanceKey& key,
                    const InstanceRecord& record) {
  MergeInstances(groups_[group], {{key, record}});
}

void Register::MergeGroups(const Register& other) {
  for (const auto& [name, instances] : other.groups_) MergeInstances(groups_[name], instances);
}

void Register::Merge(const Register& other) {
  MergeGroups(other);
  retired_hosts_.insert(other.retired_hosts_.begin(), other.retired_hosts_.end());
  retired_users_.insert(other.retired_users_.begin(), other.retired_users_.end());
}

bool Register::Includes(const Register& other) const {
  for (const auto& [name, theirs] : other.groups_) {
    const Instances& ours = InstancesOf(name);
    if (ours == theirs) continue;
    Instances merged = ours;
    MergeInstances(merged, theirs);
    if (merged != ours) return false;
  }
  return std::ranges::includes(retired_hosts_, other.retired_hosts_) &&
         std::ranges::includes(retired_users_, other.retired_users_);
}

const Register::Instances& Register::InstancesOf(const std::string& group) const {
  static const Instances& kNone = *new Instances;  // outlives a global host
  const auto found = groups_.find(group);
  return found != groups_.end() ? found->second : kNone;
}

bool Register::Expects(const std::string& group) const {
  return std::ranges::any_of(InstancesOf(group), [](const auto& each) {
    return each.second.IsAlive() || each.second.fate == Fate::kReplaced;
  });
}

bool Register::HasEnded(const std::string& group, const InstanceKey& key) const {
  bool has_ended = false;
  for (const auto& [listed, record] : InstancesOf(group)) {
    if (key.id != InstanceId{} ? listed != key : !MayBeSame(listed, key)) continue;
    if (record.fate == Fate::kLiving) return false;
    has_ended = true;
  }
  return has_ended;
}

bool Register::IsOfSameFleet(const Register& other) const {
  for (const auto& [name, theirs] : other.groups_) {
    for (const auto& [key, record] : theirs)
      if (key.id != InstanceId{} && InstancesOf(name).contains(key)) return true;
  }
  return false;
}

Register Register::Within(const net::Certified& who) const {
  Register part = *this;
  std::erase_if(part.groups_,
                [&](const auto& each) { return !net::detail::NamesGroup(who, each.first); });
  return part;
}

bool Register::IsAllNamedBy(const net::Certified& who) const {
  return std::ranges::all_of(
      groups_, [&](const auto& each) { return net::detail::NamesGroup(who, each.first); });
}

Register Register::OnlyRetired() const {
  Register part;
  part.retired_hosts_ = retired_hosts_;
  part.retired_users_ = retired_users_;
  return part;
}

Register Believed(const Register& theirs, const net::Certified& sender, const Register& ours) {
  Register part = theirs.Within(sender);
  if (ours.IsAllNamedBy(sender)) return part;
  Register only_groups;
  only_groups.MergeGroups(part);
  return only_groups;
}

std::uint64_t DigestOfRegister(std::string_view bytes) {
  return (std::uint64_t{bytes.size()} + 1) << 32 | Crc32c(bytes);
}

}  // namespace paxos::service::detail
