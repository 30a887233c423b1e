// Six hosts, whose two operators run commands at the same time, and restore groups after disasters.
// The calls' judges hold across a restore (CallJudge::OnLost). Beyond them, a run fails with:
//
//   FOUGHT   a host has replicas again after its drain
//   TWINS    `create` has founded a name that a group has, or has had until it was lost
//   RETIRED  a host has answered a user that is retired
#include <thread>

#include "quorate/admin.h"
#include "sim/real/hosts.h"
#include "sim/real/supervisor.h"

namespace paxos::sim::real {
namespace {

using service::AdminClient;
using ServerSet = std::bitset<8>;

constexpr std::size_t kHostsOfAFleet = 6;
constexpr const char* kBackupsFolder = "backups";
constexpr const char* kLeaver = "leaver";

class Fleet final : public Hosts {
 public:
  Fleet(World& world, MachineTest<> test, Random random)
      : Hosts(world, std::move(test), random, kHostsOfAFleet) {}

  Status Prepare() const override {
    const Status issued = Issue(service::Holder::kUser, kLeaver);
    return issued.ok() ? Hosts::Prepare() : issued;
  }

  std::vector<Command> CommandsOf(const Fault& fault) override {
    const std::size_t host = fault.Pick(1, kHostsOfAFleet);
    const std::size_t group = fault.Pick(0, groups());
    switch (fault.Pick(3, fault.what == FaultClass::kMembers ? 8 : 4)) {
      case 0:
        return LoseAllDisks();
      case 1:
        return LoseHostsOf(group);
      case 2:
        return has_tls_ ? Retire() : CreateAndDelete(group);
      case 4:
        return DrainBeside(host, DrainOf((host + 1) % kHostsOfAFleet, host));
      case 5:
        return DrainBeside(host, Changing("balance", [](AdminClient& admin) {
                             return StatusOf(admin.Balance());
                           }));
      case 6:
        return CreateAndDelete(group);
      default:
        return Hosts::CommandsOf(fault);
    }
  }

 private:
  [[nodiscard]] AdminClient::Names NamesOf(ServerSet set) const {
    AdminClient::Names names;
    for (std::size_t i = 0; i < kHostsOfAFleet; ++i)
      if (set.test(i)) names.push_back(world_.servers[i].name());
    return names;
  }
  [[nodiscard]] Command Doing(std::string text, AdminWork work) const {
    return {std::move(text), [this, work = std::move(work)] { return AsAdmin(work); }};
  }
  // By two operators, or by one who is interrupted, or both.
  [[nodiscard]] Command Twice(Command command) const {
    const std::uint64_t kind = random_.Below(3);
    if (kind != 0) command.beside = {command};
    if (kind != 1) command.is_killed_after = LogUniform(random_, milliseconds{20}, seconds{2});
    return command;
  }

  // ---- commands that could fight
  [[nodiscard]] Command DrainOf(std::size_t host, std::size_t spared) const {
    const std::string name = world_.servers[host].name();
    return Changing("drain " + name,
                    [name, to = NamesOf(ServerSet().set().reset(host).reset(spared))](
                        AdminClient& admin) { return StatusOf(admin.Drain(name, to)); });
  }

  [[nodiscard]] std::vector<Command> DrainBeside(std::size_t host, Command other) const {
    const std::string name = world_.servers[host].name();
    Command drain = DrainOf(host, (host + 1) % kHostsOfAFleet);
    drain.beside = {std::move(other)};
    const auto had_replicas = std::make_shared<bool>();
    const auto look = [=, this](bool is_after, AdminClient& admin) {
      const Result<service::Survey> survey = admin.TakeSurvey();
      if (!survey) return survey.error();
      const service::HostInfo* const found = survey->FindHost(name);
      if (found == nullptr || !found->trouble.ok())
        return Status(ErrorCode::kUnavailable, "no answer");
      const bool is_member = std::ranges::any_of(survey->groups, [&](const auto& each) {
        return !each.second.leader.empty() &&
               service::detail::MemberNamed(each.second.members, name) != nullptr;
      });
      if (!is_after) *had_replicas = is_member;
      if (is_after && is_member && *had_replicas)
        world_.Fail("FOUGHT", name + " is a member again after its drain");
      return Status::Ok();
    };
    return {Doing("status", std::bind_front(look, false)), drain,
            Doing("status", std::bind_front(look, true)),
            Changing("balance --on all", [all = NamesOf(ServerSet().set())](AdminClient& admin) {
              return StatusOf(admin.Balance(all));
            })};
  }

