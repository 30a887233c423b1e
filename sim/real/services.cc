// Three lone services and perhaps a read replica, as a program with a `Service` runs them.
#include <sys/resource.h>

#include <filesystem>
#include <thread>

#include "net/service/certificates.h"
#include "quorate/service.h"
#include "sim/real/lead_judge.h"
#include "sim/real/machine_deployment.h"
#include "sim/real/os/memory.h"
#include "sim/real/supervisor.h"
#include "sim/real/verdict_judge.h"

namespace paxos::sim::real {
namespace {

using service::Holder;
using service::Service;

class Services final : public MachineDeployment {
 public:
  Services(World& world, MachineTest<> test) : MachineDeployment(world, std::move(test), 1) {
    world.has_lone_services = true;
    world.has_read_replica = world.is_plain() && !world.has_sole_voter &&
                             world.plan.chance.Of(Subject::kSwarm, 110).Chance(1, 3);
  }

  [[nodiscard]] std::size_t servers() const override { return world_.members(); }

  Status Prepare() const override { return IssueAll(""); }

  // A client whose certificate has another name may only time out.
  [[nodiscard]] Duration TimeToNotice() const override {
    const auto keeps_name = [](const Disaster& each) {
      return each.remedy == Disaster::Remedy::kAnew;
    };
    return std::ranges::all_of(world_.disasters, keeps_name) ? Duration{}
                                                             : service::ClientOptions{}.timeout;
  }

  // A cluster that is restored has its backup's tag in its name, and certificates for that name.
  Status PrepareAgain(const Disaster& disaster) const override {
    const auto file = disaster.remedy == Disaster::Remedy::kAnew
                          ? service::BackupInfo{}
                          : service::CheckBackup(FileOf(disaster.folder, 0));
    if (!file) return file.error();
    if (Status issued = IssueAll(file->tag); !issued.ok()) return issued;
    const os::InKernel in_kernel;
    tag_ = file->tag;
    return Status::Ok();
  }

  [[nodiscard]] int Serve(Server& server) const override {
    // A server keeps up to three quarters of them for itself.
    const rlimit few{4 * kClientsOfASmallPort, 4 * kClientsOfASmallPort};
    if (world_.has_small_ports) ::setrlimit(RLIMIT_NOFILE, &few);
    std::atomic<bool> has_ended = false;
    service::ServiceOptions options = OptionsOf(server);
    std::atomic<const Service*> running = nullptr;
    LeadJudge lead(world_, server.name());
    options.on_end = [&](const Status& /*why*/) {
      if (const Service* const own = running) static_cast<void>(own->status());  // a program may
      lead.OnEnded();
      has_ended = true;
    };
    if (!options.on_lead && world_.plan.chance.Of(Subject::kSwarm, 112).Chance(1, 2))
      lead.Watch(options);
    if (!server.has_begun && DrawsOfProcess(1).Chance(1, 8))
      std::this_thread::sleep_for(seconds{2});
    server.has_begun = true;
    const Result<std::unique_ptr<Service>> started = Start(server, options);
    if (!started) return ExitCodeOf(started.error());
    Service& service = **started;
    running = &service;
    server.disk = Server::Disk::kInUse;
    if (server.is_read_replica) world_.Hit(RealMark::kReadReplica);
    for (Random random = DrawsOfProcess(0); !has_ended;) {
      // Why it has failed shows in its exit.
      const ServerVerdict verdict = lead.StatusOf(service).verdict;
      if (verdict.state != ServerState::kFailed) OnVerdicts(server, {{NameOf(0), verdict}});
      const bool may_call = world_.is_founded || !world_.has_two_versions;  // see rollout.h
      const bool blocks = world_.plan.classes.Has(FaultClass::kSlowMachine) && random.Chance(1, 4);
      if (random.Chance(1, 4) && may_call && !world_.is_closing)
        Send(service, 0, has_questions() && random.Chance(1, 3), random,
             [blocks](const Status&, bool) {
               if (blocks) std::this_thread::sleep_for(milliseconds{600});
             });
      std::this_thread::sleep_for(milliseconds{250});
    }
    return ExitCodeOf(service.Wait());
  }

  Status RunClient(std::size_t client) const override {
    KeepAsking(client, [this, client](std::size_t /*group*/) {
      service::ClientOptions options = OptionsOfUser("user");
      if (world_.has_read_replica && client > 0)  // its reads stay there
        options.servers = world_.servers.back().ClientAddress() + "," + options.servers;
      return options;
    });
    return Status::Ok();
  }

