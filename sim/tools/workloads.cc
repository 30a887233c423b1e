#include "sim/tools/workloads.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "paxos/check.h"
#include "sim/judges/paxos_marks_table.h"
#include "sim/tools/results.h"
#include "sim/world/chance.h"

namespace paxos::sim {
namespace {

// Kinds, figures and marks are found by their names.
template <class Named>
void CheckNamesDiffer(const std::vector<Named>& all) {
  std::set<std::string_view> names;
  for (const Named& each : all) PAXOS_CHECK("NAMES", names.insert(each.name).second, each.name);
}

}  // namespace

Workloads::Workloads(std::string program, std::vector<WorkloadKind> kinds)
    : program_(std::move(program)), kinds_(std::move(kinds)) {
  CheckNamesDiffer(kinds_);
  if (kinds_.empty() || !HaveOwnWorld()) marks_ = PaxosMarkTable();
  for (const WorkloadKind& kind : kinds_) {
    PAXOS_CHECK("WORKLOAD", (kind.run != nullptr) == HaveOwnWorld(), kind.name);
    CheckNamesDiffer(kind.figures);
    for (const Figure& figure : kind.figures)
      PAXOS_CHECK("NAMES", !IsFieldOfResults(figure.name), figure.name);
    if (MarksBefore(kind) == marks_.size())
      marks_.insert(marks_.end(), kind.marks.begin(), kind.marks.end());
  }
  CheckNamesDiffer(marks_);
}

std::string Workloads::preset() const {
  const bool seeds_draw = std::any_of(kinds_.begin(), kinds_.end(),
                                      [](const WorkloadKind& kind) { return kind.percent > 0; });
  return seeds_draw ? kBothWorkloads : kinds_.front().name;
}

std::string Workloads::NameOf(const Recipe& recipe) const {
  if (recipe.workload != kBothWorkloads) return recipe.workload;
  std::uint64_t draw = Chance(recipe.seed).Of(Subject::kShare).Below(100);
  for (const WorkloadKind& kind : kinds_) {
    if (draw < kind.percent) return kind.name;
    draw -= kind.percent;
  }
  return kinds_.front().name;
}

const WorkloadKind* Workloads::Find(const std::string& name) const {
  const auto found = std::find_if(kinds_.begin(), kinds_.end(),
                                  [&](const WorkloadKind& kind) { return kind.name == name; });
  return found == kinds_.end() ? nullptr : &*found;
}

Recipe Workloads::RecipeFor(Recipe recipe, std::uint64_t seed) const {
  recipe.seed = seed;
  recipe.workload = NameOf(recipe);
  return recipe;
}

std::size_t Workloads::MarksBefore(const WorkloadKind& kind) const {
  const std::size_t of_consensus = HaveOwnWorld() ? 0 : PaxosMarkTable().size();
  const auto own = marks_.begin() + static_cast<std::ptrdiff_t>(of_consensus);
  const auto first = std::search(own, marks_.end(), kind.marks.begin(), kind.marks.end(),
                                 [](const Mark& a, const Mark& b) { return a.name == b.name; });
  return static_cast<std::size_t>(first - marks_.begin());
}

}  // namespace paxos::sim
