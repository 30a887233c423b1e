#include "net/service/service.h"

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <condition_variable>
#include <csignal>
#include <future>
#include <mutex>
#include <utility>

#include "net/service/admin.h"
#include "net/service/parts/admission.h"
#include "net/service/parts/loop.h"
#include "net/service/parts/server.h"
#include "net/service/parts/watched_machine.h"
#include "net/tls/early_certificate.h"

namespace paxos::service {
namespace {

constexpr Duration kBetweenStatuses = std::chrono::milliseconds{100};

ServiceOptions WithLog(ServiceOptions options) {
  if (!options.log) options.log = [](Severity /*severity*/, const std::string& /*line*/) {};
  return options;
}

void AwaitCertificateOf(const ServiceOptions& options) {
  net::AwaitCertificate(options.tls, [log = WithLog(options).log](const std::string& line) {
    log(Severity::kWarning, line);
  });
}

// Join waits for the new server, which gets nowhere unless its io_context runs.
Status CheckRunsElsewhere(const ServiceOptions& options) {
  if (options.io == nullptr) return Status::Ok();
  if (!options.io->get_executor().running_in_this_thread()) {
    const auto ran = std::make_shared<std::promise<void>>();
    const std::future<void> has_run = ran->get_future();
    boost::asio::post(*options.io, [ran] { ran->set_value(); });
    if (has_run.wait_for(options.call_timeout) == std::future_status::ready) return Status::Ok();
  }
  return {ErrorCode::kInvalidArgument,
          "Join waits, so another thread must run ServiceOptions::io meanwhile, with a work guard. "
          "Or Join without `io`, destroy that service, and Start it with `io`"};
}

}  // namespace

// A Server and the loop that it runs on.
class Service::Running {
 public:
  Running(std::unique_ptr<ServiceMachine> machine, const ServiceOptions& options)
      : log_(options.log),
        history_(options.directory, options.log),
        machine_(std::move(machine), options.log),
        loop_(options.io) {}
  ~Running() {
    Stop();
    loop_.Join();
  }
  Running(const Running&) = delete;
  Running& operator=(const Running&) = delete;

  Status Open(const ServiceOptions& options, const Setup& setup) {
    const LoopThread mark;  // for the replay
    if (Status same = machine_.Follow(history_); !same.ok()) return same;
    try {
      auto server = Server::Start(loop_.runtime(), options, setup, machine_,
                                  [this](const Status& why) { End(why); });
      if (!server) return server.error();
      server_ = *std::move(server);
    } catch (const MachineThrew& threw) {
      return {threw.code, threw.what()};
    }
    const CommandIndex applied = server_->node().replica().learner().position().last_index;
    if (Status whole = history_.CheckNothingIsMissing(applied); !whole.ok()) return whole;
    history_.EndReplay();
    server_->Keep(history_);
    if (options.has_standby_thread && options.io == nullptr) {
      loop_.runtime().PrepareForErrands({});
      server_->UseStandbyThread();
      machine_.OnStandbyThread();
    }
    machine_.OnStarted();
    server_->shell().LogSlowTurns();
    if (options.stops_at_signals)
      loop_.runtime().OnSignals({SIGINT, SIGTERM}, [this](int /*signal*/) { MakeWay(); });
    Publish();
    return Status::Ok();
  }

  void Start(const Server::OnEnd& on_end) {
    loop_.Start([this](const std::exception_ptr& thrown) { TearDown(thrown); },
                [this, on_end] { Conclude(on_end); });
  }

  void Stop() {
    loop_.Post([this] { MakeWay(); });
  }

  // None: it still runs after that time.
  std::optional<Status> WaitFor(Duration time) {
    std::unique_lock lock(mutex_);
    has_ended_.wait_for(lock, time, [this] { return outcome_.has_value(); });
    return outcome_;
  }

  NodeStatus status() const {
    const std::lock_guard lock(mutex_);
    NodeStatus status = status_;
    if (std::string blocked = machine_.Complaint(); !blocked.empty())
      status.health.no_progress = std::move(blocked);
    return status;
  }

  std::string metrics() const {
    std::unique_lock lock(mutex_);
    detail::ServerMetrics metrics = metrics_;
    lock.unlock();
    const NodeStatus current = status();
    metrics.facts.is_ready &= current.health.no_progress.empty();
    metrics.facts.is_leader = current.role == NodeRole::kLeader;
    metrics.facts.has_leader = current.leader.has_value();
    return metrics.Text();
  }

 private:
  void TearDown(const std::exception_ptr& thrown) {
    try {
      if (thrown) std::rethrow_exception(thrown);
    } catch (const MachineThrew& threw) {
      End({threw.code, threw.what()});
    }
    history_.Save();
    server_.reset();
    publisher_.reset();
  }

  void Conclude(const Server::OnEnd& on_end) {
    std::unique_lock lock(mutex_);
    status_.leader.reset();
    status_.health.no_progress = why_.ok() ? "it was stopped" : why_.message();
    status_.role = NodeRole::kFailed;
    status_.failure = status_.health.no_progress;
    lock.unlock();
    on_end(why_);
    lock.lock();
    outcome_ = why_;
    has_ended_.notify_all();
  }

  void Publish() {
    NodeStatus status = server_->status();
    detail::ServerMetrics metrics = server_->shell().Measure();
    publisher_->SetAfter(kBetweenStatuses, [this] { Publish(); });
    const std::lock_guard lock(mutex_);
    status_ = std::move(status);
    metrics_ = std::move(metrics);
  }

