#include "paxos/session/pending_requests.h"

namespace paxos::detail {

bool PendingRequests::Batch::IsFollowedBy(const Batch& next) const {
  return next.id.value() == id.value() + calls &&
         next.asker == Asker{asker.connection, RequestId(asker.request.value() + calls)} &&
         next.key == CallKey{key.session, key.seq + calls};
}

PendingRequest PendingRequests::Batch::TakeFirst() {
  PendingRequest first{asker, key};
  ++id;
  asker.request = RequestId(asker.request.value() + 1);
  ++key.seq;
  --calls;
  return first;
}

// Only the table counts for each connection, so it decides near a bound.
std::optional<PendingId> PendingRequests::Add(PendingRequest&& request) {
  if (!table_.HasRoom(request.asker.connection, queued() + 1)) {
    MoveAllToTable();
    return table_.Add(std::move(request));
  }
  const PendingId id = NextId();
  if (const CallKey* key = request.call())
    AddCall({id, request.asker, *key});
  else if (std::holds_alternative<Look>(request.subject))
    reads_.emplace_back(id, std::move(request));
  else
    table_.AddAs(id, std::move(request));
  return id;
}

void PendingRequests::AddCall(const Batch& call) {
  QueuedSession& session = sessions_[call.key.session];
  PAXOS_CHECK("X1", session.batches == 0 || session.highest_seq < call.key.seq, call.key);
  session.highest_seq = call.key.seq;
  ++batched_calls_;
  if (!batches_.empty() && batches_.back().IsFollowedBy(call)) {
    ++batches_.back().calls;
    return;
  }
  batches_.push_back(call);
  ++session.batches;
}

PendingRequest* PendingRequests::Find(PendingId id) {
  if (IsFirstRead(id)) return &reads_.front().second;
  if (IsFirstCall(id)) table_.AddAs(id, TakeFirstCall());
  if (PendingRequest* found = table_.Find(id)) return found;
  MoveAllToTable();
  return table_.Find(id);
}

std::optional<PendingId> PendingRequests::FindCall(const CallKey& key) {
  if (const std::optional<PendingId> found = table_.FindCall(key)) return found;
  const QueuedSession* const session = sessions_.Find(key.session);
  if (session == nullptr || session->highest_seq < key.seq) return std::nullopt;
  MoveAllToTable();
  return table_.FindCall(key);
}

std::optional<PendingRequest> PendingRequests::Take(PendingId id) {
  if (IsFirstCall(id)) return TakeFirstCall();
  if (!IsFirstRead(id)) return Find(id) != nullptr ? table_.Take(id) : std::nullopt;
  std::optional<PendingRequest> read = std::move(reads_.front().second);
  reads_.pop_front();
  return read;
}

std::optional<PendingRequest> PendingRequests::TakeCall(const CallKey& key) {
  const std::optional<PendingId> id = FindCall(key);
  return id ? table_.Take(*id) : std::nullopt;
}

std::vector<PendingRequest> PendingRequests::TakeAll() {
  MoveAllToTable();
  return table_.TakeAll();
}

void PendingRequests::Drop(ConnectionId connection) {
  MoveAllToTable();
  table_.Drop(connection);
}

std::size_t PendingRequests::CountUnderWay(ConnectionId connection) {
  MoveAllToTable();
  return table_.CountUnderWay(connection);
}

bool PendingRequests::Reattach(PendingId id, const Asker& asker) {
  MoveAllToTable();
  return table_.Reattach(id, asker);
}

PendingRequest PendingRequests::TakeFirstCall() {
  Batch& batch = batches_.front();
  PendingRequest call = batch.TakeFirst();
  --batched_calls_;
  if (batch.calls > 0) return call;
  if (--sessions_.Find(batch.key.session)->batches == 0) sessions_.Erase(batch.key.session);
  batches_.pop_front();
  return call;
}

void PendingRequests::MoveAllToTable() {
  while (!batches_.empty()) {
    const PendingId id = batches_.front().id;
    table_.AddAs(id, TakeFirstCall());
  }
  for (auto& [id, read] : reads_) table_.AddAs(id, std::move(read));
  reads_.clear();
}

}  // namespace paxos::detail