  // Two operators want a new group on different hosts, and one is given only some addresses.
  [[nodiscard]] std::vector<Command> CreateAndDelete(std::size_t group) const {
    const auto create_on = [this](ServerSet hosts) {
      return Doing("create gx", [on = NamesOf(hosts)](AdminClient& admin) {
        return StatusOf(admin.Create({kSpareGroup}, {on}));
      });
    };
    Command create = create_on(0b000111);
    create.beside = {create_on(0b111000)};
    const Command twin{"create " + NameOf(group) + " at some hosts", [this, group] {
                         service::ClientOptions options = OptionsOfUser(service::kAdminUser);
                         options.servers = world_.servers[group * 2 + 1].ClientAddress();
                         const auto admin = AdminClient::Make(options);
                         return admin ? CheckIsNotCreated(**admin, group, 1) : admin.error();
                       }};
    return {create, Doing("status", [this](AdminClient& admin) { return CheckNoTwins(admin); }),
            twin, Twice(Doing("delete gx", [](AdminClient& admin) {
              return StatusOf(admin.Delete({kSpareGroup}));
            }))};
  }

  Status CheckIsNotCreated(AdminClient& admin, std::size_t group, std::size_t replicas) const {
    const Result<service::Survey> survey = admin.TakeSurvey();
    if (!survey) return survey.error();
    // A host with a new disk knows nothing until a command has been given its address with others.
    if (survey->groups.empty() && survey->mismatches.empty()) return Status::Ok();
    const auto made = admin.Create({NameOf(group)}, {.replicas = replicas});
    if (made && !made->empty()) world_.Fail("TWINS", NameOf(group) + " was created again");
    return Status::Ok();
  }

  Status CheckNoTwins(AdminClient& admin) const {
    const Result<service::Survey> survey = admin.TakeSurvey();
    if (!survey) return survey.error();
    for (const auto& [name, mismatch] : survey->mismatches)
      if (mismatch.kind == service::Mismatch::Kind::kTwins)
        world_.Fail("TWINS", mismatch.status.message());
    return Status::Ok();
  }

  [[nodiscard]] std::vector<Command> Retire() const {
    const auto visit = [this] {
      service::ClientOptions options = OptionsOfUser(kLeaver);
      options.cluster = NameOf(0);
      options.timeout = seconds{2};
      const auto client = service::Client::Make(options);
      if (client && (*client)->AskForStatus().get())
        world_.Fail("RETIRED", "a retired user is answered");
      return StatusOf(client);
    };
    return {Doing("retire user",
                  [](AdminClient& admin) {
                    return StatusOf(admin.RetireUser(kLeaver, AdminClient::IfUnknown::kRetire));
                  }),
            {"a visit of that user", visit}};
  }

  // ---- disasters
  Status BackUpAndLook(AdminClient& admin) const {
    const AdminClient::Backups backups = admin.BackUp(kBackupsFolder);
    if (!backups.status.ok()) return backups.status;
    for (std::size_t i = 0; i < groups(); ++i) {
      if (!backups.files.contains(NameOf(i))) world_.Fail("BACKUP", NameOf(i) + " is left out");
      const auto survey = admin.TakeSurvey();
      const auto options = survey ? admin.OptionsOf(*survey, NameOf(i)) : survey.error();
      const auto client = options ? service::Client::Make(*options) : options.error();
      const auto members = client ? (*client)->AskForMembers().get() : client.error();
      if (!members || world_.violation) return StatusOf(members);
      Group& group = world_.groups[i];
      group.saved = backups.files.at(NameOf(i)).info.last_index;
      for (std::size_t server = 0; server < kHostsOfAFleet; ++server)
        group.homes.set(server, service::detail::MemberNamed(
                                    *members, world_.servers[server].name()) != nullptr);
    }
    std::this_thread::sleep_for(milliseconds{300});  // for calls that the backup lacks
    return Status::Ok();
  }

