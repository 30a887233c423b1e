#include "service/group/seat.h"

#include <future>
#include <system_error>
#include <utility>

#include "net/service/future.h"
#include "paxos/disk_state.h"
#include "service/group/hosted_group.h"

namespace paxos::service::detail {
namespace {

// While the reactor is held up, one of a lone group's two threads may be in a slow callback.
std::shared_ptr<Environment> EnvironmentFor(const LaunchOptions& options) {
  if (options.hosted) return options.hosted->environment();
  return std::make_shared<Environment>(
      Environment::Sizes{.loops = options.io == nullptr ? 2U : 0U});
}

bool MustBePinned(ServiceMachine& machine, const LaunchOptions& options) {
  if (!options.hosted) return options.io == nullptr;
  return machine.disk_state() != nullptr && !machine.disk_state()->MayChangeThreads();
}

// A host's groups share their syncs. And a leader whose sync hangs steps down, which `on_lead`
// could not tell from the same thread.
bool MayLendThread(const LaunchOptions& options) {
  return !options.hosted && (!options.on_lead || options.on_lead_lost);
}

}  // namespace

Seat::Seat(ServiceMachine& machine, const LaunchOptions& options, std::function<void()> at_stop)
    : is_lone_(!options.hosted),
      wants_errands_(options.has_standby_thread),
      may_lend_thread_(MayLendThread(options)),
      environment_(EnvironmentFor(options)),
      own_reactor_(MustBePinned(machine, options) ? environment_->MakeReactor() : nullptr),
      loop_(own_reactor_ ? &own_reactor_->io() : options.io) {
  if (own_reactor_) {
    loop_.runtime().tenant()->Pin();
    // The seat may be gone before a pool's thread has returned from this.
    loop_.EndThrough(std::bind_front(&net::detail::SharedReactor::RunOnOwnThread, own_reactor_),
                     std::move(at_stop));
    RunAtMachine([this] { pinned_thread_ = std::this_thread::get_id(); });
  } else if (options.hosted) {
    loop_.EndThrough(std::bind_front(&Seat::RunEndOfGroup, this), std::move(at_stop));
  }
}

ShellParts Seat::PartsOfShell() {
  ShellParts parts{.file_writer = file_writer(), .watchers = &watchers()};
  parts.disk.log_pool = &environment_->disks();
  parts.disk.background_pool = &environment_->background();
  return parts;
}

void Seat::RunAtMachine(const std::function<void()>& work) {
  if (!own_reactor_) return work();
  const auto task = std::make_shared<std::packaged_task<void()>>(work);
  std::future<void> done = task->get_future();
  own_reactor_->RunOnOwnThread([task] { (*task)(); });
  done.get();
}

bool Seat::Drive(Group& group) {
  paxos::detail::ApplyScheduler& scheduler = group.scheduler();
  net::Runtime& runtime = loop_.runtime();
  net::detail::Tenant* const tenant = runtime.tenant();
  if (is_lone_ && !own_reactor_) return false;
  if (!own_reactor_) {
    tenant->SetErrandPool(std::bind_front(&storage::Worker::Do, &machine_worker_));
    if (wants_errands_) scheduler.RunOn(std::bind_front(&net::Runtime::RunErrandThen, &runtime));
    return wants_errands_;
  }
  if (wants_errands_) scheduler.RunOn(std::bind_front(&Seat::RunPinned, this));
  runtime.BeginTurnsWith([this, &scheduler] {
    if (IsOnPinnedThread() || !scheduler.TryAccess()) return;
    scheduler.OnThreadAway(net::Now());
    RunPinned([] {}, [&scheduler] { scheduler.OnThreadBack(); });
  });
  if (may_lend_thread_) {
    tenant->SetErrandPool(
        std::bind_front(&storage::detail::ThreadPool::Do, &environment_->disks()));
    group.LendThread(std::bind_front(&net::Runtime::RunErrand, &runtime));
  }
  return wants_errands_;
}

// `then` frees the machine for the rest of its turn, so it waits for a turn on the pinned thread.
void Seat::RunPinned(std::function<void()> work, std::function<void()> then) {
  loop_.runtime().RunErrandThen(std::move(work), [this, then = std::move(then)] {
    IsOnPinnedThread() ? then() : RunPinned([] {}, then);
  });
}

// The end gets a thread for itself, since it waits for whatever of the group hangs. The worker
// starts it, so that `closer_` is set before this object can go.
void Seat::RunEndOfGroup(std::function<void()> end) {
  const auto run = [end = std::move(end)] {
    const LoopThread mark;
    end();
  };
  machine_worker_.Do([this, run] {
    try {
      closer_ = paxos::detail::StartThread("q-closer", run);
    } catch (const std::system_error&) {
      run();
    }
  });
}

}  // namespace paxos::service::detail