  void MakeWay() {
    if (!std::exchange(is_making_way_, true)) server_->MakeWay([this] { loop_.runtime().Stop(); });
  }

  // The reason is logged, since the program may never call Wait.
  void End(const Status& why) {
    loop_.runtime().Stop();
    if (!why_.ok()) return;
    why_ = why;
    log_(why.code() == ErrorCode::kNotFound ? Severity::kInfo : Severity::kError,
         "the service ends: " + why.message());
  }

  const Log log_;
  detail::History history_;
  WatchedMachine machine_;
  detail::Loop loop_;
  std::optional<net::Timer> publisher_{std::in_place, loop_.runtime()};
  std::unique_ptr<Server> server_;
  bool is_making_way_ = false;
  Status why_;

  mutable std::mutex mutex_;  // for all below
  std::condition_variable has_ended_;
  NodeStatus status_;
  detail::ServerMetrics metrics_;
  std::optional<Status> outcome_;
};

Status Service::Init(const ServiceOptions& options, const Founding& founding) {
  if (Status given = detail::CheckGiven(options); !given.ok()) return given;
  AwaitCertificateOf(options);
  return Found(options, founding);
}

Result<std::unique_ptr<Service>> Service::Start(const ServiceOptions& options,
                                                std::unique_ptr<ServiceMachine> machine) {
  if (Status given = detail::CheckGiven(options); !given.ok()) return given.WithoutEffect();
  Result<Setup> setup = ReadSetup(options.directory);
  if (setup && machine != nullptr) {
    ServiceOptions reading = options;
    reading.machine_level = detail::LevelOf(options, *machine);
    setup = detail::WithMoves(reading, *setup);
  }
  if (!setup) return setup.error().WithoutEffect();
  AwaitCertificateOf(options);
  auto service = Start(WithLog(options), *setup, std::move(machine));
  if (!service) return service.error().WithoutEffect();
  return service;
}

Result<std::unique_ptr<Service>> Service::Join(const ServiceOptions& options,
                                               const Joining& joining,
                                               std::unique_ptr<ServiceMachine> machine) {
  if (Status given = detail::CheckGiven(options); !given.ok()) return given;
  if (Status runs = CheckRunsElsewhere(options); !runs.ok()) return runs;
  AwaitCertificateOf(options);
  const Result<Setup> setup = machine != nullptr
                                  ? detail::PrepareToJoinWith(options, joining, *machine)
                                  : PrepareToJoin(options, joining);
  if (!setup) return setup.error();
  const auto is_given_up = std::make_shared<std::atomic<bool>>(false);
  ServiceOptions joiner = WithLog(options);
  joiner.on_end = [is_given_up, tell = options.on_end](const Status& why) {
    if (tell && !*is_given_up) tell(why);
  };
  auto service = Start(joiner, *setup, std::move(machine));
  if (!service) return service;
  if (Status added = (*service)->BecomeMember(*setup, joiner.log); !added.ok()) {
    *is_given_up = true;
    return added;
  }
  return service;
}

Result<std::unique_ptr<Service>> Service::Start(const ServiceOptions& options, const Setup& setup,
                                                std::unique_ptr<ServiceMachine> machine) {
  if (machine == nullptr) return Status(ErrorCode::kInvalidArgument, "the state machine is null");
  std::unique_ptr<Service> service(new Service);
  service->server_ = std::make_unique<Running>(std::move(machine), options);
  if (Status opened = service->server_->Open(options, setup); !opened.ok()) return opened;
  std::string servers = setup.self.client_address;
  for (const std::string& more : {options.client_listen, setup.ClientAddressesOfOthers()})
    if (!more.empty()) servers += "," + more;
  const ClientOptions own{.servers = servers,
                          .tls = options.tls,
                          .timeout = options.call_timeout,
                          .log = options.log,
                          .io = options.io,
                          .on_session = options.on_session};
  if (Status opened = service->Open(own, setup.cluster); !opened.ok()) return opened;
  service->server_->Start(
      [self = service.get(), io = options.io, tell = options.on_end](const Status& why) {
        if (io != nullptr) self->BeginToClose();
        if (tell) tell(why);
      });
  return service;
}

Status Service::BecomeMember(const Setup& setup, const Log& log) {
  const Future<std::string> added = ChangeMembers(AddMember{setup.self});
  while (!added.wait_for(kBetweenStatuses)) {
    const std::optional<Status> end = server_->WaitFor(Duration{});
    if (!end) continue;
    Close();
    static_cast<void>(added.get());
    if (!end->ok()) return *end;
    return {ErrorCode::kUnavailable, "the server was stopped before it had joined: Join it again"};
  }
  const Result<std::string> outcome = added.get();
  if (!outcome) return outcome.error().Annotate("the server has not joined, and may Join again");
  log(Severity::kInfo, *outcome);
  return Status::Ok();
}

Service::Service() = default;

// Its client goes first, since it needs a server to close its session.
Service::~Service() { Close(); }

NodeStatus Service::status() const { return server_->status(); }

std::string Service::metrics() const { return server_->metrics(); }

void Service::Stop() { server_->Stop(); }

Status Service::Wait() {
  if (IsLoopThread())
    return {ErrorCode::kInvalidArgument, "Wait was called in a callback or in the state machine"};
  std::optional<Status> outcome;
  while (!outcome) outcome = server_->WaitFor(std::chrono::hours{1});
  return *outcome;
}

}  // namespace paxos::service
