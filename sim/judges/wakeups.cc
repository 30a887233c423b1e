#include "sim/judges/wakeups.h"

#include "paxos/check.h"
#include "sim/judges/violation.h"

namespace paxos::sim::detail {

void Wakeups::OnEvent(const EventView& event) {
  const auto* number = event.As<Number>();
  if (event.kind != EventKind::kWake || number == nullptr) return;
  const NodeId node = event.node;
  const std::uint64_t client = number->value;
  Window& window = windows_[{node, client}];
  if (event.at - window.begin >= kWindow) window = Window{.begin = event.at};
  ++window.wakeups;
  PAXOS_CHECK("INV-23", window.wakeups <= kMaxPerWindow, Verbatim{"a timer spins"}, node, client);
}

}  // namespace paxos::sim::detail
