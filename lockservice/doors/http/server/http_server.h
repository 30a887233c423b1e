// Serves HTTP/1.1 and gRPC on the streams that it is given, and hands each request to the mount of
// its path. It knows neither sockets nor the real time, so tests drive it with fakes of both.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "lockservice/doors/http/exchange.h"
#include "lockservice/doors/http/server/buffers.h"
#include "net/streams/stream.h"

namespace lockservice::doors::http {

class HttpConnection;
class ServedExchange;

struct HttpServerOptions {
  std::vector<Mount> mounts{};
  // Plain streams come only from loopback, and so must name this machine (admission.h).
  bool checks_host = true;
  HttpLimits limits{};
  std::vector<std::string> hosts{};  // as in HttpOptions
};

class HttpServer {
 public:
  // `clock` and what `context` refers to must outlive it.
  HttpServer(DoorContext context, AlarmClock& clock, HttpServerOptions options);
  ~HttpServer();

  void Accept(std::unique_ptr<paxos::net::Stream> stream);
  // As OpenDoor::SendClientsAway.
  void SendClientsAway();
  // When the clock wakes.
  void OnTime() { schedule_.Run(); }

  [[nodiscard]] std::size_t connections() const { return connections_.size(); }
  [[nodiscard]] std::size_t shared_bytes() const { return buffers_.shared_bytes(); }

 private:
  friend class GrpcSession;
  friend class HttpConnection;

  [[nodiscard]] const DoorContext& context() const { return context_; }
  [[nodiscard]] const HttpLimits& limits() const { return options_.limits; }
  Schedule& schedule() { return schedule_; }
  Buffers& buffers() { return buffers_; }

  void Dispatch(ServedExchange& exchange, const paxos::net::Stream& stream, bool is_grpc);
  [[nodiscard]] const Mount* MountOf(std::string_view path, bool is_grpc) const;
  void Remove(HttpConnection& connection);

  DoorContext context_;
  HttpServerOptions options_;
  Schedule schedule_;
  Buffers buffers_{context_.gateway.budgets().http_bytes, options_.limits, schedule_};
  std::uint64_t last_id_ = 0;
  std::map<std::uint64_t, std::unique_ptr<HttpConnection>> connections_;  // in a fixed order
  std::map<const HttpConnection*, std::uint64_t> ids_;
};

}  // namespace lockservice::doors::http
