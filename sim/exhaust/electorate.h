// Who votes on which slot [M1], as the judge works it out from the chosen log. It shares nothing
// with the core's Configurations but the encoding of an entry.
#pragma once

#include <bit>
#include <cstdint>
#include <optional>
#include <vector>

#include "paxos/check.h"
#include "paxos/core/configuration.h"

namespace paxos::sim {

// A set of nodes, n1 in the lowest bit.
using NodeBits = std::uint32_t;

inline NodeBits NodeBit(NodeId node) { return NodeBits{1} << (node.value() - 1); }
inline bool IsMajority(NodeBits nodes, NodeBits voters) {
  return 2 * std::popcount(nodes & voters) > std::popcount(voters);
}

class Electorate {
 public:
  // Nodes 1 to `founders` vote. Without `alpha` they do so for ever.
  Electorate(std::size_t founders, std::optional<std::uint32_t> alpha) : alpha_(alpha) {
    const NodeBits all = (NodeBits{1} << founders) - 1;
    terms_.push_back({Slot{1}, all, all});
  }

  // The entry of the next slot of the chosen log.
  void Pass(const Entry& entry) {
    ++prefix_;
    if (!alpha_ || entry.first_ballot < last_first_) return;  // [V1]
    last_first_ = entry.first_ballot;
    const std::optional<Configuration> change = ConfigurationOf(entry);
    if (!change || change->version != terms_.size() || prefix_ < terms_.back().from) return;
    Term term{.from = prefix_ + *alpha_};
    for (const MemberInfo& member : change->members) {
      term.members |= NodeBit(member.node);
      if (member.role == MemberRole::kVoter) term.voters |= NodeBit(member.node);
    }
    Drop(terms_.back().members & ~term.members);
    terms_.push_back(term);
  }

  // Somebody has proposed in `slot`, so the log must tell by now.
  [[nodiscard]] NodeBits VotersOf(Slot slot) const {
    PAXOS_CHECK("INV-23", !alpha_ || slot <= prefix_ + *alpha_, slot, prefix_);
    auto term = terms_.rbegin();
    while (term->from > slot) ++term;
    return term->voters;
  }
  [[nodiscard]] NodeBits newest_voters() const { return terms_.back().voters; }
  [[nodiscard]] NodeBits dropped() const { return dropped_; }
  // The last slot on which a node has voted that is dropped since.
  [[nodiscard]] Slot orphaned() const { return orphaned_; }

 private:
  struct Term {
    Slot from{};
    NodeBits members = 0;
    NodeBits voters = 0;
  };

  void Drop(NodeBits nodes) {
    dropped_ |= nodes;
    PAXOS_CHECK("INV-21", (nodes & newest_voters()) == 0, prefix_);
    for (std::size_t i = 1; i < terms_.size(); ++i)
      if ((terms_[i - 1].voters & nodes) != 0) orphaned_ = Slot{terms_[i].from.value() - 1};
  }

  std::optional<std::uint32_t> alpha_;
  std::vector<Term> terms_;  // [version]
  Slot prefix_;
  Ballot last_first_;
  NodeBits dropped_ = 0;
  Slot orphaned_;
};

}  // namespace paxos::sim
