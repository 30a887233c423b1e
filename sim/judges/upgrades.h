// What a cluster that is upgraded node by node must keep to [U1]: no program is ever given an entry
// that raises the log beyond what it understands, neither by a peer nor by its own disk.
#pragma once

#include <map>

#include "paxos/core/message.h"
#include "paxos/levels.h"
#include "sim/world/disk_image.h"
#include "sim/world/observer.h"

namespace paxos::sim {

// What a program must understand to read it.
Levels LevelsIn(const Message& message);
Levels LevelsOn(const DiskImage& image);
// Without chosen entries that are void [V1], which a start behind a checkpoint does not read.
Levels LevelsInForceOn(const DiskImage& image);
// What `leader` may and must raise the log to while members are down.
Levels FloorForAQuorum(const Replica& leader);

// A leader raises the log only to what each voter has at some time understood. For a change of
// members a quorum is enough, and so it is for the leader's floor, unless that would be the raise
// which proves that all founders have run [N1].
class RaiseJudge final : public Observer {
 public:
  RaiseJudge(const NodeViews& views, bool has_changes) : views_(views), has_changes_(has_changes) {}

  void OnSend(const Envelope& envelope) override;
  void OnTurnEnd(NodeId id, const Node& node) override;

 private:
  const NodeViews& views_;
  const bool has_changes_;
  std::map<NodeId, Levels> understood_;
};

// Commands do not keep a raise from getting its slot [INV-22]. Every new cluster needs one.
class RaiseDelayJudge final : public Observer {
 public:
  explicit RaiseDelayJudge(const NodeViews& views) : views_(views) {}

  void OnTurnEnd(NodeId id, const Node& node) override;

 private:
  // A raise that a leader could propose, and has not.
  struct Due {
    Ballot ballot{};
    Instant since{};
    Slot next_slot{};
    int overtaken = 0;  // turns that gave slots to others, from an election time-out after `since`
  };

  const NodeViews& views_;
  std::map<NodeId, Due> due_;
};

}  // namespace paxos::sim
