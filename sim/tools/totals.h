// Adds up what seeds did, and keeps what medians need.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/tools/marks.h"
#include "sim/tools/run.h"

namespace paxos::sim {

class FuzzTotals {
 public:
  // `workloads` must outlive it.
  explicit FuzzTotals(const Workloads& workloads);
  void Add(const SeedResult& result);
  [[nodiscard]] std::uint64_t seeds() const { return simulated_.size(); }
  [[nodiscard]] std::uint64_t failures() const { return failures_; }
  [[nodiscard]] double simulated_seconds() const;
  [[nodiscard]] const MarkTotals& marks() const { return marks_; }
  // Marks hit by seeds that are not counted here.
  void AddKnown(const MarkSet& marks) { marks_.AddKnown(marks); }

  // What a run is worth depends on what happens in it: each median that is below its floor, and the
  // marks that nobody hit. Workloads that no seed ran do not count. Empty if all is well, or if the
  // seeds are too few to tell (below 1,500).
  [[nodiscard]] std::vector<std::string> Shortfalls() const;
  // Figure::if_none of each figure that the seeds of its workload have all left at 0.
  [[nodiscard]] std::vector<std::string> WhyNothingWasTested() const;

  // A table: each figure's total and its median per seed, a workload's own among the seeds that ran
  // it; then speed, per second of one core.
  [[nodiscard]] std::string Table(double core_seconds) const;

 private:
  using Column = std::vector<std::uint64_t>;

  // How many these seeds could have hit and did not, whatever earlier ones hit.
  [[nodiscard]] std::size_t MissingMarks() const;

  const Workloads& workloads_;
  std::uint64_t failures_ = 0;
  MarkTotals marks_;
  Column simulated_;  // in milliseconds
  Column events_;
  Column leader_changes_;
  Column member_changes_;
  Column handovers_;
  Column crashes_;
  Column commands_;
  Column void_entries_;
  std::vector<std::uint64_t> seeds_of_kinds_;  // that ran each kind of workload, in their order
  // Of these seeds: a column per figure.
  std::vector<std::vector<Column>> of_kinds_;
};

}  // namespace paxos::sim
