// The commands that change where groups and their leaders are.
#include <memory>

#include "cli/quoratectl/quoratectl.h"

namespace paxos::cli {
namespace {

constexpr const char* kChangeCodes =
    R"(0 done; 1 refused; 66 no such group, host or member; 69 no server answers; 77 no permission;
75 a host or a majority is missing, or would be: run it again later; 78 wrong name, or no factory)";

constexpr CommandHelp kCreateHelp = {
    .name = "create",
    .summary = "Found groups",
    .usage = "GROUP... [--on HOST,...] [--replicas N]",
    .text =
        R"(Founds each group on the hosts that have the fewest replicas, and waits until it serves. A group
that exists stays where it is, and one that is lost is refused: restore it, or delete it first.
Give the addresses of all hosts. Those that were empty belong to the fleet from then on.)",
    .examples = R"(quoratectl create shard-{0..99}
quoratectl create meta --on a,b,c,d,e --replicas 5)",
    .exit_codes = kChangeCodes,
};

constexpr CommandHelp kAbandonHelp = {
    .name = "abandon",
    .summary = "Give up a group that will not serve again",
    .usage = "GROUP [--lost]",
    .text =
        R"(A new group waits for all its founders. If one is gone for good, this sets the other replicas
aside. A group that may have served takes --lost, and must have no majority. The name can then be
created or restored.)",
    .examples = "quoratectl abandon shard-7",
    .exit_codes = kChangeCodes,
};

constexpr CommandHelp kDeleteHelp = {
    .name = "delete",
    .summary = "End whole groups",
    .usage = "GROUP... [--instance ID]",
    .text =
        R"(The groups stop serving, and their directories are set aside until erase. Hosts that are down do
the same when they are back. The names can then be created or restored. If two groups have one
name, status shows their instances.)",
    .examples = R"(quoratectl delete shard-7
quoratectl delete shard-7 --instance 3f09a1c4)",
    .exit_codes = kChangeCodes,
};

constexpr CommandHelp kRetireHelp = {
    .name = "retire",
    .summary = "Make the certificates of a host or a user open nothing",
    .usage = "host|user NAME [--even-if-unknown]",
    .text =
        R"(All hosts refuse each certificate with that name, and end its connections. This cannot be undone,
and the name cannot be used again. Drain a host first. It takes a certificate of admin that names
all groups. Hosts that are down are told by the others when they are back. A name that no host has
seen since its start is refused, since it may be misspelled.)",
    .examples = R"(quoratectl retire host c
quoratectl retire user shop)",
    .exit_codes =
        R"(0 done; 1 refused; 69 no server answers; 75 done, but some host has yet to be told; 76 a host's
program is too old; 77 no permission; 78 wrong or unknown name)",
};

constexpr CommandHelp kMergeHelp = {
    .name = "merge",
    .summary = "Make the hosts of several fleets one fleet",
    .usage = "",
    .text =
        R"(Other commands refuse to found, end, move or retire anything if the endpoints have hosts of two
fleets. If those are meant to work together, this merges their registers. It cannot be undone. The
names of their groups and hosts must differ, and a name that one has retired is retired in all.)",
    .examples = R"(quoratectl merge --endpoints 10.0.0.1:7201,10.0.1.1:7201)",
    .exit_codes = kChangeCodes,
};

constexpr CommandHelp kHandoverHelp = {
    .name = "handover",
    .summary = "Make a member the leader",
    .usage = "[GROUP] --to MEMBER",
    .text =
        R"(The member must keep up. A host then leaves this leader alone for an hour, and moves others to
spread the leaders.)",
    .examples = R"(quoratectl handover shard-7 --to b)",
    .exit_codes = kChangeCodes,
};

constexpr CommandHelp kHoldHelp = {
    .name = "hold",
    .summary = "Keep the machine level, so that an upgrade can be taken back",
    .usage = "[GROUP] [--release]",
    .text =
        R"(Run it before an upgrade. The new version then runs without its new calls and fields, and the
former version can come back. With --release, the level rises once all servers support a higher
one, and there is no way back from then on. status shows the levels.)",
    .examples = R"(quoratectl hold
