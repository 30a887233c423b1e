// The two ends of a stream, for tests: what a port hands over, and a dialer.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "net/runtime.h"
#include "net/streams/socket_stream.h"
#include "net/streams/stream_port.h"
#include "tests/net/loopback.h"

namespace paxos::net {

struct ByteRecorder : StreamHandler {
  void OnBytes(std::string_view more) override {
    bytes += more;
    if (when_bytes) when_bytes(more);
  }
  void OnDrained() override { ++drained; }
  void OnEnded() override { has_ended = true; }
  void OnClosed(const Status& why) override { closed = why; }

  std::string bytes{};
  int drained = 0;
  bool has_ended = false;
  std::optional<Status> closed{};
  std::function<void(std::string_view)> when_bytes{};
};

// Keeps the newest stream.
struct StreamServer : ByteRecorder {
  StreamServer(Runtime& runtime, StreamPortOptions options) {
    options.address = {"127.0.0.1", 0};
    port = *StreamPort::Open(runtime, options, [this](std::unique_ptr<Stream> accepted) {
      stream = std::move(accepted);
      stream->SetHandler(*this);
    });
  }
  void Echo() {
    when_bytes = [this](std::string_view more) { stream->Send(more); };
  }

  std::unique_ptr<StreamPort> port{};
  std::unique_ptr<Stream> stream{};
};

// `tls` may be null.
struct StreamClient : ByteRecorder {
  StreamClient(Runtime& runtime, const StreamServer& server, const std::shared_ptr<Tls>& tls)
      : socket(SocketStream::Open(runtime, ConnectTo(server.port->address().port), {})) {
    socket->SetHandler(*this);
    if (tls != nullptr) socket->BeginTls(*tls);
  }
  ~StreamClient() override { socket->Abandon(); }
  StreamClient(const StreamClient&) = delete;
  StreamClient& operator=(const StreamClient&) = delete;

  void Send(std::string_view more) const { socket->BeginSend()->append(more); }

  const std::shared_ptr<SocketStream> socket;
};

}  // namespace paxos::net
