// LEAD: one process of a lone service tells its program that it has lost the lead no later than its
// status shows that, also while its state machine or its disk hangs. It ends without a fence.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "quorate/service.h"
#include "sim/real/world.h"

namespace paxos::sim::real {

class LeadJudge {
 public:
  LeadJudge(World& world, std::string server) : world_(world), server_(std::move(server)) {}

  // It must outlive the service.
  void Watch(service::ServiceOptions& options) {
    options.on_lead = [this](std::optional<std::uint64_t> fence) {
      fence_ = fence.value_or(0);
      has_fence_ = fence.has_value();
    };
    options.on_lead_lost = [this] { fence_ = 0; };
  }

  // A status may be older than the fence, so only one counts that follows a status with the lead.
  NodeStatus StatusOf(const service::Service& service) {
    const std::uint64_t before = fence_;
    NodeStatus status = service.status();
    if (status.role == NodeRole::kLeader) {
      shown_ = before;
    } else if (shown_ != 0 && shown_ == fence_) {
      world_.Fail("LEAD", server_ + " does not lead any more, and has not told its program");
    }
    return status;
  }

  void OnEnded() {
    if (has_fence_) world_.Fail("LEAD", server_ + " has ended, and has not withdrawn its fence");
  }

 private:
  World& world_;
  const std::string server_;
  std::atomic<std::uint64_t> fence_ = 0;  // 0: it does not lead, as far as the program knows
  std::atomic<bool> has_fence_ = false;   // as far as `on_lead` has told
  std::uint64_t shown_ = 0;               // the last fence with which a status has shown the lead
};

}  // namespace paxos::sim::real
