// Calls and replies, read in place. They are nearly all that clients and servers say, and each
// server reads every call.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "paxos/session/protocol.h"

namespace paxos::detail {

// A SessionCall whose payload points into the bytes that it was read from.
struct CallView {
  SessionId session{};
  std::uint64_t seq = 0;
  std::uint64_t answered_below = 0;
  std::string_view payload{};
  std::vector<std::uint64_t> unanswered{};

  // Whether all the rest of `reader` is a SessionCall.
  bool ReadRest(BinaryReader& reader) {
    reader.Read(session);
    reader.Read(seq);
    reader.Read(answered_below);
    payload = reader.ReadView();
    reader.Read(unanswered);
    reader.ExpectEnd();
    return reader.ok();
  }
};

// Reads the first byte of a Variant, and says whether a T follows.
template <class T, class Variant>
bool ReadsAlternative(BinaryReader& reader) {
  std::uint8_t index = 0;
  reader.Read(index);
  return reader.ok() && index == FirstByteOf<T, Variant>();
}

// Reads a SessionResult, if that is a CallAnswered.
inline std::optional<std::string_view> ReadReply(BinaryReader& reader) {
  if (!ReadsAlternative<CallAnswered, SessionResult>(reader)) return std::nullopt;
  const std::string_view reply = reader.ReadView();
  return reader.ok() ? std::optional(reply) : std::nullopt;
}

struct ReplyView {
  RequestId id{};
  std::string_view reply{};
};

// None: the encoded SessionResponse says something else, or is damaged.
inline std::optional<ReplyView> ViewOfReply(std::string_view response) {
  BinaryReader reader(response);
  RequestId id;
  reader.Read(id);
  if (!ReadsAlternative<CommandResult, SessionAnswer>(reader)) return std::nullopt;
  const std::optional<std::string_view> reply = ReadReply(reader);
  if (!reply) return std::nullopt;
  CommandIndex index;
  reader.Read(index);
  reader.ExpectEnd();
  return reader.ok() ? std::optional(ReplyView{id, *reply}) : std::nullopt;
}

}  // namespace paxos::detail
