// [U3] What a leader does for the terms of the log (terms.h). It decides, and its SessionServer
// proposes. An upgrade takes these steps, each once all members are connected and run the same:
//
//   new shapes and options are agreed -> the machine level rises -> the states are compared
//
// While an operator holds the level, the shapes and the level stay, so the old program can return.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "paxos/node.h"
#include "paxos/session/terms.h"

namespace paxos::detail {

// What a server's own program would have the terms be.
struct OwnTerms {
  SessionTableOptions sessions{};
  std::string shapes{};
  bool compares_states = false;  // after an upgrade
  std::function<TimeOfDay()> clock{};
};

// For ReplicaOptions::program.
ProgramId ProgramIdOf(const OwnTerms& own, std::uint32_t build);
// Fails if an agreement would not fit a slot.
Status CheckFitsSlot(const OwnTerms& own, const ReplicaOptions& replica);

class TermsKeeper {
 public:
  // `node` must outlive it.
  TermsKeeper(Node& node, OwnTerms own) : node_(node), own_(std::move(own)) {}

  // kEstablished: this node leads, and the table has all that earlier leaders did.
  enum class Lead : std::uint8_t { kNone, kEstablished };
  // In each turn in which the table is at rest. Returns an agreement to propose.
  std::optional<Command> Follow(Instant now, const Terms& terms, CommandIndex applied, Lead lead);
  // What a leader must propose before its next command, since the log's time of day is wrong. From
  // kTermsLevel on.
  std::optional<Command> CorrectClock(LogTime log_time);
  // After either, or the second followed by the first, with the id of the proposal.
  void OnProposed(ProposalId id, const Command& command);
  // False: it is not about one of these. `terms` is null while the table is in use.
  bool OnProposal(const Done& outcome, const Terms* terms);
  void OnRole();

  // A new cluster is about to get its terms and its machine level, so its first clients wait. They
  // wait for only a few election time-outs, since the terms need all members.
  [[nodiscard]] bool IsFounding() const { return is_founding_; }

  // The operator's request, to the leader. Ask again until it is done or refused.
  ChangeAnswer Hold(bool holds);
  // ---- as of the last Follow
  [[nodiscard]] bool holds_level() const { return holds_level_; }
  // The log has other options for sessions than this server.
  [[nodiscard]] bool has_other_options() const { return has_other_options_; }

 private:
  void FollowFounding(Instant now, const Terms& terms);
  // True: all members have saved their states for a comparison, or there is no use in going on.
  bool CompareStates(Instant now);
  [[nodiscard]] bool HasOlderMember() const;
  [[nodiscard]] Agreement FirstAgreement(CommandIndex applied) const;
  [[nodiscard]] Numbering NumberingAfter(const Numbering& earlier, CommandIndex applied) const;
  [[nodiscard]] Agreement NextAgreement(Agreement agreed) const;
  [[nodiscard]] bool DoAllHave(std::uint32_t ProgramId::*part) const;
  [[nodiscard]] const Levels& levels() const { return node_.replica().learner().position().levels; }

  Node& node_;
  const OwnTerms own_;
  // ---- copies, since the table may be in use on another thread
  std::optional<ClockReading> clock_;
  bool holds_level_ = false;
  bool has_other_options_ = false;
  // ---- while it leads
  bool is_established_ = false;
  std::optional<ProposalId> agreeing_;
  std::optional<ProposalId> correcting_;
  std::optional<bool> wanted_hold_;
  Instant next_look_ = Instant::min();
  struct Comparing {
    Slot since{};  // 0: between two tries
    int tries = 0;
    Instant next_try = Instant::min();
  };
  Comparing comparing_;

  bool is_founding_ = true;
  std::optional<Instant> founding_end_;  // kNever until there is a leader
};

}  // namespace paxos::detail
