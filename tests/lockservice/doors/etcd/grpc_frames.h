// What a client of gRPC sends, as plain frames of HTTP/2. It needs no test framework, so the fuzz
// target uses it too.
#pragma once

#include <string>

#include "lockservice/doors/etcd/proto_form.h"

namespace lockservice::doors::etcd {

enum class FrameType : char { kData, kHeaders, kReset = 3, kSettings, kGoAway = 7, kWindow };

inline std::string FourBytes(std::size_t number) {
  std::string bytes;
  for (const int shift : {24, 16, 8, 0}) bytes += static_cast<char>(number >> shift);
  return bytes;
}

inline std::string GrpcFrame(FrameType type, char flags, std::size_t stream,
                             const std::string& payload) {
  return FourBytes(payload.size()).substr(1) + static_cast<char>(type) + flags + FourBytes(stream) +
         payload;
}

inline std::string GrpcPreface() {
  return "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + GrpcFrame(FrameType::kSettings, 0, 0, "");
}

inline std::string GrpcHead(std::size_t stream, const std::string& method,
                            const std::string& content = "application/grpc",
                            const std::string& token = "") {
  std::string block;
  for (const auto& [name, value] : {std::pair<std::string, std::string>{":method", "POST"},
                                    {":scheme", "http"},
                                    {":authority", "any.example"},
                                    {":path", method},
                                    {"content-type", content},
                                    {"token", token}}) {
    block.append(1, '\0').append(1, static_cast<char>(name.size())).append(name);
    block.append(1, static_cast<char>(value.size())).append(value);
  }
  return GrpcFrame(FrameType::kHeaders, 4, stream, block);
}

template <class Request>
std::string GrpcData(std::size_t stream, const Request& request, bool is_last = true) {
  const std::string message = ToProto(request);
  return GrpcFrame(FrameType::kData, is_last ? 1 : 0, stream,
                   '\0' + FourBytes(message.size()) + message);
}

inline std::string GrpcReset(std::size_t stream) {
  return GrpcFrame(FrameType::kReset, 0, stream, FourBytes(8));
}

}  // namespace lockservice::doors::etcd
