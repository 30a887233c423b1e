#include "lockservice/lockctl/members/report.h"

#include <algorithm>
#include <cstdio>
#include <optional>
#include <utility>
#include <vector>

#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/members/roster.h"

namespace lockservice {
namespace {

namespace json = boost::json;
using paxos::MemberRole;
using paxos::MembersStatus;
using paxos::MemberStatus;

// Longer than a few heartbeats.
constexpr paxos::Duration kMemberSilenceMax = std::chrono::seconds{1};

bool IsByLeader(const MembersStatus& listing) { return listing.leader == listing.node; }

// "leader", "up", "behind" or "down". Only a leader knows it. A member that lags may be late with
// its acks, and still have told its verdict.
std::string StateOfMember(const MembersStatus& listing, const MemberStatus& each,
                          const detail::MemberVerdicts& verdicts) {
  if (!IsByLeader(listing)) return "unknown";
  if (each.member.node == listing.node) return "leader";
  // Below that level, a leader knows only who is connected.
  if (listing.levels.core < paxos::kMembersLevel) return each.levels ? "up" : "down";
  if (each.health && each.health->is_ready) return "up";
  const bool answers = each.levels && each.health && each.health->silent_for < kMemberSilenceMax;
  return answers || verdicts.contains(each.member.node) ? "behind" : "down";
}

std::optional<paxos::Slot> ChosenOfMember(const MembersResult& result, const MemberStatus& each) {
  if (!result.has_details) return std::nullopt;
  if (each.member.node == result.members.node) return result.members.chosen;
  return each.health ? std::optional(each.health->chosen) : std::nullopt;
}

struct VoterCount {
  std::vector<std::string> names{};
  std::vector<std::string> troubles{};  // "n2 is down"

  VoterCount(const MembersStatus& listing, const detail::MemberVerdicts& verdicts) {
    for (const MemberStatus& each : listing.members) {
      if (each.member.role != MemberRole::kVoter) continue;
      names.push_back(MemberName(each.member));
      const std::string state = StateOfMember(listing, each, verdicts);
      if (state == "behind" || state == "down") troubles.push_back(names.back() + " is " + state);
    }
    std::ranges::sort(names);
    std::ranges::sort(troubles);
  }

