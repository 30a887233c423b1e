#include "service/host/supervised_group.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "paxos/status/health.h"
#include "quorate/admin.h"
#include "service/common/names.h"
#include "service/group/admission.h"
#include "service/group/service_launch.h"
#include "service/group/watched_machine.h"
#include "storage/making.h"

namespace paxos::service::detail {
namespace {

constexpr Duration kRestartPauseMin = std::chrono::seconds{1};
constexpr Duration kRestartPauseMax = std::chrono::seconds{16};
// A group that has run for so long begins again with the shortest pause.
constexpr Duration kSteadyRun = std::chrono::minutes{1};

thread_local bool calls_factories = false;

Status FinishIfNearlyMade(const LaunchOptions& taken, ServiceMachine& /*machine*/) {
  if (!storage::detail::IsNearlyMade(taken.directory)) return Status::Ok();
  const Result<Setup> setup = ReadSetupEvenIfNearlyMade(taken.directory);
  return setup ? service::MakeDirectory(taken.directory, *setup) : setup.error();
}

// Its destructor would keep a thread of the supervisor for as long as the machine hangs.
bool StopsInTime(Service& service) {
  service.Stop();
  const Instant end = net::Now() + kRestartPauseMin;
  while (service.status().role != NodeRole::kFailed) {
    if (net::Now() > end) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds{10});
  }
  return true;
}

// It holds nothing that anybody has seen, and the order that began it can be repeated.
bool IsBarelyBegun(const std::string& directory) {
  return storage::detail::IsHalfMade(directory) && !storage::detail::IsNearlyMade(directory);
}

}  // namespace

SupervisedGroup::SupervisedGroup(std::string name, const Launcher& launcher,
                                 storage::detail::ThreadPool& pool,
                                 std::function<void()> after_own_step)
    : name_(std::move(name)),
      launcher_(launcher),
      after_own_step_(std::move(after_own_step)),
      worker_(std::make_shared<storage::Worker>(&pool)),
      backup_(host().directory.IncomingPathOf(name_)) {}

bool SupervisedGroup::IsInFactory() { return calls_factories; }

std::shared_ptr<Service> SupervisedGroup::service() const {
  const paxos::detail::MutexLock lock(mutex_);
  return service_;
}

bool SupervisedGroup::IsGone() const {
  return service() == nullptr && ended_ == nullptr && backup_.empty() && planned_in_ != life_ &&
         !host().groups.Describe(name_);
}

template <class Argument>
std::function<void(const Argument&)> SupervisedGroup::Then(
    void (SupervisedGroup::*step)(const Argument&)) {
  return [this, step, life = life_, weak = std::weak_ptr(worker_)](const Argument& argument) {
    if (const auto worker = weak.lock())
      worker->Do([this, step, life, argument] {
        if (life == life_) (this->*step)(argument);
        after_own_step_();
      });
  };
}

void SupervisedGroup::Later(Duration pause, void (SupervisedGroup::*step)()) {
  planned_in_ = life_;
  worker_->DoAfter(std::chrono::ceil<std::chrono::milliseconds>(pause), [this, step, life = life_] {
    if (life != life_) return;
    planned_in_.reset();
    (this->*step)();
    after_own_step_();
  });
}

void SupervisedGroup::Say(Severity severity, const std::string& line) const {
  WithoutExceptions(host().options.log)(severity,
                                        name_ + ": " + net::detail::WithoutControls(line));
}

// ---- starting -------------------------------------------------------------------------------

void SupervisedGroup::Start() {
  if (service() != nullptr || SetAsideIfEnded() || !host().groups.Describe(name_)) return;
  if (IsBarelyBegun(host().directory.PathOf(name_))) {
    host().groups.Forget(name_);
    return Say(Severity::kWarning,
               "its directory is half made: repeat the command that was interrupted");
  }
  if (const Status started = Launch(FinishIfNearlyMade); !started.ok()) StartLater(started);
}

