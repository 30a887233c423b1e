// The cluster of changes.h as a value, and what moves it. Disks are instant.
//
// In a round, all messages that are on their way arrive in the order in which they were sent, and
// the answers wait for the next round. When none is on its way, a heartbeat's time passes: whoever
// leads gets a command, a read and the operator's request. If nobody leads, the voter with the
// longest log campaigns.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/exhaust/changes.h"
#include "sim/exhaust/electorate.h"
#include "sim/exhaust/stage.h"

namespace paxos::sim {

inline constexpr std::size_t kChangeNodes = 4;

// Copies are cheap: they share a node until it takes a step in one of them.
struct RoundsState {
  struct Member {
    Process process{};
    std::optional<std::uint64_t> fingerprint{};
  };
  std::array<std::shared_ptr<Member>, kChangeNodes> nodes{};
  std::vector<MessageId> on_their_way{};
  ChangeBounds left{};  // faults that may still come
  NodeBits side = 0;    // one side of a split; 0: the network is whole
  std::uint32_t heals_at = 0;
  std::uint32_t beats = 0;
  std::uint32_t requests_done = 0;

  [[nodiscard]] const Replica& ReplicaOf(NodeId node) const {
    return nodes.at(node.value() - 1)->process.node->replica();
  }
};

struct RoundsMove {
  enum class Kind : std::uint8_t { kGoOn, kCampaign, kSplit, kCrash, kLose };
  Kind kind = Kind::kGoOn;
  std::uint32_t which = 0;  // the node, the side, or the place of the message
};

class Rounds {
 public:
  // Counts into `seen`. Both must outlive it.
  Rounds(const ChangeOptions& options, std::map<ChangeEvent, std::uint64_t>& seen);

  RoundsState First();
  // Going on comes first. None: the change is finished.
  [[nodiscard]] std::vector<RoundsMove> MovesOf(const RoundsState& state) const;
  // Throws a Violation.
  void Make(const RoundsMove& move, RoundsState& state);
  [[nodiscard]] std::uint64_t FingerprintOf(const RoundsState& state) const;

  // From here on, what happens is appended to `story` as a transcript.
  void Tell(std::string& story);

 private:
  [[nodiscard]] bool IsFinished(const RoundsState& state) const;
  [[nodiscard]] bool Crosses(MessageId message, NodeBits side) const;
  void PlayRound(RoundsState& state);
  void Deliver(RoundsState& state, MessageId message);
  void Lose(MessageId message);
  void Beat(RoundsState& state);
  void Attend(RoundsState& state, NodeId leader);
  void Ask(RoundsState& state, NodeId leader);
  void TimeOut(RoundsState& state);
  void Take(RoundsState& state, const ExhaustStep& step);
  void Give(RoundsState& state, NodeId node, const std::function<void(Node&, Instant)>& input);
  void Collect(RoundsState& state, NodeId node);
  void Judge(const RoundsState& state) const;
  template <class Line>
  void Say(const Line& line) {
    if (story_ != nullptr) *story_ += line() + "\n";
  }

  const ChangeOptions& options_;
  std::map<ChangeEvent, std::uint64_t>& seen_;
  const std::vector<MemberChange> requests_;
  const Membership nodes_ = Voters(kChangeNodes);
  const std::vector<Relabelling> same_names_{Relabelling({})};
  ExhaustWire wire_{same_names_, nodes_};
  std::vector<std::unique_ptr<ExhaustStage>> stages_;  // [node - 1]
  std::string* story_ = nullptr;
};

}  // namespace paxos::sim