quoratectl hold --release)",
    .exit_codes =
        R"(0 done; 1 refused; 66 no such group; 69 no server answers; 75 a group has no leader; 76 a server's
program is too old; 77 no permission)",
};

constexpr CommandHelp kKeepHelp = {
    .name = "keep",
    .summary = "Give one member's state to all, when members differ",
    .usage = "[GROUP] --state-of MEMBER",
    .text =
        R"(The member leads, and all others drop their state and load its snapshot. Calls wait meanwhile.
Those that are down do so when they are back. It needs a majority, but no leader. First fix the
cause, and run the same program on all. A member that serves has the state that clients were told.)",
    .examples = R"(quoratectl keep --state-of a
quoratectl keep shard-7 --state-of a)",
    .exit_codes =
        R"(0 done; 1 refused; 66 no such group or member; 69 no server answers; 75 a majority is missing, or
the others still load the state; 76 a server's program is too old; 77 no permission)",
};

constexpr CommandHelp kMoveHelp = {
    .name = "move",
    .summary = "Move one replica to another host",
    .usage = "GROUP --from HOST --to HOST",
    .text =
        R"(The new replica catches up, and then takes the place of the old one, whose host may be dead. The
old directory is set aside. With the same host twice, this repairs the replica.)",
    .examples = R"(quoratectl move shard-7 --from c --to d)",
    .exit_codes = kChangeCodes,
};

constexpr CommandHelp kAddHelp = {
    .name = "add",
    .summary = "Give a group one more replica",
    .usage = "GROUP --to HOST",
    .text = R"(The new replica catches up before it votes.)",
    .examples = R"(quoratectl add shard-7 --to d)",
    .exit_codes = kChangeCodes,
};

constexpr CommandHelp kRemoveHelp = {
    .name = "remove",
    .summary = "Take a member out of a group",
    .usage = "[GROUP] --from MEMBER",
    .text =
        R"(The group shrinks. It is refused unless a majority of the rest is up. For a member that is still
joining, this takes the join back.)",
    .examples = R"(quoratectl remove shard-7 --from d)",
    .exit_codes = kChangeCodes,
};

constexpr CommandHelp kBalanceHelp = {
    .name = "balance",
    .summary = "Move replicas until the hosts have equally many",
    .usage = "[--on HOST,...]",
    .text =
        R"(Run it after starting new hosts, with their addresses among the endpoints. It counts replicas,
and knows nothing of their load or of racks. A drained host gets none, unless --on names it.)",
    .examples = R"(quoratectl balance)",
    .exit_codes = kChangeCodes,
};

constexpr CommandHelp kDrainHelp = {
    .name = "drain",
    .summary = "Move all replicas off a host",
    .usage = "HOST [--to HOST,...]",
    .text =
        R"(Each replica goes to the host that has the fewest, so no group shrinks. The host may be dead.
Other commands give it nothing meanwhile. When this has ended with 0, the host can be switched
off for good.)",
    .examples = R"(quoratectl drain c)",
    .exit_codes = kChangeCodes,
};

constexpr CommandHelp kReplaceHelp = {
    .name = "replace",
    .summary = "Move all replicas of a host to one new host",
    .usage = "HOST --by HOST",
    .text =
        R"(Start the new host with a name and a certificate of its own, and add its address to the
endpoints. The old host may be dead. If the new machine has the old name, use repair.)",
    .examples = R"(quoratectl replace b --by f)",
    .exit_codes = kChangeCodes,
};

constexpr CommandHelp kRepairHelp = {
    .name = "repair",
    .summary = "Bring back a host that has lost data or has new addresses",
    .usage = "HOST",
    .text =
        R"(Each replica of this running host that is missing, has failed, has forked or differs joins anew,
if its group has a majority without it. Its old directory is set aside, as is that of a group
which no longer lists the host. If the host has new addresses, its groups store them.)",
    .examples = R"(quoratectl repair c)",
    .exit_codes = kChangeCodes,
};

constexpr CommandHelp kEraseHelp = {
    .name = "erase",
    .summary = "Erase the directories that a host has set aside",
    .usage = "HOST",
    .text =
        R"(This is the only command that erases data. It touches no replica that is in use, and keeps the
directories of a group that has no majority, unless that was deleted.)",
    .examples = R"(quoratectl erase c)",
    .exit_codes = kChangeCodes,
};

