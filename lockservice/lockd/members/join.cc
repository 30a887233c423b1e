// join: a new disk, for a new member of a running cluster [M1].
//
//   asks who the members are ─> checks ─> notes the id ─> the cluster adds it ─> makes the disk
//
// So a refusal leaves the directory as it was. Once the log lists the node as a learner, whoever
// leads makes it a voter, and this process only has to serve.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <optional>
#include <thread>
#include <utility>

#include "lockservice/client/members/verdicts_io.h"
#include "lockservice/lockd/directory/advice.h"
#include "lockservice/lockd/directory/notes.h"
#include "lockservice/lockd/members/contact.h"
#include "lockservice/lockd/members/join_directory.h"
#include "lockservice/lockd/members/join_plan.h"
#include "lockservice/lockd/members/listing.h"
#include "net/tls/early_certificate.h"
#include "service/program/program.h"
#include "storage/files/file_system.h"

namespace lockservice {

using paxos::ChangeState;
using paxos::ErrorCode;
using paxos::NodeId;
using paxos::Status;

namespace {

void SayOfJoining(const std::string& line) { ErrorLines().Write("lockd: " + line); }

std::string TitleOf(const JoinFile& joiner) { return paxos::TitleOf(MemberOf(joiner.self)); }

Status WithCredentialsHint(const Status& why) {
  if (why.code() != ErrorCode::kNotPermitted) return why;
  return why.WithMessage(why.message() +
                         ". Members are changed by a user who may administer: name that user's "
                         "token with --auth-file, or certificate with --client-tls. With "
                         "--no-add, any user will do");
}

// An earlier change that has no learner any more ends within moments.
bool WaitsForLastStep(const ChangeResult& result) {
  const auto is_learner = [](const paxos::MemberStatus& each) {
    return each.member.role == paxos::MemberRole::kLearner;
  };
  return paxos::ReasonOf(result.answer) == paxos::ErrorReason::kEarlierChange &&
         std::ranges::none_of(result.members.members, is_learner);
}

// [M2] No vote passes from one read replica to the next, so the old one simply goes first. The disk
// of the new one may have been made long ago, and a learner would keep it from being added.
Status RemoveOldReplica(const MembersCall& call, NodeId old) {
  const paxos::Result<MembersResult> listing = AskLeaderForMembers(call);
  if (!listing.has_value()) return listing.error();
  if (FindMember(listing->members, old) == nullptr) return Status::Ok();
  for (const paxos::MemberStatus& each : listing->members.members) {
    const std::string title = paxos::TitleOf(each.member);
    if (each.member.node == old && each.member.role != paxos::MemberRole::kReadReplica)
      return {ErrorCode::kConflict, title + " has been promoted, so only a voter can replace it"};
    if (each.member.role == paxos::MemberRole::kLearner)
      return {ErrorCode::kUnavailable, title + " is still joining: repeat this afterwards"};
  }
  const paxos::Result<ChangeResult> gone = ChangeMembers(call, paxos::RemoveMember{old});
  if (!gone.has_value()) return gone.error();
  if (gone->answer.state == ChangeState::kRefused) return {ErrorCode::kConflict, gone->answer.text};
  return Status::Ok();
}

// Until the leader lists it, or refuses. Of a refusal, `answer.text` says why.
paxos::Result<ChangeResult> AskToAdd(MembersCall call, const JoinFile& joiner) {
  constexpr std::chrono::seconds kAddingMax{30};
  paxos::MemberInfo member = MemberOf(joiner.self);
  member.priority = joiner.priority;
  if (joiner.is_read_replica)
    member.role = paxos::MemberRole::kReadReplica;
  else
    member.replaces = joiner.replaces;
  std::optional<ChangeResult> listed;
  std::string said;
  call.identity.cluster = joiner.cluster;
  call.timeout = call.patience + kAddingMax;
  if (joiner.is_read_replica && joiner.replaces != NodeId{}) {
    if (Status gone = RemoveOldReplica(call, joiner.replaces); !gone.ok())
      return WithCredentialsHint(gone);
  }
  call.is_interrupted = [&] { return listed.has_value(); };
  call.progress = [&](const ChangeResult& result) {
    if (FindMember(result.members, member.node) != nullptr)
      listed = result;
    else if (std::exchange(said, result.answer.text) != result.answer.text)
      SayOfJoining(result.answer.text);
  };
  const auto end = std::chrono::steady_clock::now() + call.patience;
  paxos::Result<ChangeResult> result = ChangeMembers(call, paxos::AddMember{member});
  while (result.has_value() && WaitsForLastStep(*result) &&
         std::chrono::steady_clock::now() < end) {
    std::this_thread::sleep_for(std::chrono::milliseconds{50});
    result = ChangeMembers(call, paxos::AddMember{member});
  }
  if (listed) return *listed;
  if (!result.has_value()) return WithCredentialsHint(result.error());
  return result;
}

// [N1] A node becomes a voter by running, so one that votes has a disk somewhere else.
Status CheckHasNeverVoted(const paxos::MembersStatus& members, const JoinFile& joiner) {
  const paxos::MemberStatus* listed = FindMember(members, joiner.self.id);
  if (listed == nullptr || !MayHaveVoted(listed->member)) return Status::Ok();
  return {ErrorCode::kConflict, TitleOf(joiner) +
                                    " has voted with another disk, and cannot get a second one. "
                                    "If that disk is lost, say --replace " +
                                    joiner.self.name};
}

class Joining {
 public:
  Joining(const JoinFlags& flags, std::optional<ClusterFile> file, MembersCall call)
      : flags_(flags), file_(std::move(file)), call_(std::move(call)), directory_(path()) {}

