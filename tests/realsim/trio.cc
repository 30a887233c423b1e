#include "tests/realsim/trio.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <thread>

#include "lockservice/lockd/lockd.h"
#include "net/clients/splice.h"
#include "net/loop/socket.h"
#include "quorate/service.h"
#include "sim/real/os/socket.h"

namespace paxos::sim::os {
namespace {

using namespace std::chrono_literals;
using Words = std::vector<std::string>;

constexpr Duration kBetweenCalls = 40ms;
constexpr const char* kClusterFile = "../tmp/cluster.json";
constexpr const char* kRulesFile = "../tmp/access.json";
constexpr const char* kCertificates = "../tmp/certs";

std::string NameOf(std::size_t server) { return "n" + std::to_string(server); }
std::string HostOf(std::size_t server) { return "10.0.0." + std::to_string(server + 1); }
std::string DescriptionOf(std::size_t server) {
  return NameOf(server) + "=" + HostOf(server) + ":7101," + Trio::AddressOf(server);
}

[[noreturn]] void BeLockd(Words words) {
  words.insert(words.begin(), "lockd");
  std::vector<char*> argv;
  for (std::string& word : words) argv.push_back(word.data());
  std::exit(lockservice::RunLockd(static_cast<int>(argv.size()), argv.data()));
}

int RunLockdCommand(const Words& words) {
  const int child = ::fork();
  if (child == 0) BeLockd(words);
  int status = 0;
  ::waitpid(child, &status, 0);
  return status;
}

struct EmptyMachine : ServiceMachine {
  CallOutcome Apply(const CallContext& /*context*/, std::string_view /*call*/) override {
    return {""};
  }
  [[nodiscard]] std::string Answer(std::string_view /*question*/) const override { return ""; }
  [[nodiscard]] std::string Snapshot() const override { return ""; }
  Status Restore(std::string_view /*snapshot*/) override { return Status::Ok(); }
};

[[noreturn]] void KeepCalling(service::Client& client, Served& served) {
  for (;; std::this_thread::sleep_for(kBetweenCalls))
    if (client.Call("").get()) served.Note();
}

// It blocks.
int ConnectTo(const std::string& address) {
  const int fd = *net::BeginToConnect(*net::ParseAddress(address));
  while (!net::detail::IsWritable(fd)) std::this_thread::sleep_for(1ms);
  ::fcntl(fd, F_SETFL, 0);
  return fd;
}

// It takes the servers in turn, and checks no health.
int RunBalancer() {
  net::Runtime runtime;
  std::map<std::size_t, net::detail::Splice> splices;
  std::size_t turn = 0;
  const auto pass_on = [&](net::AcceptedSocket client) {
    const int server = ConnectTo(Trio::AddressOf(++turn % Trio::kServers));
    splices.try_emplace(turn, runtime, std::array{std::move(client), net::AcceptedSocket{server}},
                        [&splices, number = turn] { splices.erase(number); });
  };
  const auto port = net::ListeningSocket::Open(runtime, {.address = {"0.0.0.0", 7201},
                                                         .connections_max = 1000,
                                                         .connections_per_address_max = 1000,
                                                         .on_socket = pass_on});
  runtime.Run();
  return 1;
}

}  // namespace

void Served::Note() {
  longest = LongestGap();
  last = TrueNow();
  ++count;
}

Trio::Trio(Options options) : options_(std::move(options)) {
  for (std::size_t i = 0; i < kServers; ++i) {
    machines[i] = &kernel().AddMachine(NameOf(i));
    endpoints.push_back(AddressOf(i));
  }
  clients = &kernel().AddMachine("clients");
  kernel().on_said = [this](const Process& process) {
    if (process.last_line.find("leading in ballot") == std::string::npos) return;
    leader = (process.machine->address & 0xff) - 1;
    led_at = TrueNow();
    ++leads;
  };
  const bool is_lockd = options_.kind == Kind::kLockd;
  const std::string prepared =
      RunOn(*clients, [=, this] { return std::to_string(is_lockd ? PrepareLockd() : 0); });
  PAXOS_CHECK("TRIO", prepared == "0", prepared);
  for (std::size_t i = 0; i < kServers; ++i) {
    machines[i]->is_on = true;
    processes[i] = &kernel().processes.Start(
        *machines[i], "server", [=, this] { return is_lockd ? RunLockd(i) : RunService(i); });
  }
  Pass(3s + Duration{kernel().entropy.Below(1'000'000'000)});
  PAXOS_CHECK("TRIO", leads > 0, processes[0]->last_line);
  leads = 0;
}

std::string Trio::AddressOf(std::size_t server) { return HostOf(server) + ":7201"; }

int Trio::RunService(std::size_t server) {
  const service::ServiceOptions options{
      .directory = "data",
      .trusts_network = true,
      .log = [](service::Severity /*severity*/, const std::string& line) {
        static_cast<void>(::write(STDOUT_FILENO, (line + "\n").c_str(), line.size() + 1) < 0);
      }};
  const service::Founding founding{
      "trio", NameOf(server), {DescriptionOf(0), DescriptionOf(1), DescriptionOf(2)}};
  if (!service::Service::Init(options, founding).ok()) return 1;
  const auto started = service::Service::Start(options, std::make_unique<EmptyMachine>());
  if (!started) return 1;
  KeepCalling(**started, own_calls[server]);
}

int Trio::PrepareLockd() const {
  std::ofstream(kRulesFile) << options_.rules;
  const int status = RunLockdCommand({"genesis", "--out", kClusterFile, "--node", DescriptionOf(0),
                                      "--node", DescriptionOf(1), "--node", DescriptionOf(2)});
  if (status != 0 || !options_.has_tls) return status;
  return RunLockdCommand({"certs", "--cluster", kClusterFile, "--out", kCertificates, "--user",
                          "ann", "--user", "bob"});
}

int Trio::RunLockd(std::size_t server) const {
  if (RunLockdCommand({"init", "--cluster", kClusterFile, "--name", NameOf(server), "--dir", "d"}))
    return 1;
  Words words{"run", "--cluster", kClusterFile, "--dir", "d", "--listen-client", "0.0.0.0:7201"};
  if (options_.has_tls)
    words.insert(words.end(), {"--tls", std::string(kCertificates) + "/servers/" + NameOf(server)});
  else
    words.insert(words.end(), {"--insecure", "--redis", HostOf(server) + kRedisPort});
  if (!options_.rules.empty()) words.insert(words.end(), {"--access", kRulesFile});
  words.insert(words.end(), options_.flags.begin(), options_.flags.end());
  BeLockd(words);
}

void Trio::PutBehindABalancer() {
  Machine& balancer = kernel().AddMachine("balancer");
  balancer.is_on = true;
  kernel().processes.Start(balancer, "balancer", RunBalancer);
  endpoints = {"10.0.0." + std::to_string(balancer.address & 0xff) + ":7201"};
  for (const Machine* server : machines) CutBothWays(*clients, *server);
  Pass(10ms);
}

lockservice::SessionOptions Trio::OptionsOfSession(const std::string& user) const {
  lockservice::SessionOptions options{.client = {.endpoints = endpoints}};
  if (!user.empty())
    options.identity = *lockservice::ReadIdentity({std::string(kCertificates) + "/" + user});
  return options;
}

std::unique_ptr<service::Client> Trio::MakeClient() const {
  std::string servers;
  for (const std::string& each : endpoints) servers += (servers.empty() ? "" : ",") + each;
  return *service::Client::Make({.servers = servers, .log = nullptr});
}

Served& Trio::StartCaller(const std::string& lock) {
  Served& served = *new Served;
  kernel().processes.Start(*clients, "client", [this, &lock = *new std::string(lock), &served] {
    if (options_.kind == Kind::kService) KeepCalling(*MakeClient(), served);
    const auto session =
        lockservice::Session::Open(OptionsOfSession(options_.has_tls ? "users/ann" : ""));
    for (; session; served.Note()) {
      auto held = (*session)->Acquire(lock);
      std::this_thread::sleep_for(kBetweenCalls);
      if (!held || !held->Release().ok()) break;
    }
    return 1;
  });
  return served;
}

Served& Trio::StartDoorClient(std::size_t server) {
  Served& served = *new Served;
  kernel().processes.Start(*clients, "redis", [server, &served] {
    const int fd = ConnectTo(HostOf(server) + kRedisPort);
    for (std::array<char, 256> reply{};; std::this_thread::sleep_for(kBetweenCalls)) {
      const std::string request = "SET k" + std::to_string(served.count) + " v NX PX 1000\r\n";
      ::send(fd, request.data(), request.size(), MSG_NOSIGNAL);
      if (::recv(fd, reply.data(), reply.size(), 0) <= 0) return 1;
      if (reply[0] == '+') served.Note();
    }
  });
  return served;
}

void Trio::Cut(const Machine& from, const Machine& to) { ++kernel().network.LinkOf(from, to).cuts; }

void Trio::CutBothWays(const Machine& one, const Machine& other) {
  Cut(one, other);
  Cut(other, one);
}

std::ptrdiff_t Trio::CountConnections() const {
  return std::ranges::count_if(kernel().network.ConnectionsOf(*clients), [this](const auto& each) {
    return &each->machine() == clients && each->IsConnected();
  });
}

void WithTrio(const Trio::Options& options, const std::function<void(Trio&)>& scene) {
  for (std::uint64_t seed = 1; seed <= (options.has_tls ? 1U : 3U); ++seed) {
    SCOPED_TRACE(seed);
    Direct([&] { return scene(*new Trio(options)), std::string(); }, seed, options.network);
  }
}

}  // namespace paxos::sim::os
