#include "net/http/wire.h"

#include <array>
#include <charconv>
#include <ctime>
#include <utility>

namespace paxos::net::detail::http {
namespace {

// A page may load only what this port serves, may run no inline script, and is never framed.
constexpr std::string_view kSecurityHeaders =
    "Content-Security-Policy: default-src 'self'; img-src 'self' data:; object-src 'none'; "
    "base-uri 'none'; form-action 'self'; frame-ancestors 'none'\r\n"
    "X-Content-Type-Options: nosniff\r\n"
    "X-Frame-Options: DENY\r\n"
    "Cross-Origin-Resource-Policy: same-origin\r\n"
    "Referrer-Policy: same-origin\r\n";

constexpr std::array<std::pair<int, std::string_view>, 24> kReasonPhrases{{
    {200, "OK"},
    {204, "No Content"},
    {301, "Moved Permanently"},
    {302, "Found"},
    {304, "Not Modified"},
    {307, "Temporary Redirect"},
    {308, "Permanent Redirect"},
    {400, "Bad Request"},
    {401, "Unauthorized"},
    {403, "Forbidden"},
    {404, "Not Found"},
    {405, "Method Not Allowed"},
    {408, "Request Timeout"},
    {409, "Conflict"},
    {410, "Gone"},
    {412, "Precondition Failed"},
    {413, "Content Too Large"},
    {422, "Unprocessable Content"},
    {429, "Too Many Requests"},
    {431, "Request Header Fields Too Large"},
    {500, "Internal Server Error"},
    {501, "Not Implemented"},
    {503, "Service Unavailable"},
    {504, "Gateway Timeout"},
}};

std::string_view ReasonPhrase(int status) {
  for (const auto& [known, phrase] : kReasonPhrases) {
    if (known == status) return phrase;
  }
  return "";
}

// A line break in a value would let it begin a header of its own.
void AppendHeader(std::string& head, std::string_view name, std::string_view value) {
  head.append(name).append(": ");
  for (const char c : value) head += static_cast<unsigned char>(c) < 0x20 || c == 0x7f ? ' ' : c;
  head += "\r\n";
}

std::string DateHeader(std::time_t date) {
  std::tm parts{};
  gmtime_r(&date, &parts);
  std::array<char, 64> text{};
  return {text.data(),
          std::strftime(text.data(), text.size(), "Date: %a, %d %b %Y %H:%M:%S GMT\r\n", &parts)};
}

std::string CommonHead(const HttpResponse& response, Framing framing) {
  std::string head = "HTTP/1.1 " + std::to_string(response.status) + " ";
  head.append(ReasonPhrase(response.status)).append("\r\n");
  if (HasBody(response.status) && !response.content_type.empty())
    AppendHeader(head, "Content-Type", response.content_type);
  for (const Field& header : response.headers) AppendHeader(head, header.name, header.value);
  if (!Find(response.headers, "Cache-Control")) head += "Cache-Control: no-store\r\n";
  if (!framing.keeps_alive) head += "Connection: close\r\n";
  if (framing.keeps_alive && !framing.knows_chunks) head += "Connection: keep-alive\r\n";
  return head.append(kSecurityHeaders);
}

std::string LengthAndBody(const HttpResponse& response, Framing framing) {
  if (!HasBody(response.status)) return "\r\n";
  std::string rest = "Content-Length: " + std::to_string(response.body.size()) + "\r\n\r\n";
  if (!framing.is_head) rest += response.body;
  return rest;
}

}  // namespace

std::string WholeResponse(const HttpResponse& response, Framing framing, std::time_t date) {
  return CommonHead(response, framing) + DateHeader(date) + LengthAndBody(response, framing);
}

std::string HeadOfStream(const HttpResponse& head, Framing framing, std::time_t date) {
  return CommonHead(head, framing) + DateHeader(date) +
         (framing.knows_chunks ? "Transfer-Encoding: chunked\r\n\r\n" : "\r\n");
}

// It is read from the head of HTTP/1.1, so that both versions have the same headers.
Fields Http2HeadOf(const HttpResponse& response, std::time_t date) {
  Framing framing;
  framing.keeps_alive = framing.knows_chunks = true;
  const std::string head = CommonHead(response, framing) + DateHeader(date);
  Fields fields{{":status", std::to_string(response.status)}};
  for (std::size_t at = head.find('\n') + 1; at < head.size(); at = head.find('\n', at) + 1) {
    const std::string line = head.substr(at, head.find('\r', at) - at);
    const std::size_t colon = line.find(':');
    fields.push_back({LowerCase(line.substr(0, colon)), line.substr(colon + 2)});
  }
  return fields;
}

bool HasBody(int status) { return status != 204 && status != 304; }

std::string ChunkOf(std::string_view bytes) {
  std::array<char, 16> size{};
  char* const end = std::to_chars(size.data(), size.data() + size.size(), bytes.size(), 16).ptr;
  return std::string(size.data(), end).append("\r\n").append(bytes).append("\r\n");
}

std::string CannedResponse(const HttpResponse& response) {
  return CommonHead(response, {}) + LengthAndBody(response, {});
}

}  // namespace paxos::net::detail::http
