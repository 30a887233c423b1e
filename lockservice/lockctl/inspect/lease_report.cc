#include "lockservice/lockctl/inspect/lease_report.h"

#include <algorithm>
#include <set>

#include "lockservice/lockctl/format.h"

namespace lockservice {
namespace {

// Each holder takes one question. The time is for all of them together.
constexpr std::size_t kLeaseQuestionsMax = 64;
constexpr paxos::Duration kLeasePatience = std::chrono::seconds{2};

SeenLease SeenAt(const LeaseFacts& facts, paxos::LogTime now) {
  SeenLease seen{facts.tenant, facts.ttl};
  if (facts.deadline) seen.left = std::max(*facts.deadline - now, paxos::Duration{});
  return seen;
}

paxos::Duration TimeUntil(paxos::Instant instant) {
  return std::max(instant - paxos::net::Now(), paxos::Duration{});
}

// Notes the lease in `leases` if `read` shows one. False if it is no answer.
bool NoteLease(const ReadResult* read, SeenLeases& leases) {
  const auto* view = read != nullptr ? std::get_if<LeaseView>(&read->reply) : nullptr;
  if (view != nullptr && view->lease)
    leases[view->lease->id] = SeenAt(*view->lease, read->log_time);
  return view != nullptr;
}

// A follower knows the log's time only as of its last entry, so the leader is asked for the time
// left. The follower's refusal would not name the leader, which may not be among the endpoints.
void AskLeaderForTimes(Cluster& cluster, SeenLeases& leases, paxos::Instant give_up) {
  const auto result = cluster.Wait(cluster.client().Status(paxos::net::Now(), TimeUntil(give_up)),
                                   TimeUntil(give_up));
  const auto* status = result ? std::get_if<StatusResult>(&*result) : nullptr;
  if (status == nullptr || status->leader_address.empty()) return;
  std::optional<Cluster> other;
  if (status->role != "leader") {
    Settings settings = cluster.settings();
    settings.endpoints = {status->leader_address};
    other.emplace(settings);
  }
  Cluster& leader = other ? *other : cluster;
  for (const auto& [id, lease] : leases) {
    if (!lease.left) continue;
    const auto read = leader.Peek(DescribeLease{.lease = id}, TimeUntil(give_up));
    if (!read || !NoteLease(std::get_if<ReadResult>(&*read), leases)) return;
  }
}

}  // namespace

// The server that has just shown the holds knows their leases, so a stale read is enough to find
// them. Thus a lock that only sessions hold needs no connection to the leader.
SeenLeases PeekAtLeases(Cluster& cluster, const std::vector<HoldView>& holds) {
  SeenLeases leases;
  if (cluster.settings().reads_stale) return leases;
  const paxos::Instant give_up =
      paxos::net::Now() + std::min<paxos::Duration>(kLeasePatience, cluster.settings().patience);
  std::set<LeaseId> asked;
  for (const HoldView& hold : holds) {
    const LeaseId id = hold.holder.session;
    if (!IsGranted(hold.state) || !asked.insert(id).second) continue;
    if (asked.size() > kLeaseQuestionsMax) break;
    const CallId call = cluster.client().ReadStale(paxos::net::Now(), DescribeLease{.lease = id},
                                                   TimeUntil(give_up));
    const auto result = cluster.Wait(call, TimeUntil(give_up));
    if (!result || !NoteLease(std::get_if<StaleResult>(&*result), leases)) break;
  }
  const auto has_deadline = [](const auto& each) { return each.second.left.has_value(); };
  if (std::any_of(leases.begin(), leases.end(), has_deadline))
    AskLeaderForTimes(cluster, leases, give_up);
  return leases;
}

std::string HumanTenant(const Tenant& tenant) {
  return std::string("through the ") + Name(tenant.door) + " door" +
         (tenant.user.empty() ? "" : " by user " + Printable(tenant.user));
}

std::string LeasePhrase(const SeenLeases& leases, const Holder& holder) {
  const auto found = leases.find(holder.session);
  if (found == leases.end()) return "";
  const SeenLease& lease = found->second;
  return " (" + HumanTenant(lease.tenant) +
         (lease.ttl == kEndless ? ", no TTL" : ", TTL " + HumanDuration(lease.ttl)) +
         (lease.left ? ", " + HumanDuration(*lease.left) + " left" : "") + ")";
}

void AddLease(boost::json::object& object, const SeenLeases& leases, const Holder& holder) {
  const auto found = leases.find(holder.session);
  if (found == leases.end()) return;
  const SeenLease& lease = found->second;
  object["door"] = Name(lease.tenant.door);
  AddText(object, "user", lease.tenant.user);
  object["ttl_ms"] = nullptr;
  if (lease.ttl != kEndless) object["ttl_ms"] = lease.ttl.count();
  object["expires_in_ms"] = nullptr;
  if (lease.left) object["expires_in_ms"] = WholeMs(*lease.left);
}

}  // namespace lockservice
