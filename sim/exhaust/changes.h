// A change of members from three to four to three [M1], with a few faults at every place where they
// can be. The change takes a dozen slots and four nodes, and exhaust.h, which tries every order of
// messages, ends at two slots and three nodes. So here the messages go in rounds (rounds.h), and
// what is tried is when each fault comes and whom it hits:
//
//   campaign  a node campaigns though nothing calls for it
//   split     the network falls into two sides for two heartbeats, and loses what would cross
//   crash     a node starts again from its disk
//   loss      one message of the next round is lost
//
// Each state is judged as in exhaust.h, and each slot by its own voters (electorate.h). Reads are
// judged too (INV-20), and every history must bring the change to its end (INV-22).
//
// Slow disks, snapshots and messages that overtake each other are not covered.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "sim/exhaust/exhaust.h"

namespace paxos::sim {

enum class ChangeStory : std::uint8_t {
  kReplace,        // n4 learns, and one entry swaps it with n3: old and new quorums can be disjoint
  kGrowAndShrink,  // n4 is added and votes, and then n3 is removed
};
std::string ShortText(ChangeStory story);

// At most so many faults of each kind are in one history.
struct ChangeBounds {
  ChangeStory story = ChangeStory::kReplace;
  std::uint32_t alpha = 1;
  std::uint32_t campaigns = 0;
  std::uint32_t splits = 0;
  std::uint32_t crashes = 0;
  std::uint32_t losses = 0;
};

// What is counted, to show how far a search has reached.
enum class ChangeEvent : std::uint8_t {
  kFinished,
  kCampaignedAgain,
  kHandedOver,
  kDismissed,
};
std::string ShortText(ChangeEvent event);

struct ChangeOptions {
  ChangeBounds bounds{};
  Doctored doctored = Doctored::kNothing;  // or kBlankLatePromises
  std::uint64_t states_max = UINT64_MAX;   // then the search stops, incomplete
  // Asked every few thousand states.
  std::function<Search(const ExhaustProgress&)> on_progress{};
};

struct ChangeReport {
  ExhaustProgress reached{};  // states, and the most steps of a history
  bool is_complete = false;
  std::map<ChangeEvent, std::uint64_t> seen{};
  std::optional<Violation> violation{};
  // From the start to the violation, as in ExhaustReport. There may be shorter ways.
  std::uint32_t trace_steps = 0;
  std::string trace{};
};

// Deterministic, and depth first. Memory: 16 to 32 bytes per state, and every distinct message.
ChangeReport ExhaustChange(const ChangeOptions& options);

}  // namespace paxos::sim
