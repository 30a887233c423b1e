// The overview of a server, from its own state, its gateway, and what the other servers answer.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "lockservice/doors/gateway/cluster_gateway.h"

namespace lockservice::doors {

struct OverviewOptions {
  paxos::ClusterId cluster{};
  std::string version{};
  // Until this server's certificate expires; unset if it has none.
  std::function<std::chrono::seconds()> certificate_left{};
  // As in ServerFacts; unset if there is no access file.
  std::function<bool()> has_current_rules{};
};

class ClusterOverview final : public Overview {
 public:
  // All but the options must outlive it. `server` must have been started.
  ClusterOverview(Platform& platform, const Server& server, const ClusterGateway& gateway,
                  OverviewOptions options);

  [[nodiscard]] ServerFacts facts() const override;
  [[nodiscard]] ServerIdentity identity() const override;
  [[nodiscard]] const DoorCounts& counts(Door door) const override { return gateway_.counts(door); }
  [[nodiscard]] paxos::MembersStatus membership() const override;
  [[nodiscard]] std::optional<paxos::LogTime> DeadlineOf(paxos::SessionId session) const override {
    return server_.sessions().deadline(session);
  }
  std::vector<Member> Members() override;

 private:
  // Asks one other server.
  struct Asker final : ClientEvents {
    Asker(Platform& platform, const paxos::MemberInfo& whom);
    void OnCompletion(const Completion& completion) override;
    // Asks again if it is time to. False: it has not.
    bool Refresh(paxos::Instant now);

    paxos::NodeId node;
    std::string address;
    std::unique_ptr<ClusterLink> link;
    std::optional<StatusResult> status{};
    std::string trouble{};
    bool is_asking = false;
    std::optional<paxos::Instant> asked_at{};
    std::optional<paxos::Instant> silent_since{};    // it has answered no question from then on
    std::optional<paxos::Instant> unlinked_since{};  // the peers' link to it is down
  };

  void FollowMembers();
  void WatchLinks();

  Platform& platform_;
  const Server& server_;
  const ClusterGateway& gateway_;
  const OverviewOptions options_;
  std::map<paxos::NodeId, Asker> askers_;
  std::uint64_t members_version_ = 0;    // that they are for
  const std::unique_ptr<Alarm> follow_;  // a link cannot be made at the end of a turn
  const std::unique_ptr<Alarm> watch_;
};

}  // namespace lockservice::doors
