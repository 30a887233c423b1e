#include "lockservice/doors/redis/steps.h"

#include "lockservice/doors/redis/client.h"

namespace lockservice::doors::redis {

const Caller& Steps::caller() const { return *client_.caller; }

const DoorContext& Steps::context() const { return client_.commons.context; }

void Steps::Refuse(const paxos::Status& why) { client_.Refuse(why); }

void Steps::OnStepEnded() {
  if (has_steps()) return;
  effects_ = 0;
  is_safe_to_repeat_ = true;
  on_answered_();
}

std::optional<QueryReply> Steps::PeekAt(const Query& query) {
  paxos::Result<StaleResult> peeked = client_.gateway().Peek(*client_.caller, query);
  if (peeked.has_value()) return std::move(peeked->reply);
  Fail(peeked.error());
  return std::nullopt;
}

void Steps::Send(Operation operation, Then<OperationReply> then) {
  ++effects_;
  const auto* call = std::get_if<LeaseCall>(&operation);
  is_safe_to_repeat_ = is_safe_to_repeat_ && call != nullptr &&
                       (std::holds_alternative<KeepHeld>(call->action) ||
                        std::holds_alternative<ContestLease>(call->action) ||
                        std::holds_alternative<RetimeHeld>(call->action));
  auto on_reply = [this, then = std::move(then)](const paxos::Result<OperationReply>& reply) {
    if (!reply.has_value() || std::holds_alternative<Denied>(*reply)) --effects_;
    reply.has_value() ? then(*reply) : Fail(reply.error());
  };
  Call(std::move(operation), std::nullopt, std::move(on_reply));
}

void Steps::Act(LeaseAction action, Then<OperationReply> then, Tenant forced) {
  Send(LeaseCall{std::move(forced), std::move(action)}, std::move(then));
}

void Steps::ActAll(std::vector<LeaseAction> actions, Then<std::vector<OperationReply>> then,
                   const Tenant& forced) {
  if (actions.empty()) return then({});
  const auto replies = std::make_shared<std::vector<OperationReply>>(actions.size());
  for (std::size_t place = 0; place < actions.size(); ++place) {
    Act(
        std::move(actions[place]),
        [this, replies, place, then](const OperationReply& reply) {
          (*replies)[place] = reply;
          if (!has_steps()) then(*replies);
        },
        forced);
    if (!has_steps()) return;  // it has failed
  }
}

void Steps::Write(Transact transact, Then<OperationReply> then) {
  Send(std::move(transact), std::move(then));
}

}  // namespace lockservice::doors::redis
