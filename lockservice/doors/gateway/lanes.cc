#include "lockservice/doors/gateway/lanes.h"

#include <string>
#include <utility>
#include <vector>

namespace lockservice::doors {

Lanes::Lanes(Platform& platform, const Server& server, ClientOptions cluster,
             const Lane::OnResult& on_result)
    : server_(server) {
  while (lanes_.size() < 2 + kForWaits) {
    cluster.seed = platform.Draw();
    lanes_.emplace_back(platform, cluster, on_result);
  }
  if (server.node().replica().options().has_joined) {
    cluster.seed = platform.Draw();
    home_lane_.emplace(platform, cluster, on_result);
  }
  FollowMembers();
}

Lane& Lanes::ForRead(const Query& query) {
  // Only the leader describes a lease, and a lane that went there would take its watches along.
  const bool stays_here = is_read_replica_ && !std::holds_alternative<DescribeLease>(query);
  return stays_here ? *home_lane_ : ForLargeAnswers();
}

Lane* Lanes::ForAWait(std::size_t waits_max) {
  for (std::size_t i = lanes_.size() - kForWaits; i < lanes_.size(); ++i) {
    if (lanes_[i].pending() < waits_max) return &lanes_[i];
  }
  return nullptr;
}

// [M1]
void Lanes::FollowMembers() {
  const paxos::Replica& replica = server_.node().replica();
  const std::uint64_t version = replica.configurations().newest().version;
  if (std::exchange(members_version_, version) == version) return;
  const paxos::Configuration known = replica.KnownMembers();
  std::vector<std::string> addresses;
  addresses.reserve(known.members.size());
  for (const paxos::MemberInfo& member : known.members)
    if (member.role != paxos::MemberRole::kReadReplica) addresses.push_back(member.client_address);
  for (Lane& lane : lanes_) lane.SetServers(addresses);
  if (!home_lane_) return;
  const paxos::NodeId self = replica.options().self;
  is_read_replica_ = known.IsReadReplica(self);
  home_lane_->SetServers(addresses);
  home_lane_->client().SetHome(is_read_replica_ ? known.Find(self)->client_address : "");
}

}  // namespace lockservice::doors
