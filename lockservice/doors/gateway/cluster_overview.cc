#include "lockservice/doors/gateway/cluster_overview.h"

#include <utility>

namespace lockservice::doors {
namespace {

constexpr std::chrono::seconds kAskEvery{1};
// An answer that is older is not shown: nobody has looked for a while.
constexpr std::chrono::seconds kShownFor{10};

}  // namespace

ClusterOverview::ClusterOverview(paxos::net::Runtime& runtime, const Server& server,
                                 const ClusterGateway& gateway, OverviewOptions options)
    : runtime_(runtime), server_(server), gateway_(gateway), options_(std::move(options)) {
  for (const Member& member : options_.members)
    askers_.emplace_back(runtime, member, options_.identity);
}

ServerFacts ClusterOverview::facts() const {
  const StaleResult totals = server_.Peek(paxos::net::Now(), GetTotals{});
  ServerFacts facts{.cluster = options_.cluster,
                    .version = options_.version,
                    .status = server_.DescribeNode(),
                    .totals = std::get<Totals>(totals.reply),
                    .leases = server_.locks().lease_count(),
                    .values = server_.locks().value_count(),
                    .age = totals.age,
                    .has_leases = gateway_.has_leases(),
                    .members = options_.members.size(),
                    .leader_changes = gateway_.leader_changes()};
  if (options_.certificate_left) facts.certificate_left = options_.certificate_left();
  if (options_.has_current_rules) facts.has_current_rules = options_.has_current_rules();
  return facts;
}

std::vector<Member> ClusterOverview::Members() {
  const paxos::Instant now = paxos::net::Now();
  const StatusResult own = server_.DescribeNode();
  std::vector<Member> members;
  for (Asker& asker : askers_) {
    if (asker.asked_at && now - *asker.asked_at > kShownFor) {
      asker.member.status.reset();
      asker.member.trouble.clear();
    }
    if (asker.member.node == own.node) {
      asker.member.status = own;
    } else if (!asker.is_asking && (!asker.asked_at || now - *asker.asked_at >= kAskEvery)) {
      asker.is_asking = true;
      asker.asked_at = now;
      asker.loop.client().Status(now, kAskEvery);
      runtime_.Post([] {});  // the turn of its loop may be over
    }
    members.push_back(asker.member);
  }
  return members;
}

ClusterOverview::Asker::Asker(paxos::net::Runtime& runtime, Member whom,
                              const ClientIdentity& identity)
    : member(std::move(whom)),
      loop(runtime, {.endpoints = {member.client_address}, .seed = paxos::net::DrawFromSystem()},
           *this, identity) {}

void ClusterOverview::Asker::OnCompletion(const Completion& completion) {
  is_asking = false;
  const auto* status = std::get_if<StatusResult>(&completion.result);
  member.status = status != nullptr ? std::optional(*status) : std::nullopt;
  member.trouble = status != nullptr ? "" : loop.last_trouble();
  if (status == nullptr && member.trouble.empty()) member.trouble = "no answer within a second";
}

}  // namespace lockservice::doors
