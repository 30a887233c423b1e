#include "lockservice/doors/http/server/served_exchange.h"

#include <utility>

namespace lockservice::doors::http {

HttpResponse BuffersAreFull() {
  return ErrorResponse(
      503, "overloaded",
      "this server has too many large requests and responses in memory; try later");
}

ServedExchange::ServedExchange(const DoorContext& context, Schedule& schedule,
                               Buffers::Account& account, HttpRequest request)
    : context_(context), schedule_(schedule), account_(account), request_(std::move(request)) {}

void ServedExchange::Admit(Credentials credentials, Caller caller) {
  credentials_ = std::move(credentials);
  caller_ = std::move(caller);
  account_.ChargeTo(caller_);
}

void ServedExchange::SetStage(Stage stage) {
  stage_ = stage;
  if (!has_ended()) return;
  EndSteps();
  long_answer_.reset();
  tickets_.clear();
}

void ServedExchange::WhenDrained(Callback then) {
  if (has_ended()) return;
  when_drained_.push_back(std::move(then));
  AskForALook();
}

void ServedExchange::OnDrained() {
  for (const Callback& then : std::exchange(when_drained_, {})) {
    if (!has_ended()) then();
  }
}

void ServedExchange::After(paxos::Duration delay, Callback then) {
  if (has_ended()) return;
  const std::uint64_t id = ++last_id_;
  tickets_[id] = schedule_.After(delay, [this, id, then = std::move(then)] {
    tickets_.erase(id);
    then();
  });
}

void ServedExchange::WhenRoomForLongAnswer(std::size_t cost, Callback then) {
  constexpr std::chrono::seconds kWaitForRoomMax{60};
  if (has_ended() || long_answer_) return;
  long_answer_ = account_.WhenRoomForLongAnswer(cost, [this, then = std::move(then)] {
    has_room_ = true;
    Yield(Work::kLong, then);
  });
  After(kWaitForRoomMax, [this] {
    if (long_answer_ && !has_room_) Reply(NoRoom());
  });
}

// A response can be refused this late only if its request has changed nothing. No answer to a write
// is large.
bool ServedExchange::MayRefuseLate(const HttpResponse& response) const {
  constexpr std::size_t kAnswerToAWriteMax = std::size_t{1} << 20;
  return !has_room_ && (request_.method == "GET" || response.body.size() > kAnswerToAWriteMax);
}

HttpResponse ServedExchange::NoRoom() const {
  account_.CountRefusal();
  return BuffersAreFull();
}

}  // namespace lockservice::doors::http
