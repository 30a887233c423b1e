#include "sim/exhaust/changes.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "sim/exhaust/rounds.h"
#include "sim/judges/fingerprint_table.h"

namespace paxos::sim {
namespace {

class ChangeSearcher {
 public:
  explicit ChangeSearcher(const ChangeOptions& options)
      : options_(options), rounds_(options, report_.seen) {}

  ChangeReport Run() {
    const ThrowingChecks throwing;
    try {
      report_.is_complete = Explore();
    } catch (const Violation& violation) {
      report_.violation = violation;
      Retell();
    }
    return std::move(report_);
  }

 private:
  // A state on the way from the first one, and how many of its moves were tried.
  struct Fork {
    RoundsState state{};
    std::vector<RoundsMove> moves{};
    std::size_t tried = 0;
  };

  // False: it was stopped.
  bool Explore() {
    Visit(rounds_.First());
    while (!path_.empty()) {
      Fork& fork = path_.back();
      if (fork.tried == fork.moves.size()) {
        path_.pop_back();
        continue;
      }
      const RoundsMove move = fork.moves[fork.tried++];
      RoundsState next = fork.state;
      if (fork.tried == fork.moves.size()) fork.state = {};  // so that no node is copied
      rounds_.Make(move, next);
      if (Visit(std::move(next)) && MustStop()) return false;
    }
    return true;
  }

  // Whether it is new.
  bool Visit(RoundsState state) {
    if (!visited_.Insert(rounds_.FingerprintOf(state))) return false;
    ExhaustProgress& reached = report_.reached;
    ++reached.states;
    reached.depth = std::max(reached.depth, static_cast<std::uint32_t>(path_.size()));
    std::vector<RoundsMove> moves = rounds_.MovesOf(state);
    path_.push_back({std::move(state), std::move(moves)});
    return true;
  }

  [[nodiscard]] bool MustStop() const {
    constexpr std::uint64_t kStatesBetweenLooks = 4096;
    if (report_.reached.states >= options_.states_max) return true;
    if (report_.reached.states % kStatesBetweenLooks != 0 || !options_.on_progress) return false;
    return options_.on_progress(report_.reached) == Search::kStops;
  }

  void Retell() {
    std::map<ChangeEvent, std::uint64_t> seen_again;
    Rounds again(options_, seen_again);
    RoundsState state = again.First();
    again.Tell(report_.trace);
    try {
      for (const Fork& fork : path_) again.Make(fork.moves[fork.tried - 1], state);
    } catch (const Violation& violation) {
      report_.trace += "# broken: " + violation.what + "\n";
    }
    report_.trace_steps = static_cast<std::uint32_t>(path_.size());
  }

  const ChangeOptions& options_;
  ChangeReport report_;
  Rounds rounds_;
  FingerprintTable<> visited_;
  std::vector<Fork> path_;
};

}  // namespace

std::string ShortText(ChangeStory story) {
  return story == ChangeStory::kReplace ? "n4 replaces n3" : "n4 is added and n3 is removed";
}

std::string ShortText(ChangeEvent event) {
  switch (event) {
    case ChangeEvent::kFinished:
      return "the change is finished";
    case ChangeEvent::kCampaignedAgain:
      return "a late promise makes a leader campaign again";
    case ChangeEvent::kHandedOver:
      return "a leader that leaves hands over";
    case ChangeEvent::kDismissed:
      return "a node learns that it is removed";
  }
  return "?";
}

ChangeReport ExhaustChange(const ChangeOptions& options) { return ChangeSearcher(options).Run(); }

}  // namespace paxos::sim
