// Responses as bytes.
#pragma once

#include <ctime>
#include <string>
#include <string_view>

#include "net/http/message.h"
#include "net/http/request_reader.h"

namespace paxos::net::detail::http {

inline constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";
inline constexpr std::string_view kLastChunk = "0\r\n\r\n";

std::string WholeResponse(const HttpResponse& response, Framing framing, std::time_t date);
// Without the body. For HTTP/1.0, the body ends when the connection does.
std::string HeadOfStream(const HttpResponse& head, Framing framing, std::time_t date);
// The head for HTTP/2, without a length.
Fields Http2HeadOf(const HttpResponse& response, std::time_t date);
bool HasBody(int status);
// `bytes` must not be empty.
std::string ChunkOf(std::string_view bytes);
// For a connection that is refused before its request is read. It is made once, and has no Date.
std::string CannedResponse(const HttpResponse& response);

}  // namespace paxos::net::detail::http
