#include "paxos/codec/archive.h"

#include <cstring>

#include "paxos/base/large_string.h"

namespace paxos {

// ---- writing --------------------------------------------------------------------------------

void BinaryWriter::WriteBytes(std::string_view bytes) {
  if (bytes.empty()) return;
  if (bytes.size() <= kBufferBytes - gathered_) {
    std::memcpy(&buffer_[gathered_], bytes.data(), bytes.size());
    gathered_ += bytes.size();
    return;
  }
  // A few more fields usually follow, and must not make a long string move.
  const std::size_t needed = written() + bytes.size();
  if (needed > out_->capacity()) detail::Reserve(*out_, needed + kVarintBytesMax);
  Flush();
  out_->append(bytes);
}

void BinaryWriter::Flush() {
  if (written() > out_->capacity()) detail::Reserve(*out_, written());
  out_->append(buffer_.data(), std::exchange(gathered_, 0));
}

// ---- reading --------------------------------------------------------------------------------

std::uint64_t BinaryReader::ReadLongVarint(std::uint64_t max) {
  constexpr unsigned kLastShift = 63;
  std::uint64_t value = 0;
  const char* next = next_;
  for (unsigned shift = 0; next != end_; shift += 7) {
    const auto byte = static_cast<std::uint8_t>(*next++);
    value |= std::uint64_t{byte & 0x7fU} << shift;
    if (byte >= 0x80 && shift < kLastShift) continue;
    if (shift == kLastShift && byte > 1) {
      Fail("number exceeds 64 bits");
    } else if (byte == 0 && shift > 0) {
      Fail("number has needless bytes");
    } else if (value > max) {
      FailRange(value, max);
    } else {
      next_ = next;
      return value;
    }
    return 0;
  }
  FailShort(remaining() + 1);
  return 0;
}

// A new string has exactly the room that it needs; one that grows would take up to twice as much.
void BinaryReader::ReadBytes(std::size_t size, std::string& value) {
  const char* const bytes = std::exchange(next_, next_ + size);
  if (size > value.capacity()) {
    value = std::string(bytes, size);
    return;
  }
  value.clear();
  value.append(bytes, size);
}

void BinaryReader::Fail(std::string_view reason) {
  if (!ok()) return;
  const auto at = static_cast<std::size_t>(next_ - begin_);
  failure_ = std::make_shared<Failure>(Failure{at, std::string(reason)});
  next_ = end_;
}

void BinaryReader::Fail(const char* reason, std::uint64_t number) {
  Fail(reason + (" " + std::to_string(number)));
}

void BinaryReader::FailShort(std::size_t wanted) {
  Fail("needs " + std::to_string(wanted) + " bytes or more, " + std::to_string(remaining()) +
       " remain");
}

void BinaryReader::FailLong() { Fail(std::to_string(remaining()) + " bytes follow the value"); }

void BinaryReader::FailSize(const char* what, std::uint64_t size) {
  Fail(std::string(what) + " " + std::to_string(size) + " exceeds the " +
       std::to_string(remaining()) + " bytes that remain");
}

void BinaryReader::FailRange(std::uint64_t number, std::uint64_t max) {
  Fail("number " + std::to_string(number) + " exceeds " + std::to_string(max));
}

void BinaryReader::PrependName(const char* name) {
  std::string& path = failure_->path;
  const bool joins = !path.empty() && path.front() != '[';
  path.insert(0, joins ? std::string(name) + "." : std::string(name));
}

void BinaryReader::PrependIndex(std::size_t index) {
  std::string& path = failure_->path;
  const bool joins = !path.empty() && path.front() != '[';
  path.insert(0, "[" + std::to_string(index) + (joins ? "]." : "]"));
}

Status BinaryReader::status() const {
  if (ok()) return Status::Ok();
  const std::string where = failure_->path.empty() ? "value" : failure_->path;
  return {ErrorCode::kDamaged,
          where + " at byte " + std::to_string(failure_->at) + ": " + failure_->reason};
}

}  // namespace paxos
