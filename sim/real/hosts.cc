#include "sim/real/hosts.h"

#include <thread>

#include "quorate/host.h"
#include "sim/real/os/memory.h"
#include "sim/real/supervisor.h"
#include "sim/real/verdict_judge.h"

namespace paxos::sim::real {

using service::AdminClient;

Hosts::Hosts(World& world, MachineTest<> test, Random random, std::size_t servers)
    : MachineDeployment(world, std::move(test), random.Between(1, 3)),
      servers_(std::max<std::size_t>(
          servers, random.Chance(2, 3) && world.plan.classes.Has(FaultClass::kMembers) ? 4 : 3)),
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
  service::ClientOptions options = OptionsOfUser("user");
  const auto shared = service::GroupsClient::Make(options);
  if (!shared) return shared.error();
  std::vector<std::unique_ptr<service::Client>> own;
  std::vector<service::Client*> clients;
  for (std::size_t group = 0; group < groups(); ++group) {
    options.cluster = NameOf(group);
    auto made = service::Client::Make(client == 0 ? options : (*shared)->OptionsOf(NameOf(group)));
    if (!made) return made.error();
    clients.push_back(own.emplace_back(*std::move(made)).get());
  }
  KeepAsking(client, clients);
  return Status::Ok();
}

// ---- the operator
Status Hosts::Found() const {
  AdminClient::Names names;
  for (std::size_t group = 0; group < groups(); ++group) names.push_back(NameOf(group));
  return AsAdmin([&](AdminClient& admin) { return StatusOf(admin.Create(names)); });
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

service::HostOptions Hosts::OptionsOf(const Server& server) const {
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
          .make_machine =
              [this, &server](const std::string& group) {
                return group == kSpareGroup ? MakeUnwatchedMachine(server)
                                            : MakeMachine(server, std::stoul(group.substr(1)));
              },
          .options_of =
              [this, &server](const std::string& /*group*/) { return DrawServiceOptions(server); },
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
