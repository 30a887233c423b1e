#include "storage/files/durable_file.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "storage/log/leveldb_terms.h"

namespace paxos::storage {
namespace {

constexpr std::size_t kBufferBytes = 256 * 1024;

// Writing so many zeros takes about as long as syncing a file's new size.
constexpr std::uint64_t kSmallSyncBytes = 64 * 1024;

std::string_view Zeros() {
  static std::array<char, std::size_t{64} << 10> zeros{};  // a string would be freed at exit
  return {zeros.data(), zeros.size()};
}

constexpr std::uint64_t RoundUpToBlock(std::uint64_t bytes) {
  return (bytes + File::kBlockBytes - 1) / File::kBlockBytes * File::kBlockBytes;
}

}  // namespace

// ---- all files ----------------------------------------------------------------------------------

Status DurableFiles::failure() const {
  if (!failed()) return Status::Ok();
  const std::lock_guard lock(mutex_);
  return failure_;
}

Status DurableFiles::Watch(Status status) {
  if (status.ok()) return status;
  const std::lock_guard lock(mutex_);
  if (failure_.ok()) failure_ = status;
  has_failed_.store(true, std::memory_order_release);
  return status;
}

// ---- one file -----------------------------------------------------------------------------------

DurableFile::DurableFile(std::unique_ptr<File> file, const FileGrowth& growth, DurableFiles& all)
    : file_(std::move(file)),
      zeroed_step_(growth.zeroed_step),
      synced_step_(growth.synced_step),
      all_(all) {}

// Whoever cares about what is still in the buffer has called Close and looked at its result.
DurableFile::~DurableFile() = default;

leveldb::Status DurableFile::Append(const leveldb::Slice& data) {
  if (zeroed_step_ == 0 && data.size() >= 64 * 1024) {  // not worth a copy
    WriteOut();
    Write(end_, ViewOf(data));
    end_ += data.size();
  } else if (!data.empty()) {
    Gather(ViewOf(data));
  }
  // Not between a record's header and its bytes: a kill there would leave a bad record [N2].
  constexpr std::size_t kRecordHeaderBytes = 7;
  if (gathered_ >= kBufferBytes && data.size() != kRecordHeaderBytes) WriteOut();
  return synced_step_ > 0 && end_ - synced_ >= synced_step_ ? Sync() : Outcome();
}

leveldb::Status DurableFile::Flush() { return Outcome(); }

leveldb::Status DurableFile::Sync() {
  WriteOut();
  if (zeroed_step_ > 0) ZeroAheadIfItPays();
  if (all_.failed()) return Outcome();
  synced_ = end_;
  all_.CountSync();
  return ToLevelDb(all_.Watch(file_->Sync()));
}

leveldb::Status DurableFile::Close() {
  WriteOut();
  file_.reset();
  return Outcome();
}

// Aligned by hand, since glibc reuses aligned allocations badly, and each table would grow the
// heap.
void DurableFile::Grow(std::size_t bytes) {
  const std::size_t size = RoundUpToBlock(bytes);
  std::size_t room = size + File::kBlockBytes;
  std::vector<char> memory(room);
  void* begin = memory.data();
  const std::span blocks(static_cast<char*>(std::align(File::kBlockBytes, size, begin, room)),
                         size);
  std::ranges::copy(blocks_, blocks.begin());
  blocks_ = blocks;
  memory_ = std::move(memory);
}

void DurableFile::Gather(std::string_view bytes) {
  const std::size_t used = end_ % File::kBlockBytes + gathered_;
  if (used + bytes.size() > blocks_.size())
    Grow(std::max(used + bytes.size(), blocks_.size() * 3 / 2));
  std::memcpy(buffer() + used, bytes.data(), bytes.size());
  gathered_ += bytes.size();
}

void DurableFile::WriteOut() {
  if (gathered_ == 0) return;
  const std::size_t before = end_ % File::kBlockBytes;
  const std::size_t used = before + gathered_;
  if (zeroed_step_ == 0) {
    Write(end_, {buffer() + before, gathered_});
    if (blocks_.size() == File::kBlockBytes) {  // each database has a MANIFEST open
      blocks_ = {};
      memory_ = std::vector<char>();
    }
  } else {
    // [N2] With or without zeros ahead, a log is whole blocks, and only zeros follow its records.
    std::size_t padding = 0;
    if (end_ + gathered_ > zeroed_) {
      padding = RoundUpToBlock(used) - used;
      std::memset(buffer() + used, 0, padding);
      zeroed_ = end_ + gathered_ + padding;
      has_grown_ = true;
    }
    WriteIntoZeros(end_, {buffer() + before, gathered_ + padding}, {buffer(), before});
    const std::size_t in_last_block = used % File::kBlockBytes;
    if (used > in_last_block) std::memcpy(buffer(), buffer() + used - in_last_block, in_last_block);
  }
  end_ += std::exchange(gathered_, 0);
}

// Not synced apart: the sync that the data waits for covers the zeros as well.
void DurableFile::ZeroAheadIfItPays() {
  const std::uint64_t average =
      (15 * all_.bytes_per_log_sync_.load(std::memory_order_relaxed) + end_ - synced_) / 16;
  all_.bytes_per_log_sync_.store(average, std::memory_order_relaxed);
  if (!std::exchange(has_grown_, false) || average > kSmallSyncBytes) return;
  const std::uint64_t next = RoundUpToBlock((end_ / zeroed_step_ + 1) * zeroed_step_);
  while (zeroed_ < next) {
    const std::string_view zeros = Zeros().substr(0, next - zeroed_);
    Write(zeroed_, zeros);
    zeroed_ += zeros.size();
  }
}

void DurableFile::WriteIntoZeros(std::uint64_t offset, std::string_view bytes,
                                 std::string_view before) {
  if (!all_.failed()) static_cast<void>(all_.Watch(file_->WriteIntoZeros(offset, bytes, before)));
}

// Outcome tells.
void DurableFile::Write(std::uint64_t offset, std::string_view bytes) {
  if (!all_.failed()) static_cast<void>(all_.Watch(file_->WriteAt(offset, bytes)));
}

leveldb::Status DurableFile::Outcome() const { return ToLevelDb(all_.failure()); }

}  // namespace paxos::storage
