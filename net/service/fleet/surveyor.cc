#include "net/service/fleet/surveyor.h"

#include <algorithm>
#include <map>
#include <thread>
#include <utility>

#include "net/node_loop.h"
#include "net/service/admin/in_parallel.h"
#include "net/service/certificates.h"
#include "net/service/client/inquiries.h"
#include "net/service/names.h"

namespace paxos::service::detail {
namespace {

constexpr std::size_t kHostsAskedAtOnce = 32;

// A host may have answered at two addresses.
Survey SurveyOfAnswers(const std::map<std::string, HostInfo>& answers) {
  std::vector<HostInfo> hosts;
  for (const auto& [address, host] : answers) {
    const auto is_same = [&one = host](const HostInfo& other) {
      return other.trouble.ok() && other.self == one.self;
    };
    if (!host.trouble.ok() || std::ranges::none_of(hosts, is_same)) hosts.push_back(host);
  }
  return SurveyOf(std::move(hosts));
}

Status CheckSomeAnswer(const Survey& survey) {
  std::string troubles;
  ErrorCode code = ErrorCode::kTimeout;
  for (const HostInfo& host : survey.hosts) {
    if (host.trouble.ok()) return Status::Ok();
    if (host.trouble.code() == ErrorCode::kNotPermitted) code = ErrorCode::kNotPermitted;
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
  self->options_ = {.tls = options.tls,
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

Result<Survey> Surveyor::TakeUntil(const std::function<Status(const Survey&)>& accept) const {
  if (IsLoopThread())
    return Status(ErrorCode::kInvalidArgument,
                  "an AdminClient waits, so call it on a thread of your own");
  const Instant began = net::Now();
  for (bool has_said = false;; std::this_thread::sleep_for(2 * kBetweenLooksAtGoal)) {
    Result<Survey> survey = Take();
    const Status status = survey ? accept(*survey) : survey.error();
    if (status.ok()) return survey;
    const bool may_pass =
        status.code() == ErrorCode::kUnavailable || status.code() == ErrorCode::kTimeout;
    if (!may_pass || net::Now() - began >= patience()) return status;
    if (net::Now() - began > std::chrono::seconds{2} && !std::exchange(has_said, true))
      Say(Severity::kInfo, "waiting: " + status.message());
  }
}

// Each round asks the members that the last one has told of.
Result<Survey> Surveyor::Take() const {
  std::map<std::string, Wanted> wanted;
  for (const std::string& address : given_) wanted[address];
  std::map<std::string, HostInfo> answers;
  std::set<std::pair<std::string, std::string>> asked;  // addresses and groups
  for (const std::string& address : given_) asked.emplace(address, options_.cluster);
  while (!wanted.empty()) {
    for (auto& [address, what] : wanted) {
      for (const ReplicaInfo& replica : answers[address].replicas)
        if (!replica.group.empty()) what.groups.insert(replica.group);
    }
    const std::vector<std::pair<std::string, Wanted>> round(wanted.begin(), wanted.end());
    InParallel("q-admin", kHostsAskedAtOnce, round.size(), [&](std::size_t i) {
      answers.at(round[i].first) = Ask(round[i].first, round[i].second);
    });
    wanted.clear();
    for (const Survey so_far = SurveyOfAnswers(answers);
         const auto& [name, group] : so_far.groups) {
      for (const MemberStatus& each : group.members.members) {
        const std::string& address = each.member.client_address;
        if (address.empty() || so_far.FindReplica(name, each.member.node) != nullptr) continue;
        const bool is_new = asked.emplace(address, name).second;
        if (!answers.contains(address) || (is_new && answers[address].is_lone)) {
          wanted[address].member = each.member;
          wanted[address].groups.insert(name);
        } else if (!answers[address].trouble.ok()) {
          answers[address].self = each.member;
        }
      }
    }
  }
  Survey survey = SurveyOfAnswers(answers);
  if (Status some = CheckSomeAnswer(survey); !some.ok()) {
    const bool lacks_tls = some.code() == ErrorCode::kNotPermitted && options_.tls.empty();
    return lacks_tls ? some.Annotate("give the folder of user admin as the option tls") : some;
  }
  return survey;
}

HostInfo Surveyor::Ask(const std::string& address, const Wanted& wanted) const {
  Result<HostInfo> host = Status(ErrorCode::kForeign, "");
  if (groups_ != nullptr) host = HostLink(address, tls_, AnswerTime()).Describe();
  const bool is_lone = !host && host.error().code() == ErrorCode::kForeign;
  if (is_lone) host = AskEachGroup(address, wanted.groups);
  if (!host)
    return {.address = address, .trouble = host.error(), .is_lone = is_lone, .self = wanted.member};
  host->address = address;
  return *std::move(host);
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
    host.replicas.push_back({group, status->node, status->verdict, report->members, "", *status});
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
  std::string ready;
  std::string others;
  for (const HostInfo& host : survey.hosts)
    if (const ReplicaInfo* replica = host.ReplicaOf(group))
      (replica->verdict.is_ready ? ready : others) += "," + host.address;
  if (survey.groups.contains(group)) return OptionsOf(group, (ready + others).substr(1));
  if (group.empty())
    return Status(ErrorCode::kInvalidArgument, "these are hosts: name one of their groups");
  if (tls_ != nullptr &&
      !net::detail::NamesGroup(tls_->identity().value_or(net::Certified{}), group))
    return Status(ErrorCode::kNotPermitted, "the certificate does not name " + group);
  return Status(CheckNoGroupIsMissed(survey).ok() ? ErrorCode::kNotFound : ErrorCode::kUnavailable,
                "no host that answers has the group " + group);
}

void Surveyor::Say(Severity severity, const std::string& line) const {
  const std::lock_guard lock(log_mutex_);
  if (options_.log) options_.log(severity, net::detail::WithoutControls(line));
}

}  // namespace paxos::service::detail
