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
// every yes is the answer of a call, and every no that of a call or of a linearizable read. What
// takes more than such calls, as a disputed lock does, is left to a transaction.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lockservice/doors/door.h"
#include "lockservice/doors/redis/locks/planner.h"

namespace lockservice::doors::redis {

class RequestRunner {
 public:
  struct Options {
    const DelRule& del_rule;  // these two must outlive the runner
    const DoorContext& context;
    // Never called from inside Start. It may call Start.
    std::function<void(const LockRequest&, const LockOutcome&)> on_outcome{};
  };

  RequestRunner(Gateway& gateway, OwnGrants& grants, Options options)
      : gateway_(gateway), grants_(grants), options_(std::move(options)) {}

  // `caller` must stay as it is until the outcome. After an error there is no outcome. The request
  // must not need one state.
  paxos::Status Start(const Caller& caller, LockRequest&& request);
  // While it is not busy.
  void DropRequest() { static_cast<void>(std::exchange(request_, {})); }
  // After OwnGrants::OnHangUp.
  void OnHangUp();
  [[nodiscard]] bool is_busy() const { return caller_ != nullptr; }

 private:
  paxos::Status Peek();
  void Read();
  void OnRead(std::size_t place, paxos::Result<ReadResult> result);
  bool NeedsRehearsal();

  [[nodiscard]] Planner planner() const;
  void Plan();

  Operation TakeNextCall();
  void CallNext();
  void OnReply(const paxos::Result<OperationReply>& reply);
  void Note(const Leased& leased);
  void Finish(paxos::Status failure = {});

  Gateway& gateway_;
  OwnGrants& grants_;
  Options options_;
  LeaseId freed_last_{};  // this server's state may show it for a little longer

  const Caller* caller_ = nullptr;  // null: there is no request
  LockRequest request_;
  LockOutcome outcome_;
  bool has_tried_ = false;  // so the gateway counts a denial
  bool has_read_ = false;
  std::vector<LeaseAction> calls_;      // that are still to be made
  std::optional<KeepHeld> shortening_;  // the latest call, if the gateway reads before it sends it
  LeaseId called_on_{};                 // the lease that the latest call names
  std::size_t reads_left_ = 0;
  std::vector<Pending> pending_;
};

}  // namespace lockservice::doors::redis
