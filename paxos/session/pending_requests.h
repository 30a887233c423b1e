// The requests that a SessionServer has to answer. It behaves as the RequestTable inside it, but
// most requests never get there.
//
// Calls are answered in the order in which they came, and so are reads. So they stand in two
// queues, where the consecutive calls of one client are one entry, a *batch*. A call that waits
// moves to the table. So does all that is queued when the order breaks: at a retry, a refusal, a
// closed connection or a bound. No request moves twice, so that costs no more than to keep all of
// them in the table.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "paxos/session/request_table.h"

namespace paxos::detail {

class PendingRequests {
 public:
  PendingRequests(const RequestTableOptions& options, std::uint64_t seed)
      : table_(options, seed), sessions_(seed) {}

  // ---- as in RequestTable
  PendingId NextId() { return table_.NextId(); }
  std::optional<PendingId> Add(PendingRequest&& request);
  [[nodiscard]] PendingRequest* Find(PendingId id);
  [[nodiscard]] std::optional<PendingId> FindCall(const CallKey& key);
  std::optional<PendingRequest> Take(PendingId id);
  std::optional<PendingRequest> TakeCall(const CallKey& key);
  std::vector<PendingRequest> TakeAll();
  void Drop(ConnectionId connection);
  [[nodiscard]] std::size_t CountUnderWay(ConnectionId connection);
  // These two are for a call that Find or FindCall has found.
  bool Park(PendingId id) { return table_.Park(id); }
  bool Reattach(PendingId id, const Asker& asker);

  [[nodiscard]] std::size_t size() const { return table_.size() + queued(); }
  template <class Visit>
  void ForEach(const Visit& visit) const {
    table_.ForEach(visit);
    for (Batch rest : batches_)
      while (rest.calls > 0) visit(rest.TakeFirst());
    for (const auto& [id, read] : reads_) visit(read);
  }
  [[nodiscard]] std::size_t batches() const { return batches_.size(); }

 private:
  // Names its first call. From each call to the next, the id, the request and the seq rise by one.
  struct Batch {
    PendingId id{};
    Asker asker{};
    CallKey key{};
    std::uint64_t calls = 1;

    [[nodiscard]] bool IsFollowedBy(const Batch& next) const;
    PendingRequest TakeFirst();
  };
  struct QueuedSession {
    std::uint64_t highest_seq = 0;
    std::size_t batches = 0;
  };

  [[nodiscard]] std::size_t queued() const { return batched_calls_ + reads_.size(); }
  [[nodiscard]] bool IsFirstCall(PendingId id) const {
    return !batches_.empty() && batches_.front().id == id;
  }
  [[nodiscard]] bool IsFirstRead(PendingId id) const {
    return !reads_.empty() && reads_.front().first == id;
  }
  void AddCall(const Batch& call);
  PendingRequest TakeFirstCall();
  void MoveAllToTable();

  RequestTable table_;
  std::deque<Batch> batches_;
  HashIndex<SessionId, QueuedSession> sessions_;  // those of `batches_`
  std::size_t batched_calls_ = 0;
  std::deque<std::pair<PendingId, PendingRequest>> reads_;
};

}  // namespace paxos::detail
