#include "lockservice/doors/http/server/grpc_exchange.h"

#include <utility>

namespace lockservice::doors::http {
namespace {

std::string Prefixed(std::string_view message) {
  std::string bytes(1, '\0');  // it is not compressed
  bytes.reserve(kGrpcPrefixBytes + message.size());
  for (const int shift : {24, 16, 8, 0}) bytes += static_cast<char>(message.size() >> shift);
  return bytes.append(message);
}

Fields GrpcOk() { return {{"grpc-status", "0"}}; }

// The server's own refusals are those of HTTP.
Fields StatusOfRefusal(const HttpResponse& response) {
  constexpr int kDenied = 7;
  constexpr int kUnimplemented = 12;
  constexpr int kUnavailable = 14;
  const int code = response.status == 403   ? kDenied
                   : response.status == 503 ? kUnavailable
                                            : kUnimplemented;
  return GrpcError(code, response.body.substr(0, response.body.find('\n'))).headers;
}

}  // namespace

void GrpcExchange::Receive(std::optional<std::string_view> message) {
  if (on_piece_ && !has_ended()) on_piece_(message);
}

void GrpcExchange::Reply(HttpResponse response) {
  if (has_ended()) return;
  if (!has_effect() && !has_room_for_long_answer() && !outlet_.HasRoomFor(response.body.size()))
    response = NoRoom();
  if (response.status != 200) return End("", StatusOfRefusal(response));
  if (Find(response.headers, "grpc-status")) return End("", std::move(response.headers));
  End(Prefixed(response.body), GrpcOk());
}

void GrpcExchange::BeginStream(HttpResponse head) {
  if (stage() != Stage::kSilent) return;
  SetStage(Stage::kStreaming);
  outlet_.Send(head.body.empty() ? "" : Prefixed(head.body), std::nullopt);
}

void GrpcExchange::Write(std::string_view bytes) {
  if (stage() != Stage::kStreaming) return;
  if (!outlet_.HasRoomFor(bytes.size())) return Reply(NoRoom());
  outlet_.Send(Prefixed(bytes), std::nullopt);
}

void GrpcExchange::EndStream() {
  if (!has_ended()) End("", GrpcOk());
}

void GrpcExchange::End(std::string bytes, Fields status) {
  SetStage(Stage::kEnded);
  outlet_.Send(std::move(bytes), std::move(status));
}

}  // namespace lockservice::doors::http
