#include "net/peers/arrivals.h"

#include <utility>

#include "net/runtime.h"

namespace paxos::net {

struct Arrivals::Arrival {
  explicit Arrival(Runtime& runtime) : deadline(runtime) {}

  std::unique_ptr<Connection> connection{};
  NodeId peer{};
  Timer deadline;
};

Arrivals::Arrivals(Runtime& runtime, Duration time_max, ArrivalEvents& events)
    : runtime_(runtime), time_max_(time_max), events_(events) {}

Arrivals::~Arrivals() = default;

void Arrivals::Add(std::unique_ptr<Connection> connection, NodeId peer) {
  Connection* const key = connection.get();
  connection->SetHandler(*this);
  auto arrival = std::make_unique<Arrival>(runtime_);
  arrival->connection = std::move(connection);
  arrival->peer = peer;
  arrival->deadline.SetAfter(time_max_, [this, key] { waiting_.erase(key); });
  waiting_.emplace(key, std::move(arrival));
}

Status Arrivals::OnFrame(Connection& connection, const Frame& frame) {
  const std::unique_ptr<Arrival> arrival = std::move(waiting_.at(&connection));
  waiting_.erase(&connection);
  if (frame.type == FrameType::kHello) {
    const Result<Hello> hello = ReadHello(frame);
    if (hello && hello->node == arrival->peer)
      events_.OnArrived(std::move(arrival->connection), *hello);
  } else if (frame.type == FrameType::kHelloRefused) {
    const Result<HelloRefused> refused = ReadRefusal(frame);
    if (refused && refused->by.node == arrival->peer) events_.OnTurnedDown(*refused);
  }
  return Status::Ok();
}

void Arrivals::OnClosed(Connection& connection, const Status& /*why*/) {
  waiting_.erase(&connection);
}

}  // namespace paxos::net
