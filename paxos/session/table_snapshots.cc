// How a SessionTable is saved and restored [F1].
#include <set>
#include <utility>

#include "paxos/session/table.h"

namespace paxos {
namespace {

// Snapshots of earlier releases have neither version nor time, and programs may have kept some.
// They begin with a count, and no count is written as these two bytes.
constexpr std::string_view kVersionFollows{"\x80\x00", 2};
constexpr std::uint8_t kSnapshotVersion = 1;

}  // namespace

std::unique_ptr<FrozenState> SessionTable::Freeze() const {
  return freezer_ ? freezer_(*this) : StateMachine::Freeze();
}

std::unique_ptr<StateMachine> SessionTable::MakeEmpty() const {
  std::unique_ptr<SessionStateMachine> inner = inner_.MakeEmpty();
  if (inner == nullptr) return nullptr;
  auto table = std::make_unique<SessionTable>(options_, *inner);
  table->owned_ = std::move(inner);
  return table;
}

void SessionTable::Swap(StateMachine& other) {
  auto& table = dynamic_cast<SessionTable&>(other);
  std::swap(log_time_, table.log_time_);
  sessions_.swap(table.sessions_);
  by_nonce_.swap(table.by_nonce_);
  std::swap(by_id_, table.by_id_);
  by_deadline_.swap(table.by_deadline_);
  ttls_.swap(table.ttls_);
  std::swap(reply_bytes_, table.reply_bytes_);
  inner_.Swap(table.inner_);
}

std::string SessionTable::Snapshot() const {
  std::string bytes(kVersionFollows);
  BinaryWriter writer(&bytes);
  writer.Write(kSnapshotVersion);
  writer.Write(log_time_);
  writer.Write(sessions_);
  std::string inner = inner_.Snapshot();
  writer.Write(inner.size());
  inner.insert(0, bytes);  // mostly in place, where a copy would double the memory
  return inner;
}

Status SessionTable::Restore(std::string_view snapshot) {
  LogTime log_time = log_time_;
  Sessions sessions;
  std::uint64_t inner_bytes = 0;  // they are the rest, and too many to copy
  const bool has_version = snapshot.starts_with(kVersionFollows);
  BinaryReader reader(snapshot.substr(has_version ? kVersionFollows.size() : 0));
  if (has_version) {
    std::uint8_t version = 0;
    reader.Read(version);
    if (reader.ok() && version != kSnapshotVersion)
      return Status(ErrorCode::kForeign, "restore sessions: version " + std::to_string(version));
    reader.Read(log_time);
  }
  reader.Read(sessions);
  reader.Read(inner_bytes);
  if (!reader.ok()) return reader.status().Annotate("restore sessions");
  if (inner_bytes != reader.remaining())
    return Status(ErrorCode::kDamaged, "restore sessions: the inner state has the wrong length");
  const std::string_view inner = snapshot.substr(snapshot.size() - inner_bytes);
  std::set<Nonce> nonces;
  for (const auto& [id, session] : sessions) {
    if (nonces.insert(session.nonce).second) continue;
    return Status(ErrorCode::kDamaged, "restore sessions: two of one nonce");
  }
  if (Status restored = inner_.Restore(inner); !restored.ok()) return restored;
  log_time_ = log_time;
  sessions_ = std::move(sessions);
  RebuildIndexes();
  return Status::Ok();
}

void SessionTable::RebuildIndexes() {
  by_nonce_.clear();
  by_id_.Clear();
  by_deadline_.clear();
  ttls_.clear();
  reply_bytes_ = 0;
  for (auto& [id, session] : sessions_) {
    AddToIndexes(id, session);
    session.reply_bytes = 0;
    for (const auto& [seq, reply] : session.calls) {
      if (reply.has_value()) session.reply_bytes += reply->size();
    }
    reply_bytes_ += session.reply_bytes;
  }
}

}  // namespace paxos
