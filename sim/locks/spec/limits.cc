#include "sim/locks/spec/limits.h"

namespace paxos::sim {

SessionLimits LimitsOf(const SessionTableOptions& options) {
  return SessionLimits{options.drift,
                       options.ttl_min,
                       options.ttl_max,
                       options.sessions_max,
                       options.calls_per_session_max,
                       options.ends_per_tick_max,
                       options.weight_per_tick_max,
                       options.reply_bytes_per_session_max,
                       options.reply_bytes_max};
}

}  // namespace paxos::sim
