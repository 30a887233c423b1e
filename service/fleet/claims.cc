#include "service/fleet/claims.h"

#include <memory>

#include "service/common/names.h"
#include "service/common/shortage.h"

namespace paxos::service::detail {
namespace {

constexpr Duration kBetweenRenewalsOfClaims = kClaimTime / 5;
constexpr Duration kBetweenLooksAtRelease = std::chrono::milliseconds{20};

}  // namespace

Result<FleetSurvey> Claims::SurveyUntil(const std::function<Status(const FleetSurvey&)>& accept) {
  bool has_taken = false;
  const Result<FleetSurvey> first =
      surveyor_.TakeUntil([&](const FleetSurvey& found) { return TakeAll(found, &has_taken); });
  if (!first) return first.error();
  return surveyor_.TakeUntil([&](const FleetSurvey& found) -> Status {
    has_taken = false;
    if (Status taken = TakeAll(found, &has_taken); !taken.ok()) return taken;
    return has_taken ? Status(ErrorCode::kUnavailable, "further hosts answer") : accept(found);
  });
}

// All commands go by the order of names, so two do not wait for each other.
Status Claims::TakeAll(const FleetSurvey& survey, bool* has_taken) {
  for (const HostInfo& host : survey.hosts) {
    if (!Lacks(host)) continue;
    if (Status taken = Take(host); !taken.ok()) return taken;
    *has_taken = true;
  }
  return Status::Ok();
}

bool Claims::Lacks(const HostInfo& host) const {
  return host.has_factory && KeepsRegister(host) && !renewers_.contains(ServerTextOf(host.self));
}

Status Claims::Take(const HostInfo& host) try {
  const std::shared_ptr<HostLink> link = surveyor_.QuickLinkTo(host);
  ClaimHost claim{token_, purpose_ == Purpose::kDraining};
  if (const auto taken = link->Ask({.body = claim}); !taken)
    return taken.error().Annotate("host " + host.self.name);
  claim.is_renewal = true;
  link->GiveUpIf([this] { return is_released_.load(); });
  // If a renewal fails, the host refuses the next order and says why.
  renewers_[ServerTextOf(host.self)] = paxos::detail::StartThread("q-claim", [this, link, claim] {
    for (Instant last = net::Now(); !is_released_;
         std::this_thread::sleep_for(kBetweenLooksAtRelease)) {
      if (net::Now() - last < kBetweenRenewalsOfClaims) continue;
      static_cast<void>(link->Ask({.body = claim}));
      last = net::Now();
    }
  });
  return Status::Ok();
} catch (const std::system_error& error) {
  return StatusOfShortage("claim the host", error);
}

void Claims::Release() {
  is_released_ = true;
  renewers_.clear();
}

}  // namespace paxos::service::detail
