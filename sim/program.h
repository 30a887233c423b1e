// What you write to simulate your own state machine: a Program, which runs on each machine, and a
// Workload, which calls it and judges the answers. examples/bank.cc shows both in one file.
// For a ServiceMachine both are ready made: machine/machine.h.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "paxos/node.h"
#include "sim/audit/audited_machine.h"
#include "sim/judges/marks.h"
#include "sim/world/clock.h"
#include "sim/world/sockets.h"

namespace paxos::sim {

class Cluster;
class Picture;
struct CallHistory;
struct History;
namespace detail {
class SlowMachine;
}

// What a process gets from the machine it runs on. All outlive it.
struct Seams {
  const ReplicaOptions& options;
  Storage& storage;
  Transport& transport;
  // Must be told everything that the node tells, before anyone else is.
  NodeEvents& observer;
  // Answers a client.
  std::function<void(SocketId to, std::string bytes)> send{};
  // It is to run the former version of the state machine: see Workload::HasTwoVersions.
  bool is_former = false;
};

// One life of a process: a node, its state machine and whatever stands in front of them. A crash
// destroys it between two calls. Inputs come as they come; a turn ends with Drain.
class Program {
 public:
  virtual ~Program() = default;
  [[nodiscard]] virtual Node& node() = 0;
  [[nodiscard]] virtual const Node& node() const = 0;
  // Recovers and replays.
  virtual Status Start(Instant now) = 0;
  virtual void OnTime(Instant now) = 0;
  virtual void Drain(Instant now) = 0;
  [[nodiscard]] virtual Instant next_wakeup() const = 0;
  // The replicated state as bytes: equal on nodes that applied equally much.
  [[nodiscard]] virtual std::string Snapshot() const = 0;
  // To how many it still owes an answer.
  [[nodiscard]] virtual std::size_t owed() const { return 0; }

  virtual void OnBytes(Instant /*now*/, SocketId /*from*/, std::string_view /*bytes*/) {}
  virtual void OnClosed(SocketId /*socket*/) {}
  // Its machine was suspended.
  virtual void OnResume(Instant now) { node().OnResume(now); }
  // True: from here on it lends its state machine to a worker with that pace, as a Service does.
  virtual bool LendMachine(detail::SlowMachine& /*pace*/) { return false; }
};

// A node that starts greets a peer, which remembers what the node's disk was seen to hold (N1).
struct Greeting {
  NodeId node{};
  std::uint64_t life = 0;  // of the process
  PersistSeq durable{};
  NodeId by{};
  PersistSeq remembered{};
  PersistSeq durable_by_now{};  // when the answer arrives
};

// In which runs of the class `read-leases` a workload has them on [L1].
enum class ReadLeaseUse : std::uint8_t {
  kNever,
  kWithGoodClocks,
  kWithAnyClocks,  // its judges bear stale reads where MayReadStale says so
};

class Workload {
 public:
  virtual ~Workload() = default;
  virtual std::unique_ptr<Program> Start(const Seams& seams) = 0;
  // Whether its state machine can be saved and restored, and its programs tell Seams::observer when
  // that happens (NodeEvents::OnRestored). Then logs are cut, and nodes that lag get snapshots.
  [[nodiscard]] virtual bool KeepsSnapshots() const { return false; }
  // Whether members may change and leaders hand over; only if it keeps snapshots. Then the cluster
  // has more machines than members, and the workload must find its nodes by Cluster::Present.
  [[nodiscard]] virtual bool ChangesMembers() const { return false; }
  // How to make its state machine. If it says so, further copies of it get all chosen commands, to
  // see that it is deterministic and that Snapshot and Restore lose nothing (audit/audit.h).
  [[nodiscard]] virtual AuditedMachine audited() const { return {}; }
  // What its newest program understands [U1].
  [[nodiscard]] virtual std::uint32_t MachineLevel() const { return 1; }
  // Whether upgrades may raise the log to machine level 2 even if MachineLevel is 1.
  [[nodiscard]] virtual bool TakesHigherLevel() const { return true; }
  // What the greeting comes to, as the node understands it: kDamaged says that its disk is not the
  // one it was, kUnavailable that the hello was older than what the peer had heard meanwhile.
  [[nodiscard]] virtual Status Greet(const Greeting& greeting) const;
  // A command without effect, unlike any other: what becomes of proposals is judged by such (see
  // ProposalProbes). None: there is no such command.
  [[nodiscard]] virtual std::optional<Command> ProbeCommand(std::uint64_t /*number*/) const {
    return std::nullopt;
  }
  // The cluster is there, time is 0: schedule what will be done.
  virtual void Begin(Cluster& cluster) = 0;
  // Trouble among the clients, as the timeline has it.
  virtual void OnClientFault(std::uint64_t /*choice*/, Duration /*lasts*/) {}
  // Clients do not reach some or all of the nodes, which do reach each other.
  virtual void OnClientsCut(std::uint64_t /*choice*/, Duration /*lasts*/) {}
  // A client's clock goes differently for a while.
  virtual void OnClientClock(std::uint64_t /*choice*/, const ClockChange& /*change*/,
                             Duration /*lasts*/) {}
  // A time daemon steers the clocks of a client's machine for a while.
  virtual void OnClientSteered(std::uint64_t /*choice*/, Clock::PartsPerMillion /*rate*/,
                               Duration /*lasts*/) {}
  // The process on `node` ends of itself, and this is why. A broken invariant, if it may not.
  virtual void OnEnd(NodeId /*node*/, const Status& /*why*/) {}
  // Faults are over. Finish what was begun; begin nothing.
  virtual void OnHeal() {}
  // Since the healing, consensus works again: one node leads and lasts, the others keep up.
  virtual void OnConsensus() {}
  // How long after the healing everything must be settled, beyond what consensus needs.
  [[nodiscard]] virtual Duration SettleTime() const { return Duration{}; }
  // Empty once everything is answered and nothing is left to do, or what is.
  [[nodiscard]] virtual std::string WhyNotSettled() const = 0;
  // The run is over: judge the whole history. A broken invariant is a failed check.
  virtual void Conclude() {}

