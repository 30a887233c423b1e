// The requests and answers of the HTTP port, as its simulated clients write and read them.
#pragma once

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "lockservice/doors/encodings.h"
#include "paxos/check.h"
#include "sim/locks/doors/dialect.h"

namespace paxos::sim {

inline std::string HttpRequestOf(const std::string& line, const std::string& body = "") {
  return line + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + std::to_string(body.size()) +
         "\r\n\r\n" + body;
}

struct HttpAnswer {
  int status = 0;
  std::string body{};
  CommandIndex index{};  // Consul's

  [[nodiscard]] bool Says(const char* text) const { return body.find(text) != std::string::npos; }
  // Of the body as JSON, by a pointer such as "/header/revision"; empty if it has no such field.
  [[nodiscard]] std::string Field(std::string_view pointer) const {
    boost::system::error_code error;
    const boost::json::value all = boost::json::parse(body, error);
    const boost::json::value* field = all.find_pointer(pointer, error);
    if (field == nullptr || field->is_null()) return "";
    if (field->is_bool()) return field->as_bool() ? "true" : "";
    if (field->is_string()) return std::string(field->as_string());
    return field->is_double() ? std::to_string(field->as_double())
                              : std::to_string(field->to_number<std::int64_t>());
  }
  [[nodiscard]] std::string Needed(std::string_view pointer) const {
    std::string field = Field(pointer);
    PAXOS_CHECK("DOOR", !field.empty(), pointer, body);
    return field;
  }
  [[nodiscard]] lockservice::Token TokenAt(std::string_view pointer) const {
    return lockservice::Token{std::stoull(Needed(pointer))};
  }
  [[nodiscard]] std::string BytesAt(std::string_view pointer) const {
    return lockservice::DecodeBase64(Field(pointer)).value_or("");
  }
  // "1.5" and "15s" are both seconds.
  [[nodiscard]] Duration SecondsAt(std::string_view pointer) const {
    const std::string text = Needed(pointer);
    const std::size_t point = text.find('.');
    const std::string fraction = point == std::string::npos ? "" : text.substr(point + 1);
    return seconds{std::stoll(text)} +
           std::chrono::microseconds{std::stoll((fraction + "000000").substr(0, 6))};
  }
  // Of a status that says nothing about the lock.
  [[nodiscard]] DoorAnswer Failure() const {
    using enum DoorAnswer::Kind;
    if (Says("does not fit one slot")) return {kNothingDone};  // with the tiniest batches
    PAXOS_CHECK("DOOR", status >= 500 || status == 429 || status == 408, status, body);
    return {status == 429 || Says("nothing was done") ? kNothingDone : kUnknown};
  }
};

inline std::optional<HttpAnswer> ParseHttpAnswer(std::string_view bytes) {
  constexpr std::string_view kLength = "\r\nContent-Length: ";
  constexpr std::string_view kIndex = "\r\nX-Consul-Index: ";
  const std::size_t end = bytes.find("\r\n\r\n");
  if (end == std::string_view::npos) return std::nullopt;
  const std::size_t length = bytes.find(kLength);
  PAXOS_CHECK("DOOR", bytes.starts_with("HTTP/1.1 ") && length < end, bytes);
  const std::size_t wanted = std::stoul(std::string(bytes.substr(length + kLength.size(), 9)));
  const std::string_view body = bytes.substr(end + 4);
  if (body.size() < wanted) return std::nullopt;
  PAXOS_CHECK("DOOR", body.size() == wanted, bytes);
  HttpAnswer answer{std::stoi(std::string(bytes.substr(9, 3))), std::string(body)};
  if (const std::size_t index = bytes.find(kIndex); index < end)
    answer.index = CommandIndex{std::stoull(std::string(bytes.substr(index + kIndex.size(), 20)))};
  return answer;
}

inline std::string Quoted(std::string_view bytes) {
  return "\"" + lockservice::EncodeBase64(bytes) + "\"";
}

}  // namespace paxos::sim
