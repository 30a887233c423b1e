// The end of a log in memory: the slots above some chosen prefix, and what the records add up to.
// A group's side of the journal and the journal's replay both go by it, so they agree on the head.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "paxos/codec/archive.h"
#include "paxos/core/record.h"

namespace paxos::storage::detail {

// What an acceptor must not forget, and no peer can give back [H1].
struct LogHead {
  static constexpr const char* kName = "LogHead";
  Ballot promised{};
  Ballot ballot_used{};
  Slot chosen_prefix{};
  // A checksum of the slots and ballots of the votes above the prefix. These name the entries [P2].
  std::uint64_t votes = 0;
  friend bool operator==(const LogHead&, const LogHead&) = default;
  friend PAXOS_SERIALIZE(LogHead, promised, ballot_used, chosen_prefix, votes);
};

class LogTail {
 public:
  explicit LogTail(const DurableState& start);

  // As in LogState, a chosen slot keeps its entry, and a batch's marks count after its entries.
  // But a mark may cover slots that are missing.
  void Add(const std::vector<Record>& batch);
  void MarkChosen(Slot prefix);
  // Drops the slots up to `last`, which are chosen.
  void Forget(Slot last);

  [[nodiscard]] LogHead head() const;
  [[nodiscard]] Slot chosen_prefix() const { return chosen_prefix_; }
  [[nodiscard]] const std::map<Slot, AcceptedEntry>& slots() const { return slots_; }

 private:
  void Store(const AcceptedEntry& stored);

  Ballot promised_;
  Ballot ballot_used_;
  Slot chosen_prefix_;
  std::map<Slot, AcceptedEntry> slots_;
};

}  // namespace paxos::storage::detail
