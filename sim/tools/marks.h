// Coverage marks over many seeds: how many hit each, who did first; and the corpus of seeds that
// hit the rare ones.
#pragma once

#include <cstdint>
#include <iosfwd>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "quorate/result.h"
#include "sim/judges/marks.h"
#include "sim/tools/run.h"

namespace paxos::sim {

// What follows knows the marks by their places in a table, Workloads::marks(), which must outlive
// it.
using MarkTable = std::vector<Mark>;

std::optional<std::size_t> FindMark(const MarkTable& table, std::string_view name);

class MarkTotals {
 public:
  explicit MarkTotals(const MarkTable& table) : table_(table), totals_(table.size()) {}
  void Add(const SeedResult& result);
  // Hit before, by seeds that are not counted here.
  void AddKnown(const MarkSet& marks) { known_.Add(marks); }

  // How many there are, and which were hit.
  [[nodiscard]] std::size_t size() const { return totals_.size(); }
  [[nodiscard]] MarkSet hit() const;
  [[nodiscard]] std::uint64_t seeds(std::size_t mark) const { return totals_[mark].seeds; }
  // Few lines: how many were hit, the rarest, and those that were not.
  [[nodiscard]] std::string Summary() const;
  // A line per mark: how many seeds hit it, the first of them, what it means.
  [[nodiscard]] std::string Table() const;

 private:
  struct Total {
    std::uint64_t seeds = 0;
    std::uint64_t first = 0;  // the lowest seed
  };
  const MarkTable& table_;
  std::vector<Total> totals_;  // as the table
  MarkSet known_;
};

// ---- the corpus -----------------------------------------------------------------------------

// Lines of text; '#' begins a comment.
//
//   world 5f0c2a91d3e4b6f7        the build that chose the seeds (see WorldHash)
//   seed 812 void-commands fenced
//
// In another world a seed is another run: it does no harm there, and the corpus is refreshed by
// `paxsim marks --seeds 20000 --corpus FILE`.
struct Corpus {
  struct Seed {
    std::uint64_t seed = 0;
    std::vector<std::string> marks{};
    friend bool operator==(const Seed&, const Seed&) = default;
  };
  std::string world{};
  std::vector<Seed> seeds{};
  friend bool operator==(const Corpus&, const Corpus&) = default;
};

Result<Corpus> LoadCorpus(std::istream& in);
Result<Corpus> LoadCorpus(const std::string& file);
// `program`: whose corpus it is, as Workloads::program().
std::string CorpusText(const Corpus& corpus, const std::string& program);

// The marks of the corpus that these results do not have, as names.
std::vector<std::string> MissingMarks(const MarkTable& table, const Corpus& corpus,
                                      const MarkSet& hit);

// Picks seeds that together hit every mark that at most one in `rare` of the seeds hits: whoever
// hits most of those that are left comes first.
class CorpusPicker {
 public:
  explicit CorpusPicker(const MarkTable& table) : table_(table) {}
  void Add(const SeedResult& result) { results_.push_back({result.seed, result.marks}); }
  [[nodiscard]] Corpus Pick(std::uint64_t rare) const;

 private:
  struct Seen {
    std::uint64_t seed = 0;
    MarkSet marks{};
  };
  const MarkTable& table_;
  std::vector<Seen> results_;
};

}  // namespace paxos::sim
