#include "lockservice/lockd/directory/next_step.h"

#include <algorithm>
#include <utility>

#include "lockservice/lockd/directory/advice.h"
#include "lockservice/lockd/directory/notes.h"
#include "lockservice/lockd/members/contact.h"
#include "lockservice/lockd/members/join_plan.h"
#include "lockservice/lockd/members/listing.h"
#include "paxos/status/health.h"
#include "service/files/fork_note.h"

namespace lockservice {

using paxos::NodeId;
using paxos::ServerState;

namespace {

class Adviser {
 public:
  explicit Adviser(const Diagnosis& diagnosis)
      : diagnosis_(diagnosis),
        found_(diagnosis.found),
        nodes_(KnownNodes()),
        verdict_(diagnosis.verdict) {}

  NextStep Advise() {
    const ExitCode code = AdviseOnCondition();
    if (verdict_) lines_.insert(lines_.begin(), "Verdict: " + Describe(*verdict_) + ".");
    return {code, std::move(lines_)};
  }

 private:
  ExitCode AdviseOnCondition() {
    const auto& cluster = diagnosis_.cluster;
    if (cluster && found_.node() != NodeId{} && cluster->cluster != found_.cluster()) {
      verdict_.reset();
      Say("Ask the servers of the directory's own cluster. If a restored cluster has taken its "
          "place, never start this directory again.");
      return ExitCode::kForeign;
    }
    if (found_.pending && found_.condition != DiskState::kInUse) return FinishJoining();
    if (Is(ServerState::kForked) && !IsGone()) return Forked();
    if (Is(ServerState::kDiffering) && !IsGone()) return Differing();
    if (Is(ServerState::kOutOfSpace) && !IsGone() && !runs()) return OutOfSpace();
    switch (found_.condition) {
      case DiskState::kMissing:
      case DiskState::kEmpty:
      case DiskState::kOtherFiles:
      case DiskState::kHalfMade:
        return WithoutDisk();
      case DiskState::kInUse:
        return InUse();
      case DiskState::kHealthy:
        return Healthy();
      case DiskState::kDamaged:
      case DiskState::kCondemned:
        return IsGone() ? JoinAnew() : Broken();
      case DiskState::kRemoved:
        return JoinAnew();
      case DiskState::kTooNew:
        Say("Install the version that wrote it, or a later one, and start that.");
        return ExitCode::kForeign;
      case DiskState::kUnreadable:
        return Unreadable();
      case DiskState::kUnchecked:
        Say("That says nothing about the disk. Ask again with TMPDIR set to such a folder.");
        return ExitCode::kTryLater;
    }
    return ExitCode::kBug;
  }

  // A server that was down meanwhile still has its note of the fork.
  [[nodiscard]] bool IsOtherSideRemoved() const {
    if (!diagnosis_.cluster || HasNoLeader() || found_.condition != DiskState::kHealthy)
      return false;
    const auto others = paxos::service::detail::ReadForkNote(diagnosis_.flags.directory);
    return std::ranges::none_of(
        diagnosis_.cluster->members.members,
        [&](const paxos::MemberStatus& each) { return others.contains(each.member.node); });
  }

  // ---- one for each condition

  ExitCode Forked() {
    if (IsOtherSideRemoved()) {
      verdict_.reset();
      Say("The cluster has removed the servers from which this one had forked.");
      SayHowToStart();
      return ExitCode::kOk;
    }
    Say("When all servers are stopped, run this on the side whose values and durable locks are to "
        "be kept. It prints the next commands:");
    Command("lockd salvage --dir " + directory() + " --out BACKUP");
    Say("Only if nothing relies on fencing tokens, and the other side has a leader, you can stop "
        "and replace this server instead:");
    Replace(found_.name(), " --abandon " + ShortText(found_.node()));
    return ExitCode::kDamaged;
  }

  ExitCode Differing() {
    if (HasNoLeader()) {
      Say("Its cluster has no leader, so it cannot be replaced, and may have the last state. Keep "
          "it running, and start the other servers.");
      return ExitCode::kDamaged;
    }
    Say("First see in `lockctl status` that a majority serves without this server.");
    Say(std::string(runs() ? "Stop it. " : "") +
        "This moves its disk aside, and brings the server back as a new member:");
    Replace(found_.name());
    SayWhatItNeeds();
    return ExitCode::kDamaged;
  }

