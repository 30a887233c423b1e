// One group of a host with a factory, through all its lives:
//
//   no directory ── Found, Join ──> runs ── is removed, is refused as a joiner, ──> set aside
//                                   │  ^       or its instance has ended
//                             fails v  │ after a pause that doubles
//                                  failed
//
// All that it has to remember is in the directory, so a host that crashes goes on where it was.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "service/files/setup.h"
#include "service/host/host_protocol.h"
#include "service/host/incoming_backup.h"
#include "service/host/launcher.h"
#include "service/host/salvaged_replica.h"

namespace paxos::service::detail {

class SupervisedGroup {
 public:
  // `launcher` and `pool` must outlive it. `after_own_step` is called on its worker, after each
  // step that nobody has ordered.
  SupervisedGroup(std::string name, const Launcher& launcher, storage::detail::ThreadPool& pool,
                  std::function<void()> after_own_step);
  ~SupervisedGroup() { worker_->Join(); }
  SupervisedGroup(const SupervisedGroup&) = delete;
  SupervisedGroup& operator=(const SupervisedGroup&) = delete;

  // ---- from any thread
  [[nodiscard]] storage::Worker& worker() { return *worker_; }
  // Whether this is a thread that calls factories.
  static bool IsInFactory();
  // Null while it does not run.
  [[nodiscard]] std::shared_ptr<Service> service() const;

  // ---- on its worker
  void Start();
  Status Init(const std::vector<std::string>& servers);
  Status Delete();
  Status Obey(const JoinReplica& order);
  Status Obey(const SetReplicaAside& order);
  Status Obey(const EraseSetAside& order);
  Status Obey(const SendBackup& order);
  Status Obey(const FoundInstance& order);
  Status Obey(const UndoFounding& order);
  Status Obey(const Readdress& order);
  Status Obey(const SalvageReplica& order, std::string& facts);
  Status Obey(const ReadSalvaged& order, std::string& part) {
    return salvaged_.Read(order.offset, part);
  }
  Status Obey(const EraseSalvaged& /*order*/) {
    salvaged_.Erase();
    return Status::Ok();
  }
  // Says whether the register has ended the instance that this host has.
  bool SetAsideIfEnded();
  // It has no directory, holds nothing and plans nothing, so a new object can take its place.
  [[nodiscard]] bool IsGone() const;

 private:
  using Preparation = std::function<Status(const LaunchOptions& taken, ServiceMachine& machine)>;

  [[nodiscard]] const Launcher::Parts& host() const { return launcher_.host(); }
  [[nodiscard]] bool HasDirectory() const;
  [[nodiscard]] Result<std::unique_ptr<ServiceMachine>> MakeMachine() const;
  [[nodiscard]] ServiceOptions GivenOptions() const;
  Status CheckIncomingBackup() const;
  Status Adopt();
  Status Make(const Preparation& make_directory);
  Status Launch(const Preparation& prepare);
  // A callback for the Service. It goes on in the worker, unless that Service has ended by then.
  template <class Argument>
  std::function<void(const Argument&)> Then(void (SupervisedGroup::*step)(const Argument&));
  void AskToBeAdded();
  void RemoveLostReadReplica(const Result<MembersStatus>& members);
  void OnLostReadReplicaRemoved(const Result<std::string>& outcome);
  void OnAdded(const Result<std::string>& outcome);
  void OnMembersAfterRefusal(const Result<MembersStatus>& members);
  void OnEnd(const Status& why);
  void StartLater(const Status& why);
  void DropServiceOrTryLater();
  Status DropService();
  Status SetAside();
  void SetAsideOrTryLater();
  void Later(Duration pause, void (SupervisedGroup::*step)());
  void Say(Severity severity, const std::string& line) const;

  const std::string name_;
  const Launcher& launcher_;
  const std::function<void()> after_own_step_;
  // Callbacks hold it weakly, since the program may keep a Service beyond its host.
  const std::shared_ptr<storage::Worker> worker_;
  IncomingBackup backup_;
  const SalvagedReplica salvaged_{name_, launcher_};
  std::vector<std::string> moved_;           // by a Readdress
  NodeId founded_{};                         // the founder that this process has made
  std::uint64_t life_ = 0;                   // grows when what was planned no longer applies
  std::optional<std::uint64_t> planned_in_;  // the life of the step that Later has planned
  MemberInfo self_;
  NodeId lost_read_replica_{};  // whose place this one takes, while the group may still list it
  Instant started_{};
  Duration start_time_{};          // that the last start took
  Duration earlier_start_time_{};  // of the start before, unless it has run steadily since
  Duration pause_{};
  bool is_parked_ = false;          // this directory is not started again
  std::string refusal_;             // the last of this joiner
  std::shared_ptr<Service> ended_;  // until the program has let go of it
  mutable paxos::detail::Mutex mutex_;
  std::shared_ptr<Service> service_ PAXOS_GUARDED_BY(mutex_);
};

}  // namespace paxos::service::detail
