// The requests that a node has under way to one peer, for slots or for the bytes of a snapshot, and
// the room that the link leaves for more. Liveness only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "paxos/catch_up/link_window.h"

namespace paxos::detail {

class Pipeline {
 public:
  // The peer reads each answer from its disk, on the thread that also votes.
  static constexpr std::size_t kRequestsMax = 32;

  // For the positions from `first` to before `end`.
  struct Request {
    std::uint64_t first = 0;
    std::uint64_t end = 0;
    std::uint64_t bytes = 0;  // that its answer is expected to have; with 0 it is not measured
    Instant asked{};
    std::uint64_t bytes_ahead = 0;  // that were under way then; set by Add
    friend bool operator==(const Request&, const Request&) = default;
    friend PAXOS_SERIALIZE(Request, first, end, bytes, asked, bytes_ahead);
  };

  void Add(Request request);
  // An answer of `bytes` begins at `first`. Measures the link, if such a request is under way.
  bool OnAnswer(const WindowBounds& bounds, Instant now, std::uint64_t first, std::uint64_t bytes);
  // Answers that end before `position` are of no use any more.
  void DropBefore(std::uint64_t position);
  // No answer is awaited any more, although some may still come. What was measured stays.
  void Clear();

  // The request that includes `position`; null if there is none.
  [[nodiscard]] const Request* Find(std::uint64_t position) const;
  // Where the next request after `position` begins.
  [[nodiscard]] std::optional<std::uint64_t> NextAfter(std::uint64_t position) const;
  // How many more bytes may be asked for.
  [[nodiscard]] std::uint64_t Room(const WindowBounds& bounds) const;
  [[nodiscard]] const LinkWindow& link() const { return link_; }

  friend bool operator==(const Pipeline&, const Pipeline&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, Pipeline& p, unsigned /*version*/) {
    ar& Named("under_way", p.requests_) & Named("link", p.link_) & Named("given_up", p.given_up_);
  }

 private:
  [[nodiscard]] std::uint64_t BytesUnderWay() const;

  std::map<std::uint64_t, Request> requests_;  // by `first`
  LinkWindow link_;
  std::size_t given_up_ = 0;  // requests that were cleared, and whose answers may be the next ones
};

}  // namespace paxos::detail
