// The calls about the cluster and its users.
#include <algorithm>
#include <utility>

#include "lockservice/doors/etcd/call.h"
#include "lockservice/doors/http/api/calls.h"

namespace lockservice::doors::etcd {
namespace {

constexpr std::chrono::milliseconds kAskMembersEvery{20};
constexpr int kAsksMax = 60;

// Clients take their addresses from this list, so it waits until the others have said theirs.
void ListMembersSoon(const Call& call, int asks) {
  const std::vector<Member> members = call.exchange().context().overview.Members();
  const auto is_unheard = [](const Member& each) { return !each.status && each.trouble.empty(); };
  if (asks > 0 && std::ranges::any_of(members, is_unheard))
    return call.exchange().After(kAskMembersEvery,
                                 [call, asks] { ListMembersSoon(call, asks - 1); });
  MembersResponse response{call.Head()};
  for (const Member& member : members) {
    ListedMember& listed =
        response.members.emplace_back(ListedMember{member.node.value(),
                                                   {member.name},
                                                   {Text{"tcp://" + member.peer_address}},
                                                   {},
                                                   member.role != paxos::MemberRole::kVoter});
    if (member.status && !member.status->http_url.empty())
      listed.client_urls.push_back({member.status->http_url});
  }
  call.Answer(response);
}

}  // namespace

// Patroni asks before it authenticates, so no right is needed.
void ListMembers(const Call& call, NoFields /*request*/) { ListMembersSoon(call, kAsksMax); }

// As at the native port, only an administrator is told of the log.
void ShowStatus(const Call& call, NoFields /*request*/) {
  const ServerFacts facts = call.exchange().context().overview.facts();
  StatusResponse response{.header = call.Head(),
                          .version = {std::string(kEtcdVersion)},
                          .leader = facts.status.leader.value_or(paxos::NodeId{}).value(),
                          .is_learner = facts.member_role != paxos::MemberRole::kVoter};
  response.raft_term = response.header.raft_term;
  if (const paxos::ServerVerdict verdict = facts.verdict(); !verdict.is_ready) {
    if (!facts.status.leader) response.errors.push_back({"etcdserver: no leader"});
    response.errors.push_back({Describe(paxos::detail::WithoutDetails(verdict))});
  }
  if (call.gateway().RightsOf(call.exchange().caller()).administers) {
    response.db_size = facts.status.log_bytes;
    response.raft_index = response.raft_applied_index = facts.status.chosen_prefix.value();
  }
  call.Answer(response);
}

// `etcdctl endpoint health` asks for them.
void ListAlarms(const Call& call, AlarmRequest request) {
  if (request.action != AlarmAction::kGet) return call.RefuseUnoffered("There are no alarms");
  call.Answer(BareResponse{call.Head()});
}

// The password is a token of the access rules. It is answered as it came, and the client sends it
// with each call, so that any server can check it.
void Authenticate(const Call& call, AuthenticateRequest request) {
  Credentials credentials = call.exchange().credentials();
  credentials.user = request.name.text;
  credentials.token = request.password.text;
  if (credentials.token.empty() || !call.gateway().Admit(credentials).has_value()) {
    return call.Refuse(Code::kInvalidArgument,
                       "etcdserver: authentication failed, invalid user ID or password");
  }
  call.Answer(AuthenticateResponse{call.Head(), std::move(request.password)});
}

}  // namespace lockservice::doors::etcd
