#include "lockservice/lockd/members/join_plan.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <vector>

#include "lockservice/access/rules.h"
#include "lockservice/cluster_file/cluster_file_genesis.h"
#include "lockservice/lockd/directory/advice.h"
#include "lockservice/lockd/members/listing.h"
#include "lockservice/lockd/new_disk.h"
#include "lockservice/lockd/run_plan.h"
#include "net/loop/socket.h"
#include "net/tls/tls.h"
#include "service/program/program.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::MemberStatus;
using paxos::NodeId;
using paxos::Status;
using paxos::net::Address;

namespace {

Status Conflict(std::string text) { return {ErrorCode::kConflict, std::move(text)}; }

// The flags were checked as they were read.
ClusterNode WithFlags(const JoinFlags& flags, ClusterNode node) {
  if (!flags.name.empty()) node.name = flags.name;
  node.peer = paxos::net::ParseAddress(flags.peer).value_or(node.peer);
  node.client = paxos::net::ParseAddress(flags.client).value_or(node.client);
  return node;
}

const ClusterNode* ReplacedBy(const JoinFile& file) {
  const auto old = std::ranges::find(file.others, file.replaces, &ClusterNode::id);
  return old == file.others.end() ? nullptr : &*old;
}

// [N1] A certificate is made for one disk, since it names the id.
paxos::Result<NodeId> CertifiedId(const std::string& folder, const MembersResult& cluster,
                                  const std::string& name) {
  const auto tls = paxos::net::Tls::Load(folder);
  if (!tls.has_value())
    return Status(ErrorCode::kInvalidArgument, "--tls: " + tls.error().message());
  const std::optional<paxos::net::Certified> named = (*tls)->identity();
  const std::string advice = ". A new disk needs a new one: `lockd certs --join " + name + "`";
  if (!named || named->cluster != cluster.cluster || named->node == NodeId{}) {
    return Status(ErrorCode::kForeign, "--tls: " + folder + " has no certificate for a server of " +
                                           "cluster " + ShortText(cluster.cluster) + advice);
  }
  const std::vector<NodeId>& founders = cluster.members.founders;
  const bool is_founder = std::ranges::find(founders, named->node) != founders.end();
  if (!is_founder && FindMember(cluster.members, named->node) == nullptr) return named->node;
  return Conflict("--tls: " + folder + " has the certificate of node " + ShortText(named->node) +
                  ", which has had a disk" + advice);
}

// As for a new cluster, unless its members would fail that without the new one.
Status CheckFitsIn(const JoinFile& joiner) {
  if (Status valid = ValidateNode(joiner.self, "the new member"); !valid.ok()) return valid;
  ClusterFile after;
  for (const ClusterNode& other : joiner.others) {
    if (other.id != joiner.replaces) after.nodes.push_back(other);
  }
  if (after.FindByName(joiner.self.name) != nullptr) {
    return Conflict(joiner.self.name + " is a member already. Choose another --name, or say " +
                    "--replace " + joiner.self.name + " if its disk is lost");
  }
  if (!CheckNewCluster(after).ok()) after.nodes.clear();
  after.nodes.push_back(joiner.self);
  return CheckNewCluster(after);
}

paxos::Result<paxos::Genesis> GenesisIn(const paxos::MembersStatus& members) {
  paxos::Configuration founders;
  for (const NodeId node : members.founders) founders.members.push_back({.node = node});
  if (founders.IsWellFormed()) return paxos::Genesis{members.alpha, founders.voters()};
  return Status(ErrorCode::kForeign, "the leader's list of founders makes no sense");
}

Status CheckMemberMayMakeWay(const JoinFlags& flags, const Examination& found,
                             const JoinFile& joiner) {
  const std::string& directory = flags.serve.directory;
  const std::string whose = directory + " is the disk of " + found.name() + " (node " +
                            ShortText(found.node()) + "), which is a member";
  const paxos::ServerVerdict verdict = VerdictOn(directory, found).value_or(paxos::ServerVerdict{});
  if (verdict.state == paxos::ServerState::kForked && NodeId(flags.abandon) != found.node()) {
    return Conflict(whose + ", and " + paxos::detail::ReasonAndStep(verdict) +
                    ". If nothing relies on tokens, add --abandon " + ShortText(found.node()));
  }
  const bool is_healthy =
      found.condition == DiskState::kHealthy && verdict.state != paxos::ServerState::kDiffering;
  const std::string start = "Start it with `lockd run`";
  if (joiner.replaces != found.node()) {
    return Conflict(whose + ". " + (is_healthy ? start : "Say --replace " + found.name()) +
                    ", or give the new member another directory");
  }
  if (!is_healthy || NodeId(flags.abandon) == found.node()) return Status::Ok();
  return Conflict(whose + ", and it looks healthy. " + start +
                  ". If you know that it is an older copy, add --abandon " +
                  ShortText(found.node()));
}

Status CheckCanBind(const Address& address) {
  const paxos::Result<int> socket = paxos::net::Listen(address, 1);
  if (!socket.has_value()) return socket.error();
  close(*socket);
  return Status::Ok();
}

}  // namespace

