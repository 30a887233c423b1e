// A host of ledgers (ledger.h), or their client, as tests/rig/hosts.py runs them. It reads one
// order from each line. An answer is any number of lines, and then "ok" or "error: WHY". The start
// is answered like an order. It compiles against the last release too.
//
//   ledger_host host DIRECTORY SELF TLS HEARTBEAT_MS spread|stay
//   ledger_host client SERVERS TLS
//   ledger_host certify FOLDER HOST...
#include <future>
#include <iostream>
#include <iterator>
#include <map>
#include <stdexcept>
#include <thread>

#include "ledger.h"  // without a folder, which would name the file in the tree of a release
#include "net/service/certificates.h"
#include "quorate/host.h"

namespace {

using namespace paxos;
using namespace paxos::service;
using Words = std::vector<std::string>;

void Must(const Status& status) {
  if (!status.ok()) throw std::runtime_error(status.message());
}

template <class T>
T Must(Result<T> result) {
  if (!result) Must(result.error());
  return *std::move(result);
}

class LedgerHost {
 public:
  explicit LedgerHost(const Words& words) {
    HostOptions options{.directory = words.at(1), .self = words.at(2), .tls = words.at(3)};
    options.trusts_network = options.tls.empty();
    options.spreads_leaders = words.at(5) == "spread";
    options.has_journal = true;
    host_ = Must(Host::Open(options));
    ReplicaOptions& replica = options_.tuning.replica;
    replica.heartbeat_interval = std::chrono::milliseconds{std::stoi(words.at(4))};
    replica.election_timeout_min = 5 * replica.heartbeat_interval;
    replica.election_timeout_max = 10 * replica.heartbeat_interval;
    // A light load then makes snapshots too, and a host that was away needs some of them.
    replica.snapshot_log_bytes = std::uint64_t{256} << 10;
    replica.covered_log_bytes = std::uint64_t{8} << 10;
  }

  void Obey(const Words& words) {
    const std::string& order = words.at(0);
    if (order == "init") return Must(host_->Init(words.at(1), {words.begin() + 2, words.end()}));
    if (order == "start") return Start(words.at(1));
    if (order == "join")
      return BeginToJoin(words.at(1), {.servers = words.at(2), .replaces = words.at(3)});
    if (order == "delete") return groups_.erase(words.at(1)), Must(host_->Delete(words.at(1)));
    if (order == "stop") return host_->Stop(), Must(host_->Wait());
    if (order != "replicas") throw std::runtime_error("there is no order " + order);
    for (auto& [name, group] : groups_) std::cout << name << "\t" << group.Describe() << "\n";
  }

 private:
  struct Group {
    // The role, the promised ballot, and the ledger or an error, with tabs between them.
    std::string Describe() {
      if (joining.valid()) {
        if (joining.wait_for(Duration{}) != std::future_status::ready) return "joining\t\t";
        service = joining.get();
      }
      if (!service) return "refused\t\t" + service.error().message();
      const NodeStatus status = (*service)->status();
      if (status.role != NodeRole::kFailed) {
        return fmt::format("{}\t{}\t{}", ShortText(status.role), ShortText(status.promised),
                           ledger.answer());
      }
      const Status end = (*service)->Wait();
      return (end.code() == ErrorCode::kNotFound ? "removed\t\t" : "ended\t\t") + end.message();
    }

    hosts::Ledger::View ledger;
    Result<std::unique_ptr<Service>> service = std::unique_ptr<Service>();
    std::future<Result<std::unique_ptr<Service>>> joining;
  };

  std::unique_ptr<ServiceMachine> MakeLedger(const std::string& name) {
    return std::make_unique<hosts::Ledger>(name, groups_[name].ledger);
  }

  void Start(const std::string& name) {
    groups_[name].service = host_->Start(name, MakeLedger(name), options_);
  }

  void BeginToJoin(const std::string& name, const Joining& joining) {
    groups_[name].joining = std::async(std::launch::async, &Host::Join, host_.get(), name, joining,
                                       MakeLedger(name), options_);
  }

  ServiceOptions options_;
  std::unique_ptr<Host> host_;
  std::map<std::string, Group> groups_;
};

class LedgerClient {
 public:
  explicit LedgerClient(const Words& words)
      : client_(Must(GroupsClient::Make({.servers = words.at(1), .tls = words.at(2)}))) {}

