#include "paxos/codec/frame.h"

#include <algorithm>
#include <array>
#include <limits>

#include "paxos/check.h"
#include "paxos/codec/crc32c.h"

namespace paxos {
namespace {

constexpr std::string_view kMagic = "QRT1";
constexpr std::size_t kVersionAt = 4;
constexpr std::size_t kTypeAt = 5;
constexpr std::size_t kFlagsAt = 6;
constexpr std::size_t kGroupAt = 8;
constexpr std::size_t kLengthAt = 12;
constexpr std::size_t kCrcAt = 16;

// Written out, so that the compiler makes one instruction of each.
void StoreU32(std::uint32_t number, char* at) {
  at[0] = static_cast<char>(number);
  at[1] = static_cast<char>(number >> 8);
  at[2] = static_cast<char>(number >> 16);
  at[3] = static_cast<char>(number >> 24);
}

std::uint8_t ByteAt(std::string_view bytes, std::size_t at) {
  return static_cast<std::uint8_t>(bytes[at]);
}

FrameType TypeOf(std::string_view header) {
  return static_cast<FrameType>(ByteAt(header, kTypeAt));
}

std::uint32_t LoadU32(std::string_view bytes, std::size_t at) {
  const auto byte = [&](std::size_t nth) { return std::uint32_t{ByteAt(bytes, at + nth)}; };
  return byte(0) | byte(1) << 8 | byte(2) << 16 | byte(3) << 24;
}

// `frame` is a header and its payload, whole.
std::uint32_t FrameCrc(std::string_view frame) {
  return Crc32c(frame.substr(kFrameHeaderBytes), Crc32c(frame.substr(0, kCrcAt)));
}

Status Damaged(std::string what) { return {ErrorCode::kDamaged, "frame: " + std::move(what)}; }

Status Foreign(unsigned version) {
  return {ErrorCode::kForeign, "frame: format version " + std::to_string(version) +
                                   ", this build speaks " + std::to_string(kFormatVersion)};
}

// Judges as many of the bytes before the group as are there.
Status CheckPreamble(std::string_view buffer) {
  const std::size_t magic_size = std::min(buffer.size(), kMagic.size());
  if (buffer.substr(0, magic_size) != kMagic.substr(0, magic_size)) {
    return Damaged("does not begin with " + std::string(kMagic))
        .WithReason(ErrorReason::kOtherProtocol);
  }
  if (buffer.size() > kVersionAt && ByteAt(buffer, kVersionAt) != kFormatVersion) {
    return Foreign(ByteAt(buffer, kVersionAt));
  }
  if (buffer.size() > kTypeAt && !IsKnown(TypeOf(buffer))) {
    return Damaged("unknown type " + std::to_string(ByteAt(buffer, kTypeAt)));
  }
  for (std::size_t at = kFlagsAt; at < std::min(buffer.size(), kGroupAt); ++at) {
    if (ByteAt(buffer, at) != 0) return Damaged("reserved flags are set");
  }
  return Status::Ok();
}

// The short way for most of all frames. CheckPreamble and TooLong say what is wrong with the
// others.
bool HasGoodHeader(std::string_view buffer, const FrameLimits& limits) {
  return buffer.size() >= kFrameHeaderBytes && buffer.starts_with(kMagic) &&
         ByteAt(buffer, kVersionAt) == kFormatVersion && IsKnown(TypeOf(buffer)) &&
         ByteAt(buffer, kFlagsAt) == 0 && ByteAt(buffer, kFlagsAt + 1) == 0 &&
         LoadU32(buffer, kLengthAt) <= limits.CapOf(TypeOf(buffer));
}

Status TooLong(std::string_view header, const FrameLimits& limits) {
  return Damaged("payload of " + std::to_string(LoadU32(header, kLengthAt)) + " bytes, at most " +
                 std::to_string(limits.CapOf(TypeOf(header))) + " are taken");
}

}  // namespace

namespace frame_internal {

std::size_t BeginFrame(FrameType type, std::uint32_t group, std::string* out) {
  const std::size_t begin = out->size();
  std::array<char, kFrameHeaderBytes> header{};
  kMagic.copy(header.data(), kMagic.size());
  header[kVersionAt] = static_cast<char>(kFormatVersion);
  header[kTypeAt] = static_cast<char>(type);
  StoreU32(group, &header[kGroupAt]);
  out->append(header.data(), header.size());
  return begin;
}

void EndFrame(std::size_t begin, std::string* out) {
  const std::size_t length = out->size() - begin - kFrameHeaderBytes;
  PAXOS_CHECK("FRAME", length <= std::numeric_limits<std::uint32_t>::max(), length);
  StoreU32(static_cast<std::uint32_t>(length), out->data() + begin + kLengthAt);
  StoreU32(FrameCrc(std::string_view(*out).substr(begin)), out->data() + begin + kCrcAt);
}

}  // namespace frame_internal

Result<std::optional<Frame>> FrameReader::Next(std::string_view buffer,
                                               std::size_t* consumed) const {
  *consumed = 0;
  if (!HasGoodHeader(buffer, limits_)) {
    if (Status preamble = CheckPreamble(buffer); !preamble.ok()) return preamble;
    if (buffer.size() < kFrameHeaderBytes) return std::optional<Frame>();
    return TooLong(buffer, limits_);
  }
  const std::size_t size = kFrameHeaderBytes + LoadU32(buffer, kLengthAt);
  if (buffer.size() < size) return std::optional<Frame>();
  const std::string_view frame = buffer.substr(0, size);
  if (FrameCrc(frame) != LoadU32(frame, kCrcAt)) return Damaged("checksum mismatch");
  *consumed = size;
  return std::optional<Frame>(Frame{.type = TypeOf(frame),
                                    .group = LoadU32(frame, kGroupAt),
                                    .payload = frame.substr(kFrameHeaderBytes)});
}

}  // namespace paxos
