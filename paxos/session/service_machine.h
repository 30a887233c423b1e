// The state machine of a service: the one class that you write. net/service/service.h runs it on
// several machines, and sim/machine/machine.h in the simulator.
//
//   struct Counter : paxos::ServiceMachine {
//     CallOutcome Apply(const CallContext&, std::string_view) override { ... }
//     std::string Answer(std::string_view) const override { ... }
//     std::string Snapshot() const override { ... }
//     Status Restore(std::string_view bytes) override { ... }
//   };
//
// Apply is called once for each call of a client, in the same order on every node. What it does
// and replies may depend only on the state and its arguments: not on a clock, a random number, a
// file, an address or the order of an unordered container. Use `context.log_time` as the time.
// It must not wait for anything, since the node does nothing else until it returns. It must take
// any bytes: a command that makes it throw or crash is in the log, and does so on every node.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "paxos/session/state_machine.h"

namespace paxos {

class ServiceMachine : public SessionStateMachine {
 public:
  // Answers a question from the state. It changes nothing, and runs on one node only, whose state
  // has every call that was answered before the question was asked [R1].
  [[nodiscard]] virtual std::string Answer(std::string_view question) const = 0;

  // Override these two if Apply leaves calls waiting, or keeps something for a session.
  std::vector<LateReply> OnCancel(const CallContext& /*context*/,
                                  std::uint64_t /*target*/) override {
    return {};
  }
  std::vector<LateReply> OnSessionsEnd(const ApplyContext& /*context*/,
                                       const std::vector<SessionId>& /*ended*/) override {
    return {};
  }
};

}  // namespace paxos
