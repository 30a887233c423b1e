#include "service/fleet/surveyor.h"

#include <algorithm>
#include <map>
#include <thread>
#include <utility>

#include "net/loop/paths.h"
#include "net/node_loop.h"
#include "net/service/certificates.h"
#include "service/client/inquiries.h"
#include "service/common/in_parallel.h"
#include "service/common/names.h"
#include "service/fleet/mismatches.h"

namespace paxos::service::detail {
namespace {

constexpr std::size_t kHostsAskedAtOnce = 32;

constexpr std::size_t kFetchedRegistersMax = 16;

Status CheckSomeAnswer(const FleetSurvey& survey) {
  std::string troubles;
  ErrorCode code = ErrorCode::kTimeout;
  for (const HostInfo& host : survey.hosts) {
    if (host.trouble.ok()) return Status::Ok();
    if (host.trouble.code() == ErrorCode::kNotPermitted) code = ErrorCode::kNotPermitted;
    if (host.trouble.reason() == ErrorReason::kOldServers) code = ErrorCode::kForeign;
    troubles += (troubles.empty() ? "" : "; ") + host.address + ": " + host.trouble.message();
  }
  return {code, "no server answers: " + troubles};
}

}  // namespace

Result<std::unique_ptr<Surveyor>> Surveyor::Make(const ClientOptions& options) {
  auto self = std::make_unique<Surveyor>();
  const auto given = ParseAddresses(options.servers);
  if (!given) return given.error().Annotate("the list of addresses for clients");
  if (options.timeout <= Duration{})
    return Status(ErrorCode::kInvalidArgument, "timeout must be above 0");
  self->given_ = *given;
  self->options_ = {.tls = net::detail::AbsolutePath(options.tls),
                    .cluster = options.cluster,
                    .timeout = std::min<Duration>(options.timeout, std::chrono::years{1}),
                    .log = options.log};
  if (!options.tls.empty()) {
    const auto tls = net::Tls::Load(options.tls);
    if (!tls) return tls.error();
    const net::Certified who = (*tls)->identity().value_or(net::Certified{});
    const bool is_of_server = who.groups.empty() && who.role == net::Certified::Role::kServer;
    if (who.user != kAdminUser && !is_of_server)
      return Status(ErrorCode::kNotPermitted,
                    options.tls + " does not have a certificate of user admin");
    if (who.groups.empty()) return self;
    self->tls_ = (*tls)->ForGroup(std::nullopt, net::detail::kHostCluster);
  }
  auto groups = GroupsClient::Make({.servers = options.servers, .tls = options.tls});
  if (!groups) return groups.error();
  self->groups_ = *std::move(groups);
  return self;
}

Result<FleetSurvey> Surveyor::TakeUntil(const std::function<Status(const FleetSurvey&)>& accept,
                                        int patiences) const {
  if (owner_.IsInherited()) return BelongsToParent().WithoutEffect();
  if (IsLoopThread())
    return Status(ErrorCode::kInvalidArgument,
                  "an AdminClient waits, so call it on a thread of your own");
  const Instant began = net::Now();
  for (bool has_said = false;; std::this_thread::sleep_for(2 * kBetweenLooksAtGoal)) {
    Result<FleetSurvey> survey = Take();
    const Status status = survey ? accept(*survey) : survey.error();
    if (status.ok()) return survey;
    const bool may_pass =
        status.code() == ErrorCode::kUnavailable || status.code() == ErrorCode::kTimeout;
    if (!may_pass || net::Now() - began >= patiences * patience()) return status;
    if (net::Now() - began > std::chrono::seconds{2} && !std::exchange(has_said, true))
      Say(Severity::kInfo, "waiting: " + status.message());
  }
}

Result<FleetSurvey> Surveyor::Take(const Register& also) const {
  Search search(given_, options_.cluster, also);
  for (Search::Round round; !(round = search.TakeRound()).empty();) {
    std::vector<HostAnswer> answers(round.size());
    InParallel("q-admin", kHostsAskedAtOnce, round.size(),
               [&](std::size_t i) { answers[i] = Ask(round[i].first, round[i].second); });
    search.OnAnswers(round, std::move(answers));
  }
  FleetSurvey survey = search.Conclude();
  if (Status some = CheckSomeAnswer(survey); !some.ok()) {
    const bool lacks_tls = some.code() == ErrorCode::kNotPermitted && options_.tls.empty();
    return lacks_tls ? some.Annotate("give the folder of user admin as the option tls") : some;
  }
  survey.fleets = search.FindFleets();
  survey.one_fleet = CheckIsOneFleet(survey);
  return survey;
}

HostAnswer Surveyor::Ask(const std::string& address, const Search::Wanted& wanted) const {
  HostLink link(address, tls_, AnswerTime());
  Result<HostInfo> host = groups_ != nullptr ? link.Describe() : Status(ErrorCode::kForeign, "");
  const bool is_lone = !host && host.error().code() == ErrorCode::kForeign &&
                       host.error().reason() != ErrorReason::kOldServers;
  if (is_lone) host = AskEachGroup(address, wanted.groups);
  const auto told = host ? RegisterOf(link, host->register_digest) : host.error();
  if (!told)
    return {
        {.address = address, .trouble = told.error(), .is_lone = is_lone, .self = wanted.member}};
  host->address = address;
  return {*std::move(host), *told};
}

Result<std::shared_ptr<const ToldRegister>> Surveyor::RegisterOf(HostLink& link,
                                                                 std::uint64_t digest) const {
  if (digest == 0 || digest == DigestOfRegister(Encode(Register{})))
    return std::shared_ptr<const ToldRegister>();
  std::unique_lock of_all(fetched_mutex_);
  if (fetched_.size() > kFetchedRegistersMax) fetched_.clear();
  const std::shared_ptr<Fetched> fetched =
      fetched_.try_emplace({digest, link.holder().groups}, std::make_shared<Fetched>())
          .first->second;
  of_all.unlock();
  const std::lock_guard of_one(fetched->mutex);
  if (fetched->told != nullptr) return fetched->told;
  const Result<Register> known = link.Exchange({}, {.wants_register = true});
  if (!known) return known.error().Annotate("its register");
  fetched->told = std::make_shared<const ToldRegister>(
      ToldRegister{known->Within(link.holder()), link.holder(), InstanceIdsIn(*known)});
  return fetched->told;
}

Status Surveyor::Publish(const FleetSurvey& survey, Register news) const {
  if (CheckHasNoTwins(survey).ok()) news.Merge(survey.known);
  std::vector<Status> outcomes(survey.hosts.size());
  InParallel("q-admin", kHostsAskedAtOnce, survey.hosts.size(), [&](std::size_t i) {
    const HostInfo& host = survey.hosts[i];
    if (!KeepsRegister(host) || news.retired_hosts().contains(host.self.name)) return;
    if (const auto told = LinkTo(host)->Exchange(news, {}); !told)
      outcomes[i] = told.error().Annotate("host " + host.self.name);
  });
  const auto failed = std::ranges::find_if_not(outcomes, &Status::ok);
  return failed != outcomes.end() ? *failed : Status::Ok();
}

void Surveyor::Share(const FleetSurvey& survey) const {
  if (!CheckHasNoTwins(survey).ok()) return;
  const std::uint64_t digest = DigestOfRegister(Encode(survey.known));
  InParallel("q-admin", kHostsAskedAtOnce, survey.hosts.size(), [&](std::size_t i) {
    const HostInfo& host = survey.hosts[i];
    if (KeepsRegister(host) && host.register_digest != digest)
      static_cast<void>(QuickLinkTo(host)->Exchange(survey.known, {}));
  });
}

Result<HostInfo> Surveyor::AskEachGroup(const std::string& address,
                                        std::set<std::string> groups) const {
  if (groups.empty()) groups.insert(options_.cluster);
  if (tls_ != nullptr && groups.contains(""))
    return Status(ErrorCode::kForeign,
                  "that is no host's port for clients, or the host cannot list its groups");
  HostInfo host{.is_lone = true, .self = {.client_address = address}};
  for (const std::string& group : groups) {
    const Result<NodeStatus> status = StatusAt(group, address);
    const Result<MembersReport> report =
        status ? FetchMembers(OptionsOf(group, address), {.is_linearizable = false})
               : status.error();
    if (!report && host.replicas.empty()) return report.error();
    if (!report) continue;
    if (const MemberInfo* self = MemberWithId(report->members, status->node)) host.self = *self;
    host.replicas.push_back({group, status->node, status->verdict, report->members, "", *status,
                             KeyOf(report->members)});
  }
  return host;
}

Result<NodeStatus> Surveyor::StatusAt(const std::string& group, const std::string& address) const {
  ClientOptions options = OptionsOf(group, address);
  options.timeout = AnswerTime();
  return FetchOwnStatus(options);
}

// A dead host must not use up the patience in each survey.
Duration Surveyor::AnswerTime() const {
  return std::max(patience() / 4, std::min<Duration>(patience(), std::chrono::seconds{2}));
}

ClientOptions Surveyor::OptionsOf(const std::string& group, const std::string& servers) const {
  ClientOptions options =
      groups_ != nullptr && !group.empty() ? groups_->OptionsOf(group) : options_;
  options.servers = servers;
  options.timeout = patience();
  options.log = [this, group](Severity severity, const std::string& line) {
    Say(severity, group.empty() ? line : group + ": " + line);
  };
  return options;
}

Result<ClientOptions> Surveyor::OptionsOf(const Survey& survey, const std::string& group) const {
  const auto mismatch = survey.mismatches.find(group);
  if (mismatch != survey.mismatches.end() && mismatch->second.kind != Mismatch::Kind::kLeftOver)
    return mismatch->second.status;
  std::string ready;
  std::string others;
  for (const HostInfo& host : survey.hosts) {
    const ReplicaInfo* const replica = host.is_retired ? nullptr : host.ReplicaOf(group);
    if (replica != nullptr && !replica->has_ended)
      (replica->verdict.is_ready ? ready : others) += "," + host.address;
  }
  if (survey.groups.contains(group) && !(ready + others).empty())
    return OptionsOf(group, (ready + others).substr(1));
  if (group.empty())
    return Status(ErrorCode::kInvalidArgument, "these are hosts: name one of their groups");
  if (Status named = CheckIsNamed(group); !named.ok()) return named;
  return Status(CheckNoGroupIsMissed(survey).ok() ? ErrorCode::kNotFound : ErrorCode::kUnavailable,
                "no host that answers has the group " + group);
}

Status Surveyor::CheckIsNamed(const std::string& group) const {
  if (tls_ == nullptr ||
      net::detail::NamesGroup(tls_->identity().value_or(net::Certified{}), group))
    return Status::Ok();
  return {ErrorCode::kNotPermitted, "the certificate does not name " + group};
}

void Surveyor::Say(Severity severity, const std::string& line) const {
  const std::lock_guard lock(log_mutex_);
  if (options_.log) options_.log(severity, net::detail::WithoutControls(line));
}

}  // namespace paxos::service::detail
