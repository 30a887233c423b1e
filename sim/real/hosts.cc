#include "sim/real/hosts.h"

#include <sys/stat.h>

#include <thread>

#include "quorate/host.h"
#include "sim/real/os/memory.h"
#include "sim/real/supervisor.h"
#include "sim/real/verdict_judge.h"

namespace paxos::sim::real {
namespace {

// A directory keeps it when it is set aside. 0: there is none.
ino_t InodeOf(const std::string& path) {
  struct stat facts {};
  return ::stat(path.c_str(), &facts) == 0 ? facts.st_ino : 0;
}

// A host more than a group has voters lets replicas move.
std::size_t DrawServers(const World& world, Random& random) {
  const bool has_spare = random.Chance(2, 3) && world.plan.classes.Has(FaultClass::kMembers);
  return world.voters() + (has_spare && !world.has_sole_voter ? 1 : 0);
}

}  // namespace

using service::AdminClient;

Hosts::Hosts(World& world, MachineTest<> test, Random random, std::size_t servers)
    : MachineDeployment(world, std::move(test), random.Between(1, 3)),
      servers_(std::max(servers, DrawServers(world, random))),
      has_journal_(random.Chance(2, 3)),
      switches_journal_(random.Chance(1, 8)) {}

Status Hosts::Prepare() const {
  Status issued = Issue(service::Holder::kUser, service::kAdminUser);
  if (issued.ok()) issued = Issue(service::Holder::kUser, "user");
  for (const Server& server : world_.servers)
    if (issued.ok()) issued = Issue(service::Holder::kHost, server.name());
  return issued;
}

int Hosts::Serve(Server& server) const {
  server.disk = Server::Disk::kInUse;
  const auto opened = service::Host::Open(OptionsOf(server));
  if (!opened) return ExitCodeOf(opened.error());
  service::Host& host = **opened;
  const std::jthread monitor([&](const std::stop_token& stop) {
    for (; !stop.stop_requested(); std::this_thread::sleep_for(milliseconds{250})) {
      const auto verdicts = host.verdicts();
      OnVerdicts(server, verdicts);
      for (std::size_t group = 0; group < groups(); ++group)
        server.lacks.set(group, !verdicts.contains(NameOf(group)));
    }
  });
  return ExitCodeOf(host.Wait());
}

// The first client has a connection for each group, and the others use trunks.
Status Hosts::RunClient(std::size_t client) const {
  const auto shared = service::GroupsClient::Make(OptionsOfUser("user"));
  if (!shared) return shared.error();
  KeepAsking(client, [&](std::size_t group) {
    service::ClientOptions own = OptionsOfUser("user");
    own.cluster = NameOf(group);
    return client == 0 ? own : (*shared)->OptionsOf(NameOf(group));
  });
  return Status::Ok();
}

// ---- the operator
AdminClient::Names Hosts::Names() const {
  AdminClient::Names names;
  for (std::size_t group = 0; group < groups(); ++group) names.push_back(NameOf(group));
  return names;
}

Status Hosts::Found() const {
  return AsAdmin([this](AdminClient& admin) {
    return StatusOf(admin.Create(Names(), {.replicas = world_.voters()}));
  });
}

// A host that has kept its disk knows the groups. So they must be deleted before they can be
// created, and its replicas are salvaged unless a file is named.
Status Hosts::FoundAgain(const Disaster& disaster) const {
  return AsAdmin([&](AdminClient& admin) {
    if (disaster.remedy != Disaster::Remedy::kAnew && !disaster.keeps_survivor)
      return StatusOf(admin.Restore({.path = disaster.folder}));
    if (disaster.remedy == Disaster::Remedy::kSalvage) {
      // The backup of an earlier instance may have nothing to do with the survivor's replicas.
      const bool is_own = disaster.backup.instance == disaster.instance;
      const bool may_be_damaged = std::ranges::any_of(world_.servers, &Server::may_find_damage);
      return StatusOf(admin.Restore({.path = is_own ? disaster.backup.folder : disaster.folder,
                                     .accepts_loss = may_be_damaged}));
    }
    if (disaster.remedy == Disaster::Remedy::kRestore) {
      Status restored;
      for (std::size_t group = 0; restored.ok() && group < groups(); ++group)
        restored = StatusOf(admin.Restore({.path = FileOf(disaster.folder, group),
                                           .groups = {NameOf(group)},
                                           .accepts_loss = true}));
      return restored;
    }
    if (disaster.keeps_survivor && deleted_in_ != world_.instance()) {
      if (const auto deleted = admin.Delete(Names()); !deleted) return deleted.error();
      deleted_in_ = world_.instance();
    }
    return StatusOf(admin.Create(Names()));
  });
}

Status Hosts::Repair(Server& server) const {
  return AsAdmin([&](AdminClient& admin) { return StatusOf(admin.Repair(server.name())); });
}

std::vector<Command> Hosts::CommandsOf(const Fault& fault) {
  if (fault.what != FaultClass::kMembers) return MachineDeployment::CommandsOf(fault);
  const std::size_t group = fault.Pick(0, groups());
  const std::string host = world_.servers[fault.Pick(1, servers_)].name();
  const std::uint64_t kind = servers_ > 3 ? fault.Pick(2, 4) : 0;
  if (kind <= 1) return ShrinkAndGrow(group, host);
  if (kind == 2) return {MoveAway(group, host)};
  AdminClient::Names all;
  for (const Server& each : world_.servers) all.push_back(each.name());
  std::vector<std::string> others = all;
  std::erase(others, host);
  return {Changing("drain " + host,
                   [=](AdminClient& admin) { return StatusOf(admin.Drain(host, others)); }),
          Changing("balance", [=](AdminClient& admin) { return StatusOf(admin.Balance(all)); })};
}

Status Hosts::Issue(service::Holder holder, const std::string& name) const {
  if (!has_tls_) return Status::Ok();
  return service::IssueCertificate(
      {FolderOfCertificate("ca"), "", holder, name, FolderOfCertificate(name), {"g*"}});
}

std::string Hosts::DirectoryOf(std::size_t group) const { return "data/groups/" + NameOf(group); }

service::HostOptions Hosts::OptionsOf(const Server& server) const {
  std::vector<ino_t> left(groups());  // the directories of the instance before
  for (std::size_t group = 0; server.is_survivor && group < groups(); ++group)
    left[group] = InodeOf(DirectoryOf(group));
  const auto make_machine = [this, &server, left](const std::string& name) {
    if (name == kSpareGroup) return MakeUnwatchedMachine(server);
    const std::size_t group = NumberOf(name);
    const bool is_left = left[group] != 0 && left[group] == InodeOf(DirectoryOf(group));
    return is_left ? MakeLeftMachine() : MakeMachine(server, group);
  };
  const auto options_of = [this, &server](const std::string& name) {
    service::ServiceOptions options = DrawServiceOptions(server);
    if (name != kSpareGroup) WatchFences(NumberOf(name), options);
    return options;
  };
  Random random = DrawsOfProcess(0);
  return {.directory = "data",
          .self = server.Description(),
          .stops_at_signals = true,
          .tls = FolderOfCertificate(server.name()),
          .trusts_network = !has_tls_,
          .peer_listen = "0.0.0.0:7101",
          .client_listen = "0.0.0.0:7201",
          .log = LogToTrace,
          .groups_max = 8,
          .clients_max = world_.has_small_ports ? kClientsOfASmallPort : 256,
          .write_buffers_bytes = 1,
          .free_bytes_min = 1 << 20,
          .loop_threads = random.Between(1, 3),
          .has_journal = switches_journal_ ? random.Chance(1, 2) : has_journal_,
          .make_machine = make_machine,
          .options_of = options_of,
          .reactors = random.Between(1, 3)};
}

Command Hosts::Changing(std::string text, AdminWork work) const {
  return {std::move(text), [this, work = std::move(work)] {
            Status changed = AsAdmin(work);
            if (changed.ok()) ++world_.counts.member_changes;
            return changed;
          }};
}

// The operator looks once where the replica is to go, and then repeats the same command.
Command Hosts::MoveAway(std::size_t group, const std::string& from) const {
  const auto to = std::make_shared<const Server*>();
  return Changing("move " + NameOf(group) + " from " + from, [=, this](AdminClient& admin) {
    if (*to == nullptr) {
      const Result<service::Survey> survey = admin.TakeSurvey();
      if (!survey) return survey.error();
      const auto found = survey->groups.find(NameOf(group));
      if (found == survey->groups.end() || found->second.leader.empty())
        return Status(ErrorCode::kUnavailable, "the group has no leader");
      if (service::detail::MemberNamed(found->second.members, from) == nullptr) return Status::Ok();
      for (const Server& each : world_.servers)
        if (service::detail::MemberNamed(found->second.members, each.name()) == nullptr)
          *to = &each;
    }
    if (*to == nullptr || (*to)->name() == from) return Status::Ok();
    return StatusOf(admin.Move({NameOf(group), from, (*to)->name()}));
  });
}

std::vector<Command> Hosts::ShrinkAndGrow(std::size_t number, const std::string& host) const {
  Group& group = world_.groups[number];
  const std::string name = NameOf(number);
  const auto remove = [=, this, &group](AdminClient& admin) {
    world_.voters_min = 2;
    group.shrunk_since = group.shrunk_since.value_or(World::now());
    const Result<std::string> removed = admin.Remove(name, host);
    if (removed) world_.Hit(RealMark::kGroupShrunk);
    return StatusOf(removed);
  };
  const auto grow = [=, &group](AdminClient& admin) {
    const Result<service::Survey> survey = admin.TakeSurvey();
    if (!survey) return survey.error();
    const auto found = survey->groups.find(name);
    if (found == survey->groups.end() || found->second.leader.empty())
      return Status(ErrorCode::kUnavailable, "the group has no leader");
    // The host may have had no replica to remove.
    const MembersStatus& members = found->second.members;
    const bool is_whole =
        members.members.size() > 2 && service::detail::MemberNamed(members, host) == nullptr;
    Status grown = is_whole ? Status::Ok() : StatusOf(admin.Move({name, "", host}));
    if (grown.ok()) group.shrunk_since.reset();
    return grown;
  };
  return {Changing("remove " + name + " " + host, remove),
          Changing("add " + name + " " + host, grow)};
}

std::unique_ptr<Deployment> MakeHosts(World& world, MachineTest<> test) {
  return std::make_unique<Hosts>(world, std::move(test),
                                 world.plan.chance.Of(Subject::kSwarm, 103));
}

}  // namespace paxos::sim::real
