// Connections that peers have dialed, between our answer to their hello and their verdict on it.
// Several of one peer may wait at a time: it may also dial this address for another node.
#pragma once

#include <map>
#include <memory>

#include "net/connection.h"
#include "net/wire/hello.h"

namespace paxos::net {

class ArrivalEvents {
 public:
  virtual ~ArrivalEvents() = default;
  // Both sides have accepted each other. Set the connection's handler before returning, or drop it.
  virtual void OnArrived(std::unique_ptr<Connection> connection, const Hello& theirs) = 0;
  // A peer whose hello we accepted does not accept ours.
  virtual void OnTurnedDown(const HelloRefused& refused) = 0;
};

class Arrivals final : public ConnectionHandler {
 public:
  // A connection is closed without a word if it says nothing for `time_max`, or anything but the
  // verdict. `events` must outlive this.
  Arrivals(Runtime& runtime, Duration time_max, ArrivalEvents& events);
  ~Arrivals() override;
  Arrivals(const Arrivals&) = delete;
  Arrivals& operator=(const Arrivals&) = delete;

  // `peer` has said its first hello on `connection`. The listener bounds how many there are.
  void Add(std::unique_ptr<Connection> connection, NodeId peer);

  Status OnFrame(Connection& connection, const Frame& frame) override;
  void OnClosed(Connection& connection, const Status& why) override;

 private:
  struct Arrival;

  Runtime& runtime_;
  const Duration time_max_;
  ArrivalEvents& events_;
  std::map<Connection*, std::unique_ptr<Arrival>> waiting_;
};

}  // namespace paxos::net