bool SupervisedGroup::HasDirectory() const {
  return service() != nullptr ||
         ReadSetupEvenIfNearlyMade(host().directory.PathOf(name_)).has_value();
}

Status SupervisedGroup::Init(const std::vector<std::string>& servers) {
  if (HasDirectory())
    return Status(ErrorCode::kConflict, "this host has it already")
        .WithReason(ErrorReason::kExists)
        .WithoutEffect();
  return Make([&](const LaunchOptions& taken, ServiceMachine& /*machine*/) {
    return launcher_.Init(taken, servers);
  });
}

Status SupervisedGroup::Obey(const JoinReplica& order) {
  if (HasDirectory()) return Adopt();
  return Make([&](const LaunchOptions& taken, ServiceMachine& machine) {
    const Joining joining{.servers = order.servers,
                          .replaces = order.replaces,
                          .is_read_replica = order.is_read_replica};
    const Result<Setup> setup =
        PrepareToJoinWith(taken, launcher_.Complete(taken, joining), machine, Namesake::kIsLost);
    return setup ? Status::Ok() : setup.error();
  });
}

// Somebody may have put the directory here since the host was opened.
Status SupervisedGroup::Adopt() {
  if (host().groups.Describe(name_).value_or(ReplicaInfo{}).node != NodeId{}) return Status::Ok();
  return Make(FinishIfNearlyMade);
}

Status SupervisedGroup::Make(const Preparation& make_directory) {
  Status made = Launch([&](const LaunchOptions& taken, ServiceMachine& machine) {
    Status status = make_directory(taken, machine);
    if (!status.ok()) return status;
    launcher_.Note(name_, VerdictOfMaking());
    is_parked_ = false;
    return status;
  });
  if (!made.ok()) StartLater(made);
  return made;
}

Result<std::unique_ptr<ServiceMachine>> SupervisedGroup::MakeMachine() const try {
  calls_factories = true;
  std::unique_ptr<ServiceMachine> machine = host().options.make_machine(name_);
  if (machine != nullptr) return machine;
  return Status(ErrorCode::kInvalidArgument, "the host's program has no state machine for it");
} catch (...) {
  return StatusOfException();
}

ServiceOptions SupervisedGroup::GivenOptions() const {
  calls_factories = true;
  return host().options.options_of ? host().options.options_of(name_) : ServiceOptions{};
}

// The factory is asked first, so that no directory is made for a group that cannot run here.
Status SupervisedGroup::Launch(const Preparation& prepare) try {
  if (Status dropped = DropService(); !dropped.ok()) return dropped;
  ++life_;
  started_ = net::Now();
  start_time_ = {};
  ServiceOptions options = GivenOptions();
  // A group that was just founded has today's addresses, and the program may have older ones.
  if (founded_ != NodeId{}) options.moved.clear();
  options.moved.insert(options.moved.end(), moved_.begin(), moved_.end());
  options.on_end = [then = Then(&SupervisedGroup::OnEnd),
                    tell = options.on_end](const Status& why) {
    then(why);
    if (tell) tell(why);
  };
  const Result<LaunchOptions> taken = launcher_.Take(name_, options, Launcher::Use::kServer);
  if (!taken) return taken.error();
  auto machine = MakeMachine();
  if (!machine) return machine.error();
  if (Status prepared = prepare(*taken, **machine); !prepared.ok()) return prepared;
  const Result<Setup> setup = ReadSetup(taken->directory);
  auto started = setup ? ServiceLaunch::Start(*taken, *std::move(machine)) : setup.error();
  start_time_ = net::Now() - started_;
  if (!started) return started.error();
  self_ = setup->self;
  lost_read_replica_ = self_.role == MemberRole::kReadReplica ? PredecessorOf(*setup) : NodeId{};
  paxos::detail::MutexLock lock(mutex_);
  service_ = *std::move(started);
  lock.unlock();
  if (setup->has_joined()) AskToBeAdded();
  return Status::Ok();
} catch (...) {
  return StatusOfException();
}

