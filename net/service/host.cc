#include "net/service/host.h"

#include <algorithm>
#include <csignal>
#include <optional>
#include <system_error>
#include <utility>

#include "net/loop.h"
#include "net/service/host/budgets.h"
#include "net/service/host/directory.h"
#include "net/service/host/group_metrics.h"
#include "net/service/host/groups.h"
#include "net/service/host/host_journal.h"
#include "net/service/host/host_network.h"
#include "net/service/host/spread.h"
#include "net/service/names.h"
#include "net/service/server/server.h"
#include "storage/files/table_files.h"

namespace paxos::service {
namespace {

constexpr Duration kBetweenSpreads = std::chrono::seconds{1};

Status CheckHostOptions(const HostOptions& options) {
  if (options.directory.empty())
    return {ErrorCode::kInvalidArgument, "HostOptions::directory must name a directory"};
  const auto [fewest, most] = std::minmax({options.loop_threads, options.machine_threads,
                                           options.disk_threads, options.background_threads});
  if (fewest == 0 || most > 1024)
    return {ErrorCode::kInvalidArgument, "a host needs 1 to 1,024 threads of each kind"};
  if (options.groups_max == 0 || std::max(options.groups_max, options.clients_max) > 1'000'000) {
    return {ErrorCode::kInvalidArgument,
            "groups_max must be above 0, and like clients_max at most a million"};
  }
  return Status::Ok();
}

Status CheckLeftToHost(const ServiceOptions& options) {
  if (options.forks_for_snapshots) {
    return {ErrorCode::kInvalidArgument,
            "a group cannot have forks_for_snapshots, since each fork would pause and copy all "
            "groups. Make the groups smaller, or keep their state on disk"};
  }
  const std::string given =
      options.directory + options.tls + options.peer_listen + options.client_listen;
  if (given.empty() && options.io == nullptr && !options.stops_at_signals) return Status::Ok();
  return {ErrorCode::kInvalidArgument,
          "leave directory, tls, peer_listen, client_listen, stops_at_signals and io out of its "
          "ServiceOptions, since the host has them for all groups"};
}

Status CheckMayWait() {
  if (!IsLoopThread()) return Status::Ok();
  return {ErrorCode::kInvalidArgument,
          "this call of the host waits, and was made in a callback or in a state machine"};
}

HostOptions WithHostLog(HostOptions options) {
  if (!options.log) options.log = [](Severity /*severity*/, const std::string& /*line*/) {};
  return options;
}

Status AboutGroup(const std::string& group, const Status& status) {
  return status.Annotate("group " + net::detail::WithoutControls(group));
}

}  // namespace

class Host::Running {
 public:
  enum class Use : std::uint8_t { kFiles, kServer };

  Running(const HostOptions& options, MemberInfo self)
      : options_(options),
        self_(std::move(self)),
        directory_(options.directory),
        threads_(std::make_shared<detail::HostThreads>(options)),
        loop_(&threads_->loops.io()) {}
  ~Running() {
    groups_->Stop();
    groups_->Wait();
    loop_.Join();
    if (const Status left = journal_.Outcome(); !left.ok())
      detail::WithoutExceptions(options_.log)(Severity::kWarning, left.message());
  }
  Running(const Running&) = delete;
  Running& operator=(const Running&) = delete;

  Status Open() {
    Status status = CheckAddresses(OptionsOf("", {}), self_);
    if (status.ok()) status = directory_.Open();
    if (status.ok())
      status = journal_.Open([this](const Status& why) {
        detail::WithoutExceptions(options_.log)(Severity::kError, why.message());
        groups_->Stop();
      });
    if (status.ok()) status = network_->Open();
    if (!status.ok()) return status;
    if (options_.stops_at_signals)
      loop_.runtime().OnSignals({SIGINT, SIGTERM}, [this](int /*signal*/) { groups_->Stop(); });
    if (options_.spreads_leaders) SpreadLeaders();
    loop_.Start([this](const std::exception_ptr& thrown) {
      if (thrown) std::rethrow_exception(thrown);
      next_spread_.reset();
      network_.reset();
    });
    return Status::Ok();
  }

