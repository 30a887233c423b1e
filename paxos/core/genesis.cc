#include "paxos/core/genesis.h"

#include "paxos/codec/archive.h"
#include "paxos/codec/crc32c.h"

namespace paxos {

// A checksum finds a mistake, which is all that an edited file is. The upper half keeps it from 0.
GenesisDigest GenesisOf(std::uint32_t alpha, const Membership& membership) {
  std::string bytes;
  BinaryWriter writer(&bytes);
  writer.Write(alpha);
  writer.Write(membership.voters());  // ascending
  return GenesisDigest{std::uint64_t{1} << 32 | Crc32c(bytes)};
}

namespace {

std::string ListOf(const Membership& membership) {
  std::string list;
  for (const NodeId node : membership.voters()) {
    if (!list.empty()) list += ", ";
    list += ShortText(node);
  }
  return list;
}

}  // namespace

Status Genesis::Validate(NodeId self) const {
  if (membership.voters().empty())
    return {ErrorCode::kInvalidArgument, "membership must list at least one voter"};
  if (!membership.Lists(self)) {
    return {ErrorCode::kInvalidArgument,
            "membership must list the node itself: it has " + ListOf(membership) + ", not " +
                ShortText(self) +
                ". List all founders, this one too. A node that joins later needs has_joined"};
  }
  if (alpha < 1 || alpha > 4096) return {ErrorCode::kInvalidArgument, "alpha must be 1..4096"};
  return Status::Ok();
}

Status Genesis::ValidateForJoiner(NodeId self) const {
  if (membership.Lists(self)) {
    return {ErrorCode::kInvalidArgument,
            "node " + ShortText(self) + " is a founder, and a node that joins needs a new id [N1]"};
  }
  return Validate(membership.voters().empty() ? self : membership.voters().front());
}

std::string ShortText(const Genesis& genesis) {
  return "founders " + ListOf(genesis.membership) + " with alpha " + std::to_string(genesis.alpha);
}

Status RefuseGenesis(const std::string& found, const Genesis& given) {
  return {
      ErrorCode::kForeign,
      "it is for " + found + ", and the node was started with " + ShortText(given) +
          ". Both stay as they were when the cluster began, also after its members have changed: "
          "nodes that go by different founders could decide without each other, and "
          "acknowledged data would be lost [M1]. Start the node with what its disk is for. To "
          "add, remove or replace a member, ask the running cluster (Node::ChangeMembers)"};
}

}  // namespace paxos
