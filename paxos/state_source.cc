#include "paxos/state_source.h"

#include <algorithm>
#include <array>
#include <utility>

namespace paxos {
namespace {

constexpr std::size_t kReadAheadBytes = 1024 * 1024;
constexpr std::size_t kRecordLengthBytes = 8;

}  // namespace

StateSource::StateSource(std::string_view state)
    : StateSource(state.size(), [state](std::uint64_t offset, std::size_t count) {
        return Result<std::string>(std::string(state.substr(offset, count)));
      }) {}

Result<std::string> StateSource::Fetch(std::size_t count) {
  Result<std::string> bytes = read_at_(offset_, count);
  if (!bytes || bytes->size() == count) return bytes;
  return Status(ErrorCode::kDamaged, "the state is cut off");
}

Result<std::string> StateSource::Peek(std::size_t count) {
  count = std::min<std::uint64_t>(count, remaining());
  const bool is_buffered = offset_ + count <= buffer_offset_ + buffer_.size();
  if (!is_buffered) {
    if (count >= kReadAheadBytes) return Fetch(count);
    Result<std::string> ahead = Fetch(std::min<std::uint64_t>(kReadAheadBytes, remaining()));
    if (!ahead) return ahead;
    buffer_ = *std::move(ahead);
    buffer_offset_ = offset_;
  }
  return buffer_.substr(offset_ - buffer_offset_, count);
}

Result<std::string> StateSource::Read(std::size_t count) {
  Result<std::string> bytes = Peek(count);
  if (bytes) offset_ += bytes->size();
  return bytes;
}

Result<std::string> StateSource::ReadRecord() {
  Result<std::string> head = Read(kRecordLengthBytes);
  if (!head) return head;
  std::uint64_t length = 0;
  for (std::size_t i = 0; i < head->size(); ++i)
    length |= std::uint64_t{static_cast<std::uint8_t>((*head)[i])} << (8 * i);
  if (head->size() < kRecordLengthBytes || length > remaining())
    return Status(ErrorCode::kDamaged, "a record of the state is cut off");
  return Read(length);
}

Status WriteRecord(const FrozenState::Sink& sink, std::string_view record) {
  std::array<char, kRecordLengthBytes> head{};
  for (std::size_t i = 0; i < head.size(); ++i)
    head[i] = static_cast<char>(std::uint64_t{record.size()} >> (8 * i));
  const Status written = sink({head.data(), head.size()});
  return written.ok() ? sink(record) : written;
}

}  // namespace paxos
