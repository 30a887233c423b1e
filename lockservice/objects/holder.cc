#include "lockservice/objects/holder.h"

#include <array>
#include <set>

namespace lockservice {
namespace {

paxos::Status NoHolderCan(const char* why) { return {paxos::ErrorCode::kInvalidArgument, why}; }

paxos::Status ValidateHolder(const std::string& note, Mode mode) {
  if (mode != Mode::kExclusive && mode != Mode::kShared && mode != Mode::kPermits)
    return NoHolderCan("a named holder has X, S or permits");
  return ValidateSize("the holder's name", note, kHolderNoteBytesMax);
}

}  // namespace

const char* Name(Reentry reentry) {
  constexpr std::array kNames{"counts", "replaces", "refused"};
  return IsKnown(reentry) ? kNames.at(static_cast<std::size_t>(reentry)) : "?";
}

paxos::Status Validate(const EnterHold& enter) {
  Claim claim = enter.claim;
  const bool has_permits = claim.mode == Mode::kPermits;
  const std::set<std::string_view> notes(enter.notes.begin(), enter.notes.end());
  if (notes.empty() || notes.size() != enter.notes.size() ||
      notes.size() > (has_permits ? kClaimsMax : 1))
    return NoHolderCan("a request has one holder, or up to 64 different ones for permits");
  for (const std::string& note : enter.notes) {
    if (paxos::Status valid = ValidateHolder(note, claim.mode); !valid.ok()) return valid;
  }
  if (claim.tree || !IsKnown(enter.reentry) || (enter.queues && claim.mode != Mode::kExclusive) ||
      (has_permits && enter.reentry == Reentry::kCounts))
    return NoHolderCan("a named holder claims no tree, queues only for X, and counts no permits");
  if (has_permits && claim.limit == 0) claim.limit = kPlacesMax;
  return Validate(Take{.claims = {std::move(claim)}});
}

paxos::Status Validate(const LeaveHold& leave) {
  const paxos::Status valid = ValidateName(leave.name);
  return valid.ok() ? ValidateHolder(leave.note, leave.mode) : valid;
}

paxos::Status Validate(const DrawPermits& draw) { return ValidateName(CounterOf(draw.name)); }

}  // namespace lockservice
