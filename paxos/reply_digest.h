// One number for everything that a state machine has ever replied. Nodes that have applied equally
// much have equal ones; if not, one of them has gone astray: a bug that makes replies differ from
// node to node, or a memory that forgot a bit.
#pragma once

#include <cstdint>

#include "paxos/codec/crc32c.h"
#include "paxos/state_machine.h"

namespace paxos {

class ReplyDigest {
 public:
  ReplyDigest() = default;
  // Goes on from there.
  explicit ReplyDigest(std::uint32_t value) : value_(value) {}

  void Add(const Applied& applied) {
    const char has_reply = applied.reply ? 1 : 0;
    value_ = Crc32c({&has_reply, 1}, value_);
    if (applied.reply) value_ = Crc32c(*applied.reply, value_);
    for (const SessionReply& each : applied.session_replies) value_ = Crc32c(each.reply, value_);
  }

  [[nodiscard]] std::uint32_t value() const { return value_; }
  friend bool operator==(const ReplyDigest&, const ReplyDigest&) = default;

 private:
  std::uint32_t value_ = 0;
};

}  // namespace paxos
