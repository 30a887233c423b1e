#include "sim/tools/results.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <boost/json/value_to.hpp>
#include <filesystem>
#include <iterator>
#include <optional>
#include <system_error>

#include "sim/history/json_line.h"
#include "sim/tools/marks.h"
#include "sim/world/hash.h"

namespace paxos::sim {
namespace {

namespace json = boost::json;

std::int64_t MillisOf(Duration duration) { return duration.count() / 1'000'000; }

json::object HeadOf(const Workloads& workloads, const Recipe& recipe) {
  json::object head{{"world", HexText(WorldHash(workloads))},
                    {"workload", recipe.workload},
                    {"nodes", recipe.nodes},
                    {"without", ShortText(recipe.allowed.Others())}};
  if (recipe.noise) head["noise_ms"] = MillisOf(*recipe.noise);
  return head;
}

// But for the workload, which may be each seed's own.
bool IsSameRecipe(json::object a, json::object b) {
  for (const char* other : {"world", "workload"}) {
    a.erase(other);
    b.erase(other);
  }
  return a == b;
}

// What a seed ran in a run with this head.
std::string WorkloadIn(const Workloads& workloads, const json::object& head, std::uint64_t seed) {
  Recipe recipe;
  recipe.workload = json::value_to<std::string>(head.at("workload"));
  recipe.seed = seed;
  return workloads.NameOf(recipe);
}

// Without the figures of workloads.
json::object FieldsOf(const SeedResult& result, const json::array& new_marks) {
  return {{"seed", result.seed},
          {"workload", result.workload},
          {"hash", HexText(result.hash)},
          {"faults", result.faults},
          {"nodes", result.nodes},
          {"simulated_ms", MillisOf(result.simulated)},
          {"events", result.events},
          {"leader_changes", result.leader_changes},
          {"member_changes", result.member_changes},
          {"handovers", result.handovers},
          {"crashes", result.crashes},
          {"commands", result.commands},
          {"void_entries", result.void_entries},
          {"marks", result.marks.size()},
          {"new_marks", new_marks},
          {"tag", result.tag},
          {"what", result.what},
          {"at_ms", MillisOf(result.at)}};
}

json::object LineOf(const Workloads& workloads, const SeedResult& result,
                    const MarkSet& new_marks) {
  json::array names;
  for (std::size_t i = 0; i < workloads.marks().size(); ++i) {
    if (new_marks.Has(i)) names.emplace_back(workloads.marks()[i].name);
  }
  json::object line = FieldsOf(result, names);
  for (const WorkloadKind& kind : workloads.kinds()) {
    for (const Figure& figure : kind.figures) line.emplace(figure.name, 0);
  }
  const std::vector<Figure>& figures = workloads.Find(result.workload)->figures;
  for (std::size_t i = 0; i < figures.size(); ++i) line[figures[i].name] = result.figures.at(i);
  return line;
}

void AddLine(const Workloads& workloads, const json::object& line, std::uint64_t seed,
             EarlierResults& results) {
  results.seeds.insert(seed);
  if (!line.at("tag").as_string().empty()) ++results.failures;
  for (const json::value& name : line.at("new_marks").as_array()) {
    // A mark that is gone from the table is nobody's loss.
    if (const auto mark = FindMark(workloads.marks(), json::value_to<std::string>(name)))
      results.marks.Hit(*mark);
  }
}

// Counts what a run with the head `wanted` need not do again.
void AddLines(const Workloads& workloads, std::istream& in, const json::object& wanted,
              EarlierResults& results) {
  json::object head;  // of the run that the line belongs to
  for (std::string text; std::getline(in, text);) {
    if (in.eof()) return;  // no end of line: the writer was stopped here
    const json::object line = detail::ParseJsonLine(text).as_object();
    if (line.contains("world")) {
      head = line;
      continue;
    }
    if (!IsSameRecipe(head, wanted)) continue;
    const auto seed = line.at("seed").to_number<std::uint64_t>();
    if (WorkloadIn(workloads, head, seed) != WorkloadIn(workloads, wanted, seed)) continue;
    AddLine(workloads, line, seed, results);
    if (head.at("world") != wanted.at("world")) results.is_of_another_build = true;
  }
}

// What a run wrote that was stopped in the middle of a line.
void DropCutLine(const std::string& name) {
  std::ifstream file(name, std::ios::binary);
  const std::string text{std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
  const std::size_t whole = text.rfind('\n') + 1;  // 0 if there is no end of line
  std::error_code ignored;  // a file that cannot be cut cannot be written either: good() says so
  if (whole < text.size()) std::filesystem::resize_file(name, whole, ignored);
}

}  // namespace

Result<EarlierResults> LoadResults(const Workloads& workloads, const std::string& name,
                                   const Recipe& recipe) {
  EarlierResults results;
  std::ifstream file(name);
  if (!file) return results;
  try {
    AddLines(workloads, file, HeadOf(workloads, recipe), results);
  } catch (const std::exception& error) {
    return Status(ErrorCode::kDamaged, "read results " + name + ": " + error.what());
  }
  return results;
}

bool IsFieldOfResults(std::string_view name) {
  // A line with a "world" begins a run.
  return name == "world" || FieldsOf({}, {}).contains(name);
}

ResultsFile::ResultsFile(const Workloads& workloads, const std::string& name, const Recipe& recipe,
                         const MarkSet& known)
    : workloads_(workloads), known_(known) {
  DropCutLine(name);
  file_.open(name, std::ios::app);
  file_ << json::serialize(HeadOf(workloads, recipe)) << std::endl;
}

void ResultsFile::Add(const SeedResult& result) {
  file_ << json::serialize(LineOf(workloads_, result, result.marks.Without(known_))) << std::endl;
  known_.Add(result.marks);
}

std::uint64_t WorldHash(const Workloads& workloads) {
  Hash hash;
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    for (const WorkloadKind& kind : workloads.kinds()) {
      Recipe recipe;
      recipe.workload = kind.name;
      recipe.seed = seed;
      hash.Add(static_cast<std::uint64_t>(SwarmOf(recipe).noise.count()));
      recipe.noise = seconds{20};
      hash.Add(RunRecipe(workloads, recipe).hash);
    }
  }
  return hash.value();
}

}  // namespace paxos::sim
