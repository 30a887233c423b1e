#include "service/client/read_route.h"

#include <functional>
#include <utility>

#include "service/common/names.h"

namespace paxos::service::detail {

ReadRoute::ReadRoute(net::Runtime& runtime, ClientOptions options, Caller& calls)
    : runtime_(runtime), options_(std::move(options)), calls_(calls) {
  if (const auto given = ParseAddresses(options_.servers); given && !given->empty())
    first_ = given->front();
  calls_.WhenMembersAreTold(std::bind_front(&ReadRoute::OnMembers, this, &calls_));
  calls_.HoldFirstQuestions();
}

// The second Caller is given the voters too, since the replica may be down before it has met it.
Caller& ReadRoute::Choose() {
  if (!is_first_a_replica_) return calls_;
  if (reads_ != nullptr) return *reads_;
  ClientOptions options = options_;
  options.on_session = nullptr;
  for (const MemberInfo& member : members_.members) {
    if (member.role == MemberRole::kVoter && ParseAddresses(member.client_address))
      options.servers += "," + member.client_address;
  }
  auto made = Caller::Make(runtime_, options, cluster_, calls_.near_port());
  if (!made) return calls_;  // its certificates may be being renewed
  reads_ = *std::move(made);
  reads_->WhenMembersAreTold(std::bind_front(&ReadRoute::OnMembers, this, reads_.get()));
  reads_->KeepToClusterOf(calls_);
  reads_->SetHome(first_);
  return *reads_;
}

void ReadRoute::Close() {
  if (reads_ != nullptr) reads_->Close([] {});
}

void ReadRoute::CorrectRoles(NodeStatus& status) const {
  for (PeerStatus& peer : status.health.peers)
    if (members_.IsReadReplica(peer.node)) peer.role = MemberRole::kReadReplica;
}

void ReadRoute::OnMembers(const Caller* from, const MembersReport& report,
                          const std::string& endpoint) {
  if (paxos::detail::AreOtherInstances(instance_, from->instance())) {
    if (from != &calls_) return;
    members_ = {};
    first_node_ = {};
  }
  if (from->instance() != InstanceId{}) instance_ = from->instance();
  if (endpoint == first_) first_node_ = report.members.node;
  if (report.members.version < members_.version) return;
  cluster_ = report.cluster;
  members_ = {.version = report.members.version};
  is_first_a_replica_ = false;
  for (const MemberStatus& each : report.members.members) {
    const MemberInfo& member = members_.members.emplace_back(each.member);
    const bool is_first = member.node == first_node_ || member.client_address == first_;
    if (is_first && member.role == MemberRole::kReadReplica) is_first_a_replica_ = true;
  }
  if (reads_ != nullptr) reads_->SetHome(is_first_a_replica_ ? first_ : "");
  if (!calls_.has_held_questions()) return;
  if (Caller& reader = Choose(); &reader != &calls_) calls_.PassQuestionsTo(reader);
}

}  // namespace paxos::service::detail
