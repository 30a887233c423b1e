#include "service/group/server_threads.h"

#include <future>
#include <system_error>
#include <utility>

#include "net/loop/shared_reactor.h"
#include "net/service/future.h"
#include "paxos/disk_state.h"
#include "service/group/hosted_group.h"

namespace paxos::service::detail {
namespace {

bool NeedsOwnReactor(ServiceMachine& machine, const LaunchOptions& options) {
  if (!options.hosted) return options.io == nullptr;
  return machine.disk_state() != nullptr && !machine.disk_state()->MayChangeThreads();
}

std::unique_ptr<storage::Worker> MakeWorker(bool has_own_reactor, HostedGroup* group) {
  if (has_own_reactor) return std::make_unique<storage::Worker>(nullptr, "q-reactor");
  return group != nullptr ? std::make_unique<storage::Worker>(&group->machine_pool()) : nullptr;
}

}  // namespace

ServerThreads::ServerThreads(ServiceMachine& machine, const LaunchOptions& options,
                             std::function<void()> at_stop)
    : has_own_reactor_(NeedsOwnReactor(machine, options)),
      has_errands_(options.has_standby_thread && (has_own_reactor_ || options.hosted)),
      worker_(MakeWorker(has_own_reactor_, options.hosted.get())),
      loop_(has_own_reactor_ ? nullptr : options.io) {
  if (has_own_reactor_)
    loop_.RunThrough(std::bind_front(&storage::Worker::Do, worker_.get()), std::move(at_stop));
  else if (options.hosted)
    loop_.RunThrough(std::bind_front(&ServerThreads::RunEndOfGroup, this), std::move(at_stop));
}

bool ServerThreads::PrepareForSlices() {
  if (!has_errands_) return false;
  if (net::detail::Tenant* tenant = loop_.runtime().tenant())
    tenant->SetErrandPool(std::bind_front(&storage::Worker::Do, worker_.get()));
  else
    loop_.runtime().PrepareForErrands({});
  return true;
}

void ServerThreads::RunAtMachine(const std::function<void()>& work) {
  if (!has_own_reactor_) return work();
  const auto task = std::make_shared<std::packaged_task<void()>>(work);
  std::future<void> done = task->get_future();
  worker_->Do([task] { (*task)(); });
  done.get();
}

// The end gets a thread for itself, since it waits for whatever of the group hangs. The worker
// starts it, so that `closer_` is set before this object can go.
void ServerThreads::RunEndOfGroup(std::function<void()> end) {
  const auto run = [end = std::move(end)] {
    const LoopThread mark;
    end();
  };
  worker_->Do([this, run] {
    try {
      closer_ = paxos::detail::StartThread("q-closer", run);
    } catch (const std::system_error&) {
      run();
    }
  });
}

}  // namespace paxos::service::detail
