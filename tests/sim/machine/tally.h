// A small sound machine, and what the simulator says about a machine.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "sim/machine/workload.h"
#include "sim/tools/run.h"

namespace paxos::sim::machine_testing {

inline bool Has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

// Counts how often each call was made.
struct Tally : ServiceMachine {
  CallOutcome Apply(const CallContext& /*context*/, std::string_view call) override {
    return {std::to_string(++counts[std::string(call)])};
  }
  [[nodiscard]] std::string Answer(std::string_view call) const override {
    const auto found = counts.find(std::string(call));
    return found == counts.end() ? "0" : std::to_string(found->second);
  }
  [[nodiscard]] std::string Snapshot() const override { return Encode(counts); }
  Status Restore(std::string_view snapshot) override {
    counts = *Decode<std::map<std::string, std::uint64_t>>(snapshot);
    return Status::Ok();
  }
  std::map<std::string, std::uint64_t> counts;
};

inline std::string DrawDigit(Random& random) { return std::to_string(random.Below(3)); }

template <class Machine>
MachineTest<Machine> TestOf() {
  return {.draw_call = DrawDigit, .draw_question = DrawDigit};
}

inline Recipe ShortRun(std::uint64_t seed) {
  Recipe recipe{.workload = "machine", .seed = seed};
  recipe.noise = seconds{15};
  return recipe;
}

// Of the first seed that fails; empty if none of three does.
template <class Machine>
std::string FailureOf(const MachineTest<Machine>& test = TestOf<Machine>()) {
  const Workloads workloads("tally", {MachineKind(WithoutClass(test))});
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    const SeedResult result = RunRecipe(workloads, ShortRun(seed));
    if (!result.tag.empty()) return FailureText(workloads, ShortRun(seed), result);
  }
  return "";
}

inline testing::AssertionResult Says(const std::string& text,
                                     std::initializer_list<const char*> parts) {
  for (const char* part : parts) {
    if (!Has(text, part))
      return testing::AssertionFailure() << "no \"" << part << "\" in\n" << text;
  }
  return testing::AssertionSuccess();
}

}  // namespace paxos::sim::machine_testing
