// Whether the members have the same log [C3] and the same state [C4], as one of them sees it.
// service::Verify and `lockctl verify` have the states compared.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "paxos/types.h"

namespace paxos {

enum class Likeness : std::uint8_t {
  kSame,     // as more than half of the states that were saved
  kDiffers,  // from those, or by its replies. If there are none, all differ
  kForked,   // its log is not that of the node which says so
  // ---- not compared
  kAbsent,   // it is not connected
  kBehind,   // it has not reached the slot
  kSaving,   // its state
  kSkipped,  // it was busy with another snapshot, could not save this one, or has restarted
};
bool IsKnown(Likeness likeness);
// "same", "differs", "forked", "absent", "behind", "saving", "skipped"
std::string ShortText(Likeness likeness);

struct ComparedMember {
  NodeId node{};
  std::string name{};
  Likeness likeness = Likeness::kSkipped;
  // Of its snapshot, with kSame and kDiffers.
  std::uint64_t bytes = 0;
  std::uint32_t checksum = 0;
  friend bool operator==(const ComparedMember&, const ComparedMember&) = default;
  friend PAXOS_SERIALIZE(ComparedMember, node, name, likeness, bytes, checksum);
};

struct StateComparison {
  Slot slot{};  // at which states were compared last; 0: no running member remembers that
  std::vector<ComparedMember> members{};  // without the read replicas that are down [M2]

  [[nodiscard]] bool AreAllSame() const;
  [[nodiscard]] bool Has(Likeness likeness) const;
  // For people: who differs or has forked, and what to do. Empty if nobody does.
  [[nodiscard]] std::string Complaint() const;
  friend bool operator==(const StateComparison&, const StateComparison&) = default;
  friend PAXOS_SERIALIZE(StateComparison, slot, members);
};

// A line for each member, and the verdict.
std::string Describe(const StateComparison& comparison);

namespace detail {
// All snapshots are equal, and a member is marked as differing all the same [C5].
bool DifferOnlyByReplies(const StateComparison& comparison);
// The two halves of the complaint about a fork.
std::string WhoHasForked(const StateComparison& comparison);
extern const char* const kRepairOfFork;
}  // namespace detail

}  // namespace paxos
