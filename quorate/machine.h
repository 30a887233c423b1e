// The state machine of a service, in terms of bytes. quorate/service.h runs it on several
// machines, and sim/machine/machine.h in the simulator. paxos/typed/machine.h makes one from a
// class that takes structs.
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
// file, an address or the order of an unordered container. Use the times in `context`.
// It must wait for nothing but its own database, since all other calls and questions wait for it.
// It must take any bytes: a command that makes it throw or crash is in the log, and does so on
// every node.
//
// To leave a call waiting, return a CallOutcome without a `reply`. Answer it later with a LateReply
// in CallOutcome::late, or in the result of OnTick, OnCancel or OnSessionsEnd.
//
// If the machine can be slow, override two functions of SessionStateMachine. Let MayRevoke return
// false unless you override IsRevoked, or no session is renewed during a long call. And override
// MakeEmpty, or the other servers take this one for dead while it loads a large snapshot.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "paxos/codec/archive.h"
#include "paxos/session/state_machine.h"

namespace paxos {
namespace detail {
struct OwnShapes;
}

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

  // Whether calls carry CallContext::user while the log is at these levels. Programs in which this
  // is false may not understand such calls, so in an upgrade say so only from a new level on [U1].
  [[nodiscard]] virtual bool NeedsUsers(const Levels& /*levels*/) const { return false; }
  // The machine level that this program understands, if it is above ServiceOptions::machine_level.
  [[nodiscard]] virtual std::uint32_t UnderstoodLevel() const { return 1; }

  // What a server calls in place of Answer. Override it if answers have versions [U1].
  [[nodiscard]] virtual std::string AnswerAtLevels(const Levels& /*levels*/,
                                                   std::string_view question) const {
    return Answer(question);
  }
  // Whether this reply of Apply says that the call could not be read. A server stops if it has
  // understood that call in an earlier run [U2].
  [[nodiscard]] virtual bool MeansUnreadable(std::string_view /*reply*/) const { return false; }
  // Whether Apply could read `call` at that machine level. If you override it, a server keeps one
  // call for each first byte, and tries it on later programs [U2].
  [[nodiscard]] virtual std::optional<bool> CanRead(std::uint32_t /*level*/,
                                                    std::string_view /*call*/) const {
    return std::nullopt;
  }
  // Whether equal states have equal snapshots, to the byte. If not, as with unordered containers,
  // service::Verify is refused [C4].
  [[nodiscard]] virtual bool HasEqualSnapshots() const { return true; }
  // `tell` may be kept, to point out mistakes of the program. A server logs them, and the simulator
  // fails.
  virtual void TellMistakesTo(const std::function<void(const std::string&)>& /*tell*/) {}

  // Internal: a server compares these with the shapes of typed clients [U3]. Null: it has none.
  [[nodiscard]] virtual const detail::OwnShapes* own_shapes() const { return nullptr; }

  void TakeEvents(std::vector<EmittedEvent>& events) override {
    for (EmittedEvent& event : emitted_events_) events.push_back(std::move(event));
    emitted_events_.clear();
  }

 protected:
  // Tells subscribers of something, from Apply or any other function that may change the state
  // [E1]. Events are part of the state, so in an upgrade emit new ones only from a new level on.
  void Emit(std::string name, std::string data) {
    emitted_events_.push_back({.name = std::move(name), .data = std::move(data)});
  }

 private:
  std::vector<EmittedEvent> emitted_events_;
};

}  // namespace paxos

namespace quorate {
using paxos::CallContext;
using paxos::CallOutcome;
using paxos::CommandIndex;
using paxos::Decode;
using paxos::Duration;
using paxos::Encode;
using paxos::LateReply;
using paxos::Levels;
using paxos::LogTime;
using paxos::ServiceMachine;
using paxos::SessionId;
using paxos::TimeOfDay;
}  // namespace quorate
