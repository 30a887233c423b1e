// The lock service as a workload of the simulator: real servers on every node, real clients with
// clocks of their own, users that keep them busy, a judge and a guarded store.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "sim/clients/workload_with_clients.h"
#include "sim/locks/client.h"
#include "sim/locks/judge.h"
#include "sim/locks/marks.h"
#include "sim/locks/order.h"
#include "sim/locks/picture.h"
#include "sim/locks/program.h"
#include "sim/locks/quiet_world.h"
#include "sim/locks/snapshots.h"
#include "sim/locks/store.h"
#include "sim/locks/user.h"
#include "sim/tools/workloads.h"
#include "sim/world/cluster.h"

namespace paxos::sim {

// What a seed makes of the service and its load; limits are tiny where the swarm says so.
struct LockSwarm {
  lockservice::ServerOptions server{};  // replica and nodes are filled in by node
  lockservice::ClientOptions client{};
  LockUserOptions user{};
  LockUserOptions object_user{};
  std::size_t clients = 4;
  std::size_t object_users = 0;  // the last of the clients
  bool has_doors = false;
  CommandIndex first_index{};  // each leader of an empty log names a little more; 0: none does
  Duration command_time{};     // about what one takes: to the leader, to a quorum's disks and back
  [[nodiscard]] bool HasLeases() const { return object_users > 0 && object_user.lease_eighths > 0; }
};
LockSwarm DrawLockSwarm(const Swarm& swarm);
// Few native clients, and tables with room, beside the clients of the doors.
LockSwarm DrawLockSwarmForDoors(const Swarm& swarm);

class DoorWorld;

class LockWorld final : public WorkloadWithClients {
 public:
  explicit LockWorld(const Swarm& swarm) : LockWorld(swarm, DrawLockSwarm(swarm)) {}
  LockWorld(const Swarm& swarm, LockSwarm options);
  ~LockWorld() override;

  std::unique_ptr<Program> Start(const Seams& seams) override;
  [[nodiscard]] bool KeepsSnapshots() const override { return true; }
  [[nodiscard]] bool BearsSlices() const override { return true; }
  // An etcd client would never get a lock if the write of its key did not fit.
  [[nodiscard]] std::size_t SlotBytesMin() const override { return options_.has_doors ? 320 : 0; }
  [[nodiscard]] ReadLeaseUse UsesReadLeases() const override {
    return ReadLeaseUse::kWithGoodClocks;
  }
  [[nodiscard]] bool BearsFullLog() const override { return true; }
  [[nodiscard]] bool ChangesMembers() const override { return true; }
  [[nodiscard]] std::uint32_t MachineLevel() const override { return lockservice::kLockTableLevel; }
  void Begin(Cluster& cluster) override;
  [[nodiscard]] Status Greet(const Greeting& greeting) const override;
  [[nodiscard]] std::optional<Command> ProbeCommand(std::uint64_t number) const override;
  void OnEnd(NodeId node, const Status& why) override;
  void OnHeal() override;
  void OnConsensus() override { judge_.OnConsensus(); }
  [[nodiscard]] Duration SettleTime() const override;
  [[nodiscard]] std::string WhyNotSettled() const override;
  void Conclude() override;
  // Those of LockKind().
  [[nodiscard]] std::vector<std::uint64_t> figures() const override;
  [[nodiscard]] MarkSet marks() const override;
  // Complete once the run is concluded.
  [[nodiscard]] const History* history() const override { return &history_; }
  void OnPicture(Picture& picture) override { judge_.AddSpectator(picture_.emplace(picture)); }

  [[nodiscard]] const LockJudge& judge() const { return judge_; }
  [[nodiscard]] const FencedStore& store() const { return store_; }
  [[nodiscard]] const OrderVerdict& order() const { return order_; }
  [[nodiscard]] std::uint64_t calls() const;

 private:
  // A client and who uses it.
  struct Seat {
    Seat(LockWorld& world, ClientId id);
    HistoryWriter writer;
    std::unique_ptr<ClientUser> user;
    LockClient client;
  };
  [[nodiscard]] bool UsesObjects(ClientId id) const {
    return id.value() + options_.object_users > options_.clients;
  }
  // Its lease has no deadline.
  [[nodiscard]] bool IsEndless(SessionId session) const;
  std::unique_ptr<ClientUser> MakeUser(ClientId id, HistoryWriter& writer);
  // Counts the last second as idle if it was.
  void MeasureIdleness(std::uint64_t calls_before);
  void JudgeTheHistory();
  [[nodiscard]] Duration AnswerTimeout() const override { return options_.client.answer_timeout; }

  LockSwarm options_;
  LockJudge judge_;
  SafeSessions safe_;
  SnapshotProbe snapshots_{options_.server, judge_.spec()};
  FencedStore store_;
  History history_;
  History unjudged_;  // of the users of objects
  OrderVerdict order_;
  Cluster* cluster_ = nullptr;
  std::deque<Seat> seats_;
  std::unique_ptr<DoorWorld> doors_;
  LockMarks marks_;
  MarkSet batch_marks_;  // of the native clients
  std::optional<LockPicture> picture_;
  Duration idle_{};  // no client waited for anything or had asked within a second
};

// For the commands.
WorkloadKind LockKind();
WorkloadKind DoorKind();

}  // namespace paxos::sim
