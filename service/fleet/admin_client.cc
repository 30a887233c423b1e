#include <algorithm>
#include <mutex>
#include <ranges>
#include <set>
#include <thread>
#include <tuple>
#include <utility>

#include "net/runtime.h"
#include "quorate/admin.h"
#include "service/client/inquiries.h"
#include "service/fleet/backups.h"
#include "service/fleet/claims.h"
#include "service/fleet/mismatches.h"
#include "service/fleet/mover.h"
#include "service/fleet/plans.h"
#include "service/fleet/tasks.h"

namespace paxos::service {
namespace {

using detail::FleetSurvey;
using detail::GroupTask;
using detail::Surveyor;
using Planner = std::function<Result<AdminClient::Moves>(const FleetSurvey&)>;

std::string TitleOfMove(const ReplicaMove& move) {
  if (move.from == move.to) return move.group + " on " + move.to;
  return move.group + (move.from.empty() ? "" : " from " + move.from) +
         (move.to.empty() ? "" : " to " + move.to);
}

struct PlannedRound {
  FleetSurvey survey{};
  AdminClient::Moves moves{};
};

Result<PlannedRound> PlanRound(const Surveyor& surveyor, const Planner& planner) {
  Result<AdminClient::Moves> plan = AdminClient::Moves{};
  Result<FleetSurvey> survey = surveyor.TakeUntil([&](const FleetSurvey& found) {
    if (Status one = detail::CheckIsOneFleet(found); !one.ok()) return one;
    plan = planner(found);
    return plan ? Status::Ok() : plan.error();
  });
  if (!survey) return survey.error();
  surveyor.Share(*survey);
  return PlannedRound{*std::move(survey), *std::move(plan)};
}

// Adds the moves that have succeeded to `done`.
Status RunRound(const Surveyor& surveyor, const PlannedRound& round, AdminClient::Moves& done) {
  std::vector<GroupTask> tasks;
  for (const ReplicaMove& move : round.moves) {
    const auto group = round.survey.groups.find(move.group);
    const bool is_led = group != round.survey.groups.end() && !group->second.leader.empty();
    tasks.push_back({TitleOfMove(move),
                     [&] { return detail::Mover(surveyor, round.survey, move).Run(); },
                     is_led ? move.to : detail::kLeaderlessRisk});
  }
  Status outcome = RunTasks(tasks, surveyor.log());
  for (const auto& [move, task] : std::views::zip(round.moves, tasks))
    if (task.has_succeeded && !move.to.empty() && !std::ranges::contains(done, move))
      done.push_back(move);
  return outcome;
}

// The goal is reached only when a new survey leaves nothing to do. A step may be refused because
// another command has changed its group or host, so a refusal counts only if no new step is left.
Result<AdminClient::Moves> MoveUntilDone(const Surveyor& surveyor, const Planner& planner) {
  constexpr int kRoundsMax = 20;
  AdminClient::Moves done;
  AdminClient::Moves last;
  Status refusal;
  for (int round = 0; round < kRoundsMax; ++round) {
    const Result<PlannedRound> plan = PlanRound(surveyor, planner);
    if (!plan) return refusal.ok() ? plan.error() : refusal;
    if (plan->moves.empty()) {
      std::ranges::stable_sort(done, {}, &ReplicaMove::group);
      return done;
    }
    const auto was_tried = [&](const ReplicaMove& move) {
      return std::ranges::count(last, move) > 0;
    };
    if (!refusal.ok() && std::ranges::all_of(plan->moves, was_tried)) return refusal;
    last = plan->moves;
    refusal = RunRound(surveyor, *plan, done);
    if (!refusal.ok() && refusal.code() != ErrorCode::kConflict &&
        refusal.code() != ErrorCode::kNotFound)
      return refusal;
    if (last.size() > 1) surveyor.Say(Severity::kInfo, "looking for what is left to do");
    std::this_thread::sleep_for(2 * detail::kBetweenLooksAtGoal);  // a survey may be that old
  }
  if (!refusal.ok()) return refusal;
  return Status(ErrorCode::kUnavailable,
                "replicas keep changing: see whether somebody else moves them");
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

Result<AdminClient::Names> SetHold(const AdminClient& admin, const std::string& only,
                                   const detail::HoldInquiry& goal, const Log& log) {
  const Result<Survey> survey = admin.TakeSurvey();
  if (!survey) return survey.error();
  std::mutex mutex;
  AdminClient::Names done;
  const auto set = [&](const std::string& group, const ClientOptions& options) {
    const Result<std::string> outcome = detail::AwaitGoal(options, goal);
    if (!outcome) return outcome.error();
    const std::lock_guard lock(mutex);
    done.push_back(group);
    return Status::Ok();
  };
  if (Status all = detail::ForEachGroup(admin, *survey, only, set, log); !all.ok()) return all;
  std::ranges::sort(done);
  return done;
}

}  // namespace

Result<std::unique_ptr<AdminClient>> AdminClient::Make(const ClientOptions& options) {
  auto surveyor = Surveyor::Make(options);
  if (!surveyor) return surveyor.error();
  return std::unique_ptr<AdminClient>(new AdminClient(*std::move(surveyor)));
}

AdminClient::AdminClient(std::unique_ptr<Surveyor> surveyor) : surveyor_(std::move(surveyor)) {}

AdminClient::~AdminClient() {
  if (surveyor_->MustLeak()) std::ignore = surveyor_.release();
}

Result<Survey> AdminClient::TakeSurvey() const {
  auto survey = surveyor_->TakeUntil([](const Survey& /*any*/) { return Status::Ok(); });
  if (!survey) return survey.error();
  return static_cast<Survey&&>(*survey);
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

Result<AdminClient::Names> AdminClient::HoldLevel(const std::string& group) {
  return SetHold(*this, group, {.holds = true}, surveyor_->log());
}

Result<AdminClient::Names> AdminClient::ReleaseLevel(const std::string& group) {
  return SetHold(*this, group, {.holds = false}, surveyor_->log());
}

Result<std::string> AdminClient::Keep(const std::string& group, const std::string& member) {
  const Result<Survey> survey = TakeSurvey();
  Result<ClientOptions> options = survey ? OptionsOf(*survey, group) : survey.error();
  if (!options) return options.error();
  const auto info = group.empty() ? survey->groups.begin() : survey->groups.find(group);
  const MemberInfo* const keeper =
      info == survey->groups.end() ? nullptr : detail::MemberNamed(info->second.members, member);
  if (keeper == nullptr) return Status(ErrorCode::kNotFound, member + " is no member");
  const HostInfo* const host = survey->FindHost(member);
  if (host == nullptr || !host->trouble.ok())
    return Status(ErrorCode::kUnavailable, member + " does not answer: start it first");
  options->servers = host->address;
  return detail::AwaitGoal(*options, detail::KeepInquiry{keeper->node, net::DrawFromSystem() | 1U});
}

Result<std::string> AdminClient::MergeFleets() {
  const Result<FleetSurvey> survey = surveyor_->TakeUntil([](const FleetSurvey& found) {
    if (Status can = detail::CheckCanMergeFleets(found); !can.ok()) return can;
    return detail::CheckAllAnswer(found, ". Start it, or drain it and leave its address out");
  });
  if (!survey) return survey.error();
  if (std::ranges::none_of(survey->hosts, detail::KeepsRegister))
    return Status(ErrorCode::kInvalidArgument, "only hosts belong to a fleet");
  if (Status told = surveyor_->Publish(*survey, {}); !told.ok()) return told;
  return std::string("these hosts are one fleet");
}

Result<AdminClient::Moves> AdminClient::Move(const ReplicaMove& move) {
  const Result<PlannedRound> plan = PlanRound(
      *surveyor_, [&](const FleetSurvey& survey) { return detail::PlanMove(survey, move); });
  if (!plan) return plan.error();
  Moves done;
  if (Status moved = RunRound(*surveyor_, *plan, done); !moved.ok()) return moved;
  return done;
}

// The host is claimed before the first plan is made, so of two drains at least one sees the other.
Result<AdminClient::Moves> AdminClient::Drain(const std::string& host, const Names& to) {
  detail::Claims claims(*surveyor_, detail::Claims::Purpose::kDraining);
  const Result<FleetSurvey> first = surveyor_->TakeUntil([&](const FleetSurvey& survey) {
    if (Status one = detail::CheckIsOneFleet(survey); !one.ok()) return one;
    if (Status known = detail::CheckKnown(survey, host); !known.ok()) return known;
    const HostInfo* const source = survey.FindHost(host);
    return source != nullptr && claims.Lacks(*source) ? claims.Take(*source) : Status::Ok();
  });
  if (!first) return first.error();
  if (const HostInfo* source = first->FindHost(host); source != nullptr && !source->trouble.ok())
    surveyor_->Say(Severity::kWarning,
                   "host " + host + " does not answer, so a group that only it has is not moved");
  return MoveUntilDone(*surveyor_, [&](const FleetSurvey& survey) -> Result<Moves> {
    if (const HostInfo* source = survey.FindHost(host);
        source != nullptr && claims.Lacks(*source)) {
      if (Status taken = claims.Take(*source); !taken.ok()) return taken;
    }
    return detail::PlanDrain(survey, host, to);
  });
}

Result<AdminClient::Moves> AdminClient::Balance(const Names& hosts) {
  std::set<std::string> told;
  return MoveUntilDone(*surveyor_, [&](const FleetSurvey& survey) {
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
                       [&](const FleetSurvey& survey) { return detail::PlanRepair(survey, host); });
}

Result<AdminClient::Names> AdminClient::Erase(const std::string& host, const Names& even_if_lost) {
  const Result<FleetSurvey> survey = surveyor_->TakeUntil([&](const FleetSurvey& found) {
    const HostInfo* const one = found.FindHost(host);
    return one != nullptr && one->is_retired && one->trouble.ok()
               ? Status::Ok()
               : detail::CheckTakesOrders(found, host);
  });
  if (!survey) return survey.error();
  const HostInfo& keeper = *survey->FindHost(host);
  const auto erase = [&](const std::string& group) -> Status {
    const Result<ClientOptions> options = OptionsOf(*survey, group);
    const Result<MembersReport> report = options ? FetchMembers(*options, {}) : options.error();
    if (!report && !detail::IsDeleted(*survey, group) &&
        std::ranges::count(even_if_lost, group) == 0)
      return {ErrorCode::kUnavailable,
              "its data is kept, since no majority answers: " + report.error().message()};
    const auto erased = surveyor_->LinkTo(keeper)->Ask({group, detail::EraseSetAside{}});
    return erased ? Status::Ok() : erased.error();
  };
  std::vector<GroupTask> tasks;
  tasks.reserve(keeper.set_aside.size());
  for (const std::string& group : keeper.set_aside)
    tasks.push_back({group, std::bind_front(erase, group)});
  if (Status erased = RunTasks(tasks, surveyor_->log()); !erased.ok()) return erased;
  return keeper.set_aside;
}

}  // namespace paxos::service
