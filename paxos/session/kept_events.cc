#include "paxos/session/kept_events.h"

#include "paxos/base/large_string.h"

namespace paxos::detail {
namespace {

constexpr std::size_t kEventChunkBytes = 4096;

}  // namespace

KeptEvents::Stored KeptEvents::Pop(std::string_view& bytes) {
  BinaryReader reader(bytes);
  const auto sized = [&] {
    std::size_t size = 0;
    reader.Read(size);
    return bytes.substr(bytes.size() - reader.remaining(), size);
  };
  Stored event;
  event.encoded = sized();
  const std::size_t rest = reader.remaining() - event.encoded.size();
  reader.Read(event.position);
  event.name = sized();
  bytes.remove_prefix(bytes.size() - rest);
  return event;
}

void KeptEvents::KeepEncoded(EventPosition position) {
  const std::size_t room = encoded_.size() + sizeof(std::uint32_t);
  if (chunks_.empty() || chunks_.back().bytes.size() + room > kEventChunkBytes) {
    std::string& bytes = chunks_.emplace_back().bytes;
    if (spare_.capacity() == kEventChunkBytes && room <= kEventChunkBytes) bytes.swap(spare_);
    bytes.clear();
    bytes.reserve(std::max(room, kEventChunkBytes));
  }
  std::string& bytes = chunks_.back().bytes;
  EncodeTo(encoded_, &bytes);
  // The memory for the next events was last touched a million events ago.
  __builtin_prefetch(bytes.data() + std::min(bytes.size() + 128, bytes.capacity()), 1);
  PAXOS_CHECK("E1", position > newest_, position, newest_);
  chunks_.back().last = newest_ = position;
  ++count_;
  bytes_ += encoded_.size();
}

void KeptEvents::ForgetOldest() {
  Chunk& chunk = chunks_.front();
  std::string_view rest = std::string_view(chunk.bytes).substr(chunk.begin);
  const Stored oldest = Pop(rest);
  forgotten_ = oldest.position;
  --count_;
  bytes_ -= oldest.encoded.size();
  chunk.begin = chunk.bytes.size() - rest.size();
  if (!rest.empty()) return;
  spare_.swap(chunk.bytes);
  chunks_.pop_front();
}

std::deque<KeptEvents::Chunk>::const_iterator KeptEvents::FirstChunkBehind(
    EventPosition after) const {
  return std::partition_point(chunks_.begin(), chunks_.end(),
                              [after](const Chunk& each) { return each.last <= after; });
}

std::size_t KeptEvents::CostBehind(EventPosition after) const {
  const auto chunks = static_cast<std::size_t>(chunks_.end() - FirstChunkBehind(after));
  return std::min(chunks * kEventChunkBytes, kLookedAtMax * bytes_ / (count_ + 1));
}

void KeptEvents::NamesAfter(EventPosition after,
                            const std::function<void(std::string_view)>& each) const {
  Scan(after, [&](const Stored& event) {
    each(event.name);
    return true;
  });
}

// As a vector of strings, so the chunks do not show.
void KeptEvents::Save(std::string& bytes) const {
  EncodeTo(forgotten_, &bytes);
  EncodeTo(count_, &bytes);
  Reserve(bytes, bytes.size() + bytes_ + count_ * sizeof(std::uint32_t));
  for (const Chunk& chunk : chunks_) bytes.append(chunk.bytes, chunk.begin);
}

}  // namespace paxos::detail
