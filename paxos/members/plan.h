// Which configuration a leader proposes next: for a request, or to take an earlier one further.
// Pure functions. They keep a cluster available; its safety does not depend on them.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "paxos/core/configurations.h"
#include "paxos/members/change.h"

namespace paxos {

// What a leader goes by.
struct Situation {
  const Configurations& configurations;
  // The newest configuration, chosen or only proposed, with the names and addresses that are known.
  Configuration latest{};
  std::function<bool(NodeId)> is_ready{};
  // Every member has had the time to answer this leader: whoever is not ready is in trouble.
  bool has_heard_all = true;
  // A quorum of the newest voters knows for good that they are in force. Before that, a restart can
  // take the cluster back to needing a quorum of the old ones.
  bool is_settled = true;
  // ReplicaOptions::known_members. An address is taken only if a member is reached there.
  std::vector<MemberInfo> given{};
};

struct Plan {
  ChangeAnswer answer{};
  std::optional<Configuration> next{};  // to be proposed
  bool needs_slots = false;             // the answer waits for slots that nothing else would fill
};

Plan PlanChange(const MemberChange& change, const Situation& situation);

// The step that needs no request, if one is due: a learner that is ready becomes a voter, and a
// leaving member is dropped. `slot` is where `leader` would propose it.
std::optional<Configuration> PlanStep(const Situation& situation, NodeId leader, Slot slot);

// The voter whose place `change` gives up, if any.
NodeId WhoGoes(const MemberChange& change);

}  // namespace paxos
