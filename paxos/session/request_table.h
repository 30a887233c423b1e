// The requests that a server still has to answer, and who gets the answers. Each gets one final
// answer.
//
// When a connection closes, its requests are forgotten: the client repeats them elsewhere (rule
// X1). Calls that are on their way through the log stay. If their client comes back in time, it
// attaches to them. Without this, a queue that takes longer than the clients' patience would fill
// up with repeated calls, and nobody would get an answer.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "paxos/base/hash_index.h"
#include "paxos/check.h"
#include "paxos/session/requests.h"

namespace paxos {

// `Request` is a PendingRequest, or has the same asker, waiting, call() and IsOrphan().
template <class Request>
class BasicRequestTable {
 public:
  // With a `seed` that clients do not know, they cannot choose calls that are slow to find.
  explicit BasicRequestTable(const RequestTableOptions& options, std::uint64_t seed = 0)
      : options_(options), by_call_(seed) {}

  // An id that no request has or will have.
  PendingId NextId() { return ++last_id_; }

  // None: a bound is reached. At most one pending request per CallKey: ask FindCall first.
  std::optional<PendingId> Add(Request request);
  // The two steps of Add, for an owner that has taken the id from NextId.
  [[nodiscard]] bool HasRoom(ConnectionId connection, std::size_t more) const;
  void AddAs(PendingId id, Request&& request);

  // Null: no such request is pending. Valid until the table changes.
  [[nodiscard]] Request* Find(PendingId id);
  [[nodiscard]] std::optional<PendingId> FindCall(const CallKey& key) const;

  // The call was applied and waits for its reply. False: too many wait; it is removed.
  bool Park(PendingId id);

  // The answer goes to `asker` from now on, unless a newer connection has asked already: clients do
  // not go back to one that they left, but what they sent there may arrive late, and its end behind
  // it would take the wait along. False: `asker`'s connection has too many; nothing changed.
  bool Reattach(PendingId id, const Asker& asker);

  // Removes it, to be answered; none if it is not pending (any more).
  std::optional<Request> Take(PendingId id);
  std::optional<Request> TakeCall(const CallKey& key);
  // In the order in which they came.
  std::vector<Request> TakeAll();

  // The connection is gone: its calls that have no outcome yet become orphans, the rest is
  // forgotten.
  void Drop(ConnectionId connection);

  [[nodiscard]] std::size_t size() const { return by_id_.size(); }
  // The connection's requests, but for the calls that wait.
  [[nodiscard]] std::size_t CountUnderWay(ConnectionId connection) const {
    const PerConnection* found = by_connection_.Find(connection);
    return found == nullptr ? 0 : found->requests - found->waiting;
  }
  // Calls `visit` with each pending request.
  template <class Visit>
  void ForEach(const Visit& visit) const {
    for (const Entry& entry : entries_)
      if (entry.id != PendingId{}) visit(entry.request);
  }

 private:
  // A place in `entries_`.
  using At = std::uint32_t;
  static constexpr At kNowhere = ~At{0};

  // The entries of one connection form a list, and so do the free ones, whose id is 0.
  struct Entry {
    PendingId id{};
    Request request{};
    At previous = kNowhere;
    At next = kNowhere;
  };
  struct PerConnection {
    At first = kNowhere;
    std::size_t requests = 0;
    std::size_t waiting = 0;
  };
  // How many of so many may wait.
  static std::size_t WaitsAmong(std::size_t requests_max) {
    return requests_max - std::max<std::size_t>(1, requests_max / 4);
  }
  [[nodiscard]] bool IsFull(ConnectionId connection) const;
  [[nodiscard]] bool HasRoomToWait(ConnectionId connection) const;
  [[nodiscard]] At PlaceOf(PendingId id) const;
  Request TakeAt(At at);
  void Link(At at);
  void Unlink(At at);

