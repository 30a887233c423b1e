// Tells the program when its server begins to lead, and when it stops: ServiceOptions::on_lead and
// on_lead_lost. All calls come from the server's loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "paxos/session/founding.h"
#include "paxos/session/server.h"
#include "quorate/options.h"
#include "service/common/epoch.h"

namespace paxos::service::detail {

class LeadReporter {
 public:
  // `calls` must outlive it.
  LeadReporter(const SessionServer& calls, const ServiceOptions& options)
      : calls_(calls), on_lead_(options.on_lead), on_lost_(options.on_lead_lost) {}

  // ---- also during a slice
  void ReportLoss() {
    if (std::exchange(ballot_, std::nullopt) && on_lost_) on_lost_();
  }
  void ReportIfLost() {
    if (!calls_.IsLeading() || ballot_ != replica().proposer().ballot()) ReportLoss();
  }

  // ---- only between slices
  void WithdrawFence() {
    ReportLoss();
    if (std::exchange(has_fence_, false) && on_lead_) on_lead_(std::nullopt);
  }
  // After ReportIfLost. The fence is the chosen prefix, which has an entry of this leader. Each
  // later leader finds all of that chosen, and adds an entry of its own. Rounds would not do, since
  // two leaders may share one.
  void ReportFence() {
    if (ballot_) return;
    WithdrawFence();
    if (!calls_.IsEstablished()) return;
    const paxos::detail::Numbering numbering = calls_.sessions().terms().numbering();
    if (paxos::detail::AwaitsNumbering(replica(), numbering)) return;
    ballot_ = replica().proposer().ballot();
    has_fence_ = true;
    const std::uint64_t epoch = EpochOf(replica().options().membership.voters());
    const std::uint64_t first = std::max(FirstOfEpoch(epoch), numbering.first);
    if (on_lead_) on_lead_(first + replica().learner().prefix().value());
  }

 private:
  [[nodiscard]] const Replica& replica() const { return calls_.node().replica(); }

  const SessionServer& calls_;
  const decltype(ServiceOptions::on_lead) on_lead_;
  const decltype(ServiceOptions::on_lead_lost) on_lost_;
  std::optional<Ballot> ballot_;  // of the program's fence, until its loss is reported
  bool has_fence_ = false;        // as far as `on_lead` has told
};

}  // namespace paxos::service::detail
