// Compares what the state machines of all nodes have replied, now and then. A node that differs
// from a majority has a wrong state: a bug made its replies depend on something else than the log,
// or its memory has lost a bit. It must not go on.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>

#include "paxos/codec/crc32c.h"
#include "paxos/core/message.h"
#include "paxos/options.h"
#include "paxos/state_machine.h"

namespace paxos {

// One number for everything that a state machine has ever replied. Nodes that have applied equally
// much have equal ones; if not, one of them has gone astray: a bug that makes replies differ from
// node to node, or a memory that forgot a bit.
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

class ReplyChecks {
 public:
  explicit ReplyChecks(const ReplicaOptions& options)
      : self_(options.self), commands_apart_(options.commands_per_reply_check) {}

  // Whether the replies are compared behind this command.
  [[nodiscard]] bool IsCompared(CommandIndex index) const {
    return index.value() % commands_apart_ == 0;
  }

  // What `node`, perhaps this one, has replied.
  void OnCheck(NodeId node, const ReplyCheck& check);

  // Whether that comparison shows a difference so far. One that does not changes no verdict.
  [[nodiscard]] bool DiffersAt(CommandIndex index) const;

  // The first comparison that showed a majority of `members` to agree on something else than this
  // node has replied.
  [[nodiscard]] std::optional<CommandIndex> WhereAstray(const Membership& members) const;

  // The first comparison in which anybody has replied something else. If all nodes differ, none of
  // them is astray, and only this tells.
  [[nodiscard]] std::optional<CommandIndex> WhereAnyDiffers() const;

  friend bool operator==(const ReplyChecks&, const ReplyChecks&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, ReplyChecks& c, unsigned /*version*/) {
    ar& Named("reply_checks", c.checks_) & Named("has_differed", c.has_differed_);
  }

 private:
  // A node that lags by more is not compared.
  static constexpr std::size_t kChecksMax = 64;

  NodeId self_;
  std::uint64_t commands_apart_;
  std::map<CommandIndex, std::map<NodeId, std::uint32_t>> checks_;
  bool has_differed_ = false;  // spares each status a walk through all of them
};

}  // namespace paxos
