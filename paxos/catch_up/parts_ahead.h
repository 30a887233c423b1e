// Keeps several parts of a snapshot under way, as many as the link's window allows, and holds those
// that arrive before the disk can take them. SnapshotPull decides when to ask again for the part
// that the disk needs next. Liveness only.
//
// The sender chooses the size of a part, so only one is asked for until one has come. Then the
// snapshot's last byte is asked for, whose answer shows the round trip of an empty link.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "paxos/catch_up/pipeline.h"
#include "paxos/core/message.h"

namespace paxos::detail {

class PartsAhead {
 public:
  // When a request for the part at `offset` has left, if it is still under way.
  [[nodiscard]] std::optional<Instant> AwaitedSince(std::uint64_t offset) const;
  // The part that the disk needs next is asked for. Earlier requests count as lost.
  void OnAskedFirst(Instant now, std::uint64_t offset);
  // The offset of a further part of `snapshot` to ask for, if the link has room for one.
  std::optional<std::uint64_t> AskAhead(const WindowBounds& bounds, Instant now,
                                        const SnapshotInfo& snapshot);

  // Measures the link. Returns false if the part is not awaited.
  bool OnPart(const WindowBounds& bounds, Instant now, const SnapshotPart& part);
  void Hold(const SnapshotPart& part) { held_.emplace(part.offset, part.bytes); }
  // The held part that begins at `offset`, if there is one.
  std::optional<std::string> Take(std::uint64_t offset);
  // The disk gets this part.
  void OnStoring(const SnapshotPart& part);

  friend bool operator==(const PartsAhead&, const PartsAhead&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, PartsAhead& p, unsigned /*version*/) {
    ar& Named("pipeline", p.pipeline_) & Named("held_parts", p.held_) & Named("next", p.next_) &
        Named("part_bytes", p.part_bytes_) & Named("is_probed", p.is_probed_);
  }

 private:
  Pipeline pipeline_;
  std::map<std::uint64_t, std::string> held_;  // by offset
  std::uint64_t next_ = 0;                     // the offset after what the disk was given
  std::uint64_t part_bytes_ = 0;               // 0: nothing is asked for ahead
  bool is_probed_ = false;
};

}  // namespace paxos::detail
