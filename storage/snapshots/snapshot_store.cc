#include "storage/snapshots/snapshot_store.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <system_error>
#include <utility>
#include <vector>

#include "storage/log/leveldb_terms.h"
#include "storage/snapshots/snapshot_file.h"

namespace paxos::storage {
namespace {

constexpr const char* kSaving = "saving";
constexpr const char* kReceiving = "receiving";

// Between two questions whether the file may grow.
constexpr std::size_t kPieceBytes = 1024 * 1024;

// [H1] The node takes other errors of a read for damage.
Status AsOverloadedIfShort(const Status& failure) {
  const auto is_cause = [&](int error) { return detail::QuotesErrno(failure, error); };
  if (std::ranges::none_of(std::array{EMFILE, ENFILE, ENOMEM}, is_cause)) return failure;
  return {ErrorCode::kOverloaded, failure.message()};
}

}  // namespace

SnapshotStore::SnapshotStore(FileSystem& files, const std::string& directory, Permission may_grow)
    : files_(files), directory_(directory + "/snapshots"), may_grow_(std::move(may_grow)) {}

SnapshotStore::~SnapshotStore() = default;

Status SnapshotStore::Check(const SnapshotInfo& named) const {
  if (named.mark == Slot{}) return Status::Ok();
  const Result<SnapshotReader> file = SnapshotReader::Open(PathOf(named));
  if (!file && file.error().code() == ErrorCode::kNotFound)
    return {ErrorCode::kDamaged, "a snapshot is missing: " + file.error().message()};
  if (!file) return file.error();
  if (file->snapshot() == named) return Status::Ok();
  return {ErrorCode::kDamaged, PathOf(named) + " is another snapshot than the log goes on with"};
}

Status SnapshotStore::MakeDirectory() {
  if (is_directory_synced_) return Status::Ok();
  const Result<bool> is_there = Exists(directory_);
  if (!is_there) return is_there.error();
  if (!*is_there) {
    if (Status made = files_.CreateDirectory(directory_); !made.ok()) return made;
  }
  // Also if it was there: a crash may have come before its sync.
  const Status synced = files_.SyncDirectory(DirectoryOf(directory_));
  is_directory_synced_ = synced.ok();
  return synced;
}

Status SnapshotStore::RemoveUnfinished(Room room) {
  return RemoveIf([room](const std::string& name) {
    return name == kSaving || (name == kReceiving && room == Room::kShort);
  });
}

Status SnapshotStore::MayGrow() const {
  if (is_stopping_) return {ErrorCode::kUnavailable, "the storage ends"};
  return may_grow_();
}

Status SnapshotStore::Complete(const std::string& name, const SnapshotInfo& snapshot) {
  if (Status s = files_.Rename(PathOf(name), PathOf(snapshot)); !s.ok()) return s;
  return files_.SyncDirectory(directory_);
}

// ---- this node's own ----------------------------------------------------------------------------

Result<SnapshotInfo> SnapshotStore::Save(const SnapshotInfo& snapshot, FrozenState& state) {
  Result<SnapshotInfo> saved = Write(snapshot, state);
  if (!saved) static_cast<void>(files_.Remove(PathOf(kSaving)));  // or the next start does
  return saved;
}

Result<SnapshotInfo> SnapshotStore::Write(const SnapshotInfo& snapshot, FrozenState& state) {
  if (Status made = MakeDirectory(); !made.ok()) return made;
  auto writer = SnapshotWriter::Create(files_, PathOf(kSaving));
  if (!writer) return writer.error();
  (*writer)->LeaveRoomFor(snapshot);
  // A look at the free space lists directories, and a state may come in pieces of a few bytes.
  constexpr std::uint64_t kBytesBetweenLooks = 64 * 1024;
  std::uint64_t next_look = 0;
  const Status written = state.WriteTo([&](std::string_view piece) {
    if (piece.empty()) return MayGrow();
    while (!piece.empty()) {
      if (is_stopping_ || (*writer)->bytes() + piece.size() >= next_look) {
        if (Status may = MayGrow(); !may.ok()) return may;
        next_look = (*writer)->bytes() + kBytesBetweenLooks;
      }
      if (Status s = (*writer)->Append(piece.substr(0, kPieceBytes)); !s.ok()) return s;
      piece.remove_prefix(std::min(piece.size(), kPieceBytes));
    }
    return Status::Ok();
  });
  if (!written.ok()) return written;
  SnapshotInfo saved = snapshot;
  saved.bytes = (*writer)->bytes();
  saved.checksum = (*writer)->checksum();
  if (Status s = (*writer)->WriteHeader(saved); !s.ok()) return s;
  if (Status s = (*writer)->Finish(); !s.ok()) return s;
  if (Status s = Complete(kSaving, saved); !s.ok()) return s;
  return saved;
}

// ---- a peer's -----------------------------------------------------------------------------------

Status SnapshotStore::BeginReceiving(const SnapshotInfo& snapshot) {
  if (Status made = MakeDirectory(); !made.ok()) return made;
  receiving_.reset();
  auto writer = SnapshotWriter::Resume(files_, PathOf(kReceiving), snapshot);
  if (!writer) {
    writer = SnapshotWriter::Create(files_, PathOf(kReceiving));
    if (!writer) return writer.error();
    if (Status s = (*writer)->WriteHeader(snapshot); !s.ok()) return s;
  }
  receiving_ = *std::move(writer);
  received_ = snapshot;
  return Status::Ok();
}

// After a failure nobody knows what the file holds: it begins anew.
Result<std::uint64_t> SnapshotStore::Receive(const SnapshotInfo& snapshot, std::uint64_t offset,
                                             std::string_view part) {
  Result<std::uint64_t> bytes = Append(snapshot, offset, part);
  if (bytes) return bytes;
  receiving_.reset();
  static_cast<void>(files_.Remove(PathOf(kReceiving)));
  return bytes;
}

Result<std::uint64_t> SnapshotStore::Append(const SnapshotInfo& snapshot, std::uint64_t offset,
                                            std::string_view part) {
  if (!receiving_ || received_ != snapshot) {
    if (Status begun = BeginReceiving(snapshot); !begun.ok()) return begun;
  }
  if (Status may = MayGrow(); !may.ok()) return may;
  if (offset == receiving_->bytes()) {
    if (Status s = receiving_->Append(part); !s.ok()) return s;
  }
  const std::uint64_t bytes = receiving_->bytes();
  if (bytes < snapshot.bytes) return bytes;
  const std::unique_ptr<SnapshotWriter> complete = std::exchange(receiving_, nullptr);
  if (bytes > snapshot.bytes || complete->checksum() != snapshot.checksum)
    return Status(ErrorCode::kDamaged, "what was received of the snapshot of slot " +
                                           ShortText(snapshot.mark) + " has a wrong checksum");
  if (Status s = complete->Finish(); !s.ok()) return s;
  if (Status s = Complete(kReceiving, snapshot); !s.ok()) return s;
  return bytes;
}

// ---- all of them --------------------------------------------------------------------------------

Status SnapshotStore::RemoveGarbage(const SnapshotInfo& named) {
  return RemoveIf([&](const std::string& name) {
    return name == kReceiving ? !IsReceivingBeyond(named) : name != ShortText(named.mark);
  });
}

// A peer's may be complete and not named yet: its mark is higher.
Status SnapshotStore::RemoveOlderThan(const SnapshotInfo& named) {
  if (received_.mark <= named.mark) receiving_.reset();
  return RemoveIf([&](const std::string& name) {
    if (name == kReceiving) return !IsReceivingBeyond(named);
    std::uint64_t mark = 0;
    const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), mark);
    return error == std::errc() && *end == '\0' && Slot{mark} < named.mark;
  });
}

