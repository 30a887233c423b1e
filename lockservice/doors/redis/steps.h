// The steps of the command that a client has under way (kit/request_steps.h). The command is over
// when a `then` has begun no further step, so that one must answer. Its words stay alive until
// then.
//
// The client must be admitted.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lockservice/doors/kit/request_steps.h"

namespace lockservice::doors::redis {

class Client;

class Steps final : public RequestSteps {
 public:
  Steps(Client& client, std::function<void()> on_answered)
      : client_(client), on_answered_(std::move(on_answered)) {}

  [[nodiscard]] const Caller& caller() const override;
  [[nodiscard]] const DoorContext& context() const override;

  // So far it has only read and renewed.
  [[nodiscard]] bool is_safe_to_repeat() const { return is_safe_to_repeat_; }

  // Reads the lease of this name. In `then`, this server's own state is at least as new.
  void CatchUpWith(const std::string& name, Then<ReadResult> then) {
    CatchUp(DescribeLease{name}, std::move(then));
  }
  // From this server's own state. None: it has failed.
  template <class Reply>
  std::optional<Reply> Peek(const Query& query) {
    std::optional<QueryReply> reply = PeekAt(query);
    if (!reply) return std::nullopt;
    return std::get<Reply>(*std::move(reply));
  }

  void Act(LeaseAction action, Then<OperationReply> then, Tenant forced = {});
  // At once, but each as a command of its own. With `forced`, the history and the audit log say
  // that this tenant's holds were freed by force.
  void ActAll(std::vector<LeaseAction> actions, Then<std::vector<OperationReply>> then,
              const Tenant& forced = {});
  void Write(Transact transact, Then<OperationReply> then);

 private:
  std::optional<QueryReply> PeekAt(const Query& query);
  void Send(Operation operation, Then<OperationReply> then);
  [[nodiscard]] bool has_effect() const override { return effects_ > 0 && !is_safe_to_repeat_; }
  void Refuse(const paxos::Status& why) override;
  void OnStepEnded() override;

  Client& client_;
  const std::function<void()> on_answered_;
  bool is_safe_to_repeat_ = true;
  std::size_t effects_ = 0;  // calls that are not known to have done nothing
};

}  // namespace lockservice::doors::redis
