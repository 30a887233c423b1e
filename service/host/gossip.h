// Keeps a host's register up to date. Every few seconds it notes the groups that run here, and
// exchanges registers with some of the hosts that the register names.
//
// A host that comes back with a group which a restore has replaced must hear of that before the
// group serves. It asks the hosts that it knows, but the new ones may be strangers to it. So these
// keep calling its address, and a host that finds nobody running listens for a moment.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "service/host/launcher.h"

namespace paxos::service::detail {

class Gossip {
 public:
  // `host` must outlive it, and its network is open. `after_noting` is called in each round.
  Gossip(const Launcher::Parts& host, std::function<void()> after_noting);
  ~Gossip() { Stop(); }
  Gossip(const Gossip&) = delete;
  Gossip& operator=(const Gossip&) = delete;

  // Before groups start, while the host's port answers. It takes less than a second, and the rest
  // goes on in the background.
  void Start();
  void Stop();

  // Between the rounds while groups are founded or the register changes.
  static std::chrono::milliseconds BusyPauseFor(std::size_t names);

  // ---- from any thread
  void OnRegisterChanged();
  [[nodiscard]] const std::atomic<bool>& has_listened() const { return has_listened_; }

 private:
  // Of our register and of theirs, when the two were last exchanged.
  using Digests = std::pair<std::uint64_t, std::uint64_t>;
  using Addresses = std::vector<std::string>;
  using Filter = std::function<bool(const std::string& group, const InstanceRecord& record)>;
  struct Call {
    std::atomic<bool> is_over = false;
    std::jthread thread{};
  };

  void RunRound();
  // Says whether some group that runs here is still being founded.
  bool NoteOwnGroups();
  void CallReplacedHosts();
  void BeginCall(const std::string& address);
  [[nodiscard]] Addresses HomesIn(const Register& known, const Filter& counts) const;
  [[nodiscard]] Addresses HomesOfReplaced(const Filter& counts) const;
  // These say whether a host of this fleet has answered that has listened at its own start.
  bool ExchangeWithAll(const Addresses& addresses, Duration limit);
  bool ExchangeWith(const std::string& address, Instant deadline);

  const Launcher::Parts& host_;
  const std::function<void()> after_noting_;
  bool has_port_ = false;  // without it, other hosts would not know this one either
  std::shared_ptr<const net::Tls> tls_;
  std::atomic<bool> has_listened_ = false;
  std::atomic<bool> is_ending_ = false;
  Addresses homes_;                    // of all instances
  std::uint64_t digest_of_homes_ = 0;  // of the register that `homes_` are from
  std::string last_address_;           // of the last round
  std::map<std::string, Call> calls_;  // of `caller_`, by address

  std::mutex mutex_;                          // for the next two
  std::map<std::string, Digests> exchanged_;  // by address
  std::optional<storage::Worker> caller_;     // once a group has been replaced
  storage::Worker worker_{nullptr, "q-gossip"};
};

}  // namespace paxos::service::detail
