// A proxy on loopback that can swallow what its connections carry, as a broken one does.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "net/streams/listening_socket.h"
#include "net/streams/socket_stream.h"
#include "tests/net/loopback.h"

namespace paxos::net {

class Relay {
 public:
  // One direction of a connection. While it is silent, not even the end passes.
  struct Pump final : StreamHandler {
    void OnBytes(std::string_view bytes) override {
      if (std::string* queue = is_silent ? nullptr : to->BeginSend()) queue->append(bytes);
    }
    void OnClosed(const Status& why) override {
      has_ended = true;
      if (!is_silent) to->CloseAfterFlush(why);
    }
    std::shared_ptr<SocketStream> to;
    bool is_silent = false;
    bool has_ended = false;  // the side that it reads has closed
  };
  struct Pumps {
    Pump inward;
    Pump outward;
  };

  Relay(Runtime& runtime, std::uint16_t target) : runtime_(runtime), target_(target) {
    socket_ = *ListeningSocket::Open(
        runtime, {.address = {"127.0.0.1", 0},
                  .connections_max = 64,
                  .connections_per_address_max = 64,
                  .on_socket = [this](const AcceptedSocket& accepted) { Join(accepted.fd); }});
  }
  ~Relay() {
    socket_->Close();
    for (Pumps& each : connections) {
      each.inward.to->Abandon();
      each.outward.to->Abandon();
    }
  }
  Relay(const Relay&) = delete;
  Relay& operator=(const Relay&) = delete;

  [[nodiscard]] const Address& address() const { return socket_->address(); }

  std::deque<Pumps> connections;
  std::size_t silent_from_the_start = 0;  // so many of the first connections

 private:
  void Join(int fd) {
    Pumps& pumps = connections.emplace_back();
    pumps.inward.is_silent = connections.size() <= silent_from_the_start;
    pumps.inward.to = SocketStream::Open(runtime_, ConnectTo(target_), {});
    pumps.outward.to = SocketStream::Open(runtime_, fd, {});
    pumps.outward.to->SetHandler(pumps.inward);
    pumps.inward.to->SetHandler(pumps.outward);
  }

  Runtime& runtime_;
  const std::uint16_t target_;
  std::shared_ptr<ListeningSocket> socket_;
};

}  // namespace paxos::net
