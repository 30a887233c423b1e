// Keeps the lead of a Host's group where clients can reach it, and where an operator has put it.
// Liveness only.
//
// The core knows whether a voter keeps up, but not whether clients reach it: a host that comes back
// at another address still dials its peers. So a successor is first asked for its verdict at the
// address that clients would be sent to.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>

#include "paxos/session/server.h"
#include "service/client/caller.h"
#include "service/group/launch_options.h"

namespace paxos::service::detail {

// So long after an operator's handover, a host does not move that lead to spread the leaders.
inline constexpr Duration kChosenLeadTime = std::chrono::hours{1};

// Asks one member for its status, as a client would.
class MemberProbe {
 public:
  MemberProbe(net::Runtime& runtime, ClientOptions options);
  // Drops the last question. `then` gets an error unless that very member has answered.
  void Ask(const MemberInfo& member, Callback<NodeStatus> then);
  void Drop();
  [[nodiscard]] bool is_busy() const { return caller_ != nullptr; }

 private:
  net::Runtime& runtime_;
  ClientOptions options_;
  std::unique_ptr<Caller> caller_;
  net::Timer answer_{runtime_};
};

class LeadPlacement {
 public:
  // `options.hosted` is set, and `sessions` is started. It runs on the server's loop.
  LeadPlacement(net::Runtime& runtime, SessionServer& sessions, const LaunchOptions& options);

  // For the spreading of leaders: one attempt, whose outcome nobody is told.
  void Offer(NodeId to);
  // An operator's request. It is done only at the new leader, which thus learns that it was chosen.
  ChangeAnswer HandOver(NodeId to);
  // This server leads because an operator has asked for that.
  [[nodiscard]] bool IsChosen() const;

  // At the start, and when the members change. If clients are sent elsewhere than to this host, and
  // do not arrive, this server warns and passes on any lead that it wins.
  void OnMembers() {
    next_check_.SetAfter(Duration{}, [this] { CheckOwnAddress(); });
  }
  void AddWarning(NodeStatus& status) const;

 private:
  struct Probed {
    NodeId node{};
    Instant until{};
    std::string obstacle{};  // empty: it can serve
  };

  [[nodiscard]] const Replica& replica() const { return sessions_.node().replica(); }
  void Probe(const MemberInfo& successor, std::function<void()> if_able);
  void PassOn(NodeId to, const char* why);
  bool YieldsPriorityTo(NodeId successor);
  void CheckOwnAddress();
  void ShunLead();

  SessionServer& sessions_;
  const std::string host_address_;
  const Log log_;
  MemberProbe of_successor_;
  Probed probed_;
  std::set<NodeId> warned_of_;
  Ballot chosen_ballot_{};
  Instant chosen_until_{};
  MemberProbe of_self_;
  std::string listed_address_;
  std::string wrong_address_;  // at which clients look for this server in vain
  net::Timer next_check_;
  net::Timer next_shun_;
};

}  // namespace paxos::service::detail
