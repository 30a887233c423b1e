// Three real servers and their clients, in virtual time. A check that fails ends the director, and
// so fails the test.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "lockservice/client/session_io.h"
#include "quorate/client.h"
#include "tests/realsim/scene.h"

namespace paxos::sim::os {

// How often a caller has been served, and the longest time between two successes.
struct Served {
  void Note();
  // Since the last Reset, and until now.
  [[nodiscard]] Duration LongestGap() const { return std::max(longest, TrueNow() - last); }
  void Reset() { *this = {}; }

  Time last = TrueNow();
  Duration longest{};
  int count = 0;
};

class Trio {
 public:
  static constexpr std::size_t kServers = 3;
  static constexpr const char* kRedisPort = ":6379";

  enum class Kind : std::uint8_t { kService, kLockd };
  struct Options {
    Kind kind = Kind::kLockd;
    bool has_tls = false;              // for lockd, with the users ann and bob
    std::string rules{};               // the access file, if any
    std::vector<std::string> flags{};  // more for `lockd run`
    NetworkOptions network{};
  };

  // Returns once a server leads.
  explicit Trio(Options options);

  // "10.0.0.1:7201"
  static std::string AddressOf(std::size_t server);
  [[nodiscard]] std::size_t follower() const { return (leader + 1) % kServers; }
  [[nodiscard]] std::size_t third() const { return (leader + 2) % kServers; }
  // From here on, clients are given only its address, and reach no server but through it.
  void PutBehindABalancer();

  // In a client's process. `user` names a folder of `lockd certs`; empty: no TLS.
  [[nodiscard]] lockservice::SessionOptions OptionsOfSession(const std::string& user = "") const;
  [[nodiscard]] std::unique_ptr<service::Client> MakeClient() const;

  // Each starts a process that goes on for ever. The first makes calls, or takes and releases
  // `lock`. The second writes at the Redis door of that server.
  Served& StartCaller(const std::string& lock);
  Served& StartDoorClient(std::size_t server);

  static void Cut(const Machine& from, const Machine& to);
  static void CutBothWays(const Machine& one, const Machine& other);
  // The open connections of `clients`.
  [[nodiscard]] std::ptrdiff_t CountConnections() const;

  std::array<Machine*, kServers> machines{};
  std::array<Process*, kServers> processes{};
  std::array<Served, kServers> own_calls{};  // of each Service
  Machine* clients = nullptr;
  std::vector<std::string> endpoints;
  std::size_t leader = 0;
  Time led_at{};
  int leads = 0;

 private:
  int RunService(std::size_t server);
  [[nodiscard]] int RunLockd(std::size_t server) const;
  [[nodiscard]] int PrepareLockd() const;

  const Options options_;
};

// With several seeds, each in a kernel of its own.
void WithTrio(const Trio::Options& options, const std::function<void(Trio&)>& scene);

}  // namespace paxos::sim::os
