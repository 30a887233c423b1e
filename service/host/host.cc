#include "quorate/host.h"

#include <sched.h>

#include <algorithm>
#include <csignal>
#include <optional>
#include <system_error>
#include <tuple>
#include <utility>

#include "net/loop/loop.h"
#include "net/loop/paths.h"
#include "paxos/status/health.h"
#include "service/common/names.h"
#include "service/common/shortage.h"
#include "service/files/host_directory.h"
#include "service/group/protection.h"
#include "service/group/service_launch.h"
#include "service/host/budgets.h"
#include "service/host/gossip.h"
#include "service/host/group_metrics.h"
#include "service/host/groups.h"
#include "service/host/host_journal.h"
#include "service/host/host_network.h"
#include "service/host/host_port.h"
#include "service/host/spread.h"
#include "service/monitor/monitor_port.h"
#include "service/program/error_lines.h"
#include "storage/files/table_files.h"

namespace paxos::service {
namespace {

using paxos::detail::VerdictOfEnd;

constexpr Duration kBetweenSpreads = std::chrono::seconds{1};

Status CheckHostOptions(const HostOptions& options) {
  if (options.directory.empty())
    return {ErrorCode::kInvalidArgument, "HostOptions::directory must name a directory"};
  if (options.options_of && !options.make_machine)
    return {ErrorCode::kInvalidArgument, "HostOptions::options_of needs make_machine"};
  const auto [fewest, most] = std::minmax({options.loop_threads, options.machine_threads,
                                           options.disk_threads, options.background_threads});
  if (fewest == 0 || std::max(most, options.reactors) > 1024)
    return {ErrorCode::kInvalidArgument,
            "a host needs 1 to 1,024 threads of each kind: check `reactors` and the options that "
            "end in "
            "`_threads`"};
  if (std::max(options.groups_max, options.clients_max) > 1'000'000)
    return {ErrorCode::kInvalidArgument, "groups_max and clients_max must be at most a million"};
  return Status::Ok();
}

HostOptions CompletedForHost(HostOptions options) {
  options.directory = net::detail::AbsolutePath(options.directory);
  options.tls = net::detail::AbsolutePath(options.tls);
  if (!options.log) options.log = [](Severity /*severity*/, const std::string& /*line*/) {};
  return options;
}

// The call fails on a machine with more cores than the set holds.
std::size_t UsableCores() {
  cpu_set_t cores{};
  if (::sched_getaffinity(0, sizeof cores, &cores) != 0) return CPU_SETSIZE;
  return static_cast<std::size_t>(CPU_COUNT(&cores));
}

detail::Environment::Sizes SizesOf(const HostOptions& options) {
  // Each takes five of the descriptors that a host sets aside for itself.
  constexpr std::size_t kReactorsByDefaultMax = 16;
  return {.reactors = options.reactors > 0 ? options.reactors
                                           : std::min({UsableCores(), detail::GroupsMaxOf(options),
                                                       kReactorsByDefaultMax}),
          .loops = options.loop_threads,
          .machines = options.machine_threads,
          .disks = options.disk_threads,
          .background = options.background_threads,
          .cores = options.reactors > 0 ? options.reactors : UsableCores()};
}

Status AboutGroup(const std::string& group, const Status& status) {
  return status.Annotate("group " + net::detail::WithoutControls(group));
}

}  // namespace

class Host::Running {
 public:
  Running(const HostOptions& options, MemberInfo self)
      : options_(options),
        self_(std::move(self)),
        directory_(options.directory),
        environment_(std::make_shared<detail::Environment>(SizesOf(options))),
        loop_(&environment_->first_reactor().io()) {}
  ~Running() {
    groups_->Stop();
    if (gossip_) gossip_->Stop();
    if (supervisor_) supervisor_->Close();
    groups_->Wait();
    if (supervisor_) supervisor_->DropGroups();
    known_.Close();
    loop_.Join();
    if (const Status left = journal_.Outcome(); !left.ok())
      detail::WithoutExceptions(options_.log)(Severity::kWarning, left.message());
  }
  Running(const Running&) = delete;
  Running& operator=(const Running&) = delete;

