// One life of a lock server with the shipped gateway and all doors in front of it.
#pragma once

#include <memory>
#include <optional>

#include "lockservice/doors/gateway/cluster_gateway.h"
#include "sim/locks/doors/platform.h"
#include "sim/locks/program.h"

namespace paxos::sim {

class DoorProgram final : public Program {
 public:
  struct Options {
    lockservice::ServerOptions server{};
    lockservice::ClientOptions gateway{};
    lockservice::doors::GatewayLimits limits{};
    bool deletes_only_own = false;  // --redis-del own
  };

  DoorProgram(const Seams& seams, Options options, DoorWires& wires, DoorJudge& judge);
  ~DoorProgram() override;

  [[nodiscard]] Node& node() override { return server_.node(); }
  [[nodiscard]] const Node& node() const override { return server_.node(); }
  Status Start(Instant now) override;
  void OnTime(Instant now) override { server_.OnTime(now); }
  void OnResume(Instant now) override;
  void Drain(Instant now) override;
  [[nodiscard]] Instant next_wakeup() const override;
  [[nodiscard]] std::string Snapshot() const override { return server_.Snapshot(); }
  [[nodiscard]] std::size_t owed() const override { return server_.owed(); }

  void OnBytes(Instant now, SocketId from, std::string_view bytes) override;
  void OnClosed(SocketId socket) override;

 private:
  class Doors;

  const Options options_;
  DoorWires& wires_;
  LockProgram server_;
  SimPlatform platform_;
  Instant next_watch_ = kNever;
  std::unique_ptr<Doors> doors_;  // from Start on
};

}  // namespace paxos::sim
