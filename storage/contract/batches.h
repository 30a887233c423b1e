// The batches that the contract suite writes, and what a storage must hold after them.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "paxos/codec/archive.h"
#include "paxos/storage.h"

namespace paxos::storage {

using Batch = std::vector<Record>;

inline constexpr NodeId kNode{1};

inline Ballot BallotOf(std::uint64_t round) { return {round, kNode}; }

inline SharedEntry EntryOf(std::string command) {
  return SharedEntry(Entry{BallotOf(1), {}, {std::move(command)}});
}

// Accepts one entry per slot first..last, and marks everything below `first` as chosen.
inline Batch AcceptSlots(std::uint64_t first, std::uint64_t last, std::size_t bytes = 10) {
  Batch batch;
  for (std::uint64_t slot = first; slot <= last; ++slot) {
    std::string command = "command of slot " + std::to_string(slot);
    if (command.size() < bytes) command.resize(bytes, '.');
    batch.push_back(AcceptedRecord{Slot{slot}, BallotOf(1), EntryOf(std::move(command))});
  }
  if (first > 1) batch.push_back(ChosenMarkRecord{Slot{first - 1}});
  return batch;
}

// What a disk holds: all of it, for comparison.
struct Content {
  DurableState state{};
  std::vector<ChosenEntry> chosen{};
  friend bool operator==(const Content&, const Content&) = default;
};

// Of a Storage, or of whatever else has ReadChosen.
template <class Disk>
Content ReadAll(Disk& disk, const DurableState& state) {
  Content content{state, {}};
  while (state.forgotten.value() + content.chosen.size() < state.chosen_prefix.value()) {
    const Slot next{state.forgotten.value() + content.chosen.size() + 1};
    const auto part = disk.ReadChosen(next, state.chosen_prefix, 64 * 1024);
    if (!part || part->empty()) {
      ADD_FAILURE() << "ReadChosen must give chosen slot " << next.value() << ", and gave "
                    << (part ? "nothing" : part.error().ToString());
      break;
    }
    content.chosen.insert(content.chosen.end(), part->begin(), part->end());
  }
  return content;
}

// For GoogleTest, which would print the bytes of the object.
inline void PrintTo(const Content& content, std::ostream* out) {
  *out << ToJson(content.state).substr(0, 1000) << " and " << content.chosen.size()
       << " chosen entries";
}

// What one record means.
inline void ApplyRecord(const Record& record, DurableState* state,
                        std::map<Slot, AcceptedEntry>* slots) {
  if (const auto* promised = std::get_if<PromisedRecord>(&record)) {
    state->promised = std::max(state->promised, promised->ballot);
  } else if (const auto* used = std::get_if<BallotUsedRecord>(&record)) {
    state->ballot_used = std::max(state->ballot_used, used->ballot);
  } else if (const auto* accepted = std::get_if<AcceptedRecord>(&record)) {
    state->promised = std::max(state->promised, accepted->ballot);  // [A2]
    (*slots)[accepted->slot] = {accepted->slot, accepted->ballot, accepted->entry};
  } else if (const auto* learned = std::get_if<LearnedRecord>(&record)) {
    (*slots)[learned->slot] = {learned->slot, Ballot{}, learned->entry};
  } else if (const auto* mark = std::get_if<ChosenMarkRecord>(&record)) {
    state->chosen_prefix = std::max(state->chosen_prefix, mark->prefix);
  }
}

inline Content ExpectedAfter(const std::vector<Batch>& batches, PersistSeq last) {
  Content content;
  std::map<Slot, AcceptedEntry> slots;
  for (std::uint64_t i = 0; i < last.value(); ++i) {
    for (const Record& record : batches.at(i)) ApplyRecord(record, &content.state, &slots);
  }
  content.state.persisted = last;
  for (const auto& [slot, held] : slots) {
    content.state.log_bytes += EncodedSizeBound(*held.entry);
    if (slot <= content.state.chosen_prefix)
      content.chosen.push_back({slot, held.entry});
    else
      content.state.accepted.push_back(held);
  }
  return content;
}

}  // namespace paxos::storage
