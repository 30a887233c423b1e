// The user's machine under the user's check. There are two copies, of which one gets each call only
// after the check has seen both: so a machine need not be copyable.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/machine/machine.h"
#include "sim/machine/words.h"

namespace paxos::sim {

struct MadeCall {
  CallContext context{};
  std::string payload{};
  std::optional<std::string> reply{};
  std::shared_ptr<const std::string> agreed_shapes{};
};

class CheckedMachine final : public SessionStateMachine {
 public:
  explicit CheckedMachine(const MachineTest<>& test)
      : check_(test.check), words_(test), before_(test.make()), after_(test.make()) {}

  [[nodiscard]] const ServiceMachine& machine() const { return *after_; }
  [[nodiscard]] const std::vector<MadeCall>& calls() const { return calls_; }
  [[nodiscard]] const std::string& agreed_shapes() const { return *agreed_shapes_; }
  // Since the last time.
  std::vector<EmittedEvent> TakeEmitted() { return std::exchange(emitted_, {}); }
  // The first one that the check has found broken; empty if there is none.
  [[nodiscard]] const std::string& broken_rule() const { return broken_rule_; }

  // ---- SessionStateMachine
  CallOutcome Apply(const CallContext& context, std::string_view payload) override;
  std::vector<LateReply> OnCancel(const CallContext& context, std::uint64_t target) override;
  std::vector<LateReply> OnSessionsEnd(const ApplyContext& context,
                                       const std::vector<SessionId>& ended) override;
  std::vector<LateReply> OnSessionsExpire(const ApplyContext& context,
                                          const std::vector<SessionId>& ended) override;
  void BeforeCommand(const ApplyContext& context) override;
  std::vector<LateReply> OnTick(const ApplyContext& context) override;
  [[nodiscard]] bool IsRevoked(SessionId id) const override { return after_->IsRevoked(id); }
  [[nodiscard]] std::size_t WeightOf(SessionId id) const override { return after_->WeightOf(id); }
  [[nodiscard]] std::string Snapshot() const override { return after_->Snapshot(); }
  Status Restore(std::string_view snapshot) override;
  void TakeEvents(std::vector<EmittedEvent>& events) override;
  [[nodiscard]] std::string Shapes() const override { return after_->Shapes(); }
  [[nodiscard]] Status CheckShapes(std::string_view agreed) const override {
    return after_->CheckShapes(agreed);
  }
  void UseShapes(std::string_view agreed) override;
  void OnNewShapes(std::string_view agreed) override;

 private:
  decltype(MachineTest<>::check) check_;
  MachineWords words_;
  std::unique_ptr<ServiceMachine> before_;
  std::unique_ptr<ServiceMachine> after_;
  std::vector<MadeCall> calls_;
  std::vector<EmittedEvent> emitted_;
  std::string broken_rule_;
  std::shared_ptr<const std::string> agreed_shapes_ = std::make_shared<std::string>();
};

// As few of `calls` as break `rule` in a new machine, with the replies that they get there. None if
// calls alone do not break it: if it takes the end of a session, say.
std::vector<MadeCall> FewestCallsThatBreak(const MachineTest<>& test, const std::string& rule,
                                           const std::vector<MadeCall>& calls);

}  // namespace paxos::sim
