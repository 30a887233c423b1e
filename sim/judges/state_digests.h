// INV-9 over whole states: every so many commands the replicated state of a node is compared with
// what it was on the first node that had applied as much, in any life of its process. So a
// difference that no reply shows is found, and before a restart takes it away.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "paxos/codec/text_writer.h"
#include "paxos/types.h"
#include "sim/audit/mistakes.h"
#include "sim/world/hash.h"

namespace paxos::sim {

class StateDigests {
 public:
  // Is the state after this command to be compared? Others are too many for their price.
  static bool IsCompared(CommandIndex index) { return index.value() % kCommandsApart == 0; }

  // `mistake` is what a difference means.
  void Compare(NodeId node, CommandIndex index, std::string_view snapshot,
               Mistake mistake = Mistake::kNodesDiffer) {
    const std::uint64_t digest = HashOf(snapshot);
    const auto [first, is_first] = digests_.emplace(index, Seen{node, digest});
    if (first->second.digest == digest) return;
    const std::string which = "of node=" + ToText(node) + " at index=" + ToText(index) +
                              " is not that of node " + ToText(first->second.node);
    throw ViolationOf({mistake, EvidenceLine("the snapshot", which)});
  }

 private:
  static constexpr std::uint64_t kCommandsApart = 128;

  struct Seen {
    NodeId node{};  // the first one that got there
    std::uint64_t digest = 0;
  };
  std::map<CommandIndex, Seen> digests_;
};

}  // namespace paxos::sim
