// What lockd does about its members, beyond what the core does: it logs each change, says how far
// a server that joins has come, and notes where to listen if the log moves this server. A server
// that finds no leader says how to find out whether it was removed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "lockservice/lockd/run_plan.h"
#include "net/runtime.h"
#include "net/tcp_transport.h"
#include "paxos/node.h"
#include "storage/witness.h"

namespace lockservice {

class MemberReport final : private paxos::net::TurnHandler {
 public:
  // All must outlive it. The node is started before the first turn.
  MemberReport(paxos::net::Runtime& runtime, paxos::Node& node,
               const paxos::net::TcpTransport& transport, const RunPlan& plan);
  ~MemberReport() override;
  MemberReport(const MemberReport&) = delete;
  MemberReport& operator=(const MemberReport&) = delete;

 private:
  paxos::Instant OnTurn(paxos::Instant now) override;
  void TellChanges(const paxos::Configuration& members);
  void FollowMove(const paxos::MemberInfo& self);
  paxos::Instant TellProgress(paxos::Instant now);
  paxos::Instant TellIfLeftAlone(paxos::Instant now);

  paxos::net::Runtime& runtime_;
  paxos::Node& node_;
  const paxos::net::TcpTransport& transport_;
  const RunPlan& plan_;
  std::optional<paxos::Configuration> told_;
  paxos::storage::Witness witness_;
  ClusterNode noted_;  // the addresses in the directory's note; none without a note
  bool has_voted_;
  std::string progress_;  // the last such line
  paxos::Instant next_progress_{};
  std::optional<paxos::Instant> next_hint_;  // while there is no leader
};

}  // namespace lockservice
