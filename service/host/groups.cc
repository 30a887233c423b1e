#include "service/host/groups.h"

#include <algorithm>
#include <utility>

#include "service/common/names.h"

namespace paxos::service::detail {

using Phase = GroupHandle::Phase;

GroupHandle* HostGroups::HandleOf(const Taken& taken, Phase phase) {
  if (taken.group == nullptr || taken.group->handle.phase() != phase) return nullptr;
  return &taken.group->handle;
}

Result<std::shared_ptr<HostedGroup>> HostGroups::Take(const std::string& name,
                                                      std::unique_ptr<HostedGroup> group,
                                                      const CheckRoom& check_room) {
  const std::lock_guard lock(mutex_);
  if (taken_.contains(name))
    return Status(ErrorCode::kConflict, "it is in use on this host: destroy its Service first");
  if (check_room) {
    if (is_stopping_) return Status(ErrorCode::kUnavailable, "the host was stopped");
    const std::size_t on_trunks = on_trunks_ + (group->is_on_trunks() ? 1 : 0);
    if (Status room = check_room(counted_ + 1, on_trunks); !room.ok()) return room;
    ++counted_;
    on_trunks_ = on_trunks;
  }
  taken_[name] = {group.get(), check_room != nullptr};
  return std::shared_ptr<HostedGroup>(group.release(),
                                      [self = shared_from_this(), name](HostedGroup* gone) {
                                        self->Release(name, std::unique_ptr<HostedGroup>(gone));
                                      });
}

// The name stays taken until the last write to its directory is over.
void HostGroups::Release(const std::string& name, std::unique_ptr<HostedGroup> group) {
  std::unique_lock lock(mutex_);
  taken_.at(name).group = nullptr;
  if (group->handle.phase() == Phase::kDestroyed) {
    const ServerMetrics last = group->handle.metrics();
    AddCounters(past_, last);
    const ServerVerdict& end = last.facts.status.verdict;
    if (end.state == ServerState::kFailed || end.state == ServerState::kOutOfSpace) ++failures_;
    if (notes_.contains(name) && notes_[name].verdict.state == ServerState::kStopped)
      notes_[name].verdict = end;
  }
  const bool is_on_trunks = group->is_on_trunks();
  lock.unlock();
  group.reset();
  lock.lock();
  if (!taken_.extract(name).mapped().counts) return;
  --counted_;
  if (is_on_trunks) --on_trunks_;
}

void HostGroups::Note(const ReplicaInfo& replica) {
  const std::lock_guard lock(mutex_);
  notes_[replica.group] = replica;
}

void HostGroups::Expect(const std::string& name) {
  const std::lock_guard lock(mutex_);
  notes_.try_emplace(name, ReplicaInfo{.group = name, .verdict = VerdictOfMaking()});
}

void HostGroups::Forget(const std::string& name) {
  const std::lock_guard lock(mutex_);
  notes_.erase(name);
}

ServerVerdict HostGroups::VerdictOf(const std::string& name, const ReplicaInfo& note) const {
  const auto found = taken_.find(name);
  if (found == taken_.end() || found->second.group == nullptr) return note.verdict;
  return found->second.group->handle.replay().verdict().value_or(note.verdict);
}

HostMetrics HostGroups::Measure(Shown shown, const std::string& pattern) const {
  const net::Certified wanted{.groups = {pattern}};
  const std::lock_guard lock(mutex_);
  HostMetrics all{.past = past_, .failures = failures_};
  for (const auto& [name, taken] : taken_) {
    if (!net::detail::NamesGroup(wanted, name)) continue;
    if (const GroupHandle* started = HandleOf(taken, Phase::kStarted))
      all.groups.emplace(name, started->metrics());
    else if (const GroupHandle* destroyed = HandleOf(taken, Phase::kDestroyed))
      AddCounters(all.past, destroyed->metrics());
  }
  if (shown == Shown::kServices) return all;
  for (const auto& [name, note] : notes_) {
    if (all.groups.contains(name) || !net::detail::NamesGroup(wanted, name)) continue;
    const bool is_new = note.verdict.Has(VerdictCause::kJoining);
    all.groups[name].facts = {.status = {.verdict = VerdictOf(name, note)},
                              .cluster = ClusterIdOf(name),
                              .member_role = is_new ? MemberRole::kLearner : MemberRole::kVoter};
  }
  return all;
}

std::size_t HostGroups::size() const {
  const std::lock_guard lock(mutex_);
  return notes_.size();
}

std::vector<std::string> HostGroups::Names() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> names;
  names.reserve(notes_.size());
  for (const auto& [name, note] : notes_) names.push_back(name);
  return names;
}

