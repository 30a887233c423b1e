#include "storage/log/log_end.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "paxos/codec/binary_reader.h"
#include "paxos/codec/crc32c.h"
#include "storage/files/file_system.h"
#include "storage/log/mending.h"

namespace paxos::storage {
namespace {

constexpr std::size_t kLogBlockBytes = 32 * 1024;
constexpr std::size_t kHeaderBytes = 7;

enum class FragmentType : std::uint8_t { kFull = 1, kFirst = 2, kMiddle = 3, kLast = 4 };

struct Fragment {
  FragmentType type = FragmentType::kFull;
  std::size_t bytes = 0;  // with the header
  std::string_view payload{};
};

std::uint32_t ByteAt(std::string_view bytes, std::size_t at) {
  return static_cast<std::uint8_t>(bytes[at]);
}

// LevelDB stores checksums rotated and shifted, since checksums of checksums are poor ones.
std::uint32_t Mask(std::uint32_t crc) { return ((crc >> 15) | (crc << 17)) + 0xa282ead8U; }

// The fragment that `bytes` begin with, if its checksum says that it is one.
std::optional<Fragment> ParseFragment(std::string_view bytes) {
  if (bytes.size() < kHeaderBytes) return std::nullopt;
  const std::uint32_t type = ByteAt(bytes, 6);
  if (type < 1 || type > 4) return std::nullopt;
  const std::size_t length = ByteAt(bytes, 4) | ByteAt(bytes, 5) << 8;
  if (length > bytes.size() - kHeaderBytes) return std::nullopt;
  const std::uint32_t crc =
      ByteAt(bytes, 0) | ByteAt(bytes, 1) << 8 | ByteAt(bytes, 2) << 16 | ByteAt(bytes, 3) << 24;
  if (Mask(Crc32c(bytes.substr(6, 1 + length))) != crc) return std::nullopt;
  return Fragment{static_cast<FragmentType>(type), kHeaderBytes + length,
                  bytes.substr(kHeaderBytes, length)};
}

// How a WriteBatch begins: the sequence number of its first operation (u64), and their number
// (u32).
constexpr std::size_t kBatchHeaderBytes = 12;

struct BatchHeader {
  std::uint64_t sequence = 0;
  std::uint64_t count = 0;
};

std::optional<BatchHeader> ParseBatchHeader(std::string_view payload) {
  if (payload.size() < kBatchHeaderBytes) return std::nullopt;
  const auto number = [&](std::size_t at, std::size_t bytes) {
    std::uint64_t value = 0;
    for (std::size_t i = bytes; i > 0; --i) value = value << 8 | ByteAt(payload, at + i - 1);
    return value;
  };
  return BatchHeader{number(0, 8), number(8, 4)};
}

// Takes the blocks of a file in their order.
class EndFinder {
 public:
  explicit EndFinder(LogKind kind) : kind_(kind) {}

  // False once a record is found to begin behind a bad place.
  bool Take(std::string_view block) {
    std::size_t at = 0;
    if (!is_broken_) at = SkipFragments(block);
    if (is_broken_ && HasBeginning(block, at)) return false;
    offset_ += block.size();
    return true;
  }

  std::uint64_t end() const { return end_; }
  std::uint64_t broken_at() const { return broken_at_; }

 private:
  // Where the row of good fragments stops in this block.
  std::size_t SkipFragments(std::string_view block) {
    std::size_t at = 0;
    while (block.size() - at >= kHeaderBytes) {
      const std::optional<Fragment> fragment = ParseFragment(block.substr(at));
      if (!fragment || !Continues(fragment->type)) {
        is_broken_ = true;
        broken_at_ = offset_ + at;
        return at;
      }
      at += fragment->bytes;
      head_ += fragment->payload.substr(0, kBatchHeaderBytes - head_.size());
      if (!is_inside_) EndRecord(offset_ + at);
    }
    return at;
  }

  void EndRecord(std::uint64_t end) {
    end_ = end;
    if (const auto header = ParseBatchHeader(std::exchange(head_, {})))
      next_sequence_ = header->sequence + header->count;
  }

  // Whether a fragment of this type may come next.
  bool Continues(FragmentType type) {
    const bool begins = type == FragmentType::kFull || type == FragmentType::kFirst;
    if (begins == is_inside_) return false;
    is_inside_ = type == FragmentType::kFirst || type == FragmentType::kMiddle;
    return true;
  }

