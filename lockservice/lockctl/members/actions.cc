#include "lockservice/lockctl/members/actions.h"

#include <algorithm>
#include <vector>

#include "lockservice/arguments.h"
#include "lockservice/lockctl/lockctl.h"
#include "lockservice/lockctl/members/roster.h"

namespace lockservice {
namespace {

using paxos::ErrorCode;
using paxos::MemberInfo;
using paxos::MembersStatus;
using paxos::NodeId;
using paxos::Status;

// For a server that was started a moment ago.
constexpr std::chrono::milliseconds kNewcomerPatience{1000};

paxos::Result<MemberInfo> MemberCalled(const MembersStatus& listing, const std::string& word) {
  return OnlyMember(MembersCalled(listing, word), listing, word);
}

std::string HowToMakeADisk(const Changing& changing, const MemberFlags& flags) {
  const MemberInfo member = flags.newcomer();
  return "on the new machine, first run `lockd join --no-add --data DIR --name " + member.name +
         " --peer " + member.peer_address + " --client " + member.client_address + " --endpoints " +
         Joined(changing.settings.endpoints, ",") +
         (flags.action == "replace" ? " --replace " + flags.name : "") +
         (flags.read_replica ? " --read-replica" : "") +
         "`, which prints this command with its --node";
}

// Null: it has said why not, and `exit_code` is set.
std::optional<MemberInfo> Newcomer(const Changing& changing, const MemberFlags& flags,
                                   int* exit_code) {
  MemberInfo member = flags.newcomer();
  if (flags.node) return member;
  MembersCall call = MembersCallFor(changing.settings, changing.before.cluster);
  call.endpoints = {member.client_address};
  call.patience = std::min(call.patience, kNewcomerPatience);
  const paxos::Result<MembersResult> asked = AskServerForMembers(call);
  if (asked.has_value()) {
    member.node = asked->members.node;
    return member;
  }
  const Status& why = asked.error();
  Say("without --node, the new server is asked for its id: " + why.message());
  const bool is_absent = why.code() == ErrorCode::kUnavailable;
  *exit_code =
      Fail(is_absent ? ExitCode::kUnreachable : ExitCodeOf(why), HowToMakeADisk(changing, flags));
  return std::nullopt;
}

// The cluster takes an AddMember of a member for a repetition, and does not compare the rest.
Status CheckIsRepetition(const MemberInfo& wanted, const MembersStatus& listing) {
  const paxos::MemberStatus* found = FindMember(listing, wanted.node);
  if (found == nullptr) return Status::Ok();
  const MemberInfo& listed = found->member;
  if (listed.role == paxos::MemberRole::kReadReplica && wanted.role != listed.role) {
    return {ErrorCode::kConflict,
            "refused: " + TitleOf(listed) +
                " is a read replica; `lockctl member promote` gives it a vote"};
  }
  if (listed.name == wanted.name && listed.peer_address == wanted.peer_address &&
      listed.client_address == wanted.client_address)
    return Status::Ok();
  return {ErrorCode::kConflict, "refused: that server is the member " + TitleOf(listed) + ", at " +
                                    listed.peer_address + " and " + listed.client_address +
                                    "; `lockctl member set` changes its addresses"};
}

int CarryOutAdding(const Changing& changing, const MemberInfo& member, const std::string& outcome) {
  if (const Status same = CheckIsRepetition(member, changing.before.members); !same.ok())
    return Fail(ExitCode::kConfig, same.message());
  return CarryOutChange(changing, paxos::AddMember{member}, outcome);
}

}  // namespace

int AddServer(const Changing& changing, const MemberFlags& flags) {
  int exit_code = 0;
  const std::optional<MemberInfo> member = Newcomer(changing, flags, &exit_code);
  if (!member) return exit_code;
  const paxos::MemberStatus* listed = FindMember(changing.before.members, member->node);
  const bool votes = listed != nullptr && listed->member.role == paxos::MemberRole::kVoter;
  return CarryOutAdding(changing, *member,
                        member->name + (votes ? " is a member already" : " is added"));
}

// The same command may be given again, also when the old member is gone.
int ReplaceServer(const Changing& changing, const MemberFlags& flags) {
  const MembersStatus& listing = changing.before.members;
  int exit_code = 0;
  std::optional<MemberInfo> member = Newcomer(changing, flags, &exit_code);
  if (!member) return exit_code;
  std::vector<MemberInfo> found = MembersCalled(listing, flags.name);
  if (!flags.node && found.size() == 1 && found.front().node == member->node) {
    return Fail(ExitCode::kConfig,
                "the server at " + member->client_address + " is " + TitleOf(found.front()) +
                    " itself. To replace it, stop it, and " + HowToMakeADisk(changing, flags));
  }
  std::erase_if(found, [&](const MemberInfo& each) { return each.node == member->node; });
  if (found.empty() && FindMember(listing, member->node) != nullptr) {
    return CarryOutAdding(changing, *member,
                          TitleOf(*member) + " is a member, and no other is called " + flags.name);
  }
  const paxos::Result<MemberInfo> old = OnlyMember(found, listing, flags.name);
  if (!old.has_value()) return FailToAsk(old.error());
  member->replaces = old->node;
  member->priority = flags.priority.value_or(old->priority);
  return CarryOutAdding(changing, *member, TitleOf(*member) + " has replaced " + TitleOf(*old));
}

// The same command may be given again, also when the old voter is gone.
int PromoteServer(const Changing& changing, const MemberFlags& flags) {
  const MembersStatus& listing = changing.before.members;
  paxos::Result<MemberInfo> member = MemberCalled(listing, flags.name);
  if (!member.has_value()) return FailToAsk(member.error());
  if (!flags.new_name.empty()) {
    const paxos::Result<MemberInfo> old = MemberCalled(listing, flags.new_name);
    if (!old.has_value() && member->role != paxos::MemberRole::kVoter)
      return FailToAsk(old.error());
    if (old.has_value()) member->replaces = old->node;
  }
  const paxos::AddMember promotion{{.node = member->node, .replaces = member->replaces}};
  return CarryOutChange(changing, promotion, member->name + " votes");
}

// Of an id that is not listed, the leader knows whether it was removed.
int RemoveServer(const Changing& changing, const MemberFlags& flags) {
  paxos::Result<MemberInfo> member = MemberCalled(changing.before.members, flags.name);
  const paxos::Result<std::uint64_t> id = ParseNumber(flags.name);
  if (!member.has_value() && member.error().code() == ErrorCode::kNotFound && id.has_value())
    member = MemberInfo{NodeId(*id)};
  if (!member.has_value()) return FailToAsk(member.error());
  return CarryOutChange(changing, paxos::RemoveMember{member->node},
                        TitleOf(*member) + " is removed");
}

int UpdateServer(const Changing& changing, const MemberFlags& flags) {
  const paxos::Result<MemberInfo> member = MemberCalled(changing.before.members, flags.name);
  if (!member.has_value()) return FailToAsk(member.error());
  std::vector<std::string> news;
  if (flags.priority) news.push_back("priority " + std::to_string(*flags.priority));
  if (flags.peer) news.push_back("peer address " + *flags.peer);
  if (flags.client) news.push_back("client address " + *flags.client);
  return CarryOutChange(changing,
                        paxos::UpdateMember{member->node, flags.peer, flags.client, flags.priority},
                        member->name + " has " + Joined(news, " and "));
}

}  // namespace lockservice
