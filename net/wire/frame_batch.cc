#include "net/wire/frame_batch.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace paxos::net::detail {
namespace {

using paxos::detail::kBatchBytesMax;
using paxos::detail::TakeFromBatch;

using BatchHead = std::pair<FrameType, std::uint16_t>;  // and the number of items
constexpr std::size_t kBatchHeadBytesMax = 4;

Status BadBatch(const char* why) { return {ErrorCode::kDamaged, std::string("batch: ") + why}; }

// Removes the items of one frame, at least one, and returns their number.
std::uint16_t TakeItemsOfAFrame(std::string_view& items) {
  const std::size_t all = items.size();
  std::uint16_t count = 0;
  for (std::string_view rest = items;
       count < kBatchBytesMax / kFrameHeaderBytes && TakeFromBatch(rest); ++count) {
    if (count > 0 && kBatchHeadBytesMax + all - rest.size() > kBatchBytesMax) break;
    items = rest;
  }
  PAXOS_CHECK("FRAME", count > 0, all);
  return count;
}

}  // namespace

void AppendBatchFrames(FrameType type, std::uint32_t group, std::string_view items,
                       std::string* out) {
  while (!items.empty()) {
    std::string_view taken = items;
    const std::uint16_t count = TakeItemsOfAFrame(items);
    taken.remove_suffix(items.size());
    const auto write = [&](std::string* to) {
      if (count == 1) {
        to->append(taken.substr(paxos::detail::kItemHeaderBytes));
        return;
      }
      const std::size_t least = to->size() + count * kFrameHeaderBytes;
      EncodeTo(BatchHead{type, count}, to);
      to->append(taken);
      to->resize(std::max(to->size(), least));
    };
    AppendFrame(count == 1 ? type : FrameType::kBatch, group, write, out);
  }
}

Status ReadBatchFrame(const Frame& batch, const FrameLimits& limits, FrameSink& sink) {
  BinaryReader reader(batch.payload);
  BatchHead head;
  reader.Read(head);
  if (!reader.ok()) return reader.status().Annotate("batch");
  const auto [type, count] = head;
  if (!MayBeBatched(type)) return BadBatch("frames of this type travel alone");
  if (count < 2) return BadBatch("it has fewer than two items");
  std::string_view items = batch.payload.substr(batch.payload.size() - reader.remaining());
  std::string_view rest = items;
  for (std::size_t i = 0; i < count; ++i) {
    const std::optional<std::string_view> item = TakeFromBatch(rest);
    if (!item) return BadBatch("it ends inside an item");
    if (item->size() > limits.CapOf(type)) return BadBatch("an item is too long");
  }
  const std::size_t filled =
      std::max(batch.payload.size() - rest.size(), count * kFrameHeaderBytes);
  if (batch.payload.size() != filled || rest.find_first_not_of('\0') != std::string_view::npos)
    return BadBatch("it does not end with the zeros that fill it");
  items.remove_suffix(rest.size());
  while (const std::optional<std::string_view> item = TakeFromBatch(items))
    if (!sink.TakeFrame({type, batch.group, *item})) break;
  return Status::Ok();
}

}  // namespace paxos::net::detail
