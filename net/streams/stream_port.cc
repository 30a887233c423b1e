#include "net/streams/stream_port.h"

#include <utility>

#include "net/streams/listening_socket.h"
#include "net/streams/socket_stream.h"
#include "net/tls/tls.h"

namespace paxos::net {
namespace {

class AcceptedStream final : public Stream {
 public:
  explicit AcceptedStream(std::shared_ptr<SocketStream> socket) : socket_(std::move(socket)) {}
  ~AcceptedStream() override { socket_->Abandon(); }
  AcceptedStream(const AcceptedStream&) = delete;
  AcceptedStream& operator=(const AcceptedStream&) = delete;

  void SetHandler(StreamHandler& handler) override { socket_->SetHandler(handler); }
  std::string* BeginSend() override { return socket_->BeginSend(); }
  void PauseReading() override { socket_->PauseReading(); }
  void ResumeReading() override { socket_->ResumeReading(); }
  void Close(Status why) override { socket_->Close(std::move(why)); }
  void CloseAfterFlush(Status why) override { socket_->CloseAfterFlush(std::move(why)); }
  bool is_open() const override { return socket_->is_open(); }
  std::size_t queued_bytes() const override { return socket_->queued_bytes(); }
  const std::string& remote() const override { return socket_->remote(); }
  bool is_encrypted() const override { return socket_->is_encrypted(); }
  std::optional<Certified> certified() const override { return socket_->certified(); }

 private:
  const std::shared_ptr<SocketStream> socket_;
};

class OpenStreamPort final : public StreamPort {
 public:
  explicit OpenStreamPort(std::shared_ptr<ListeningSocket> socket) : socket_(std::move(socket)) {}
  ~OpenStreamPort() override { socket_->Close(); }
  OpenStreamPort(const OpenStreamPort&) = delete;
  OpenStreamPort& operator=(const OpenStreamPort&) = delete;

  const Address& address() const override { return socket_->address(); }
  std::size_t connections() const override { return socket_->connections(); }

 private:
  const std::shared_ptr<ListeningSocket> socket_;
};

std::unique_ptr<Stream> MakeStream(Runtime& runtime, const StreamPortOptions& options,
                                   AcceptedSocket accepted) {
  auto socket = SocketStream::Open(runtime, accepted.fd, options.stream);
  socket->OnSocketClosed(std::move(accepted.on_closed));
  if (accepted.is_from_loopback ? options.admits_plain_from_loopback
                                : options.admits_plain_from_afar) {
    socket->OfferTls(options.tls);
  } else if (options.tls != nullptr) {
    socket->RequireTls(options.tls, options.when_plain);
  }
  return std::make_unique<AcceptedStream>(std::move(socket));
}

}  // namespace

Result<std::unique_ptr<StreamPort>> StreamPort::Open(Runtime& runtime,
                                                     const StreamPortOptions& options,
                                                     OnStream on_stream) {
  if (Status usable = CheckCanListen(options.tls.get()); !usable.ok()) return usable;
  ListeningOptions listening;
  listening.address = options.address;
  listening.connections_max = options.connections_max;
  listening.connections_per_address_max = options.connections_per_address_max;
  listening.is_for_clients = options.on_open_for_clients != nullptr;
  listening.when_full = [bytes = options.when_full] { return bytes; };
  listening.on_socket = [&runtime, options, take = std::move(on_stream)](AcceptedSocket accepted) {
    take(MakeStream(runtime, options, std::move(accepted)));
  };
  auto socket = ListeningSocket::Open(runtime, std::move(listening));
  if (!socket.has_value()) return socket.error();
  if (options.on_open_for_clients) {
    options.on_open_for_clients([weak = std::weak_ptr(*socket)] {
      const auto port = weak.lock();
      return port ? port->CheckRoom().Annotate("at " + ShortText(port->address())) : Status::Ok();
    });
  }
  return std::make_unique<OpenStreamPort>(*std::move(socket));
}

}  // namespace paxos::net
