#include "paxos/compare/comparison.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "paxos/core/configuration.h"

namespace paxos {
namespace {

std::string TitleOfCompared(const ComparedMember& member) {
  return TitleOf({.node = member.node, .name = member.name});
}

std::string TitlesWith(Likeness likeness, const std::vector<ComparedMember>& members) {
  std::string titles;
  for (const ComparedMember& member : members)
    if (member.likeness == likeness)
      titles += (titles.empty() ? "" : ", ") + TitleOfCompared(member);
  return titles;
}

std::string DetailsOf(const ComparedMember& member) {
  switch (member.likeness) {
    case Likeness::kSame:
    case Likeness::kDiffers:
      return std::to_string(member.bytes) + " bytes, checksum " + std::to_string(member.checksum);
    case Likeness::kForked:
      return "it has another log";
    case Likeness::kAbsent:
      return "it is not connected";
    case Likeness::kBehind:
      return "it has not reached that slot";
    case Likeness::kSaving:
      return "it has not finished its snapshot";
    case Likeness::kSkipped:
      break;
  }
  return "it was busy with another snapshot, could not save this one, or has restarted";
}

}  // namespace

bool IsKnown(Likeness likeness) { return likeness <= Likeness::kSkipped; }

std::string ShortText(Likeness likeness) {
  constexpr std::array kWords{"same", "differs", "forked", "absent", "behind", "saving", "skipped"};
  return kWords.at(static_cast<std::size_t>(likeness));
}

bool StateComparison::AreAllSame() const {
  return !members.empty() && std::ranges::all_of(members, [](const ComparedMember& member) {
    return member.likeness == Likeness::kSame;
  });
}

bool StateComparison::Has(Likeness likeness) const {
  return std::ranges::find(members, likeness, &ComparedMember::likeness) != members.end();
}

std::string detail::WhoHasForked(const StateComparison& comparison) {
  return "the log has forked, and these have other entries: " +
         TitlesWith(Likeness::kForked, comparison.members) +
         ". Some disk has forgotten its votes, so acknowledged commands may be lost";
}

bool detail::DifferOnlyByReplies(const StateComparison& comparison) {
  std::set<std::pair<std::uint64_t, std::uint32_t>> snapshots;
  for (const ComparedMember& member : comparison.members)
    if (member.likeness <= Likeness::kDiffers) snapshots.emplace(member.bytes, member.checksum);
  return snapshots.size() == 1 && comparison.Has(Likeness::kDiffers);
}

// The side that is given up may have counted further than the side that is kept.
const char* const detail::kRepairOfFork =
    "Stop the servers of both sides, keep all directories, and restore one side's state as a new "
    "cluster, with a higher epoch for its fencing tokens. If you only replace servers, tokens can "
    "go back";

std::string StateComparison::Complaint() const {
  if (Has(Likeness::kForked)) return detail::WhoHasForked(*this) + ". " + detail::kRepairOfFork;
  if (!Has(Likeness::kDiffers)) return "";
  const std::string who = TitlesWith(Likeness::kDiffers, members);
  if (detail::DifferOnlyByReplies(*this)) {
    return "at slot " + ShortText(slot) + ", the snapshots are equal, but " + who +
           " gave other replies, or had another state before. With a state machine of your own, "
           "look for a field that its snapshot leaves out";
  }
  return "at slot " + ShortText(slot) +
         (Has(Likeness::kSame)
              ? ", the state of " + who + " differs. Keep its directory, and replace that server"
              : ", the states of " + who + " differ, and none has a majority") +
         ". With a state machine of your own, first look for an Apply that is not deterministic, "
         "an unordered container in its state, and servers with another Boost or another layout of "
         "their SQL schema";
}

std::string Describe(const StateComparison& comparison) {
  std::string text;
  for (const ComparedMember& member : comparison.members) {
    text += TitleOfCompared(member) + ": " + ShortText(member.likeness) + " (" + DetailsOf(member) +
            ")\n";
  }
  if (const std::string complaint = comparison.Complaint(); !complaint.empty())
    return text + complaint + "\n";
  return text +
         (comparison.AreAllSame() ? "all servers have the same state"
                                  : "not all servers were compared") +
         " at slot " + ShortText(comparison.slot) + "\n";
}

}  // namespace paxos