  // Tries every offset: behind a damaged header nobody knows where the next one stands.
  bool HasBeginning(std::string_view block, std::size_t from) const {
    for (std::size_t at = from; at + kHeaderBytes <= block.size(); ++at) {
      const std::uint32_t type = ByteAt(block, at + 6);
      if (type != 1 && type != 2) continue;
      const std::optional<Fragment> fragment = ParseFragment(block.substr(at));
      if (fragment && IsPlausible(*fragment, block, at)) return true;
    }
    return false;
  }

  // A FIRST fragment fills its block, and may be too short to show more.
  [[nodiscard]] bool IsPlausible(const Fragment& fragment, std::string_view block,
                                 std::size_t at) const {
    const bool is_first = fragment.type == FragmentType::kFirst;
    if (is_first && at + fragment.bytes != block.size()) return false;
    if (kind_ == LogKind::kManifest) return true;
    const auto header = ParseBatchHeader(fragment.payload);
    if (!header) return is_first;
    const std::uint64_t between = offset_ + at - end_;  // each operation takes more than a byte
    if (header->count == 0) return false;
    if (next_sequence_ == 0) return true;  // no record came before: the log may begin anywhere
    return header->sequence >= next_sequence_ && header->sequence - next_sequence_ <= between;
  }

  LogKind kind_;
  std::uint64_t offset_ = 0;  // of the block
  std::uint64_t end_ = 0;
  std::uint64_t broken_at_ = 0;
  std::string head_;                 // of the record that is being passed
  std::uint64_t next_sequence_ = 0;  // after the last whole record; 0 = anything may come
  bool is_inside_ = false;           // a record whose LAST is still to come
  bool is_broken_ = false;
};

// The record that begins at `at`, which is moved behind it.
std::optional<std::string> TakeRecord(std::string_view file, std::size_t& at) {
  std::string record;
  for (std::size_t next = at; next < file.size();) {
    const std::size_t left = kLogBlockBytes - next % kLogBlockBytes;
    const std::optional<Fragment> fragment = ParseFragment(file.substr(next, left));
    if (!fragment) break;
    const FragmentType type = fragment->type;
    if ((type == FragmentType::kFull || type == FragmentType::kFirst) != (next == at)) break;
    record += fragment->payload;
    next += left - fragment->bytes < kHeaderBytes ? left : fragment->bytes;
    if (type == FragmentType::kFirst || type == FragmentType::kMiddle) continue;
    at = next;
    return record;
  }
  return std::nullopt;
}

// A block that the disk cannot read is like one with wrong bytes. The last ends at `bad_end`.
Result<std::string> ReadAroundBadSectors(const std::string& path, std::size_t& bad_end) {
  Result<FileReader> file = FileReader::Open(path);
  if (!file) return file.error();
  std::error_code error;
  const std::uintmax_t size = std::filesystem::file_size(path, error);
  if (error) return SystemFailure("look at", path, error.value());
  std::string bytes;
  for (std::uint64_t at = 0; at < size; at += File::kBlockBytes) {
    const Result<std::string_view> block = file->ReadAt(at, File::kBlockBytes);
    if (!block && !detail::IsDamage(block.error())) return block.error();
    bytes += block ? std::string(*block) : std::string(File::kBlockBytes, '\xff');
    if (!block) bad_end = bytes.size();
  }
  return bytes;
}

// `at` is the end of the last whole record.
bool HasBadRecordFrom(std::string_view file, std::size_t at) {
  constexpr std::size_t kZerosMax = 64;  // that the written part of a record may end in
  std::size_t left = 0;
  for (std::optional<Fragment> whole = Fragment{}; whole && at < file.size();) {
    at += whole->bytes;
    left = kLogBlockBytes - at % kLogBlockBytes;
    whole = left < kHeaderBytes ? Fragment{.bytes = left}
                                : ParseFragment(file.substr(std::min(at, file.size()), left));
  }
  const std::size_t used = file.find_last_not_of('\0') + 1;
  if (used <= at) return false;
  const std::size_t cut = (used + File::kBlockBytes - 1) / File::kBlockBytes * File::kBlockBytes;
  if (cut - used > kZerosMax || cut > file.size()) return true;
  if (cut < at + kHeaderBytes) return false;
  const std::size_t bytes = kHeaderBytes + (ByteAt(file, at + 4) | ByteAt(file, at + 5) << 8);
  if (at + bytes <= cut || bytes > left || ByteAt(file, at + 6) > 4) return true;
  // Or its length is what has changed.
  std::string fragment(file.substr(at, cut - at));
  for (std::size_t end = std::max(used, at + kHeaderBytes); end <= cut; ++end) {
    fragment[4] = static_cast<char>(end - at - kHeaderBytes);
    fragment[5] = static_cast<char>((end - at - kHeaderBytes) >> 8);
    if (ParseFragment(fragment)) return true;
  }
  return false;
}

}  // namespace

// After damage before the end, it counts what the mending will make of the file.
Result<bool> detail::EndsInBadRecord(const std::string& database) {
  const Result<std::vector<std::string>> names = ListDirectory(database);
  if (!names) return names.error();
  for (const std::string& name : *names) {
    if (!name.ends_with(".log")) continue;
    const std::string path = std::filesystem::path(database) / name;
    const Result<std::uint64_t> end = FindLogEnd(path, LogKind::kWriteBatches);
    const Result<std::string> file = end ? ReadFile(path) : end.error();
    if (!file && !IsDamage(file.error())) return file.error();
    if (file && HasBadRecordFrom(*file, *end)) return true;
    if (file) continue;
    LogReader reader;
    const Status read =
        reader.Read(path, [](auto /*operations*/, bool /*gap*/) { return Status::Ok(); });
    if (!read.ok()) return read;
    if (reader.end() != LogReader::End::kClean) return true;
  }
  return false;
}

Status detail::LogReader::Read(const std::string& path, const Take& take) {
  std::size_t bad_end = 0;
  const Result<std::string> file = ReadAroundBadSectors(path, bad_end);
  if (!file) return file.error();
  std::size_t end = 0;  // of the last whole record
  for (std::size_t at = 0; at < file->size();) {
    const std::size_t begin = at;
    const std::optional<std::string> record = TakeRecord(*file, at);
    const std::optional<BatchHeader> header = record ? ParseBatchHeader(*record) : std::nullopt;
    if (!header || header->sequence < next_sequence_) {
      at = begin + 1;
      continue;
    }
    const bool is_behind_gap =
        begin != end || end_ != End::kClean ||
        (next_sequence_ == 0 ? has_empty_file_ : header->sequence != next_sequence_);
    const std::string_view operations = std::string_view(*record).substr(kBatchHeaderBytes);
    if (Status taken = take(operations, is_behind_gap); !taken.ok()) return taken;
    next_sequence_ = header->sequence + header->count;
    end = at;
    end_ = End::kClean;
  }
  has_empty_file_ = end == 0;
  if (file->find_first_not_of('\0', end) != std::string::npos)
    end_ = std::max(end_, bad_end > end ? End::kUnreadable : End::kTorn);
  return Status::Ok();
}

// A record of the manifest that sets the number begins with the byte 2 and the number.
Status detail::CheckForFirstLogFile(const std::string& database) {
  const Result<std::string> current = ReadFile(database + "/CURRENT");
  const Result<std::string> manifest =
      current ? ReadFile(database + "/" + current->substr(0, current->find('\n'))) : current;
  if (!manifest) return Status::Ok();  // LevelDB says what that means
  std::uint64_t number = 0;
  std::size_t at = 0;
  while (const std::optional<std::string> edit = TakeRecord(*manifest, at)) {
    if (edit->starts_with('\2')) BinaryReader(std::string_view(*edit).substr(1)).Read(number);
  }
  const std::string path = fmt::format("{}/{:06}.log", database, number);
  const Result<bool> is_there = Exists(path);
  if (!is_there) return is_there.error();
  return *is_there || number == 0 ? Status::Ok()
                                  : Status(ErrorCode::kDamaged, path + " is missing");
}

Result<std::uint64_t> FindLogEnd(const std::string& path, LogKind kind) {
  Result<FileReader> file = FileReader::Open(path);
  if (!file) return file.error();
  EndFinder finder(kind);
  while (true) {
    const Result<std::string_view> block = file->Read(kLogBlockBytes);
    if (!block) return block.error();
    if (block->empty()) return finder.end();
    if (!finder.Take(*block)) {
      return Status(ErrorCode::kDamaged, path + " at byte " + std::to_string(finder.broken_at()) +
                                             ": a bad record in front of good ones");
    }
  }
}

std::optional<std::string_view> detail::TakeCounted(std::string_view& bytes) {
  BinaryReader reader(bytes);
  std::uint64_t length = 0;
  reader.Read(length);
  if (!reader.ok() || length > reader.remaining()) return std::nullopt;
  const std::string_view rest = bytes.substr(bytes.size() - reader.remaining());
  bytes = rest.substr(length);
  return rest.substr(0, length);
}

}  // namespace paxos::storage