  void Obey(const Words& words) {
    const std::string& order = words.at(0);
    if (order == "load") return Load(std::stoi(words.at(1)), {words.begin() + 2, words.end()});
    if (order == "outcomes") return PrintOutcomes();
    Client& group = *Must(client_->Of(words.at(1)));
    if (order == "ask")
      std::cout << Must(group.Ask("", std::chrono::minutes{1}).get()) << "\n";
    else if (order == "ballast")
      Must(group.Call("ballast " + words.at(2), kNoTimeLimit).get());
    else if (order == "hand-over")
      Must(group.HandOver(words.at(2)).get());
    else
      throw std::runtime_error("there is no order " + order);
  }

 private:
  static constexpr int kInFlightMax = 4;  // for each group
  static constexpr std::size_t kCallBytes = 1000;

  struct Calls {
    // A sign for each call. 1: acknowledged. 0: failed without effect. ?: the outcome is unknown.
    // A dot: in flight. !: it got another call's reply, or a position that was given out before.
    std::string outcomes;
    std::uint64_t highest_position = 0;
    int in_flight = 0;
  };

  // Replaces the load. The groups are called in turn.
  void Load(int per_second, const Words& groups) {
    pacer_ = {};
    if (groups.empty()) return;
    pacer_ = std::jthread([this, per_second, groups](const std::stop_token& stop) {
      for (std::size_t turn = 0; !stop.stop_requested(); ++turn) {
        Call(groups[turn % groups.size()]);
        std::this_thread::sleep_for(std::chrono::microseconds{1'000'000 / per_second});
      }
    });
  }

  void Call(const std::string& group) {
    std::unique_lock lock(mutex_);
    Calls& calls = calls_[group];
    if (calls.in_flight == kInFlightMax) return;
    ++calls.in_flight;
    const std::size_t number = calls.outcomes.size();
    calls.outcomes += '.';
    const std::string head = fmt::format("{} {} ", group, number);
    const auto on_end = [this, &calls, number, head,
                         before = calls.highest_position](const Result<std::string>& reply) {
      const std::lock_guard guard(mutex_);
      --calls.in_flight;
      if (!reply) {
        calls.outcomes[number] = reply.error().MayHaveTakenEffect() ? '?' : '0';
        return LogToStderr(Severity::kInfo, head + "failed: " + reply.error().ToString());
      }
      const std::uint64_t position =
          reply->starts_with(head) ? std::stoull(reply->substr(head.size())) : 0;
      calls.outcomes[number] = position > before ? '1' : '!';
      calls.highest_position = std::max(calls.highest_position, position);
    };
    lock.unlock();
    // Some calls are withdrawn during a fault, and the others are repeated until it is over.
    const Duration limit = number % 8 == 7 ? std::chrono::seconds{2} : kNoTimeLimit;
    Must(client_->Of(group))
        ->Call(head + std::string(kCallBytes - head.size(), 'x'), limit, on_end);
  }

  void PrintOutcomes() {
    const std::lock_guard lock(mutex_);
    for (const auto& [group, calls] : calls_) std::cout << group << "\t" << calls.outcomes << "\n";
  }

  std::mutex mutex_;
  std::map<std::string, Calls> calls_;
  const std::unique_ptr<GroupsClient> client_;
  std::jthread pacer_;
};

void Certify(const std::string& folder, Words names) {
  names.emplace_back(kAdminUser);
  for (const std::string& name : names) {
    Must(IssueCertificate({.authority = folder + "/authority",
                           .holder = name == kAdminUser ? Holder::kUser : Holder::kHost,
                           .name = name,
                           .folder = fmt::format("{}/{}", folder, name),
                           .groups = {"g*"}}));
  }
}

template <class Program>
void Serve(const Words& arguments) {
  Program program(arguments);
  std::cout << "ok" << std::endl;
  for (std::string line; std::getline(std::cin, line);) {
    std::istringstream words(line);
    try {
      program.Obey(Words(std::istream_iterator<std::string>(words), {}));
      std::cout << "ok" << std::endl;
    } catch (const std::runtime_error& error) {
      std::cout << "error: " << error.what() << std::endl;
    }
  }
}

}  // namespace

int main(int argc, char** argv) try {
  const Words words(argv + 1, argv + argc);
  const std::string mode = words.size() > 2 ? words[0] : "";
  if (mode == "host") return Serve<LedgerHost>(words), 0;
  if (mode == "client") return Serve<LedgerClient>(words), 0;
  if (mode == "certify") return Certify(words[1], {words.begin() + 2, words.end()}), 0;
  throw std::runtime_error("tests/hosts/ledger_host.cc describes the arguments");
} catch (const std::exception& error) {
  std::cout << "error: " << error.what() << std::endl;
  return 1;
}
