#include "service/tools/download.h"

#include <chrono>
#include <filesystem>
#include <thread>
#include <utility>

#include "net/clients/server_walk.h"
#include "net/loop/address.h"
#include "net/loop/clock.h"
#include "paxos/catch_up/parts_ahead.h"
#include "paxos/session/backups.h"
#include "quorate/admin.h"
#include "service/common/shortage.h"
#include "service/files/file_claim.h"
#include "service/tools/backup_link.h"
#include "storage/files/file_system.h"
#include "storage/snapshots/snapshot_file.h"

namespace paxos::service::detail {

using paxos::detail::BackupPart;
using paxos::detail::BackupRequest;
using paxos::detail::PartsAhead;
using storage::SnapshotWriter;

namespace {

constexpr std::chrono::milliseconds kPause{200};  // before the servers are asked once more

// At most six parts, since lockd closes a connection whose answers queue up to 4 MiB.
constexpr paxos::detail::WindowBounds kWindowOfBackups{
    .usual_bytes = 512 << 10, .bytes_max = 3 << 20, .queue_time = std::chrono::milliseconds{100}};

// The part at `offset`. Meanwhile it asks for those after it.
Result<SnapshotPart> AwaitPart(BackupLink& link, PartsAhead& parts, const SnapshotInfo& snapshot,
                               std::uint64_t offset) {
  for (;;) {
    if (auto held = parts.Take(offset)) return SnapshotPart{snapshot, offset, *std::move(held)};
    while (const auto ahead = parts.AskAhead(kWindowOfBackups, net::Now(), snapshot))
      link.AskForPart({snapshot, *ahead});
    if (!parts.AwaitedSince(offset)) {
      parts.OnAskedFirst(net::Now(), offset);
      link.AskForPart({snapshot, offset});
    }
    Result<BackupPart> answer = link.TakePart();
    if (!answer.has_value()) return answer.error();
    const SnapshotPart part{answer->snapshot, answer->offset, std::move(answer->bytes)};
    const bool is_awaited = part.snapshot == snapshot && !part.bytes.empty() &&
                            parts.OnPart(kWindowOfBackups, net::Now(), part);
    if (!is_awaited)
      return Status(ErrorCode::kForeign, "it sent something else than was asked for");
    parts.Hold(part);
  }
}

Result<SnapshotInfo> Download(BackupLink& link, SnapshotWriter& file, const BackupSource& source) {
  const Result<BackupPart> first = link.Ask(BackupRequest{});
  if (!first.has_value()) return first.error();
  const SnapshotInfo& snapshot = first->snapshot;
  if (Status s = file.WriteHeader(snapshot); !s.ok()) return s;
  for (PartsAhead parts; file.bytes() < snapshot.bytes;) {
    const Result<SnapshotPart> part = AwaitPart(link, parts, snapshot, file.bytes());
    if (!part.has_value()) return part.error();
    parts.OnStoring(*part);
    if (Status s = file.Append(part->bytes); !s.ok()) return s;
    if (source.progress) source.progress(file.bytes(), snapshot.bytes);
  }
  if (file.bytes() != snapshot.bytes || file.checksum() != snapshot.checksum)
    return Status(ErrorCode::kDamaged, "what it sent has a wrong checksum");
  if (Status s = file.Finish(); !s.ok()) return s;
  return snapshot;
}

// From the first server that gives it.
Result<SnapshotInfo> DownloadFromAny(const BackupSource& source, const BackupTarget& target) try {
  net::detail::ServerWalk walk(source.endpoints);
  bool is_refused = false;
  while (const std::optional<std::string> endpoint = walk.Next()) {
    if (const auto address = net::ParseAddress(*endpoint); !address) return address.error();
    auto file = SnapshotWriter::Create(target.files, target.path);
    if (!file.has_value()) return file.error();
    BackupLink link(*endpoint, source);
    Result<SnapshotInfo> snapshot = Download(link, **file, source);
    if (snapshot.has_value() || snapshot.error().code() == ErrorCode::kIo) return snapshot;
    is_refused |= snapshot.error().code() == ErrorCode::kNotPermitted &&
                  snapshot.error().reason() != ErrorReason::kNoSuchGroup;
    walk.NoteTrouble(*endpoint, snapshot.error().message());
    if (!target.can_begin_anew()) break;
  }
  return Status(is_refused ? ErrorCode::kNotPermitted : ErrorCode::kUnavailable, walk.troubles());
} catch (const std::system_error& error) {
  return StatusOfShortage("ask the cluster", error);
}

// [N3] Without an instance id, nothing shows that the old file is of this cluster.
bool Supersedes(const SnapshotInfo& fresh, const SnapshotInfo& old) {
  const InstanceId id = old.position.instance.id;
  if (id == InstanceId{}) return fresh == old;
  return id == fresh.position.instance.id && old.position.last_index <= fresh.position.last_index;
}

Status PutInPlace(const std::string& from, const SnapshotInfo& fresh, const std::string& to,
                  const BackupSource& source) {
  if (const auto old = storage::SnapshotReader::Open(to);
      old && !Supersedes(fresh, old->snapshot())) {
    const Result<std::string> kept = KeepBackup(to, old->snapshot());
    if (!kept) return kept.error();
    source.say("the earlier backup is kept as " + *kept + ", since it may be of another cluster");
  }
  storage::FileSystem& files = storage::FileSystem::Posix();
  if (Status s = files.Rename(from, to); !s.ok()) return s;
  return files.SyncDirectory(storage::DirectoryOf(to));
}

}  // namespace

Result<SnapshotInfo> DownloadBackup(const BackupSource& source, const BackupTarget& target) {
  const auto end = std::chrono::steady_clock::now() + source.patience;
  auto snapshot = DownloadFromAny(source, target);
  while (!snapshot.has_value() && snapshot.error().code() == ErrorCode::kUnavailable &&
         target.can_begin_anew() && std::chrono::steady_clock::now() < end) {
    std::this_thread::sleep_for(kPause);  // nobody may lead for a moment
    BackupSource all = source;
    if (source.add_members) source.add_members(all);
    snapshot = DownloadFromAny(all, target);
  }
  return snapshot;
}

// Not each file system has hard links.
Result<std::string> KeepBackup(const std::string& path, const SnapshotInfo& snapshot) {
  const std::string kept = path + BackupInfoOf(snapshot).tag;
  std::error_code error;
  std::filesystem::create_hard_link(path, kept, error);
  if (error && !storage::Exists(kept).value_or(false)) {
    if (Status moved = storage::FileSystem::Posix().Rename(path, kept); !moved.ok()) return moved;
  }
  return kept;
}

Result<SnapshotInfo> SaveBackup(const BackupSource& source, const std::string& path) {
  storage::FileSystem& files = storage::FileSystem::Posix();
  const std::string unfinished = path + ".part";
  FileClaim claim;
  if (Status taken = claim.Take(unfinished, source.say); !taken.ok()) return taken;
  auto snapshot = DownloadBackup(source, {files, unfinished, [] { return true; }});
  const Status placed =
      snapshot.has_value() ? PutInPlace(unfinished, *snapshot, path, source) : snapshot.error();
  if (placed.ok()) return snapshot;
  static_cast<void>(files.Remove(unfinished));
  return placed;
}

}  // namespace paxos::service::detail
