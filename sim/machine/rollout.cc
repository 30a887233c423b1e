#include "sim/machine/rollout.h"

#include <algorithm>
#include <chrono>
#include <numeric>
#include <utility>

namespace paxos::sim::detail {
namespace {

class RolloutDraws {
 public:
  RolloutDraws(const Chance& chance, std::size_t servers, Duration noise)
      : random_(chance.Of(Subject::kProgram, 0, 1)),
        servers_(servers),
        pause_max_(std::max<Duration>(noise / 8, 2 * kMoment)) {}

  Rollout Draw() {
    const bool holds_level = random_.Chance(1, 3);
    at_ += DurationBetween(random_, {}, 2 * pause_max_);
    for (std::uint64_t trials = random_.Below(3); trials > 0; --trials) {
      const bool may_try_all = holds_level || servers_ == 1 || random_.Chance(1, 4);
      const std::size_t most = may_try_all ? servers_ : servers_ - 1;
      const std::vector<std::size_t> some = Some(random_.Between(1, most));
      Change(some, ProgramVersion::kNew);
      at_ += DurationBetween(random_, {}, pause_max_);
      Change(some, ProgramVersion::kFormer);
      at_ += DurationBetween(random_, {}, pause_max_ / 2);
    }
    Change(Some(servers_), ProgramVersion::kNew);
    std::optional<Duration> holds_level_for;
    if (holds_level) holds_level_for = at_ + DurationBetween(random_, {}, 2 * pause_max_);
    if (random_.Chance(1, 2)) return {std::move(changes_), holds_level_for};
    // It races with the leader, which has just heard that all members run the new version.
    const std::vector<std::size_t> late = Some(1);
    at_ += LogUniform(random_, kMoment, pause_max_);
    Change(late, ProgramVersion::kFormer);
    at_ += DurationBetween(random_, {}, pause_max_);
    Change(late, ProgramVersion::kNew);
    return {std::move(changes_), holds_level_for};
  }

 private:
  static constexpr Duration kMoment = std::chrono::milliseconds{20};

  std::vector<std::size_t> Some(std::size_t count) {
    std::vector<std::size_t> all(servers_);
    std::iota(all.begin(), all.end(), std::size_t{0});
    for (std::size_t i = all.size(); i > 1; --i) std::swap(all[i - 1], all[random_.Below(i)]);
    all.resize(count);
    return all;
  }

  // Ends when the last of them starts again.
  void Change(const std::vector<std::size_t>& servers, ProgramVersion to) {
    const bool is_rolling = random_.Chance(2, 3);
    const std::uint64_t clean_stops_in_two = random_.Below(3);
    Duration end = at_;
    for (const std::size_t server : servers) {
      if (is_rolling) at_ = end + DurationBetween(random_, {}, pause_max_ / 2);
      const Duration down_for = LogUniform(random_, kMoment, 100 * kMoment);
      changes_.push_back({at_, server, to, random_.Chance(clean_stops_in_two, 2), down_for});
      end = std::max(end, at_ + down_for);
    }
    at_ = end;
  }

  Random random_;
  const std::size_t servers_;
  const Duration pause_max_;
  Duration at_{};
  std::vector<VersionChange> changes_;
};

}  // namespace

Rollout DrawRollout(const Chance& chance, std::size_t servers, Duration noise) {
  return RolloutDraws(chance, servers, noise).Draw();
}

}  // namespace paxos::sim::detail
