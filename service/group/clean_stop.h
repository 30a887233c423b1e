// [U2] The end of a server that is asked to stop, after any handover. It learns the last slots, and
// saves a snapshot or a checkpoint, so that the next version of the program has no call to replay.
#pragma once

#include <algorithm>
#include <functional>
#include <utility>

#include "net/service/log.h"
#include "paxos/node.h"

namespace paxos::service::detail {

class CleanStop {
 public:
  // `node` must outlive it. `then` is called once, after `time_max` at the latest.
  CleanStop(Instant now, Node& node, Duration time_max, Log log, std::function<void()> then)
      : node_(node),
        log_(std::move(log)),
        then_(std::move(then)),
        settled_by_(now + kBeatsToSettle * node.replica().options().heartbeat_interval),
        learned_by_(now + time_max / 2),
        end_(now + time_max) {
    node_.BeginToStop();
  }

  // At the end of each turn. Returns when it needs the next.
  Instant OnTurn(Instant now) {
    if (!then_) return kNever;
    if (node_.failed() || node_.HasSavedForStop() || now >= end_) return End();
    // A node that has just started saves nothing before it has met its peers, or waited for them.
    if (node_.replica().IsSavingForStop())
      return std::min(end_, now + node_.replica().options().heartbeat_interval);
    const Instant limit = FollowsLeader() ? std::max(settled_by_, learned_by_) : settled_by_;
    if (!node_.replica().IsSettled() && now < limit) return std::min(limit, end_);
    node_.SaveForStop(now);
    return now;
  }

 private:
  // A leader waits no longer for followers that lag, nor any node for a leader.
  static constexpr int kBeatsToSettle = 3;

  // Then it will be told of each slot that was acknowledged with its vote, however slow they are.
  [[nodiscard]] bool FollowsLeader() const {
    return !node_.replica().IsLeading() && node_.replica().leader_hint().has_value();
  }

  Instant End() {
    if (!node_.failed() && !node_.HasSavedForStop())
      log_(
          Severity::kWarning,
          "the state was not saved within tuning.stop_time_max, so the next start replays the log");
    std::exchange(then_, nullptr)();
    return kNever;
  }

  Node& node_;
  const Log log_;
  std::function<void()> then_;
  const Instant settled_by_;
  const Instant learned_by_;
  const Instant end_;
};

}  // namespace paxos::service::detail
