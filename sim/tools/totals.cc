#include "sim/tools/totals.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "sim/judges/paxos_marks_table.h"

namespace paxos::sim {
namespace {

std::uint64_t WholeMillisOf(Duration duration) {
  return static_cast<std::uint64_t>(duration.count() / 1'000'000);
}

std::uint64_t Sum(const std::vector<std::uint64_t>& column) {
  return std::accumulate(column.begin(), column.end(), std::uint64_t{0});
}

std::uint64_t Median(std::vector<std::uint64_t> column) {
  if (column.empty()) return 0;
  const auto middle = column.begin() + static_cast<std::ptrdiff_t>(column.size() / 2);
  std::nth_element(column.begin(), middle, column.end());
  return *middle;
}

std::string Row(const std::string& name, const std::vector<std::uint64_t>& column) {
  return fmt::format("  {:<20}{:>14}{:>12}\n", name, Sum(column), Median(column));
}

std::string RowOfSeconds(const char* name, const std::vector<std::uint64_t>& millis) {
  return fmt::format("  {:<20}{:>14}{:>12.1f}\n", name, Sum(millis) / 1000,
                     static_cast<double>(Median(millis)) / 1000);
}

}  // namespace

FuzzTotals::FuzzTotals(const Workloads& workloads)
    : workloads_(workloads), marks_(workloads.marks()), seeds_of_kinds_(workloads.kinds().size()) {
  for (const WorkloadKind& kind : workloads.kinds()) of_kinds_.emplace_back(kind.figures.size());
}

void FuzzTotals::Add(const SeedResult& result) {
  if (!result.tag.empty()) ++failures_;
  marks_.Add(result);
  simulated_.push_back(WholeMillisOf(result.simulated));
  events_.push_back(result.events);
  leader_changes_.push_back(result.leader_changes);
  member_changes_.push_back(result.member_changes);
  handovers_.push_back(result.handovers);
  crashes_.push_back(result.crashes);
  commands_.push_back(result.commands);
  void_entries_.push_back(result.void_entries);
  for (std::size_t kind = 0; kind < of_kinds_.size(); ++kind) {
    if (workloads_.kinds()[kind].name != result.workload) continue;
    ++seeds_of_kinds_[kind];
    for (std::size_t i = 0; i < of_kinds_[kind].size(); ++i)
      of_kinds_[kind][i].push_back(result.figures.at(i));
  }
}

double FuzzTotals::simulated_seconds() const { return static_cast<double>(Sum(simulated_)) / 1000; }

std::size_t FuzzTotals::MissingMarks() const {
  MarkSet wanted;
  const bool has_changes = Sum(member_changes_) > 0;
  const bool has_leases = marks_.seeds(static_cast<std::size_t>(PaxosMark::kReadByLease)) +
                              marks_.seeds(static_cast<std::size_t>(PaxosMark::kPromiseHeldBack)) >
                          0;
  for (std::size_t place = 0; place < PaxosMarkTable().size(); ++place) {
    const auto mark = static_cast<PaxosMark>(place);
    const bool is_too_rare =  // for 1,500 mixed seeds
        mark == PaxosMark::kCandidateBelowLog || mark == PaxosMark::kReplicaInDoubt;
    if (mark >= PaxosMark::kReadByLease && !has_leases) continue;
    if (mark < PaxosMark::kLearnerRemoved || (has_changes && !is_too_rare)) wanted.Hit(place);
  }
  for (std::size_t kind = 0; kind < of_kinds_.size(); ++kind) {
    if (seeds_of_kinds_[kind] == 0) continue;
    const WorkloadKind& ran = workloads_.kinds()[kind];
    for (std::size_t i = 0; i < ran.marks.size(); ++i)
      if (!ran.marks_of_others.Has(i)) wanted.Hit(workloads_.MarksBefore(ran) + i);
  }
  std::size_t missing = 0;
  for (std::size_t mark = 0; mark < marks_.size(); ++mark)
    missing += wanted.Has(mark) && marks_.seeds(mark) == 0 ? 1U : 0U;
  return missing;
}

std::vector<std::string> FuzzTotals::Shortfalls() const {
  constexpr std::size_t kSeedsToTell = 1'500;
  struct Floor {
    std::string of;
    std::uint64_t median;
    std::uint64_t least;
  };
  std::vector<Floor> floors = {{"simulated seconds", Median(simulated_) / 1000, 120},
                               {"leader changes", Median(leader_changes_), 2},
                               {"crashes", Median(crashes_), 3}};
  for (std::size_t kind = 0; kind < of_kinds_.size(); ++kind) {
    if (seeds_of_kinds_[kind] == 0) continue;
    const std::vector<Figure>& figures = workloads_.kinds()[kind].figures;
    for (std::size_t i = 0; i < figures.size(); ++i)
      floors.push_back({figures[i].title, Median(of_kinds_[kind][i]), figures[i].median_min});
  }
  std::vector<std::string> shortfalls;
  if (seeds() < kSeedsToTell) return shortfalls;
  for (const Floor& floor : floors)
    if (floor.median < floor.least)
      shortfalls.push_back(
          fmt::format("{} {} at the median, wanted {}", floor.median, floor.of, floor.least));
  const std::size_t missing = MissingMarks();
  if (missing > 0) shortfalls.push_back(fmt::format("{} marks were never hit", missing));
  return shortfalls;
}

std::vector<std::string> FuzzTotals::WhyNothingWasTested() const {
  std::vector<std::string> reasons;
  for (std::size_t kind = 0; kind < of_kinds_.size(); ++kind) {
    if (seeds_of_kinds_[kind] == 0) continue;
    const std::vector<Figure>& figures = workloads_.kinds()[kind].figures;
    for (std::size_t i = 0; i < figures.size(); ++i) {
      if (!figures[i].if_none.empty() && Sum(of_kinds_[kind][i]) == 0)
        reasons.push_back(figures[i].if_none);
    }
  }
  return reasons;
}

std::string FuzzTotals::Table(double core_seconds) const {
  std::string text = fmt::format("  {:<20}{:>14}{:>12}\n", "", "total", "median");
  text += RowOfSeconds("simulated seconds", simulated_);
  text += Row("events", events_);
  text += Row("leader changes", leader_changes_);
  if (Sum(member_changes_) > 0) text += Row("changes of members", member_changes_);
  if (Sum(handovers_) > 0) text += Row("handovers", handovers_);
  text += Row("crashes", crashes_);
  text += Row("commands", commands_);
  if (!workloads_.HaveOwnWorld()) text += Row("void entries", void_entries_);
  for (std::size_t kind = 0; kind < of_kinds_.size(); ++kind) {
    const std::vector<Figure>& figures = workloads_.kinds()[kind].figures;
    if (figures.empty() || of_kinds_[kind][0].empty()) continue;
    text += fmt::format("of {} seeds that ran {}\n", of_kinds_[kind][0].size(),
                        workloads_.kinds()[kind].name);
    for (std::size_t i = 0; i < figures.size(); ++i)
      text += Row(figures[i].title, of_kinds_[kind][i]);
  }
  text += fmt::format(
      "{} seeds, {} violations; per core-second: {:.0f} simulated seconds, {:.0f} events\n",
      seeds(), failures_, simulated_seconds() / core_seconds,
      static_cast<double>(Sum(events_)) / core_seconds);
  return text;
}

}  // namespace paxos::sim
