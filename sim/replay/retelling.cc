#include "sim/replay/retelling.h"

#include <algorithm>
#include <set>
#include <utility>

#include "sim/exhaust/trace.h"
#include "sim/replay/delta_debugging.h"
#include "sim/replay/reenactment.h"

namespace paxos::sim {
namespace {

using Happenings = std::vector<Happening>;

ExhaustBounds BoundsOf(const RetellingOptions& options) {
  ExhaustBounds bounds;
  bounds.nodes = options.nodes;
  bounds.ballots = options.nodes;  // everybody may campaign
  bounds.slots = UINT32_MAX;
  bounds.window = options.alpha;
  bounds.traffic = ExhaustTraffic::kAll;
  return bounds;
}

// ---- parts of a story -----------------------------------------------------------------------

// The last slot that is spoken of.
std::size_t SlotsOf(const Happenings& happenings) {
  Slot last;
  for (const Happening& each : happenings) last = std::max(last, each.topic.slot);
  return last.value();
}

// Everything said of slots from+1 to from+count is gone, and those above have moved down.
Happenings WithoutSlots(Happenings happenings, std::size_t from, std::size_t count) {
  std::erase_if(happenings, [&](const Happening& each) {
    return each.topic.slot.value() > from && each.topic.slot.value() <= from + count;
  });
  for (Happening& each : happenings)
    if (each.topic.slot.value() > from) each.topic.slot = Slot{each.topic.slot.value() - count};
  return happenings;
}

// Ascending.
std::vector<Ballot> BallotsOf(const Happenings& happenings) {
  std::set<Ballot> ballots;
  for (const Happening& each : happenings) ballots.insert(each.topic.ballot);
  ballots.erase(Ballot{});
  return {ballots.begin(), ballots.end()};
}

Happenings WithoutBallots(Happenings happenings, std::size_t from, std::size_t count) {
  const std::vector<Ballot> ballots = BallotsOf(happenings);
  std::erase_if(happenings, [&](const Happening& each) {
    return each.topic.ballot >= ballots[from] && each.topic.ballot <= ballots[from + count - 1];
  });
  return happenings;
}

Happenings Without(Happenings happenings, std::size_t from, std::size_t count) {
  const auto begin = happenings.begin() + static_cast<std::ptrdiff_t>(from);
  happenings.erase(begin, begin + static_cast<std::ptrdiff_t>(count));
  return happenings;
}

// ---- the search -----------------------------------------------------------------------------

class Reteller {
 public:
  Reteller(Happenings happenings, const RetellingOptions& options)
      : bounds_(BoundsOf(options)),
        nodes_(bounds_, options.doctored),
        is_late_(options.is_late),
        story_(std::move(happenings)) {}

  std::optional<Retelling> Run() {
    const ThrowingChecks throwing;
    if (!Try(story_, Ending::kNone) && !TryEndings()) return std::nullopt;
    std::size_t before = 0;
    do {
      before = story_.size();
      ReduceBy(SlotsOf, WithoutSlots);
      ReduceBy([](const Happenings& all) { return BallotsOf(all).size(); }, WithoutBallots);
      ReduceBy([](const Happenings& all) { return all.size(); }, Without);
    } while (story_.size() < before && !is_late_());
    return Retelling{TraceText(bounds_, nodes_, path_), path_.size(), violation_};
  }

 private:
  enum class Ending : std::uint8_t { kNone, kSettles, kDrawn };

  // What the run's judges saw at once may take some steps more to be seen here: from the end of the
  // run, without the first slots of a long log, from some moment of it, or from the start.
  bool TryEndings() {
    if (Try(story_, Ending::kSettles)) return true;
    const std::size_t slots = SlotsOf(story_);
    for (std::size_t left = slots / 2; left > 0 && !is_late_(); left /= 2)
      if (Try(WithoutSlots(story_, 0, slots - left), Ending::kSettles)) return true;
    Random random(1);
    for (int trial = 0; !is_late_(); ++trial) {
      Happenings part = story_;
      part.resize(trial % 2 == 0 ? 0 : random.Below(part.size() + 1));
      if (Try(part, trial % 4 == 1 ? Ending::kSettles : Ending::kDrawn, &random)) return true;
    }
    return false;
  }

  // Keeps what could be taken, if a rule breaks.
  bool Try(const Happenings& story, Ending ending, Random* random = nullptr) {
    Reenactment again(bounds_, nodes_);
    for (const Happening& each : story) again.Take(each);
    if (ending == Ending::kSettles) again.Settle();
    if (ending == Ending::kDrawn) again.Wander(*random);
    return KeepIfBroken(again);
  }

  // True if a rule breaks in fewer steps: what was left out may have been put back to catch up.
  bool TryShorter(const Happenings& story) {
    Reenactment again(bounds_, nodes_);
    for (const Happening& each : story) again.Take(each);
    return again.taken().size() < story_.size() && KeepIfBroken(again);
  }

  bool KeepIfBroken(Reenactment& again) {
    again.Conclude();
    if (!again.violation()) return false;
    story_ = again.taken();
    path_ = again.path();
    violation_ = *again.violation();
    return true;
  }

  template <class Size, class Reduced>
  void ReduceBy(const Size& size, const Reduced& without) {
    Reduce({[&] { return size(story_); },
            [&](std::size_t from, std::size_t count) {
              return TryShorter(without(story_, from, count));
            },
            is_late_});
  }

  const ExhaustBounds bounds_;
  ExhaustNodes nodes_;
  const std::function<bool()> is_late_;
  Happenings story_;
  std::vector<ExhaustStep> path_;
  Violation violation_;
};

}  // namespace

std::optional<Retelling> Retell(const Happenings& happenings, const RetellingOptions& options) {
  // The nodes that do it again are the founders, and their members do not change.
  const auto is_of_a_joiner = [&](const Happening& each) {
    return each.node.value() > options.nodes;
  };
  if (std::ranges::any_of(happenings, is_of_a_joiner)) return std::nullopt;
  return Reteller(happenings, options).Run();
}

}  // namespace paxos::sim
