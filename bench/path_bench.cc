// What a command costs on its whole path, without the system: three lock servers and their clients
// in one thread, with disks in memory. Requests, answers and the servers' messages are put into
// frames and read again. Time is made up, so each run executes the same instructions:
//
//   valgrind --tool=callgrind --toggle-collect='(*RunServers*' path_bench lock 64 12800
//
// counts those of the three servers, and `(*RunClients*` those of the clients. The bracket leaves
// out the templates that have these names in their arguments.
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "lockservice/client/client.h"
#include "lockservice/server/server.h"
#include "net/peers/envelope_encoder.h"
#include "paxos/codec/frame.h"
#include "storage/memory_storage.h"

namespace {

using lockservice::Client;
using lockservice::ConnectionId;
using paxos::FrameType;
using paxos::Instant;
using paxos::NodeId;

constexpr std::uint64_t kNodes = 3;
constexpr std::size_t kConnections = 16;
constexpr unsigned kOwnIdBits = 40;  // the upper bits of a request's id say whose it is

// Takes all frames out of `wire`.
template <class T, class Each>
void ForEachFrame(std::string& wire, Each each, unsigned version = paxos::kFormatVersion) {
  const paxos::FrameReader reader{paxos::FrameLimits{}};
  std::size_t size = 0;
  for (std::string_view rest = wire; !rest.empty(); rest.remove_prefix(size))
    each(*paxos::Decode<T>((*reader.Next(rest, &size))->payload, version));
  wire.clear();
}

class Servers final : private paxos::Transport {
 public:
  Servers() {
    lockservice::ServerOptions options;
    options.replica.membership = paxos::Membership({NodeId{1}, NodeId{2}, NodeId{3}});
    options.replica.introductions_max = {};
    options.replica.levels = {paxos::kCoreLevel, lockservice::kLockTableLevel};
    for (const NodeId id : options.replica.membership.voters()) options.nodes[id] = {};
    for (const NodeId id : options.replica.membership.voters()) {
      options.replica.self = id;
      options.replica.life = id.value();
      disks_.push_back(std::make_unique<paxos::storage::MemoryStorage>(
          std::make_shared<paxos::storage::MemoryDisk>(),
          [this](std::function<void()> write) { writes_.push_back(std::move(write)); }));
      paxos::Transport& transport = *this;
      all_.push_back(std::make_unique<lockservice::Server>(options, *disks_.back(), transport));
      disks_.back()->Start(all_.back()->node());
      const paxos::Status started = all_.back()->Start({});
      PAXOS_CHECK("BENCH", started.ok(), started);
      for (const NodeId peer : options.replica.membership.voters())
        all_.back()->node().OnPeerLevels(peer, options.replica.levels);
    }
    all_.front()->node().Campaign({});
  }

  // Until everything that was asked is answered.
  [[gnu::noinline]] void RunServers(Instant now) {
    lockservice::Server& leader = *all_.front();
    for (std::size_t i = 0; i < kConnections; ++i) {
      ForEachFrame<lockservice::Request>(requests[i], [&](lockservice::Request&& request) {
        leader.OnRequest(now, ConnectionId{i + 1}, std::move(request), {});
      });
    }
    do {
      for (const auto& write : std::exchange(writes_, {})) write();
      for (std::size_t i = 0; i < kNodes; ++i) TakeTurn(now, *all_[i], inboxes_[i]);
    } while (!writes_.empty() || !inboxes_.front().empty());
  }

  std::vector<std::string> requests{kConnections};
  std::string responses;

 private:
  void Send(paxos::Envelope envelope) override {
    const auto write = [&](std::string* out) { encoder_.Append(envelope, out); };
    paxos::AppendFrame(FrameType::kPeerMessage, 0, write, &inboxes_[envelope.to.value() - 1]);
  }

  void TakeTurn(Instant now, lockservice::Server& server, std::string& inbox) {
    ForEachFrame<paxos::Envelope>(
        inbox, [&](const paxos::Envelope& envelope) { server.node().Receive(now, envelope); });
    if (server.next_wakeup() <= now) server.OnTime(now);
    server.Drain(now);
    for (const lockservice::OutgoingResponse& response : server.TakeOutgoing()) {
      const auto write = [&](std::string* out) { response.AppendTo(out); };
      paxos::AppendFrame(FrameType::kClientResponse, 0, write, &responses);
    }
  }

