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
  // These two are as in OpenDoor.
  virtual void BeginStop() = 0;
  [[nodiscard]] virtual bool HasQueuedRequests() const { return false; }
};

// Counts the bytes that one connection keeps in memory, in Budgets::stream_bytes. A connection with
// short requests and answers counts nothing, so it is never closed for what others hold.
class StreamBytes {
 public:
  static constexpr std::size_t kFreeBytes = std::size_t{256} << 10;

  // Both must outlive it.
  StreamBytes(Budget& budget, paxos::net::Stream& stream) : budget_(budget), stream_(stream) {}

  // Counts the stream's queue and `more`. If these have grown beyond the caller's room, it closes
  // the stream: an answer cannot be refused once its command has taken effect.
  void Count(const Caller& caller, std::size_t more);

 private:
  Budget& budget_;
  paxos::net::Stream& stream_;
  Budget::Share share_;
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
