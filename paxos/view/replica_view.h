// What the parts of a replica may read of it. A part changes only its own state and the Outbox, so
// it cannot propose, promise, accept or learn anything. Parts are given a view with each call and
// keep none, which leaves a replica a plain value that can be copied.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "paxos/core/configuration.h"
#include "paxos/core/learner.h"
#include "paxos/core/own_machine.h"
#include "paxos/core/proposer.h"
#include "paxos/election/election.h"
#include "paxos/options.h"
#include "paxos/upgrade/upgrade.h"

namespace paxos::detail {

struct ReplicaView {
  const ReplicaOptions& options;
  const Proposer& proposer;
  const Learner& learner;
  const Election& election;
  const Upgrade& upgrade;
  const OwnMachine& machine;
  Instant now;
  const std::set<NodeId>& differing;  // the members that do not serve their state [C4] [C5]

  [[nodiscard]] NodeId self() const { return options.self; }
  [[nodiscard]] Slot prefix() const { return learner.prefix(); }
  [[nodiscard]] Slot reached() const { return learner.reached(); }
  // The core level that is in force in the log [U1].
  [[nodiscard]] std::uint32_t level() const { return learner.position().levels.core; }

  [[nodiscard]] const Configurations& configurations() const { return learner.configurations(); }
  // Who votes on the next slot, and who gets the log [M1].
  [[nodiscard]] const Membership& voters() const { return configurations().voters(); }
  [[nodiscard]] const Membership& everyone() const { return configurations().everyone(); }
  [[nodiscard]] bool IsReadReplica() const {
    return configurations().newest().IsReadReplica(self());
  }
  [[nodiscard]] Configuration KnownMembers() const {
    return AsGiven(configurations().newest(), options.known_members);
  }

  // What a snapshot of this moment would say, but for the state.
  [[nodiscard]] SnapshotInfo BehindDelivered() const {
    return {.mark = learner.delivered(),
            .position = learner.position(),
            .members = configurations().Save()};
  }

  [[nodiscard]] bool Differs() const { return differing.contains(self()); }
  [[nodiscard]] bool IsLeading() const { return proposer.leading() != nullptr; }
  [[nodiscard]] std::optional<NodeId> leader_hint() const { return election.leader(); }
  // Every member has had the time to answer this leader. Only while leading.
  [[nodiscard]] bool HasHeardAll() const {
    const std::optional<Instant>& since = proposer.leading()->since;
    return since && now - *since >= options.election_timeout_max;
  }
};

}  // namespace paxos::detail
