// What hosts promise about time, tried on the real program. Time is virtual, so a busy machine
// changes nothing.
#include <algorithm>
#include <array>
#include <csignal>
#include <thread>

#include "quorate/admin.h"
#include "quorate/host.h"
#include "sim/real/os/socket.h"
#include "sim/real/run.h"
#include "sim/tools/run.h"
#include "tests/realsim/scene.h"

namespace paxos::sim::os::hosts_in_time_test {
namespace {

using namespace std::chrono_literals;

// What is promised is said again here, so that a change in the product shows.
constexpr Duration kBeat = 50ms;
constexpr Duration kTimeout = 500ms;
constexpr Duration kRest = 1s;
constexpr Duration kSilence = 300ms;    // until pings are missed
constexpr Duration kListening = 700ms;  // of a host that finds no other running
constexpr Duration kDiskStall = 2s;
constexpr Duration kTransit = 60ms;  // a few messages and syncs

constexpr std::size_t kHosts = 3;
constexpr std::size_t kGroups = 4;
constexpr const char* kServers = "10.0.0.1:7201,10.0.0.2:7201,10.0.0.3:7201";

// Three hosts with journals, which have just founded their groups. A check that fails ends the
// director, and so fails the test.
class Fleet {
 public:
  explicit Fleet(Duration read_lease = {}) : read_lease_(read_lease) {
    for (std::size_t i = 0; i < kHosts; ++i) machines[i] = &kernel().AddMachine(std::to_string(i));
    client_ = &kernel().AddMachine("client");
    for (std::size_t i = 0; i < kHosts; ++i) Start(i);
    Pass(1s);
    const std::string created = RunOn(*client_, [] {
      const auto admin = service::AdminClient::Make({.servers = kServers, .log = nullptr});
      return (*admin)->Create({"0", "1", "2", "3"}).has_value() ? "ok" : "failed";
    });
    PAXOS_CHECK("FLEET", created == "ok", created);
    for (std::size_t group = 0; group < kGroups; ++group) StartCaller(group);
    CommitInAll(5s);
    Pass(3s + Duration{kernel().entropy.Below(1'000'000'000)});  // to any moment of a rest
    leads = 0;
  }

  void Start(std::size_t host) {
    machines[host]->is_on = true;
    processes[host] = &kernel().processes.Start(*machines[host], "host", [this, host] {
      const std::string address = "10.0.0." + std::to_string(host + 1);
      service::HostOptions options{
          .directory = "data",
          .self = "h" + std::to_string(host) + "=" + address + ":7101," + address + ":7201",
          .trusts_network = true,
          .log = nullptr,
          .groups_max = 8,
          .write_buffers_bytes = 1,
          .spreads_leaders = false,
          .has_journal = true,
          .reactors = 1 + host};
      options.make_machine = [this, host](const std::string& group) {
        return std::make_unique<Counter>(replicas[host][std::stoul(group)]);
      };
      options.options_of = [this, host](const std::string& group) {
        return OptionsOf(host, group);
      };
      const auto opened = service::Host::Open(options);
      while (!stops_groups) std::this_thread::sleep_for(100ms);
      for (std::size_t group = 0; group < kGroups; ++group)
        (*opened)->ServiceOf(std::to_string(group))->Stop();
      return (*opened)->Wait().ok() ? 0 : 1;
    });
  }

  // Each group is called once, and answers within `span`.
  void CommitInAll(Duration span, std::size_t first_group = 0) {
    for (std::size_t group = first_group; group < kGroups; ++group) ++wanted[group];
    Await("a call is not answered", span, [&](std::size_t group) {
      return group < first_group || answered[group] == wanted[group];
    });
  }
  void AwaitFollowers(Duration span) {
    Await("a follower lacks calls", span, [&](std::size_t group) {
      return std::ranges::all_of(replicas,
                                 [&](auto& of) { return of[group].calls == answered[group]; });
    });
  }
  void AwaitLeadersBut(std::size_t host, Duration span) {
    Await("no new leader", span, [&](std::size_t group) { return leader[group] != host; });
    Pass(kTimeout);  // two candidates may have won in turn
    leads = 0;
    Pass(2 * kRest + kTimeout);
    PAXOS_CHECK("FLEET", leads == 0, leads);
  }
  [[nodiscard]] std::uint64_t BytesInIdleSeconds() const {
    const auto sent = [this] {
      return kernel().network.LinkOf(*machines[leader[0]], Other()).bytes;
    };
    const std::uint64_t before = sent();
    Pass(5s);
    return sent() - before;
  }
  [[nodiscard]] Machine& client() const { return *client_; }
  [[nodiscard]] Machine& Other() const { return *machines[(leader[0] + 1) % kHosts]; }

  // The connections between hosts that have an end on this one.
  [[nodiscard]] static std::ptrdiff_t TrunksOf(const Machine& host) {
    return std::ranges::count_if(kernel().network.ConnectionsOf(host), [&](const auto& each) {
      return &each->machine() == &host &&
             (each->local().port == 7101 || each->remote().port == 7101);
    });
  }

  struct Replica {
    int calls = 0;
    bool has_machine = false;
    bool hangs = false;
    bool throws = false;  // once
  };
  std::array<Machine*, kHosts> machines{};
  std::array<Process*, kHosts> processes{};
  bool stops_groups = false;
  std::array<std::array<Replica, kGroups>, kHosts> replicas{};
  std::array<std::size_t, kGroups> leader{};
  std::array<int, kGroups> wanted{};
  std::array<int, kGroups> answered{};
  std::array<std::size_t, kGroups> call_bytes{};
  int leads = 0;  // that have begun

 private:
  struct Counter : ServiceMachine {
    explicit Counter(Replica& of) : replica(of) {
      replica.calls = 0;
      replica.has_machine = true;
    }
    CallOutcome Apply(const CallContext& /*context*/, std::string_view /*call*/) override {
      while (replica.hangs) std::this_thread::sleep_for(100ms);
      if (std::exchange(replica.throws, false)) throw std::runtime_error("a passing error");
      return {std::to_string(++replica.calls)};
    }
    [[nodiscard]] std::string Answer(std::string_view /*question*/) const override { return ""; }
    [[nodiscard]] std::string Snapshot() const override { return std::to_string(replica.calls); }
    Status Restore(std::string_view snapshot) override {
      replica.calls = std::stoi(std::string(snapshot));
      return Status::Ok();
    }
    Replica& replica;
  };

  service::ServiceOptions OptionsOf(std::size_t host, const std::string& group) {
    service::ServiceOptions options{.read_lease = read_lease_};
    options.storage.log_step_bytes = 0;
    options.has_standby_thread = group != "0";  // so that its machine can hang its server
    options.on_lead = [this, host, number = std::stoul(group)](std::optional<std::uint64_t> fence) {
      if (!fence) return;
      leader[number] = host;
      ++leads;
    };
    return options;
  }

  void StartCaller(std::size_t group) {
    kernel().processes.Start(*client_, "client", [this, group]() -> int {
      const auto groups = service::GroupsClient::Make({.servers = kServers, .log = nullptr});
      service::Client& client = **(*groups)->Of(std::to_string(group));
      for (;; std::this_thread::sleep_for(5ms)) {
        if (answered[group] == wanted[group]) continue;
        const auto reply = client.Call(std::string(call_bytes[group], 'x')).get();
        if (reply.value_or("") == std::to_string(answered[group] + 1)) ++answered[group];
      }
    });
  }

  template <class Holds>
  static void Await(const char* what, Duration span, Holds holds) {
    const Time end = TrueNow() + span;
    for (std::size_t group = 0; group < kGroups; ++group)
      for (; !holds(group); Pass(5ms))
        PAXOS_CHECK("FLEET", TrueNow() < end, std::string(what), group);
  }

  const Duration read_lease_;
  Machine* client_ = nullptr;
};

void ForSomeSeeds(const std::function<void(Fleet&)>& scene) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(seed);
    Direct([&] { return scene(*new Fleet), std::string(); }, seed);
  }
}

TEST(HostsInTimeTest, IdleLeadersStayAndSendFarFewerHeartbeats) {
  const auto bytes_with = [](Duration read_lease) {
    return std::stoul(Direct([=] {
      const Fleet& fleet = *new Fleet(read_lease);
      const std::uint64_t bytes = fleet.BytesInIdleSeconds();
      PAXOS_CHECK("FLEET", fleet.leads == 0);
      return std::to_string(bytes);
    }));
  };
  // A leader with read leases does not rest. The bytes include the trunks' pings.
  EXPECT_LT(3 * bytes_with({}), 2 * bytes_with(250ms));
}

TEST(HostsInTimeTest, FollowersSoonLearnOfACommit) {
  ForSomeSeeds([](Fleet& fleet) {
    fleet.CommitInAll(kTransit);
    fleet.AwaitFollowers(2 * kBeat);
  });
}

TEST(HostsInTimeTest, AKilledLeaderIsReplacedWithinATimeOut) {
  ForSomeSeeds([](Fleet& fleet) {
    const std::size_t victim = fleet.leader[0];
    kernel().processes.Signal(*fleet.processes[victim], SIGKILL);
    fleet.AwaitLeadersBut(victim, kTimeout + kTransit);
  });
}

TEST(HostsInTimeTest, ASilentLeaderIsReplacedOnceItsPingsAreMissed) {
  ForSomeSeeds([](Fleet& fleet) {
    const std::size_t victim = fleet.leader[0];
    if (kernel().entropy.Chance(1, 2))
      kernel().scheduler.Freeze(*fleet.processes[victim]);
    else
      kernel().PowerOff(*fleet.machines[victim], Unsynced::kLost, Random(1));
    fleet.AwaitLeadersBut(victim, kSilence + kTimeout + kTransit);
  });
}

TEST(HostsInTimeTest, AGroupsClientFollowsASilentLeadersSuccessor) {
  ForSomeSeeds([](Fleet& fleet) {
    const std::size_t victim = fleet.leader[0];
    kernel().scheduler.Freeze(*fleet.processes[victim]);
    ++fleet.wanted[0];
    for (const Time end = TrueNow() + 2s; fleet.leader[0] == victim && TrueNow() < end;) Pass(5ms);
    Pass(250ms);
    PAXOS_CHECK("FLEET", fleet.answered[0] == fleet.wanted[0]);
  });
}

TEST(HostsInTimeTest, AGroupsClientThatCannotReachALeaderIsRelayed) {
  ForSomeSeeds([](Fleet& fleet) {
    ++kernel().network.LinkOf(*fleet.machines[fleet.leader[0]], fleet.client()).cuts;
    fleet.CommitInAll(1500ms);
    PAXOS_CHECK("FLEET", fleet.leads == 0, fleet.leads);
  });
}

TEST(HostsInTimeTest, ARelayEndsWithTheCut) {
  ForSomeSeeds([](Fleet& fleet) {
    const Machine& leader = *fleet.machines[fleet.leader[0]];
    ++kernel().network.LinkOf(leader, fleet.client()).cuts;
    fleet.CommitInAll(1500ms);
    Pass(5s);
    --kernel().network.LinkOf(leader, fleet.client()).cuts;
    Pass(15s);
    const Link& direct = kernel().network.LinkOf(fleet.client(), leader);
    const std::uint64_t before = direct.bytes;
    fleet.call_bytes[0] = 50'000;
    fleet.CommitInAll(kTransit);
    PAXOS_CHECK("FLEET", direct.bytes - before > fleet.call_bytes[0], direct.bytes - before);
  });
}

TEST(HostsInTimeTest, AnIdleClientSeldomLooksForAGroupThatIsGone) {
  Direct([] {
    Fleet& fleet = *new Fleet;
    const auto bytes_in = [&](Duration span) {
      const Link& link = kernel().network.LinkOf(fleet.client(), fleet.Other());
      const std::uint64_t before = link.bytes;
      Pass(span);
      return link.bytes - before;
    };
    fleet.stops_groups = true;
    const std::uint64_t at_first = bytes_in(30s);
    Pass(10s);
    const std::uint64_t later = bytes_in(30s);
    PAXOS_CHECK("FLEET", 2 * later < at_first, later, at_first);
    return std::string();
  });
}

// Its host goes on answering pings.
TEST(HostsInTimeTest, AHungLeaderIsReplacedOnceItsHeartbeatIsLate) {
  ForSomeSeeds([](Fleet& fleet) {
    const std::size_t victim = fleet.leader[0];
    fleet.replicas[victim][0].hangs = true;
    ++fleet.wanted[0];
    Pass(kRest + kTimeout + 2 * kTransit);
    PAXOS_CHECK("FLEET", fleet.leader[0] != victim);
  });
}

TEST(HostsInTimeTest, ALeaderThatResignsForItsDiskIsReplacedWithinATimeOut) {
  ForSomeSeeds([](Fleet& fleet) {
    const std::size_t victim = fleet.leader[0];
    ++fleet.machines[victim]->disk->hangs;
    fleet.CommitInAll(kTransit);
    fleet.AwaitLeadersBut(victim, kDiskStall + kRest + kTimeout + kTransit);
  });
}

// A host gives up a trunk when that has had no channel for 30 s.
TEST(HostsInTimeTest, NoChannelOutlastsItsGroup) {
  ForSomeSeeds([](Fleet& fleet) {
    for (const auto& socket : kernel().network.ConnectionsOf(fleet.Other())) socket->Reset();
    fleet.CommitInAll(5s);
    Pass(2 * kRest);
    PAXOS_CHECK("FLEET", Fleet::TrunksOf(fleet.Other()) > 0);
    fleet.stops_groups = true;
    Pass(35s);
    for (const Machine* host : fleet.machines)
      PAXOS_CHECK("FLEET", Fleet::TrunksOf(*host) == 0, Fleet::TrunksOf(*host));
  });
}

TEST(HostsInTimeTest, ARemovedReplicaIsSetAsideOnceItsHungDiskIsBack) {
  Direct([] {
    Fleet& fleet = *new Fleet;
    const std::size_t victim = (fleet.leader[0] + 1) % kHosts;
    ++fleet.machines[victim]->disk->hangs;
    fleet.CommitInAll(kTransit);
    const std::string told = RunOn(kernel().AddMachine("operator"), [&fleet, victim] {
      const std::string name = "h" + std::to_string(victim);
      const auto admin =
          service::AdminClient::Make({.servers = kServers, .timeout = 3s, .log = nullptr});
      if (!(*admin)->Remove("0", name) || (*admin)->Move({"0", "", name})) return "no scene";
      --fleet.machines[victim]->disk->hangs;
      std::this_thread::sleep_for(2s);
      return (*admin)->TakeSurvey()->FindHost(name)->ReplicaOf("0") == nullptr ? "gone" : "there";
    });
    PAXOS_CHECK("FLEET", told == "gone", told);
    return told;
  });
}

TEST(HostsInTimeTest, M3_ARepairKeepsAVoterThatDiffersWhileAnotherDiskHangs) {
  ForSomeSeeds([](Fleet& fleet) {
    const std::size_t differing = (fleet.leader[0] + 1) % kHosts;
    Disk& hung = *fleet.machines[(differing + 1) % kHosts]->disk;
    Machine& desk = kernel().AddMachine("operator");
    fleet.replicas[differing][0].calls += 100;
    RunOn(desk, [] { return service::Verify({.servers = kServers, .cluster = "0"})->Complaint(); });
    Pass(2s);
    ++hung.hangs;
    const Process& repair = kernel().processes.Start(desk, "operator", [differing] {
      const auto admin = service::AdminClient::Make({.servers = kServers, .log = nullptr});
      const auto moves = (*admin)->Repair("h" + std::to_string(differing));
      return moves && moves->size() == 1 ? 0 : 1;
    });
    Pass(5s);
    fleet.CommitInAll(5s);
    --hung.hangs;
    Pass(20s);
    PAXOS_CHECK("FLEET", repair.status == 0, repair.last_line);
    fleet.AwaitFollowers(kTransit);
  });
}

TEST(HostsInTimeTest, AStartThatWasHeldUpDelaysNoLaterRestart) {
  Direct([] {
    Fleet& fleet = *new Fleet;
    fleet.CommitInAll(kTransit);  // which stores that the first call is chosen, for the replay
    Pass(kRest);
    kernel().processes.Signal(*fleet.processes[0], SIGKILL);
    Fleet::Replica& replica = fleet.replicas[0][1];
    replica.hangs = true;
    fleet.Start(0);
    Pass(20s);
    replica.hangs = false;
    Pass(3s);
    replica.throws = true;
    fleet.CommitInAll(5s);
    fleet.AwaitFollowers(5s);
    PAXOS_CHECK("FLEET", !replica.throws);
    return std::string();
  });
}

std::string CallOfANewClient() {
  return RunOn(kernel().AddMachine("newcomer"), [] {
    const auto client = service::Client::Make(
        {.servers = kServers, .cluster = "0", .timeout = 20s, .log = nullptr});
    return (*client)->Call("").get().value_or("no answer");
  });
}

// It may do so before the client comes, since other hosts dial it to exchange their registers.
TEST(HostsInTimeTest, ALeaderWithoutDescriptorsHandsOverOnceANewClientWaits) {
  ForSomeSeeds([](Fleet& fleet) {
    fleet.machines[fleet.leader[0]]->descriptors_max = 8;
    Pass(5s);
    PAXOS_CHECK("FLEET", fleet.leads <= int{kGroups}, fleet.leads);
    const std::string reply = CallOfANewClient();
    PAXOS_CHECK("FLEET", reply == "2", reply);
  });
}

TEST(HostsInTimeTest, APriorityDoesNotBringTheLeadBackToAServerWithoutDescriptors) {
  ForSomeSeeds([](Fleet& fleet) {
    const std::size_t preferred = fleet.leader[0];
    const std::string raised = RunOn(kernel().AddMachine("operator"), [] {
      const auto client =
          service::Client::Make({.servers = kServers, .cluster = "0", .log = nullptr});
      const NodeId leader = (*client)->AskForMembers().get()->leader.value_or(NodeId{});
      const auto changed = (*client)->ChangeMembers(UpdateMember{.node = leader, .priority = 9});
      return changed.get() ? "ok" : "failed";
    });
    PAXOS_CHECK("FLEET", raised == "ok", raised);
    const auto limit = std::exchange(fleet.machines[preferred]->descriptors_max, 8);
    PAXOS_CHECK("FLEET", CallOfANewClient() == "2");
    Pass(2s);
    fleet.leads = 0;
    Pass(30s);
    PAXOS_CHECK("FLEET", fleet.leads == 0 && fleet.leader[0] != preferred, fleet.leads);
    fleet.machines[preferred]->descriptors_max = limit;
    Pass(10s);
    PAXOS_CHECK("FLEET", fleet.leader[0] == preferred);
  });
}

TEST(HostsInTimeTest, TwoServersWithoutDescriptorsDoNotPassTheLeadToEachOther) {
  ForSomeSeeds([](Fleet& fleet) {
    const std::size_t well = fleet.leader[0] == 2 ? 1 : 2;
    for (std::size_t host = 0; host < kHosts; ++host)
      if (host != well) fleet.machines[host]->descriptors_max = 8;
    PAXOS_CHECK("FLEET", CallOfANewClient() == "2");
    PAXOS_CHECK("FLEET", fleet.leader[0] == well);
  });
}

TEST(HostsInTimeTest, BulkAndAHungMachineHoldUpNoOtherGroup) {
  ForSomeSeeds([](Fleet& fleet) {
    for (const Machine* from : fleet.machines)
      for (const Machine* to : fleet.machines)
        kernel().network.LinkOf(*from, *to).bytes_per_second = 4 << 20;
    fleet.replicas[(fleet.leader[1] + 1) % kHosts][1].hangs = true;
    fleet.call_bytes[0] = 120 << 10;
    fleet.wanted[0] += 1000;
    for (int round = 0; round < 10; ++round, Pass(4 * kBeat)) fleet.CommitInAll(2 * kTransit, 1);
    PAXOS_CHECK("FLEET", fleet.leads == 0 && fleet.answered[0] > 20, fleet.leads,
                fleet.answered[0]);
  });
}

// A catch-up on both trunks of each pair of hosts, a burst of calls, and one of answers.
TEST(HostsInTimeTest, ManyGroupsShareANarrowLink) {
  const Workloads narrow("test", {real::NarrowKind()});
  for (const std::uint64_t seed : {1014U, 5069U, 5041U})
    EXPECT_EQ(RunRecipe(narrow, {.workload = "narrow", .seed = seed}).what, "") << "seed " << seed;
}

// The second time, the two groups are known to be slow.
TEST(HostsInTimeTest, TwoLongCallsDeposeNobodyAndHardlyDelayAnotherGroup) {
  ForSomeSeeds([](Fleet& fleet) {
    const auto let_them_hang = [&fleet](bool hangs) {
      for (auto& of_host : fleet.replicas)
        for (std::size_t group = 1; group < 3; ++group) of_host[group].hangs = hangs;
    };
    for (int round = 0; round < 2; ++round) {
      let_them_hang(true);
      for (std::size_t group = 1; group < 3; ++group) ++fleet.wanted[group];
      for (const Time end = TrueNow() + 3s; TrueNow() < end;) fleet.CommitInAll(100ms, 3);
      let_them_hang(false);
      fleet.CommitInAll(kBeat + 2 * 100ms);
    }
    PAXOS_CHECK("FLEET", fleet.leads == 0, fleet.leads);
  });
}

TEST(HostsInTimeTest, AClientReachesALeaderThatIsFarAway) {
  EXPECT_EQ("answered", Direct([] {
              const Fleet& fleet = *new Fleet;
              Machine& leader = *fleet.machines[fleet.leader[0]];
              Machine& far = kernel().AddMachine("far");
              kernel().network.LinkOf(far, leader).extra_delay = 400ms;
              kernel().network.LinkOf(leader, far).extra_delay = 400ms;
              return RunOn(far, [] {
                const auto client = service::Client::Make(
                    {.servers = kServers, .cluster = "0", .timeout = 30s, .log = nullptr});
                return (*client)->Ask("").get().has_value() ? "answered" : "not answered";
              });
            }));
}

// A call takes two round trips, which is longer than a client's first patience.
TEST(HostsInTimeTest, AClientStaysWithALeaderThatIsFarFromAll) {
  Direct([] {
    Fleet& fleet = *new Fleet;
    const Machine& leader = *fleet.machines[fleet.leader[0]];
    Machine& desk = kernel().AddMachine("far");
    for (const Machine* peer : fleet.machines)
      kernel().network.LinkOf(*peer, leader).extra_delay = 250ms;
    kernel().network.LinkOf(desk, leader).extra_delay = 400ms;
    kernel().network.LinkOf(leader, desk).extra_delay = 400ms;
    const std::string told = RunOn(desk, [] {
      const auto client = service::Client::Make(
          {.servers = kServers, .cluster = "0", .timeout = 60s, .log = nullptr});
      if (!(*client)->Call("").get()) return "no first answer";
      return (*client)->Call("", 2s).get() ? "answered" : "no second answer";
    });
    PAXOS_CHECK("FLEET", told == "answered" && fleet.leads == 0, told, fleet.leads);
    return told;
  });
}

TEST(HostsInTimeTest, D1_AllHaveTheLastCallsSoonAfterAllHaveLostPower) {
  ForSomeSeeds([](Fleet& fleet) {
    fleet.CommitInAll(kTransit);
    for (Machine* machine : fleet.machines) kernel().PowerOff(*machine, Unsynced::kLost, Random(1));
    fleet.replicas = {};
    for (std::size_t host = 0; host < kHosts; ++host) fleet.Start(host);
    Pass(kListening - kTransit);  // a restore elsewhere may have replaced their groups
    for (const auto& of_host : fleet.replicas) PAXOS_CHECK("FLEET", !of_host[0].has_machine);
    fleet.AwaitFollowers(kTransit + 4 * kTimeout);
  });
}

}  // namespace
}  // namespace paxos::sim::os::hosts_in_time_test
