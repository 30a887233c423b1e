// The overview of a server, from its own state, its gateway, and what the other servers answer.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "lockservice/doors/gateway/cluster_gateway.h"

namespace lockservice::doors {

struct OverviewOptions {
  paxos::ClusterId cluster{};
  std::string version{};
  std::vector<Member> members{};  // without status
  // Until this server's certificate expires; unset if it has none.
  std::function<std::chrono::seconds()> certificate_left{};
  ClientIdentity identity{};  // with which the other servers are asked
  // As in ServerFacts; unset if there is no access file.
  std::function<bool()> has_current_rules{};
};

class ClusterOverview final : public Overview {
 public:
  // All but the options must outlive it.
  ClusterOverview(paxos::net::Runtime& runtime, const Server& server, const ClusterGateway& gateway,
                  OverviewOptions options);

  [[nodiscard]] ServerFacts facts() const override;
  [[nodiscard]] const DoorCounts& counts(Door door) const override { return gateway_.counts(door); }
  std::vector<Member> Members() override;

 private:
  // Asks one other server.
  struct Asker final : ClientEvents {
    Asker(paxos::net::Runtime& runtime, Member whom, const ClientIdentity& identity);
    void OnCompletion(const Completion& completion) override;

    Member member;
    ClientLoop loop;
    bool is_asking = false;
    std::optional<paxos::Instant> asked_at{};
  };

  paxos::net::Runtime& runtime_;
  const Server& server_;
  const ClusterGateway& gateway_;
  const OverviewOptions options_;
  std::deque<Asker> askers_;  // in the order of the members
};

}  // namespace lockservice::doors
