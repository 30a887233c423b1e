// A client of one door, with the habits of real lock libraries. It knows one address, which leads
// to any server, and keeps a pool of connections. It polls, sends again after a broken connection,
// gives up on a request and goes on, looks whether an unanswered take has worked, stalls, releases
// what it does not hold, uses a lease or a value again, and often does not release. It believes
// every time that it is told.
//
// The doors' clients use no shared locks, credentials or TLS. They never use a break that passes
// the lock on at once, never ask a watch for a progress report, and do not judge the values that
// Consul keeps after a lock ends. The waiters of Redisson's fair locks only poll.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/clients/client_host.h"
#include "sim/locks/doors/dialect.h"
#include "sim/locks/doors/judge.h"
#include "sim/locks/doors/wires.h"

namespace paxos::sim {

struct DoorClientOptions {
  std::uint64_t names = 2;
  Duration think_mean = milliseconds{200};
  Duration ttl_max = seconds{6};
  Blindness blindness = Blindness::kNone;
  bool deletes_by_name = false;         // at the doors of etcd and Consul
  bool names_nodes_as_curator = false;  // otherwise ZooKeeper's door does not know the recipe
  bool races = false;                   // clients without a lock send at the same moments
};

// It is also a path of ZooKeeper.
inline std::string DoorLockName(std::uint64_t number) { return "/door-" + std::to_string(number); }

class DoorClient final : public ClientHost {
 public:
  DoorClient(DoorWires& wires, DoorJudge& judge, ClientId id, Dialect dialect,
             const DoorClientOptions& options);

  // From here on it only gets one more lock, of a name of its own, to show that a door works.
  void WindDown() {
    is_winding_down_ = true;
    pool_max_ = 1;
  }
  [[nodiscard]] bool IsDone() const { return is_done_ || !IsUp(); }
  [[nodiscard]] std::uint64_t requests() const { return requests_; }

 private:
  struct Request {
    DoorStep step{};
    std::string bytes{};
    LinkId link{};
    std::optional<SocketId> socket{};  // once it is sent
    Instant sent{};
    Time truly_sent{};
    CommandIndex asked{};
    std::uint64_t clock_epoch = 0;
    Instant until_before{};  // what holds if nothing is done
    bool is_repeated = false;
    std::string answer{};
  };
  // A new TTL whose outcome is not known. Only a renewal that is sent after the door has heard of
  // the hang-up is safe from it.
  struct Doubt {
    SocketId socket{};
    Instant earliest_end{};
    bool is_outrun = false;  // by the request that is out
  };

  void OnStart(std::uint64_t seed) override;
  void OnDeath() override;
  void OnTime(Instant now) override;
  void OnWakeUp(Instant /*now*/) override { until_ = lease_until_ = Instant::min(); }
  void OnLinkUp(Instant now, LinkId link) override;
  void OnLinkDown(Instant now, LinkId link) override;
  void OnMessage(const Line& from, const std::string& bytes) override;
  bool CarryOutWishes() override { return false; }
  [[nodiscard]] Instant next_wakeup() const override { return wakeup_; }

  [[nodiscard]] bool Has(DoorStep step) const;
  [[nodiscard]] std::string OwnName() const { return "own-" + ShortText(id()); }
  milliseconds DrawTtl();
  Duration DrawPatience();
  DoorStep NextStep();
  std::optional<DoorStep> BeginAttempt();
  void Ask(Instant now, DoorStep step);
  void PickLink(Instant now);
  NodeId PickServer();
  void Send(Instant now);
  Request TakeRequest();
  void DropRequest();
  void Think(Instant now);
  void TellJudge(Instant now, NodeId door, const DoorAnswer& answer);
  void OnAnswer(Instant now, const Request& request, const DoorAnswer& answer);
  void OnNothingDone(const Request& request);
  void OnYes(Instant now, const Request& request, const DoorAnswer& answer);
  std::optional<Instant> TrustIn(Instant now, const Request& request, const DoorAnswer& answer);
  void OnReleased();
  void Believe(Instant until);

  DoorWires& wires_;
  DoorJudge& judge_;
  const Dialect dialect_;
  const DoorClientOptions options_;
  Random random_{0};
  std::map<LinkId, Line> pool_;
  std::map<SocketId, std::unique_ptr<Carrier>> carriers_;
  std::uint64_t pool_max_ = 1;
  LinkId last_link_{};
  NodeId server_{};          // that it has used last
  bool fails_over_ = false;  // the next request goes to another
  std::optional<Request> request_;
  Instant wakeup_ = kNever;  // of the next step, or when it gives up on the request

  std::optional<DoorAttempt> attempt_;
  bool is_holding_ = false;
  Instant until_{};  // so long its lock or its lease lasts
  std::vector<Doubt> doubts_;
  std::optional<DoorStep> next_step_;
  Instant lurks_until_ =
      Instant::min();  // so long a stall goes on, unless another has taken its lock
  bool has_seen_delay_ = false;
  int failures_ = 0;           // in a row; it backs off
  bool may_use_note_ = false;  // it was granted
  milliseconds ttl_before_{};
  Instant lease_until_{};                     // before the release
  std::optional<SocketId> given_up_release_;  // which the door may still carry out

  std::uint64_t requests_ = 0;
  bool is_winding_down_ = false;
  bool is_done_ = false;
};

}  // namespace paxos::sim
