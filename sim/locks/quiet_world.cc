#include "sim/locks/quiet_world.h"

#include "paxos/check.h"

namespace paxos::sim {

using lockservice::SessionState;

void SafeSessions::OnCommand(CommandIndex /*index*/, const GlobalLog::Numbered& /*command*/,
                             const SessionSpec::Outcome& outcome) {
  const auto* opened = outcome.reply ? std::get_if<SessionOpened>(&*outcome.reply) : nullptr;
  if (opened != nullptr) ttls_[opened->session] = opened->ttl;
}

void SafeSessions::OnState(ClientId client, const lockservice::StateChange& change) {
  const bool was_kept = change.from != SessionState::kSafe || change.to == SessionState::kClosed;
  if (was_kept || is_revoked_(change.session) || !world_->IsSteady()) return;
  const auto ttl = ttls_.at(change.session);
  PAXOS_CHECK("S15", ttl < ttl_min_, client.value(), change, ttl, ttl_min_);
}

}  // namespace paxos::sim
