// The origins of sessions and leases. An origin never changes. It is kept until its session has
// ended and no hold shows that session any more: a durable hold that was left behind, or one that
// lingers, can still be traced.
//
// For the history, the set then remembers the origin a while longer. That memory is this server's
// own: no snapshot has it, so no command and no query may depend on it.
#pragma once

#include <cstddef>
#include <deque>
#include <map>

#include "lockservice/objects/origin.h"
#include "paxos/base/session_id.h"

namespace lockservice::detail {

class OriginSet {
 public:
  explicit OriginSet(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // Does nothing if the session has an origin, or if there is no room: no lock is refused for that.
  void Add(paxos::SessionId session, Origin&& origin);
  void OnSessionEnd(paxos::SessionId session);

  // Count the holds that have no session. A change of a hold's state counts it out and in again, so
  // the origin goes only in ForgetIfUnused.
  void CountIn(paxos::SessionId session) { ++holds_left_[session]; }
  void CountOut(paxos::SessionId session);
  void ForgetIfUnused(paxos::SessionId session);

  // An empty origin if none is kept.
  [[nodiscard]] const Origin& Of(paxos::SessionId session) const;
  // As Of, but it also knows the origins that were given up last.
  [[nodiscard]] const Origin& Recall(paxos::SessionId session) const;
  [[nodiscard]] bool empty() const { return kept_.empty(); }

  // Load follows that of the holds, and returns what is wrong, or null.
  void Save(paxos::BinaryWriter& writer) const;
  const char* Load(paxos::BinaryReader& reader);

 private:
  struct Kept {
    Origin origin{};
    bool has_ended = false;
  };

  std::size_t bytes_max_;
  std::map<paxos::SessionId, Kept> kept_;
  // ---- derived
  std::map<paxos::SessionId, std::size_t> holds_left_;
  std::size_t bytes_ = 0;
  // ---- this server's own
  std::map<paxos::SessionId, Kept> former_;
  std::deque<paxos::SessionId> former_order_;  // the oldest first
};

}  // namespace lockservice::detail
