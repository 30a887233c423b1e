// An exchange of HTTP/2 that is no call of gRPC. Over TLS, curl and browsers make these.
#pragma once

#include "lockservice/doors/http/server/grpc_exchange.h"

namespace lockservice::doors::http {

class Http2Exchange final : public ServedExchange {
 public:
  // A Send whose status has no fields ends the response without trailers.
  class Outlet : public GrpcExchange::Outlet {
   public:
    // Before the first Send.
    virtual void SetHead(Fields head) = 0;
    // Tells the client that the response is not complete.
    virtual void BreakOff() = 0;
  };
  enum class Wanted : std::uint8_t { kAll, kOnlyHead };

  Http2Exchange(const DoorContext& context, Schedule& schedule, Buffers::Account& account,
                Outlet& outlet, HttpRequest request, Wanted wanted)
      : ServedExchange(context, schedule, account, std::move(request)),
        outlet_(outlet),
        wanted_(wanted) {}

  void Reply(HttpResponse response) override;
  void BeginStream(HttpResponse head) override;
  void Write(std::string_view bytes) override;
  void EndStream() override;

 private:
  void AskForALook() override { outlet_.AskForALook(); }
  void End(std::string bytes);

  Outlet& outlet_;
  const Wanted wanted_;
};

}  // namespace lockservice::doors::http
