// The gateway of a server: a client of its own cluster, on the server's loop.
//
//   door --Call--> Access --> Lane --native protocol--> the leader, be it this server or another
//        --Peek--> Access --> this server's state
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "lockservice/access/access.h"
#include "lockservice/doors/gateway.h"
#include "lockservice/doors/gateway/applied_waits.h"
#include "lockservice/doors/gateway/lanes.h"
#include "lockservice/doors/gateway/permitted_waits.h"
#include "lockservice/doors/gateway/taking.h"
#include "lockservice/doors/kit/work_queue.h"
#include "lockservice/doors/overview.h"
#include "lockservice/server/server.h"
#include "paxos/session/ascending_map.h"

namespace lockservice::doors {

struct GatewayLimits {
  std::size_t bytes_max = std::size_t{32} << 20;  // of the pending requests of each kind
  std::size_t waits_per_lane_max = 1000;          // below what a session may have
  std::size_t tasks_per_turn_max = 4096;  // of each kind of Work, also if the clock stands still
};

class ClusterGateway final : public Gateway, private paxos::net::TurnHandler {
 public:
  // `cluster` names the client ports of some servers, and the log of `server`, which must have been
  // started, has the rest. The others must outlive the gateway.
  ClusterGateway(Platform& platform, const Server& server, Access& access, ClientOptions cluster,
                 GatewayLimits limits = {});
  ~ClusterGateway() override;

  paxos::Result<Caller> Admit(const Credentials& credentials) override;
  paxos::Status Permit(const Caller& caller, Right right, std::string_view prefix) override;
  Rights RightsOf(const Caller& caller) override { return access_.RightsOf(caller); }
  Pending Call(const Caller& caller, Operation operation, std::optional<paxos::Duration> wait_max,
               OnReply on_reply) override;
  [[nodiscard]] paxos::Instant judged_at() const override { return judged_at_; }
  [[nodiscard]] paxos::Duration clock_excess() const override { return clock_excess_; }
  Pending Read(const Caller& caller, Query query, OnRead on_read) override;
  paxos::Result<StaleResult> Peek(const Caller& caller, const Query& query) override;
  paxos::Result<KeyPage> PeekKeys(const Caller& caller, const ReadKeys& read) override;
  [[nodiscard]] Origin RecallOrigin(paxos::SessionId session) const override {
    return server_.locks().RecallOrigin(session);
  }
  [[nodiscard]] std::vector<LeaseId> PeekLeases(const Caller& caller) const override {
    return server_.locks().LeasesOf(caller.tenant());
  }
  [[nodiscard]] std::vector<NamedHolder> PeekHolders(
      const Caller& caller, const std::string& lock,
      const std::string& note_prefix) const override {
    return server_.locks().HoldersOf(caller.tenant(), lock, note_prefix);
  }
  [[nodiscard]] KeyFeed feed() const override;
  Pending WhenApplied(paxos::CommandIndex index, OnApplied on_applied) override;
  Pending WhenStopping(const OnApplied& on_stop) override;
  Pending Yield(const Caller& caller, Work work, std::function<void()> then) override;
  void CountBusy(Door door) override { ++CountsOf(door).busy; }
  void CountGrant(Door door, paxos::Duration waited) override;
  [[nodiscard]] paxos::Status CheckReady() const override;
  [[nodiscard]] bool is_cut_off() const override { return is_cut_off_; }

  // `function` is called each time that the server gets cut off, before pending requests fail.
  void WhenCutOff(std::function<void()> function) { when_cut_off_ = std::move(function); }

  // For a planned stop. Waits for locks are withdrawn: each gets its grant, or kUnavailable.
  void BeginStop();
  // No request is under way, except those that wait for a change.
  [[nodiscard]] bool IsIdle() const;
  // Tells the clients of all pending calls that the outcome is unknown.
  void GiveUpCalls();

  [[nodiscard]] const DoorCounts& counts(Door door) const {
    return counts_.at(static_cast<std::size_t>(door));
  }
  [[nodiscard]] std::uint64_t leader_changes() const { return leader_changes_; }

 private:
  // How long a call or a read may be without an answer, unless it waits for a lock.
  static constexpr std::chrono::seconds kPatience{10};

