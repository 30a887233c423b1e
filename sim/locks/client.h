// A client's machine: a clock that survives, and a process with the shipped Client that starts,
// dies and stands still. Carries out what the Client wants over simulated sockets and tells its
// user.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lockservice/client/client.h"
#include "sim/locks/client_judge.h"
#include "sim/locks/history.h"
#include "sim/locks/judge.h"
#include "sim/world/clock_machine.h"
#include "sim/world/event_queue.h"
#include "sim/world/sockets.h"
#include "sim/world/trace.h"

namespace paxos::sim {

// What is above a client: told of completions and states, and may call the client then.
class LockUserEvents {
 public:
  virtual ~LockUserEvents() = default;
  virtual void OnStarted() = 0;
  virtual void OnDied() = 0;
  virtual void OnCompletion(const lockservice::Completion& completion) = 0;
  // A server said that this acquire waits.
  virtual void OnQueued(lockservice::CallId acquire) = 0;
  virtual void OnState(const lockservice::StateChange& change) = 0;
};

struct LockClientWorld {
  EventQueue& queue;
  Trace& trace;
  Sockets& sockets;
  LockJudge& judge;
  std::function<NodeId(const std::string& endpoint)> resolve;
};

class LockClient final : public Believer, private ClientSockets {
 public:
  // `options.seed` is mixed with the number of each life.
  LockClient(const LockClientWorld& world, ClientId id, const ClockOptions& clock,
             const lockservice::ClientOptions& options, HistoryWriter& writer,
             LockUserEvents& user);

  // ---- the process
  void Start();
  void Die();
  void Pause();
  void Resume();
  // Like Pause, but the whole machine stands still; `error`: as Host has it.
  void Suspend();
  void WakeUp(Duration error);
  // Timers and beliefs follow.
  void ChangeClock(const ClockChange& change);
  // It runs at its own rate again.
  void CorrectClock() { ChangeClock(ClockChange{own_rate_, Duration{}}); }
  void SteerClock(Clock::PartsPerMillion rate);
  [[nodiscard]] bool IsUp() const { return client_.has_value(); }
  [[nodiscard]] bool IsRunning() const { return IsUp() && !is_paused_; }

  // Calls the client, if there is one that runs, and carries out what it then wants.
  template <class Act>
  void Do(Act act) {
    if (!IsRunning()) return;
    act(*client_, Now());
    if (!is_catching_up_) EndTurn();
    Settle();
  }
  // This call of the client's is a read: its answer must see what was acknowledged before now.
  void NoteRead(lockservice::CallId read) { reads_[read] = world_.judge.acknowledged(); }

  // What this life of the client is told, and must make of it. Only while IsUp.
  [[nodiscard]] ClientJudge& judge() { return *judge_; }
  [[nodiscard]] const ClientJudge& judge() const { return *judge_; }

  [[nodiscard]] Instant Now() const { return clock_.Read(world_.queue.now()); }
  // Grows with each death and suspend. Readings of the clock compare only within one epoch.
  [[nodiscard]] std::uint64_t clock_epoch() const { return clock_epoch_; }
  // A server has had no room to watch one of its waits, so it had to ask again and again.
  [[nodiscard]] bool has_polled() const { return has_polled_; }
  [[nodiscard]] ClientId id() const { return id_; }
  // Only while IsUp.
  [[nodiscard]] const lockservice::Client& client() const { return *client_; }
  [[nodiscard]] std::size_t pending() const { return client_ ? client_->pending() : 0; }

  [[nodiscard]] bool Believes(SessionId session, const std::string& name,
                              lockservice::OwnerId owner, lockservice::Token token) const override;

 private:
  struct Sent {
    lockservice::RequestBody body{};
    CommandIndex asked{};  // what was acknowledged when it was sent first
  };

  // ---- ClientSockets
  void OnConnected(SocketId socket) override;
  void OnBytes(SocketId socket, std::string_view bytes) override;
  void OnDisconnected(SocketId socket) override;

  // Now, or at the end of a pause.
  void Input(std::function<void()> input);
  void OnResponse(SocketId socket, const lockservice::Response& response);
  void JudgeAnswer(const Sent& sent, lockservice::RequestId id,
                   const lockservice::ResponseBody& answer);
  // A timer that follows a steered clock may be late: like the real loop, each turn looks at it.
  void EndTurn();
  // Carries out the client's wishes until it has none.
  void Settle();
  void CarryOut(lockservice::ClientOutput output);
  void Connect(const lockservice::Connect& wish);
  void Disconnect(lockservice::LinkId link);
  void Send(const lockservice::Request& request);
  void CheckBeliefs();
  void OnClockChanged();
  void ArmTimer();

  LockClientWorld world_;
  ClientId id_;
  MachineClock clock_;
  Clock::PartsPerMillion own_rate_;
  lockservice::ClientOptions options_;
  HistoryWriter& writer_;
  LockUserEvents& user_;
  std::optional<lockservice::Client> client_;
  std::optional<ClientJudge> judge_;  // as long as the client
  std::uint64_t life_ = 0;
  std::uint64_t clock_epoch_ = 0;
  bool is_catching_up_ = false;  // many inputs in one turn
  bool is_paused_ = false;
  std::uint64_t pauses_ = 0;
  bool is_settling_ = false;
  bool has_polled_ = false;
  std::vector<std::function<void()>> held_;  // what came during a pause

  std::map<SocketId, lockservice::LinkId> links_;
  std::map<SocketId, NodeId> peers_;  // at the other ends, ever
  std::optional<SocketId> up_;        // where requests go
  std::map<lockservice::RequestId, Sent> sent_;
  std::map<lockservice::CallId, CommandIndex> reads_;  // what was acknowledged when it was asked
  Time armed_ = kEndOfTime;
  std::uint64_t timer_ = 0;
};

}  // namespace paxos::sim
