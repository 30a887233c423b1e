// One client's connection. It serves one request at a time, so pipelined ones are answered in
// order, and it begins none while much of the last response is still unsent. If the client begins
// with the preface of HTTP/2, a GrpcSession takes its place.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "lockservice/doors/http/server/grpc_session.h"
#include "lockservice/doors/http/server/open_exchange.h"
#include "net/streams/stream.h"

namespace lockservice::doors::http {

class HttpServer;

class HttpConnection final : public paxos::net::StreamHandler, public OpenExchange::Outlet {
 public:
  HttpConnection(HttpServer& server, std::unique_ptr<paxos::net::Stream> stream);

  void OnBytes(std::string_view bytes) override;
  void OnDrained() override { grpc_ ? grpc_->OnDrained() : Proceed(); }
  void OnClosed(const paxos::Status& why) override;

  // Closes it, after the response to a request that has begun. At a server that is cut off, that
  // holds for a new connection's first request too.
  void SendAway();

  [[nodiscard]] bool HasRoomFor(std::size_t bytes) const override;
  void Send(std::string_view bytes) override;

 private:
  // Called only from the loop, since it destroys exchanges.
  void Proceed();
  // Each says whether the next request may follow at once.
  bool RetireExchange();
  bool BeginExchange(std::string_view& input);

  void LookAgain();
  void AwaitRequest();
  void Refuse(const HttpResponse& response);
  void RefuseForLackOfRoom();
  void Close();
  void Regulate();
  [[nodiscard]] std::size_t BytesInMemory() const;
  void Book();

  HttpServer& server_;
  std::unique_ptr<paxos::net::Stream> stream_;
  Buffers::Account account_;
  std::string input_;
  // At most one of these two is there.
  std::optional<RequestReader> reader_;
  std::optional<OpenExchange> exchange_;
  std::size_t request_bytes_ = 0;  // of either
  bool has_sent_ = false;          // since the last look
  bool may_be_grpc_ = true;
  bool is_paused_ = false;
  bool is_sent_away_ = false;
  bool is_closing_ = false;
  Schedule::Ticket deadline_;
  Schedule::Ticket next_look_;
  std::unique_ptr<GrpcSession> grpc_;
};

}  // namespace lockservice::doors::http
