// member: lists, adds, replaces, removes and updates the servers of the cluster [M1].
#include <cstdio>
#include <memory>

#include "lockservice/lockctl/command.h"
#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/members/actions.h"
#include "lockservice/lockctl/members/report.h"
#include "lockservice/lockctl/members/roster.h"
#include "lockservice/member_rules.h"
#include "net/loop/address.h"

namespace lockservice {
namespace {

using paxos::Status;

constexpr CommandHelp kMemberHelp = {
    .name = "member",
    .summary = "List, add, replace or remove the servers of the cluster",
    .usage = "ls|add|replace|promote|remove|set [OPTION...] [NAME [NEW]]",
    .text = R"(Changes the servers of a running cluster, one change at a time.
  ls                shows each member with its verdict, and how many may fail
  add NAME          adds a server. It needs --peer and --client, and votes once it has caught up.
                    With --read-replica it serves clients, and gets no vote
  replace NAME NEW  adds NEW, which takes the vote of NAME once it has caught up. NAME may be
                    down, and NEW may have its name and its addresses
  promote NAME      makes a read replica a voter. With a second name, it takes that voter's place
  remove NAME       removes a server for good. Its process ends by itself
  set NAME          changes its --priority, --peer or --client
A new server needs a new disk. `lockd join` makes one and asks for the change itself; with
--no-add it prints the command for you to run instead.
NAME is a member's name or its node id. A change needs a majority of the voters, and the right to
administer. Progress goes to stderr. Once a change has begun, the cluster takes it to its end,
also if lockctl stops waiting.)",
    .examples = R"(lockctl member ls
lockctl member add n4 --node 81723 --peer 10.0.0.4:7101 --client 10.0.0.4:7201
lockctl member replace n3 n3 --node 90211 --peer 10.0.0.3:7101 --client 10.0.0.3:7201
lockctl member remove n4
lockctl member set n1 --priority 10)",
    .exit_codes =
        R"(0 done; 64 usage, or NAME stands for two members; 66 no such member; 69 no server answers;
75 no leader, -w is over, or refused for now; 76 the servers are too old; 77 no permission;
78 refused, and it would be again; 128 + signal)",
};

int ListMembers(const Settings& settings) {
  paxos::Result<MembersResult> result = AskMembers(MembersCallFor(settings));
  if (!result.has_value()) return FailToAsk(result.error());
  result->members = Settled(MembersCallFor(settings, result->cluster), result->members);
  const paxos::MembersStatus& listing = result->members;
  WarnOfEvenVoters(listing);
  const detail::MemberVerdicts verdicts = detail::AskVerdicts(MembersCallFor(settings), *result);
  PrintOutcome(settings, MembersToJson(*result, verdicts),
               MembersTable(*result, verdicts) + MembersSummary(listing, verdicts));
  for (const auto& [node, verdict] : verdicts) {
    const paxos::MemberStatus* listed = FindMember(listing, node);
    if (listed != nullptr && settings.format != OutputFormat::kJson)
      SayVerdict(listed->member.name, verdict);
  }
  if (listing.leader == listing.node) return 0;
  std::fflush(stdout);
  const paxos::MemberStatus* leader = FindMember(listing, listing.leader.value_or(paxos::NodeId{}));
  const std::string why =
      leader == nullptr ? "no leader answers"
                        : MemberName(leader->member) +
                              " is said to lead, but does not answer or runs an older version";
  return Fail(ExitCode::kTryLater, why + ", so this list may be out of date");
}

Status CheckNewcomer(const MemberFlags& flags) {
  if (flags.action == "replace" && flags.new_name.empty())
    return BadWord("say the old member and then the new one's name, which may be the same");
  if (!flags.peer || !flags.client) return BadWord("say the new server's --peer and --client");
  paxos::MemberInfo member = flags.newcomer();
  member.node = flags.node.value_or(paxos::NodeId(1));
  return ValidateChange(paxos::AddMember{member});
}