  // Afterwards the directory is the disk of the node that this returns.
  paxos::Result<JoinFile> ProvideDisk() {
    if (Status locked = directory_.Lock(); !locked.ok()) return locked;
    const paxos::Result<JoinFile> joined = ReadJoinFile(JoinedPath(path()));
    const paxos::Result<JoinFile> pending = ReadJoinFile(PendingPath(path()));
    if (pending.has_value() && directory_.HasFinishBegun(*pending)) return Resume(*pending);
    const bool is_same = joined.has_value() && !pending.has_value() && IsMadeBy(flags_, *joined) &&
                         NodeId(flags_.abandon) != joined->self.id;
    if (is_same && flags_.replace != joined->self.name && flags_.serves()) return GoOn(*joined);
    const Examination found = ExamineLocked(path(), file_);
    if (!is_same) return MakeNewMember(found);
    const bool is_broken = found.condition == DiskState::kDamaged ||
                           found.condition == DiskState::kCondemned ||
                           VerdictOn(path(), found).value_or(paxos::ServerVerdict{}).state ==
                               paxos::ServerState::kDiffering;
    if (is_broken && flags_.replace == joined->self.name) return MakeNewMember(found);
    if (flags_.serves() || found.condition == DiskState::kHealthy) return GoOn(*joined);
    if (found.condition == DiskState::kUnchecked) return found.why;
    const std::string why = found.why.ok() ? "" : ": " + found.why.message();
    return Status(ErrorCode::kConflict, "the disk that this command has made cannot be used" + why +
                                            ". See `lockd doctor " + ShellWord(path()) + "`");
  }

 private:
  [[nodiscard]] const std::string& path() const { return flags_.serve.directory; }

  // A restart must not depend on a leader, which may need this very server.
  paxos::Result<JoinFile> GoOn(const JoinFile& joiner) {
    if (call_.endpoints.empty() || IsNotedAsRemoved(path())) return joiner;
    if (Status fine = CheckUnusedDisk(joiner); !fine.ok()) return fine;
    if (joiner.is_added || flags_.no_add) return joiner;
    const paxos::Result<ChangeResult> result = AskToAdd(call_, joiner);
    if (!result.has_value() && !flags_.serves()) return result.error();
    if (!result.has_value())
      SayOfJoining("warning: it is not known whether this server was added: " +
                   result.error().message());
    else if (result->answer.state == ChangeState::kRefused)
      return Status(ErrorCode::kConflict, result->answer.text);
    return joiner;
  }

  // Only for an empty log is the leader asked, and without its answer the server goes on.
  Status CheckUnusedDisk(const JoinFile& joiner) const {
    if (joiner.is_added && HasEverRun(path())) return Status::Ok();
    const Examination found = ExamineLocked(path(), file_);
    if (found.condition == DiskState::kUnchecked) SayOfJoining("warning: " + found.why.message());
    if (!HasEmptyJoinedLog(found)) return Status::Ok();
    const paxos::Result<MembersResult> cluster = AskLeader();
    if (!cluster.has_value() || cluster->cluster != joiner.cluster) return Status::Ok();
    if (IsSecondDisk(found, cluster->members)) {
      return {ErrorCode::kDamaged,
              TitleOf(joiner) + " has voted, and the log in " + path() +
                  " is empty: it is a second disk or an older copy, and must never be started. "
                  "`lockd doctor " +
                  ShellWord(path()) + "` with --endpoints says more"};
    }
    const bool is_listed = FindMember(cluster->members, joiner.self.id) != nullptr;
    return is_listed ? Status::Ok() : CheckOustsNobody(joiner, cluster->members);
  }