  Status Open() {
    const ServiceOptions ports{.tls = options_.tls,
                               .trusts_network = options_.trusts_network,
                               .peer_listen = options_.peer_listen,
                               .client_listen = options_.client_listen,
                               .log = detail::WithoutExceptions(options_.log)};
    Status status = CheckAddresses(ports, self_);
    if (status.ok() && options_.stops_at_signals) status = detail::CheckSignalsAreFree();
    if (status.ok()) status = directory_.Open();
    if (status.ok()) status = CheckName();
    if (status.ok()) status = network_->ListenForPeers();
    if (status.ok()) status = known_.Load();
    if (status.ok()) RefuseRetired();
    if (status.ok())
      status = journal_.Open([this](const Status& why) {
        detail::WithoutExceptions(options_.log)(Severity::kError, why.message());
        groups_->Stop();
      });
    if (status.ok()) status = network_->Open([groups = groups_] { return groups->Names(); });
    if (status.ok()) status = NoteGroups();
    if (!status.ok()) return status;
    gossip_.emplace(launcher_.host(), [this] { EndWhatHasEnded(); });
    status =
        port_.emplace(loop_, launcher_.host(), supervisor_.get(), gossip_->has_listened()).Open();
    if (status.ok() && !options_.http.empty()) status = OpenMonitor();
    if (!status.ok()) return status;
    detail::WarnIfOutOfReach(ports, self_);
    if (options_.stops_at_signals)
      loop_.runtime().OnSignals({SIGINT, SIGTERM}, [this](int /*signal*/) { groups_->Stop(); });
    if (options_.spreads_leaders) SpreadLeaders();
    loop_.Start([this](const std::exception_ptr& thrown) {
      if (thrown) std::rethrow_exception(thrown);
      next_spread_.reset();
      port_.reset();
      network_.reset();
    });
    const auto gossip = [this] { gossip_->Start(); };
    supervisor_ ? supervisor_->StartAll(gossip) : gossip();
    return Status::Ok();
  }

  // For the program's Start and Join.
  template <class Start>
  Result<std::unique_ptr<Service>> Launch(const std::string& group, const ServiceOptions& options,
                                          Start start) {
    if (owner_.IsInherited()) return detail::BelongsToParent().WithoutEffect();
    if (supervisor_) {
      return AboutGroup(group, {ErrorCode::kInvalidArgument,
                                "a host with make_machine starts its groups itself: see "
                                "Host::ServiceOf and AdminClient::Move"})
          .WithoutEffect();
    }
    const Result<detail::LaunchOptions> taken =
        launcher_.Take(group, options, detail::Launcher::Use::kServer);
    if (!taken) return AboutGroup(group, taken.error());
    groups_->Expect(group);
    Result<std::unique_ptr<Service>> service = start(*taken);
    launcher_.Note(group, VerdictOfEnd(service ? Status::Ok() : service.error()));
    if (!service) return AboutGroup(group, service.error());
    return service;
  }

  [[nodiscard]] std::map<std::string, detail::ServerMetrics> Measure() const {
    if (owner_.IsInherited()) return {};
    return groups_->Measure(supervisor_ ? Shown::kAll : Shown::kServices).groups;
  }

  [[nodiscard]] const paxos::detail::OwningProcess& owner() const { return owner_; }
  [[nodiscard]] const detail::Launcher& launcher() const { return launcher_; }
  // Null without a factory.
  [[nodiscard]] detail::Supervisor* supervisor() { return supervisor_.get(); }
  [[nodiscard]] detail::HostDirectory& directory() { return directory_; }
  [[nodiscard]] detail::HostJournal& journal() { return journal_; }
  [[nodiscard]] detail::HostGroups& groups() { return *groups_; }

 private:
  using Shown = detail::HostGroups::Shown;

  // A host that has had groups keeps the name that an earlier release has taken.
  [[nodiscard]] Status CheckName() const {
    const Result<std::vector<std::string>> groups = directory_.List();
    if (!groups || !groups->empty() || !directory_.given_up().empty()) return Status::Ok();
    const Status named =
        self_.name.find(',') == std::string::npos
            ? detail::CheckNewName(self_.name)
            : Status(ErrorCode::kInvalidArgument,
                     "a host's name has no comma, since commands take lists of names");
    return named.WithMessage(
        "HostOptions::self: " + named.message() +
        ". A host that has lost its disk takes a new name, and replaces the old one");
  }

  void RefuseRetired() {
    const paxos::detail::MutexLock lock(refusing_);
    const auto version = known_.current();
    const detail::Register& known = version->known.retired_and_replaced();
    retired_->Set(known.retired_hosts(), known.retired_users());
  }

  void EndWhatHasEnded() {
    const auto set_aside = [](detail::SupervisedGroup& group) {
      group.SetAsideIfEnded();
      return Status::Ok();
    };
    for (const std::string& name : groups_->Names()) {
      if (!launcher_.HasEnded(name)) continue;
      supervisor_ ? supervisor_->Post(name, set_aside, [](const Status& /*ok*/) {})
                  : groups_->StopOne(name);
    }
  }

