#include "service/fleet/ending.h"

#include <algorithm>
#include <set>

#include "net/service/certificates.h"
#include "service/client/inquiries.h"
#include "service/files/host_directory.h"
#include "service/fleet/claims.h"
#include "service/fleet/creation_plan.h"
#include "service/fleet/mismatches.h"

namespace paxos::service {
namespace detail {
namespace {

using GroupNames = AdminClient::Names;

// What a command ends.
struct EndingPlan {
  Register news{};
  GroupNames groups{};  // of which something was still to be ended
};

bool IsOnSomeHost(const FleetSurvey& survey, const std::string& group) {
  return std::ranges::any_of(
      survey.hosts, [&](const HostInfo& host) { return host.ReplicaOf(group) != nullptr; });
}

// An instance that was replaced gets the fate too, or the name would still be expected.
void EndAllOf(const FleetSurvey& survey, const std::string& group, Fate fate, EndingPlan& ending) {
  bool has_news = IsOnSomeHost(survey, group);
  const auto end = [&](const InstanceKey& key, InstanceRecord record) {
    has_news = has_news || record.fate < fate;
    record.fate = std::max(record.fate, fate);
    ending.news.Note(group, key, record);
  };
  for (const auto& [key, record] : survey.known.InstancesOf(group)) end(key, record);
  for (const LivingInstance& each : LivingInstancesOf(survey, group)) end(each.key, each.record);
  if (has_news) ending.groups.push_back(group);
}

Status EndTwin(const FleetSurvey& survey, const std::string& group, const std::string& instance,
               EndingPlan& ending) {
  for (const auto& [key, record] : survey.known.InstancesOf(group)) {
    if (ShortText(key) != instance || record.fate == Fate::kLiving) continue;
    ending.news.Note(group, key, record);
    return Status::Ok();
  }
  for (LivingInstance each : LivingInstancesOf(survey, group)) {
    if (ShortText(each.key) != instance) continue;
    each.record.fate = Fate::kDeleted;
    ending.news.Note(group, each.key, each.record);
    ending.groups.push_back(group);
    return Status::Ok();
  }
  return {ErrorCode::kNotFound, group + " has no instance " + instance};
}

Status PlanDeletion(const Surveyor& surveyor, const FleetSurvey& survey, const std::string& group,
                    const std::string& instance, EndingPlan& ending) {
  if (Status named = CheckGroupName(group); !named.ok()) return named.Annotate("group " + group);
  if (survey.known.InstancesOf(group).empty() && !IsOnSomeHost(survey, group))
    return surveyor.OptionsOf(survey, group).error();
  if (Status can = CheckCanEnd(survey, group); !can.ok()) return can;
  if (std::ranges::none_of(survey.hosts, KeepsRegister))
    return {ErrorCode::kUnavailable, "all hosts that answer are retired"};
  if (!instance.empty()) return EndTwin(survey, group, instance, ending);
  EndAllOf(survey, group, Fate::kDeleted, ending);
  return Status::Ok();
}

// Another fleet that heard of the ending would have an instance id in common with this one.
Result<FleetSurvey> OnlyFleetOf(FleetSurvey survey, const Register& ended) {
  if (survey.fleets.empty()) return survey;
  const auto fleet = std::ranges::find_if(
      survey.fleets, [&](const Fleet& each) { return each.known.IsOfSameFleet(ended); });
  if (fleet == survey.fleets.end()) return CheckIsOneFleet(survey);
  std::erase_if(survey.hosts, [&](const HostInfo& host) {
    return !std::ranges::contains(fleet->addresses, host.address);
  });
  survey.known = fleet->known;
  return survey;
}

// A founding may have drawn its id meanwhile. Any other instance is not this command's to end.
Register EndingsOfNewIds(const FleetSurvey& survey, const Register& ended) {
  Register news;
  for (const auto& [group, instances] : ended.groups()) {
    for (LivingInstance each : LivingInstancesOf(survey, group)) {
      for (const auto& [key, record] : instances) {
        if (key.id != InstanceId{} || each.key == key || !MayBeSame(key, each.key)) continue;
        each.record.fate = record.fate;
        news.Note(group, each.key, each.record);
      }
    }
  }
  return news;
}

Status CheckIsBeyondHope(const Surveyor& surveyor, const FleetSurvey& survey,
                         const std::string& group, AdminClient::Loss loss) {
  if (Status single = CheckHasNoTwins(survey); !single.ok()) return single;
  if (Status one = CheckIsOneFleet(survey); !one.ok()) return one;
  if (loss == AdminClient::Loss::kFounder) {
    if (survey.groups.contains(group)) return CheckHasNeverServed(survey, group);
    if (!survey.known.Expects(group)) return Status::Ok();
    return {ErrorCode::kConflict, group + " has served, by what the register says"};
  }
  const auto options = surveyor.OptionsOf(survey, group);
  if (options && (!survey.groups.at(group).leader.empty() || FetchMembers(*options, {})))
    return {ErrorCode::kConflict, group + " has a majority"};
  return Status::Ok();
}

Status CheckMayRetire(const FleetSurvey& survey) {
  if (Status one = CheckIsOneFleet(survey); !one.ok()) return one;
  for (const HostInfo& host : survey.hosts) {
    if (host.hidden > 0)
      return {ErrorCode::kNotPermitted, "retiring takes a certificate that names all groups"};
  }
  return Status::Ok();
}

// Without this, a misspelled name would be retired while the real one keeps its rights.
Status CheckIsSeen(const Surveyor& surveyor, const FleetSurvey& survey, const HasSeenName& asked) {
  std::string unasked;
  for (const HostInfo& host : survey.hosts) {
    if (host.is_retired || host.is_gone) continue;
    const auto seen = host.trouble.ok() ? surveyor.QuickLinkTo(host)->Ask({.body = asked})
                                        : Result<HostInfo>(host.trouble);
    if (seen) return Status::Ok();
    if (seen.error().code() != ErrorCode::kNotFound)
      unasked = " (" + host.address + " cannot tell: " + seen.error().message() + ")";
  }
  return Status(ErrorCode::kInvalidArgument,
                std::string("no host has seen a ") + (asked.is_host ? "host " : "user ") +
                    asked.name + " since its start" + unasked +
                    ", so nothing was retired. If the name is spelled right, add --even-if-unknown")
      .WithoutEffect();
}

// Those that answer get it first, since a key may be in the wrong hands.
Status TellAllOfRetirement(const Surveyor& surveyor, const FleetSurvey& survey,
                           const Register& news, const std::string& leaving_host) {
  if (Status told = surveyor.Publish(survey, news); !told.ok()) return told;
  for (const HostInfo& host : survey.hosts) {
    if (host.is_retired || host.is_gone || KeepsRegister(host) ||
        (!leaving_host.empty() && host.self.name == leaving_host))
      continue;
    if (host.trouble.ok())
      return {ErrorCode::kForeign, "the server at " + host.address +
                                       " keeps no register, so the certificate still works there. "
                                       "Only hosts do"};
    return {ErrorCode::kUnavailable,
            SilenceOf(host).message() +
                ". The others refuse the certificate, and tell that host when it is back"};
  }
  return Status::Ok();
}

Status CheckIsCertifiable(const std::string& name) {
  if (net::IsCertifiableUser(name)) return Status::Ok();
  return {ErrorCode::kInvalidArgument, "no certificate can name \"" + name + "\""};
}

}  // namespace

Status CheckCanEnd(const FleetSurvey& survey, const std::string& group) {
  for (const HostInfo& host : survey.hosts) {
    const ReplicaInfo* const replica = host.is_retired ? nullptr : host.ReplicaOf(group);
    if (replica == nullptr) continue;
    if (!host.has_factory)
      return {ErrorCode::kInvalidArgument,
              host.self.name + " has " + group + ", and is no host with a factory"};
  }
  return Status::Ok();
}

// A directory that does not say what it is needs an order.
Result<FleetSurvey> AwaitSetAside(const Surveyor& surveyor, const GroupNames& groups) {
  constexpr int kPatiencesOfSettingAside = 3;
  const auto check = [&](const FleetSurvey& survey) {
    Status waits;
    for (const HostInfo& host : survey.hosts) {
      for (const std::string& group : groups) {
        const ReplicaInfo* const replica = host.is_retired ? nullptr : host.ReplicaOf(group);
        if (replica == nullptr) continue;
        const bool is_unknown = replica->instance == InstanceKey{};
        const bool is_wanted = is_unknown && !LivingInstancesOf(survey, group).empty();
        if (is_unknown ? is_wanted : !survey.known.HasEnded(group, replica->instance)) continue;
        waits = {ErrorCode::kUnavailable, "host " + host.self.name + " still has " + group};
        if (!is_unknown) continue;
        const auto done = surveyor.LinkTo(host)->Ask({group, SetReplicaAside{replica->node}});
        if (!done) return done.error().Annotate("host " + host.self.name);
      }
    }
    return waits;
  };
  return surveyor.TakeUntil(check, kPatiencesOfSettingAside);
}

}  // namespace detail

Result<AdminClient::Names> AdminClient::Delete(const Names& groups, const std::string& instance) {
  detail::Claims claims(*surveyor_, detail::Claims::Purpose::kFounding);
  detail::EndingPlan ending;
  Result<detail::FleetSurvey> survey = claims.SurveyUntil([&](const detail::FleetSurvey& found) {
    ending = {};
    for (const std::string& group : std::set(groups.begin(), groups.end())) {
      if (Status planned = detail::PlanDeletion(*surveyor_, found, group, instance, ending);
          !planned.ok())
        return planned;
    }
    if (!instance.empty()) return Status::Ok();
    const Status single = CheckHasNoTwins(found);
    return single.ok() ? CheckIsOneFleet(found) : single;
  });
  if (!survey) return survey.error();
  detail::Register news = ending.news;
  do {
    if (survey = detail::OnlyFleetOf(*std::move(survey), ending.news); !survey)
      return survey.error();
    if (Status told = surveyor_->Publish(*survey, news); !told.ok()) return told;
    if (survey = AwaitSetAside(*surveyor_, groups); !survey) return survey.error();
    news = detail::EndingsOfNewIds(*survey, news);
  } while (!survey->known.Includes(news));
  for (const HostInfo& host : survey->hosts) {
    if (!host.trouble.ok() && !ending.groups.empty())
      surveyor_->Say(Severity::kWarning, detail::SilenceOf(host).message() +
                                             ". The other hosts tell it when it is back");
  }
  return ending.groups;
}

Result<AdminClient::Names> AdminClient::Abandon(const std::string& group, Loss loss) {
  detail::Claims claims(*surveyor_, detail::Claims::Purpose::kFounding);
  const Result<detail::FleetSurvey> survey =
      claims.SurveyUntil([&](const detail::FleetSurvey& found) {
        return detail::CheckIsBeyondHope(*surveyor_, found, group, loss);
      });
  if (!survey) return survey.error();
  detail::EndingPlan ending;
  detail::EndAllOf(*survey, group, detail::Fate::kAbandoned, ending);
  for (const HostInfo& host : survey->hosts) {
    const ReplicaInfo* const replica = host.ReplicaOf(group);
    if (replica == nullptr || !paxos::detail::IsAtWork(replica->verdict)) continue;
    return Status(ErrorCode::kUnavailable, group + " still serves on host " + host.self.name);
  }
  if (Status told = surveyor_->Publish(*survey, ending.news); !told.ok()) return told;
  for (const HostInfo& host : survey->hosts) {
    const ReplicaInfo* const replica = host.ReplicaOf(group);
    if (replica == nullptr) continue;
    const auto done = surveyor_->LinkTo(host)->Ask({group, detail::SetReplicaAside{replica->node}});
    if (!done) return done.error().Annotate("host " + host.self.name);
  }
  return ending.groups;
}

Result<std::string> AdminClient::RetireHost(const std::string& host, IfUnknown if_unknown) {
  if (Status named = detail::CheckIsCertifiable(host); !named.ok()) return named;
  const Result<detail::FleetSurvey> survey = surveyor_->TakeUntil([&](const detail::FleetSurvey&
                                                                          found) -> Status {
    for (const auto& [name, group] : found.groups) {
      if (detail::MemberNamed(group.members, host) != nullptr)
        return {ErrorCode::kConflict, host + " is a member of " + name + ": drain it first"};
    }
    for (const auto& [name, mismatch] : found.mismatches) {
      for (const detail::LivingInstance& each : LivingInstancesOf(found, name)) {
        if (each.record.homes.contains(host) && !found.known.retired_hosts().contains(host))
          return {ErrorCode::kConflict,
                  host + " may have the only copy of a group: " + mismatch.status.message()};
      }
    }
    const HostInfo* const same = found.FindHost(host);
    if (same != nullptr && !same->is_retired && !same->replicas.empty())
      return {ErrorCode::kConflict,
              host + " has " + same->replicas.front().group + ": drain it first"};
    for (const auto& [name, group] : found.groups) {
      if (group.members.members.empty())
        return {ErrorCode::kUnavailable, "no replica of " + name + " runs, so it may need " + host};
    }
    return Status::Ok();
  });
  if (!survey) return survey.error();
  if (Status may = detail::CheckMayRetire(*survey); !may.ok()) return may;
  if (if_unknown == IfUnknown::kRefuse && !CheckKnown(*survey, host).ok()) {
    if (Status seen = detail::CheckIsSeen(*surveyor_, *survey, {.name = host, .is_host = true});
        !seen.ok())
      return seen;
  }
  detail::Register news;
  news.RetireHost(host);
  if (Status told = detail::TellAllOfRetirement(*surveyor_, *survey, news, host); !told.ok())
    return told;
  return "host " + host + " is retired, and its name cannot be used again";
}

Result<std::string> AdminClient::RetireUser(const std::string& user, IfUnknown if_unknown) {
  if (Status named = detail::CheckIsCertifiable(user); !named.ok()) return named;
  if (user == kAdminUser)
    return Status(ErrorCode::kConflict,
                  "nobody else could administer the hosts: replace the authority instead");
  if (!surveyor_->has_tls())
    return Status(ErrorCode::kConflict, "without TLS the hosts know no users");
  const Result<detail::FleetSurvey> survey = surveyor_->TakeUntil(detail::CheckMayRetire);
  if (!survey) return survey.error();
  if (std::ranges::all_of(survey->hosts, &HostInfo::is_lone))
    return Status(ErrorCode::kForeign,
                  "a standalone server keeps no register. Add the name to the file retired-users "
                  "in the authority's folder, and copy that file into each server's tls folder");
  if (if_unknown == IfUnknown::kRefuse && !survey->known.retired_users().contains(user)) {
    if (Status seen = detail::CheckIsSeen(*surveyor_, *survey, {.name = user}); !seen.ok())
      return seen;
  }
  detail::Register news;
  news.RetireUser(user);
  if (Status told = detail::TellAllOfRetirement(*surveyor_, *survey, news, ""); !told.ok())
    return told;
  return "user " + user + " is retired, and its name cannot be used again";
}

}  // namespace paxos::service
