#include "lockservice/doors/gateway/cluster_overview.h"

#include <algorithm>
#include <utility>

namespace lockservice::doors {
namespace {

constexpr std::chrono::seconds kAskEvery{1};
// An answer that is older is not shown: nobody has looked for a while.
constexpr std::chrono::seconds kShownFor{3};

}  // namespace

ClusterOverview::ClusterOverview(Platform& platform, const Server& server,
                                 const ClusterGateway& gateway, OverviewOptions options)
    : platform_(platform),
      server_(server),
      gateway_(gateway),
      options_(std::move(options)),
      follow_(platform.MakeAlarm()),
      watch_(platform.MakeAlarm()) {
  WatchLinks();
}

ServerFacts ClusterOverview::facts() const {
  const StaleResult totals = server_.Peek(platform_.Now(), GetTotals{});
  const paxos::Replica& replica = server_.node().replica();
  const paxos::MemberInfo* self = replica.configurations().newest().Find(replica.options().self);
  ServerFacts facts{.cluster = options_.cluster,
                    .version = options_.version,
                    .status = server_.DescribeNodeAt(platform_.Now()),
                    .totals = std::get<Totals>(totals.reply),
                    .first_token = server_.locks().first_token(),
                    .leases = server_.locks().lease_count(),
                    .values = server_.locks().value_count(),
                    .value_bytes = server_.locks().value_bytes(),
                    .age = totals.age,
                    .member_role = self != nullptr ? std::optional(self->role) : std::nullopt,
                    .leader_changes = gateway_.leader_changes()};
  facts.read_lease = facts.status.whole->read_lease;
  facts.damage = facts.status.whole->damage;
  facts.comparison = facts.status.whole->comparison;
  if (options_.certificate_left) facts.certificate_left = options_.certificate_left();
  if (options_.has_current_rules) facts.has_current_rules = options_.has_current_rules();
  return facts;
}

ServerIdentity ClusterOverview::identity() const {
  const paxos::Replica& replica = server_.node().replica();
  return {options_.cluster, replica.options().self, replica.acceptor().promised().round};
}

paxos::MembersStatus ClusterOverview::membership() const {
  return server_.node().members(platform_.Now());
}

// By name, since the ids of servers that have joined are random.
std::vector<Member> ClusterOverview::Members() {
  const paxos::Instant now = platform_.Now();
  const paxos::Configuration known = server_.node().replica().KnownMembers();
  if (known.version != members_version_) follow_->Set(now, [this] { FollowMembers(); });
  const StatusResult own = server_.DescribeNodeAt(now);
  std::vector<Member> members;
  for (const paxos::MemberInfo& info : known.members) {
    Member& member = members.emplace_back(
        Member{info.node, info.name, info.client_address, {}, {}, info.role, info.priority});
    member.peer_address = info.peer_address;
    if (info.node == own.node) member.status = own;
    const auto asker = askers_.find(info.node);
    if (asker == askers_.end()) continue;
    // The turn of its link may be over, so it needs another.
    if (asker->second.Refresh(now)) follow_->Set(now, [this] { FollowMembers(); });
    member.status = asker->second.status;
    member.trouble = asker->second.trouble;
    if (member.trouble.empty()) continue;
    member.down_for = now - std::min(asker->second.silent_since.value_or(now),
                                     asker->second.unlinked_since.value_or(now));
  }
  std::ranges::stable_sort(members, {}, &Member::name);
  return members;
}

void ClusterOverview::FollowMembers() {
  const paxos::Replica& replica = server_.node().replica();
  const paxos::Configuration known = replica.KnownMembers();
  members_version_ = known.version;
  std::erase_if(askers_, [&known](const auto& asker) {
    const paxos::MemberInfo* member = known.Find(asker.first);
    return member == nullptr || member->client_address != asker.second.address;
  });
  for (const paxos::MemberInfo& member : known.members) {
    if (member.node != replica.options().self) askers_.try_emplace(member.node, platform_, member);
  }
}

// Nobody is asked while nobody looks, so only the links can tell since when a server is down.
void ClusterOverview::WatchLinks() {
  FollowMembers();
  const paxos::NodeStatus status = server_.node().status();
  for (const paxos::PeerStatus& peer : status.health.peers) {
    const auto asker = askers_.find(peer.node);
    if (asker == askers_.end()) continue;
    std::optional<paxos::Instant>& since = asker->second.unlinked_since;
    if (peer.is_connected) since.reset();
    if (!peer.is_connected && !since) since = platform_.Now();
  }
  watch_->Set(platform_.Now() + kAskEvery, [this] { WatchLinks(); });
}

ClusterOverview::Asker::Asker(Platform& platform, const paxos::MemberInfo& whom)
    : node(whom.node),
      address(whom.client_address),
      link(platform.Connect({.endpoints = {address}, .seed = platform.Draw()}, *this)) {}

bool ClusterOverview::Asker::Refresh(paxos::Instant now) {
  if (asked_at && now - *asked_at > kShownFor) {
    status.reset();
    trouble.clear();
    silent_since.reset();
  }
  if (is_asking || (asked_at && now - *asked_at < kAskEvery)) return false;
  is_asking = true;
  asked_at = now;
  link->client().Status(now, kAskEvery);
  return true;
}

// A server with a new disk may have the address of the member that it replaces.
void ClusterOverview::Asker::OnCompletion(const Completion& completion) {
  is_asking = false;
  const auto* answer = std::get_if<StatusResult>(&completion.result);
  status.reset();
  if (answer == nullptr) {
    trouble = link->last_trouble().empty() ? "no answer within a second" : link->last_trouble();
  } else if (answer->node != node) {
    trouble = "another server answers at its address";
  } else {
    status = *answer;
    trouble.clear();
    silent_since.reset();
  }
  if (!status && !silent_since) silent_since = asked_at;
}

}  // namespace lockservice::doors