int PrintSentence(const Words& words, const Result<std::string>& sentence) {
  if (!sentence) return FailWith(sentence.error());
  return Print(words, boost::json::object{{"outcome", AsUtf8(*sentence)}},
               WithoutControls(*sentence) + "\n");
}

int PrintMoves(const Words& words, const std::string& verb,
               const Result<AdminClient::Moves>& moves) {
  if (!moves) return FailWith(moves.error());
  boost::json::array all;
  for (const service::ReplicaMove& move : *moves)
    all.push_back(boost::json::object{
        {"group", move.group}, {"from", AsUtf8(move.from)}, {"to", AsUtf8(move.to)}});
  return Print(words, boost::json::object{{"moves", all}},
               moves->empty() ? "nothing was left to do\n"
                              : verb + " " + Counted(moves->size(), "replica") + "\n");
}

void AddFoundingCommands(AdminCommands& commands, Words& words) {
  const auto replicas = std::make_shared<std::uint32_t>(3);
  AdminCommand& create = AddCommand(commands, kCreateHelp, [&words, replicas](AdminClient& admin) {
    return PrintGroups(words, "created", admin.Create(words.groups, {words.hosts, *replicas}));
  });
  create.AddOperand("GROUP", "Up to 200 letters, digits and . _ - +", NamesInto(words.groups));
  create.RepeatsLastOperand();
  create.options().Add("--on", "The hosts to choose from (default: all that are not drained)",
                       NamesInto(words.hosts));
  create.options().Add("--replicas", "Voters of each group (default 3)",
                       CountInto(*replicas, kVotersMax));

  AdminCommand& abandon = AddCommand(commands, kAbandonHelp, [&](AdminClient& admin) {
    return PrintGroups(words, "abandoned", admin.Abandon(words.group, words.loss));
  });
  abandon.options().AddFlag("--lost",
                            "Its majority is gone for good, and its data is restored or not needed",
                            [&words] { words.loss = AdminClient::Loss::kMajority; });
  abandon.AddOperand("GROUP", "The group", NameInto(words.group));

  AdminCommand& deletion = AddCommand(commands, kDeleteHelp, [&](AdminClient& admin) {
    return PrintGroups(words, "deleted", admin.Delete(words.groups, words.instance));
  });
  deletion.AddOperand("GROUP", "The group", NamesInto(words.groups));
  deletion.RepeatsLastOperand();
  deletion.options().Add("--instance", "Of two groups with the name, the one to end",
                         NameInto(words.instance));
}

void AddGroupCommands(AdminCommands& commands, Words& words) {
  constexpr const char* kOptionalGroup = "Not needed for a cluster of lone services";
  AdminCommand& handover = AddCommand(commands, kHandoverHelp, [&](AdminClient& admin) {
    return PrintSentence(words, admin.HandOver(words.group, words.to));
  });
  handover.AddOptionalOperand("GROUP", kOptionalGroup, NameInto(words.group));
  handover.options().AddRequired("--to", "The new leader", NameInto(words.to));

  const auto releases = std::make_shared<bool>(false);
  AdminCommand& hold = AddCommand(commands, kHoldHelp, [&words, releases](AdminClient& admin) {
    return *releases ? PrintGroups(words, "released", admin.ReleaseLevel(words.group))
                     : PrintGroups(words, "held", admin.HoldLevel(words.group));
  });
  hold.AddOptionalOperand("GROUP", "Only this group", NameInto(words.group));
  hold.options().AddFlag("--release", "Let the level rise again", [releases] { *releases = true; });

  AdminCommand& keep = AddCommand(commands, kKeepHelp, [&](AdminClient& admin) {
    return PrintSentence(words, admin.Keep(words.group, words.from));
  });
  keep.AddOptionalOperand("GROUP", kOptionalGroup, NameInto(words.group));
  keep.options().AddRequired("--state-of", "The member whose state survives", NameInto(words.from));

  const auto add_move = [&](const CommandHelp& help, const char* verb) -> AdminCommand& {
    AdminCommand& command = AddCommand(commands, help, [&words, verb](AdminClient& admin) {
      return PrintMoves(words, verb,
                        admin.Move({words.group, words.from, words.to, words.adds_read_replica}));
    });
    command.AddOperand("GROUP", "The group", NameInto(words.group));
    command.options().AddRequired("--to", "The host that gets the replica", NameInto(words.to));
    return command;
  };
  add_move(kMoveHelp, "moved")
      .options()
      .AddRequired("--from", "The host that has it", NameInto(words.from));
  add_move(kAddHelp, "added")
      .options()
      .AddFlag("--read-replica", "It serves reads, and does not vote",
               [&words] { words.adds_read_replica = true; });

  AdminCommand& remove = AddCommand(commands, kRemoveHelp, [&](AdminClient& admin) {
    return PrintSentence(words, admin.Remove(words.group, words.from));
  });
  remove.AddOptionalOperand("GROUP", kOptionalGroup, NameInto(words.group));
  remove.options().AddRequired("--from", "The host or server that leaves", NameInto(words.from));
}