// ---- founding under a claim ------------------------------------------------------------------

Status SupervisedGroup::Obey(const SendBackup& order) {
  Status status = backup_.Write(order.offset, order.bytes);
  if (status.ok() && order.is_last) status = CheckIncomingBackup();
  if (!status.ok()) backup_.Remove();
  return status;
}

// A TMPDIR without room for a database says nothing about the backup.
Status SupervisedGroup::CheckIncomingBackup() const try {
  auto machine = MakeMachine();
  const Result<BackupInfo> checked =
      machine ? CheckBackup(backup_.path(), *std::move(machine), GivenOptions()) : machine.error();
  return checked || checked.error().code() == ErrorCode::kOverloaded ? Status::Ok()
                                                                     : checked.error();
} catch (...) {
  return StatusOfException();
}

Status SupervisedGroup::Obey(const FoundInstance& order) {
  const NodeId founder = FounderIdIn(order.origin, name_, host().self.name);
  const Result<Setup> found = ReadSetupEvenIfNearlyMade(host().directory.PathOf(name_));
  if (found && found->self.node != founder)
    return {ErrorCode::kUnavailable, "this host still has another group of that name"};
  if (!found) founded_ = founder;
  const auto make = [&](const LaunchOptions& taken, ServiceMachine& /*machine*/) {
    if (order.origin.epoch == 0) return launcher_.Init(taken, order.servers);
    auto loader = MakeMachine();
    if (!loader) return loader.error();
    return launcher_.InitIn(order.origin, taken, order.servers, backup_.path(), *std::move(loader));
  };
  Status made = found ? Adopt() : Make(make);
  backup_.Remove();
  return made;
}

Status SupervisedGroup::Obey(const UndoFounding& order) {
  backup_.Remove();
  if (order.node != founded_ || !WaitsForFounders(host().directory.PathOf(name_)))
    return Status::Ok();
  Status status = DropService();
  if (status.ok()) status = launcher_.Discard(name_);
  ++life_;
  if (status.ok()) Say(Severity::kInfo, "its founding is undone");
  if (!status.ok()) StartLater(status);
  return status;
}

// The restore may yet be refused, so the replica runs again afterwards.
Status SupervisedGroup::Obey(const SalvageReplica& order, std::string& facts) try {
  const std::optional<ReplicaInfo> own = host().groups.Describe(name_);
  if (own && paxos::detail::IsAtWork(own->verdict))
    return {ErrorCode::kUnavailable, "its server on this host still serves"};
  const bool has_run = service() != nullptr;
  Status stopped = DropService();
  if (has_run) Later(stopped.ok() ? Duration{} : kRestartPauseMin, &SupervisedGroup::Start);
  if (!stopped.ok()) return stopped;
  return salvaged_.Write(
      order.instance, GivenOptions(), [this] { return MakeMachine(); }, facts);
} catch (...) {
  return StatusOfException();
}

Status SupervisedGroup::Obey(const Readdress& order) {
  for (const std::string& text : order.moved)
    if (const Result<MemberInfo> server = ParseServer(text); !server) return server.error();
  if (moved_ == order.moved || service() == nullptr) return Status::Ok();
  moved_ = order.moved;
  Say(Severity::kInfo, "it restarts, to look for its members at their hosts' new addresses");
  Status started = Launch(FinishIfNearlyMade);
  if (!started.ok()) StartLater(started);
  return started;
}

// ---- joining --------------------------------------------------------------------------------

// Once the log has this server, whoever leads takes the change to its end.
void SupervisedGroup::AskToBeAdded() {
  const std::optional<ReplicaInfo> own = host().groups.Describe(name_);
  if (own && own->members && MemberWithId(*own->members, self_.node) != nullptr) return;
  if (lost_read_replica_ != NodeId{})
    return service()->AskForMembers(Then(&SupervisedGroup::RemoveLostReadReplica));
  service()->ChangeMembers(AddMember{self_}, Then(&SupervisedGroup::OnAdded));
}

