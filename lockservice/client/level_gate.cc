#include "lockservice/client/level_gate.h"

#include <utility>

namespace lockservice {
namespace {

constexpr RequestId kGatesRequest{0};  // those of calls begin at 1
constexpr std::uint32_t kClientLevelOfObjects = 2;

bool IsNewer(const RequestBody& body) {
  if (const auto* call = std::get_if<CallRequest>(&body)) return NeedsObjectsLevel(call->operation);
  if (const auto* read = std::get_if<ReadRequest>(&body))
    return read->query.index() > Query(GetTotals{}).index();
  return std::holds_alternative<StaleReadRequest>(body);
}

}  // namespace

std::vector<Request> LevelGate::Admit(std::vector<Request> requests) {
  if (is_new_enough_ && held_.empty()) return requests;
  std::vector<Request> send;
  for (Request& request : requests) {
    const bool is_held = !held_.empty() || IsNewer(request.body);
    if (is_held && held_.empty()) send.push_back({kGatesRequest, StatusRequest{}});
    (is_held ? held_ : send).push_back(std::move(request));
  }
  return send;
}

LevelGate::Opened LevelGate::OnResponse(const Response& response, std::uint32_t level) {
  is_new_enough_ = level >= kClientLevelOfObjects;
  const auto* status = std::get_if<StatusResult>(&response.body);
  if (status == nullptr || response.id != kGatesRequest) return {};
  Opened opened;
  for (Request& request : std::exchange(held_, {})) {
    if (is_new_enough_ || !IsNewer(request.body)) {
      opened.send.push_back(std::move(request));
    } else if (status->role == "leader") {
      opened.answers.push_back({request.id, Refused{std::string(kNotUpgraded)}});
    } else {
      // The client leaves, and sends the others again behind this one.
      opened.answers.push_back({request.id, NotLeader{status->leader, status->leader_address}});
      break;
    }
  }
  return opened;
}

}  // namespace lockservice
