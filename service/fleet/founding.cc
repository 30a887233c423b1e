#include "service/fleet/founding.h"

#include <ranges>

#include "service/common/names.h"
#include "service/fleet/mismatches.h"
#include "service/fleet/tasks.h"

namespace paxos::service {
namespace detail {
namespace {

bool HasItsInstanceId(const ReplicaInfo& replica) {
  return replica.instance.id != InstanceId{} || replica.members->levels.core < kInstanceLevel;
}

Status CheckAllServe(const FleetSurvey& survey, const std::vector<NewGroup>& groups) {
  for (const NewGroup& group : groups) {
    for (const MemberInfo& founder : group.founders) {
      const HostInfo* const host = survey.FindHost(founder.name);
      const ReplicaInfo* const replica = host != nullptr ? host->ReplicaOf(group.name) : nullptr;
      if (replica != nullptr && replica->verdict.is_ready && replica->members &&
          IsFounded(*replica->members) && HasItsInstanceId(*replica))
        continue;
      return {ErrorCode::kUnavailable,
              group.name + " on host " + founder.name + " is " +
                  (replica != nullptr ? Describe(replica->verdict) : "out of reach")};
    }
  }
  return Status::Ok();
}

}  // namespace

// After silence nothing is undone: the next run of the command goes on with the same founders.
Status FoundOnHosts(const Surveyor& surveyor, const FleetSurvey& survey, const Claims& claims,
                    const NewGroup& group) {
  const auto servers =
      std::ranges::to<std::vector>(group.founders | std::views::transform(ServerTextOf));
  for (const MemberInfo& founder : group.founders) {
    const HostInfo& host = *survey.FindHost(founder.name);
    const HostRequest order{group.name, FoundInstance{claims.token(), servers, group.origin}};
    const auto made =
        (group.origin.backup ? surveyor.SlowLinkTo(host) : surveyor.LinkTo(host))->Ask(order);
    if (made) continue;
    if (made.error().code() != ErrorCode::kUnavailable)
      UndoOnHosts(surveyor, survey, claims, group);
    return made.error().Annotate("host " + founder.name);
  }
  return Status::Ok();
}

void UndoOnHosts(const Surveyor& surveyor, const FleetSurvey& survey, const Claims& claims,
                 const NewGroup& group) {
  for (const MemberInfo& founder : group.founders) {
    const HostInfo& host = *survey.FindHost(founder.name);
    const UndoFounding order{claims.token(), FounderIdIn(group.origin, group.name, founder.name)};
    if (const auto undone = surveyor.LinkTo(host)->Ask({group.name, order}); !undone)
      surveyor.Say(Severity::kWarning, group.name + " may be left on host " + founder.name + ": " +
                                           undone.error().message());
  }
}

Result<FleetSurvey> AwaitFounding(const Surveyor& surveyor, const std::vector<NewGroup>& groups) {
  Result<FleetSurvey> after =
      surveyor.TakeUntil([&](const FleetSurvey& found) { return CheckAllServe(found, groups); });
  if (after) surveyor.Share(*after);
  return after;
}

}  // namespace detail

Result<AdminClient::Names> AdminClient::Create(const Names& groups, const Placement& placement) {
  Result<std::vector<detail::NewGroup>> plan = std::vector<detail::NewGroup>{};
  detail::Claims claims(*surveyor_, detail::Claims::Purpose::kFounding);
  const Result<detail::FleetSurvey> survey =
      claims.SurveyUntil([&](const detail::FleetSurvey& found) {
        for (const std::string& group : groups)
          if (Status named = surveyor_->CheckIsNamed(group); !named.ok()) return named;
        plan = PlanCreation(found, groups, placement);
        return plan ? CheckIsOneFleet(found, groups) : plan.error();
      });
  if (!survey) return survey.error();
  surveyor_->Share(*survey);
  if (plan->empty()) return Names{};
  Names created;
  std::vector<detail::GroupTask> tasks;
  for (const detail::NewGroup& group : *plan)
    tasks.push_back({created.emplace_back(group.name),
                     [&] { return FoundOnHosts(*surveyor_, *survey, claims, group); },
                     "a founder"});
  if (Status made = RunTasks(tasks, surveyor_->log()); !made.ok()) return made;
  // Until the first groups are shared, the next command could take their hosts for several fleets.
  if (!survey->known.groups().empty()) claims.Release();
  const Result<detail::FleetSurvey> after = AwaitFounding(*surveyor_, *plan);
  if (!after) return after.error();
  return created;
}

}  // namespace paxos::service
