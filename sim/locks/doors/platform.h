// What the gateway and the doors of one simulated process run on: the clock of its machine, and
// simulated sockets. It makes turns as net/runtime.h does.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "lockservice/doors/platform.h"
#include "sim/locks/doors/judge.h"
#include "sim/locks/doors/wires.h"

namespace paxos::sim {

class SimPlatform final : public lockservice::doors::Platform {
 public:
  SimPlatform(DoorWires& wires, DoorJudge& judge, NodeId self, std::uint64_t seed)
      : wires_(wires), judge_(judge), self_(self), random_(seed) {}

  // ---- inputs, of sockets that lead to a door
  void OnBytes(SocketId socket, std::string_view bytes);
  void OnClosed(SocketId socket);
  void OnResume();
  void EndTurn();
  [[nodiscard]] Instant next_wakeup() const;

  [[nodiscard]] Instant Now() const override;
  [[nodiscard]] CalendarTime TimeOfDay() const override { return {}; }
  std::uint64_t Draw() override { return random_.Next(); }
  std::unique_ptr<lockservice::doors::Alarm> MakeAlarm() override;
  void AddTurnHandler(net::TurnHandler& handler) override { handlers_.push_back(&handler); }
  void RemoveTurnHandler(net::TurnHandler& handler) override { std::erase(handlers_, &handler); }
  std::unique_ptr<lockservice::doors::ClusterLink> Connect(
      const lockservice::ClientOptions& options, lockservice::ClientEvents& events) override;
  Result<std::unique_ptr<net::StreamPort>> Listen(const net::StreamPortOptions& options,
                                                  net::StreamPort::OnStream on_stream) override;

 private:
  class SimAlarm;
  class SimLink;
  class SimStream;

  void RunAlarms();
  void ServeStreams();
  void FollowCuts();
  Duration DrawDelay();
  void OnRequestLeaves(SimLink& link, const lockservice::Request& request);
  void StrikeDuringCall();
  bool AimAt(const lockservice::LeaseCall& call);
  void HoldUpRequests(Time until);
  void LetGoIfOutrun();

  DoorWires& wires_;
  DoorJudge& judge_;
  const NodeId self_;
  Random random_;
  std::vector<net::TurnHandler*> handlers_;
  std::vector<SimAlarm*> alarms_;
  std::map<DoorPort, net::StreamPort::OnStream> ports_;
  std::map<SocketId, SimStream*> streams_;
  std::set<NodeId> dialed_;
  Time delayed_until_{};  // so long the gateway reaches no server
  Time slow_until_{};     // so long each answer takes `slowness_`
  Duration slowness_{};
  Time next_delay_{};
  // The delay ends early when this lease is renewed after that command.
  std::optional<std::pair<lockservice::LeaseId, CommandIndex>> outrun_;
  Instant wanted_ = kNever;
};

}  // namespace paxos::sim