  Status NoteGroups() {
    const Result<std::vector<std::string>> names = directory_.List();
    if (!names) return names.error();
    for (const std::string& name : *names)
      launcher_.Note(name, supervisor_ ? paxos::detail::VerdictOfReplay() : VerdictOfEnd({}));
    return Status::Ok();
  }

  Status OpenMonitor() {
    const Status unknown(ErrorCode::kNotFound, "this host has no such group");
    // The verdicts of groups know of their certificates, but a host may have no group yet.
    const auto measure = [this, own = network_->ObstacleOfHost()] {
      detail::HostMetrics all = groups_->Measure(Shown::kAll);
      all.obstacle = all.groups.empty() ? own() : ObstacleOfGroups(all.groups);
      return all;
    };
    const auto text = [this, unknown, measure](const std::string& group) -> Result<std::string> {
      if (group.empty()) return SummaryOfGroups(measure(), options_.directory);
      const auto found = groups_->Measure(Shown::kAll, group).groups;
      if (found.empty() && !group.ends_with('*')) return unknown;
      return MetricsOfGroups(found);
    };
    const auto obstacle = [this, unknown,
                           measure](const std::string& group) -> Result<std::string> {
      if (groups_->is_stopping()) return std::string("the host is stopping");
      if (group.empty()) return measure().obstacle;
      if (group.ends_with('*'))
        return ObstacleOfGroups(groups_->Measure(Shown::kAll, group).groups);
      const std::optional<ReplicaInfo> replica = groups_->Describe(group);
      return replica ? Result<std::string>(detail::ObstacleOf(replica->verdict)) : unknown;
    };
    auto port = detail::MonitorPort::Open(options_.http, {.metrics = text, .obstacle = obstacle});
    if (!port) return port.error();
    monitor_ = *std::move(port);
    return Status::Ok();
  }

  void SpreadLeaders() {
    next_spread_->SetAfter(kBetweenSpreads, [this] { SpreadLeaders(); });
    for (const auto& [group, to] :
         spread_.Plan(net::Now(), groups_->Members(), groups_->ChosenLeads()))
      groups_->HandOver(group, to);
  }

