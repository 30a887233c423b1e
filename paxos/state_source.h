// A state that is read piece by piece, so that it need not fit into memory. FrozenState::Sink is
// the other direction.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "paxos/base/frozen_state.h"
#include "quorate/result.h"

namespace paxos {

class StateSource {
 public:
  // Gives exactly `count` bytes of the state, from `offset` on.
  using ReadAt = std::function<Result<std::string>(std::uint64_t offset, std::size_t count)>;

  StateSource(std::uint64_t bytes, ReadAt read_at) : bytes_(bytes), read_at_(std::move(read_at)) {}
  // `state` must outlive the source.
  explicit StateSource(std::string_view state);

  [[nodiscard]] std::uint64_t remaining() const { return bytes_ - offset_; }

  // The next `count` bytes, and fewer only at the end. Peek leaves them to be read.
  Result<std::string> Read(std::size_t count);
  Result<std::string> Peek(std::size_t count);
  Result<std::string> ReadRest() { return Read(remaining()); }
  // What one WriteRecord has written. kDamaged: it is cut off.
  Result<std::string> ReadRecord();

 private:
  Result<std::string> Fetch(std::size_t count);

  std::uint64_t bytes_;
  ReadAt read_at_;
  std::uint64_t offset_ = 0;
  std::string buffer_;  // spares the disk many small reads
  std::uint64_t buffer_offset_ = 0;
};

// Writes the length of `record` (u64, little endian), and then its bytes.
Status WriteRecord(const FrozenState::Sink& sink, std::string_view record);

}  // namespace paxos