  std::vector<std::function<void()>> writes_;
  std::vector<std::string> inboxes_{kNodes};
  paxos::net::EnvelopeEncoder encoder_;
  std::vector<std::unique_ptr<paxos::storage::MemoryStorage>> disks_;
  std::vector<std::unique_ptr<lockservice::Server>> all_;
};

// Each has one operation under way, as in lockbench.
class Clients {
 public:
  Clients(Servers& servers, std::string workload, std::size_t count, Instant now)
      : servers_(servers), takes_locks_(workload == "lock") {
    for (std::size_t number = 0; number < count; ++number) {
      lockservice::ClientOptions options;
      options.endpoints = {"leader:1"};
      options.seed = number + 1;
      all_.push_back({std::make_unique<Client>(options), "bench/lock/" + std::to_string(number)});
      all_.back().client->Open(now, std::chrono::seconds{30});
      CarryOut(now, number);
    }
  }

  [[gnu::noinline]] void RunClients(Instant now) {
    ForEachFrame<lockservice::Response>(
        servers_.responses,
        [&](lockservice::Response&& response) {
          const std::uint64_t number = response.id.value() >> kOwnIdBits;
          response.id = lockservice::RequestId(response.id.value() - (number << kOwnIdBits));
          all_[number].client->OnResponse(now, all_[number].link, response);
          CarryOut(now, number);
        },
        lockservice::VersionFor(lockservice::kClientLevel));
  }

  std::uint64_t operations = 0;

 private:
  struct User {
    std::unique_ptr<Client> client;
    std::string lock;
    lockservice::LinkId link{};
  };

  void CarryOut(Instant now, std::uint64_t number) {
    User& user = all_[number];
    for (;;) {
      lockservice::ClientOutput output = user.client->TakeOutput();
      if (output.empty()) return;
      if (output.connect) user.client->OnConnected(now, user.link = output.connect->link);
      for (lockservice::Request& request : output.send) {
        request.id = lockservice::RequestId(request.id.value() + (number << kOwnIdBits));
        paxos::AppendFrame(FrameType::kClientRequest, 0, request,
                           &servers_.requests[number % kConnections]);
      }
      for (const lockservice::Completion& done : output.done) GoOn(now, user, done.result);
    }
  }

  void GoOn(Instant now, User& user, const lockservice::CallResult& result) {
    PAXOS_CHECK("BENCH", !std::holds_alternative<lockservice::CallError>(result), result);
    if (const auto* granted = std::get_if<lockservice::Granted>(&result)) {
      user.client->Release(now, {.name = user.lock, .token = granted->token});
      return;
    }
    if (!std::holds_alternative<paxos::SessionOpened>(result)) ++operations;
    if (takes_locks_)
      user.client->Acquire(now, {.name = user.lock});
    else
      user.client->Touch(now);
  }

  Servers& servers_;
  bool takes_locks_;
  std::vector<User> all_;
};

double CpuMicros() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return 1e6 * static_cast<double>(time.tv_sec) + 1e-3 * static_cast<double>(time.tv_nsec);
}

}  // namespace

int main(int argc, char** argv) {
  const std::string workload = argc == 4 ? argv[1] : "";
  const std::size_t count = argc == 4 ? std::strtoul(argv[2], nullptr, 10) : 0;
  const std::uint64_t wanted = argc == 4 ? std::strtoull(argv[3], nullptr, 10) : 0;
  if ((workload != "commit" && workload != "lock") || count == 0 || wanted == 0) {
    std::fputs("usage: path_bench commit|lock CLIENTS OPERATIONS\n", stderr);
    return 64;
  }
  Servers servers;
  Instant now{};
  while (now < Instant{} + std::chrono::seconds{1})  // to elect a leader, and raise the level
    servers.RunServers(now += std::chrono::milliseconds{10});
  Clients clients(servers, workload, count, now);
  double servers_us = 0;
  double clients_us = 0;
  while (clients.operations < wanted) {
    now += std::chrono::milliseconds{1};
    const double begin = CpuMicros();
    servers.RunServers(now);
    const double middle = CpuMicros();
    clients.RunClients(now);
    servers_us += middle - begin;
    clients_us += CpuMicros() - middle;
  }
  const auto operations = static_cast<double>(clients.operations);
  std::printf(
      "{\"workload\":\"%s\",\"c\":%zu,\"ops\":%.0f,\"server_cpu_us\":%.2f,\"client_cpu_us\":%.2f}"
      "\n",
      workload.c_str(), count, operations, servers_us / operations, clients_us / operations);
  return 0;
}
