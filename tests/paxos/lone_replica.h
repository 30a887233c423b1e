// One replica whose disk is instant, and which hears itself. The test plays the other nodes.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "paxos/replica/replica.h"
#include "tests/paxos/values.h"

namespace paxos::values {

class LoneReplicaTest : public testing::Test {
 protected:
  // Forgets what was sent before.
  void Turn() {
    sent_.clear();
    const NodeId self = replica_->options().self;
    for (Output out = replica_->TakeOutput(); !out.empty(); out = replica_->TakeOutput()) {
      if (!out.persist.empty()) replica_->OnDurable(now_, out.persist_seq);
      done_.insert(done_.end(), out.done.begin(), out.done.end());
      sent_.insert(sent_.end(), out.send.begin(), out.send.end());
      for (const Outgoing& outgoing : out.send)
        if (outgoing.to == self) replica_->Receive(now_, {self, self, {}, outgoing.message});
    }
  }
  void Hear(NodeId from, Message message) {
    replica_->Receive(now_, {from, replica_->options().self, {}, std::move(message)});
    Turn();
  }
  void Wait(Duration time) {
    now_ += time;
    replica_->OnTime(now_);
    Turn();
  }
  void Campaign() {
    replica_->Campaign(now_);
    Turn();
  }
  template <class Kind>
  [[nodiscard]] bool Sent(NodeId to) const {
    return std::ranges::any_of(sent_, [&](const Outgoing& outgoing) {
      return outgoing.to == to && std::holds_alternative<Kind>(outgoing.message);
    });
  }

  Instant now_ = At(1h);
  std::optional<Replica> replica_;
  std::vector<Outgoing> sent_;
  std::vector<Done> done_;
};

}  // namespace paxos::values
