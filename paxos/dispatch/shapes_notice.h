// How a typed client tells a server in which shapes its requests are written [U3]. One Client may
// have TypedClients of several machines, so the shapes of a connection have numbers.
//
//   client (service/client/shapes_announcer.h)                 server (typed_clients.h)
//     | kShapesRequest: {number 1, the shapes}  ------------->  |  compares them with its own
//     | calls and questions, without waiting  --------------->  |  refuses those that differ
//     | kShapesRequest: {number 0}, then an untyped call  --->  |
//
// A notice is a Question, and gets no answer. A server of release 0.6 or earlier refuses it as an
// unknown question, and the client ignores that.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "paxos/session/protocol.h"

namespace paxos::service::detail {

inline constexpr RequestId kShapesRequest{~std::uint64_t{2}};
inline constexpr std::uint8_t kShapesNumberMax = 4;

struct ShapesNotice {
  std::uint8_t marker = 0x7f;  // the first byte of no Inquiry
  // Of the shapes of the requests that follow. 0: they have none.
  std::uint8_t number = 0;
  std::string shapes{};  // unless it is empty, the number stands for these from now on
  // A cancel follows. Its answer may have the reply to a call of this kind, which an earlier
  // connection has carried.
  std::optional<std::uint64_t> cancelled_kind{};
  friend PAXOS_SERIALIZE(ShapesNotice, marker, number, shapes, cancelled_kind);
};

// The place of a typed call or question in its variant. None: the bytes begin with no number.
inline std::optional<std::uint64_t> KindOfRequest(std::string_view bytes) {
  BinaryReader reader(bytes);
  std::uint64_t kind = 0;
  reader.Read(kind);
  return reader.ok() ? std::optional(kind) : std::nullopt;
}

}  // namespace paxos::service::detail
