// leader: shows which server leads, or makes another one lead.
#include <memory>

#include "lockservice/lockctl/command.h"
#include "lockservice/lockctl/format.h"
#include "lockservice/lockctl/members/changing.h"
#include "lockservice/lockctl/members/report.h"
#include "lockservice/lockctl/members/roster.h"

namespace lockservice {
namespace {

constexpr CommandHelp kLeaderHelp = {
    .name = "leader",
    .summary = "Show which server leads, or make another one lead",
    .usage = "[OPTION...] [NAME]",
    .text =
        R"(Without NAME, prints the name of the leader. With NAME or --any, the leader finishes the commands
that it has begun, and hands over to that voter. Sessions and locks stay as they are. This needs
the right to administer.
A healthy voter with a higher priority would take the lead back, so a handover to a lower one is
refused, and one by --any does not last. `lockctl member set` changes priorities.)",
    .examples = R"(lockctl leader
lockctl leader n2
lockctl leader --any)",
    .exit_codes =
        R"(0 done; 64 usage; 66 no such member; 69 no server answers; 75 no leader, -w is over, or refused for
now; 76 the servers are too old; 77 no permission; 78 refused, and it would be again; 128 + signal)",
};

struct LeaderFlags {
  std::optional<std::string> name{};
  bool wants_any = false;
  std::optional<std::chrono::milliseconds> wait{};
};

int ShowLeader(const Settings& settings, MembersResult result) {
  if (settings.format == OutputFormat::kJson)
    result.members = Settled(MembersCallFor(settings, result.cluster), result.members);
  const paxos::MemberStatus* leader = FindMember(result.members, result.members.node);
  return PrintOutcome(
      settings, MembersToJson(result),
      MemberName(leader != nullptr ? leader->member : paxos::MemberInfo{result.members.node}));
}

int UseLeader(const Settings& settings, const LeaderFlags& flags) {
  if (flags.name && flags.wants_any)
    return Fail(ExitCode::kUsage, "leader: say either NAME or --any");
  const paxos::Result<MembersResult> before = AskLeaderForMembers(MembersCallFor(settings));
  if (!before.has_value()) return FailToAsk(before.error());
  if (!flags.name && !flags.wants_any) return ShowLeader(settings, *before);
  // A successor that never wins would be asked for again and again.
  const Changing changing{settings, *before, flags.wait.value_or(settings.patience)};
  if (!flags.name) return CarryOutHandover(changing, paxos::NodeId{});
  std::vector<paxos::MemberInfo> found = MembersCalled(before->members, *flags.name);
  if (found.size() > 1)  // of a member and its replacement, only one votes
    std::erase_if(found, [](const auto& each) { return each.role != paxos::MemberRole::kVoter; });
  const paxos::Result<paxos::MemberInfo> successor =
      OnlyMember(found, before->members, *flags.name);
  if (!successor.has_value()) return FailToAsk(successor.error());
  return CarryOutHandover(changing, successor->node);
}

}  // namespace

Command LeaderCommand() {
  Command command(kLeaderHelp);
  const auto flags = std::make_shared<LeaderFlags>();
  command.AddOptionalOperand(
      "NAME", "The voter that is to lead, by name or node id",
      [flags](const std::string& word) { return TextInto(flags->name.emplace())(word); });
  Options& options = command.options();
  options.AddFlag("--any", "Hand over to the best of the other voters",
                  [flags] { flags->wants_any = true; });
  options.Add("-w,--wait", "Stop waiting for the handover after so long (default: --patience)",
              DurationInto(flags->wait));
  command.Does([flags](const Settings& settings) { return UseLeader(settings, *flags); });
  return command;
}

}  // namespace lockservice
