// An exchange of HTTP/1.1. It turns its handler's response into bytes.
#pragma once

#include "lockservice/doors/http/message.h"
#include "lockservice/doors/http/server/served_exchange.h"

namespace lockservice::doors::http {

class OpenExchange final : public ServedExchange {
 public:
  // The connection. Neither call may destroy the exchange.
  class Outlet {
   public:
    virtual ~Outlet() = default;
    [[nodiscard]] virtual bool HasRoomFor(std::size_t bytes) const = 0;
    // Also makes the connection look at the exchange again soon.
    virtual void Send(std::string_view bytes) = 0;
  };

  OpenExchange(const DoorContext& context, Schedule& schedule, Buffers::Account& account,
               Outlet& outlet, HttpRequest request, Framing framing);

  // ---- for the connection
  void MakeLast() { framing_.keeps_alive = false; }
  [[nodiscard]] bool keeps_alive() const { return framing_.keeps_alive; }

  // ---- Exchange
  void Reply(HttpResponse response) override;
  void BeginStream(HttpResponse head) override;
  void Write(std::string_view bytes) override;
  void EndStream() override;

 private:
  void AskForALook() override { outlet_.Send(""); }
  // Sends the last bytes.
  void End(std::string_view bytes);

  Outlet& outlet_;
  Framing framing_;
};

}  // namespace lockservice::doors::http
