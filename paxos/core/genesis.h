// What a cluster's genesis fixes for all its nodes (rule M1), as one number to compare: two nodes
// that went by different members could form two quorums without a common node, and two that went by
// different windows could report less than they accepted (P3).
#pragma once

#include <cstdint>
#include <string>

#include "paxos/base/strong_id.h"
#include "paxos/options.h"

namespace paxos {

// Of alpha and the members. 0 is nobody's: not known, and not compared.
using GenesisDigest = StrongId<struct GenesisTag>;

GenesisDigest GenesisOf(std::uint32_t alpha, const Membership& membership);

// What the digest is of. ReplicaOptions::genesis() is how a node was started.
struct Genesis {
  std::uint32_t alpha = 0;
  Membership membership{};

  [[nodiscard]] GenesisDigest digest() const { return GenesisOf(alpha, membership); }

  // Whether `self` can be a node of it: kInvalidArgument says which of the two makes no sense.
  [[nodiscard]] Status Validate(NodeId self) const;
  // The same for a node that joins the cluster later, and so is none of these members.
  [[nodiscard]] Status ValidateForJoiner(NodeId self) const;

  friend bool operator==(const Genesis&, const Genesis&) = default;
};

// "founders 1, 2, 3 with alpha 64"
std::string ShortText(const Genesis& genesis);

// kForeign: a disk that is for `found` was opened by a node that was started with `given`.
Status RefuseGenesis(const std::string& found, const Genesis& given);

}  // namespace paxos
