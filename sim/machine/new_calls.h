// U3, for a test with two versions: once the log has the level and the shapes of the new version,
// the cluster refuses no call that this version can read.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "paxos/session/terms.h"
#include "sim/machine/machine.h"

namespace paxos::sim::detail {

// Whether a rollout from `former` may begin: see rollout.h.
inline bool HasShapes(const paxos::detail::Terms& terms, const ServiceMachine& former) {
  return terms.agreement && (!terms.shapes().empty() || former.Shapes().empty());
}

class NewCalls {
 public:
  enum class Fate : std::uint8_t { kIsNotNew, kRefused, kServed, kRefusedTooLong };

  // The machines of `test` are ready for use.
  explicit NewCalls(const MachineTest<>& test)
      : former_(test.former.make()),
        newer_(test.make()),
        shapes_(newer_->Shapes()),
        level_(std::max(test.level, newer_->UnderstoodLevel())) {}

  [[nodiscard]] const ServiceMachine& former() const { return *former_; }
  [[nodiscard]] bool AreDue(const Levels& levels, std::string_view agreed_shapes) const {
    return levels.machine >= level_ && agreed_shapes == shapes_;
  }
  [[nodiscard]] Fate FateOf(std::string_view call, const CallOutcome& outcome, const Levels& levels,
                            std::string_view agreed_shapes) const {
    if (!newer_->CanRead(level_, call).value_or(false)) return Fate::kIsNotNew;
    if (outcome.reply && newer_->MeansUnreadable(*outcome.reply))
      return AreDue(levels, agreed_shapes) ? Fate::kRefusedTooLong : Fate::kRefused;
    return former_->CanRead(level_, call).value_or(true) ? Fate::kIsNotNew : Fate::kServed;
  }

 private:
  // Neither is given any command.
  const std::unique_ptr<ServiceMachine> former_;
  const std::unique_ptr<ServiceMachine> newer_;
  const std::string shapes_;
  const std::uint32_t level_;
};

}  // namespace paxos::sim::detail
