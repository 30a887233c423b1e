// What a server knows about itself and its cluster, for health checks, metrics and the console. The
// door asks Gateway::Permit before it shows any of it.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lockservice/protocol.h"
#include "paxos/node_status.h"
#include "service/monitor/metrics.h"

namespace lockservice::doors {

struct Member {
  paxos::NodeId node{};
  std::string name{};
  std::string client_address{};
  // What it said last. None: it does not answer, and `trouble` says why.
  std::optional<StatusResult> status{};
  std::string trouble{};
  paxos::MemberRole role = paxos::MemberRole::kVoter;
  std::uint32_t priority = 0;
  // With `trouble`: for how long this server has known of it.
  std::optional<paxos::Duration> down_for{};
  std::string peer_address{};
};

// Upper bounds of the buckets of waits; the last bucket has none.
inline constexpr std::array kWaitBucketSeconds{0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10.0, 60.0};

// What went through the gateway for one door, since this server started.
struct DoorCounts {
  std::uint64_t calls = 0;
  std::uint64_t reads = 0;
  std::uint64_t grants = 0;
  std::uint64_t busy = 0;       // takes that were denied, or waited in vain
  std::uint64_t forbidden = 0;  // wrong tokens, and requests that were not permitted
  std::uint64_t failures = 0;   // kUnavailable, kOverloaded and kTimeout
  // From each take to its grant. A wait counts in one bucket only.
  std::array<std::uint64_t, kWaitBucketSeconds.size() + 1> waits{};
  double wait_seconds = 0;
};

// What only the metrics show. Counts are since this server started.
struct Measures {
  paxos::service::detail::NodeMeasures node{};
  std::uint64_t expiries = 0;  // of holds, as are the breaks
  std::uint64_t breaks = 0;
  paxos::Duration oldest_wait{};
  std::uint64_t table_refusals = 0;
};

struct ServerFacts {
  paxos::ClusterId cluster{};
  std::string version{};
  StatusResult status{};
  Totals totals{};
  Token first_token{};
  std::uint64_t leases = 0;
  std::uint64_t values = 0;
  std::uint64_t value_bytes = 0;
  // Since this server last had its state confirmed by a quorum, which it tries once a second (S23).
  std::optional<paxos::Duration> age{};
  // Of this server. None: its log does not list it yet, or not any more.
  std::optional<paxos::MemberRole> member_role = paxos::MemberRole::kVoter;
  std::uint64_t leader_changes = 0;  // that this server has seen since it started
  // Until this server's certificate expires. None: it has none.
  std::optional<std::chrono::seconds> certificate_left{};
  // False while the access file is wrong, and older rules are in use. None: there is no such file.
  std::optional<bool> has_current_rules{};
  paxos::ReadLeaseStatus read_lease{};
  paxos::DamageStatus damage{};
  paxos::StateComparison comparison{};

  [[nodiscard]] paxos::ServerVerdict verdict() const {
    return status.verdict.value_or(paxos::ServerVerdict{});
  }
};

// The part of the facts that is cheap enough for every answer.
struct ServerIdentity {
  paxos::ClusterId cluster{};
  paxos::NodeId node{};
  std::uint64_t round = 0;  // of the ballot that it has promised
};

class Overview {
 public:
  virtual ~Overview() = default;
  [[nodiscard]] virtual ServerFacts facts() const = 0;
  [[nodiscard]] virtual ServerIdentity identity() const = 0;
  [[nodiscard]] virtual const DoorCounts& counts(Door door) const = 0;
  // What this server's log says of the members. Only a leader knows their health.
  [[nodiscard]] virtual paxos::MembersStatus membership() const = 0;
  // When a native session ends unless it is renewed. None: there is no such session.
  [[nodiscard]] virtual std::optional<paxos::LogTime> DeadlineOf(
      paxos::SessionId /*session*/) const {
    return std::nullopt;
  }
  // All servers, this one included. The others are asked once a second while somebody calls this,
  // so the first call finds neither their status nor trouble.
  virtual std::vector<Member> Members() = 0;
};

}  // namespace lockservice::doors
