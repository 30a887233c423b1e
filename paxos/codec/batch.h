// The requests that a client has ready in one turn, or the responses that a server has for it, in
// one buffer. Each item is its length in four bytes, little endian, and then the bytes that it
// would have in a frame of its own:
//
//   02 00 00 00  07 01   03 00 00 00  08 03 01      two items
//
// A batch means what its items mean, in their order. So a retry may be batched in another way, and
// a refusal concerns one item.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>

#include "paxos/codec/archive.h"

namespace paxos::detail {

// The most that a frame with a batch holds. A longer item travels in a frame of its own.
inline constexpr std::uint32_t kBatchBytesMax = 64 * 1024;
inline constexpr std::size_t kItemHeaderBytes = 4;

// `item` is a value with a description, or a function that appends its bytes to the string.
template <class Item>
void AppendToBatch(const Item& item, std::string* batch) {
  const std::size_t begin = batch->size();
  batch->append("\0\0\0\0", kItemHeaderBytes);
  if constexpr (std::is_invocable_v<const Item&, std::string*>) {
    item(batch);
  } else {
    EncodeTo(item, batch);
  }
  const std::size_t length = batch->size() - begin - kItemHeaderBytes;
  char* const header = batch->data() + begin;
  header[0] = static_cast<char>(length);
  header[1] = static_cast<char>(length >> 8);
  header[2] = static_cast<char>(length >> 16);
  header[3] = static_cast<char>(length >> 24);
}

// Removes the first item from `batch`. None: the batch is empty, or ends inside that item.
inline std::optional<std::string_view> TakeFromBatch(std::string_view& batch) {
  if (batch.size() < kItemHeaderBytes) return std::nullopt;
  const auto byte = [&](std::size_t at) {
    return std::uint32_t{static_cast<std::uint8_t>(batch[at])};
  };
  const std::size_t length = byte(0) | byte(1) << 8 | byte(2) << 16 | byte(3) << 24;
  if (length > batch.size() - kItemHeaderBytes) return std::nullopt;
  const std::string_view item = batch.substr(kItemHeaderBytes, length);
  batch.remove_prefix(kItemHeaderBytes + length);
  return item;
}

}  // namespace paxos::detail