  // The leader takes a moment to miss a server that has just ended.
  Status CheckOustsNobody(const JoinFile& joiner, paxos::MembersStatus members) const {
    constexpr std::chrono::seconds kNoticedWithin{3};
    const auto end = std::chrono::steady_clock::now() + kNoticedWithin;
    while (WouldOust(joiner, members)) {
      if (std::chrono::steady_clock::now() >= end) {
        return {ErrorCode::kConflict,
                "--replace: " + paxos::TitleOf(FindMember(members, joiner.replaces)->member) +
                    " is running at " + ShortText(joiner.self.peer) +
                    ". Check the name. To replace that server, stop it first, or give the new "
                    "member other addresses with --peer and --client"};
      }
      std::this_thread::sleep_for(std::chrono::milliseconds{100});
      const paxos::Result<MembersResult> cluster = AskLeader();
      if (!cluster.has_value()) return cluster.error();
      members = cluster->members;
    }
    return Status::Ok();
  }

  // [C3] The forked directory may be gone or on another machine, so the others are asked.
  Status CheckHidesNoFork(const JoinFile& joiner, const MembersResult& cluster) const {
    if (joiner.replaces == NodeId{} || joiner.replaces == NodeId(flags_.abandon))
      return Status::Ok();
    Status whole = detail::CheckHasNoFork(call_, cluster);
    if (whole.ok() || whole.code() != paxos::ErrorCode::kConflict) return whole;
    return {whole.code(), whole.message() + ". If nothing relies on tokens, add --abandon " +
                              ShortText(joiner.replaces)};
  }

  paxos::Result<JoinFile> Resume(const JoinFile& pending) {
    if (IsMadeBy(flags_, pending)) return MakeDisk(pending);
    return Status(ErrorCode::kConflict, "an earlier `lockd join` has begun to make " + path() +
                                            " the disk of " + TitleOf(pending) +
                                            ". `lockd doctor " + ShellWord(path()) +
                                            "` names the command that finishes it");
  }

  paxos::Result<MembersResult> AskLeader() const {
    if (call_.endpoints.empty()) {
      return Status(ErrorCode::kInvalidArgument,
                    "which cluster? Say --endpoints HOST:PORT,... or --cluster FILE");
    }
    paxos::Result<MembersResult> cluster = AskPreferablyLeader(call_);
    if (!cluster.has_value() && cluster.error().code() == ErrorCode::kUnavailable)
      return Status(ErrorCode::kTimeout, cluster.error().message());
    if (!cluster.has_value()) return WithCredentialsHint(cluster.error());
    if (IsFromLeader(cluster->members)) return cluster;
    return Status(ErrorCode::kUnavailable,
                  "no leader answers, and members change only while a majority runs. Start the "
                  "servers that are down. If a majority is gone for good, see `lockd salvage "
                  "--help`");
  }

  paxos::Result<JoinFile> MakeNewMember(const Examination& found) {
    const paxos::Result<MembersResult> cluster = AskLeader();
    if (!cluster.has_value()) return cluster.error();
    const NodeId begun = found.pending ? found.pending->self.id : NodeId{};
    if (found.pending && FindMember(cluster->members, begun) != nullptr) {
      const Status is_new = CheckHasNeverVoted(cluster->members, *found.pending);
      return is_new.ok() ? Resume(*found.pending) : GiveUp(is_new);
    }
    // The read replica that it replaces may be removed already.
    if (found.pending && found.pending->is_read_replica && found.pending->is_added &&
        !flags_.no_add && IsMadeBy(flags_, *found.pending) && !flags_.replace.empty() &&
        FindMember(cluster->members, found.pending->replaces) == nullptr)
      return AddAndMakeDisk(*found.pending);
    paxos::Result<JoinFile> joiner = PlanNewMember(flags_, *cluster, begun);
    if (!joiner.has_value()) return joiner;
    if (Status fine = Check(found, *cluster, *joiner); !fine.ok()) return fine;
    if (Status whole = CheckHidesNoFork(*joiner, *cluster); !whole.ok()) return whole;
    if (Status vacant = CheckOustsNobody(*joiner, cluster->members); !vacant.ok()) return vacant;
    if (Status noted = directory_.Begin(*joiner); !noted.ok()) return noted;
    return flags_.no_add ? MakeDisk(*joiner) : AddAndMakeDisk(*joiner);
  }

