#include "lockservice/client/level_gate.h"

#include <utility>

#include "paxos/session/state_age.h"
#include "paxos/session/tie.h"

namespace lockservice {
namespace {

constexpr RequestId kGatesRequest{0};  // those of calls begin at 1

// The kClientLevel from which on servers can read it.
std::uint32_t LevelOf(const RequestBody& body) {
  if (const auto* call = std::get_if<CallRequest>(&body))
    return detail::ClientLevelFor(detail::LevelOf(call->operation));
  if (std::holds_alternative<LocalReadRequest>(body)) return kLocalReadsClientLevel;
  if (body.index() >= RequestBody(MembersRequest{}).index()) return kMembersClientLevel;
  const auto* stale = std::get_if<StaleReadRequest>(&body);
  const ReadRequest* read = stale != nullptr ? stale : std::get_if<ReadRequest>(&body);
  if (read == nullptr) return 0;
  if (std::holds_alternative<detail::OpaqueQuery>(read->query)) return kContendersClientLevel;
  if (std::holds_alternative<DescribeLease>(read->query)) return kLeasesClientLevel;
  return stale != nullptr || read->query.index() > Query(GetTotals{}).index() ? kObjectsClientLevel
                                                                              : 0;
}

}  // namespace

std::vector<Request> LevelGate::Admit(std::vector<Request> requests) {
  if (level_ >= kClientLevel && held_.empty()) return requests;
  std::vector<Request> send;
  for (Request& request : requests) {
    // Ties are sent only to a server whose hello has shown the level.
    const bool is_tie = request.id == paxos::detail::kTieRequest;
    const bool is_held = !held_.empty() || (!is_tie && LevelOf(request.body) > level_);
    if (is_held && held_.empty()) send.push_back({kGatesRequest, StatusRequest{}});
    (is_held ? held_ : send).push_back(std::move(request));
  }
  return send;
}

LevelGate::Opened LevelGate::OnResponse(const Response& response, std::uint32_t level) {
  level_ = level;
  if (response.id != kGatesRequest) return {};
  // The answer may be a refusal, and so will those to the held requests be.
  const auto* status = std::get_if<StatusResult>(&response.body);
  Opened opened;
  for (Request& request : std::exchange(held_, {})) {
    auto* local = std::get_if<LocalReadRequest>(&request.body);
    if (local != nullptr && level_ < kLocalReadsClientLevel)
      request.body = ReadRequest{std::move(local->query)};
    if (LevelOf(request.body) <= level_) {
      opened.send.push_back(std::move(request));
    } else if (status == nullptr) {
      opened.answers.push_back({request.id, response.body});
    } else if (status->role == "leader") {
      opened.answers.push_back({request.id, detail::NotUpgraded()});
    } else {
      // The client leaves, and sends the others again behind this one.
      opened.answers.push_back({request.id, NotLeader{status->leader, status->leader_address}});
      break;
    }
  }
  return opened;
}

void AllowForSlowClock(Response& response, std::uint32_t level) {
  auto* stale = std::get_if<StaleResult>(&response.body);
  if (stale != nullptr && stale->age && level < kLocalReadsClientLevel)
    stale->age = paxos::TrueSpanMax(*stale->age, paxos::ClockDrift{});
}

}  // namespace lockservice
