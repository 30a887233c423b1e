// One run of a workload from a seed, and the figures that come of it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "paxos/codec/archive.h"
#include "sim/faults/swarm.h"
#include "sim/judges/history.h"
#include "sim/judges/marks.h"
#include "sim/replay/recording.h"
#include "sim/tools/workloads.h"

namespace paxos::sim {

// Crosses a pipe from the process that ran the seed.
struct SeedResult {
  std::uint64_t seed = 0;
  std::string workload = "locks";  // its kind's name
  std::uint64_t hash = 0;
  std::string faults{};
  std::uint64_t nodes = 0;
  Duration simulated{};
  std::uint64_t events = 0;
  std::uint64_t leader_changes = 0;
  std::uint64_t crashes = 0;
  std::uint64_t commands = 0;  // in G
  std::uint64_t void_entries = 0;
  std::vector<std::uint64_t> figures{};  // as WorkloadKind::figures
  MarkSet marks{};                       // places in Workloads::marks()
  std::string tag{};                     // of the violation; empty if there is none
  std::string what{};
  Duration at{};
  std::uint64_t member_changes = 0;  // that have come to their end
  std::uint64_t handovers = 0;
  friend bool operator==(const SeedResult&, const SeedResult&) = default;
};

PAXOS_SERIALIZE(SeedResult, seed, workload, hash, faults, nodes, simulated, events, leader_changes,
                crashes, commands, void_entries, figures, marks, tag, what, at, member_changes,
                handovers);

// Who else sees the run.
struct RunAudience {
  std::vector<Spectator*> spectators{};
  Picture* picture = nullptr;  // another spectator; the workload adds its part
  // Receives what the clients lived through, if the workload writes it down.
  std::optional<History>* history = nullptr;
  std::vector<Fault>* faults = nullptr;  // receives those that happened
  CallHistory* calls = nullptr;          // for Workload::OnHistory
  // Is told each line of a run in a world of its own (WorkloadKind::run).
  std::function<void(const std::string&)> lines{};
};

// What the recipe makes of its seed.
Swarm SwarmOf(const Recipe& recipe);

// The recipe's workload must be one of `workloads`.
SeedResult RunRecipe(const Workloads& workloads, const Recipe& recipe,
                     const RunAudience& audience = {});

// "[INV-1] at 12.345678 s: ...".
std::string FailureLine(const SeedResult& result);
// The lines that a failure prints: what broke, and how to replay, shrink and draw it.
std::string FailureText(const Workloads& workloads, const Recipe& recipe, const SeedResult& result);
// The command that plays the recipe with this seed. Its list of faults cannot be said in flags:
// whoever has one has it from a file.
std::string ReplayCommand(const Workloads& workloads, const Recipe& recipe, std::uint64_t seed);
// One line about a run.
std::string SummaryText(const Workloads& workloads, const SeedResult& result);
std::string HexText(std::uint64_t hash);

}  // namespace paxos::sim