bool SnapshotStore::IsReceivingBeyond(const SnapshotInfo& named) const {
  if (receiving_) return received_.mark > named.mark;
  const Result<SnapshotReader> file = SnapshotReader::Open(PathOf(kReceiving));
  return file && file->snapshot().mark > named.mark;
}

Status SnapshotStore::RemoveIf(const std::function<bool(const std::string& name)>& is_useless) {
  const Result<bool> is_there = Exists(directory_);
  if (!is_there || !*is_there) return is_there ? Status::Ok() : is_there.error();
  const Result<std::vector<std::string>> names = ListDirectory(directory_);
  if (!names) return names.error();
  for (const std::string& name : *names) {
    if (!is_useless(name)) continue;
    if (Status removed = files_.Remove(PathOf(name)); !removed.ok()) return removed;
  }
  return Status::Ok();
}

Result<std::string> SnapshotStore::Read(const SnapshotInfo& snapshot, std::uint64_t offset,
                                        std::size_t bytes_max) const {
  if (is_stopping_) return Status(ErrorCode::kUnavailable, "the storage ends");
  Result<SnapshotReader> file = SnapshotReader::Open(PathOf(snapshot));
  if (!file) return AsOverloadedIfShort(file.error());
  if (file->snapshot() != snapshot || offset > snapshot.bytes)
    return Status(ErrorCode::kNotFound, "the snapshot of slot " + ShortText(snapshot.mark));
  Result<std::string> state = file->Read(offset, bytes_max);
  if (!state) return AsOverloadedIfShort(state.error()).Annotate(PathOf(snapshot));
  return state;
}

}  // namespace paxos::storage
