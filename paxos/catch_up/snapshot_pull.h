// Pulls a snapshot from a peer, part by part, when the slots that this node lacks are forgotten
// there [F1]. It asks for the part that the disk needs next, and PartsAhead for those after it.
// Liveness only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "paxos/core/message.h"
#include "paxos/time.h"

namespace paxos {

class SnapshotPull {
 public:
  [[nodiscard]] bool IsActive() const { return wanted_.mark != Slot{}; }
  [[nodiscard]] const SnapshotInfo& wanted() const { return wanted_; }
  [[nodiscard]] NodeId at() const { return at_; }
  // Where the disk needs the next part to begin; none while it is busy.
  [[nodiscard]] std::optional<std::uint64_t> next_offset() const { return stored_; }
  // The request that NextFetch has just returned was made before.
  [[nodiscard]] bool IsRepeating() const { return tries_ > 1; }
  // The sender has not answered for long, and little would be lost by turning to another.
  [[nodiscard]] bool IsStalled() const {
    return stored_ && tries_ > kPatience && !is_worth_waiting_;
  }

  // `from` has this one. True: it is pulled from now on, and the disk must say how much of it is
  // there. One that makes progress is not given up for another, unless its sender has lost it.
  bool OnOffer(const SnapshotInfo& offered, NodeId from) {
    if (offered == wanted_) return false;
    const bool goes_on = IsActive() && from != at_ && tries_ <= kPatience;
    if (goes_on) return false;
    *this = SnapshotPull{};
    wanted_ = offered;
    at_ = from;
    return true;
  }

  // The disk has the first `bytes` of it. A slow one may say so several times, also while it
  // stores the next part: asking for that part again would double all that follow.
  void OnStored(const SnapshotInfo& snapshot, std::uint64_t bytes) {
    if (snapshot != wanted_ || stored_ == bytes || storing_from_ == bytes) return;
    storing_from_.reset();
    stored_ = bytes;
    is_worth_waiting_ = bytes >= kBytesWorthWaiting;
    tries_ = 0;
  }

  // Other peers have other snapshots, so turning to them means to begin anew. If much has come
  // already, the sender gets the remaining tries to come back.
  void OnLinkDown(NodeId peer) {
    if (peer == at_ && !is_worth_waiting_) *this = SnapshotPull{};
  }

  // The sender is not to blame for the tries so far.
  void Forgive() { tries_ = std::min(tries_, 1U); }

  // Whether the disk is to have this part.
  bool Takes(const SnapshotPart& part) {
    const bool is_next = part.snapshot == wanted_ && part.offset == stored_ && !part.bytes.empty();
    if (is_next) storing_from_ = std::exchange(stored_, std::nullopt);
    return is_next;
  }

  // The question to ask now, if any. It is repeated as BackOff says; after some in vain, the
  // pull ends, and the peers are asked for slots again.
  std::optional<FetchSnapshot> NextFetch(Instant now, Duration interval) {
    const bool is_due = stored_ && (tries_ == 0 || now - asked_ >= BackOff(interval, tries_));
    if (!is_due) return std::nullopt;
    if (tries_ == kTriesMax) {
      *this = SnapshotPull{};
      return std::nullopt;
    }
    ++tries_;
    asked_ = now;
    return FetchSnapshot{wanted_, *stored_};
  }
  // While the snapshot is stored and loaded: a question for its end, which says that the log behind
  // it is still needed.
  std::optional<FetchSnapshot> NextReminder(Instant now, Duration interval) {
    if (stored_ || now - asked_ < BackOff(interval, kTriesMax)) return std::nullopt;
    asked_ = now;
    return FetchSnapshot{wanted_, wanted_.bytes};
  }
  [[nodiscard]] Instant next_retry(Duration interval) const {
    return stored_ ? asked_ + BackOff(interval, tries_) : kNever;
  }

  friend bool operator==(const SnapshotPull&, const SnapshotPull&) = default;
  template <class Archive>
  friend void serialize(Archive& ar, SnapshotPull& p, unsigned /*version*/) {
    ar& Named("wanted", p.wanted_) & Named("at", p.at_) & Named("stored", p.stored_) &
        Named("storing_from", p.storing_from_) & Named("asked", p.asked_) &
        Named("tries", p.tries_) & Named("is_worth_waiting", p.is_worth_waiting_);
  }

 private:
  static constexpr std::uint32_t kPatience = 3;
  static constexpr std::uint32_t kTriesMax = 8;
  static constexpr std::uint64_t kBytesWorthWaiting = std::uint64_t{4} << 20;

  SnapshotInfo wanted_{};
  NodeId at_{};
  std::optional<std::uint64_t> stored_{};  // none: the disk is busy with it
  std::optional<std::uint64_t> storing_from_{};
  Instant asked_{};
  std::uint32_t tries_ = 0;  // to get the next part
  bool is_worth_waiting_ = false;
};

}  // namespace paxos
