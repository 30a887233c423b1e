#include "lockservice/lockctl/members/roster.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "lockservice/lockctl/lockctl.h"

namespace lockservice {
namespace {

using paxos::ErrorCode;
using paxos::MemberInfo;
using paxos::MembersStatus;

constexpr std::chrono::milliseconds kSettlingMax{1000};
constexpr std::chrono::milliseconds kSettlingPause{25};

// "n3 (node 17), a learner"
std::string TitleAndRole(const MemberInfo& member) {
  const bool is_leaving = member.role == paxos::MemberRole::kLeaving;
  return TitleOf(member) + (is_leaving ? ", which is " : ", a ") + ShortText(member.role);
}

// The leader knows a member's levels while that is connected.
bool IsSettled(const MembersStatus& listing) {
  if (listing.leader != listing.node || listing.levels.core < paxos::kMembersLevel) return true;
  return std::ranges::none_of(listing.members, [&](const paxos::MemberStatus& each) {
    const bool is_other_voter =
        each.member.node != listing.node && each.member.role == paxos::MemberRole::kVoter;
    const bool is_pending =
        !each.health || (!each.health->is_ready && each.health->silent_for < kSettlingMax);
    return is_other_voter && each.levels && is_pending;
  });
}

}  // namespace

MembersCall MembersCallFor(const Settings& settings, paxos::ClusterId cluster) {
  MembersCall call{settings.endpoints, settings.identity, settings.patience};
  call.identity.cluster = cluster;
  return call;
}

int FailToAsk(const paxos::Status& why) {
  if (why.code() == ErrorCode::kNotPermitted)
    return Fail(ExitCode::kNotPermitted, std::string(kForbidden) + why.message());
  if (why.code() == ErrorCode::kInvalidArgument) return Fail(ExitCode::kUsage, why.message());
  if (why.code() != ErrorCode::kUnavailable) return Fail(ExitCodeOf(why), why.message());
  if (why.reason() != paxos::ErrorReason::kNoLeader)
    return Fail(ExitCode::kUnreachable, why.message());
  return Fail(ExitCode::kTryLater,
              why.message() + "; a majority of the voters must be up, see `lockctl member ls`");
}

std::vector<MemberInfo> MembersCalled(const MembersStatus& listing, const std::string& word) {
  std::vector<MemberInfo> found;
  for (const paxos::MemberStatus& each : listing.members) {
    if (ShortText(each.member.node) == word) return {each.member};
    if (each.member.name == word) found.push_back(each.member);
  }
  return found;
}

paxos::Result<MemberInfo> OnlyMember(const std::vector<MemberInfo>& found,
                                     const MembersStatus& listing, const std::string& word) {
  if (found.size() == 1) return found.front();
  std::vector<std::string> titles;
  if (found.empty()) {
    for (const paxos::MemberStatus& each : listing.members) titles.push_back(TitleOf(each.member));
    std::ranges::sort(titles);
    return paxos::Status(ErrorCode::kNotFound,
                         "there is no member \"" + word + "\"; there are " + Joined(titles, ", "));
  }
  for (const MemberInfo& member : found) titles.push_back(TitleAndRole(member));
  return paxos::Status(ErrorCode::kInvalidArgument,
                       "a replacement is under way, and \"" + word + "\" names both " +
                           Joined(titles, ", and ") + ": say the node id instead");
}

const paxos::MemberStatus* FindMember(const MembersStatus& listing, paxos::NodeId node) {
  for (const paxos::MemberStatus& each : listing.members) {
    if (each.member.node == node) return &each;
  }
  return nullptr;
}

MembersStatus Settled(const MembersCall& call, MembersStatus listing) {
  const auto end = std::chrono::steady_clock::now() + kSettlingMax;
  MembersCall again{call.endpoints, call.identity, {}, kSettlingMax};
  if (const paxos::MemberStatus* leader = FindMember(listing, listing.node))
    again.endpoints.push_back(leader->member.client_address);
  while (!IsSettled(listing) && std::chrono::steady_clock::now() < end) {
    std::this_thread::sleep_for(kSettlingPause);
    paxos::Result<MembersResult> newer = AskLeaderForMembers(again);
    if (!newer.has_value()) break;
    listing = std::move(newer->members);
  }
  return listing;
}

}  // namespace lockservice
