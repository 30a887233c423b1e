#include "paxos/catch_up/slots_ahead.h"

#include <algorithm>

#include "paxos/catch_up/window_bounds.h"

namespace paxos::detail {
namespace {

// How many times window_bytes_max may be held. Accepts leave room for what is fetched.
constexpr std::uint64_t kWindowsHeldMax = 4;
constexpr std::uint64_t kWindowsOfAcceptsMax = 2;

}  // namespace

std::optional<Instant> SlotsAhead::AwaitedSince(Slot first) const {
  const Pipeline::Request* request = pipeline_.Find(first.value());
  return request == nullptr ? std::nullopt : std::optional(request->asked);
}

FetchChosen SlotsAhead::AskFirst(const ReplicaView& view, const FetchChosen& wanted) {
  pipeline_.DropBefore(wanted.first.value());
  if (IsDeep()) return Ask(Plan(view, wanted.first, wanted.last));
  const std::optional<Slot> held = early_.FirstHeldAfter(wanted.first);
  return {wanted.first, held ? std::min(wanted.last, held->prev()) : wanted.last};
}

std::optional<FetchChosen> SlotsAhead::AskAhead(const ReplicaView& view, Slot target) {
  if (!IsDeep() || early_.bytes() > (kWindowsHeldMax - 1) * view.options.window_bytes_max)
    return std::nullopt;
  Slot first = early_.FirstMissingFrom(view.prefix().next());
  pipeline_.DropBefore(first.value());
  while (const Pipeline::Request* request = pipeline_.Find(first.value()))
    first = early_.FirstMissingFrom(Slot{request->end});
  // The last request may exceed the window. One entry under way earns a window of just under two,
  // which would never grow if the second had to fit.
  if (first > target || pipeline_.Room(BoundsOfFetches(view.options)) == 0) return std::nullopt;
  return Ask(Plan(view, first, target));
}

// At most half the window, so that a narrow link has one answer under way while the next is asked
// for. An eighth is left free, since an answer that is cut short costs a further round trip.
Pipeline::Request SlotsAhead::Plan(const ReplicaView& view, Slot first, Slot target) const {
  const std::uint64_t window = pipeline_.link().bytes(BoundsOfFetches(view.options));
  const std::uint64_t bytes = std::min<std::uint64_t>(view.options.fetch_bytes_max, window / 2);
  const std::uint64_t slot_bytes = recent_bytes_ / recent_slots_;
  const bool is_probe = !is_probed_ || pipeline_.link().wants_probe();
  const std::uint64_t slots = is_probe ? 1 : (bytes - bytes / 8) / slot_bytes;
  Slot end = std::min(first + std::max<std::uint64_t>(slots, 1), target.next());
  end = std::min(end, early_.FirstHeldAfter(first).value_or(end));
  end = std::min(end, Slot{pipeline_.NextAfter(first.value()).value_or(end.value())});
  return {.first = first.value(),
          .end = end.value(),
          .bytes = (end - first) * slot_bytes,
          .asked = view.now};
}

FetchChosen SlotsAhead::Ask(const Pipeline::Request& request) {
  is_probed_ = true;
  pipeline_.Add(request);
  return {Slot{request.first}, Slot{request.end}.prev()};
}

void SlotsAhead::Restart() {
  pipeline_.Clear();
  recent_slots_ = recent_bytes_ = 0;
  is_probed_ = false;
}

void SlotsAhead::ForgetPeer() {
  Restart();
  peer_ = {};
  pipeline_ = {};
}

// The answers of a deep fetch may come all at once. They are kept even if they follow the prefix,
// so that the disk and the state machine get them no faster than they can take them.
bool SlotsAhead::OnRange(const ReplicaView& view, NodeId from, std::span<const ChosenEntry> entries,
                         Slot target) {
  const Slot first = entries.front().slot;
  std::uint64_t bytes = 0;
  for (const ChosenEntry& each : entries) bytes += EncodedSizeBound(*each.entry);
  const bool is_deep_answer = from == peer_ && pipeline_.OnAnswer(BoundsOfFetches(view.options),
                                                                  view.now, first.value(), bytes);
  const bool follows_prefix = first <= view.prefix().next();
  const Slot after = entries.back().slot.next();
  const bool goes_deep =
      !IsDeep() && follows_prefix && after <= target && early_.FirstMissingFrom(after) == after;
  if (goes_deep && from != peer_) {
    ForgetPeer();
    peer_ = from;
  }
  if (is_deep_answer || goes_deep) {
    recent_slots_ = recent_slots_ / 2 + entries.size();
    recent_bytes_ = recent_bytes_ / 2 + bytes;
  }
  if (follows_prefix && !is_deep_answer) return false;
  if (early_.bytes() + bytes > kWindowsHeldMax * view.options.window_bytes_max) {
    if (!follows_prefix) Restart();  // or these slots would be asked for again at once
    return false;
  }
  for (const ChosenEntry& each : entries)
    if (each.slot > view.prefix()) early_.AddChosen(each);
  return true;
}

void SlotsAhead::OnAccept(const ReplicaView& view, const Accept& accept) {
  const bool has_room = early_.bytes() < kWindowsOfAcceptsMax * view.options.window_bytes_max;
  if (has_room && accept.slot > view.prefix()) early_.AddProposed(accept);
}

}  // namespace paxos::detail