  // How many more can fail and leave a majority.
  [[nodiscard]] std::size_t spare() const {
    const std::size_t majority = names.size() / 2 + 1;
    return std::max(names.size() - troubles.size(), majority) - majority;
  }
};

// Node ids are drawn at random, so their order means nothing to people.
std::vector<MemberStatus> SortedByName(const MembersStatus& listing) {
  std::vector<MemberStatus> sorted = listing.members;
  std::ranges::stable_sort(sorted, {}, [](const MemberStatus& each) { return each.member.name; });
  return sorted;
}

std::string CellOf(const std::string& text) { return text.empty() ? "-" : Printable(text); }

// What a member that does not vote is doing.
std::string ChangeOf(const MembersStatus& listing, const paxos::MemberInfo& member) {
  if (member.role == MemberRole::kLeaving) return MemberName(member) + " is leaving";
  if (member.role == MemberRole::kReadReplica) return MemberName(member) + " is a read replica";
  const MemberStatus* old = FindMember(listing, member.replaces);
  if (old == nullptr) return MemberName(member) + " is joining";
  return Printable(TitleOf(member) + " is replacing " + TitleOf(old->member));
}

// ", until n3 takes over", if a voter that is up has a higher priority than the leader.
std::string UntilPreferredTakesOver(const MembersStatus& listing, const MemberStatus* leader) {
  const MemberStatus* best = leader;
  for (const MemberStatus& each : listing.members) {
    const bool could =
        each.member.role == MemberRole::kVoter && each.health && each.health->is_ready;
    if (could && best != nullptr && each.member.priority > best->member.priority) best = &each;
  }
  return best == leader ? "" : ", until " + MemberName(best->member) + " takes over";
}

json::object MemberToJson(const MembersResult& result, const MemberStatus& each,
                          const detail::MemberVerdicts& verdicts) {
  const paxos::MemberInfo& member = each.member;
  json::object object;
  AddText(object, "name", member.name);
  AddId(object, "node", member.node.value());
  object["role"] = ShortText(member.role);
  object["state"] = StateOfMember(result.members, each, verdicts);
  object["priority"] = member.priority;
  AddText(object, "peer", member.peer_address);
  AddText(object, "client", member.client_address);
  if (member.replaces != paxos::NodeId{}) AddId(object, "replaces", member.replaces.value());
  if (const auto chosen = ChosenOfMember(result, each)) object["chosen_prefix"] = chosen->value();
  if (each.health && member.node != result.members.node)
    object["silent_ms"] = WholeMs(each.health->silent_for);
  if (each.levels) object["levels"] = ShortText(*each.levels);
  if (verdicts.contains(member.node)) object["verdict"] = VerdictToJson(verdicts.at(member.node));
  return object;
}

}  // namespace

std::string MemberName(const paxos::MemberInfo& member) {
  return member.name.empty() ? TitleOf(member) : Printable(member.name);
}

void SayVerdict(const std::string& server, const paxos::ServerVerdict& verdict) {
  if (verdict.reason.empty()) return;
  std::fflush(stdout);
  Say(Printable(server) + " is " + Printable(Describe(verdict)));
}

std::string MembersTable(const MembersResult& result, const detail::MemberVerdicts& verdicts) {
  std::vector<std::vector<std::string>> rows = {
      {"NAME", "NODE", "ROLE", "STATE", "CHOSEN", "PRIORITY", "PEER", "CLIENT", "VERDICT"}};
  for (const MemberStatus& each : SortedByName(result.members)) {
    const paxos::MemberInfo& member = each.member;
    const std::optional<paxos::Slot> chosen = ChosenOfMember(result, each);
    rows.push_back(
        {CellOf(member.name), ShortText(member.node), ShortText(member.role),
         StateOfMember(result.members, each, verdicts), chosen ? ShortText(*chosen) : "-",
         std::to_string(member.priority), CellOf(member.peer_address),
         CellOf(member.client_address),
         verdicts.contains(member.node) ? ShortText(verdicts.at(member.node).state) : "-"});
  }
  return Table(rows);
}

std::string MembersSummary(const MembersStatus& listing, const detail::MemberVerdicts& verdicts) {
  const VoterCount voters(listing, verdicts);
  std::vector<std::string> parts = {Counted(voters.names.size(), "voter") + " (" +
                                    Joined(voters.names, ", ") + ")"};
  for (const MemberStatus& each : listing.members) {
    if (each.member.role != MemberRole::kVoter) parts.push_back(ChangeOf(listing, each.member));
  }
  const MemberStatus* self = FindMember(listing, listing.node);
  const std::string teller =
      MemberName(self != nullptr ? self->member : paxos::MemberInfo{listing.node});
  if (!IsByLeader(listing)) return Joined(parts, "; ") + ", as far as " + teller + " knows";
  parts.push_back(teller + " leads" + UntilPreferredTakesOver(listing, self));
  const std::size_t spare = voters.spare();
  if (voters.troubles.empty()) {
    parts.push_back((spare == 0 ? "none" : std::to_string(spare)) + " may fail");
  } else {
    parts.push_back(Joined(voters.troubles, ", ") + ", so " +
                    (spare == 0 ? "no" : std::to_string(spare)) + " more may fail");
  }
  return Joined(parts, "; ");
}

json::object MembersToJson(const MembersResult& result, const detail::MemberVerdicts& verdicts) {
  const MembersStatus& listing = result.members;
  const VoterCount voters(listing, verdicts);
  json::object object;
  AddId(object, "cluster", result.cluster.value());
  object["version"] = listing.version;
  object["in_force"] = listing.is_in_force;
  object["levels"] = ShortText(listing.levels);
  object["voters"] = voters.names.size();
  object["leader"] = nullptr;
  object["may_fail"] = nullptr;
  if (IsByLeader(listing)) {
    if (const MemberStatus* leader = FindMember(listing, listing.node))
      object["leader"] = MemberToJson(result, *leader, verdicts);
    object["may_fail"] = voters.spare();
  }
  json::array members;
  for (const MemberStatus& each : SortedByName(listing))
    members.push_back(MemberToJson(result, each, verdicts));
  object["members"] = std::move(members);
  return object;
}

void WarnOfEvenVoters(const MembersStatus& listing) {
  const std::size_t voters = VoterCount(listing, {}).names.size();
  const bool is_changing = std::ranges::any_of(listing.members, [](const MemberStatus& each) {
    return each.member.role == MemberRole::kLearner || each.member.role == MemberRole::kLeaving;
  });
  if (voters % 2 != 0 || voters == 0 || is_changing) return;
  Say("warning: " + Counted(voters, "voter") + " survive no more failures than " +
      std::to_string(voters - 1) + "; add or remove one");
}

}  // namespace lockservice
