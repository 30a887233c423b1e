// The port of a door whose clients keep a connection and log in on it, as those of Redis and
// ZooKeeper do.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "lockservice/doors/door.h"

namespace lockservice::doors {

class DoorConnection : public paxos::net::StreamHandler {
 public:
  // Whether it has spoken, and may do anything with locks.
  [[nodiscard]] virtual bool HasRights() const = 0;
  // As OpenDoor::SendClientsAway.
  virtual void SendAway() = 0;
};

// Makes the connections of one door, and has what they share. It outlives them.
class Reception {
 public:
  virtual ~Reception() = default;
  // The connection becomes the handler of `stream`. `on_closed` destroys both.
  virtual std::unique_ptr<DoorConnection> Receive(paxos::net::Stream& stream, std::int64_t id,
                                                  std::function<void()> on_closed) = 0;
};

// While the port is more than half full, a client without any right is closed after
// `login_time_max`, or at most twice that. kIo: the port cannot be had.
paxos::Result<std::unique_ptr<OpenDoor>> OpenStreamDoor(Platform& platform,
                                                        const paxos::net::StreamPortOptions& port,
                                                        paxos::Duration login_time_max,
                                                        std::unique_ptr<Reception> reception);

}  // namespace lockservice::doors
