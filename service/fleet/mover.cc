#include "service/fleet/mover.h"

#include <algorithm>
#include <thread>

#include "service/client/inquiries.h"
#include "service/common/names.h"
#include "service/fleet/plans.h"

namespace paxos::service::detail {
namespace {

constexpr Duration kBetweenWaitLines = std::chrono::seconds{5};

Status NotYet(const std::string& what) { return {ErrorCode::kUnavailable, what}; }

// The next look shows what the step has done.
Status ThenLookAgain(const Status& step, const std::string& what) {
  return step.ok() ? NotYet(what) : step;
}

bool IsVoterOrLeaving(const MemberInfo& member) {
  return member.role == MemberRole::kVoter || member.role == MemberRole::kLeaving;
}

}  // namespace

Result<std::string> AwaitChange(const Future<std::string>& change, Duration patience) {
  if (!change.wait_for(3 * patience))
    return NotYet("the change is not complete, and may go on by itself");
  Result<std::string> outcome = change.get();
  if (outcome) return outcome;
  const Status& why = outcome.error();
  return Status(why.RetryCanHelp() ? ErrorCode::kUnavailable : ErrorCode::kConflict, why.message())
      .WithReason(why.reason());
}

Status Mover::Run() {
  Result<ClientOptions> options = surveyor_.OptionsOf(survey_, move_.group);
  if (options && move_.from == move_.to) {
    if (Status told = TellOfNewAddresses(); !told.ok()) return told;
  }
  if (options) options->log = nullptr;
  auto client = options ? Client::Make(*options) : options.error();
  if (!client) return client.error();
  group_ = *std::move(client);
  if (!move_.to.empty()) {
    if (Status takes = CheckTakesOrders(survey_, move_.to); !takes.ok())
      return {takes.code(),
              move_.to + " is joining, and must finish or be drained first: " + takes.message()};
    if (Status arrived = Repeat(&Mover::Arrive, survey_.FindHost(move_.to)); !arrived.ok())
      return arrived;
  }
  if (move_.from.empty() || move_.from == move_.to) return Status::Ok();
  return Repeat(&Mover::Leave, CheckTakesOrders(survey_, move_.from).ok()
                                   ? survey_.FindHost(move_.from)
                                   : nullptr);
}

// A group cannot agree on new addresses while most of its voters look for each other at the old
// ones. And an address from ServiceOptions::moved would count more than the one agreed on.
// Each host is asked anew, since its replica may have started after the survey.
Status Mover::TellOfNewAddresses() const {
  const GroupInfo& group = survey_.groups.at(move_.group);
  for (const HostInfo& host : survey_.hosts) {
    if (!KeepsRegister(host) || !host.has_factory || host.ReplicaOf(move_.group) == nullptr)
      continue;
    const Result<HostInfo> now = surveyor_.LinkTo(host)->Ask({move_.group});
    const ReplicaInfo* const replica = now ? now->ReplicaOf(move_.group) : nullptr;
    if (replica == nullptr || !replica->members) continue;
    Readdress order;
    std::size_t astray = 0;
    bool is_misled = false;
    for (const MemberStatus& each : replica->members->members) {
      const HostInfo* const home = survey_.FindHost(each.member.name);
      if (home == nullptr || !home->trouble.ok() || home->is_lone) continue;
      const bool is_given = replica->moved.contains(each.member.node);
      const bool is_wrong = !HaveSameAddresses(each.member, home->self);
      if (is_given || is_wrong) order.moved.push_back(ServerTextOf(home->self));
      if (is_wrong) ++astray;
      is_misled = is_misled || (is_given && is_wrong);
    }
    if (!is_misled && (astray == 0 || (!group.leader.empty() && 2 * astray <= group.voters)))
      continue;
    if (const auto told = surveyor_.SlowLinkTo(host)->Ask({move_.group, order}); !told)
      return told.error().Annotate("host " + host.self.name);
  }
  return Status::Ok();
}

Status Mover::Repeat(Step step, const HostInfo* host) {
  const std::unique_ptr<HostLink> link = host != nullptr ? surveyor_.LinkTo(*host) : nullptr;
  Slot chosen{};
  bool has_caught_up = false;
  Instant progress = net::Now();
  for (Instant said = progress;; std::this_thread::sleep_for(kBetweenLooksAtGoal)) {
    const bool was_catching_up = IsCatchingUp();
    Status status = (this->*step)(link.get());
    if (was_catching_up && !IsCatchingUp() && !std::exchange(has_caught_up, true))
      progress = net::Now();
    if (status.code() != ErrorCode::kUnavailable || status.reason() == ErrorReason::kNoLeader)
      return status;
    const Instant now = net::Now();
    if (replica_ && replica_->members &&
        std::exchange(chosen, replica_->members->chosen) != replica_->members->chosen &&
        IsCatchingUp())
      progress = now;
    if (now - progress > (IsCatchingUp() ? kSnapshotPatiences : 3) * surveyor_.patience())
      return status;
    if (now - said < kBetweenWaitLines) continue;
    said = now;
    surveyor_.Say(Severity::kInfo, move_.group + ": waiting: " + status.message());
  }
}

// A joiner that gets nothing has this verdict too, but knows no leader.
bool Mover::IsCatchingUp() const {
  return replica_ && replica_->verdict.state == ServerState::kCatchingUp &&
         (!replica_->members || replica_->members->leader);
}

// The host is asked first. So a node that it shows as a member, and that the group then does not
// list, has been removed.
Status Mover::Look(HostLink* host) {
  replica_.reset();
  if (host != nullptr) {
    const Result<HostInfo> told = host->Ask({move_.group});
    if (!told) return told.error().Annotate("no answer from host " + move_.to);
    if (!told->replicas.empty()) replica_ = told->replicas.front();
    is_host_drained_ = told->is_drained;
  }
  const Result<MembersStatus> members = group_->AskForMembers().get();
  if (const GroupInfo& seen = survey_.groups.at(move_.group);
      !members && seen.voters > 0 && !IsFounded(seen.members)) {
    return NotYet(
               "its founding is not over. Start all its founders, empty if need be, and create it "
               "again. Or abandon it")
        .WithReason(ErrorReason::kNoLeader);
  }
  if (!members)
    return NotYet("no majority of the group answers: " + members.error().message())
        .WithReason(ErrorReason::kNoLeader);
  members_ = *members;
  return Status::Ok();
}

Status Mover::Arrive(HostLink* target) {
  if (Status looked = Look(target); !looked.ok()) return looked;
  if (!replica_) return Join(*target);
  const std::string state = "on " + move_.to + " it is " + Describe(replica_->verdict);
  if (IsUnsettled(*replica_) || (has_joined_ && !replica_->members)) return NotYet(state);
  const MemberInfo* const member = MemberWithId(members_, replica_->node);
  if (member == nullptr || IsBroken(*replica_)) return MakeRoom(*target);
  return replica_->members ? FollowMember(*member, state) : NotYet(state);
}

Status Mover::FollowMember(const MemberInfo& member, const std::string& state) {
  const MemberInfo& host = survey_.FindHost(move_.to)->self;
  const UpdateMember update{member.node, host.peer_address, host.client_address};
  if (!HaveSameAddresses(member, host)) {
    const Status told = move_.from == move_.to ? TellOfNewAddresses() : Status::Ok();
    return ThenLookAgain(told.ok() ? Change(update) : told, "its addresses change");
  }
  if (move_.from == move_.to && AreAddressesUnstored(survey_, move_.group, member.node)) {
    if (Status stored = Change(update); !stored.ok()) return stored;
  }
  if (member.role == MemberRole::kLearner || member.role == MemberRole::kLeaving)
    return NotYet(state);
  if (move_.from.empty() && move_.adds_read_replica != (member.role == MemberRole::kReadReplica))
    return {ErrorCode::kConflict, move_.to + " is a member in another role: remove it first"};
  const MemberInfo* const old =
      move_.from == move_.to ? nullptr : MemberNamed(members_, move_.from);
  const bool are_read_replicas =
      old != nullptr && old->role == MemberRole::kReadReplica && member.role == old->role;
  if (old != nullptr && old->role != MemberRole::kLeaving && !are_read_replicas)
    return RefuseSecondReplica();
  // It is done when the voters have stored the change, so that the old host may be switched off.
  if (Status settled = Change(AddMember{member}); !settled.ok()) return settled;
  return are_read_replicas ? Change(RemoveMember{old->node}) : Status::Ok();
}

// The target has a directory that is of no use. If it cannot be read, it may still be a voter's.
Status Mover::MakeRoom(HostLink& target) {
  if (has_joined_)
    return {ErrorCode::kConflict, "the new replica on " + move_.to + " was removed, or is broken"};
  const MemberInfo* const namesake = MemberNamed(members_, move_.to);
  if (namesake != nullptr && namesake->role != MemberRole::kLearner && move_.from != move_.to)
    return RefuseSecondReplica();
  if (namesake != nullptr && IsVoterOrLeaving(*namesake)) {
    if (Status spared = CheckMajorityWithout(*namesake); !spared.ok()) return spared;
  }
  return SetAside(target);
}

Status Mover::Join(HostLink& target) {
  if (has_joined_)
    return {ErrorCode::kConflict,
            "the group has refused or removed the new replica: see the log of host " + move_.to};
  const HostInfo& planned = *survey_.FindHost(move_.to);
  if (is_host_drained_ && move_.from != move_.to && !planned.is_drained &&
      planned.ReplicaOf(move_.group) == nullptr)
    return {ErrorCode::kConflict, "host " + move_.to + " was drained meanwhile"};
  if (const MemberInfo* namesake = MemberNamed(members_, move_.to)) {  // its directory is gone
    if (namesake->role != MemberRole::kLearner && move_.from != move_.to)
      return RefuseSecondReplica();
    is_read_replica_ = namesake->role == MemberRole::kReadReplica;
    // The host removes a lost read replica itself, once it has the directory of the new one.
    if (namesake->role == MemberRole::kLearner)
      return ThenLookAgain(Change(RemoveMember{namesake->node}), "a lost replica is removed");
  }
  const MemberInfo* const old = MemberNamed(members_, move_.from);
  if (old != nullptr) is_read_replica_ = old->role == MemberRole::kReadReplica;
  if (old == nullptr && !move_.from.empty() && !is_read_replica_)
    return {ErrorCode::kNotFound, move_.from + " is no member"};
  for (const MemberStatus& each : members_.members) {
    if (each.member.role == MemberRole::kLearner || each.member.role == MemberRole::kLeaving)
      return NotYet(each.member.name +
                    " is joining or leaving, and must finish or be removed first");
  }
  // The host may know the members by other addresses than this client does.
  std::string servers;
  for (const MemberStatus& each : members_.members) {
    if (each.member.role == MemberRole::kVoter)
      servers.insert(each.member.node == members_.node ? 0 : servers.size(),
                     "," + each.member.client_address);
  }
  const Result<HostInfo> made =
      target.Ask({move_.group, JoinReplica{servers.substr(1), is_read_replica_ ? "" : move_.from,
                                           is_read_replica_}});
  if (!made)
    return (made.error().code() == ErrorCode::kTimeout ? NotYet(made.error().message())
                                                       : made.error())
        .Annotate("host " + move_.to);
  has_joined_ = true;
  return NotYet(move_.to + " is joining");
}

Status Mover::Leave(HostLink* source) {
  Status looked = Look(source);
  // A host that has gone meanwhile sets its replica aside when it is back.
  if (!looked.ok() && looked.reason() != ErrorReason::kNoLeader) looked = Look(nullptr);
  if (!looked.ok()) return looked;
  const MemberInfo* member = MemberNamed(members_, move_.from);
  if (member == nullptr && replica_) member = MemberWithId(members_, replica_->node);
  if (member == nullptr) return replica_ ? SetAside(*source) : Status::Ok();
  if (member->role == MemberRole::kLeaving)
    return ThenLookAgain(Change(RemoveMember{member->node}), move_.from + " is leaving");
  if (member->role == MemberRole::kLearner) return Change(RemoveMember{member->node});
  return {ErrorCode::kConflict, "no host is left to take it from " + member->name +
                                    ": add a host, or remove that member"};
}

Status Mover::SetAside(HostLink& host) {
  const Result<HostInfo> done = host.Ask(
      {move_.group,
       SetReplicaAside{replica_->node, replica_->node == NodeId{} ||
                                           MemberWithId(members_, replica_->node) != nullptr}});
  return done ? NotYet("a directory is set aside") : done.error();
}

Status Mover::Change(const MemberChange& change) {
  const Result<std::string> outcome =
      AwaitChange(group_->ChangeMembers(change), surveyor_.patience());
  return outcome ? Status::Ok() : outcome.error();
}

Status Mover::RefuseSecondReplica() const {
  return {ErrorCode::kConflict,
          move_.to + " is a member already: choose another host, or repair this one"};
}

// [M3] A replica that differs still votes, and it stops before the leader hears of any change. An
// idle disk that hangs looks ready, so a majority must have written since the last look.
Status Mover::CheckMajorityWithout(const MemberInfo& member) {
  const bool needs_proof = replica_->verdict.state == ServerState::kDiffering;
  const std::map<NodeId, PersistSeq> before = std::exchange(durable_, {});
  std::size_t voters = 0;
  std::size_t ready = 0;
  for (const MemberStatus& each : members_.members) {
    if (each.member.role == MemberRole::kLeaving || !members_.is_in_force)
      return NotYet("its voters are changing");
    if (each.member.role != MemberRole::kVoter) continue;
    ++voters;
    if (each.member.node == member.node) continue;
    const HostInfo* const host = survey_.FindHost(each.member.name);
    const Result<NodeStatus> status = surveyor_.StatusAt(
        move_.group, host != nullptr ? host->address : each.member.client_address);
    if (!status || status->node != each.member.node || !paxos::detail::IsAtWork(status->verdict))
      continue;
    durable_[status->node] = status->durable;
    if (!needs_proof ||
        (before.contains(status->node) && before.at(status->node) < status->durable))
      ++ready;
  }
  if (2 * ready > voters) return Status::Ok();
  if (2 * durable_.size() <= voters)
    return NotYet("without " + member.name + " it would lose its majority");
  const Result<ClientOptions> options = surveyor_.OptionsOf(survey_, move_.group);
  const Status caused = options ? CauseWrites(*options) : options.error();
  return NotYet("the other voters have not finished a write to their disks" +
                (caused.ok() ? "" : ": " + caused.message()));
}

}  // namespace paxos::service::detail
