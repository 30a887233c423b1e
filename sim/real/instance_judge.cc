#include "sim/real/instance_judge.h"

#include <fmt/format.h>

#include "sim/real/os/memory.h"

namespace paxos::sim::real {

void FenceJudge::OnGiven(std::size_t instance, const std::string& what, std::uint64_t number) {
  const os::InKernel in_kernel;
  for (const auto& [earlier, highest] : highest_) {
    if (earlier < instance && number <= highest)
      world_.Fail("FENCE", fmt::format("{} {} of instance {} is not above {} of instance {}", what,
                                       number, instance, highest, earlier));
  }
  highest_[instance] = std::max(highest_[instance], number);
}

void ClientJudge::OnServed() {
  const std::optional<std::size_t> before = std::exchange(used_, world_.instance());
  if (!before || before == used_) return;
  const Disaster& origin = *world_.origin();
  const bool was_told = std::exchange(was_told_, false);
  if (was_told && (origin.remedy != Disaster::Remedy::kAnew || origin.keeps_survivor))
    return world_.Hit(RealMark::kClientWentOn);
  world_.Fail("OUTLIVED",
              fmt::format("a client that has used instance {} is served by instance {}, {} an "
                          "error has told it of another cluster",
                          *before, *used_, was_told ? "although" : "before"));
}

void ClientJudge::OnToldOfAnother(const Status& error) {
  was_told_ = true;
  world_.Hit(RealMark::kClientTold);
  if (made_in_ == world_.instance() && fleet_losses_ == world_.fleet_losses &&
      !is_made_in_disaster_)
    world_.Fail("OUTLIVED", "a client that knows only one instance is told: " + error.message());
}

}  // namespace paxos::sim::real
