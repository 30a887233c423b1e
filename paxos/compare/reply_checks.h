// [C5] Compares what the state machines of all nodes have replied, now and then. Replies differ if
// Apply depends on something else than the log, if it was changed without a new level, or if memory
// has lost a bit. Clients were given the replies of the leader, so these count, unless a majority
// that runs the leader's own program has others. Then the leader is the one that is broken.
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
  struct Origin {
    bool has_own_program = true;
    NodeId leader{};  // that has proposed the command, and so has answered it; 0: not known
  };
  // What the checks say of this node's replies.
  enum class Finding : std::uint8_t {
    kRight,
    kDisputed,  // the leader has others, and a majority may yet outvote it
    kWrong,     // the leader has others, and nobody can outvote it
  };

  explicit ReplyChecks(const ReplicaOptions& options)
      : self_(options.self), commands_apart_(options.commands_per_reply_check) {}

  // Whether the replies are compared behind this command.
  [[nodiscard]] bool IsCompared(CommandIndex index) const {
    return index.value() % commands_apart_ == 0;
  }

  // What `node`, perhaps this one, has replied.
  void OnCheck(NodeId node, const ReplyCheck& check, Origin origin);
  // The checks so far are of states that exist no more.
  void Forget() {
    checks_.clear();
    has_differed_ = false;
  }

  // False: the three functions below have nothing to tell.
  [[nodiscard]] bool has_differed() const { return has_differed_; }
  // The first comparison in which a majority of `voters`, all with this node's program, has agreed
  // on something else than this node has replied. It must not go on.
  [[nodiscard]] std::optional<CommandIndex> WhereAstray(const Membership& voters) const;
  [[nodiscard]] Finding Judge(const Membership& voters) const;
  // The first comparison in which anybody has replied something else.
  [[nodiscard]] std::optional<CommandIndex> WhereAnyDiffers() const;

  friend bool operator==(const ReplyChecks&, const ReplyChecks&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, ReplyChecks& c, unsigned /*version*/) {
    ar& Named("reply_checks", c.checks_) & Named("has_differed", c.has_differed_);
  }

 private:
  // A node that lags by more is not compared.
  static constexpr std::size_t kChecksMax = 64;

  struct Replied {
    std::uint32_t digest = 0;
    bool has_own_program = true;
    friend bool operator==(const Replied&, const Replied&) = default;
    friend PAXOS_SERIALIZE(Replied, digest, has_own_program);
  };
  struct Comparison {
    std::map<NodeId, Replied> replies{};
    NodeId leader{};  // 0: not known

    [[nodiscard]] bool Differs() const;
    // Whether `node` has replied so, with this node's program.
    [[nodiscard]] bool Backs(NodeId node, std::uint32_t digest) const;
    friend bool operator==(const Comparison&, const Comparison&) = default;
    friend PAXOS_SERIALIZE(Comparison, replies, leader);
  };

  NodeId self_;
  std::uint64_t commands_apart_;
  std::map<CommandIndex, Comparison> checks_;
  bool has_differed_ = false;  // spares each check and each status a walk through all of them
};

}  // namespace paxos
