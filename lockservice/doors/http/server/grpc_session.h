// HTTP/2 on one connection, for gRPC and plain HTTP. nghttp2 turns bytes into frames and back,
// and does no I/O. Each of its streams is one call, whose exchange begins with its first message.
//
// nghttp2's callbacks only take notes. Handlers run after it has returned, so they may answer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "lockservice/doors/http/message.h"
#include "lockservice/doors/http/server/buffers.h"
#include "net/streams/stream.h"

struct nghttp2_session;

namespace lockservice::doors::http {

class HttpServer;

class GrpcSession {
 public:
  // All must outlive it.
  GrpcSession(HttpServer& server, paxos::net::Stream& stream, Buffers::Account& account);
  ~GrpcSession();

  // As in StreamHandler, from the first byte of the preface on.
  void OnBytes(std::string_view bytes);
  void OnDrained() { Look(); }
  // Ends its streams of messages, and the connection behind the answers to its other calls.
  void SendAway();

 private:
  class GrpcCall;
  struct Callbacks;

  [[nodiscard]] GrpcCall* Find(std::int32_t id) const;
  void Serve(GrpcCall& call);
  void ServePlain(GrpcCall& call);
  bool TakeReserve(const GrpcCall& call);
  void BeginPlain(GrpcCall& call, std::optional<HttpResponse> refusal);
  void Deliver(GrpcCall& call, std::string_view message);
  void GoAway();

  // Moves frames to the stream, unless much is unsent there.
  void Flush();
  void LookSoon();
  // Called only from the loop, since it destroys exchanges.
  void Look();
  void Close();
  [[nodiscard]] bool HasRoomFor(std::size_t bytes) const;
  void Book();

  HttpServer& server_;
  paxos::net::Stream& stream_;
  Buffers::Account& account_;
  nghttp2_session* session_ = nullptr;
  std::map<std::int32_t, std::unique_ptr<GrpcCall>> calls_;
  std::set<std::int32_t> heard_;     // they have input to be served
  std::set<std::int32_t> reserved_;  // calls that were let in without room
  std::set<std::int32_t> draining_;  // their handlers wait until all is sent
  std::vector<std::unique_ptr<GrpcCall>> closed_;
  std::size_t bytes_of_calls_ = 0;
  std::size_t output_of_calls_ = 0;  // a part of those bytes
  bool is_serving_ = false;
  bool is_going_away_ = false;
  bool is_closing_ = false;
  Schedule::Ticket idle_;
  Schedule::Ticket next_look_;
};

}  // namespace lockservice::doors::http
