#include "sim/audit/audited_machine.h"

#include <fmt/format.h>

namespace paxos::sim {

std::string QuotedBytes(std::string_view bytes) {
  constexpr std::size_t kBytesShown = 120;
  std::string text = "\"";
  for (const char each : bytes.substr(0, kBytesShown)) {
    if (each == '"' || each == '\\') text += '\\';
    const bool is_printable = each >= ' ' && each <= '~';
    text += is_printable ? std::string(1, each)
                         : fmt::format("\\x{:02x}", static_cast<unsigned char>(each));
  }
  return text + (bytes.size() > kBytesShown ? fmt::format("\"... ({} bytes)", bytes.size()) : "\"");
}

std::string QuotedReplies(const Applied& applied) {
  std::string text = applied.reply ? QuotedBytes(*applied.reply) : "no reply yet";
  for (const SessionReply& late : applied.session_replies)
    text +=
        fmt::format("; to call {}/{}: {}", late.session.value(), late.seq, QuotedBytes(late.reply));
  return text;
}

}  // namespace paxos::sim
