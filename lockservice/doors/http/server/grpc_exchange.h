// An exchange of gRPC. Its handler's response becomes messages, each behind a flag and its length,
// and a status at the end. It knows nothing of HTTP/2.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "lockservice/doors/http/server/served_exchange.h"

namespace lockservice::doors::http {

inline constexpr std::size_t kGrpcPrefixBytes = 5;

class GrpcExchange final : public ServedExchange {
 public:
  // The call's stream. None of these may destroy the exchange.
  class Outlet {
   public:
    virtual ~Outlet() = default;
    [[nodiscard]] virtual bool HasRoomFor(std::size_t bytes) const = 0;
    // `status` has the fields of a GrpcError, and ends the response.
    virtual void Send(std::string bytes, std::optional<Fields> status) = 0;
    virtual void AskForALook() = 0;
  };

  GrpcExchange(const DoorContext& context, Schedule& schedule, Buffers::Account& account,
               Outlet& outlet, HttpRequest request)
      : ServedExchange(context, schedule, account, std::move(request)), outlet_(outlet) {}

  // ---- for the session
  // A message behind the first; none: there are no more.
  void Receive(std::optional<std::string_view> message);
  [[nodiscard]] bool is_stream() const { return on_piece_ || stage() == Stage::kStreaming; }

  // ---- Exchange
  void Reply(HttpResponse response) override;
  void BeginStream(HttpResponse head) override;
  void Write(std::string_view bytes) override;
  void EndStream() override;
  void WhenReceived(OnPiece then) override { on_piece_ = std::move(then); }

 private:
  void AskForALook() override { outlet_.AskForALook(); }
  void End(std::string bytes, Fields status);

  Outlet& outlet_;
  OnPiece on_piece_;
};

}  // namespace lockservice::doors::http
