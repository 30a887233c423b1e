#include "service/client/shapes_announcer.h"

#include <algorithm>
#include <variant>

namespace paxos::service::detail {

void ShapesAnnouncer::Add(CallId call, const std::string& shapes) {
  const auto found = requests_.find(call);
  if (found != requests_.end())
    found->second.shapes = &shapes;
  else
    requests_.try_emplace(requests_.end(), call, TypedRequest{&shapes});
}

const std::string* ShapesAnnouncer::ShapesOf(CallId call) const {
  const auto found = requests_.find(call);
  return found == requests_.end() ? nullptr : found->second.shapes;
}

void ShapesAnnouncer::OnEnded(CallId call, const SessionClient& client) {
  const auto forget = [this](CallId id) {
    if (const auto found = requests_.find(id); found != requests_.end()) requests_.erase(found);
  };
  if (requests_.size() == 0) return;
  if (!client.IsPending(call))
    forget(call);
  else if (requests_.contains(call))
    abandoned_.insert(call);
  while (!abandoned_.empty() && !client.IsPending(*abandoned_.begin()))
    forget(abandoned_.extract(abandoned_.begin()).value());
}

void ShapesAnnouncer::OnConnected() {
  current_ = nullptr;
  told_.clear();
}

std::optional<ShapesNotice> ShapesAnnouncer::BeforeSending(CallId id,
                                                           const SessionRequestBody& body) {
  if (const auto* cancel = std::get_if<CancelCall>(&body)) {
    for (const auto& [call, request] : requests_) {
      if (request.key != CallKey{cancel->session, cancel->target}) continue;
      ShapesNotice notice = SwitchTo(request.shapes);
      notice.cancelled_kind = request.kind;
      return notice;
    }
  }
  const auto* call = std::get_if<SessionCall>(&body);
  if (call == nullptr && !std::holds_alternative<Question>(body)) return std::nullopt;
  const auto found = requests_.find(id);
  TypedRequest* const request = found == requests_.end() ? nullptr : &found->second;
  if (request != nullptr && call != nullptr) {
    request->key = {call->session, call->seq};
    request->kind = KindOfRequest(call->payload);
  }
  const std::string* const shapes = request == nullptr ? nullptr : request->shapes;
  if (shapes == current_) return std::nullopt;
  return SwitchTo(shapes);
}

ShapesNotice ShapesAnnouncer::SwitchTo(const std::string* shapes) {
  current_ = shapes;
  if (shapes == nullptr) return {};
  if (const auto found = std::ranges::find(told_, shapes); found != told_.end())
    return {.number = static_cast<std::uint8_t>(found - told_.begin() + 1)};
  if (told_.size() == kShapesNumberMax) told_.pop_back();
  told_.push_back(shapes);
  return {.number = static_cast<std::uint8_t>(told_.size()), .shapes = *shapes};
}

}  // namespace paxos::service::detail
