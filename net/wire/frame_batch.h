// One frame that stands for several requests of a client, or several responses to it. They share a
// header and a checksum, and have the batch's group. The payload of a FrameType::kBatch is:
//
//   the items' frame type | their number, a varint | the items (paxos/codec/batch.h) | zeros
//
// The zeros fill the payload up to kFrameHeaderBytes for each item. So one read from a socket
// brings no more requests than it can without batches, and a turn stays as short.
//
// A server sends batches only on a connection on which it has received one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "net/wire/frame_input.h"
#include "paxos/codec/batch.h"

namespace paxos::net::detail {

constexpr bool MayBeBatched(FrameType type) {
  return type == FrameType::kClientRequest || type == FrameType::kClientResponse;
}

// Appends the frames for `items`: as few as kBatchBytesMax allows. An item that is alone gets an
// ordinary frame.
void AppendBatchFrames(FrameType type, std::uint32_t group, std::string_view items,
                       std::string* out);

// Gives `sink` the frames that `batch` stands for, until it wants no more. kDamaged: the batch
// breaks the format, or an item breaks `limits`. The sink then gets nothing.
Status ReadBatchFrame(const Frame& batch, const FrameLimits& limits, FrameSink& sink);

}  // namespace paxos::net::detail
