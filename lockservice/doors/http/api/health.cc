// What a server says about itself, its cluster and its caller, without asking the leader.
#include <algorithm>

#include "lockservice/doors/http/api/calls.h"
#include "lockservice/doors/http/api/reading.h"
#include "lockservice/doors/http/json_object.h"

namespace lockservice::doors::http {
namespace {

// Another server has a second to answer.
constexpr std::chrono::milliseconds kAskingMax{1500};
constexpr std::chrono::milliseconds kLookForAnswersEvery{10};

std::vector<std::string> JsonStrings(std::vector<std::string> texts) {
  for (std::string& text : texts) text = JsonString(text);
  return texts;
}

void ReplyHealthy(Exchange& exchange) {
  exchange.Reply({200, JsonObject().Text("status", "ok").Line()});
}

std::string VerdictJson(const paxos::ServerVerdict& verdict) {
  JsonObject json;
  json.Text("state", ShortText(verdict.state)).Text("reason", verdict.reason);
  json.Text("next_step", verdict.next_step).Flag("ready", verdict.is_ready);
  if (!verdict.causes.empty()) json.Json("causes", paxos::ToJson(verdict.causes));
  return json.Close();
}

std::string MemberJson(const Member& member, paxos::NodeId self, paxos::CommandIndex furthest) {
  JsonObject json;
  json.Number("id", member.node.value()).Text("name", member.name);
  json.Text("address", member.client_address).Flag("self", member.node == self);
  json.Text("member_role", ShortText(member.role)).Number("priority", member.priority);
  if (!member.status) {
    json.Text("health", member.trouble.empty() ? "unknown" : "down");
    if (!member.trouble.empty()) json.Text("trouble", member.trouble);
    if (member.down_for) json.Seconds("down_seconds", *member.down_for);
    return json.Close();
  }
  const StatusResult& status = *member.status;
  json.Text("health", "up").Text("role", status.role);
  if (status.verdict) json.Json("verdict", VerdictJson(*status.verdict));
  if (status.leader) json.Number("leader", status.leader->value());
  json.Number("applied", status.applied.value());
  json.Number("behind", furthest.value() - status.applied.value());
  json.Number("log_bytes", status.log_bytes).Number("log_bytes_max", status.log_bytes_max);
  return json.Number("connections", status.connections).Close();
}

std::vector<std::string> MembersJson(const std::vector<Member>& members, paxos::NodeId self) {
  paxos::CommandIndex furthest{};
  for (const Member& member : members) {
    if (member.status) furthest = std::max(furthest, member.status->applied);
  }
  std::vector<std::string> servers;
  servers.reserve(members.size());
  for (const Member& member : members) servers.push_back(MemberJson(member, self, furthest));
  return servers;
}

std::string TotalsJson(const ServerFacts& facts) {
  return JsonObject()
      .Number("locks", facts.totals.locks_held)
      .Number("waiting", facts.totals.waiting)
      .Number("sessions", facts.totals.sessions)
      .Number("leases", facts.leases)
      .Number("values", facts.values)
      .Number("last_token", facts.totals.last_token.value())
      .Close();
}

void ShowClusterOnceKnown(Exchange& exchange, paxos::Instant until) {
  Overview& overview = exchange.context().overview;
  const std::vector<Member> members = overview.Members();
  const auto is_unknown = [](const Member& one) { return !one.status && one.trouble.empty(); };
  if (std::ranges::any_of(members, is_unknown) && exchange.now() < until) {
    return exchange.After(kLookForAnswersEvery,
                          [&exchange, until] { ShowClusterOnceKnown(exchange, until); });
  }
  const ServerFacts facts = overview.facts();
  const paxos::ServerVerdict verdict = facts.verdict();
  JsonObject json;
  json.Text("cluster", std::to_string(facts.cluster.value())).Text("version", facts.version);
  json.Flag("ready", verdict.is_ready);
  if (!verdict.is_ready) json.Text("reason", paxos::detail::ReasonAndStep(verdict));
  if (facts.status.leader) json.Number("leader", facts.status.leader->value());
  json.Number("leader_changes", facts.leader_changes);
  if (facts.certificate_left)
    json.Seconds("certificate_expires_in_seconds", *facts.certificate_left);
  json.List("servers", MembersJson(members, facts.status.node));
  json.Json("totals", TotalsJson(facts)).Json("read", StaleJson(facts.status.applied, facts.age));
  exchange.Reply({200, json.Line()});
}

}  // namespace

// An administrator may read all names.
paxos::Status PermitOverview(const Exchange& exchange) {
  return exchange.context().gateway.Permit(exchange.caller(), Right::kRead, "");
}

void ServeLive(Exchange& exchange, Parameters& /*given*/) { ReplyHealthy(exchange); }

void ServeReady(Exchange& exchange, Parameters& /*given*/) {
  const paxos::ServerVerdict verdict = exchange.context().overview.facts().verdict();
  if (verdict.is_ready) return ReplyHealthy(exchange);
  // Not by Permit, which would count each health check as a refusal.
  const Rights has = exchange.context().gateway.RightsOf(exchange.caller());
  const bool sees_all = has.administers || std::ranges::count(has.read, std::string()) > 0;
  exchange.Reply(ErrorResponse(
      503, "unavailable", Describe(sees_all ? verdict : paxos::detail::WithoutDetails(verdict))));
}

void ServeLeader(Exchange& exchange, Parameters& given) {
  if (exchange.context().overview.facts().status.role == "leader")
    return ServeReady(exchange, given);
  exchange.Reply(ErrorResponse(503, "not_leader", "this server does not lead"));
}

// A browser gets the page in any case, since it says more than this.
bool AnswerCheckOfRoot(Exchange& exchange) {
  const HttpRequest& request = exchange.request();
  const bool is_browser =
      Find(request.headers, "accept").value_or("").find("text/html") != std::string_view::npos;
  const bool fails = request.method == "GET" && !is_browser &&
                     !exchange.context().overview.facts().verdict().is_ready;
  if (request.method != "OPTIONS" && !fails) return false;
  Parameters none;
  ServeReady(exchange, none);
  return true;
}

void ServeCluster(Exchange& exchange, Parameters& /*given*/) {
  if (const paxos::Status may = PermitOverview(exchange); !may.ok()) return Fail(exchange, may);
  ShowClusterOnceKnown(exchange, exchange.now() + kAskingMax);
}

void ServeWhoami(Exchange& exchange, Parameters& /*given*/) {
  const Caller& caller = exchange.caller();
  const Rights has = exchange.context().gateway.RightsOf(caller);
  JsonObject rights;
  rights.List("read", JsonStrings(has.read)).List("take", JsonStrings(has.take));
  rights.List("break", JsonStrings(has.breaks)).Flag("administer", has.administers);
  JsonObject json;
  if (!caller.user.empty()) json.Text("user", caller.user);
  exchange.Reply(
      {200, json.Flag("anonymous", caller.user.empty()).Json("rights", rights.Close()).Line()});
}

}  // namespace lockservice::doors::http
