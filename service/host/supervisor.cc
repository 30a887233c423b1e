#include "service/host/supervisor.h"

#include <future>
#include <utility>

#include "service/common/names.h"

namespace paxos::service::detail {

// A start mostly waits for syncs.
Supervisor::Supervisor(const Launcher& launcher)
    : launcher_(launcher), pool_(launcher.host().options.disk_threads, "q-supervisor") {}

void Supervisor::StartAll(const std::function<void()>& first) {
  net::detail::SharedPort& port = launcher_.host().network.peer_port();
  const std::vector<std::string> names = launcher_.host().groups.Names();
  for (const std::string& name : names) port.BeginStart(ClusterIdOf(name));
  first();
  const auto start = [](SupervisedGroup& group) {
    group.Start();
    return Status::Ok();
  };
  for (const std::string& name : names)
    Post(name, start, [&port, name](const Status& /*ok*/) { port.EndStart(ClusterIdOf(name)); });
}

void Supervisor::Post(const std::string& group, Step step,
                      std::function<void(const Status&)> then) {
  const paxos::detail::MutexLock lock(mutex_);
  if (is_closed_) return;
  Entry& entry = groups_[group];
  if (entry.group == nullptr)
    entry.group = std::make_unique<SupervisedGroup>(group, launcher_, pool_,
                                                    [this, group] { DropIfGone(group, 0); });
  ++entry.posted;
  entry.group->worker().Do(
      [this, group, &found = *entry.group, step = std::move(step), then = std::move(then)] {
        then(step(found));
        DropIfGone(group, 1);
      });
}

void Supervisor::DropIfGone(const std::string& name, std::size_t ended_posts) {
  const paxos::detail::MutexLock lock(mutex_);
  const auto found = groups_.find(name);
  Entry& entry = found->second;
  entry.posted -= ended_posts;
  if (is_closed_ || entry.posted > 0 || !entry.group->IsGone()) return;
  entry.group->worker().Stop();
  sweeper_.Do([gone = std::shared_ptr(std::move(entry.group))] {});
  groups_.erase(found);
}

Status Supervisor::Run(const std::string& group, Step step) {
  for (const Status& checked : {CheckMayWait(), CheckGroupName(group)})
    if (!checked.ok()) return checked.WithoutEffect();
  if (SupervisedGroup::IsInFactory())
    return {ErrorCode::kInvalidArgument,
            "this call of the host waits, and was made by its factory"};
  const auto done = std::make_shared<std::promise<Status>>();
  std::future<Status> outcome = done->get_future();
  Post(group, std::move(step), [done](const Status& status) { done->set_value(status); });
  return outcome.get();
}

std::shared_ptr<Service> Supervisor::ServiceOf(const std::string& group) const {
  const paxos::detail::MutexLock lock(mutex_);
  const auto found = groups_.find(group);
  return found != groups_.end() ? found->second.group->service() : nullptr;
}

void Supervisor::Close() {
  std::vector<storage::Worker*> workers;
  paxos::detail::MutexLock lock(mutex_);
  is_closed_ = true;
  workers.reserve(groups_.size());
  for (auto& [name, entry] : groups_) workers.emplace_back(&entry.group->worker())->Stop();
  lock.unlock();
  for (storage::Worker* worker : workers) worker->Join();
}

void Supervisor::DropGroups() {
  std::map<std::string, Entry> gone;  // outlives the lock
  const paxos::detail::MutexLock lock(mutex_);
  gone.swap(groups_);
}

}  // namespace paxos::service::detail