// No entry swaps two read replicas. Between the removal and the addition, only this directory says
// that the group is to have one here, so no command that can be interrupted takes these steps.
void SupervisedGroup::RemoveLostReadReplica(const Result<MembersStatus>& members) {
  if (!members) return Later(kRestartPauseMin, &SupervisedGroup::AskToBeAdded);
  const MemberInfo* const lost = MemberWithId(*members, lost_read_replica_);
  if (lost != nullptr && lost->role == MemberRole::kReadReplica) {
    return service()->ChangeMembers(RemoveMember{lost->node},
                                    Then(&SupervisedGroup::OnLostReadReplicaRemoved));
  }
  lost_read_replica_ = {};
  AskToBeAdded();
}

void SupervisedGroup::OnLostReadReplicaRemoved(const Result<std::string>& outcome) {
  if (!outcome && std::exchange(refusal_, outcome.error().message()) != outcome.error().message())
    Say(Severity::kWarning, "its lost read replica is not removed yet: " + refusal_);
  Later(outcome ? Duration{} : kRestartPauseMin, &SupervisedGroup::AskToBeAdded);
}

void SupervisedGroup::OnAdded(const Result<std::string>& outcome) {
  if (outcome) return Say(Severity::kInfo, *outcome);
  const Status& why = outcome.error();
  if (std::exchange(refusal_, why.message()) != why.message())
    Say(Severity::kWarning, "it has not joined: " + refusal_);
  if (why.code() == ErrorCode::kInvalidArgument && !why.RetryCanHelp())
    return service()->AskForMembers(Then(&SupervisedGroup::OnMembersAfterRefusal));
  Later(kRestartPauseMin, &SupervisedGroup::AskToBeAdded);
}

// Another server may have taken the place that this one was made for.
void SupervisedGroup::OnMembersAfterRefusal(const Result<MembersStatus>& members) {
  if (!members) return Later(kRestartPauseMin, &SupervisedGroup::AskToBeAdded);
  if (MemberWithId(*members, self_.node) == nullptr) SetAsideOrTryLater();
}

// ---- ending ---------------------------------------------------------------------------------

void SupervisedGroup::OnEnd(const Status& why) {
  if (why.code() == ErrorCode::kNotFound) return SetAsideOrTryLater();
  launcher_.Note(name_, paxos::detail::VerdictOfEnd(why));
  DropServiceOrTryLater();
  if (net::Now() - started_ - start_time_ > kSteadyRun) pause_ = earlier_start_time_ = {};
  // [N1] The peers that know better may be down at the next start.
  is_parked_ = why.ok() || why.code() == ErrorCode::kConflict ||
               why.code() == ErrorCode::kForeign || why.reason() == ErrorReason::kRejected;
  StartLater(why);
}

// A long replay that always fails must leave the threads to other groups. One long start does not
// show that, since the disk may have hung, or the process been frozen.
void SupervisedGroup::StartLater(const Status& why) {
  if (why.ok() || host().groups.is_stopping())
    return launcher_.Note(name_, paxos::detail::VerdictOfEnd({}));
  const std::string step = is_parked_ ? "Remove the cause, and restart the host"
                                      : "Remove the cause, and the host starts it again";
  ServerVerdict verdict = paxos::detail::VerdictOfEnd(why);
  verdict.next_step = step + ". If its data is lost, use `quoratectl repair`";
  launcher_.Note(name_, verdict);
  if (is_parked_ || !host().groups.Describe(name_)) return;  // without a note it has no directory
  pause_ = std::clamp(2 * pause_, kRestartPauseMin, kRestartPauseMax);
  const Duration pause = pause_ + 4 * std::min(start_time_, earlier_start_time_);
  earlier_start_time_ = std::exchange(start_time_, {});  // the next try may not get to a start
  Say(Severity::kError, "it does not run, and is tried again in " +
                            std::to_string(pause / std::chrono::seconds{1}) +
                            " s: " + why.message());
  Later(pause, &SupervisedGroup::Start);
}

