// Who is relayed, and that nobody gains a right by it: the rows of docs/operate/security.md.
#include <deque>
#include <fstream>
#include <sstream>

#include "lockservice/client/wire_io.h"
#include "net/clients/relay_dial.h"
#include "net/runtime.h"
#include "tests/realsim/trio.h"

namespace paxos::sim::os::relay_rights_test {
namespace {

using namespace std::chrono_literals;
using net::detail::RelayDial;
using net::detail::RelayRequest;

constexpr const char* kRules = R"({"users": [
    {"name": "ann", "certificate": true, "take": ["a/"]},
    {"name": "bob", "certificate": true, "administer": true}]})";

void Expect(Machine& machine, const std::string& expected,
            const std::function<std::string()>& client) {
  const std::string told = RunOn(machine, client);
  PAXOS_CHECK("TRIO", told.find(expected) != std::string::npos, told, expected);
}

std::string Take(const lockservice::SessionOptions& options, const std::string& name) {
  const auto session = lockservice::Session::Open(options);
  if (!session) return session.error().ToString();
  const auto lock = (*session)->Acquire(name);
  return lock ? "granted" : lock.error().ToString();
}

// Makes a RelayRequest by hand, and greets whom the socket leads to.
class ByHand final : private net::detail::ServerConnectionEvents {
 public:
  explicit ByHand(const lockservice::ClientIdentity& identity)
      : access_{[identity](const std::string& /*endpoint*/) {
                  return lockservice::detail::ProtocolFor(identity, {}, kFramePayloadBytesMax);
                },
                std::bind_front(lockservice::ShowToken, identity)} {}

  // The socket, or -1.
  int Request(const std::string& server, const RelayRequest& request) {
    std::optional<int> fd;
    RelayDial dial(runtime_, access_, request, [&fd](const Result<RelayDial::Socket>& socket) {
      fd = socket ? socket->fd : -1;
    });
    dial.Begin(server);
    PAXOS_CHECK("TRIO", runtime_.RunUntil([&fd] { return fd.has_value(); }, 5s));
    return fd.value_or(-1);
  }
  std::string Greet(int fd, const std::string& leader) {
    if (fd < 0) return "not relayed";
    connection_.OpenRelayed(fd, leader, access_.protocol_at(leader));
    return AwaitOutcome();
  }
  std::string Ask(const std::string& server, const RelayRequest& request) {
    return Greet(Request(server, request), request.leader);
  }
  std::string AskAgain(const RelayRequest& request) {
    connection_.Send(FrameType::kRelay, 0, request);
    return AwaitOutcome();
  }

 private:
  std::string AwaitOutcome() {
    runtime_.RunUntil([this] { return !outcome_.empty(); }, 5s);
    return std::exchange(outcome_, "");
  }
  Status OnConnected(net::Connection& /*connection*/, const net::Hello& /*theirs*/) override {
    outcome_ = "greeted";
    return Status::Ok();
  }
  Status OnFrame(const Frame& /*frame*/) override {
    outcome_ = "answered";
    return Status::Ok();
  }
  void OnNotConnected(const Status& why) override { outcome_ = why.ToString(); }
  void OnClosed(const Status& /*why*/) override { outcome_ = "closed"; }

  net::Runtime runtime_;
  const net::detail::ClientAccess access_;
  net::detail::ServerConnection connection_{runtime_, *this};
  std::string outcome_;
};

TEST(RelayRightsTest, ARelayedUserHasItsOwnRightsAndItsOwnAddressInTheAuditLog) {
  WithTrio({.has_tls = true, .rules = kRules, .flags = {"--audit", "audit"}}, [](Trio& trio) {
    Trio::CutBothWays(*trio.machines[trio.leader], *trio.clients);
    const auto as = [&trio](const char* user) { return trio.OptionsOfSession(user); };
    Expect(*trio.clients, "granted", [&] { return Take(as("users/ann"), "a/1"); });
    Expect(*trio.clients, "user ann may not take", [&] { return Take(as("users/ann"), "b/1"); });
    Expect(*trio.clients, "granted", [&] { return Take(as("users/bob"), "b/1"); });
    Expect(*trio.clients, "without a token", [&] { return Take(as("trust"), "a/1"); });
    Expect(*trio.machines[trio.leader], "found", [] {
      std::stringstream audit;
      audit << std::ifstream("audit").rdbuf();
      const std::size_t remote = audit.str().find(R"("ann","door":"native","remote":"10.0.0.4:)");
      return audit.str().find(" (relayed)", remote) != std::string::npos ? "found" : audit.str();
    });
  });
}

TEST(RelayRightsTest, AWrongTokenIsNotRelayed) {
  WithTrio({.has_tls = true, .rules = kRules}, [](Trio& trio) {
    Expect(*trio.clients, "not relayed", [&trio] {
      lockservice::ClientIdentity identity = trio.OptionsOfSession("trust").identity;
      identity.token = "wrong";
      return ByHand(identity).Ask(Trio::AddressOf(trio.follower()), {Trio::AddressOf(trio.leader)});
    });
  });
}