Status CheckMemberWords(const MemberFlags& flags) {
  const std::string& action = flags.action;
  const bool describes = flags.peer || flags.client || flags.priority;
  if (flags.read_replica && action != "add") return BadWord("--read-replica is for add");
  if (action == "ls") {
    const bool has_more = !flags.name.empty() || describes || flags.node || flags.wait;
    return has_more ? BadWord("takes no NAME and no options of its own") : Status::Ok();
  }
  if (flags.name.empty()) return BadWord("NAME is missing");
  if (action != "replace" && action != "promote" && !flags.new_name.empty())
    return BadWord("takes only one NAME");
  if (action == "add" || action == "replace") return CheckNewcomer(flags);
  if (flags.node) return BadWord("--node is for add and replace; NAME may be a node id");
  if (action == "remove" || action == "promote")
    return describes ? BadWord("takes neither --peer, --client nor --priority") : Status::Ok();
  if (!describes) return BadWord("say what changes: --priority, --peer or --client");
  return ValidateChange(paxos::UpdateMember{{}, flags.peer, flags.client});
}

int UseMembers(const Settings& settings, const MemberFlags& flags) {
  if (const Status valid = CheckMemberWords(flags); !valid.ok())
    return Fail(ExitCode::kUsage, "member " + flags.action + ": " + valid.message());
  if (flags.action == "ls") return ListMembers(settings);
  const paxos::Result<MembersResult> before = AskLeaderForMembers(MembersCallFor(settings));
  if (!before.has_value()) return FailToAsk(before.error());
  if ((flags.action == "remove" || !flags.new_name.empty()) && !flags.despite_fork) {
    const Status whole = detail::CheckHasNoFork(MembersCallFor(settings), *before);
    if (!whole.ok() && whole.code() != paxos::ErrorCode::kConflict) return FailToAsk(whole);
    if (!whole.ok())
      return Fail(ExitCode::kConfig,
                  whole.message() + ". If nothing relies on tokens, add --despite-fork");
  }
  const Changing changing{settings, *before, flags.wait};
  if (flags.action == "add") return AddServer(changing, flags);
  if (flags.action == "replace") return ReplaceServer(changing, flags);
  if (flags.action == "promote") return PromoteServer(changing, flags);
  if (flags.action == "remove") return RemoveServer(changing, flags);
  return UpdateServer(changing, flags);
}

Reader MemberAddressInto(std::optional<std::string>& text) {
  return [&text](const std::string& word) {
    const auto address = paxos::net::ParseAddress(word);
    if (!address.has_value()) return address.error();
    text = ShortText(*address);
    return Status::Ok();
  };
}

template <class Number>
Reader OptionalNumberInto(std::optional<Number>& value, std::uint64_t max) {
  return [&value, max](const std::string& word) {
    const auto number = ParseNumber(word, max);
    if (!number.has_value()) return number.error();
    value = Number(*number);
    return Status::Ok();
  };
}

}  // namespace

Command MemberCommand() {
  Command command(kMemberHelp);
  const auto flags = std::make_shared<MemberFlags>();
  command.AddOperand(
      "ACTION", "ls, add, replace, promote, remove or set",
      ChoiceInto(flags->action, {"ls", "add", "replace", "promote", "remove", "set"}));
  command.AddOptionalOperand("NAME", "The member, by name or node id", TextInto(flags->name));
  command.AddOptionalOperand(
      "NEW", "For replace: the name of the new server. For promote: the voter that leaves",
      TextInto(flags->new_name));
  Options& options = command.options();
  options.Add("--node", "The new server's id (default: ask the server at --client)",
              OptionalNumberInto(flags->node, UINT64_MAX));
  options.Add("--peer", "Where the other servers reach it: HOST:PORT",
              MemberAddressInto(flags->peer));
  options.Add("--client", "Where clients reach it: HOST:PORT", MemberAddressInto(flags->client));
  options.Add("--priority",
              "Of the healthy voters, the highest leads (default 0, or that of the replaced)",
              OptionalNumberInto(flags->priority, UINT32_MAX));
  options.AddFlag("--read-replica", "For add: the server gets no vote",
                  [flags] { flags->read_replica = true; });
  options.AddFlag("--despite-fork", "Drop a member although the log has forked; tokens may go back",
                  [flags] { flags->despite_fork = true; });
  options.Add("-w,--wait", "Stop waiting after so long; 0: once the change has begun",
              DurationInto(flags->wait));
  command.Does([flags](const Settings& settings) { return UseMembers(settings, *flags); });
  return command;
}

}  // namespace lockservice
