// One machine: a disk and a clock that survive, and a process that comes and goes. Delivers inputs,
// ends turns, fires timers, and does to the process what a fault says.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "sim/faults/swarm.h"
#include "sim/program.h"
#include "sim/world/clock_machine.h"
#include "sim/world/disk.h"
#include "sim/world/event_queue.h"
#include "sim/world/network.h"
#include "sim/world/observer.h"
#include "sim/world/slow_machine.h"
#include "sim/world/trace.h"

namespace paxos::sim {

namespace detail {
class HostOutputs;
}

// Whom a process greets before it says anything else, unless its connections do.
class Greeter {
 public:
  virtual ~Greeter() = default;
  // kDamaged: a peer that the node reaches knows that its disk is not what it was.
  [[nodiscard]] virtual Status Greet(NodeId node, std::uint64_t life, PersistSeq durable) = 0;
};

// What the machines of a cluster share.
struct HostWorld {
  EventQueue& queue;
  const Chance& chance;
  const Swarm& swarm;
  Trace& trace;
  Network& network;
  Sockets& sockets;
  Observer& observer;
  Workload& workload;
  Greeter& greeter;
};

class Host final : private StorageEvents {
 public:
  Host(const HostWorld& world, NodeId id);
  ~Host() override;

  // ---- the process
  void Start();
  // A machine that is no founder gets a new disk, and can be started from here on.
  void Join(std::vector<MemberInfo> known_members);
  // Takes what its disk had not synced with it.
  void Crash(Death death);
  // The disk's `calls`-th write or sync from now on fails, which ends the process (D2); it starts
  // again after `repair`.
  void FailDisk(std::uint64_t calls, Duration repair);
  // Every write fails for a while: the process ends, starts again and again, and ends at once.
  void FillDisk(Duration lasts);
  // Inputs wait until Resume; the clock runs on.
  void Pause();
  void Resume();
  // Like Pause, but the whole machine stands still, and its clocks but one. The kernel may be wrong
  // by `error` about how long.
  void Suspend();
  void WakeUp(Duration error);
  // Timers follow.
  void ChangeClock(const ClockChange& change);
  // It runs at its own rate again.
  void CorrectClock();
  void SteerClock(sim::Clock::PartsPerMillion rate);
  // A peer has found its disk unfit.
  void CastOut(const Status& why);
  // Crashes for good.
  void Retire();
  // It hears these peers no more, though they hear it; an empty set ends that.
  void SetUnheard(std::set<NodeId> peers) { unheard_ = std::move(peers); }
  [[nodiscard]] bool Hears(NodeId peer) const { return !unheard_.contains(peer); }

  // ---- inputs
  void OnMessage(const Envelope& envelope);
  // That no node has sent.
  void OnForged(const Envelope& envelope);
  void OnLinkUp(NodeId peer, const Levels& levels = {}, std::uint64_t version = 0);
  void OnLinkDown(NodeId peer);
  void OnBytes(SocketId socket, std::string_view bytes);
  void OnClosed(SocketId socket);
  void Campaign();
  void Resign();
  // Something of the workload's: `act` gets the program and the time.
  void Do(std::function<void(Program&, Instant)> act);
  // The turn does not end between the inputs that `inputs` gives.
  void InOneTurn(const std::function<void()>& inputs);

  void Calm();

