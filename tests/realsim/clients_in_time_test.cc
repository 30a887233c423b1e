// How soon clients are served when a server freezes or a path breaks, tried on the real programs.
#include <thread>

#include "lockservice/client/members_io.h"
#include "quorate/admin.h"
#include "tests/realsim/trio.h"

namespace paxos::sim::os::clients_in_time_test {
namespace {

using namespace std::chrono_literals;
using Callers = std::vector<Served*>;

// What is promised is said again here, so that a change in the product shows.
constexpr Duration kAfterElection = 250ms;
constexpr Duration kUntilRelayed = 1500ms;

constexpr std::array kBothKinds = {Trio::Kind::kService, Trio::Kind::kLockd};

// Returns when the fault may begin.
Time Settle(const Callers& callers) {
  Pass(2s);
  for (Served* each : callers) {
    PAXOS_CHECK("TRIO", each->count > 0);
    each->Reset();
  }
  return TrueNow();
}

void CheckGaps(const Callers& callers, Duration most) {
  for (std::size_t i = 0; i < callers.size(); ++i)
    PAXOS_CHECK("TRIO", callers[i]->LongestGap() < most, i, callers[i]->LongestGap(), most);
}

void SilenceTheLeader(Trio& trio) {
  if (kernel().entropy.Chance(1, 2))
    kernel().scheduler.Freeze(*trio.processes[trio.leader]);
  else
    kernel().PowerOff(*trio.machines[trio.leader], Unsynced::kLost, Random(1));
}

// Holds a lock, and notes for as long as `lockctl run` would let its job run.
Served& StartHolder(const Trio& trio, std::chrono::milliseconds ttl) {
  Served& served = *new Served;
  kernel().processes.Start(*trio.clients, "holder", [&trio, &served, ttl] {
    lockservice::SessionOptions options = trio.OptionsOfSession();
    options.ttl = ttl;
    const auto session = lockservice::Session::Open(options);
    const auto held = (*session)->Acquire("job" + std::to_string(::getpid()));
    for (; held && (*session)->remaining() > ttl / 4; std::this_thread::sleep_for(10ms))
      served.Note();
    return 1;
  });
  return served;
}

// They renew at different times.
Callers StartHolders(const Trio& trio) {
  Callers holders;
  for (int i = 0; i < 8; ++i, Pass(210ms)) holders.push_back(&StartHolder(trio, 5s));
  return holders;
}

TEST(ClientsInTimeTest, LockClientsQueuesAndDoorsFollowASilentLeadersSuccessor) {
  WithTrio({}, [](Trio& trio) {
    const Callers callers{&trio.StartCaller("own"), &trio.StartCaller("shared"),
                          &trio.StartCaller("shared"), &trio.StartDoorClient(trio.follower())};
    const Time began = Settle(callers);
    SilenceTheLeader(trio);
    Pass(3s);
    CheckGaps(callers, trio.led_at - began + kAfterElection);
  });
}

TEST(ClientsInTimeTest, AServicesClientsAndOwnCallsFollowASilentLeadersSuccessor) {
  WithTrio({.kind = Trio::Kind::kService}, [](Trio& trio) {
    const Callers callers{&trio.StartCaller(""), &trio.own_calls[trio.follower()],
                          &trio.own_calls[trio.third()]};
    const Time began = Settle(callers);
    SilenceTheLeader(trio);
    Pass(3s);
    CheckGaps(callers, trio.led_at - began + kAfterElection);
  });
}

TEST(ClientsInTimeTest, HoldersOutlastASilentLeader) {
  WithTrio({}, [](Trio& trio) {
    const Callers holders = StartHolders(trio);
    Settle(holders);
    SilenceTheLeader(trio);
    Pass(7s);
    CheckGaps(holders, 50ms);
  });
}

TEST(ClientsInTimeTest, AWaiterThatHasLongBeenSilentIsToldOfTheNewLeader) {
  WithTrio({}, [](Trio& trio) {
    Time& granted_at = *new Time;
    bool& releases = *new bool(false);
    const auto start = [&](const std::function<void()>& while_holding) {
      kernel().processes.Start(*trio.clients, "client", [&trio, while_holding] {
        lockservice::SessionOptions options = trio.OptionsOfSession();
        options.ttl = 5min;
        const auto session = lockservice::Session::Open(options);
        if (const auto held = (*session)->Acquire("door")) while_holding();
        return 0;
      });
      Pass(1s);
    };
    start([&releases] {
      while (!releases) std::this_thread::sleep_for(1ms);
    });
    start([&granted_at] { granted_at = TrueNow(); });
    Pass(21s);
    SilenceTheLeader(trio);
    Pass(1s);
    releases = true;
    const Time released = TrueNow();
    Pass(2s);
    PAXOS_CHECK("TRIO", granted_at > released && granted_at < released + kAfterElection,
                granted_at - released);
  });
}

TEST(ClientsInTimeTest, AnIdleClientHasOneConnection) {
  WithTrio({}, [](Trio& trio) {
    const Callers holders = StartHolders(trio);
    for (int i = 0; i < 20; ++i, Pass(500ms))
      PAXOS_CHECK("TRIO", trio.CountConnections() == std::ssize(holders), trio.CountConnections());
    SilenceTheLeader(trio);
    Pass(20s);
    PAXOS_CHECK("TRIO", trio.CountConnections() == std::ssize(holders), trio.CountConnections());
  });
}

// A commit takes longer than a client's patience.
TEST(ClientsInTimeTest, ALeaderThatIsOnlySlowIsSentNoCallTwice) {
  WithTrio({}, [](Trio& trio) {
    Served& served = trio.StartCaller("own");
    Settle({&served});
    int& connections = *new int(0);
    kernel().network.on_connection = [&connections](const auto& /*socket*/) { ++connections; };
    for (const std::size_t server : {trio.follower(), trio.third()})
      trio.machines[server]->disk->sync_delay = 1300ms;
    Pass(10s);
    PAXOS_CHECK("TRIO", served.count >= 2 && trio.leads == 0, served.count, trio.leads);
    PAXOS_CHECK("TRIO", connections == 0, connections);
  });
}

void HideTheLeader(Trio& trio) {
  const Callers callers{&trio.StartCaller("own"), &trio.StartCaller("shared"),
                        &trio.StartCaller("shared")};
  Settle(callers);
  Trio::Cut(*trio.machines[trio.leader], *trio.clients);
  Pass(5s);
  CheckGaps(callers, kUntilRelayed);
  PAXOS_CHECK("TRIO", trio.leads == 0, trio.leads);
}

TEST(ClientsInTimeTest, ClientsThatCannotReachTheLeaderAreRelayed) {
  for (const Trio::Kind kind : kBothKinds) WithTrio({.kind = kind}, HideTheLeader);
  WithTrio({.has_tls = true}, HideTheLeader);
}

TEST(ClientsInTimeTest, ClientsWhoseDialsAFirewallRefusesAreRelayed) {
  for (const Trio::Kind kind : kBothKinds) {
    WithTrio({.kind = kind}, [](Trio& trio) {
      os::Link& link = kernel().network.LinkOf(*trio.clients, *trio.machines[trio.leader]);
      link.rejects = true;
      ++link.cuts;
      HideTheLeader(trio);
    });
  }
}

TEST(ClientsInTimeTest, HoldersOutlastAHiddenLeaderAndThenTheirRelay) {
  WithTrio({}, [](Trio& trio) {
    const Callers holders = StartHolders(trio);
    Settle(holders);
    Trio::CutBothWays(*trio.machines[trio.leader], *trio.clients);
    Pass(7s);
    CheckGaps(holders, 50ms);
    kernel().scheduler.Freeze(*trio.processes[trio.follower()]);
    Pass(7s);
    CheckGaps(holders, 50ms);
  });
}

// The balancer goes on sending every third connection to the silent server.
TEST(ClientsInTimeTest, ABalancersOneAddressIsEnoughAlsoForAFailover) {
  for (const Trio::Kind kind : kBothKinds) {
    WithTrio({.kind = kind}, [](Trio& trio) {
      trio.PutBehindABalancer();
      const Callers callers{&trio.StartCaller("a"), &trio.StartCaller("b"), &trio.StartCaller("c")};
      Pass(500ms);
      CheckGaps(callers, 400ms);
      Settle(callers);
      kernel().scheduler.Freeze(*trio.processes[trio.leader]);
      Pass(8s);
      CheckGaps(callers, kUntilRelayed);
    });
  }
}

TEST(ClientsInTimeTest, HoldersBehindABalancerOutlastASilentLeader) {
  WithTrio({}, [](Trio& trio) {
    trio.PutBehindABalancer();
    Callers holders;
    for (int i = 0; i < 24; ++i, Pass(70ms)) holders.push_back(&StartHolder(trio, 5s));
    Settle(holders);
    kernel().scheduler.Freeze(*trio.processes[trio.leader]);
    Pass(7s);
    CheckGaps(holders, 50ms);
  });
}

TEST(ClientsInTimeTest, AnOperatorReachesTheLeaderThroughAFollower) {
  WithTrio({}, [](Trio& trio) {
    Trio::CutBothWays(*trio.machines[trio.leader], *trio.clients);
    bool& is_answered = *new bool(false);
    kernel().processes.Start(*trio.clients, "operator", [&trio, &is_answered] {
      const lockservice::MembersCall call{.endpoints = {Trio::AddressOf(trio.follower())}};
      is_answered = lockservice::AskLeaderForMembers(call).has_value();
      return 0;
    });
    Pass(kUntilRelayed);
    PAXOS_CHECK("TRIO", is_answered);
  });
}

TEST(ClientsInTimeTest, AServiceThatTheLeaderCannotReachGoesOnCalling) {
  WithTrio({.kind = Trio::Kind::kService}, [](Trio& trio) {
    const Callers callers{&trio.own_calls[trio.follower()]};
    Settle(callers);
    Trio::Cut(*trio.machines[trio.leader], *trio.machines[trio.follower()]);
    Pass(10s);
    CheckGaps(callers, kUntilRelayed);
  });
}

TEST(ClientsInTimeTest, ADoorThatTheLeaderCannotReachKeepsItsClients) {
  WithTrio({}, [](Trio& trio) {
    const Callers callers{&trio.StartDoorClient(trio.follower())};
    Settle(callers);
    Trio::Cut(*trio.machines[trio.leader], *trio.machines[trio.follower()]);
    Pass(10s);
    CheckGaps(callers, kUntilRelayed);
  });
}

TEST(ClientsInTimeTest, ABackupWaitsForAServerThatSavesButLeavesOneThatFallsSilent) {
  WithTrio({.kind = Trio::Kind::kService}, [](Trio& trio) {
    const std::size_t slow = trio.follower();
    ++trio.machines[slow]->disk->hangs;
    const std::string servers = Trio::AddressOf(slow) + "," + Trio::AddressOf(trio.third());
    const Process& backup = kernel().processes.Start(*trio.clients, "backup", [servers] {
      return service::Backup({.servers = servers, .log = nullptr}, "file") ? 0 : 1;
    });
    Pass(70s);
    PAXOS_CHECK("TRIO", !backup.status);
    kernel().scheduler.Freeze(*trio.processes[slow]);
    Pass(50s);
    PAXOS_CHECK("TRIO", !backup.status);
    Pass(20s);
    PAXOS_CHECK("TRIO", backup.status == 0);
  });
}

}  // namespace
}  // namespace paxos::sim::os::clients_in_time_test
