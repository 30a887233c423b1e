#include "service/tools/newest_state.h"

#include <algorithm>
#include <tuple>

namespace paxos::service::detail {
namespace {

using Candidates = std::vector<const StateCandidate*>;

bool IsSound(const StateCandidate& each) { return each.trouble.ok() && each.facts.fault.empty(); }

// Empty if its state is whole and sound.
std::string DefectOf(const StateCandidate& each) {
  if (!each.trouble.ok()) return "it cannot be read (" + each.trouble.message() + ")";
  return each.facts.fault.empty() ? each.facts.loss : each.facts.fault;
}

bool Descends(const StateFacts& heir, const StateFacts& from) {
  if (!heir.ancestor || from.end == Slot{}) return false;
  return heir.ancestor->backup == from.checksum ||
         (from.instance != InstanceId{} && heir.ancestor->instance == from.instance);
}

// A restore from the wrong backup, which was noticed before it served.
bool IsBehindItsAncestor(const StateFacts& heir, const StateFacts& from) {
  return heir.ancestor && Descends(heir, from) && heir.ballot == Ballot{} &&
         heir.ancestor->last_index < from.last_index;
}

// Step 2. Empty if no other state displaces it.
std::string WhyDisplaced(const StateCandidate& one, const std::vector<StateCandidate>& all) {
  for (const StateCandidate& other : all) {
    if (&other == &one || !IsSound(other)) continue;
    if (IsBehindItsAncestor(one.facts, other.facts))
      return "it has never run, and its backup is older than " + other.name;
    if (Descends(other.facts, one.facts) && !IsBehindItsAncestor(other.facts, one.facts))
      return "a restore has replaced its cluster by that of " + other.name;
  }
  return "";
}

template <class Id>
bool AreBothKnown(Id one, Id other) {
  return one != Id{} && other != Id{};
}

bool AreOfOtherClusters(const StateFacts& one, const StateFacts& other) {
  const auto differ = [&](auto field) {
    return AreBothKnown(one.*field, other.*field) && one.*field != other.*field;
  };
  return differ(&StateFacts::cluster) || differ(&StateFacts::genesis) ||
         differ(&StateFacts::instance);
}

// Backups of release 0.6 and earlier do not say whose they are.
bool CanTellCluster(const StateFacts& one, const StateFacts& other) {
  return AreBothKnown(one.instance, other.instance) || AreBothKnown(one.cluster, other.cluster);
}

Status CheckAreOfOneCluster(const Candidates& all, const ChoiceOptions& options) {
  for (const StateCandidate* one : all) {
    for (const StateCandidate* other : all) {
      if (!AreOfOtherClusters(one->facts, other->facts) || Descends(one->facts, other->facts) ||
          Descends(other->facts, one->facts))
        continue;
      return {ErrorCode::kConflict,
              one->name + " and " + other->name +
                  " are of different clusters, and nothing shows that one was restored from the "
                  "other. To take either, " +
                  options.how_to_pick};
    }
  }
  return Status::Ok();
}

// Steps 3 and 4. `sound` is not empty.
const StateCandidate& BestOf(const Candidates& sound) {
  Slot chosen;
  for (const StateCandidate* each : sound) chosen = std::max(chosen, each->facts.chosen);
  return **std::ranges::max_element(sound, {}, [chosen](const StateCandidate* each) {
    const StateFacts& facts = each->facts;
    return std::tuple(std::min(facts.end, chosen), facts.ballot, facts.last_index, facts.end,
                      facts.loss.empty());
  });
}

bool MayHaveHadMore(const StateFacts& source, const StateFacts& taken) {
  if (source.has_forked || !source.reach || Descends(source, taken)) return true;
  // Beyond what is chosen, only entries of one ballot are sure to be the same.
  const Slot covered =
      source.ballot == taken.ballot ? taken.end : std::min(taken.chosen, taken.end);
  if (*source.reach <= covered) return false;
  return *source.reach > source.end || source.ballot > taken.ballot ||
         source.last_index > taken.last_index;
}

std::string WhyNot(const StateCandidate& other, const StateFacts& taken) {
  const StateFacts& facts = other.facts;
  if (!IsSound(other)) return DefectOf(other);
  if (facts.last_index < taken.last_index)
    return "it ends at command " + ShortText(facts.last_index);
  if (facts.last_index == taken.last_index) return "it has no further command";
  if (facts.ballot < taken.ballot)
    return "its ballot " + ShortText(facts.ballot) + " is older, so it has no further chosen call";
  return "it ends at slot " + ShortText(facts.end) + ", and later ones were chosen";
}

Status RefuseAll(const std::vector<StateCandidate>& all, const ChoiceOptions& options) {
  std::string text = "no state is sound";
  for (const StateCandidate& each : all) text += ". " + each.name + ": " + DefectOf(each);
  if (std::ranges::any_of(all, [](const auto& each) { return each.trouble.ok(); }))
    text += ". To take one nonetheless, " + options.how_to_pick;
  return {ErrorCode::kDamaged, text};
}

// Notes in `choice` what is uncertain about taking `taken` in place of `other`, or refuses that.
Status Weigh(const StateCandidate& other, const StateCandidate& taken, const ChoiceOptions& options,
             StateChoice& choice) {
  if (&other != &taken && other.facts.end != Slot{} && !CanTellCluster(other.facts, taken.facts)) {
    const std::string unsure =
        "nothing shows that " + other.name + " and " + taken.name + " are of one cluster";
    if (IsSound(other) && other.facts.last_index > taken.facts.last_index)
      return {ErrorCode::kConflict, unsure + ", and the one with the later log has fewer " +
                                        "commands. To take either, " + options.how_to_pick};
    // No log gets so long: the numbers of that one began at the clock.
    constexpr std::uint64_t kCommandsMax = std::uint64_t{1} << 44;
    if (IsSound(other) && other.facts.last_index + kCommandsMax < taken.facts.last_index)
      return {ErrorCode::kConflict, unsure + ". To take either, " + options.how_to_pick};
    choice.warnings.push_back(unsure);
  }
  const std::string defect = DefectOf(other);
  if (defect.empty() || !MayHaveHadMore(other.facts, taken.facts)) return Status::Ok();
  const std::string risk = other.name + " may have had later calls, but " + defect;
  choice.warnings.push_back(risk);
  if (options.accepts_loss) return Status::Ok();
  std::string text = risk + ". " + options.loss_option + " gives those calls up, and takes " +
                     taken.name + ", which ends at command " + ShortText(taken.facts.last_index);
  if (other.trouble.ok() && !IsSound(other))
    text += ". To take " + other.name + " instead, " + options.how_to_pick;
  return {ErrorCode::kDamaged, text};
}

}  // namespace

Result<StateChoice> ChooseNewest(const std::vector<StateCandidate>& candidates,
                                 const ChoiceOptions& options) {
  StateChoice choice;
  Candidates latest;
  Candidates sound;
  for (const StateCandidate& each : candidates) {
    if (const std::string why = WhyDisplaced(each, candidates); !why.empty()) {
      choice.reasons.push_back(each.name + " is passed over: " + why);
      continue;
    }
    latest.push_back(&each);
    if (IsSound(each)) sound.push_back(&each);
  }
  if (Status one = CheckAreOfOneCluster(latest, options); !one.ok()) return one;
  if (sound.empty()) return RefuseAll(candidates, options);
  const StateCandidate& taken = BestOf(sound);
  choice.taken = static_cast<std::size_t>(&taken - candidates.data());
  for (const StateCandidate* each : latest) {
    if (Status weighed = Weigh(*each, taken, options, choice); !weighed.ok()) return weighed;
    if (each != &taken)
      choice.reasons.push_back(each->name + " is passed over: " + WhyNot(*each, taken.facts));
  }
  return choice;
}

}  // namespace paxos::service::detail