  const paxos::detail::OwningProcess owner_;
  const HostOptions options_;  // with a log and both addresses
  const MemberInfo self_;
  detail::HostDirectory directory_;
  const std::unique_ptr<storage::detail::TableFiles> tables_ =
      std::make_unique<storage::detail::TableFiles>(detail::kTableDescriptors);
  const std::shared_ptr<detail::Environment> environment_;
  const std::shared_ptr<detail::HostGroups> groups_ = std::make_shared<detail::HostGroups>();
  detail::HostJournal journal_{options_, directory_};
  paxos::detail::Mutex refusing_;  // so that an older register cannot come last
  const std::shared_ptr<net::detail::RetiredNames> retired_ =
      std::make_shared<net::detail::RetiredNames>();
  detail::HostRegister known_{directory_.RegisterPath(), environment_->small_files(),
                              detail::WithoutExceptions(options_.log), [this] {
                                RefuseRetired();
                                EndWhatHasEnded();
                                gossip_->OnRegisterChanged();
                              }};
  net::detail::Loop loop_;  // for the network, the port and the spreading
  std::optional<detail::HostNetwork> network_{std::in_place, loop_.runtime(), options_, self_,
                                              retired_};
  const detail::Launcher launcher_{
      {options_, self_, directory_, known_, journal_, *network_, *groups_, *tables_, environment_}};
  const std::unique_ptr<detail::Supervisor> supervisor_ =
      options_.make_machine ? std::make_unique<detail::Supervisor>(launcher_) : nullptr;
  std::optional<detail::HostPort> port_;
  std::optional<net::Timer> next_spread_{std::in_place, loop_.runtime()};
  detail::LeaderSpread spread_;
  std::unique_ptr<detail::MonitorPort> monitor_;
  std::optional<detail::Gossip> gossip_;
};

Result<std::unique_ptr<Host>> Host::Open(const HostOptions& options) {
  if (Status checked = CheckHostOptions(options); !checked.ok()) return checked;
  const Result<MemberInfo> self = ParseServer(options.self);
  if (!self) return self.error().Annotate("HostOptions::self");
  HostOptions whole = CompletedForHost(options);
  if (whole.peer_listen.empty()) whole.peer_listen = self->peer_address;
  if (whole.client_listen.empty()) whole.client_listen = self->client_address;
  cli::OpenStandardFiles();
  detail::RaiseDescriptorLimit(options, /*groups=*/0);
  try {
    auto running = std::make_unique<Running>(whole, *self);
    if (Status opened = running->Open(); !opened.ok()) return opened;
    return std::unique_ptr<Host>(new Host(std::move(running)));
  } catch (const std::system_error& error) {
    return detail::StatusOfShortage("start the host", error);
  }
}

Status Host::FlushJournal(const HostOptions& options) {
  if (Status checked = CheckHostOptions(options); !checked.ok()) return checked;
  const HostOptions whole = CompletedForHost(options);
  detail::HostDirectory directory(whole.directory);
  if (const auto groups = directory.List(); !groups)
    return groups.error().Annotate(options.directory + " is no host's directory");
  detail::HostJournal journal(whole, directory);
  Status status = directory.Open();
  if (status.ok()) status = journal.Open([](const Status& /*why*/) {});
  return status.ok() ? journal.unreplayed() : status;
}

Host::Host(std::unique_ptr<Running> running) : running_(std::move(running)) {}

Host::~Host() {
  if (running_->owner().MustLeak()) std::ignore = running_.release();
}

Status Host::Init(const std::string& group, const std::vector<std::string>& servers,
                  const ServiceOptions& options) {
  if (running_->owner().IsInherited()) return detail::BelongsToParent().WithoutEffect();
  if (detail::Supervisor* supervisor = running_->supervisor())
    return AboutGroup(group, supervisor->Run(group, [&](auto& one) { return one.Init(servers); }));
  const detail::Launcher& launcher = running_->launcher();
  const Result<detail::LaunchOptions> taken =
      launcher.Take(group, options, detail::Launcher::Use::kFiles);
  const Status made = taken ? launcher.Init(*taken, servers) : taken.error();
  if (made.ok()) launcher.Note(group, VerdictOfEnd({}));
  return AboutGroup(group, made);
}

Result<std::unique_ptr<Service>> Host::Start(const std::string& group,
                                             std::unique_ptr<ServiceMachine> machine,
                                             const ServiceOptions& options) {
  return running_->Launch(group, options, [&](const detail::LaunchOptions& taken) {
    // [N2] A Join is no such start: peers would wait for a disk that is gone.
    net::detail::SharedPort& port = running_->launcher().host().network.peer_port();
    port.BeginStart(ClusterIdOf(group));
    Result<std::unique_ptr<Service>> service =
        detail::ServiceLaunch::Start(taken, std::move(machine));
    port.EndStart(ClusterIdOf(group));
    return service;
  });
}

Result<std::unique_ptr<Service>> Host::Join(const std::string& group, Joining joining,
                                            std::unique_ptr<ServiceMachine> machine,
                                            const ServiceOptions& options) {
  return running_->Launch(group, options, [&](const detail::LaunchOptions& taken) {
    return detail::ServiceLaunch::Join(
        taken, running_->launcher().Complete(taken, std::move(joining)), std::move(machine));
  });
}

std::shared_ptr<Service> Host::ServiceOf(const std::string& group) const {
  const detail::Supervisor* const supervisor = running_->supervisor();
  return supervisor != nullptr && !running_->owner().IsInherited() ? supervisor->ServiceOf(group)
                                                                   : nullptr;
}

Status Host::Delete(const std::string& group) {
  if (running_->owner().IsInherited()) return detail::BelongsToParent().WithoutEffect();
  if (detail::Supervisor* supervisor = running_->supervisor())
    return AboutGroup(group, supervisor->Run(group, &detail::SupervisedGroup::Delete));
  return AboutGroup(group, running_->launcher().Delete(group));
}

Result<std::vector<std::string>> Host::ListGroups() const { return running_->directory().List(); }

std::string Host::DirectoryOf(const std::string& group) const {
  return running_->directory().PathOf(group);
}

std::string Host::metrics() const { return detail::MetricsOfGroups(running_->Measure()); }

std::map<std::string, ServerVerdict> Host::verdicts() const {
  std::map<std::string, ServerVerdict> all;
  for (const auto& [group, measured] : running_->Measure())
    all[group] = measured.facts.status.verdict;
  return all;
}

void Host::Stop() {
  if (!running_->owner().IsInherited()) running_->groups().Stop();
}

Status Host::Wait() {
  if (running_->owner().IsInherited()) return detail::BelongsToParent().WithoutEffect();
  if (Status may = detail::CheckMayWait(); !may.ok()) return may;
  running_->groups().Wait();
  cli::FlushErrorLines();  // the program may end without an exit
  return running_->journal().Outcome();
}

}  // namespace paxos::service
