#include "net/service/host/groups.h"

#include <algorithm>
#include <utility>

namespace paxos::service::detail {

Result<std::shared_ptr<HostedGroup>> HostGroups::Take(const std::string& name,
                                                      std::unique_ptr<HostedGroup> group,
                                                      const CheckRoom& check_room) {
  const std::lock_guard lock(mutex_);
  if (taken_.contains(name))
    return Status(ErrorCode::kConflict, "it is in use on this host: destroy its Service first");
  if (check_room) {
    if (is_stopping_) return Status(ErrorCode::kUnavailable, "the host was stopped");
    std::size_t groups = 1;
    std::size_t on_trunks = group->is_on_trunks() ? 1 : 0;
    for (const auto& [other, taken] : taken_) {
      if (!taken.counts) continue;
      ++groups;
      if (taken.group != nullptr && taken.group->is_on_trunks()) ++on_trunks;
    }
    if (Status room = check_room(groups, on_trunks); !room.ok()) return room;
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
  lock.unlock();
  group.reset();
  lock.lock();
  taken_.erase(name);
}

std::map<std::string, ServerMetrics> HostGroups::Measure() const {
  std::map<std::string, ServerMetrics> all;
  const std::lock_guard lock(mutex_);
  for (const auto& [name, taken] : taken_) {
    auto metrics = taken.group != nullptr ? taken.group->metrics() : std::nullopt;
    if (metrics) all.emplace(name, *std::move(metrics));
  }
  return all;
}

std::map<std::string, MembersStatus> HostGroups::Members() const {
  std::map<std::string, MembersStatus> all;
  const std::lock_guard lock(mutex_);
  for (const auto& [name, taken] : taken_) {
    auto members = taken.group != nullptr ? taken.group->MembersIfLed() : std::nullopt;
    if (members) all.emplace_hint(all.end(), name, *std::move(members));
  }
  return all;
}

void HostGroups::HandOver(const std::string& name, NodeId to) {
  const std::lock_guard lock(mutex_);
  const auto found = taken_.find(name);
  if (found != taken_.end() && found->second.group != nullptr) found->second.group->HandOver(to);
}

void HostGroups::Stop() {
  const std::lock_guard lock(mutex_);
  is_stopping_ = true;
  for (const auto& [name, taken] : taken_)
    if (taken.group != nullptr) taken.group->Stop();
  stopping_.notify_all();
}

void HostGroups::Wait() {
  const auto has_ended = [](const auto& each) {
    return each.second.group != nullptr && each.second.group->HasEnded();
  };
  std::unique_lock lock(mutex_);
  stopping_.wait(lock, [this] { return is_stopping_; });
  while (!std::ranges::all_of(taken_, has_ended))
    stopping_.wait_for(lock, std::chrono::milliseconds{10});
}

}  // namespace paxos::service::detail