  ExitCode OutOfSpace() {
    Say("Ask again when there is room.");
    return ExitCodeOf({paxos::ErrorCode::kIo, ""});
  }

  ExitCode FinishJoining() {
    verdict_.reset();
    const JoinFile& pending = *found_.pending;
    std::string command = JoinCommand(pending.self);
    if (pending.replaces != NodeId{}) command += " --replace " + ShortText(pending.replaces);
    if (pending.is_read_replica) command += " --read-replica";
    Say("Run the `lockd join` again that did not finish, with the options that it had:");
    Command(command + (pending.is_added ? "" : " --no-add") + ContactOptions());
    return ExitCode::kNoInput;
  }

  ExitCode WithoutDisk() {
    const bool is_half_made = found_.condition == DiskState::kHalfMade;
    Say(is_half_made ? "Repeat that command. If it refuses, and this server has never run, remove "
                       "the directory and make it again."
                     : "Check the path, and that its volume is mounted. The first disks of a new "
                       "cluster are made by `lockd init`.");
    Say("If the server has run and its disk is lost, never use `lockd init`. This brings it back "
        "as a new member:");
    if (found_.condition == DiskState::kOtherFiles) Say("(It needs an empty directory.)");
    for (const std::string& name : Suspects()) Replace(name);
    SayWhatItNeeds();
    const bool has_files = is_half_made || found_.condition == DiskState::kOtherFiles;
    return has_files ? ExitCode::kDamaged : ExitCode::kNoInput;
  }

  // With a pending join, the process is a `lockd join` that is moving this disk aside.
  ExitCode InUse() {
    const bool may_be_new =
        found_.joined && !found_.joined->is_added && !HasEverRun(diagnosis_.flags.directory);
    const bool is_removed =
        IsNotedAsRemoved(diagnosis_.flags.directory) || (IsGone() && !may_be_new);
    if (is_removed && !found_.pending) {
      Say("This server was removed from its cluster, and its process still runs. Stop it.");
      return JoinAnew();
    }
    if (diagnosis_.cluster && HasNoLeader()) {
      if (verdict_ && verdict_->Has(paxos::VerdictCause::kUpgrade)) {
        Say("This server runs, but others run a version that is too old for it. They may be "
            "serving.");
        return ExitCode::kTryLater;
      }
      Say("This server runs, but its cluster does not serve. Start the members that are down.");
      SayHowToSalvage(directory());
      return ExitCode::kTryLater;
    }
    if (may_be_new && IsGone() && !found_.pending) {
      SayHowToAdd();
    } else if (const std::string down = NamesOfOtherVotersDown(); !down.empty()) {
      Say("Keep this server running, since other voters are down or behind: " + down +
          ". See `lockctl status`.");
    } else if (!verdict_) {
      Say("Only the server knows its verdict. Name it in --endpoints. If you have, `lockctl "
          "status` says why it gives no answer. To "
          "have its log checked, stop the server while a majority serves without it, and ask "
          "again.");
    } else if (verdict_->reason.empty()) {
      Say("Nothing is to be done. To have its log checked, stop the server and ask again.");
    }
    const bool is_held_up = Is(ServerState::kInDoubt) || Is(ServerState::kHealing) ||
                            Is(ServerState::kOutOfSpace) || Is(ServerState::kFailed) ||
                            (Is(ServerState::kWaiting) && !verdict_->next_step.empty());
    return is_held_up ? ExitCode::kTryLater : ExitCode::kOk;
  }

  ExitCode SecondDisk() {
    verdict_ = paxos::detail::VerdictOfEnd(
        {paxos::ErrorCode::kDamaged, "this disk lacks its node's votes"});
    Say("Never start it. Its node has voted and its log is empty, so it is a second disk of that "
        "node, or an older copy. If the disk that has voted still exists, remove this directory. "
        "If that disk is lost:");
    Replace(found_.name(), " --abandon " + ShortText(found_.node()));
    SayWhatItNeeds();
    return ExitCode::kDamaged;
  }

