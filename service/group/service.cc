#include "quorate/service.h"

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <future>
#include <tuple>
#include <utility>

#include "net/tls/early_certificate.h"
#include "quorate/admin.h"
#include "service/common/shortage.h"
#include "service/group/admission.h"
#include "service/group/seat.h"
#include "service/group/service_launch.h"
#include "service/group/tuning.h"

namespace paxos::service {
namespace {

constexpr Duration kBetweenLooksAtJoiner = std::chrono::milliseconds{100};

detail::LaunchOptions WithLog(detail::LaunchOptions options) {
  if (!options.log) options.log = [](Severity /*severity*/, const std::string& /*line*/) {};
  return options;
}

void AwaitCertificateOf(const detail::LaunchOptions& options) {
  if (options.hosted) return;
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

Status Service::Init(const ServiceOptions& options, const Founding& founding) {
  return detail::ServiceLaunch::Init(detail::LaunchOptions(options), founding);
}

Result<std::unique_ptr<Service>> Service::Start(const ServiceOptions& options,
                                                std::unique_ptr<ServiceMachine> machine) {
  return detail::ServiceLaunch::Start(detail::LaunchOptions(options), std::move(machine));
}

Result<std::unique_ptr<Service>> Service::Join(const ServiceOptions& options,
                                               const Joining& joining,
                                               std::unique_ptr<ServiceMachine> machine) {
  return detail::ServiceLaunch::Join(detail::LaunchOptions(options), joining, std::move(machine));
}

Status detail::ServiceLaunch::Init(const LaunchOptions& options, const Founding& founding) {
  if (Status given = detail::CheckGiven(options); !given.ok()) return given;
  AwaitCertificateOf(options);
  return Found(options, founding);
}

Result<std::unique_ptr<Service>> detail::ServiceLaunch::Start(
    const LaunchOptions& options, std::unique_ptr<ServiceMachine> machine) {
  if (Status given = detail::CheckGiven(options); !given.ok()) return given.WithoutEffect();
  Result<Setup> setup = ReadSetup(options.directory);
  if (setup && machine != nullptr) {
    LaunchOptions reading = options;
    reading.machine_level = detail::LevelOf(options, *machine);
    setup = detail::WithMoves(reading, *setup);
  }
  if (!setup) return setup.error().WithoutEffect();
  AwaitCertificateOf(options);
  auto service = Service::Start(WithLog(options), *setup, std::move(machine));
  if (!service) return service.error().WithoutEffect();
  return service;
}

Result<std::unique_ptr<Service>> detail::ServiceLaunch::Join(
    const LaunchOptions& options, const Joining& joining, std::unique_ptr<ServiceMachine> machine) {
  if (Status given = detail::CheckGiven(options); !given.ok()) return given;
  if (Status runs = CheckRunsElsewhere(options); !runs.ok()) return runs;
  AwaitCertificateOf(options);
  const Result<Setup> setup = machine != nullptr
                                  ? detail::PrepareToJoinWith(options, joining, *machine)
                                  : PrepareToJoin(options, joining);
  if (!setup) return setup.error();
  const auto is_given_up = std::make_shared<std::atomic<bool>>(false);
  LaunchOptions joiner = WithLog(options);
  joiner.on_end = [is_given_up, tell = options.on_end](const Status& why) {
    if (tell && !*is_given_up) tell(why);
  };
  auto service = Service::Start(joiner, *setup, std::move(machine));
  if (!service) return service;
  if (Status added = (*service)->BecomeMember(*setup, joiner.log); !added.ok()) {
    *is_given_up = true;
    return added;
  }
  return service;
}

Result<std::unique_ptr<Service>> Service::Start(const detail::LaunchOptions& options,
                                                const Setup& setup,
                                                std::unique_ptr<ServiceMachine> machine) try {
  if (machine == nullptr) return Status(ErrorCode::kInvalidArgument, "the state machine is null");
  std::unique_ptr<Service> service(new Service);
  service->seat_ = std::make_unique<detail::Seat>(*machine, options);
  if (Status opened = service->seat_->Open(std::move(machine), options, setup); !opened.ok())
    return opened;
  std::string servers = setup.self.client_address;
  for (const std::string& more : {options.client_listen, setup.ClientAddressesOfOthers()})
    if (!more.empty()) servers += "," + more;
  ClientOptions own = detail::OwnClientOptions(options);
  own.servers = servers;
  own.timeout = options.call_timeout;
  own.log = detail::WithoutExceptions(options.log);
  boost::asio::io_context* const reactor = service->seat_->io_for_own_client();
  own.io = reactor != nullptr ? reactor : options.io;
  own.on_session = options.on_session;
  own.call_bytes_max = detail::CallBytesMax(options, setup.alpha);
  if (Status opened = service->Open(own, setup.cluster, service->seat_->near_port(),
                                    reactor != nullptr ? Closing::kWaits : Closing::kAtOnce);
      !opened.ok())
    return opened;
  service->seat_->Start(
      [self = service.get(), io = options.io, tell = options.on_end](const Status& why) {
        if (io != nullptr) self->BeginToClose();
        if (tell) tell(why);
      });
  return service;
} catch (const std::system_error& error) {
  return detail::StatusOfShortage("start the server", error);
}

Status Service::BecomeMember(const Setup& setup, const Log& log) {
  const Future<std::string> added = ChangeMembers(AddMember{setup.self});
  while (!added.wait_for(kBetweenLooksAtJoiner)) {
    const std::optional<Status> end = seat_->handle().WaitFor(Duration{});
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
Service::~Service() {
  if (seat_ == nullptr) return;
  if (seat_->handle().MustLeak()) {
    std::ignore = seat_.release();
    return;
  }
  const bool is_outside_its_callbacks = !seat_->IsOnPinnedThread();
  PAXOS_CHECK("SERVICE", is_outside_its_callbacks);
  Close();
}

NodeStatus Service::status() const { return seat_->handle().status(); }

std::string Service::metrics() const { return seat_->handle().metrics().Text(); }

void Service::Stop() { seat_->handle().Stop(); }

Status Service::Wait() {
  if (IsLoopThread())
    return {ErrorCode::kInvalidArgument, "Wait was called in a callback or in the state machine"};
  std::optional<Status> outcome;
  while (!outcome) outcome = seat_->handle().WaitFor(std::chrono::hours{1});
  if (!outcome->ok()) cli::FlushErrorLines();  // the program may end without an exit
  return *outcome;
}

}  // namespace paxos::service
