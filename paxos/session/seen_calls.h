// The calls of one session that the session table remembers [X1], by their seqs. Calls mostly come
// in ascending order and are forgotten in that order, so they lie in one array. It is saved as a
// std::map would be.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "paxos/base/named.h"

namespace paxos::detail {

class SeenCalls {
 public:
  // A call's final reply (an encoded SessionResult), or none while it waits.
  using Reply = std::optional<std::string>;
  using Call = std::pair<std::uint64_t, Reply>;

  // Ascending. All references are valid until a call is added or forgotten.
  [[nodiscard]] std::span<const Call> all() const { return std::span(calls_).subspan(first_); }
  [[nodiscard]] bool HasSeqAbove(std::uint64_t seq) const {
    return !calls_.empty() && calls_.back().first > seq;
  }
  // Null: it is not remembered.
  [[nodiscard]] const Reply* Find(std::uint64_t seq) const {
    const std::size_t at = PlaceOf(seq);
    return at < calls_.size() && calls_[at].first == seq ? &calls_[at].second : nullptr;
  }
  // A call that is new waits, until it is given its reply.
  Reply& FindOrAdd(std::uint64_t seq);
  // Forgets the calls below `seq` that have a reply, except those in `kept`, which ascends. Returns
  // the bytes of their replies.
  std::size_t ForgetBelow(std::uint64_t seq, std::span<const std::uint64_t> kept);

  template <class Archive>
  friend void serialize(Archive& ar, SeenCalls& seen, unsigned /*version*/) {
    if constexpr (Archive::is_loading::value) {
      std::map<std::uint64_t, Reply> read;
      ar& Named("seen", read);
      seen = {};
      for (auto& [seq, reply] : read) seen.calls_.emplace_back(seq, std::move(reply));
    } else {
      std::size_t count = seen.all().size();
      ar& Named("count", count);
      for (Call& call : std::span(seen.calls_).subspan(seen.first_)) ar& Named("call", call);
    }
  }

 private:
  // Where the call is, or would be put.
  [[nodiscard]] std::size_t PlaceOf(std::uint64_t seq) const {
    if (calls_.empty() || calls_.back().first < seq) return calls_.size();
    return first_ + static_cast<std::size_t>(
                        std::ranges::lower_bound(all(), seq, {}, &Call::first) - all().begin());
  }

  std::vector<Call> calls_;
  std::size_t first_ = 0;  // the places before it are unused, and are fewer than the others
};

}  // namespace paxos::detail