  Status Check(const Examination& found, const MembersResult& cluster,
               const JoinFile& joiner) const {
    if (Status may = CheckMayMakeWay(flags_, found, cluster, joiner); !may.ok()) return may;
    const ServeFlags& serve = flags_.serve;
    const bool lacks_certificate = call_.identity.tls != nullptr && serve.tls_directory.empty();
    if (lacks_certificate && !flags_.no_add && !serve.insecure) {
      return {ErrorCode::kInvalidArgument,
              "the cluster uses TLS: make a certificate with `lockd certs --join " +
                  joiner.self.name + "`, and name its folder with --tls"};
    }
    return flags_.serves() ? CheckCouldServe(serve, joiner) : Status::Ok();
  }

  paxos::Result<JoinFile> AddAndMakeDisk(const JoinFile& joiner) {
    const paxos::Result<ChangeResult> result = AskToAdd(call_, joiner);
    if (!result.has_value()) {
      const Status& why = result.error();
      if (why.code() == ErrorCode::kNotPermitted || why.code() == ErrorCode::kInvalidArgument)
        return GiveUp(why);
      return Status(why.code(), why.message() + ". The cluster may have added " + TitleOf(joiner) +
                                    ": run the same command again");
    }
    if (result->answer.state == ChangeState::kRefused)
      return GiveUp({ErrorCode::kConflict, "the cluster refuses: " + result->answer.text});
    if (Status is_new = CheckHasNeverVoted(result->members, joiner); !is_new.ok())
      return GiveUp(is_new);
    SayOfJoining("the cluster has added " + TitleOf(joiner) +
                 (joiner.is_read_replica ? " as a read replica" : " as a learner"));
    return MakeDisk(joiner);
  }

  paxos::Result<JoinFile> GiveUp(const Status& why) {
    if (Status cleared = directory_.GiveUp(); !cleared.ok())
      SayOfJoining("warning: " + cleared.message());
    return why;
  }

  paxos::Result<JoinFile> MakeDisk(const JoinFile& joiner) {
    if (Status made = directory_.Finish(joiner); !made.ok())
      return Status(made.code(), made.message() + ". Mend that, and run the same command again");
    const std::string aside = directory_.AsidePath(joiner);
    if (paxos::storage::Exists(aside).value_or(false))
      SayOfJoining("the old disk is in " + aside +
                   ". No server needs it; delete it when you do not either");
    SayOfJoining(path() + " is the disk of " + TitleOf(joiner) + " of cluster " +
                 ShortText(joiner.cluster));
    return joiner;
  }

  const JoinFlags& flags_;
  const std::optional<ClusterFile> file_;
  const MembersCall call_;
  JoinDirectory directory_;
};

paxos::Result<JoinFile> ProvideDisk(const JoinFlags& flags) {
  auto file = ReadClusterFileIfNamed(flags.serve.cluster_file);
  if (!file.has_value()) return file.error();
  paxos::net::AwaitCertificate(flags.serve.tls_directory, SayOfJoining);
  paxos::Result<MembersCall> call = CallOf(flags.contact, *file, flags.serve.tls_directory);
  if (!call.has_value()) return call.error();
  call->identity.falls_back_to_plain = flags.serve.insecure;
  return Joining(flags, *std::move(file), *std::move(call)).ProvideDisk();
}

}  // namespace

ExitCode Join(const JoinFlags& flags) {
  if (flags.replace.empty() && (flags.name.empty() || flags.peer.empty() || flags.client.empty())) {
    SayOfJoining(
        "a new member needs --name, --peer and --client, or --replace to take those of another");
    return ExitCode::kUsage;
  }
  if (Status ready = CheckReadyFd(flags.serve.ready_fd); !ready.ok()) {
    Complain(ready);
    return ExitCode::kUsage;
  }
  const paxos::Result<JoinFile> joiner = ProvideDisk(flags);
  if (!joiner.has_value()) return Complain(joiner.error());
  if (flags.serves()) return Run(flags.serve);
  const char* then = joiner->is_read_replica ? "" : ". It votes once it has caught up";
  SayOfJoining("start it with `lockd run --dir " + ShellWord(flags.serve.directory) + "`" +
               (flags.no_add ? ", and add it with this command" : then));
  if (flags.no_add) std::puts(AddCommand(*joiner).c_str());
  return ExitCode::kOk;
}

}  // namespace lockservice
