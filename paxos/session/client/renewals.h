// The two reasons for which a SessionClient renews its session: time passes (S01), or its user
// wants more validity than is left (S16). These classes say when, and the client sends.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "paxos/session/client/ended_call.h"
#include "paxos/session/client_calls.h"
#include "paxos/session/client_validity.h"

namespace paxos::detail {

// At most one keep-alive is on its way at a time.
class KeepAlives {
 public:
  // When the next may be sent; kNever while one has no answer.
  [[nodiscard]] Instant earliest() const { return call_ ? kNever : not_before_; }
  [[nodiscard]] std::optional<CallId> call() const { return call_; }
  [[nodiscard]] std::uint32_t timeouts() const { return timeouts_; }

  void OnMade(CallId call) { call_ = call; }
  void OnTimedOut() { ++timeouts_; }
  void OnAnswered() {
    call_.reset();
    timeouts_ = 0;
  }
  void OnRefused(Instant try_again) {
    call_.reset();
    not_before_ = try_again;
  }
  // No answer will come. Returns the call, if there was one.
  std::optional<CallId> Abandon() { return std::exchange(call_, std::nullopt); }

 private:
  std::optional<CallId> call_;
  std::uint32_t timeouts_ = 0;  // in a row
  Instant not_before_ = Instant::min();
};

// The calls of Ensure that wait for validity. Those that end are added to `ended`.
class Ensures {
 public:
  void Add(CallId id, const EnsureCall& ensure) { ensures_.emplace(id, ensure); }
  [[nodiscard]] bool contains(CallId id) const { return ensures_.contains(id); }
  [[nodiscard]] bool empty() const { return ensures_.empty(); }
  [[nodiscard]] bool NeedRenewal(Instant now, const ClientValidity& validity) const;
  [[nodiscard]] Instant next_deadline() const;

  void EndHopeless(Instant now, const ClientValidity& validity, std::vector<EndedCall>& ended);
  // Those that have their validity, or whose time is over.
  void EndDue(Instant now, const ClientValidity& validity, std::vector<EndedCall>& ended);
  void EndAll(const CallError& why, std::vector<EndedCall>& ended);

 private:
  std::map<CallId, EnsureCall> ensures_;
};

}  // namespace paxos::detail
