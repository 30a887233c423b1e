// How a client has the states compared [C4]. It uses the frames and the right of a backup
// (session/backups.h), and asks again and again, so a server keeps nothing for it:
//
//   client                                 leader
//     | ComparisonRequest{0}          ->     proposes the entry at which all save their state
//     | <- ComparisonAnswer{since}           encoded, as the bytes of a BackupPart
//     | ComparisonRequest{since}      ->     until the comparison's slot is at least `since`,
//     | <- ComparisonAnswer{since, ...}      and all members are done
#pragma once

#include <string>

#include "paxos/compare/comparison.h"

namespace paxos {
class Node;
}

namespace paxos::detail {

struct ComparisonRequest {
  static constexpr const char* kName = "ComparisonRequest";
  Slot since{};
  friend bool operator==(const ComparisonRequest&, const ComparisonRequest&) = default;
  friend PAXOS_SERIALIZE(ComparisonRequest, since);
};

struct ComparisonAnswer {
  Slot since{};            // 0: this server does not lead
  std::string leader{};    // then its address for clients, if that is known
  std::string obstacle{};  // why states cannot be compared, for people
  bool is_final = false;   // waiting does not help
  StateComparison comparison{};
  friend bool operator==(const ComparisonAnswer&, const ComparisonAnswer&) = default;
  friend PAXOS_SERIALIZE(ComparisonAnswer, since, leader, obstacle, is_final, comparison);
};

ComparisonAnswer AnswerComparison(Node& node, const ComparisonRequest& request);

}  // namespace paxos::detail
