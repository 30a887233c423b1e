// A client's machine: a clock that survives, and a process that starts, dies and stands still. It
// keeps the process's connections and its timer. What the process is, a derived class says.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "paxos/session/client_link.h"
#include "sim/world/clock_machine.h"
#include "sim/world/cluster.h"

namespace paxos::sim {

// "n2": how clients address a simulated node.
std::string EndpointOf(NodeId node);
// What a client is given. Where members change, that is one name, which leads to each node that is
// there in turn, as a name in the DNS would.
std::vector<std::string> EndpointsOf(const Swarm& swarm);

class ClientHost : private ClientSockets {
 public:
  // The cluster must outlive every call but the destructor.
  ClientHost(Cluster& cluster, ClientId id);

  // ---- the process
  void Start();
  void Die();
  void Pause();
  void Resume();
  // Like Pause, but the whole machine stands still; `error`: as Host has it.
  void Suspend();
  void WakeUp(Duration error);
  // Timers follow.
  void ChangeClock(const ClockChange& change);
  // It runs at its own rate again.
  void CorrectClock() { ChangeClock(ClockChange{own_rate_, Duration{}}); }
  void SteerClock(Clock::PartsPerMillion rate);
  // Ends pauses and faults of the clock.
  void Calm();

  // ---- what it is like
  [[nodiscard]] ClientId id() const { return id_; }
  [[nodiscard]] bool IsUp() const { return is_up_; }
  [[nodiscard]] bool IsRunning() const { return is_up_ && !is_paused_; }
  [[nodiscard]] Instant Now() const { return clock_.Read(cluster_.now()); }
  // Grows with each death and suspend. Readings of the clock compare only within one epoch.
  [[nodiscard]] std::uint64_t clock_epoch() const { return clock_epoch_; }

 protected:
  // Calls `act` with the time, if the process runs, and carries out what the process then wants.
  template <class Act>
  void Turn(Act act) {
    if (!IsRunning()) return;
    act(Now());
    EndTurn();
  }
  // Calls `input` at once, or at the end of a pause. Not if the process is dead by then.
  void Input(std::function<void()> input);
  void Dial(const Connect& wish);
  void HangUp(LinkId link);

  // The connection that is up: where requests go.
  struct Line {
    SocketId socket{};
    NodeId node{};
    LinkId link{};
  };
  [[nodiscard]] const std::optional<Line>& line() const { return line_; }
  [[nodiscard]] Cluster& cluster() const { return cluster_; }
  [[nodiscard]] const MachineClock& clock() const { return clock_; }

 private:
  // ---- what a derived class is told. `seed` differs from life to life.
  virtual void OnStart(std::uint64_t seed) = 0;
  virtual void OnDeath() = 0;
  virtual void OnPause() {}
  virtual void OnClockChange() {}
  // These four are told within a turn.
  virtual void OnTime(Instant now) = 0;
  virtual void OnWakeUp(Instant now) = 0;
  virtual void OnLinkUp(Instant now, LinkId link) = 0;
  virtual void OnLinkDown(Instant now, LinkId link) = 0;
  // Must make a turn of it.
  virtual void OnMessage(const Line& from, const std::string& bytes) = 0;
  // Whether CarryOutWishes waits for the last message of a batch.
  [[nodiscard]] virtual bool ReadsWholeBatches() const { return false; }
  // Connects, sends and tells, as the process wants. True: it may want more.
  virtual bool CarryOutWishes() = 0;
  // It wants nothing more. `rounds`: how often CarryOutWishes returned true.
  virtual void OnSettled(std::size_t /*rounds*/) {}
  [[nodiscard]] virtual Instant next_wakeup() const = 0;

  // ---- ClientSockets
  void OnConnected(SocketId socket) final;
  void OnBytes(SocketId socket, std::string_view bytes) final;
  void OnBatch(SocketId socket, std::string_view batch) final;
  void OnDisconnected(SocketId socket) final;

  void Note(EventKind kind, const std::string& what);
  void EndTurn();
  void Settle();
  void FollowClock();
  void ArmTimer();
  void DisarmTimer();
  NodeId Resolve(const std::string& endpoint);

  Cluster& cluster_;
  ClientId id_;
  std::uint64_t seed_;
  MachineClock clock_;
  Clock::PartsPerMillion own_rate_;
  std::uint64_t life_ = 0;
  std::uint64_t clock_epoch_ = 0;
  std::uint64_t pauses_ = 0;
  std::uint64_t lookups_ = 0;  // of the name that leads to any node
  bool is_up_ = false;
  bool is_paused_ = false;
  bool is_catching_up_ = false;  // many inputs in one turn
  bool is_settling_ = false;
  bool is_in_batch_ = false;
  std::vector<std::function<void()>> held_;  // what came during a pause
  std::map<SocketId, Line> lines_;
  std::optional<Line> line_;
  Time armed_ = kEndOfTime;  // when the timer fires
  std::uint64_t timer_ = 0;  // its number; older ones are void
};

}  // namespace paxos::sim
