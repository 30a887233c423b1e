#include "net/service/admin_client.h"

#include <algorithm>
#include <set>
#include <thread>
#include <utility>

#include "net/service/client/inquiries.h"
#include "net/service/fleet/mover.h"
#include "net/service/fleet/plans.h"
#include "net/service/fleet/tasks.h"

namespace paxos::service {
namespace {

using detail::GroupTask;
using detail::Surveyor;
using Planner = std::function<Result<AdminClient::Moves>(const Survey&)>;

Log LogOf(const Surveyor& surveyor) { return std::bind_front(&Surveyor::Say, &surveyor); }

std::string TitleOfMove(const ReplicaMove& move) {
  if (move.from == move.to) return move.group + " on " + move.to;
  return move.group + (move.from.empty() ? "" : " from " + move.from) +
         (move.to.empty() ? "" : " to " + move.to);
}

Result<AdminClient::Moves> PlanAndMove(const Surveyor& surveyor, const Planner& planner) {
  Result<AdminClient::Moves> plan = AdminClient::Moves{};
  const Result<Survey> survey = surveyor.TakeUntil([&](const Survey& found) {
    plan = planner(found);
    return plan ? Status::Ok() : plan.error();
  });
  if (!survey) return survey.error();
  std::vector<GroupTask> tasks;
  for (const ReplicaMove& move : *plan) {
    const bool is_led =
        survey->groups.contains(move.group) && !survey->groups.at(move.group).leader.empty();
    tasks.push_back({TitleOfMove(move),
                     [&] { return detail::Mover(surveyor, *survey, move).Run(); },
                     is_led ? move.to : detail::kLeaderlessRisk});
  }
  if (Status done = RunTasks(tasks, LogOf(surveyor)); !done.ok()) return done;
  return plan;
}

// The goal is reached only when a new survey leaves nothing to do.
Result<AdminClient::Moves> MoveUntilDone(const Surveyor& surveyor, const Planner& planner) {
  constexpr int kRoundsMax = 20;
  AdminClient::Moves all;
  for (int round = 0; round < kRoundsMax; ++round) {
    Result<AdminClient::Moves> moved = PlanAndMove(surveyor, planner);
    if (!moved) return moved;
    if (moved->empty()) return all;
    if (moved->size() > 1) surveyor.Say(Severity::kInfo, "looking for what is left to do");
    for (const ReplicaMove& move : *moved)
      if (!move.to.empty() && std::ranges::count(all, move) == 0) all.push_back(move);
    std::this_thread::sleep_for(2 * detail::kBetweenLooksAtGoal);  // a survey may be that old
  }
  return Status(ErrorCode::kUnavailable,
                "replicas keep changing: see whether somebody else moves them");
}

Status FoundOnHosts(const Surveyor& surveyor, const Survey& survey, const detail::NewGroup& group) {
  detail::FoundReplica order;
  for (const MemberInfo& founder : group.founders)
    order.servers.push_back(founder.name + "=" + founder.peer_address + "," +
                            founder.client_address);
  for (const MemberInfo& founder : group.founders) {
    const auto made = surveyor.LinkTo(*survey.FindHost(founder.name))->Ask({group.name, order});
    if (!made) return made.error().Annotate("host " + founder.name);
  }
  return Status::Ok();
}

Status CheckAllServe(const Survey& survey, const std::vector<detail::NewGroup>& groups) {
  for (const detail::NewGroup& group : groups) {
    for (const MemberInfo& founder : group.founders) {
      const HostInfo* const host = survey.FindHost(founder.name);
      const ReplicaInfo* const replica = host != nullptr ? host->ReplicaOf(group.name) : nullptr;
      if (replica != nullptr && replica->verdict.is_ready && replica->members &&
          detail::IsFounded(*replica->members))
        continue;
      return {ErrorCode::kUnavailable,
              group.name + " on host " + founder.name + " is " +
                  (replica != nullptr ? Describe(replica->verdict) : "out of reach")};
    }
  }
  return Status::Ok();
}

// Returns `if_absent` if no member has that name.
Result<std::string> ChangeMember(const AdminClient& admin, const std::string& group,
                                 const std::string& member,
                                 Future<std::string> (Client::*change)(std::string),
                                 Result<std::string> if_absent) {
  const Result<Survey> survey = admin.TakeSurvey();
  const Result<ClientOptions> options = survey ? admin.OptionsOf(*survey, group) : survey.error();
  const auto client = options ? Client::Make(*options) : options.error();
  if (!client) return client.error();
  const Result<MembersStatus> members = (*client)->AskForMembers().get();
  if (!members)
    return Status(ErrorCode::kUnavailable, "no majority answers: " + members.error().message());
  if (detail::MemberNamed(*members, member) == nullptr) return if_absent;
  // A second call would remove the other.
  const auto has_name = [&](const MemberStatus& each) { return each.member.name == member; };
  if (std::ranges::count_if(members->members, has_name) > 1)
    return Status(ErrorCode::kUnavailable,
                  member + " is being repaired: let that finish, or drain it");
  return detail::AwaitChange((**client.*change)(member), options->timeout);
}

}  // namespace

Result<std::unique_ptr<AdminClient>> AdminClient::Make(const ClientOptions& options) {
  auto surveyor = Surveyor::Make(options);
  if (!surveyor) return surveyor.error();
  return std::unique_ptr<AdminClient>(new AdminClient(*std::move(surveyor)));
}

AdminClient::AdminClient(std::unique_ptr<Surveyor> surveyor) : surveyor_(std::move(surveyor)) {}

AdminClient::~AdminClient() = default;

Result<Survey> AdminClient::TakeSurvey() const {
  return surveyor_->TakeUntil([](const Survey& /*any*/) { return Status::Ok(); });
}

Result<ClientOptions> AdminClient::OptionsOf(const Survey& survey, const std::string& group) const {
  return surveyor_->OptionsOf(survey, group);
}

Result<std::string> AdminClient::HandOver(const std::string& group, const std::string& to) {
  return ChangeMember(*this, group, to, &Client::HandOver,
                      Status(ErrorCode::kNotFound, to + " is no member"));
}

Result<std::string> AdminClient::Remove(const std::string& group, const std::string& member) {
  return ChangeMember(*this, group, member, &Client::Remove,
                      member + " is no member, so nothing was done");
}

Result<AdminClient::Names> AdminClient::Create(const Names& groups, const Placement& placement) {
  Result<std::vector<detail::NewGroup>> plan = std::vector<detail::NewGroup>{};
  const Result<Survey> survey = surveyor_->TakeUntil([&](const Survey& found) {
    plan = detail::PlanCreation(found, groups, placement);
    return plan ? Status::Ok() : plan.error();
  });
  if (!survey) return survey.error();
  Names created;
  std::vector<GroupTask> tasks;
  for (const detail::NewGroup& group : *plan)
    tasks.push_back({created.emplace_back(group.name),
                     [&] { return FoundOnHosts(*surveyor_, *survey, group); }, "a founder"});
  if (Status made = RunTasks(tasks, LogOf(*surveyor_)); !made.ok()) return made;
  const Result<Survey> after =
      surveyor_->TakeUntil([&](const Survey& found) { return CheckAllServe(found, *plan); });
  if (!after) return after.error();
  return created;
}

Result<AdminClient::Names> AdminClient::Abandon(const std::string& group, Loss loss) {
  const Result<Survey> survey = surveyor_->TakeUntil([&](const Survey& found) {
    return loss == Loss::kFounder && found.groups.contains(group)
               ? detail::CheckHasNeverServed(found, group)
               : Status::Ok();
  });
  if (!survey) return survey.error();
  if (const auto options = OptionsOf(*survey, group);
      options && loss == Loss::kMajority &&
      (!survey->groups.at(group).leader.empty() || FetchMembers(*options, {})))
    return Status(ErrorCode::kConflict, group + " has a majority");
  for (const HostInfo& host : survey->hosts) {
    const ReplicaInfo* const replica = host.ReplicaOf(group);
    if (replica == nullptr) continue;
    const auto done = surveyor_->LinkTo(host)->Ask({group, detail::SetReplicaAside{replica->node}});
    if (!done) return done.error().Annotate("host " + host.self.name);
  }
  return survey->groups.contains(group) ? Names{group} : Names{};
}

Result<AdminClient::Moves> AdminClient::Move(const ReplicaMove& move) {
  return PlanAndMove(*surveyor_,
                     [&](const Survey& survey) { return detail::PlanMove(survey, move); });
}

Result<AdminClient::Moves> AdminClient::Drain(const std::string& host, const Names& to) {
  bool was_known = false;
  return MoveUntilDone(*surveyor_, [&](const Survey& survey) -> Result<Moves> {
    if (!std::exchange(was_known, true)) {
      if (Status known = detail::CheckKnown(survey, host); !known.ok()) return known;
      if (const HostInfo* source = survey.FindHost(host);
          source != nullptr && !source->trouble.ok())
        surveyor_->Say(
            Severity::kWarning,
            "host " + host +
                " does not answer, so a group that only it has is not seen, and is not moved");
    }
    return detail::PlanDrain(survey, host, to);
  });
}

Result<AdminClient::Moves> AdminClient::Balance(const Names& hosts) {
  std::set<std::string> told;
  return MoveUntilDone(*surveyor_, [&](const Survey& survey) {
    for (const HostInfo& host : survey.hosts) {
      if (hosts.empty() && host.IsDrained() && told.insert(host.self.name).second)
        surveyor_->Say(
            Severity::kInfo,
            "host " + host.self.name + " is drained, and gets nothing unless the hosts are named");
    }
    return detail::PlanBalance(survey, hosts);
  });
}

Result<AdminClient::Moves> AdminClient::Repair(const std::string& host) {
  return MoveUntilDone(*surveyor_,
                       [&](const Survey& survey) { return detail::PlanRepair(survey, host); });
}

Result<AdminClient::Names> AdminClient::Erase(const std::string& host, const Names& even_if_lost) {
  const Result<Survey> survey = surveyor_->TakeUntil(
      [&](const Survey& found) { return detail::CheckTakesOrders(found, host); });
  if (!survey) return survey.error();
  const HostInfo& keeper = *survey->FindHost(host);
  const auto erase = [&](const std::string& group) -> Status {
    const Result<ClientOptions> options = OptionsOf(*survey, group);
    const Result<MembersReport> report = options ? FetchMembers(*options, {}) : options.error();
    if (!report && std::ranges::count(even_if_lost, group) == 0)
      return {ErrorCode::kUnavailable,
              "its data is kept, since no majority answers: " + report.error().message()};
    const auto erased = surveyor_->LinkTo(keeper)->Ask({group, detail::EraseSetAside{}});
    return erased ? Status::Ok() : erased.error();
  };
  std::vector<GroupTask> tasks;
  tasks.reserve(keeper.set_aside.size());
  for (const std::string& group : keeper.set_aside)
    tasks.push_back({group, std::bind_front(erase, group)});
  if (Status erased = RunTasks(tasks, LogOf(*surveyor_)); !erased.ok()) return erased;
  return keeper.set_aside;
}

}  // namespace paxos::service
