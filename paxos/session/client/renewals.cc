#include "paxos/session/client/renewals.h"

#include <algorithm>
#include <string>

namespace paxos::detail {

bool Ensures::NeedRenewal(Instant now, const ClientValidity& validity) const {
  return std::any_of(ensures_.begin(), ensures_.end(), [&](const auto& ensure) {
    return validity.valid_until() < now + ensure.second.min_remaining;
  });
}

Instant Ensures::next_deadline() const {
  Instant next = kNever;
  for (const auto& [id, ensure] : ensures_) next = std::min(next, ensure.deadline);
  return next;
}

// While each answer takes longer than may pass, one renewal would follow the other for ever. One or
// two may be an election's fault.
void Ensures::EndHopeless(Instant now, const ClientValidity& validity,
                          std::vector<EndedCall>& ended) {
  constexpr std::uint32_t kRenewalsMax = 3;
  std::vector<CallId> hopeless;
  for (auto& [id, ensure] : ensures_) {
    const bool is_valid = validity.valid_until() >= now + ensure.min_remaining;
    const bool is_unanswered = validity.acknowledged() < ensure.renewal_began;
    if (is_valid || is_unanswered) continue;
    ensure.renewal_began = now;
    if (++ensure.renewals > kRenewalsMax && ensure.deadline == kNever) hopeless.push_back(id);
  }
  const std::string why = "the servers answer too slowly to leave so much validity";
  for (CallId id : hopeless) {
    ensures_.erase(id);
    ended.push_back({id, CallError{CallFailure::kOverloaded, why}});
  }
}

void Ensures::EndDue(Instant now, const ClientValidity& validity, std::vector<EndedCall>& ended) {
  for (auto it = ensures_.begin(); it != ensures_.end();) {
    const auto& [id, ensure] = *it;
    const bool is_valid = validity.valid_until() >= now + ensure.min_remaining;
    if (!is_valid && now < ensure.deadline) {
      ++it;
      continue;
    }
    CallEnd end = CallError{CallFailure::kUnreachable, "not renewed in time"};
    if (is_valid) end = Ensured{validity.valid_until()};
    ended.push_back({id, std::move(end)});
    it = ensures_.erase(it);
  }
}

void Ensures::EndAll(const CallError& why, std::vector<EndedCall>& ended) {
  for (const auto& [id, ensure] : std::exchange(ensures_, {})) ended.push_back({id, why});
}

}  // namespace paxos::detail
