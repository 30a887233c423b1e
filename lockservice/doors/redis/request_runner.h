// Carries out the LockRequests of one connection, one at a time. Clients poll, and each call costs
// an entry of the log, so it calls only if the call is likely to succeed:
//
//   guess --would succeed--> call --succeeded--> yes
//     |                        |
//     would fail               failed (a try: no)
//     v                        v
//   linearizable read --would succeed--> call --> yes or no
//     |
//     would fail --> no
//
// The guess comes from the connection's own grants, or from this server's state. It may be wrong:
// every yes is the answer of a call, and every no that of a call or of a linearizable read.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lockservice/doors/gateway.h"
#include "lockservice/doors/redis/del_rule.h"
#include "lockservice/doors/redis/lock_request.h"
#include "lockservice/doors/redis/outcome.h"
#include "lockservice/doors/redis/own_grants.h"

namespace lockservice::doors::redis {

class RequestRunner {
 public:
  struct Options {
    DelRule del_rule = DelRule::kUser;
    std::function<void(const std::string&)> warn{};  // as in DoorContext
    // Never called from inside Start. It may call Start.
    std::function<void(const LockRequest&, const LockOutcome&)> on_outcome{};
  };

  RequestRunner(Gateway& gateway, Options options)
      : gateway_(gateway), options_(std::move(options)) {}

  // `caller` must stay as it is until the outcome. After an error there is no outcome.
  paxos::Status Start(const Caller& caller, LockRequest request);
  [[nodiscard]] bool is_busy() const { return caller_ != nullptr; }

 private:
  bool PlanFromOwnGrant();
  paxos::Status Peek();
  [[nodiscard]] paxos::Status Permit();
  void Read();
  void OnRead(std::size_t place, paxos::Result<ReadResult> result);

  void Plan();
  void PlanTry();
  void PlanContests();
  void PlanForHeld();
  void PlanOnLease(std::vector<std::string> names, LeaseId lease);
  [[nodiscard]] bool IsHeld(std::size_t place) const;
  [[nodiscard]] bool GetsNewValue(const LeaseView& view) const;
  [[nodiscard]] bool IsOwnGrant(std::size_t place) const;
  [[nodiscard]] bool IsDisputed(std::size_t place) const;
  [[nodiscard]] bool MayActWithoutValue(std::size_t place) const;
  [[nodiscard]] std::optional<std::string> WhyRefused() const;
  [[nodiscard]] bool takes() const {
    return request_.verb == Verb::kTry || request_.verb == Verb::kTryEach;
  }
  [[nodiscard]] bool removes_ttl() const {
    return request_.verb == Verb::kKeep && request_.ttl == kEndless;
  }
  [[nodiscard]] bool frees() const {
    return request_.verb == Verb::kFree || request_.verb == Verb::kFreeAll;
  }

  void CallNext();
  void OnReply(paxos::Result<OperationReply> reply);
  void OnReplyForOneKey(const paxos::Result<OperationReply>& reply);
  void GiveBack(paxos::Status failure);
  void FinishAfterCalls(paxos::Status failure);
  void Note(const Leased& leased);
  void Finish(paxos::Status failure = {});

  Gateway& gateway_;
  Options options_;
  OwnGrants grants_;
  LeaseId freed_last_{};  // this server's state may show it for a little longer

  const Caller* caller_ = nullptr;  // null: there is no request
  LockRequest request_;
  LockOutcome outcome_;
  bool has_tried_ = false;  // so the gateway counts a denial
  bool has_read_ = false;
  std::vector<LeaseAction> calls_;        // that are still to be made
  LeaseId called_on_{};                   // the lease that the latest call names
  std::vector<LeaseId> taken_;            // by kTryEach so far
  paxos::Instant first_taken_at_{};       // of these
  std::optional<paxos::Status> verdict_;  // of a request whose remaining calls only tidy up
  std::size_t reads_left_ = 0;
  std::vector<Pending> pending_;
};

}  // namespace lockservice::doors::redis