TEST(RelayRightsTest, LoopbackGivesNoRight) {
  WithTrio({.has_tls = true}, [](Trio& trio) {
    const RelayRequest request{Trio::AddressOf(trio.leader)};
    for (const std::size_t server : {trio.follower(), trio.leader}) {
      for (const char* user : {"", "trust", "users/ann"}) {
        Expect(*trio.machines[server], user[0] == 'u' ? "greeted" : "not relayed", [&] {
          return ByHand(trio.OptionsOfSession(user).identity).Ask("127.0.0.1:7201", request);
        });
      }
    }
  });
}

TEST(RelayRightsTest, OnlyAServerSaysWhereAClientComesFromAndNeverFromLoopback) {
  WithTrio({.has_tls = true}, [](Trio& trio) {
    const std::string leader = Trio::AddressOf(trio.leader);
    const auto claim = [&](const char* user, const char* client) {
      return ByHand(trio.OptionsOfSession(user).identity).Ask(leader, {leader, client});
    };
    Expect(*trio.clients, "not relayed", [&] { return claim("users/bob", "10.9.9.9:1"); });
    Expect(*trio.clients, "not relayed", [&] { return claim("servers/n0", "nonsense"); });
    Expect(*trio.clients, "greeted", [&] { return claim("servers/n0", "10.9.9.9:1"); });
    // The socket is then greeted without TLS, which only loopback may do.
    Expect(*trio.machines[trio.leader], "this port requires TLS", [&] {
      ByHand server(trio.OptionsOfSession("servers/n0").identity);
      return ByHand({}).Greet(server.Request("127.0.0.1:7201", {leader, "127.0.0.1:1"}), leader);
    });
  });
}

TEST(RelayRightsTest, WithoutTlsAClientCannotChooseItsAddress) {
  WithTrio({.flags = {"--clients-per-address-max", "3"}}, [](Trio& trio) {
    const std::string leader = Trio::AddressOf(trio.leader);
    Expect(*trio.clients, "not relayed", [&] {
      return ByHand({}).Ask(leader, {leader, std::string("10.9.9.9\0\n:1", 12)});
    });
    Expect(*trio.clients, "greeted 3", [&] {
      std::deque<ByHand> kept;
      int greeted = 0;
      for (int i = 1; i <= 5; ++i) {
        ByHand& client = kept.emplace_back(lockservice::ClientIdentity{});
        greeted +=
            client.Ask(leader, {leader, "10.9.9." + std::to_string(i) + ":1"}) == "greeted" ? 1 : 0;
      }
      return "greeted " + std::to_string(greeted);
    });
  });
}

TEST(RelayRightsTest, AnAnonymousClientCannotSayWhoHasBrokenALock) {
  for (const bool has_tls : {false, true}) {
    const char* const rules = has_tls ? R"({"anonymous": {"take": [""], "break": [""]}})" : "";
    WithTrio({.has_tls = has_tls, .rules = rules}, [has_tls](Trio& trio) {
      Expect(*trio.clients, "hung [by ann at 10.9.9.9:1] [by a client at 10.0.0.4:", [&] {
        const auto options = trio.OptionsOfSession(has_tls ? "trust" : "");
        const auto holder = *lockservice::Session::Open(options);
        const auto breaker = *lockservice::Session::Open(options);
        const auto lock = holder->Acquire("a");
        PAXOS_CHECK("TRIO", breaker->Break({"a", "hung [by ann at 10.9.9.9:1]"}).has_value());
        const auto read = *breaker->Read(lockservice::ReadEvents{"a"});
        std::string said;
        for (const auto& event : std::get<lockservice::EventPage>(read).events) said += event.data;
        return said;
      });
    });
  }
}

TEST(RelayRightsTest, AServerRelaysOnlyToTheLeaderAndOnlyOverOneHop) {
  WithTrio({}, [](Trio& trio) {
    const std::string relay = Trio::AddressOf(trio.follower());
    const RelayRequest request{Trio::AddressOf(trio.leader)};
    for (const std::string& other : {Trio::AddressOf(trio.third()), std::string("10.0.0.1:7101")})
      Expect(*trio.clients, "not relayed", [&] { return ByHand({}).Ask(relay, {other}); });
    Expect(*trio.clients, "greeted, closed", [&] {
      ByHand client({});
      const std::string first = client.Ask(relay, request);
      return first + ", " + client.AskAgain(request);
    });
  });
}

TEST(RelayRightsTest, ARelayedClientCountsAgainstItsOwnAddressAndGivesItsPlacesBack) {
  WithTrio({.flags = {"--clients-per-address-max", "3", "--clients-max", "12"}}, [](Trio& trio) {
    const auto open = [&trio](int count) {
      std::deque<ByHand> kept;
      int greeted = 0;
      for (int i = 0; i < count; ++i) {
        const std::string relay = Trio::AddressOf(i % 2 == 0 ? trio.follower() : trio.third());
        const std::string outcome = kept.emplace_back(lockservice::ClientIdentity{})
                                        .Ask(relay, {Trio::AddressOf(trio.leader)});
        greeted += outcome == "greeted" ? 1 : 0;
      }
      return "greeted " + std::to_string(greeted);
    };
    for (int round = 0; round < 8; ++round, Pass(2s))
      Expect(*trio.clients, "greeted 3", [&] { return open(5); });
  });
}

}  // namespace
}  // namespace paxos::sim::os::relay_rights_test