bool IsMadeBy(const JoinFlags& flags, const JoinFile& file) {
  if (WithFlags(flags, file.self) != file.self) return false;
  if (flags.read_replica && !file.is_read_replica) return false;
  if (flags.replace.empty()) return true;
  const ClusterNode* old = ReplacedBy(file);
  return old != nullptr && (flags.replace == old->name || flags.replace == ShortText(old->id));
}

paxos::Result<JoinFile> PlanNewMember(const JoinFlags& flags, const MembersResult& cluster,
                                      NodeId begun) {
  const paxos::Result<paxos::Genesis> genesis = GenesisIn(cluster.members);
  if (!genesis.has_value()) return genesis.error();
  JoinFile joiner{.cluster = cluster.cluster,
                  .genesis = *genesis,
                  .is_added = !flags.no_add,
                  .others = NodesOf(cluster.members),
                  .is_read_replica = flags.read_replica};
  if (!flags.replace.empty()) {
    const MemberStatus* old = FindMember(cluster.members, flags.replace);
    if (old == nullptr) {
      return Conflict("--replace: " + flags.replace + " is no member; there are " +
                      NamesOf(cluster.members));
    }
    joiner.is_read_replica = old->member.role == paxos::MemberRole::kReadReplica;
    if (flags.read_replica && !joiner.is_read_replica)
      return Conflict("--read-replica: " + flags.replace +
                      " is none, so only a voter can replace it");
    joiner.self = NodeOf(old->member);
    joiner.priority = old->member.priority;
    joiner.replaces = old->member.node;
  }
  joiner.self = WithFlags(flags, joiner.self);
  joiner.priority = flags.priority.value_or(joiner.priority);
  joiner.self.id = begun != NodeId{} ? begun : NodeId(DrawId());
  if (!flags.serve.tls_directory.empty()) {
    const paxos::Result<NodeId> id =
        CertifiedId(flags.serve.tls_directory, cluster, joiner.self.name);
    if (!id.has_value()) return id.error();
    joiner.self.id = *id;
  }
  if (Status fits = CheckFitsIn(joiner); !fits.ok()) return fits;
  if (Status valid = genesis->ValidateForJoiner(joiner.self.id); !valid.ok()) return valid;
  return joiner;
}

