#include "storage/anchor.h"

#include <string_view>
#include <utility>

#include "paxos/check.h"
#include "storage/log/mending.h"

namespace paxos::storage {
namespace {

constexpr std::string_view kAnchorName = "anchor";
constexpr std::size_t kPlaceBytes = 4096;
constexpr std::size_t kAnchorLengthBytes = 2;

std::uint64_t OffsetOf(std::uint64_t writing) { return (writing % 2) * kPlaceBytes; }

// Short enough for one sector of 512 bytes, which a disk writes whole or not at all.
std::string ToPlace(const Anchor& anchor) {
  std::string sealed;
  SealTo(kAnchorName, anchor, &sealed);
  PAXOS_CHECK("N1", sealed.size() <= 255, sealed.size());
  std::string place{static_cast<char>(sealed.size()), '\0'};
  return place + sealed;
}

Result<Anchor> FromPlace(std::string_view place) {
  if (place.size() < kAnchorLengthBytes) return Status(ErrorCode::kDamaged, "missing");
  const auto low = static_cast<std::uint8_t>(place[0]);
  const auto high = static_cast<std::uint8_t>(place[1]);
  const std::size_t length = low | (std::size_t{high} << 8);
  return Unseal<Anchor>(kAnchorName, place.substr(kAnchorLengthBytes).substr(0, length));
}

// The one that was written last, if both are good.
Result<Anchor> Newest(std::string_view content) {
  const Result<Anchor> even = FromPlace(content.substr(0, kPlaceBytes));
  if (content.size() <= kPlaceBytes) return even;
  const Result<Anchor> odd = FromPlace(content.substr(kPlaceBytes));
  if (!even || !odd) return even ? even : odd;
  return even->writing > odd->writing ? even : odd;
}

}  // namespace

Status AnchorFile::Create(FileSystem& files, const std::string& path, const Anchor& first) {
  Result<std::unique_ptr<File>> file = files.Create(path);
  if (!file) return file.error();
  // Both places exist from now on, so that later writes change no metadata.
  if (Status s = (*file)->WriteAt(0, std::string(2 * kPlaceBytes, '\0')); !s.ok()) return s;
  return AnchorFile(*std::move(file), Anchor{}, 0).Remember(first);
}

Result<Anchor> detail::ReadAnchor(const std::string& path) {
  const Result<std::string> content = ReadFile(path);
  if (!content) return content.error();
  const Result<Anchor> newest = Newest(*content);
  return newest ? newest : newest.error().Annotate(path);
}

Result<std::unique_ptr<AnchorFile>> AnchorFile::Open(FileSystem& files, const std::string& path) {
  const Result<Anchor> newest = detail::ReadAnchor(path);
  if (!newest) return newest.error();
  Result<std::unique_ptr<File>> file = files.OpenExisting(path);
  if (!file) return file.error();
  return std::unique_ptr<AnchorFile>(new AnchorFile(*std::move(file), *newest));
}

Status AnchorFile::Note(Anchor anchor) {
  // The newest place may be a note of a killed process, and the other one the only synced place.
  if (Status synced = synced_ ? Status::Ok() : Sync(); !synced.ok()) return synced;
  anchor.writing = synced_.value_or(0) + 1;
  Status status = file_->WriteAt(OffsetOf(anchor.writing), ToPlace(anchor));
  if (status.ok()) newest_ = anchor;
  return status;
}

Status AnchorFile::Remember(const Anchor& anchor) {
  const Status noted = Note(anchor);
  return noted.ok() ? Sync() : noted;
}

Status AnchorFile::Sync() {
  Status status = file_->Sync();
  if (status.ok()) synced_ = newest_.writing;
  return status;
}

bool AnchorFile::IsLostAt(const std::string& path) const {
  const Result<std::string> content = ReadFile(path);
  if (!content) return detail::IsLoss(content.error());
  return content->size() != 2 * kPlaceBytes || Newest(*content).value_or(Anchor{}) != newest_;
}

Status AnchorFile::WriteAnew(FileSystem& files, const std::string& path) {
  const std::string draft = path + ".new";
  const Status made = Create(files, draft, newest_);
  const auto opened = made.ok() ? Open(files, draft) : made;
  if (!opened) return opened.error();
  if (Status renamed = files.Rename(draft, path); !renamed.ok()) return renamed;
  *this = std::move(**opened);
  return files.SyncDirectory(DirectoryOf(path));
}

Status CheckAgainstAnchor(const Anchor& anchor, const LogSummary& summary, Seal meta) {
  if (summary.persisted < anchor.persisted) {
    return {ErrorCode::kDamaged, "lost acknowledged data: the log ends at batch " +
                                     ShortText(summary.persisted) + ", the anchor remembers " +
                                     ShortText(anchor.persisted) +
                                     ". If no other server votes, salvage the directory, accept "
                                     "the loss, and restore the salvaged file"};
  }
  if (summary.promised < anchor.promised) {
    return {ErrorCode::kDamaged, "lost a promise: the log has " + ShortText(summary.promised) +
                                     ", the anchor remembers " + ShortText(anchor.promised)};
  }
  if (summary.persisted == anchor.persisted && meta != anchor.meta &&
      anchor.persisted != PersistSeq{}) {
    return {ErrorCode::kDamaged, "batch " + ShortText(anchor.persisted) +
                                     " of the log is not the one the anchor remembers"};
  }
  return Status::Ok();
}

Status PrepareForMending(AnchorFile& anchor, const LogSummary& summary, Seal meta) {
  Anchor earlier = anchor.newest();
  if (Status s = CheckAgainstAnchor(earlier, summary, meta); !s.ok()) return s;
  if (earlier.persisted != summary.persisted || earlier.persisted == PersistSeq{})
    return Status::Ok();
  earlier.persisted = earlier.persisted.prev();
  return anchor.Remember(earlier);
}

}  // namespace paxos::storage