  // ---- for the commands of tools/, which show what happened in a run
  // How often what happened: as many as WorkloadKind::figures, in the same order.
  [[nodiscard]] virtual std::vector<std::uint64_t> figures() const { return {}; }
  // Rare events of the workload's own: their places in WorkloadKind::marks.
  [[nodiscard]] virtual MarkSet marks() const { return {}; }
  // Before the run begins: the calls and replies of its clients are wanted, for `check`
  // (history/call_history.h). `history` outlives the workload.
  virtual void OnHistory(CallHistory& /*history*/) {}
  // The same for clients of locks (judges/history.h); null: nobody wrote it down.
  [[nodiscard]] virtual const History* history() const { return nullptr; }
  // Before the run begins: it will be drawn. The picture shows the nodes; clients and what else
  // there is can be added to it (tools/picture.h). It outlives the workload.
  virtual void OnPicture(Picture& /*picture*/) {}

  // Only if its members may change, and its programs go by Seams::options.
  [[nodiscard]] virtual ReadLeaseUse UsesReadLeases() const { return ReadLeaseUse::kNever; }

  // Whether its machines have a DiskState, whose folders and rules are then its own business.
  [[nodiscard]] virtual bool IsOnDisk() const { return false; }
  // Whether it bears a log of some KiB that is full for a while.
  [[nodiscard]] virtual bool BearsFullLog() const { return false; }
  // Whether equal states give equal snapshots, to the byte.
  [[nodiscard]] virtual bool HasEqualSnapshots() const { return true; }
  // Whether its programs bear Node::SliceBy, and so a state that lags behind their log.
  [[nodiscard]] virtual bool BearsSlices() const { return false; }
  // No seed's batch_bytes_max is lower.
  [[nodiscard]] virtual std::size_t SlotBytesMin() const { return 0; }

  // Whether the run upgrades its state machine from a former version [U3]. All nodes then have the
  // newest core, and the healing starts the new version on all of them. A process may be refused
  // for its version, which OnEnd is told with kForeign.
  [[nodiscard]] virtual bool HasTwoVersions() const { return false; }
  // With two versions: the machine level of the former one, if that is installed on the node.
  [[nodiscard]] virtual std::optional<std::uint32_t> FormerLevelOn(NodeId /*node*/) const {
    return std::nullopt;
  }
};

}  // namespace paxos::sim
