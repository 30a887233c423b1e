#include "net/service/server/running_server.h"

#include <csignal>
#include <utility>

#include "net/service/host/hosted_group.h"
#include "paxos/health.h"

namespace paxos::service::detail {
namespace {

constexpr Duration kBetweenStatuses = std::chrono::milliseconds{100};

}  // namespace

RunningServer::RunningServer(std::unique_ptr<ServiceMachine> machine, const ServiceOptions& options)
    : hosted_(options.hosted),
      log_(options.log),
      history_(options.directory, options.log, hosted_ ? &hosted_->file_writer() : nullptr),
      machine_(std::move(machine), options.log, hosted_ ? &hosted_->watchers() : nullptr),
      loop_(options.io) {
  if (hosted_) loop_.EndThrough(std::bind_front(&HostedGroup::RunEnd, hosted_.get()));
}

RunningServer::~RunningServer() {
  Stop();
  loop_.Join();
  if (hosted_) hosted_->OnGone();
}

Status RunningServer::Open(const ServiceOptions& options, const Setup& setup) {
  const LoopThread mark;  // for the replay
  if (Status same = machine_.Follow(history_); !same.ok()) return same;
  try {
    auto server = Server::Start(loop_.runtime(), options, setup, machine_,
                                [this](const Status& why) { End(why); });
    if (!server) return server.error();
    server_ = *std::move(server);
  } catch (...) {
    return StatusOfException();
  }
  const CommandIndex applied = server_->node().replica().learner().position().last_index;
  if (Status whole = history_.CheckNothingIsMissing(applied); !whole.ok()) return whole;
  history_.EndReplay();
  server_->Keep(history_);
  server_->WatchMachineBy([this] { return machine_.Complaint(); });
  ChooseThreadOfMachine(options);
  machine_.OnStarted();
  server_->shell().LogSlowTurns();
  if (options.stops_at_signals)
    loop_.runtime().OnSignals({SIGINT, SIGTERM}, [this](int /*signal*/) { MakeWay(); });
  Publish();
  return Status::Ok();
}

void RunningServer::ChooseThreadOfMachine(const ServiceOptions& options) {
  if (!options.has_standby_thread || (options.io != nullptr && !hosted_)) return;
  machine_.OnStandbyThread();
  if (hosted_) return server_->UseWorker(hosted_->machine_worker());
  loop_.runtime().PrepareForErrands({});
  server_->UseStandbyThread();
}

void RunningServer::Start(const Server::OnEnd& on_end) {
  if (hosted_) hosted_->OnStarted(*this);
  loop_.Start([this](const std::exception_ptr& thrown) { TearDown(thrown); },
              [this, on_end] { Conclude(on_end); });
}

void RunningServer::Stop() {
  loop_.Post([this] { MakeWay(); });
}

void RunningServer::HandOver(NodeId to) {
  loop_.Post([this, to] {
    if (!is_making_way_) server_->HandOver(to);
  });
}

std::optional<Status> RunningServer::WaitFor(Duration time) {
  std::unique_lock lock(mutex_);
  has_ended_.wait_for(lock, time, [this] { return outcome_.has_value(); });
  return outcome_;
}

NodeStatus RunningServer::status() const {
  const std::lock_guard lock(mutex_);
  NodeStatus status = status_;
  paxos::detail::AddWait(status, machine_.Complaint());
  return status;
}

ServerMetrics RunningServer::metrics() const {
  std::unique_lock lock(mutex_);
  ServerMetrics metrics = metrics_;
  lock.unlock();
  const NodeStatus current = status();
  metrics.facts.verdict = current.verdict;
  metrics.facts.is_leader = current.role == NodeRole::kLeader;
  metrics.facts.has_leader = current.leader.has_value();
  return metrics;
}

void RunningServer::TearDown(const std::exception_ptr& thrown) {
  try {
    if (thrown) std::rethrow_exception(thrown);
  } catch (...) {
    End(StatusOfException());
  }
  history_.Save();
  server_.reset();
  publisher_.reset();
}

void RunningServer::Conclude(const Server::OnEnd& on_end) {
  std::unique_lock lock(mutex_);
  status_.leader.reset();
  const bool is_removed = why_.code() == ErrorCode::kNotFound;
  paxos::detail::SetVerdict(
      status_, is_removed ? paxos::detail::VerdictOfRemoval() : paxos::detail::VerdictOfEnd(why_));
  status_.role = NodeRole::kFailed;
  status_.failure = why_.ok() ? status_.verdict.reason : why_.message();
  lock.unlock();
  on_end(why_);
  lock.lock();
  outcome_ = why_;
  has_ended_.notify_all();
}

void RunningServer::Publish() {
  NodeStatus status = server_->status();
  ServerMetrics metrics = server_->shell().Measure();
  const Instant soon = net::Now() + kBetweenStatuses;  // the groups of a host wake together
  publisher_->Set(soon - soon.time_since_epoch() % kBetweenStatuses, [this] { Publish(); });
  const std::lock_guard lock(mutex_);
  status_ = std::move(status);
  metrics_ = std::move(metrics);
}

void RunningServer::MakeWay() {
  if (!std::exchange(is_making_way_, true)) server_->MakeWay([this] { loop_.runtime().Stop(); });
}

// The reason is logged, since the program may never call Wait.
void RunningServer::End(const Status& why) {
  loop_.runtime().Stop();
  if (!why_.ok()) return;
  why_ = why;
  log_(why.code() == ErrorCode::kNotFound ? Severity::kInfo : Severity::kError,
       "the service ends: " + why.message());
}

}  // namespace paxos::service::detail
