#include "paxos/session/living_sessions.h"

namespace paxos::detail {

void LivingSessions::Follow(const SessionTable& table) {
  may_revoke_ = table.inner_.MayRevoke();
  until_.clear();
  last_tick_ = {};
  if (!table.changed_) {
    living_.clear();
    for (const auto& [id, session] : table.sessions_)
      living_.emplace_hint(living_.end(), id,
                           Living{session.ttl, session.indexed_at, session.nonce});
    table.changed_.emplace();
  }
  for (const SessionId id : *table.changed_) {
    if (const auto* session = table.Find(id))
      living_[id] = {session->ttl, session->indexed_at, session->nonce};
    else
      living_.erase(id);
  }
  table.changed_->clear();
}

std::vector<SessionId> LivingSessions::Foresee(LogTime log_time, std::string_view command) {
  std::vector<SessionId> renewed;
  if (may_revoke_ || living_.empty() || command.starts_with(kCallOfUser)) return renewed;
  if (BeginsAs<SessionCall, SessionCommand>(command)) return renewed;
  const Result<SessionCommand> decoded = Decode<SessionCommand>(command);
  if (!decoded) return renewed;
  if (std::holds_alternative<Tick>(*decoded)) last_tick_ = log_time;
  if (const auto* close = std::get_if<CloseSession>(&*decoded))
    until_[close->session] = LogTime::min();
  const auto* renew = std::get_if<RenewSessions>(&*decoded);
  if (renew == nullptr) return renewed;
  for (const SessionId id : renew->sessions) {
    const auto session = living_.find(id);
    if (session == living_.end()) continue;
    LogTime& until = until_.emplace(id, session->second.until).first->second;
    if (until < last_tick_) continue;
    until = log_time + session->second.ttl;
    renewed.push_back(id);
  }
  return renewed;
}

std::optional<Nonce> LivingSessions::nonce(SessionId session) const {
  const auto found = living_.find(session);
  return found == living_.end() ? std::nullopt : std::optional(found->second.nonce);
}

}  // namespace paxos::detail
