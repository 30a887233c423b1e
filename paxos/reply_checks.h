// Compares what the state machines of all nodes have replied, now and then. A node that differs
// from a majority has a wrong state: a bug made its replies depend on something else than the log,
// or its memory has lost a bit. It must not go on.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "paxos/message.h"
#include "paxos/options.h"

namespace paxos {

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

  // The first comparison that showed a majority of `members` to agree on something else than this
  // node has replied.
  [[nodiscard]] std::optional<CommandIndex> WhereAstray(const Membership& members) const;

  // The first comparison in which anybody has replied something else. If all nodes differ, none of
  // them is astray, and only this tells.
  [[nodiscard]] std::optional<CommandIndex> WhereAnyDiffers() const;

  friend bool operator==(const ReplyChecks&, const ReplyChecks&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, ReplyChecks& c, unsigned /*version*/) {
    ar& Named("reply_checks", c.checks_);
  }

 private:
  // A node that lags by more is not compared.
  static constexpr std::size_t kChecksMax = 64;

  NodeId self_;
  std::uint64_t commands_apart_;
  std::map<CommandIndex, std::map<NodeId, std::uint32_t>> checks_;
};

}  // namespace paxos
