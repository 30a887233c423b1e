// [N3] The numbers that a cluster gives out for others to keep, its leaders' fences and the
// positions of its events, lie above those of each earlier cluster of its name. Nothing may be left
// of those clusters, and the founders' clocks differ. So the first leader reads its clock, and puts
// the first number into the log's terms. The numbers rise more slowly than a clock in microseconds.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "paxos/base/named.h"
#include "paxos/session/events.h"
#include "paxos/time.h"
#include "paxos/types.h"

namespace paxos::detail {

// `earlier` is the highest number that is known of an earlier cluster. A clock that is behind it is
// put forward in steps of about nine years. So two restores of one backup still rise with the time
// between them. The result is exact in JSON.
constexpr std::uint64_t FirstNumberAt(TimeOfDay now, std::uint64_t earlier) {
  constexpr std::uint64_t kStep = std::uint64_t{1} << 48;
  constexpr std::uint64_t kMax = (std::uint64_t{1} << 53) - kStep;
  auto first =
      static_cast<std::uint64_t>(std::max<std::int64_t>(now.time_since_epoch().count(), 1));
  if (first <= earlier) first += ((earlier - first) / kStep + 1) * kStep;
  return std::max(std::min(first, kMax), earlier);
}

struct Numbering {
  InstanceId instance{};    // a restored state has that of its backup at first
  std::uint64_t first = 0;  // fences go on from here
  // Clients see the events of this command at `first`. None: the cluster had given out positions
  // before it got its terms, and keeps to the commands' own indexes.
  std::optional<CommandIndex> last_inherited{};

  [[nodiscard]] EventPosition Shown(EventPosition own) const {
    if (!last_inherited) return own;
    own = std::max(own, EndOf(*last_inherited));
    return {CommandIndex{first + (own.index.value() - last_inherited->value())}, own.number};
  }
  // None: the position is of an earlier cluster. Index 0 is the beginning in each.
  [[nodiscard]] std::optional<EventPosition> Own(EventPosition shown) const {
    if (!last_inherited || shown.index == CommandIndex{}) return shown;
    if (shown.index.value() < first) return std::nullopt;
    const std::uint64_t later =
        std::min(shown.index.value() - first, UINT64_MAX - last_inherited->value());
    return EventPosition{*last_inherited + later, shown.number};
  }
  // An event of the backup has no position here.
  [[nodiscard]] bool IsInherited(EventPosition own) const {
    return last_inherited && own.index <= *last_inherited;
  }

  friend bool operator==(const Numbering&, const Numbering&) = default;
  friend PAXOS_SERIALIZE(Numbering, instance, first, last_inherited);
};

}  // namespace paxos::detail