  // The group is taken for as long as the result, or a service that was made of it, exists.
  Result<ServiceOptions> Take(const std::string& group, const ServiceOptions& given, Use use) {
    for (const Status& checked :
         {CheckMayWait(), detail::CheckGroupName(group), CheckLeftToHost(given)})
      if (!checked.ok()) return checked.WithoutEffect();
    detail::HostGroups::CheckRoom check_room;
    if (use == Use::kServer)
      check_room = std::bind_front(&detail::HostNetwork::MakeRoomFor, &*network_);
    ServiceOptions options = OptionsOf(group, given);
    auto hosted =
        groups_->Take(group,
                      std::make_unique<detail::HostedGroup>(
                          group, threads_, network_->PortsFor(options.tls), journal_.for_groups()),
                      check_room);
    if (!hosted) return hosted.error().WithoutEffect();
    options.hosted = *std::move(hosted);
    if (use == Use::kFiles) return options;
    if (Status replayed = journal_.Replay(group); !replayed.ok()) return replayed.WithoutEffect();
    const Result<Setup> setup = ReadSetup(options.directory);
    if (!setup || setup->cluster == ClusterIdOf(group)) return options;
    return Status(ErrorCode::kForeign, options.directory + " belongs to a cluster of another name")
        .WithoutEffect();
  }

  // Service::Init reports all other mistakes in `servers`.
  [[nodiscard]] Status CheckOwnEntry(const std::vector<std::string>& servers) const {
    for (const std::string& text : servers) {
      const Result<MemberInfo> server = ParseServer(text);
      if (server && server->name == self_.name && *server != self_)
        return {ErrorCode::kInvalidArgument,
                "it lists " + text + ", but this host is " + options_.self};
    }
    return Status::Ok();
  }

  [[nodiscard]] const HostOptions& options() const { return options_; }
  [[nodiscard]] const std::string& name() const { return self_.name; }
  [[nodiscard]] detail::HostDirectory& directory() { return directory_; }
  [[nodiscard]] detail::HostJournal& journal() { return journal_; }
  [[nodiscard]] detail::HostGroups& groups() { return *groups_; }

 private:
  [[nodiscard]] ServiceOptions OptionsOf(const std::string& group, ServiceOptions options) const {
    options.directory = directory_.PathOf(group);
    options.tls = network_->TlsFolderOf(group);
    options.trusts_network = options_.trusts_network;
    options.peer_listen = options_.peer_listen;
    options.client_listen = options_.client_listen;
    options.io = &threads_->loops.io();
    options.log = [log = options_.log, group](Severity severity, const std::string& line) {
      log(severity, group + ": " + line);
    };
    detail::FitToBudgets(options_, options);
    options.storage.table_files = tables_.get();
    options.tuning.replica.aligns_heartbeats = true;
    return options;
  }

  void SpreadLeaders() {
    next_spread_->SetAfter(kBetweenSpreads, [this] { SpreadLeaders(); });
    for (const auto& [group, to] : spread_.Plan(net::Now(), groups_->Members()))
      groups_->HandOver(group, to);
  }