Status CheckMayMakeWay(const JoinFlags& flags, const Examination& found,
                       const MembersResult& cluster, const JoinFile& joiner) {
  const std::string& directory = flags.serve.directory;
  const std::string doctor = ". `lockd doctor " + ShellWord(directory) + "` says more";
  if (found.condition == DiskState::kEmpty) return Status::Ok();
  if (found.condition == DiskState::kOtherFiles)
    return Conflict(directory + " holds files that are not lockd's: name an empty directory");
  if (found.node() != NodeId{} && found.cluster() != cluster.cluster) {
    return {ErrorCode::kForeign, directory + " is a disk of cluster " + ShortText(found.cluster()) +
                                     ", and the endpoints are of cluster " +
                                     ShortText(cluster.cluster)};
  }
  const bool is_abandoned = flags.abandon != 0 && NodeId(flags.abandon) == found.node();
  const bool is_unknown = found.condition == DiskState::kTooNew ||
                          found.condition == DiskState::kUnreadable ||
                          found.condition == DiskState::kUnchecked;
  if (is_unknown && !is_abandoned) return {found.why.code(), found.why.message() + doctor};
  if (found.node() == joiner.self.id)
    return Conflict("the certificate in --tls is that of the old disk: see `lockd certs --join`");
  if (FindMember(cluster.members, found.node()) != nullptr)
    return CheckMemberMayMakeWay(flags, found, joiner);
  // A supervisor that repeats the command must not replace the successor of this disk.
  if (found.joined && IsMadeBy(flags, *found.joined) && !is_abandoned)
    return Conflict("the node that this command has made is no member any more" + doctor);
  const ClusterNode* old = ReplacedBy(joiner);
  if (old != nullptr && found.name() == old->name && !is_abandoned) {
    return Conflict(directory + " is the disk of an earlier " + old->name + " (node " +
                    ShortText(found.node()) + "), and the name has gone to node " +
                    ShortText(old->id) + ". If that one is to be replaced too, add --abandon " +
                    ShortText(found.node()));
  }
  if (found.node() != NodeId{} || joiner.replaces != NodeId{}) return Status::Ok();
  return Conflict(directory + " holds parts of a disk, and does not say whose" + doctor);
}

bool WouldOust(const JoinFile& joiner, const paxos::MembersStatus& members) {
  constexpr std::chrono::milliseconds kSilenceMax{500};
  const MemberStatus* old = FindMember(members, joiner.replaces);
  if (old == nullptr || NodeOf(old->member).peer != joiner.self.peer) return false;
  if (old->member.node == members.node) return true;
  return old->health && (old->health->is_ready || old->health->silent_for < kSilenceMax);
}

bool HasEmptyJoinedLog(const Examination& found) {
  return found.joined && found.stored && found.stored->end.mark == paxos::Slot{} &&
         found.stored->log_bytes == 0;
}

bool MayHaveVoted(const paxos::MemberInfo& member) {
  return member.role == paxos::MemberRole::kVoter || member.role == paxos::MemberRole::kLeaving;
}

bool IsSecondDisk(const Examination& found, const paxos::MembersStatus& members) {
  const MemberStatus* listed = FindMember(members, found.node());
  return HasEmptyJoinedLog(found) && listed != nullptr && MayHaveVoted(listed->member);
}

Status CheckCouldServe(const ServeFlags& flags, const JoinFile& joiner) {
  paxos::Result<RunPlan> plan = PlanRunOfJoiner(flags, joiner);
  if (!plan.has_value()) return plan.error();
  if (Status shared = ShareFiles(flags, paxos::cli::RaiseFileLimit(), *plan); !shared.ok())
    return shared;
  if (!flags.access_file.empty()) {
    if (const paxos::Result<Rules> rules = ReadRules(flags.access_file); !rules.has_value())
      return rules.error();
  }
  std::vector<Address> ports{plan->listen_peer, plan->listen_client};
  for (const paxos::net::StreamPortOptions* door : plan->doors.ports())
    ports.push_back(door->address);
  for (const Address& port : ports) {
    if (Status bound = CheckCanBind(port); !bound.ok()) {
      return Conflict(bound.message() +
                      ". Stop what uses that port, or give the new member addresses of this "
                      "machine with --peer and --client");
    }
  }
  return Status::Ok();
}

std::string AddCommand(const JoinFile& joiner) {
  const ClusterNode& self = joiner.self;
  const ClusterNode* old = ReplacedBy(joiner);
  std::string command = "lockctl member ";
  std::string names = " " + self.name;
  if (joiner.is_read_replica) {
    if (old != nullptr) command += "remove " + ShortText(old->id) + " && lockctl member ";
    command += "add --read-replica";
  } else {
    command += old == nullptr ? "add" : "replace";
    if (old != nullptr) names = " " + ShellWord(old->name) + names;
  }
  std::string options = " --node " + ShortText(self.id) + " --peer " +
                        ShellWord(ShortText(self.peer)) + " --client " +
                        ShellWord(ShortText(self.client));
  if (joiner.priority != 0) options += " --priority " + std::to_string(joiner.priority);
  const bool looks_like_option = names.find(" -") != std::string::npos;
  return command + (looks_like_option ? options + " --" + names : names + options);
}

}  // namespace lockservice