  [[nodiscard]] bool IsLostWith(std::size_t group, ServerSet victims) const {
    return 2 * (world_.groups[group].homes & victims).count() >= world_.groups[group].homes.count();
  }

  [[nodiscard]] Command BackUpAndStrike(std::function<void(Supervisor&)> strike) const {
    Command backup = Doing("backup", [this](AdminClient& admin) { return BackUpAndLook(admin); });
    backup.then = [this, strike = std::move(strike)](Supervisor& supervisor) {
      world_.is_in_disaster = true;
      ++world_.fleet_losses;
      strike(supervisor);
    };
    return backup;
  }

  [[nodiscard]] std::vector<Command> LoseAllDisks() const {
    const auto strike = [this](Supervisor& supervisor) {
      for (Server& server : world_.servers) supervisor.ReplaceDisk(server);
      for (std::size_t i = 0; i < groups(); ++i) JudgeOf(i).OnLost(world_.groups[i].saved);
    };
    Command restore = Twice(Doing("restore", [](AdminClient& admin) {
      return StatusOf(admin.Restore({.path = kBackupsFolder}));
    }));
    restore.then = [this](Supervisor& /*supervisor*/) { world_.Hit(RealMark::kFleetRestored); };
    return {BackUpAndStrike(strike), restore};
  }

  // They keep their disks, and the director starts them again after the restore.
  [[nodiscard]] std::vector<Command> LoseHostsOf(std::size_t group) const {
    const auto strike = [this, group](Supervisor& supervisor) {
      const ServerSet victims = world_.groups[group].homes;
      for (std::size_t i = 0; i < kHostsOfAFleet; ++i) {
        if (!victims.test(i)) continue;
        Server& server = world_.servers[i];
        World::Say(server.name() + " loses power, until its groups are restored");
        supervisor.PowerOff(server, os::Unsynced::kLost, i);
        server.is_away = true;
        ++server.holds;
      }
      for (std::size_t i = 0; i < groups(); ++i)
        if (IsLostWith(i, victims)) JudgeOf(i).OnLost(world_.groups[i].saved);
    };
    const auto restore = [this, group](AdminClient& admin) {
      const ServerSet victims = world_.groups[group].homes;
      service::Restoration wish{.hosts = NamesOf(~victims), .gone = NamesOf(victims)};
      for (std::size_t i = 0; i < kHostsOfAFleet; ++i)
        if (victims.test(i)) wish.gone.push_back(world_.servers[i].ClientAddress());
      for (std::size_t i = 0; i < groups(); ++i) {
        if (!IsLostWith(i, victims)) continue;
        // The judge expects the backup's state, and a named file wins over a newer replica.
        wish.path = std::string(kBackupsFolder) + "/" + NameOf(i) + ".backup";
        wish.groups = {NameOf(i)};
        if (const auto restored = admin.Restore(wish); !restored) return restored.error();
      }
      return Status::Ok();
    };
    return {BackUpAndStrike(strike), Twice(Doing("restore --gone", restore))};
  }

  mutable Random random_ = world_.plan.chance.Of(Subject::kSwarm, 107);  // in the director
};

}  // namespace

std::unique_ptr<Deployment> MakeFleet(World& world, MachineTest<> test) {
  world.is_fleet = true;
  return std::make_unique<Fleet>(world, std::move(test),
                                 world.plan.chance.Of(Subject::kSwarm, 103));
}

}  // namespace paxos::sim::real