void AddHostCommands(AdminCommands& commands, Words& words) {
  AdminCommand& balance = AddCommand(commands, kBalanceHelp, [&](AdminClient& admin) {
    return PrintMoves(words, "moved", admin.Balance(words.hosts));
  });
  balance.options().Add("--on", "Only among these hosts", NamesInto(words.hosts));

  const auto add = [&](const CommandHelp& help, const auto& action) -> Options& {
    AdminCommand& command = AddCommand(commands, help, action);
    command.AddOperand("HOST", "Its name", NameInto(words.host));
    return command.options();
  };
  const auto drain = [&](AdminClient& admin) {
    return PrintMoves(words, "moved", admin.Drain(words.host, words.hosts));
  };
  add(kDrainHelp, drain)
      .Add("--to", "The hosts to choose from (default: all that answer and are not drained)",
           NamesInto(words.hosts));
  add(kReplaceHelp, drain).AddRequired("--by", "The new host", NamesInto(words.hosts));
  add(kRepairHelp,
      [&](AdminClient& admin) { return PrintMoves(words, "repaired", admin.Repair(words.host)); });
  add(kEraseHelp,
      [&](AdminClient& admin) {
        return PrintGroups(words, "erased", admin.Erase(words.host, words.groups));
      })
      .Add("--even-if-lost", "Groups to erase although no majority of theirs answers",
           NamesInto(words.groups));

  AddCommand(commands, kMergeHelp,
             [&](AdminClient& admin) { return PrintSentence(words, admin.MergeFleets()); });

  const auto kind = std::make_shared<std::string>();
  const auto unknown = std::make_shared<AdminClient::IfUnknown>(AdminClient::IfUnknown::kRefuse);
  AdminCommand& retire =
      AddCommand(commands, kRetireHelp, [&words, kind, unknown](AdminClient& admin) {
        return PrintSentence(words, *kind == "host" ? admin.RetireHost(words.host, *unknown)
                                                    : admin.RetireUser(words.host, *unknown));
      });
  retire.AddOperand("KIND", "host or user", ChoiceInto(*kind, {"host", "user"}));
  retire.AddOperand("NAME", "As in its certificate", NameInto(words.host));
  retire.options().AddFlag("--even-if-unknown", "The name is right, although no host has seen it",
                           [unknown] { *unknown = AdminClient::IfUnknown::kRetire; });
}

}  // namespace

int PrintGroups(const Words& words, const std::string& verb,
                const Result<AdminClient::Names>& groups) {
  if (!groups) return FailWith(groups.error());
  const char* const object = verb == "erased"                       ? " the old directories of "
                             : verb == "held" || verb == "released" ? " the machine level of "
                                                                    : " ";
  return Print(words,
               boost::json::object{{verb, boost::json::array(groups->begin(), groups->end())}},
               groups->empty() ? "nothing was left to do\n"
                               : verb + object + Counted(groups->size(), "group") + "\n");
}

void AddChangingCommands(AdminCommands& commands, Words& words) {
  AddFoundingCommands(commands, words);
  AddGroupCommands(commands, words);
  AddHostCommands(commands, words);
}

}  // namespace paxos::cli
