// One number for everything that a state machine has ever replied. Nodes that have applied equally
// much have equal ones; if not, one of them has gone astray: a bug that makes replies differ from
// node to node, or a memory that forgot a bit.
#pragma once

#include <array>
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
    for (const SessionReply& each : applied.session_replies) {
      Add(each.session.value());  // the same reply to another client is another outcome
      Add(each.seq);
      value_ = Crc32c(each.reply, value_);
    }
  }

  [[nodiscard]] std::uint32_t value() const { return value_; }
  friend bool operator==(const ReplyDigest&, const ReplyDigest&) = default;

 private:
  void Add(std::uint64_t number) {
    std::array<char, sizeof number> bytes{};
    for (std::size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<char>(number >> (8 * i));
    value_ = Crc32c({bytes.data(), bytes.size()}, value_);
  }

  std::uint32_t value_ = 0;
};

}  // namespace paxos