  // ---- what it is like
  [[nodiscard]] NodeId id() const { return id_; }
  [[nodiscard]] bool IsUp() const { return program_ != nullptr; }
  [[nodiscard]] bool IsPaused() const { return is_paused_; }
  [[nodiscard]] bool IsRetired() const { return is_retired_; }
  // It is no founder, and has not joined.
  [[nodiscard]] bool IsAbsent() const { return is_absent_; }
  // It was told that it is removed, and is not started again.
  [[nodiscard]] bool HasLeft() const { return has_left_; }
  [[nodiscard]] bool IsLeading() const;
  // Its process, which must run, has the address of `peer` and takes it for a member.
  [[nodiscard]] bool Dials(NodeId peer) const;
  // Null while no process runs.
  // Its state may then be ahead of the commands that it has reported.
  [[nodiscard]] bool LendsMachine() const { return slow_machine_ && slow_machine_->is_lending(); }
  [[nodiscard]] Program* program() { return program_.get(); }
  [[nodiscard]] const Program* program() const { return program_.get(); }
  [[nodiscard]] const Replica* replica() const {
    return program_ ? &program_->node().replica() : nullptr;
  }
  [[nodiscard]] Disk& disk() { return disk_; }
  [[nodiscard]] const Disk& disk() const { return disk_; }
  [[nodiscard]] const MachineClock& clock() const { return clock_; }
  // What the node was told last before this turn.
  [[nodiscard]] Told told_before() const { return told_before_; }
  [[nodiscard]] std::uint64_t lives() const { return lives_; }
  // What the program that runs understands [U1].
  [[nodiscard]] const Levels& levels() const { return options_.levels; }
  [[nodiscard]] bool RunsNewest() const { return options_.levels == Newest() && !runs_former_; }
  [[nodiscard]] Levels announced_levels() const { return options_.announced_levels(); }
  // What this life of the process heard `peer` say about its disk, in so many words (N1).
  [[nodiscard]] PersistSeq HeardDurable(NodeId peer) const;

 private:
  friend class detail::HostOutputs;

  // ---- from the disk
  void OnDurable(PersistSeq seq) override;
  void OnWriteFailed(const Status& why) override;
  void OnSnapshotSaved(const SnapshotInfo& snapshot) override;
  void OnSnapshotReceived(const SnapshotInfo& snapshot, std::uint64_t bytes) override;
  void OnSnapshotLost(Slot mark, const Status& why) override;
  void OnWorkDone() override;
  void OnEntriesDamaged(Slot last, const Status& why) override;
  void OnSnapshotDamaged(const SnapshotInfo& snapshot, const Status& why) override;

  template <class Body>
  void Note(EventKind kind, const Body& body) {
    world_.trace.Add(world_.queue.now(), kind, id_, body);
  }
  // Hands `input` the program, now or at the end of a pause, and ends the turn.
  template <class Act>
  void Input(Act input);
  void EndTurnSoon();
  void EndTurn();
  void StopIfFailed();
  void StopIfRemoved();
  [[nodiscard]] Status OpenAndGreet();
  void ChooseProgram();
  [[nodiscard]] Levels Newest() const;
  void StartNewest(const Status& why);
  void Abstain(const Status& why);
  void ArmTimer();
  void ArmTimerAnew();
  void DisarmTimer();
  void OnTimer(std::uint64_t number);
  void Receive(Program& program, const Envelope& envelope);
  void Stop();
  // Its files and sockets, as the system closes them.
  void LetGoOfAll();
  // What the clock shows; and the same, when the node itself is told.
  [[nodiscard]] Instant Clock() const;
  Instant TellTime();

  HostWorld world_;
  NodeId id_;
  Random turns_;
  MachineClock clock_;
  const std::unique_ptr<detail::HostOutputs> outputs_;
  Disk disk_;
  ReplicaOptions options_;
  std::unique_ptr<Program> program_;
  std::optional<detail::SlowMachine> slow_machine_;  // of that process, after its replay
  std::uint64_t lives_ = 0;
  std::map<NodeId, PersistSeq> heard_durable_;
  std::set<NodeId> unheard_;
  Told last_told_{};
  Told told_before_{};
  Duration repair_{};
  bool is_absent_ = options_.has_joined;
  bool has_left_ = false;
  bool is_paused_ = false;
  bool is_retired_ = false;
  bool has_abstained_ = false;
  bool is_calm_ = false;
  bool runs_former_ = false;   // of a workload's two versions
  bool needs_newest_ = false;  // program: an older one was refused by the disk
  std::vector<std::function<void(Program&)>> held_;  // inputs that came during a pause
  bool turn_ends_soon_ = false;
  bool expects_more_inputs_ = false;
  Time armed_ = kEndOfTime;  // when the timer fires
  std::uint64_t timer_ = 0;  // its number; older ones are void
};

}  // namespace paxos::sim