// The last holder destroys a Service, which a callback of the program must not do.
Status SupervisedGroup::DropService() {
  paxos::detail::MutexLock lock(mutex_);
  if (service_ != nullptr) {
    ++life_;
    ended_ = std::exchange(service_, nullptr);
  }
  lock.unlock();
  if (ended_ != nullptr && !StopsInTime(*ended_))
    return {ErrorCode::kUnavailable,
            "its server does not end: see whether its state machine or its disk hangs"};
  if (ended_.use_count() > 1)
    return {ErrorCode::kUnavailable, "the program still holds what Host::ServiceOf has returned"};
  ended_.reset();
  return Status::Ok();
}

void SupervisedGroup::DropServiceOrTryLater() {
  if (!DropService().ok()) Later(kRestartPauseMin, &SupervisedGroup::DropServiceOrTryLater);
}

Status SupervisedGroup::SetAside() {
  Status status = DropService();
  if (status.ok()) status = launcher_.SetAside(name_);
  if (!status.ok()) return status;
  ++life_;
  moved_.clear();
  founded_ = {};
  Say(Severity::kInfo, "its directory is set aside in " + host().options.directory +
                           "/removed, until `quoratectl erase`");
  return status;
}

bool SupervisedGroup::SetAsideIfEnded() {
  if (!launcher_.HasEnded(name_)) return false;
  Say(Severity::kWarning, "the register says that this group was replaced or deleted");
  SetAsideOrTryLater();
  return true;
}

void SupervisedGroup::SetAsideOrTryLater() {
  launcher_.Note(name_, paxos::detail::VerdictOfRemoval());
  const Status status = SetAside();
  if (status.ok()) return;
  launcher_.Note(
      name_, paxos::detail::VerdictFor(ServerState::kRemoved, VerdictCause::kRemoved,
                                       "its directory cannot be set aside: " + status.message()));
  Later(kRestartPauseMin, &SupervisedGroup::SetAsideOrTryLater);
}

Status SupervisedGroup::Obey(const SetReplicaAside& order) {
  const std::optional<ReplicaInfo> own = host().groups.Describe(name_);
  if (!own || own->node != order.node) return Status::Ok();
  if (paxos::detail::IsAtWork(own->verdict))
    return {ErrorCode::kUnavailable, "its server on this host still serves"};
  if (order.is_member) {
    if (!IsBroken(*own)) return {ErrorCode::kUnavailable, "its server on this host has recovered"};
    // If the program is at fault, the directory may be whole, and a new one would not help.
    if (const auto machine = MakeMachine(); !machine)
      return {ErrorCode::kConflict, machine.error().message()};
  }
  Status status = SetAside();
  if (status.ok()) return status;
  if (order.is_member) {
    StartLater(status);
  } else {
    ++life_;
    launcher_.Note(name_, paxos::detail::VerdictOfRemoval());
    Later(kRestartPauseMin, &SupervisedGroup::SetAsideOrTryLater);
  }
  return status;
}

Status SupervisedGroup::Obey(const EraseSetAside& /*order*/) {
  Status erased = host().directory.EraseSetAside(name_);
  if (erased.ok()) Say(Severity::kInfo, "what was set aside is erased");
  return erased;
}

Status SupervisedGroup::Delete() {
  if (service() != nullptr)
    return {ErrorCode::kConflict, "it runs on this host: Stop its Service first"};
  Status status = DropService();
  if (status.ok()) status = launcher_.Delete(name_);
  if (status.ok()) ++life_;
  return status;
}

}  // namespace paxos::service::detail
