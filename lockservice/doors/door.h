// The doors that a server can open besides its native port. docs/locks/ has a page for each one.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "lockservice/doors/gateway.h"
#include "lockservice/doors/overview.h"
#include "lockservice/doors/platform.h"
#include "lockservice/doors/redis/locks/del_rule.h"
#include "net/streams/stream_port.h"

namespace lockservice::doors {

// All must outlive the doors.
struct DoorContext {
  Platform& platform;
  Gateway& gateway;
  Overview& overview;
  // A line for the operator. A line is logged once an hour at most, and control characters in it
  // are escaped.
  std::function<void(const std::string&)> warn;
  // For the metrics. Unset: nothing is measured.
  std::function<Measures()> measure{};
};

// Destruction closes the port and its connections.
class OpenDoor {
 public:
  virtual ~OpenDoor() = default;
  [[nodiscard]] virtual const paxos::net::Address& address() const = 0;
  // For the moment when the server is cut off: ends the connections that the door has, so that
  // their clients go to another server. Later ones it ends by itself (Gateway::is_cut_off).
  virtual void SendClientsAway() = 0;
  // For a planned stop: closes the port, and begins no further request. Requests that have begun go
  // on, and are answered. The door has no address afterwards.
  virtual void BeginStop() = 0;
  // A request may be waiting for its turn at the door, where the gateway does not see it.
  [[nodiscard]] virtual bool HasQueuedRequests() const { return false; }
};

struct RedisOptions {
  paxos::net::StreamPortOptions port{};
  redis::DelRule del_rule = redis::DelRule::kUser;
  paxos::Duration login_time_max = std::chrono::seconds{10};  // see stream_door.h
  std::string master_name = "mymaster";                       // for Sentinel's clients
  std::string announced{};  // "10.0.0.1:6379", as clients reach the port; empty: where it listens
  bool allows_flush = false;
  bool has_one_master = false;  // in ROLE and INFO
  bool runs_lua = true;
};

struct ZooKeeperOptions {
  paxos::net::StreamPortOptions port{};
  paxos::Duration login_time_max = std::chrono::seconds{10};  // likewise
};

struct HttpOptions {
  paxos::net::StreamPortOptions port{};
  // "locks.example:8080": where browsers and other clients reach this port through a plain proxy.
  std::vector<std::string> hosts{};
};

// kIo: the port cannot be had.
paxos::Result<std::unique_ptr<OpenDoor>> OpenRedisDoor(const DoorContext& context,
                                                       const RedisOptions& options);
paxos::Result<std::unique_ptr<OpenDoor>> OpenHttpDoor(const DoorContext& context,
                                                      const HttpOptions& options);
paxos::Result<std::unique_ptr<OpenDoor>> OpenZooKeeperDoor(const DoorContext& context,
                                                           const ZooKeeperOptions& options);

}  // namespace lockservice::doors
