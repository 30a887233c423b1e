// Three Services with default options, a client that keeps their machine busy, and a bystander with
// a session of 3 s. bench/neighbours runs it. It prints one line of JSON.
#include <fmt/format.h>

#include <atomic>
#include <cstdlib>
#include <deque>
#include <thread>

#include "net/runtime.h"
#include "paxos/session/disk_machine.h"
#include "quorate/service.h"
#include "storage/sqlite_state.h"
#include "tests/rig/free_ports.h"

namespace bench {
namespace {

using paxos::net::Now;
using paxos::service::Client;
using paxos::service::Service;
using std::chrono::milliseconds;

constexpr const char* kSlowHelp = R"(Usage: slow_service EMPTY_FOLDER LOAD SIZE
  calls MS        keeps 256 calls of 2 ms in flight for so long
  question MS     asks one question that takes so long
  index ROWS      CREATE INDEX on so many rows
)";

std::atomic<int> questions_run = 0;

void Compute(milliseconds time) {
  for (const paxos::Instant end = Now() + time; Now() < end;) continue;
}

// An empty call computes for 2 ms, and any other is SQL. A question says how long it computes.
struct Laborious : paxos::DiskMachine<paxos::storage::SqliteState> {
  Laborious() : DiskMachine("CREATE TABLE rows(text)") {}

  paxos::CallOutcome Apply(const paxos::CallContext& /*context*/, std::string_view call) override {
    if (call.empty())
      Compute(milliseconds{2});
    else
      Run(std::string(call));
    return {.reply = "ok"};
  }
  [[nodiscard]] std::string Answer(std::string_view question) const override {
    ++questions_run;
    Compute(milliseconds{std::stol(std::string(question))});
    return "ok";
  }
};

void Require(const paxos::Status& status) {
  if (status.ok()) return;
  fmt::print(stderr, "slow_service: {}\n", status.message());
  std::_Exit(1);
}

template <class Value>
Value Require(paxos::Result<Value> result) {
  if (!result) Require(result.error());
  return *std::move(result);
}

struct Trio {
  explicit Trio(const std::string& folder) {
    const std::vector<int> ports = rig::FreePorts(6);
    paxos::service::Founding founding{.cluster = "bench"};
    for (std::size_t i = 0; i < 3; ++i) {
      founding.servers.push_back(
          fmt::format("s{}=127.0.0.1:{},127.0.0.1:{}", i, ports[i], ports[i + 3]));
      addresses += fmt::format("{}127.0.0.1:{}", i == 0 ? "" : ",", ports[i + 3]);
    }
    for (const char* name : {"s0", "s1", "s2"}) {
      founding.self = name;
      const paxos::service::ServiceOptions options{.directory = folder + "/" + name};
      Require(Service::Init(options, founding));
      services.push_back(Require(Service::Start(options, std::make_unique<Laborious>())));
    }
  }

  // Each election raises it.
  [[nodiscard]] std::uint64_t Round() const {
    std::uint64_t round = 0;
    for (const auto& each : services)
      round = std::max<std::uint64_t>(round, Require(each->AskForStatus().get()).promised.round);
    return round;
  }

  std::string addresses;
  std::vector<std::unique_ptr<Service>> services;
};

void FillRows(Client& client, long rows) {
  for (long first = 0; first < rows; first += 10'000) {
    Require(client
                .Call(fmt::format("WITH RECURSIVE n(i) AS (VALUES({}) UNION ALL SELECT i + 1 FROM "
                                  "n WHERE i + 1 < {}) "
                                  "INSERT INTO rows SELECT hex(i * 2654435761 % 4294967296) FROM n",
                                  first, std::min(rows, first + 10'000)))
                .get());
  }
}

int KeepCallsInFlight(Client& client, milliseconds time) {
  std::deque<paxos::service::Future<std::string>> flying;
  int answered = 0;
  for (const paxos::Instant end = Now() + time;; ++answered) {
    while (flying.size() < 256 && Now() < end) flying.push_back(client.Call(""));
    if (flying.empty()) return answered;
    Require(flying.front().get());
    flying.pop_front();
  }
}

void Measure(const Trio& trio, const std::string& load, long size) {
  const auto client =
      Require(Client::Make({.servers = trio.addresses, .timeout = std::chrono::minutes{1}}));
  Require(client->Call("").get());
  if (load == "index") FillRows(*client, size);
  std::atomic<int> lost = 0;
  const auto count = [&](const paxos::StateChange& change) {
    if (change.to == paxos::SessionState::kLost) ++lost;
  };
  const auto bystander = Require(Client::Make(
      {.servers = trio.addresses, .session_ttl = milliseconds{3000}, .on_session = count}));
  Require(bystander->Call("").get());

  const std::uint64_t round = trio.Round();
  const paxos::Instant begun = Now();
  const int answered = load == "calls" ? KeepCallsInFlight(*client, milliseconds{size}) : 1;
  if (load == "question") Require(client->Ask(std::to_string(size)).get());
  if (load == "index") Require(client->Call("CREATE INDEX by_text ON rows(text)").get());
  const std::chrono::duration<double> lasted = Now() - begun;
  Require(bystander->Call("").get());
  fmt::print(R"({{"secs":{},"answered":{},"failed":{},"elections":{},"lost":{}}})"
             "\n",
             lasted.count(), answered, questions_run > 1 ? 1 : 0, trio.Round() - round,
             lost.load());
}

}  // namespace
}  // namespace bench

int main(int count, char** words) {
  const std::string load = count == 4 ? words[2] : "";
  const long size = count == 4 ? std::strtol(words[3], nullptr, 10) : 0;
  if (size <= 0 || (load != "calls" && load != "question" && load != "index")) {
    fmt::print(stderr, "{}", bench::kSlowHelp);
    return 64;
  }
  bench::Measure(bench::Trio(words[1]), load, size);
}
