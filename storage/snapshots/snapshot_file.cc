#include "storage/snapshots/snapshot_file.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "paxos/check.h"
#include "paxos/codec/crc32c.h"
#include "storage/seal.h"

namespace paxos::storage {
namespace {

constexpr std::string_view kName = "snapshot";
constexpr std::size_t kPageBytes = 4096;
constexpr std::size_t kHeaderBytesMax = std::size_t{1} << 20;  // the most members take 125 KiB
constexpr std::size_t kLengthBytes = 2;
constexpr std::size_t kLongLengthBytes = 4;
constexpr std::uint32_t kLongLengthFollows = 0xffff;
constexpr std::size_t kBlockBytes = 64 * 1024;
constexpr std::size_t kCrcBytes = 4;
constexpr std::size_t kTrailerBytesMax = std::size_t{1} << 20;

// One sync at the end would keep the disk busy for long, and the log waiting.
constexpr std::uint64_t kBytesPerSync = 8 * 1024 * 1024;

std::uint64_t OffsetOfBlock(std::size_t header_bytes, std::uint64_t block) {
  return header_bytes + block * (kCrcBytes + kBlockBytes);
}

std::string ToBytes(std::uint32_t number, std::size_t count = kCrcBytes) {
  std::string bytes;
  for (std::size_t i = 0; i < count; ++i) bytes += static_cast<char>(number >> (8 * i));
  return bytes;
}

std::uint32_t FromBytes(std::string_view bytes) {
  std::uint32_t number = 0;
  for (std::size_t i = 0; i < bytes.size(); ++i)
    number |= std::uint32_t{static_cast<std::uint8_t>(bytes[i])} << (8 * i);
  return number;
}

// Without the zeros.
std::string HeaderOf(const SnapshotInfo& snapshot) {
  std::string sealed;
  SealTo(kName, snapshot, &sealed);
  const auto length = static_cast<std::uint32_t>(sealed.size());
  if (length < kLongLengthFollows) return ToBytes(length, kLengthBytes) + sealed;
  return ToBytes(kLongLengthFollows, kLengthBytes) + ToBytes(length, kLongLengthBytes) + sealed;
}

// It does not depend on the state, which is written before its size and checksum are known.
std::size_t HeaderBytesOf(SnapshotInfo snapshot) {
  snapshot.bytes = std::numeric_limits<std::uint64_t>::max();
  snapshot.checksum = std::numeric_limits<std::uint32_t>::max();
  return (HeaderOf(snapshot).size() + kPageBytes - 1) / kPageBytes * kPageBytes;
}

std::uint64_t OffsetOfTrailer(const SnapshotInfo& snapshot) {
  const std::uint64_t blocks = (snapshot.bytes + kBlockBytes - 1) / kBlockBytes;
  return HeaderBytesOf(snapshot) + blocks * kCrcBytes + snapshot.bytes;
}

Result<SnapshotInfo> ReadHeader(FileReader& file) {
  Result<std::string_view> header = file.ReadAt(0, kPageBytes);
  if (!header) return header.error();
  if (header->size() < kPageBytes) return Status(ErrorCode::kDamaged, "the header is cut off");
  std::size_t begin = kLengthBytes;
  std::size_t length = FromBytes(header->substr(0, kLengthBytes));
  if (length == kLongLengthFollows) {
    length = FromBytes(header->substr(begin, kLongLengthBytes));
    begin += kLongLengthBytes;
  }
  if (length > kHeaderBytesMax) return Status(ErrorCode::kDamaged, "the header is too long");
  if (begin + length > kPageBytes) header = file.ReadAt(0, begin + length);
  if (!header) return header.error();
  if (header->size() < begin + length) return Status(ErrorCode::kDamaged, "the header is cut off");
  return Unseal<SnapshotInfo>(kName, header->substr(begin, length));
}

// A block of `size` bytes. The view lasts until the next one is read.
Result<std::string_view> ReadBlock(FileReader& file, std::size_t header_bytes, std::uint64_t block,
                                   std::size_t size) {
  const Result<std::string_view> stored =
      file.ReadAt(OffsetOfBlock(header_bytes, block), kCrcBytes + size);
  if (!stored) return stored.error();
  const bool is_whole = stored->size() == kCrcBytes + size;
  const std::string_view state = is_whole ? stored->substr(kCrcBytes) : std::string_view();
  if (is_whole && stored->substr(0, kCrcBytes) == ToBytes(Crc32c(state))) return state;
  return Status(ErrorCode::kDamaged, "block " + std::to_string(block) +
                                         (is_whole ? " has a wrong checksum" : " is cut off"));
}

}  // namespace

// ---- writing ------------------------------------------------------------------------------------

SnapshotWriter::SnapshotWriter(std::unique_ptr<File> file)
    : file_(std::move(file)), header_bytes_(kPageBytes) {}

Result<std::unique_ptr<SnapshotWriter>> SnapshotWriter::Create(FileSystem& files,
                                                               const std::string& path) {
  Result<std::unique_ptr<File>> file = files.Create(path);
  if (!file) return file.error();
  return std::unique_ptr<SnapshotWriter>(new SnapshotWriter(*std::move(file)));
}

Result<std::unique_ptr<SnapshotWriter>> SnapshotWriter::Resume(FileSystem& files,
                                                               const std::string& path,
                                                               const SnapshotInfo& snapshot) {
  Result<FileReader> found = FileReader::Open(path);
  if (!found) return found.error();
  const Result<SnapshotInfo> header = ReadHeader(*found);
  if (!header || *header != snapshot)
    return Status(ErrorCode::kNotFound, path + " is of another snapshot");
  Result<std::unique_ptr<File>> file = files.OpenExisting(path);
  if (!file) return file.error();
  std::unique_ptr<SnapshotWriter> writer(new SnapshotWriter(*std::move(file)));
  writer->LeaveRoomFor(snapshot);
  while (snapshot.bytes - writer->bytes_ >= kBlockBytes) {
    const Result<std::string_view> block =
        ReadBlock(*found, writer->header_bytes_, writer->blocks_, kBlockBytes);
    if (!block) break;  // written in part, or not yet
    ++writer->blocks_;
    writer->bytes_ += block->size();
    writer->checksum_ = Crc32c(*block, writer->checksum_);
  }
  return writer;
}

void SnapshotWriter::LeaveRoomFor(const SnapshotInfo& snapshot) {
  const std::size_t needed = HeaderBytesOf(snapshot);
  PAXOS_CHECK("STORAGE", blocks_ == 0 || needed == header_bytes_, needed, header_bytes_);
  header_bytes_ = needed;
}

Status SnapshotWriter::WriteHeader(const SnapshotInfo& snapshot) {
  LeaveRoomFor(snapshot);
  if (header_bytes_ > kHeaderBytesMax)
    return {ErrorCode::kInvalidArgument, "the snapshot's list of members takes more than 1 MiB"};
  std::string header = HeaderOf(snapshot);
  header.resize(header_bytes_, '\0');
  return file_->WriteAt(0, header);
}

Status SnapshotWriter::Append(std::string_view bytes) {
  bytes_ += bytes.size();
  checksum_ = Crc32c(bytes, checksum_);
  while (!bytes.empty()) {
    const std::size_t taken = std::min(bytes.size(), kBlockBytes - block_.size());
    block_ += bytes.substr(0, taken);
    bytes.remove_prefix(taken);
    if (block_.size() < kBlockBytes) break;
    if (Status written = WriteBlock(); !written.ok()) return written;
  }
  return Status::Ok();
}

Status SnapshotWriter::WriteBlock() {
  const std::string stored = ToBytes(Crc32c(block_)) + block_;
  if (Status s = file_->WriteAt(OffsetOfBlock(header_bytes_, blocks_), stored); !s.ok()) return s;
  ++blocks_;
  block_.clear();
  unsynced_ += stored.size();
  if (unsynced_ < kBytesPerSync) return Status::Ok();
  unsynced_ = 0;
  return file_->Sync();
}

Status SnapshotWriter::Finish() {
  if (!block_.empty()) {
    if (Status written = WriteBlock(); !written.ok()) return written;
  }
  return file_->Sync();
}

// ---- reading ------------------------------------------------------------------------------------

SnapshotReader::SnapshotReader(FileReader file, const SnapshotInfo& snapshot)
    : file_(std::move(file)), snapshot_(snapshot), header_bytes_(HeaderBytesOf(snapshot)) {}

Result<SnapshotReader> SnapshotReader::Open(const std::string& path) {
  Result<FileReader> file = FileReader::Open(path);
  if (!file) return file.error();
  const Result<SnapshotInfo> header = ReadHeader(*file);
  if (!header) return header.error().Annotate(path);
  return SnapshotReader(*std::move(file), *header);
}

Result<std::string> SnapshotReader::Read(std::uint64_t offset, std::size_t bytes_max) {
  const std::uint64_t end = offset + std::min<std::uint64_t>(bytes_max, snapshot_.bytes - offset);
  std::string state;
  state.reserve(end - offset);
  while (offset < end) {
    const std::uint64_t block = offset / kBlockBytes;
    const std::uint64_t begin = block * kBlockBytes;
    const std::size_t size = std::min<std::uint64_t>(kBlockBytes, snapshot_.bytes - begin);
    const Result<std::string_view> stored = ReadBlock(file_, header_bytes_, block, size);
    if (!stored) return stored.error();
    const std::string_view wanted = stored->substr(offset - begin, end - offset);
    state += wanted;
    offset += wanted.size();
  }
  return state;
}

Status SnapshotReader::CheckState() {
  std::uint32_t checksum = 0;
  for (std::uint64_t offset = 0; offset < snapshot_.bytes; offset += kBlockBytes) {
    const Result<std::string> block = Read(offset, kBlockBytes);
    if (!block) return block.error();
    checksum = Crc32c(*block, checksum);
  }
  if (checksum == snapshot_.checksum) return Status::Ok();
  return {ErrorCode::kDamaged, "the checksum of the whole is wrong"};
}

Result<std::string> SnapshotReader::ReadTrailer() {
  const std::uint64_t end = OffsetOfTrailer(snapshot_);
  Result<std::string_view> trailer = file_.ReadAt(end, 1);  // most files need no large buffer
  if (trailer && !trailer->empty()) trailer = file_.ReadAt(end, kTrailerBytesMax);
  if (!trailer) return trailer.error();
  const Result<Seal> seal = CheckSeal(detail::kTrailerSeal, *trailer);
  if (trailer->empty() || seal || seal.error().code() == ErrorCode::kForeign)
    return std::string(*trailer);
  return Status(ErrorCode::kDamaged,
                "it is padded, or its end is damaged: the backup is in its first " +
                    std::to_string(end) + " bytes");
}

Status detail::AppendTrailer(const std::string& path, const SnapshotInfo& snapshot,
                             std::string_view trailer) {
  const auto file = FileSystem::Posix().OpenExisting(path);
  const Status written = file ? (*file)->WriteAt(OffsetOfTrailer(snapshot), trailer) : file.error();
  return written.ok() ? (*file)->Sync() : written;
}

Result<SnapshotReader> detail::OpenBackupFile(const std::string& path) {
  Result<SnapshotReader> file = SnapshotReader::Open(path);
  if (!file && file.error().code() == ErrorCode::kDamaged)
    return Status(ErrorCode::kDamaged, path + " is no backup, or its beginning is damaged");
  if (!file) return file;
  const Result<std::string> trailer = file->ReadTrailer();
  if (Status whole = trailer ? file->CheckState() : trailer.error(); !whole.ok())
    return whole.Annotate(path);
  return file;
}

Result<detail::BackupFile> detail::ReadBackupFile(const std::string& path) {
  Result<SnapshotReader> file = OpenBackupFile(path);
  if (!file) return file.error();
  Result<std::string> state = file->Read(0, file->snapshot().bytes);
  if (!state) return state.error().Annotate(path);
  return BackupFile{file->snapshot(), *std::move(state)};
}

StateSource detail::SourceOf(SnapshotReader& file) {
  return {file.snapshot().bytes,
          [&file](std::uint64_t offset, std::size_t count) { return file.Read(offset, count); }};
}

}  // namespace paxos::storage
