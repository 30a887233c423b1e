// The members of the cluster, as this server's log has them. Only lockctl changes them.
#include <algorithm>

#include "lockservice/doors/http/api/calls.h"
#include "lockservice/doors/http/json_object.h"
#include "service/monitor/metrics.h"

namespace lockservice::doors::http {
namespace {

using paxos::service::detail::Following;
using paxos::service::detail::FollowingOf;
using paxos::service::detail::IsChanging;

std::string MemberStatusJson(const paxos::MembersStatus& all, const paxos::MemberStatus& one) {
  const paxos::MemberInfo& member = one.member;
  JsonObject json;
  json.Number("id", member.node.value()).Text("name", member.name);
  json.Text("role", ShortText(member.role)).Number("priority", member.priority);
  json.Text("address", member.client_address).Text("peer_address", member.peer_address);
  json.Flag("self", member.node == all.node);
  if (member.replaces != paxos::NodeId{}) json.Number("replaces", member.replaces.value());
  if (const std::optional<Following> following = FollowingOf(all, one)) {
    json.Flag("keeps_up", following->keeps_up);
    if (following->lag) json.Number("lag", *following->lag);
  }
  return json.Close();
}

}  // namespace

void ServeMembers(Exchange& exchange, Parameters& /*given*/) {
  if (const paxos::Status may = PermitOverview(exchange); !may.ok()) return Fail(exchange, may);
  const paxos::MembersStatus all = exchange.context().overview.membership();
  std::vector<std::string> members;
  members.reserve(all.members.size());
  for (const paxos::MemberStatus& one : all.members) members.push_back(MemberStatusJson(all, one));
  JsonObject json;
  json.Number("version", all.version).Flag("changing", IsChanging(all));
  if (all.leader) json.Number("leader", all.leader->value());
  exchange.Reply({200, json.List("members", members).Line()});
}

}  // namespace lockservice::doors::http
