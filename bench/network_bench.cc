// The clients of bench/networks, and its servers of a Service. All have default options, and run
// until they are killed. Each event is a line with a name and the seconds of CLOCK_MONOTONIC.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdio>
#include <cstdlib>
#include <thread>

#include "lockservice/client/async_io.h"
#include "quorate/asio.h"
#include "quorate/service.h"

namespace bench {
namespace {

using lockservice::Session;
using paxos::service::Client;
using paxos::service::Service;
using Clock = std::chrono::steady_clock;
using Words = std::vector<std::string>;

constexpr const char* kNetworkHelp = R"(Usage: network_bench COMMAND ...
  serve DIR NAME SERVER...          founds and runs a server of a Service; says "NAME leads"
  lock ADDRESS...                   4 sessions take a lock each, and 4 queue for one lock;
                                    says "native N" and "queue N" at each success, and "lost"
  call ADDRESS...                   4 clients call a Service; says "client N" and "lost"
  bulk-put BYTES RATE ADDRESS...    writes RATE values of BYTES a second to lockd; says "bulk"
  bulk-call BYTES RATE ADDRESS...   makes RATE calls of BYTES a second to a Service; says "bulk"
)";

constexpr int kClientsOfAKind = 4;
constexpr std::chrono::milliseconds kPause{40};

void Say(std::string_view event) {
  const std::chrono::duration<double> now = Clock::now().time_since_epoch();
  fmt::print("{} {:.4f}\n", event, now.count());
  (void)std::fflush(stdout);
}

void Require(const paxos::Status& status) {
  if (status.ok()) return;
  fmt::print(stderr, "network_bench: {}\n", status.message());
  std::_Exit(1);
}

template <class Value>
Value Require(paxos::Result<Value> result) {
  if (!result) Require(result.error());
  return *std::move(result);
}

struct Stateless : paxos::ServiceMachine {
  paxos::CallOutcome Apply(const paxos::CallContext& /*context*/,
                           std::string_view /*call*/) override {
    return {.reply = "ok"};
  }
  [[nodiscard]] std::string Answer(std::string_view /*question*/) const override { return ""; }
  [[nodiscard]] std::string Snapshot() const override { return "none"; }
  paxos::Status Restore(std::string_view /*snapshot*/) override { return paxos::Status::Ok(); }
};

void Serve(const std::string& directory, const paxos::service::Founding& founding) {
  paxos::service::ServiceOptions options{.directory = directory, .trusts_network = true};
  options.on_lead = [&](std::optional<std::uint64_t> fence) {
    if (fence) Say(founding.self + " leads");
  };
  Require(Service::Init(options, founding));
  Require(Require(Service::Start(options, std::make_unique<Stateless>()))->Wait());
}

void SayIfLost(const paxos::StateChange& change) {
  if (change.to == paxos::SessionState::kLost) Say("lost");
}

std::unique_ptr<Session> OpenSession(const Words& addresses) {
  for (;; std::this_thread::sleep_for(kPause)) {
    auto session =
        Session::Open({.client = {.endpoints = addresses}, .when_state_changes = SayIfLost});
    if (session) return *std::move(session);
  }
}

std::unique_ptr<Client> MakeClient(const Words& addresses) {
  return Require(Client::Make(
      {.servers = fmt::format("{}", fmt::join(addresses, ",")), .on_session = SayIfLost}));
}

bool HasSessionEnded(const paxos::Result<lockservice::Lock>& lock) {
  return !lock && lock.error().code() == paxos::ErrorCode::kUnavailable;
}

// A grant and a release each count as a success, so that a gap spans only one call.
void TakeOwnLock(const Words& addresses, const std::string& who) {
  for (auto session = OpenSession(addresses);; std::this_thread::sleep_for(kPause)) {
    auto lock = session->Acquire(who);
    if (lock) Say(who);
    if (lock && lock->Release().ok()) Say(who);
    if (HasSessionEnded(lock)) session = OpenSession(addresses);
  }
}

// The lock is held during the pause, so the other clients wait in its queue.
void Queue(const Words& addresses, const std::string& who) {
  for (auto session = OpenSession(addresses);;) {
    const auto lock = session->Acquire("queue");
    if (lock) Say(who);
    if (HasSessionEnded(lock)) session = OpenSession(addresses);
    std::this_thread::sleep_for(kPause);
  }
}

void Call(const Words& addresses, const std::string& who) {
  for (const auto client = MakeClient(addresses);; std::this_thread::sleep_for(kPause))
    if (client->Call("x").get()) Say(who);
}

struct Bulk {
  std::string bytes;
  double per_second = 0;

  // Calls `begin` at fixed times, however many calls are still without an answer.
  void Offer(const auto& begin) const {
    const Clock::time_point first = Clock::now();
    for (int number = 0;; ++number) {
      std::this_thread::sleep_until(first + std::chrono::duration<double>(number / per_second));
      begin(number);
    }
  }
};

void PutInBulk(const Words& addresses, const Bulk& bulk) {
  const auto session = OpenSession(addresses);
  bulk.Offer([&](int number) {
    const lockservice::PutValue put{.name = fmt::format("v{}", number % 16), .bytes = bulk.bytes};
    session->AsyncCall(lockservice::Transact{.writes = {put}},
                       [](const lockservice::CallResult& result) {
                         if (std::holds_alternative<lockservice::Committed>(result)) Say("bulk");
                       });
  });
}

void CallInBulk(const Words& addresses, const Bulk& bulk) {
  const auto client = MakeClient(addresses);
  bulk.Offer([&](int /*number*/) {
    client->Call(bulk.bytes, [](const paxos::Result<std::string>& reply) {
      if (reply) Say("bulk");
    });
  });
}

// Returns only if the words are no command, or a server has ended.
void Run(const std::string& command, const Words& words) {
  std::vector<std::jthread> clients;
  for (int i = 0; i < kClientsOfAKind; ++i) {
    if (command == "lock") clients.emplace_back(TakeOwnLock, words, fmt::format("native {}", i));
    if (command == "lock") clients.emplace_back(Queue, words, fmt::format("queue {}", i));
    if (command == "call") clients.emplace_back(Call, words, fmt::format("client {}", i));
  }
  if (words.size() < 3) return;
  const Words addresses(words.begin() + 2, words.end());
  if (command == "serve")
    return Serve(words[0], {.cluster = "bench", .self = words[1], .servers = addresses});
  const long bytes = std::strtol(words[0].c_str(), nullptr, 10);
  const double per_second = std::strtod(words[1].c_str(), nullptr);
  if (bytes <= 0 || per_second <= 0) return;
  const Bulk bulk{std::string(static_cast<std::size_t>(bytes), 'x'), per_second};
  if (command == "bulk-put") PutInBulk(addresses, bulk);
  if (command == "bulk-call") CallInBulk(addresses, bulk);
}

}  // namespace
}  // namespace bench

int main(int count, char** words) {
  if (count > 2) bench::Run(words[1], {words + 2, words + count});
  fmt::print(stderr, "{}", bench::kNetworkHelp);
  return 64;
}
