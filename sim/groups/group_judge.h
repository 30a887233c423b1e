// What the members of one group have applied, answered and sent. They must agree on the commands,
// and a read must see every command that an earlier answer has shown.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "paxos/check.h"
#include "paxos/core/message.h"

namespace paxos::sim::detail {

class GroupJudge {
 public:
  struct Counts {
    int heartbeats = 0;  // to each follower
    int unrest = 0;      // pre-votes, and leaders that came or went
    int acknowledged = 0;
    int reads = 0;
  };

  ProposalId NextProposal() { return ++last_proposal_; }
  static std::string PrefixOf(ProposalId id) { return std::to_string(id.value()) + " "; }
  // `place` counts commands from 1.
  void OnApply(std::size_t place, std::string_view command) {
    if (place > log_.size()) log_.emplace_back(command);
    PAXOS_CHECK("INV-8", log_.at(place - 1) == command, place);
  }
  void OnAcknowledged(ProposalId id, std::size_t place) {
    PAXOS_CHECK("INV-11", log_.at(place - 1).starts_with(PrefixOf(id)), id, place);
    shown_ = std::max(shown_, place);
    ++counts_.acknowledged;
  }

  ReadId NextRead() {
    shown_before_.push_back(shown_);
    return ReadId{shown_before_.size()};
  }
  void OnRead(ReadId id, std::size_t applied) {
    PAXOS_CHECK("INV-20", applied >= shown_before_.at(id.value() - 1), id, applied);
    shown_ = std::max(shown_, applied);
    ++counts_.reads;
  }

  void OnSend(const Message& message) {
    if (std::holds_alternative<Heartbeat>(message)) ++counts_.heartbeats;
    if (std::holds_alternative<PreVote>(message)) ++counts_.unrest;
  }
  void OnRole() { ++counts_.unrest; }

  [[nodiscard]] std::size_t commands() const { return log_.size(); }
  [[nodiscard]] const Counts& counts() const { return counts_; }
  void ResetCounts() { counts_ = {}; }

 private:
  std::vector<std::string> log_;
  ProposalId last_proposal_;
  std::size_t shown_ = 0;
  std::vector<std::size_t> shown_before_;  // each read
  Counts counts_;
};

}  // namespace paxos::sim::detail
