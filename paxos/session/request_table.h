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
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "paxos/check.h"
#include "paxos/session/requests.h"

namespace paxos {

// `Request` is a PendingRequest, or has the same asker, waiting, call() and IsOrphan().
template <class Request>
class BasicRequestTable {
 public:
  explicit BasicRequestTable(const RequestTableOptions& options) : options_(options) {}

  // An id that no request has or will have.
  PendingId NextId() { return ++last_id_; }

  // None: a bound is reached. At most one pending request per CallKey: ask FindCall first.
  std::optional<PendingId> Add(Request request);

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

  [[nodiscard]] std::size_t size() const { return requests_.size(); }

 private:
  struct PerConnection {
    std::set<PendingId> requests{};
    std::size_t waiting = 0;
  };
  // How many of so many may wait.
  static std::size_t WaitsAmong(std::size_t requests_max) {
    return requests_max - std::max<std::size_t>(1, requests_max / 4);
  }
  [[nodiscard]] bool IsFull(ConnectionId connection) const;
  [[nodiscard]] bool HasRoomToWait(ConnectionId connection) const;
  void Link(PendingId id, const Request& request);
  void Unlink(PendingId id, const Request& request);

  RequestTableOptions options_;
  PendingId last_id_{};
  std::map<PendingId, Request> requests_;
  std::map<CallKey, PendingId> calls_;
  std::map<ConnectionId, PerConnection> by_connection_;  // orphans have none
  std::size_t waiting_ = 0;
};

using RequestTable = BasicRequestTable<PendingRequest>;

// ---- how it is kept -------------------------------------------------------------------------

template <class Request>
std::optional<PendingId> BasicRequestTable<Request>::Add(Request request) {
  if (requests_.size() >= options_.requests_max || IsFull(request.asker.connection))
    return std::nullopt;
  const PendingId id = NextId();
  if (const CallKey* call = request.call()) {
    const bool is_new = calls_.emplace(*call, id).second;
    PAXOS_CHECK("X1", is_new, call->session, call->seq);
  }
  Link(id, request);
  requests_.emplace_hint(requests_.end(), id, std::move(request));
  return id;
}

template <class Request>
Request* BasicRequestTable<Request>::Find(PendingId id) {
  const auto found = requests_.find(id);
  return found == requests_.end() ? nullptr : &found->second;
}

template <class Request>
std::optional<PendingId> BasicRequestTable<Request>::FindCall(const CallKey& key) const {
  const auto found = calls_.find(key);
  return found == calls_.end() ? std::nullopt : std::optional(found->second);
}

template <class Request>
bool BasicRequestTable<Request>::Park(PendingId id) {
  Request* request = Find(id);
  PAXOS_CHECK("REQUESTS", request != nullptr && !request->waiting, id);
  if (!HasRoomToWait(request->asker.connection)) {
    Take(id);
    return false;
  }
  Unlink(id, *request);
  request->waiting = true;
  Link(id, *request);
  return true;
}

template <class Request>
bool BasicRequestTable<Request>::Reattach(PendingId id, const Asker& asker) {
  Request* request = Find(id);
  PAXOS_CHECK("REQUESTS", request != nullptr, id);
  if (asker.connection < request->asker.connection) return true;
  if (request->asker.connection != asker.connection) {
    if (IsFull(asker.connection)) return false;
    if (request->waiting && !HasRoomToWait(asker.connection)) return false;
  }
  Unlink(id, *request);
  request->asker = asker;
  Link(id, *request);
  return true;
}

template <class Request>
std::optional<Request> BasicRequestTable<Request>::Take(PendingId id) {
  const auto found = requests_.find(id);
  if (found == requests_.end()) return std::nullopt;
  Request request = std::move(found->second);
  requests_.erase(found);
  if (const CallKey* call = request.call()) calls_.erase(*call);
  Unlink(id, request);
  return request;
}

template <class Request>
std::optional<Request> BasicRequestTable<Request>::TakeCall(const CallKey& key) {
  const std::optional<PendingId> id = FindCall(key);
  return id ? Take(*id) : std::nullopt;
}

template <class Request>
std::vector<Request> BasicRequestTable<Request>::TakeAll() {
  std::vector<Request> all;
  all.reserve(requests_.size());
  for (auto& [id, request] : requests_) all.push_back(std::move(request));
  requests_.clear();
  calls_.clear();
  by_connection_.clear();
  waiting_ = 0;
  return all;
}

template <class Request>
void BasicRequestTable<Request>::Drop(ConnectionId connection) {
  const auto found = by_connection_.find(connection);
  if (found == by_connection_.end()) return;
  const std::set<PendingId> ids = found->second.requests;
  for (PendingId id : ids) {
    Request& request = requests_.at(id);
    const bool is_on_its_way = request.call() != nullptr && !request.waiting;
    if (!is_on_its_way) {
      Take(id);
      continue;
    }
    Unlink(id, request);
    request.asker = Asker{};
  }
}

template <class Request>
bool BasicRequestTable<Request>::IsFull(ConnectionId connection) const {
  const auto found = by_connection_.find(connection);
  return found != by_connection_.end() &&
         found->second.requests.size() >= options_.requests_per_connection_max;
}

template <class Request>
bool BasicRequestTable<Request>::HasRoomToWait(ConnectionId connection) const {
  if (waiting_ >= WaitsAmong(options_.requests_max)) return false;
  const auto found = by_connection_.find(connection);
  return found == by_connection_.end() ||
         found->second.waiting < WaitsAmong(options_.requests_per_connection_max);
}

template <class Request>
void BasicRequestTable<Request>::Link(PendingId id, const Request& request) {
  PerConnection& connection = by_connection_[request.asker.connection];
  connection.requests.insert(connection.requests.end(), id);
  if (!request.waiting) return;
  ++connection.waiting;
  ++waiting_;
}

template <class Request>
void BasicRequestTable<Request>::Unlink(PendingId id, const Request& request) {
  if (request.IsOrphan()) return;
  const auto found = by_connection_.find(request.asker.connection);
  found->second.requests.erase(id);
  if (request.waiting) {
    --found->second.waiting;
    --waiting_;
  }
  if (found->second.requests.empty()) by_connection_.erase(found);
}

}  // namespace paxos
