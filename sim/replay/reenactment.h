// What happened in a run, done again to the real nodes of the exhaustive search (exhaust/stage.h),
// and judged by its judges. Other messages have other ballots and batches here, so each happening
// is looked for by its topic; what cannot be taken is passed over.
#pragma once

#include <array>
#include <optional>
#include <vector>

#include "paxos/base/random.h"
#include "sim/exhaust/nodes.h"
#include "sim/replay/chronicle.h"

namespace paxos::sim {

class Reenactment {
 public:
  // A cluster that has just started. `nodes` must outlive it; its bounds are these.
  Reenactment(const ExhaustBounds& bounds, ExhaustNodes& nodes);

  void Take(const Happening& happening);
  // Disks sync what somebody waits for, and what was sent last arrives, some times over.
  void Settle();
  // Goes on with steps drawn at random.
  void Wander(Random& random);
  // The last word of the judges.
  void Conclude();

  // What broke; nothing is taken any more.
  [[nodiscard]] const std::optional<Violation>& violation() const { return violation_; }
  // What was taken, and the steps that it took.
  [[nodiscard]] const std::vector<Happening>& taken() const { return taken_; }
  [[nodiscard]] const std::vector<ExhaustStep>& path() const { return path_; }

 private:
  using Sizes = std::array<std::size_t, 4>;

  void TakeIfPossible(const Happening& happening);
  void CatchUp(NodeId node);
  [[nodiscard]] std::size_t BatchesUpTo(const Happening& sync) const;
  [[nodiscard]] std::optional<MessageId> Find(const Happening& delivery) const;
  [[nodiscard]] std::optional<Happening> Draw(Random& random) const;
  [[nodiscard]] std::optional<Happening> DrawDelivery(Random& random, NodeId node) const;
  void Do(const ExhaustStep& step);
  void Judge();
  static Sizes SizesOf(const Past& past);
  [[nodiscard]] const Process& At(NodeId node) const { return cluster_[node.value() - 1]; }

  ExhaustNodes& nodes_;
  std::vector<Process> cluster_;
  std::vector<Happening> taken_;
  std::vector<ExhaustStep> path_;
  bool must_judge_ = false;  // something has changed that concerns all nodes
  std::optional<Violation> violation_;
};

}  // namespace paxos::sim
