#include "service/group/running_server.h"

#include <atomic>
#include <csignal>
#include <cstdlib>
#include <utility>

#include "paxos/status/health.h"
#include "service/group/build_id.h"
#include "service/group/hosted_group.h"

namespace paxos::service::detail {
namespace {

constexpr Duration kBetweenStatuses = std::chrono::milliseconds{100};

// The program has begun to destroy the statics that it had before its first server.
std::atomic<bool> is_exiting = false;

void WatchForExit() {
  [[maybe_unused]] static const int error = std::atexit([] { is_exiting = true; });
}

// A program may delete the directory at kNotFound, so only a removal says that.
Status AsFailure(const Status& why) {
  return why.code() == ErrorCode::kNotFound ? Status(ErrorCode::kIo, why.message()) : why;
}

ServerMetrics MetricsInChild() {
  ServerMetrics metrics;
  paxos::detail::SetVerdict(metrics.facts.status, paxos::detail::VerdictOfEnd(BelongsToParent()));
  metrics.facts.status.role = NodeRole::kFailed;
  return metrics;
}

}  // namespace

using paxos::detail::MutexLock;

template <class Callback>
Callback RunningServer::Guarded(Callback callback) {
  if (!callback) return callback;
  return [this, callback = std::move(callback)](const auto&... arguments) {
    try {
      callback(arguments...);
    } catch (...) {
      const Status why = AsFailure(StatusOfException());
      loop_.Post([this, why] { End(Ending::kFailed, why); });
      const MutexLock lock(mutex_);
      if (callback_failure_.ok()) callback_failure_ = why;
    }
  };
}

RunningServer::RunningServer(ServiceMachine& machine, const LaunchOptions& options)
    : hosted_(options.hosted),
      seat_(machine, options, [this] { OnStopped(); }),
      log_(Guarded(InUtf8(options.log))),
      history_(options.directory, log_, seat_.file_writer()) {}

RunningServer::~RunningServer() {
  Stop();
  loop_.Join();
  monitor_.reset();
  if (hosted_) hosted_->OnGone();
  seat_.RunAtMachine([this, may_wait = !IsLoopThread()] {
    if (may_wait) net::detail::LoopThreadMark() = false;  // for the machine's destructor
    server_.reset();                                      // if the loop has never run
    machine_.reset();
  });
}

Status RunningServer::Open(std::unique_ptr<ServiceMachine> machine, LaunchOptions options,
                           const Setup& setup) {
  options.log = log_;
  options.tuning.replica.program.build = BuildOf(*machine);
  options.on_lead = Guarded(options.on_lead);
  options.on_lead_lost = Guarded(options.on_lead_lost);
  {
    const MutexLock lock(mutex_);
    paxos::detail::SetVerdict(metrics_.facts.status, paxos::detail::VerdictOfReplay());
  }
  Status opened;
  seat_.RunAtMachine([&] {
    const LoopThread mark;  // for the replay
    try {
      machine_.emplace(std::move(machine), log_, &seat_.watchers());
      if (!options.http.empty()) opened = OpenMonitor(options.http);
      if (opened.ok()) opened = OpenHere(options, setup);
    } catch (...) {
      opened = StatusOfException();
    }
  });
  const MutexLock lock(mutex_);
  return opened.ok() ? callback_failure_ : opened;
}

Status RunningServer::OpenHere(const LaunchOptions& options, const Setup& setup) {
  if (Status free = options.stops_at_signals ? CheckSignalsAreFree() : Status::Ok(); !free.ok())
    return free;
  if (Status same = machine_->Follow(history_); !same.ok()) return same;
  ShellParts parts = seat_.PartsOfShell();
  parts.replay = &replay_;
  auto server = Group::Start(loop_.runtime(), options, setup, *machine_,
                             std::bind_front(&RunningServer::End, this), &history_, parts);
  if (!server) return server.error();
  server_ = *std::move(server);
  server_->WatchMachineBy([this] { return machine_->Complaint(); });
  if (seat_.Drive(*server_)) machine_->OnStandbyThread();
  machine_->OnStarted();
  server_->shell().LogSlowTurns();
  if (options.stops_at_signals)
    loop_.runtime().OnSignals({SIGINT, SIGTERM}, [this](int /*signal*/) { MakeWay(); });
  Publish();
  loop_.runtime().AddTurnHandler(*this);
  return Status::Ok();
}

Status RunningServer::OpenMonitor(const std::string& address) {
  const Status lone(ErrorCode::kNotFound, "only a host has groups");
  const auto text = [this, lone](const std::string& group) {
    return group.empty() ? Result<std::string>(metrics().Text()) : lone;
  };
  const auto obstacle = [this, lone](const std::string& group) -> Result<std::string> {
    if (!group.empty()) return lone;
    return ObstacleOf(replay_.verdict().value_or(status().verdict));
  };
  auto port = MonitorPort::Open(address, {.metrics = text, .obstacle = obstacle});
  if (!port) return port.error();
  monitor_ = *std::move(port);
  return Status::Ok();
}

void RunningServer::Start(const OnOutcome& on_end) {
  WatchForExit();
  if (hosted_) hosted_->OnStarted(*this);
  loop_.Start([this](const std::exception_ptr& thrown) { TearDown(thrown); },
              [this, on_end] { Conclude(on_end); });
}

void RunningServer::Stop() {
  if (!owner_.IsInherited()) loop_.Post([this] { MakeWay(); });
}

void RunningServer::HandOver(NodeId to) {
  loop_.Post([this, to] {
    if (!is_making_way_) server_->HandOver(to);
  });
}

std::optional<Status> RunningServer::WaitFor(Duration time) {
  if (owner_.IsInherited()) return BelongsToParent();
  MutexLock lock(mutex_);
  has_ended_.wait_for(lock, time, [this]() PAXOS_REQUIRES(mutex_) { return outcome_.has_value(); });
  return outcome_;
}

NodeStatus RunningServer::status() const {
  if (owner_.IsInherited()) return MetricsInChild().facts.status;
  const MutexLock lock(mutex_);
  NodeStatus status = metrics_.facts.status;
  paxos::detail::AddWait(status, machine_->Complaint(), VerdictCause::kSlowMachine);
  return status;
}

ServerMetrics RunningServer::metrics() const {
  if (owner_.IsInherited()) return MetricsInChild();
  const MutexLock lock(mutex_);
  ServerMetrics metrics = metrics_;
  paxos::detail::AddWait(metrics.facts.status, machine_->Complaint(), VerdictCause::kSlowMachine);
  return metrics;
}

bool RunningServer::is_lead_chosen() const {
  const MutexLock lock(mutex_);
  return metrics_.is_lead_chosen;
}

std::optional<MembersStatus> RunningServer::MembersIfLed() const {
  const MutexLock lock(mutex_);
  return metrics_.facts.status.leader ? std::optional(metrics_.facts.members) : std::nullopt;
}

// The end waits for the running slice, but the program must not take itself for the leader so long.
void RunningServer::OnStopped() {
  server_->OnStopped();
  const MutexLock lock(mutex_);
  NodeStatus& status = metrics_.facts.status;
  if (status.role == NodeRole::kLeader) status.role = NodeRole::kFollower;
  status.leader.reset();
}

void RunningServer::TearDown(const std::exception_ptr& thrown) {
  try {
    if (thrown) std::rethrow_exception(thrown);
    if (const auto of_last_slice = server_->scheduler().thrown())
      std::rethrow_exception(of_last_slice);
  } catch (...) {
    End(Ending::kFailed, StatusOfException());
  }
  history_.Save();
  monitor_.reset();
  server_.reset();
}

void RunningServer::Conclude(const OnOutcome& on_end) {
  MutexLock lock(mutex_);
  if (why_.ok()) why_ = callback_failure_;
  NodeStatus& status = metrics_.facts.status;
  status.leader.reset();
  paxos::detail::SetVerdict(
      status, is_removed_ ? paxos::detail::VerdictOfRemoval() : paxos::detail::VerdictOfEnd(why_));
  status.role = NodeRole::kFailed;
  status.failure = why_.ok() ? status.verdict.reason : why_.message();
  lock.unlock();
  Guarded(on_end)(why_);
  lock.lock();
  outcome_ = why_.ok() ? callback_failure_ : why_;
  has_ended_.notify_all();
}

// Only a turn changes the status, so an idle server is not woken for it again and again.
Instant RunningServer::OnTurn(Instant now) {
  if (now < publish_at_) return publish_at_;
  Publish();
  const Instant soon = now + kBetweenStatuses;  // the groups of a host wake together
  publish_at_ = soon - soon.time_since_epoch() % kBetweenStatuses;
  return kNever;
}

void RunningServer::Publish() {
  ServerMetrics metrics = server_->MeasureAt(server_->status());
  const MutexLock lock(mutex_);
  metrics_ = std::move(metrics);
}

// A global is destroyed after statics that saving may need, such as those of Boost.Serialization.
void RunningServer::MakeWay() {
  if (std::exchange(is_making_way_, true)) return;
  const auto stop = [this] { loop_.runtime().Stop(); };
  is_exiting ? server_->shell().MakeWay(stop) : server_->MakeWay(stop);
}

// The reason is logged, since the program may never call Wait.
void RunningServer::End(Ending ending, const Status& why) {
  loop_.runtime().Stop();
  if (!why_.ok()) return;
  is_removed_ = ending == Ending::kRemoved;
  why_ = is_removed_ ? why : AsFailure(why);
  log_(is_removed_ ? Severity::kInfo : Severity::kError, "the service ends: " + why.message());
}

}  // namespace paxos::service::detail
