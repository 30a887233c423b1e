#include "storage/snapshots/snapshot_file.h"

#include <algorithm>
#include <utility>

#include "paxos/codec/crc32c.h"
#include "storage/seal.h"

namespace paxos::storage {
namespace {

constexpr std::string_view kName = "snapshot";
constexpr std::size_t kHeaderBytes = 4096;
constexpr std::size_t kLengthBytes = 2;
constexpr std::size_t kBlockBytes = 64 * 1024;
constexpr std::size_t kCrcBytes = 4;

// One sync at the end would keep the disk busy for long, and the log waiting.
constexpr std::uint64_t kBytesPerSync = 8 * 1024 * 1024;

std::uint64_t OffsetOfBlock(std::uint64_t block) {
  return kHeaderBytes + block * (kCrcBytes + kBlockBytes);
}

std::string ToBytes(std::uint32_t crc) {
  std::string bytes;
  for (std::size_t i = 0; i < kCrcBytes; ++i) bytes += static_cast<char>(crc >> (8 * i));
  return bytes;
}

Result<SnapshotInfo> ReadHeader(FileReader& file) {
  const Result<std::string_view> header = file.ReadAt(0, kHeaderBytes);
  if (!header) return header.error();
  if (header->size() < kHeaderBytes) return Status(ErrorCode::kDamaged, "the header is cut off");
  const auto low = static_cast<std::uint8_t>((*header)[0]);
  const auto high = static_cast<std::uint8_t>((*header)[1]);
  const std::size_t length = low | (std::size_t{high} << 8);
  return Unseal<SnapshotInfo>(kName, header->substr(kLengthBytes).substr(0, length));
}

// A block of `size` bytes. The view lasts until the next one is read.
Result<std::string_view> ReadBlock(FileReader& file, std::uint64_t block, std::size_t size) {
  const Result<std::string_view> stored = file.ReadAt(OffsetOfBlock(block), kCrcBytes + size);
  if (!stored) return stored.error();
  const bool is_whole = stored->size() == kCrcBytes + size;
  const std::string_view state = is_whole ? stored->substr(kCrcBytes) : std::string_view();
  if (is_whole && stored->substr(0, kCrcBytes) == ToBytes(Crc32c(state))) return state;
  return Status(ErrorCode::kDamaged, "block " + std::to_string(block) +
                                         (is_whole ? " has a wrong checksum" : " is cut off"));
}

}  // namespace

// ---- writing ------------------------------------------------------------------------------------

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
  while (snapshot.bytes - writer->bytes_ >= kBlockBytes) {
    const Result<std::string_view> block = ReadBlock(*found, writer->blocks_, kBlockBytes);
    if (!block) break;  // written in part, or not yet
    ++writer->blocks_;
    writer->bytes_ += block->size();
    writer->checksum_ = Crc32c(*block, writer->checksum_);
  }
  return writer;
}

Status SnapshotWriter::WriteHeader(const SnapshotInfo& snapshot) {
  std::string sealed;
  SealTo(kName, snapshot, &sealed);
  std::string header{static_cast<char>(sealed.size()), static_cast<char>(sealed.size() >> 8)};
  header += sealed;
  header.resize(kHeaderBytes, '\0');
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
  if (Status s = file_->WriteAt(OffsetOfBlock(blocks_), stored); !s.ok()) return s;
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
    const Result<std::string_view> stored = ReadBlock(file_, block, size);
    if (!stored) return stored.error();
    const std::string_view wanted = stored->substr(offset - begin, end - offset);
    state += wanted;
    offset += wanted.size();
  }
  return state;
}

}  // namespace paxos::storage