  ExitCode Healthy() {
    if (diagnosis_.cluster && IsSecondDisk(found_, diagnosis_.cluster->members))
      return SecondDisk();
    const bool may_be_new =
        found_.joined && !found_.joined->is_added && found_.stored->end.mark == paxos::Slot{};
    if (IsGone() && !may_be_new) return JoinAnew();
    SayHowToStart();
    if (may_be_new && (!diagnosis_.cluster || IsGone())) {
      SayHowToAdd();
      return ExitCode::kOk;
    }
    Say("An older copy of a directory looks healthy too, and must not be started. If this is one:");
    Replace(found_.name(), " --abandon " + ShortText(found_.node()));
    if (HasNoLeader()) SayHowToSalvage(directory());
    return ExitCode::kOk;
  }

  void SayHowToStart() {
    Say("Start it, with the options that its service has:");
    const std::string& file = diagnosis_.flags.cluster_file;
    const std::string cluster = " --cluster " + (file.empty() ? "FILE" : ShellWord(file));
    Command("lockd run" + (found_.joined ? "" : cluster) + " --dir " + directory());
  }

  ExitCode Broken() {
    if (found_.can_heal) SayHowToStart();
    if (found_.condition == DiskState::kCondemned) {
      Say("Check the path, and that its volume is mounted: if the server's real directory is "
          "elsewhere, start that directory, and do nothing with this one.");
    }
    Say(std::string(found_.can_heal ? "Or give it another disk." : "It cannot be repaired.") +
        " This moves it aside, and brings the server back as a new member:");
    for (const std::string& name : Suspects()) Replace(name);
    SayWhatItNeeds();
    if (!diagnosis_.cluster || HasNoLeader()) {
      Say("If it was the only voter, this saves what is left, and prints the next commands:");
      Command("lockd salvage --dir " + directory() + " --out BACKUP --accept-loss");
    }
    return ExitCode::kDamaged;
  }

  ExitCode JoinAnew() {
    verdict_ = paxos::detail::VerdictOfRemoval();
    Say("The cluster has no use for it: disable its service. If the machine is to be a member "
        "again, this moves the disk aside and makes a new one:");
    const auto self = std::ranges::find(found_.nodes, found_.node(), &ClusterNode::id);
    const bool is_taken = std::ranges::any_of(nodes_, [&](const ClusterNode& other) {
      return other.name == found_.name() && other.id != found_.node();
    });
    const std::string command =
        self != found_.nodes.end() && !is_taken
            ? JoinCommand(WithNotedAddresses(diagnosis_.flags.directory, *self))
            : JoinCommand(is_taken ? "NAME" : found_.name(),
                          " --peer HOST:PORT --client HOST:PORT");
    const char* role = found_.joined && found_.joined->is_read_replica ? " --read-replica" : "";
    Command(command + role + " --abandon " + ShortText(found_.node()) + ContactOptions());
    SayWhatItNeeds();
    return ExitCode::kRemoved;
  }

  ExitCode Unreadable() {
    if (found_.why.code() == paxos::ErrorCode::kNotPermitted) {
      Say("Ask again as the user who owns the directory and its files.");
      return ExitCode::kNotPermitted;
    }
    Say("Mend that, and ask again. If the disk has failed, put in another one, and then:");
    for (const std::string& name : Suspects()) Replace(name);
    return ExitCodeOf(found_.why);
  }

  // ---- what they share

  [[nodiscard]] bool Is(ServerState state) const { return verdict_ && verdict_->state == state; }
  [[nodiscard]] bool runs() const { return found_.condition == DiskState::kInUse; }

  [[nodiscard]] std::vector<ClusterNode> KnownNodes() const {
    if (diagnosis_.cluster) return NodesOf(diagnosis_.cluster->members);
    if (!found_.stored || !found_.stored->members) return found_.nodes;
    paxos::MembersStatus stored;
    for (const paxos::MemberInfo& member : found_.stored->members->members)
      stored.members.push_back({member});
    return NodesOf(stored);
  }

  [[nodiscard]] bool HasNoLeader() const {
    return diagnosis_.is_silent ||
           (diagnosis_.cluster && !IsFromLeader(diagnosis_.cluster->members));
  }

