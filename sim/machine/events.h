// E1: a subscriber gets each event that it asks for once and in order, or is told that it has
// fallen behind, which must then be true. This keeps all events of the plain run to judge pages by.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "paxos/base/random.h"
#include "paxos/session/events.h"
#include "paxos/session/protocol.h"

namespace paxos::sim::detail {

class EventJudge {
 public:
  explicit EventJudge(std::size_t kept_bytes) : kept_bytes_(kept_bytes) {}

  // What the command `index` has emitted.
  void OnEmitted(CommandIndex index, std::vector<EmittedEvent> events);
  // [N3] Subscribers see each command's index raised by so much. It must precede the first event.
  void ShiftBy(std::uint64_t shift);
  // For a new subscriber: the whole or the beginning of a name that was emitted, at times with a
  // position of an earlier cluster. None: there is no event yet.
  [[nodiscard]] std::optional<ReadEmitted> DrawRead(Random& random) const;
  // `acknowledged`: a client had the reply of this command when the page was asked for.
  void Judge(ReadEmitted read, CommandIndex acknowledged, EmittedPage page) const;

 private:
  const std::size_t kept_bytes_;
  std::vector<EmittedEvent> events_;
  CommandIndex applied_{};
  std::uint64_t shift_ = 0;
};

}  // namespace paxos::sim::detail