std::optional<ReplicaInfo> HostGroups::Describe(const std::string& name) const {
  const std::lock_guard lock(mutex_);
  if (!notes_.contains(name)) return std::nullopt;
  ReplicaInfo replica = notes_.at(name);
  replica.verdict = VerdictOf(name, replica);
  GroupHandle* const group =
      taken_.contains(name) ? HandleOf(taken_.at(name), Phase::kStarted) : nullptr;
  if (group == nullptr) return replica;
  ServerMetrics metrics = group->metrics();
  replica.node = metrics.facts.members.node;
  replica.verdict = metrics.facts.status.verdict;
  // The note may be from before its directory was finished.
  if (replica.instance == InstanceKey{}) replica.instance = KeyOf(metrics.facts.members);
  replica.instance.id = metrics.instance;
  if (group->WaitFor(Duration{})) return replica;
  replica.moved = std::move(metrics.moved);
  replica.members = std::move(metrics.facts.members);
  replica.status = std::move(metrics.facts.status);
  return replica;
}

std::set<std::string> HostGroups::ChosenLeads() const {
  std::set<std::string> names;
  const std::lock_guard lock(mutex_);
  for (const auto& [name, taken] : taken_)
    if (taken.group != nullptr && taken.group->handle.is_lead_chosen()) names.insert(name);
  return names;
}

bool HostGroups::is_stopping() const {
  const std::lock_guard lock(mutex_);
  return is_stopping_;
}

std::map<std::string, MembersStatus> HostGroups::Members() const {
  std::map<std::string, MembersStatus> all;
  const std::lock_guard lock(mutex_);
  for (const auto& [name, taken] : taken_) {
    auto members = taken.group != nullptr ? taken.group->handle.MembersIfLed() : std::nullopt;
    if (members) all.emplace_hint(all.end(), name, *std::move(members));
  }
  return all;
}

void HostGroups::HandOver(const std::string& name, NodeId to) {
  const std::lock_guard lock(mutex_);
  const auto found = taken_.find(name);
  if (found != taken_.end() && found->second.group != nullptr)
    found->second.group->handle.HandOver(to);
}

void HostGroups::StopOne(const std::string& name) {
  const std::lock_guard lock(mutex_);
  const auto found = taken_.find(name);
  if (found != taken_.end() && found->second.group != nullptr) found->second.group->handle.Stop();
}

void HostGroups::Stop() {
  const std::lock_guard lock(mutex_);
  is_stopping_ = true;
  for (const auto& [name, taken] : taken_)
    if (taken.group != nullptr) taken.group->handle.Stop();
  stopping_.notify_all();
}

void HostGroups::Wait() {
  const auto has_ended = [](const auto& each) {
    GroupHandle* const started = HandleOf(each.second, Phase::kStarted);
    return started != nullptr && started->WaitFor(Duration{}).has_value();
  };
  std::unique_lock lock(mutex_);
  stopping_.wait(lock, [this] { return is_stopping_; });
  while (!std::ranges::all_of(taken_, has_ended))
    stopping_.wait_for(lock, std::chrono::milliseconds{10});
}

}  // namespace paxos::service::detail