  RequestTableOptions options_;
  PendingId last_id_{};
  std::vector<Entry> entries_;
  At first_free_ = kNowhere;
  HashIndex<PendingId, At> by_id_;
  HashIndex<CallKey, At> by_call_;
  HashIndex<ConnectionId, PerConnection> by_connection_;  // orphans have none
  std::size_t waiting_ = 0;
};

using RequestTable = BasicRequestTable<PendingRequest>;

// ---- how it is kept -------------------------------------------------------------------------

template <class Request>
std::optional<PendingId> BasicRequestTable<Request>::Add(Request request) {
  if (size() >= options_.requests_max || IsFull(request.asker.connection)) return std::nullopt;
  AddAs(NextId(), std::move(request));
  return last_id_;
}

template <class Request>
bool BasicRequestTable<Request>::HasRoom(ConnectionId connection, std::size_t more) const {
  const PerConnection* found = by_connection_.Find(connection);
  return size() + more <= options_.requests_max &&
         (found != nullptr ? found->requests : 0) + more <= options_.requests_per_connection_max;
}

template <class Request>
void BasicRequestTable<Request>::AddAs(PendingId id, Request&& request) {
  if (first_free_ == kNowhere) {
    first_free_ = static_cast<At>(entries_.size());
    entries_.emplace_back();
  }
  const At at = std::exchange(first_free_, entries_[first_free_].next);
  Entry& entry = entries_[at];
  entry.id = id;
  entry.request = std::move(request);
  by_id_[entry.id] = at;
  if (const CallKey* call = entry.request.call()) {
    const std::size_t before = by_call_.size();
    by_call_[*call] = at;
    PAXOS_CHECK("X1", by_call_.size() > before, call->session, call->seq);
  }
  Link(at);
}

template <class Request>
Request* BasicRequestTable<Request>::Find(PendingId id) {
  const At* at = by_id_.Find(id);
  return at == nullptr ? nullptr : &entries_[*at].request;
}

template <class Request>
std::optional<PendingId> BasicRequestTable<Request>::FindCall(const CallKey& key) const {
  const At* at = by_call_.Find(key);
  return at == nullptr ? std::nullopt : std::optional(entries_[*at].id);
}

template <class Request>
bool BasicRequestTable<Request>::Park(PendingId id) {
  const At at = PlaceOf(id);
  Request& request = entries_[at].request;
  PAXOS_CHECK("REQUESTS", !request.waiting, id);
  if (!HasRoomToWait(request.asker.connection)) {
    TakeAt(at);
    return false;
  }
  Unlink(at);
  request.waiting = true;
  Link(at);
  return true;
}

template <class Request>
bool BasicRequestTable<Request>::Reattach(PendingId id, const Asker& asker) {
  const At at = PlaceOf(id);
  Request& request = entries_[at].request;
  if (asker.connection < request.asker.connection) return true;
  if (request.asker.connection != asker.connection) {
    if (IsFull(asker.connection)) return false;
    if (request.waiting && !HasRoomToWait(asker.connection)) return false;
  }
  Unlink(at);
  request.asker = asker;
  Link(at);
  return true;
}

template <class Request>
std::optional<Request> BasicRequestTable<Request>::Take(PendingId id) {
  const At* at = by_id_.Find(id);
  if (at == nullptr) return std::nullopt;
  return TakeAt(*at);
}

template <class Request>
std::optional<Request> BasicRequestTable<Request>::TakeCall(const CallKey& key) {
  const At* at = by_call_.Find(key);
  if (at == nullptr) return std::nullopt;
  return TakeAt(*at);
}

template <class Request>
std::vector<Request> BasicRequestTable<Request>::TakeAll() {
  std::vector<std::pair<PendingId, At>> pending;
  for (At at = 0; at < entries_.size(); ++at) {
    if (entries_[at].id != PendingId{}) pending.emplace_back(entries_[at].id, at);
  }
  std::sort(pending.begin(), pending.end());
  std::vector<Request> all;
  all.reserve(pending.size());
  for (const auto& [id, at] : pending) all.push_back(TakeAt(at));
  return all;
}

template <class Request>
void BasicRequestTable<Request>::Drop(ConnectionId connection) {
  while (const PerConnection* found = by_connection_.Find(connection)) {
    const At at = found->first;
    Request& request = entries_[at].request;
    const bool is_on_its_way = request.call() != nullptr && !request.waiting;
    if (!is_on_its_way) {
      TakeAt(at);
      continue;
    }
    Unlink(at);
    request.asker = Asker{};
  }
}

template <class Request>
bool BasicRequestTable<Request>::IsFull(ConnectionId connection) const {
  const PerConnection* found = by_connection_.Find(connection);
  return found != nullptr && found->requests >= options_.requests_per_connection_max;
}

template <class Request>
bool BasicRequestTable<Request>::HasRoomToWait(ConnectionId connection) const {
  if (waiting_ >= WaitsAmong(options_.requests_max)) return false;
  const PerConnection* found = by_connection_.Find(connection);
  return found == nullptr || found->waiting < WaitsAmong(options_.requests_per_connection_max);
}

template <class Request>
typename BasicRequestTable<Request>::At BasicRequestTable<Request>::PlaceOf(PendingId id) const {
  const At* at = by_id_.Find(id);
  PAXOS_CHECK("REQUESTS", at != nullptr, id);
  return *at;
}

// The memory of a burst is given back when the last request has gone.
template <class Request>
Request BasicRequestTable<Request>::TakeAt(At at) {
  constexpr std::size_t kEntriesKept = 4096;
  Unlink(at);
  Entry& entry = entries_[at];
  Request request = std::move(entry.request);
  if (const CallKey* call = request.call()) by_call_.Erase(*call);
  by_id_.Erase(std::exchange(entry.id, PendingId{}));
  entry.next = std::exchange(first_free_, at);
  if (size() == 0 && entries_.size() > kEntriesKept) {
    entries_ = std::vector<Entry>();
    first_free_ = kNowhere;
  }
  return request;
}

template <class Request>
void BasicRequestTable<Request>::Link(At at) {
  Entry& entry = entries_[at];
  if (entry.request.IsOrphan()) return;
  PerConnection& connection = by_connection_[entry.request.asker.connection];
  entry.previous = kNowhere;
  entry.next = std::exchange(connection.first, at);
  if (entry.next != kNowhere) entries_[entry.next].previous = at;
  ++connection.requests;
  if (!entry.request.waiting) return;
  ++connection.waiting;
  ++waiting_;
}

template <class Request>
void BasicRequestTable<Request>::Unlink(At at) {
  const Entry& entry = entries_[at];
  if (entry.request.IsOrphan()) return;
  PerConnection& connection = *by_connection_.Find(entry.request.asker.connection);
  (entry.previous == kNowhere ? connection.first : entries_[entry.previous].next) = entry.next;
  if (entry.next != kNowhere) entries_[entry.next].previous = entry.previous;
  if (entry.request.waiting) {
    --connection.waiting;
    --waiting_;
  }
  if (--connection.requests == 0) by_connection_.Erase(entry.request.asker.connection);
}

}  // namespace paxos
