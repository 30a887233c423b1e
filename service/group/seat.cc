#include "service/group/seat.h"

#include <future>
#include <system_error>
#include <utility>

#include "net/service/future.h"
#include "paxos/disk_state.h"
#include "service/group/build_id.h"
#include "service/group/hosted_group.h"

namespace paxos::service::detail {
namespace {

// While the reactor is held up, one of a lone group's two threads may be in a slow callback.
std::shared_ptr<Environment> EnvironmentFor(const LaunchOptions& options) {
  if (options.hosted) return options.hosted->environment;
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

Seat::Seat(ServiceMachine& machine, const LaunchOptions& options)
    : hosted_(options.hosted),
      handle_(hosted_ ? std::shared_ptr<GroupHandle>(hosted_, &hosted_->handle)
                      : std::make_shared<GroupHandle>()),
      environment_(EnvironmentFor(options)),
      own_reactor_(MustBePinned(machine, options) ? environment_->MakeReactor() : nullptr),
      loop_(own_reactor_ ? &own_reactor_->io() : options.io) {
  const auto at_stop = [this] { group_->OnLastTurn(); };
  if (own_reactor_) {
    loop_.runtime().tenant()->Pin();
    // The seat may be gone before a pool's thread has returned from this.
    loop_.EndThrough(std::bind_front(&net::detail::SharedReactor::RunOnOwnThread, own_reactor_),
                     at_stop);
    RunAtMachine([this] { pinned_thread_ = std::this_thread::get_id(); });
  } else if (hosted_) {
    loop_.EndThrough(std::bind_front(&Seat::RunEndOfGroup, this), at_stop);
  }
}

Seat::~Seat() {
  handle_->Stop();
  loop_.Join();
  handle_->OnDestroyed();
  RunAtMachine([this, may_wait = !IsLoopThread()] {
    if (may_wait) net::detail::LoopThreadMark() = false;  // for the machine's destructor
    group_.reset();                                       // if the loop has never run
    machine_.reset();
  });
}

Status Seat::Open(std::unique_ptr<ServiceMachine> machine, LaunchOptions options,
                  const Setup& setup) {
  options.log = handle_->Guarded(InUtf8(options.log));
  options.on_lead = handle_->Guarded(options.on_lead);
  options.on_lead_lost = handle_->Guarded(options.on_lead_lost);
  options.tuning.replica.program.build = BuildOf(*machine);
  Status opened;
  RunAtMachine([&] {
    const LoopThread mark;  // for the replay
    try {
      machine_.emplace(std::move(machine), options.log, &environment_->watchers());
      handle_->OnOpening(loop_, *machine_, options.log);
      auto group =
          Group::Start(loop_.runtime(), options, setup, *machine_, *handle_, PartsOfShell());
      if (!group) return void(opened = group.error());
      group_ = *std::move(group);
      Drive(options);
    } catch (...) {
      opened = StatusOfException();
    }
  });
  return opened.ok() ? handle_->why() : opened;
}

void Seat::Start(const GroupHandle::OnOutcome& on_end) {
  handle_->OnStarted(*group_);
  loop_.Start(std::bind_front(&Seat::TearDown, this),
              [this, on_end] { handle_->Conclude(on_end); });
}

void Seat::TearDown(const std::exception_ptr& thrown) {
  try {
    if (thrown) std::rethrow_exception(thrown);
    if (const auto of_last_slice = group_->scheduler().thrown())
      std::rethrow_exception(of_last_slice);
  } catch (...) {
    handle_->End(Ending::kFailed, StatusOfException());
  }
  group_.reset();
}

// A lone group has no file writer, since its end must not wait for a write that hangs.
ShellParts Seat::PartsOfShell() {
  ShellParts parts{.watchers = &environment_->watchers(), .replay = &handle_->replay()};
  parts.disk.log_pool = &environment_->disks();
  parts.disk.background_pool = &environment_->background();
  if (!hosted_) return parts;
  parts.file_writer = &file_writer_;
  parts.disk.table_files = hosted_->tables;
  parts.transport.shared_port = hosted_->ports.peers;
  parts.transport.trunks = hosted_->ports.trunks;
  return parts;
}

void Seat::RunAtMachine(const std::function<void()>& work) {
  if (!own_reactor_) return work();
  const auto task = std::make_shared<std::packaged_task<void()>>(work);
  std::future<void> done = task->get_future();
  own_reactor_->RunOnOwnThread([task] { (*task)(); });
  done.get();
}

void Seat::Drive(const LaunchOptions& options) {
  if (!hosted_ && !own_reactor_) return;
  paxos::detail::ApplyScheduler& scheduler = group_->scheduler();
  net::Runtime& runtime = loop_.runtime();
  net::detail::Tenant* const tenant = runtime.tenant();
  if (options.has_standby_thread) {
    machine_->OnStandbyThread();
    own_reactor_ ? scheduler.RunOn(std::bind_front(&Seat::RunPinned, this))
                 : scheduler.RunOn(std::bind_front(&net::Runtime::RunErrandThen, &runtime));
  }
  if (!own_reactor_) {
    scheduler.ExcuseWaits();
    return tenant->SetErrandPool(std::bind_front(&storage::Worker::Do, &machine_worker_));
  }
  runtime.BeginTurnsWith([this, &scheduler] {
    if (IsOnPinnedThread() || !scheduler.TryAccess()) return;
    scheduler.OnThreadAway(net::Now());
    RunPinned([] {}, [&scheduler] { scheduler.OnThreadBack(); });
  });
  if (!MayLendThread(options)) return;
  tenant->SetErrandPool(std::bind_front(&storage::detail::ThreadPool::Do, &environment_->disks()));
  group_->LendThread(std::bind_front(&net::Runtime::RunErrand, &runtime));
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
