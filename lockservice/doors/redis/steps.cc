#include "lockservice/doors/redis/steps.h"

#include "lockservice/doors/redis/client.h"

namespace lockservice::doors::redis {

template <class Continuation>
void Steps::End(const paxos::Status& status, const Continuation& then) {
  if (--open_ == 0) pending_.clear();
  status.ok() ? then() : Fail(status);
  if (open_ > 0) return;
  effects_ = 0;
  is_safe_to_repeat_ = true;
  on_answered_();
}

void Steps::Fail(const paxos::Status& why) {
  pending_.clear();
  open_ = 0;
  const bool says_nothing_was_done =
      why.code() == paxos::ErrorCode::kUnavailable || why.code() == paxos::ErrorCode::kOverloaded;
  if (effects_ == 0 || is_safe_to_repeat_ || !says_nothing_was_done) return client_.Refuse(why);
  client_.Refuse(
      {paxos::ErrorCode::kTimeout, "it was carried out in part; the outcome is unknown"});
}

void Steps::Read(Query query, Then<ReadResult> then) {
  ++open_;
  auto on_read = [this, then = std::move(then)](const paxos::Result<ReadResult>& read) {
    End(read.has_value() ? paxos::Status::Ok() : read.error(), [&] { then(*read); });
  };
  pending_.push_back(client_.gateway().Read(*client_.caller, std::move(query), std::move(on_read)));
}

void Steps::CatchUp(const std::string& name, Then<ReadResult> then) {
  Read(DescribeLease{name}, [this, then = std::move(then)](const ReadResult& read) {
    if (client_.gateway().feed().applied >= read.index) return then(read);
    ++open_;
    pending_.push_back(client_.gateway().WhenApplied(
        read.index,
        [this, then, read](const paxos::Status& applied) { End(applied, [&] { then(read); }); }));
  });
}

std::optional<QueryReply> Steps::PeekAt(const Query& query) {
  paxos::Result<StaleResult> peeked = client_.gateway().Peek(*client_.caller, query);
  if (peeked.has_value()) return std::move(peeked->reply);
  Fail(peeked.error());
  return std::nullopt;
}

void Steps::Call(Operation operation, Then<OperationReply> then) {
  ++open_;
  ++effects_;
  const auto* call = std::get_if<LeaseCall>(&operation);
  is_safe_to_repeat_ = is_safe_to_repeat_ && call != nullptr &&
                       (std::holds_alternative<KeepHeld>(call->action) ||
                        std::holds_alternative<RetimeHeld>(call->action));
  auto on_reply = [this, then = std::move(then)](const paxos::Result<OperationReply>& reply) {
    if (!reply.has_value() || std::holds_alternative<Denied>(*reply)) --effects_;
    End(reply.has_value() ? paxos::Status::Ok() : reply.error(), [&] { then(*reply); });
  };
  pending_.push_back(client_.gateway().Call(*client_.caller, std::move(operation), std::nullopt,
                                            std::move(on_reply)));
}

void Steps::Act(LeaseAction action, Then<OperationReply> then) {
  LeaseCall call{.action = std::move(action)};
  if (NeedsHoldersLevel(call) && !client_.gateway().feed().has_holders) {  // [U1]
    const paxos::Status ready = client_.gateway().CheckReady();
    return Fail(ready.ok()
                    ? paxos::Status(paxos::ErrorCode::kUnavailable, std::string(kNotUpgraded))
                    : ready);
  }
  Call(std::move(call), std::move(then));
}

void Steps::ActAll(std::vector<LeaseAction> actions, Then<std::vector<OperationReply>> then) {
  if (actions.empty()) return then({});
  if (actions.size() == 1)
    return Act(std::move(actions.front()), [then](const OperationReply& reply) { then({reply}); });
  const auto replies = std::make_shared<std::vector<OperationReply>>(actions.size());
  for (std::size_t place = 0; place < actions.size(); ++place) {
    Act(std::move(actions[place]), [this, replies, place, then](const OperationReply& reply) {
      (*replies)[place] = reply;
      if (open_ == 0) then(*replies);
    });
    if (open_ == 0) return;  // it has failed
  }
}

void Steps::Write(Transact transact, Then<OperationReply> then) {
  Call(std::move(transact), std::move(then));
}

void Steps::Pause(paxos::Duration time, Then<> then) {
  Platform& platform = client_.commons.context.platform;
  if (!alarm_) alarm_ = platform.MakeAlarm();
  ++open_;
  alarm_->Set(platform.Now() + time, [this, then = std::move(then)] { End({}, then); });
}

}  // namespace lockservice::doors::redis