  const HostOptions options_;  // with a log and both addresses
  const MemberInfo self_;
  detail::HostDirectory directory_;
  const std::unique_ptr<storage::detail::TableFiles> tables_ =
      std::make_unique<storage::detail::TableFiles>(detail::kTableDescriptors);
  const std::shared_ptr<detail::HostThreads> threads_;
  const std::shared_ptr<detail::HostGroups> groups_ = std::make_shared<detail::HostGroups>();
  detail::HostJournal journal_{options_, directory_};
  net::detail::Loop loop_;  // for all below
  std::optional<detail::HostNetwork> network_{std::in_place, loop_.runtime(), options_, self_};
  std::optional<net::Timer> next_spread_{std::in_place, loop_.runtime()};
  detail::LeaderSpread spread_;
};

Result<std::unique_ptr<Host>> Host::Open(const HostOptions& options) {
  if (Status checked = CheckHostOptions(options); !checked.ok()) return checked;
  const Result<MemberInfo> self = ParseServer(options.self);
  if (!self) return self.error().Annotate("HostOptions::self");
  HostOptions whole = WithHostLog(options);
  if (whole.peer_listen.empty()) whole.peer_listen = self->peer_address;
  if (whole.client_listen.empty()) whole.client_listen = self->client_address;
  detail::RaiseDescriptorLimit(options);
  try {
    auto running = std::make_unique<Running>(whole, *self);
    if (Status opened = running->Open(); !opened.ok()) return opened;
    return std::unique_ptr<Host>(new Host(std::move(running)));
  } catch (const std::system_error& error) {
    return Status(ErrorCode::kOverloaded, std::string("start the host: ") + error.what());
  }
}

Status Host::FlushJournal(const HostOptions& options) {
  if (Status checked = CheckHostOptions(options); !checked.ok()) return checked;
  detail::HostDirectory directory(options.directory);
  if (const auto groups = directory.List(); !groups)
    return groups.error().Annotate(options.directory + " is no host's directory");
  const HostOptions whole = WithHostLog(options);
  detail::HostJournal journal(whole, directory);
  Status status = directory.Open();
  if (status.ok()) status = journal.Open([](const Status& /*why*/) {});
  return status.ok() ? journal.unreplayed() : status;
}

Host::Host(std::unique_ptr<Running> running) : running_(std::move(running)) {}

Host::~Host() = default;

Status Host::Init(const std::string& group, const std::vector<std::string>& servers,
                  const ServiceOptions& options) {
  const Result<ServiceOptions> taken = running_->Take(group, options, Running::Use::kFiles);
  Status status = taken ? running_->CheckOwnEntry(servers) : taken.error();
  if (status.ok()) status = running_->directory().CheckNeverDeleted(group);  // [N1]
  if (status.ok()) status = Service::Init(*taken, {group, running_->name(), servers});
  return AboutGroup(group, status);
}

Result<std::unique_ptr<Service>> Host::Start(const std::string& group,
                                             std::unique_ptr<ServiceMachine> machine,
                                             const ServiceOptions& options) {
  const Result<ServiceOptions> taken = running_->Take(group, options, Running::Use::kServer);
  if (!taken) return AboutGroup(group, taken.error());
  auto service = Service::Start(*taken, std::move(machine));
  if (!service) return AboutGroup(group, service.error());
  return service;
}

Result<std::unique_ptr<Service>> Host::Join(const std::string& group, Joining joining,
                                            std::unique_ptr<ServiceMachine> machine,
                                            const ServiceOptions& options) {
  const Result<ServiceOptions> taken = running_->Take(group, options, Running::Use::kServer);
  if (!taken) return AboutGroup(group, taken.error());
  joining.self = running_->options().self;
  joining.cluster = group;
  auto service = Service::Join(*taken, joining, std::move(machine));
  if (!service) return AboutGroup(group, service.error());
  return service;
}

Status Host::Delete(const std::string& group) {
  const Result<ServiceOptions> taken = running_->Take(group, {}, Running::Use::kFiles);
  const Status deleted = taken ? running_->directory().Delete(group) : taken.error();
  if (deleted.ok()) running_->journal().Forget(group);
  return AboutGroup(group, deleted);
}

Result<std::vector<std::string>> Host::ListGroups() const { return running_->directory().List(); }

std::string Host::DirectoryOf(const std::string& group) const {
  return running_->directory().PathOf(group);
}

std::string Host::metrics() const { return detail::MetricsOfGroups(running_->groups().Measure()); }

std::map<std::string, ServerVerdict> Host::verdicts() const {
  std::map<std::string, ServerVerdict> all;
  for (const auto& [group, measured] : running_->groups().Measure())
    all[group] = measured.facts.verdict;
  return all;
}

void Host::Stop() { running_->groups().Stop(); }

Status Host::Wait() {
  if (Status may = CheckMayWait(); !may.ok()) return may;
  running_->groups().Wait();
  return running_->journal().Outcome();
}

}  // namespace paxos::service