  // Each kind has its own bound, so that waits, watches and reads cannot crowd out renewals, nor
  // watches the reads that come before some renewals.
  enum class Kind : std::uint8_t {
    kCall,
    kWait,
    kRead,
    kWatch
  };  // a write of keys or values is a read
  struct Asked {
    Kind kind = Kind::kCall;
    Tenant tenant{};
    OnReply on_reply{};  // at most one of the two; none once it is forgotten
    OnRead on_read{};
    std::optional<Taking> taking{};
    std::unique_ptr<LeaseCall> keeping{};  // a KeepHeld, while the deadline is read
    Budget::Share bytes{};
    Budget::Share wait{};
    std::uint64_t connection = 0;  // of a read
    paxos::Instant came{};
    paxos::Instant sent{};
    Lane* lane = nullptr;  // null: it is refused
    CallId call{};
    std::unique_ptr<Caller> restricted{};  // the caller, if it may not read every name
    std::unique_ptr<AuditedCall> audited{};
  };

  void Forget(std::uint64_t id) override;
  paxos::Instant OnTurn(paxos::Instant now) override;
  void OnResume(paxos::Instant now) override;
  void FollowQuorum();
  void FollowRules();
  void FollowApplied();
  void SpreadChanges();

  // Begins a request, which gets `last_id_`.
  Asked& Begin(const Caller& caller);
  Pending Refuse(paxos::Result<OperationReply> why);
  paxos::Status TakeRoom(const Caller& caller, Asked& asked, std::size_t bytes);
  Budget& BudgetOf(Kind kind);
  void Send(std::uint64_t id, Asked& asked, Operation&& operation,
            std::optional<paxos::Duration> wait_max);
  Lane* LaneForACall(Asked& asked);

  void OnResult(std::uint64_t id, const CallResult& result);
  void FinishRead(std::uint64_t id, ReadResult read);
  void CountIfFull(const Asked& asked, const CallResult& result);
  void OnDeadline(std::uint64_t id, Asked& asked, const CallResult& result);
  void OnTake(std::uint64_t id, Asked& asked, paxos::Result<OperationReply>&& reply);
  void CloseUnheard(const Tenant& tenant, LeaseId lease);
  [[nodiscard]] Denied BusyAt(const std::string& name) const;
  void Finish(std::uint64_t id, paxos::Result<OperationReply>&& reply);
  void GiveUp(std::uint64_t id, const paxos::Status& why);
  paxos::Status Count(Door door, paxos::Status status);
  DoorCounts& CountsOf(Door door) { return counts_.at(static_cast<std::size_t>(door)); }

  Platform& platform_;
  const Server& server_;
  Access& access_;
  const GatewayLimits limits_;
  Lanes lanes_;
  paxos::detail::AscendingMap<std::uint64_t, Asked> asked_;
  std::vector<std::pair<std::uint64_t, paxos::Result<OperationReply>>> refusals_;  // of this turn
  PermittedWaits permitted_waits_{access_};
  AppliedWaits awaiting_;
  std::map<std::uint64_t, OnApplied> at_stop_;
  WorkQueue short_work_{platform_, {std::chrono::milliseconds{3}, limits_.tasks_per_turn_max}};
  WorkQueue long_work_{
      platform_,
      {std::chrono::milliseconds{2}, limits_.tasks_per_turn_max, std::chrono::milliseconds{50}}};
  std::uint64_t last_id_ = 0;
  Revision spread_{};            // the newest change of a key that followers were told of
  std::uint64_t spreading_ = 0;  // the read that tells them
  paxos::Instant judged_at_{};
  paxos::Duration clock_excess_{};
  bool is_calling_back_ = false;
  bool wants_turn_ = false;  // a lane was given something, perhaps after its turn
  std::optional<paxos::NodeId> leader_{};
  bool is_cut_off_ = false;
  bool is_stopping_ = false;
  paxos::CommandIndex heard_{};  // the latest that a request may have to catch up with
  std::function<void()> when_cut_off_{};
  std::uint64_t leader_changes_ = 0;
  std::array<DoorCounts, static_cast<std::size_t>(Door::kZooKeeper) + 1> counts_{};
};

}  // namespace lockservice::doors
