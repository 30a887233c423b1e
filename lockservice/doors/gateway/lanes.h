// The lanes of a gateway, and the servers that they connect to.
//
// Calls that never wait share one lane. Waits have lanes of their own, since each call of a session
// names all of its waits, and so have reads and edits, whose answers can be large.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "lockservice/doors/gateway/lane.h"
#include "lockservice/server/server.h"

namespace lockservice::doors {

class Lanes {
 public:
  static constexpr std::size_t kForWaits = 5;

  // `platform` and `server` must outlive the lanes.
  Lanes(Platform& platform, const Server& server, ClientOptions cluster,
        const Lane::OnResult& on_result);

  Lane& ForCalls() { return lanes_.at(0); }
  Lane& ForLargeAnswers() { return lanes_.at(1); }
  Lane& ForRead(const Query& query);
  // Null if each lane for waits has `waits_max` of them.
  Lane* ForAWait(std::size_t waits_max);

  // Gives the lanes the members' addresses, if the members have changed.
  void FollowMembers();

 private:
  const Server& server_;
  std::deque<Lane> lanes_;  // for calls, for reads and edits, and then those for waits
  // [M2] A read replica's reads have a lane of their own, since edits take theirs to the leader.
  std::optional<Lane> home_lane_;
  bool is_read_replica_ = false;
  std::optional<std::uint64_t> members_version_{};  // that the lanes know
};

}  // namespace lockservice::doors