 private:
  [[nodiscard]] std::string NameOf(std::size_t group) const override {
    return FirstNameOf(group) + tag_;
  }
  [[nodiscard]] std::string DirectoryOf(std::size_t /*group*/) const override { return "data"; }
  [[nodiscard]] std::string FolderOfCertificate(const std::string& holder) const override {
    return MachineDeployment::FolderOfCertificate(holder + tag_);
  }

  [[nodiscard]] service::ClientOptions OptionsOfUser(const std::string& user) const override {
    service::ClientOptions options = MachineDeployment::OptionsOfUser(user);
    options.cluster = NameOf(0);
    return options;
  }

  Status Issue(Holder holder, const std::string& name, const std::string& tag) const {
    if (!has_tls_) return Status::Ok();
    return service::IssueCertificate({MachineDeployment::FolderOfCertificate("ca" + tag),
                                      FirstNameOf(0) + tag, holder, name,
                                      MachineDeployment::FolderOfCertificate(name + tag)});
  }

  Status IssueAll(const std::string& tag) const {
    Status issued = Issue(Holder::kUser, service::kAdminUser, tag);
    if (issued.ok()) issued = Issue(Holder::kUser, "user", tag);
    for (const Server& server : world_.servers)
      if (issued.ok() && !server.is_read_replica)
        issued = Issue(Holder::kFounder, server.name(), tag);
    return issued;
  }

  // A new disk is a new node, and needs a new certificate.
  [[nodiscard]] std::string HolderOf(const Server& server) const override {
    return server.name() + (server.new_disks > 0 ? std::to_string(server.new_disks) : "");
  }

  [[nodiscard]] service::ServiceOptions OptionsOf(const Server& server) const {
    service::ServiceOptions options = DrawServiceOptions(server);
    WatchFences(0, options);
    options.directory = DirectoryOf(0);
    options.stops_at_signals = true;
    options.tls = FolderOfCertificate(HolderOf(server));
    options.trusts_network = !has_tls_;
    options.peer_listen = "0.0.0.0:7101";
    options.client_listen = "0.0.0.0:7201";
    options.log = LogToTrace;
    options.forks_for_snapshots = world_.plan.chance.Of(Subject::kSwarm, 102).Chance(1, 4) &&
                                  MakeMachine(server, 0)->disk_state() == nullptr;
    return options;
  }

  // A read replica replaces nobody, so the member with the lost disk goes first.
  [[nodiscard]] Status MakeRoomFor(const Server& replica) const {
    if (removed_replicas_ == replica.new_disks) return Status::Ok();
    const auto admin = service::Client::Make(OptionsOfUser(service::kAdminUser));
    if (!admin) return admin.error();
    const Result<std::string> removed = (*admin)->Remove(replica.name()).get();
    if (!removed && removed.error().code() != ErrorCode::kInvalidArgument)  // it is no member
      return removed.error();
    removed_replicas_ = replica.new_disks;
    return Status::Ok();
  }

  [[nodiscard]] Result<std::unique_ptr<Service>> Start(
      const Server& server, const service::ServiceOptions& options) const {
    const bool is_replica = server.is_read_replica;
    if (is_replica ? server.disk != Server::Disk::kInUse : server.disk == Server::Disk::kNew) {
      if (Status room = is_replica ? MakeRoomFor(server) : Status::Ok(); !room.ok()) return room;
      if (Status issued = Issue(Holder::kJoiner, HolderOf(server), tag_); !issued.ok())
        return issued;
      return Service::Join(options,
                           {server.Description(), world_.Endpoints(),
                            is_replica ? "" : server.name(), NameOf(0), is_replica},
                           MakeMachine(server, 0));
    }
    if (server.disk == Server::Disk::kFirst) {
      service::Founding founding{NameOf(0), server.name()};
      for (const Server& each : world_.servers)
        if (!each.is_read_replica) founding.servers.push_back(each.Description());
      Status made = tag_.empty()
                        ? Service::Init(options, founding)
                        : service::Restore(options, founding, FileOf(world_.origin()->folder, 0),
                                           MakeLeftMachine());
      if (!made.ok() && made.reason() != ErrorReason::kExists) return made;
    }
    return Service::Start(options, MakeMachine(server, 0));
  }

  mutable std::string tag_;  // of the backup with which the cluster has begun
  mutable int removed_replicas_ = 0;
};

}  // namespace

std::unique_ptr<Deployment> MakeServices(World& world, MachineTest<> test) {
  return std::make_unique<Services>(world, std::move(test));
}

}  // namespace paxos::sim::real
