// Puts the HTTP server on a port and a clock.
#include <utility>

#include "lockservice/doors/door.h"
#include "lockservice/doors/http/message.h"
#include "lockservice/doors/http/router.h"
#include "lockservice/doors/http/server/http_server.h"

namespace lockservice::doors {
namespace {

bool IsPlainOnlyOnLoopback(const paxos::net::StreamPortOptions& port) {
  return paxos::net::IsLoopback(port.address) || (port.tls && !port.admits_plain_from_afar);
}

class HttpDoor final : public OpenDoor, private http::AlarmClock {
 public:
  HttpDoor(const DoorContext& context, const HttpOptions& options)
      : platform_(context.platform),
        alarm_(platform_.MakeAlarm()),
        server_(context, *this,
                {http::AllMounts(), IsPlainOnlyOnLoopback(options.port), {}, options.hosts}) {}

  paxos::Status Listen(paxos::net::StreamPortOptions options) {
    options.when_full = http::CannedResponse(
        http::ErrorResponse(503, "overloaded", "this server has too many connections; try later"));
    options.when_plain = http::CannedResponse(
        http::ErrorResponse(400, "bad_request", "this port needs TLS; use https://"));
    auto port = platform_.Listen(options, [this](std::unique_ptr<paxos::net::Stream> stream) {
      server_.Accept(std::move(stream));
    });
    if (!port.has_value()) return port.error();
    port_ = *std::move(port);
    return paxos::Status::Ok();
  }

  [[nodiscard]] const paxos::net::Address& address() const override { return port_->address(); }
  void SendClientsAway() override { server_.SendClientsAway(); }
  void BeginStop() override {
    port_.reset();
    server_.SendClientsAway();
  }

 private:
  [[nodiscard]] paxos::Instant Now() const override { return platform_.Now(); }
  void WakeAt(paxos::Instant when) override {
    alarm_->Set(when, [this] { server_.OnTime(); });
  }

  Platform& platform_;
  const std::unique_ptr<Alarm> alarm_;
  http::HttpServer server_;
  std::unique_ptr<paxos::net::StreamPort> port_;
};

}  // namespace

paxos::Result<std::unique_ptr<OpenDoor>> OpenHttpDoor(const DoorContext& context,
                                                      const HttpOptions& options) {
  auto door = std::make_unique<HttpDoor>(context, options);
  if (paxos::Status open = door->Listen(options.port); !open.ok()) return open;
  return std::unique_ptr<OpenDoor>(std::move(door));
}

}  // namespace lockservice::doors
