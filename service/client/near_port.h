// The short way from a Service's own client to its server. It acts as a connection to the port for
// clients does, but each loop posts a turn's requests or responses to the other loop: without a
// socket, frames, checksums or TLS. The client keeps its session, and goes on over TCP when another
// server leads [X1].
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "net/runtime.h"
#include "paxos/session/protocol.h"
#include "paxos/session/requests.h"

namespace paxos::service {
class ClientPortEvents;
}

namespace paxos::service::detail {

class NearPort {
 public:
  // ---- on the server's loop
  // Both must be there until Close, after which the loop must not run.
  void Open(net::Runtime& runtime, ClientPortEvents& events);
  void Close();
  // Clients that want this address come here.
  void SetAddress(std::string address);

  // Those of sockets count from 1.
  static bool IsNear(ConnectionId connection) { return connection > kBeforeFirst; }
  // These are as in ClientPorts.
  void Send(ConnectionId to, std::string_view response);
  void SendToAll(std::string_view response);
  [[nodiscard]] bool HasRoom(ConnectionId connection) const;

  // ---- from any thread
  [[nodiscard]] bool IsOpenAt(const std::string& address) const;

 private:
  friend class NearConnection;
  struct Link;
  static constexpr ConnectionId kBeforeFirst{std::uint64_t{1} << 62};

  // From any thread. Does nothing once it is closed.
  void Post(std::function<void()> function);
  void OnConnection(const std::shared_ptr<Link>& link);
  void Serve(const std::shared_ptr<Link>& link);
  void OnGone(Link& link);

  mutable std::mutex mutex_;  // for changes of these two, and for other threads
  net::Runtime* runtime_ = nullptr;
  std::string address_;

  ClientPortEvents* events_ = nullptr;
  ConnectionId last_ = kBeforeFirst;
  std::map<ConnectionId, std::shared_ptr<Link>> links_;
};

// The client's end.
class NearConnection {
 public:
  // Called on the client's loop, never from inside a call to the connection.
  struct Events {
    std::function<void()> on_connected{};
    // An encoded SessionResponse. An error closes the connection.
    std::function<Status(std::string_view response)> on_response{};
    std::function<void(const Status& why)> on_closed{};  // the last call
  };

  NearConnection(net::Runtime& runtime, std::shared_ptr<NearPort> port, Events events);
  ~NearConnection();
  NearConnection(const NearConnection&) = delete;
  NearConnection& operator=(const NearConnection&) = delete;

  // The requests of a turn leave as a batch at its end.
  void Send(RequestId id, const SessionRequestBody& body);
  [[nodiscard]] bool is_connected() const;

 private:
  struct Unsent;

  net::Runtime& runtime_;
  const std::shared_ptr<NearPort> port_;
  const std::shared_ptr<NearPort::Link> link_;
  const std::shared_ptr<Unsent> unsent_;
};

}  // namespace paxos::service::detail