  [[nodiscard]] bool IsGone() const {
    return diagnosis_.cluster && !HasNoLeader() && found_.node() != NodeId{} &&
           FindMember(diagnosis_.cluster->members, found_.node()) == nullptr;
  }

  [[nodiscard]] std::string NamesOfOtherVotersDown() const {
    std::string names;
    if (!diagnosis_.cluster) return names;
    const paxos::MembersStatus& members = diagnosis_.cluster->members;
    for (const paxos::MemberStatus& each : members.members) {
      if (each.member.role != paxos::MemberRole::kVoter || each.member.node == found_.node())
        continue;
      if (IsDown(members, each)) names += (names.empty() ? "" : ", ") + each.member.name;
    }
    return names;
  }

  // Whose disk it may have been.
  [[nodiscard]] std::vector<std::string> Suspects() const {
    if (found_.node() != NodeId{}) return {found_.name()};
    std::vector<std::string> names;
    if (const auto& cluster = diagnosis_.cluster; cluster && !HasNoLeader()) {
      for (const paxos::MemberStatus& each : cluster->members.members) {
        if (IsDown(cluster->members, each)) names.push_back(each.member.name);
      }
    }
    if (names.empty()) names.push_back(Patient{}.name);
    return names;
  }

  [[nodiscard]] std::string directory() const { return ShellWord(diagnosis_.flags.directory); }
  [[nodiscard]] std::string endpoints() const {
    const std::string& given = diagnosis_.flags.contact.endpoints;
    return given.empty() ? EndpointsOf(nodes_, found_.node()) : given;
  }

  [[nodiscard]] std::string ContactOptions() const {
    const ContactFlags& contact = diagnosis_.flags.contact;
    std::string options = diagnosis_.uses_tls ? " --tls NEW_CERTIFICATE" : "";
    if (!contact.tls_directory.empty())
      options += " --client-tls " + ShellWord(contact.tls_directory);
    if (!contact.token_file.empty()) options += " --auth-file " + ShellWord(contact.token_file);
    return options;
  }

  [[nodiscard]] std::string JoinCommand(const std::string& name, const std::string& place) const {
    return "lockd join --dir " + directory() + " --name " + ShellWord(name) + place +
           " --endpoints " + ShellWord(endpoints());
  }
  [[nodiscard]] std::string JoinCommand(const ClusterNode& node) const {
    return JoinCommand(node.name, " --peer " + ShellWord(ShortText(node.peer)) + " --client " +
                                      ShellWord(ShortText(node.client)));
  }

  void Replace(const std::string& name, const std::string& more = "") {
    Command(ReplaceCommand({diagnosis_.flags.directory, name, endpoints()}) + more +
            ContactOptions());
  }

  void SayHowToAdd() {
    Say("It was made with --no-add. If it has not been added yet:");
    Command(AddCommand(*found_.joined));
  }

  void SayWhatItNeeds() {
    Say("Add the options that the service has, or --no-run to let the service start it. With TLS, "
        "first make a new certificate with `lockd certs --join NAME`.");
    if (HasNoLeader()) SayHowToSalvage("DIR");
  }

  void SayHowToSalvage(const std::string& directory) {
    Say("No leader answers, and members change only while a majority runs. If a majority is gone "
        "for good, stop all servers, and get the state for a new cluster. Add a --from for "
        "each other directory and backup that is left:");
    Command("lockd salvage --dir " + directory + " --out BACKUP");
  }

  void Say(std::string sentence) { lines_.push_back(std::move(sentence)); }
  void Command(const std::string& command) { lines_.push_back("  " + command); }

  const Diagnosis& diagnosis_;
  const Examination& found_;
  const std::vector<ClusterNode> nodes_;
  std::optional<paxos::ServerVerdict> verdict_;  // the cluster may know better than the directory
  std::vector<std::string> lines_;
};

}  // namespace

bool IsDown(const paxos::MembersStatus& members, const paxos::MemberStatus& member) {
  return member.member.node != members.node && !(member.health && member.health->is_ready);
}

NextStep NextStepOf(const Diagnosis& diagnosis) { return Adviser(diagnosis).Advise(); }

}  // namespace lockservice
