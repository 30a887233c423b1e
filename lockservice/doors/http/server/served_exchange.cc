#include "lockservice/doors/http/server/served_exchange.h"

#include <utility>

namespace lockservice::doors::http {

HttpResponse BuffersAreFull() {
  return ErrorResponse(
      503, "overloaded",
      "this server has too many large requests and responses in memory; try later");
}

ServedExchange::ServedExchange(const DoorContext& context, Schedule& schedule, HttpRequest request)
    : context_(context), schedule_(schedule), request_(std::move(request)) {}

void ServedExchange::Admit(Credentials credentials, Caller caller) {
  credentials_ = std::move(credentials);
  caller_ = std::move(caller);
}

void ServedExchange::SetStage(Stage stage) {
  stage_ = stage;
  if (!has_ended()) return;
  pendings_.clear();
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

template <class Function>
auto ServedExchange::Once(Function then) {
  return [this, id = ++last_id_, then = std::move(then)](auto... results) {
    pendings_.erase(id);
    tickets_.erase(id);
    then(std::move(results)...);
  };
}

void ServedExchange::Call(Operation operation, std::optional<paxos::Duration> wait_max,
                          Gateway::OnReply on_reply) {
  if (has_ended()) return;
  auto once = Once(std::move(on_reply));
  pendings_[last_id_] =
      context_.gateway.Call(caller_, std::move(operation), wait_max, std::move(once));
}

void ServedExchange::Read(Query query, Gateway::OnRead on_read) {
  if (has_ended()) return;
  auto once = Once(std::move(on_read));
  pendings_[last_id_] = context_.gateway.Read(caller_, std::move(query), std::move(once));
}

void ServedExchange::WhenApplied(paxos::CommandIndex index, Gateway::OnApplied on_applied) {
  if (has_ended()) return;
  auto once = Once(std::move(on_applied));
  pendings_[last_id_] = context_.gateway.WhenApplied(index, std::move(once));
}

void ServedExchange::After(paxos::Duration delay, Callback then) {
  if (has_ended()) return;
  auto once = Once(std::move(then));
  tickets_[last_id_] = schedule_.After(delay, std::move(once));
}

void ServedExchange::Yield(Callback then) {
  if (has_ended()) return;
  auto once = Once(std::move(then));
  tickets_[last_id_] = schedule_.Slice(std::move(once));
}

}  // namespace lockservice::doors::http
