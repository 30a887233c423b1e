// The steps of the command that a client has under way. A step that fails answers the client, and
// does not call `then`. The command is over when a `then` has begun no further step, so that one
// must answer. Its words stay alive until then.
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

#include "lockservice/doors/gateway.h"
#include "lockservice/doors/platform.h"

namespace lockservice::doors::redis {

class Client;

template <class... Values>
using Then = std::function<void(const Values&...)>;

class Steps {
 public:
  Steps(Client& client, std::function<void()> on_answered)
      : client_(client), on_answered_(std::move(on_answered)) {}

  [[nodiscard]] bool is_busy() const { return open_ > 0; }

  // So far it has only read and renewed.
  [[nodiscard]] bool is_safe_to_repeat() const { return is_safe_to_repeat_; }

  // Linearizable.
  void Read(Query query, Then<ReadResult> then);
  // Reads the lease of this name. In `then`, this server's own state is at least as new.
  void CatchUp(const std::string& name, Then<ReadResult> then);
  // From this server's own state. None: it has failed.
  template <class Reply>
  std::optional<Reply> Peek(const Query& query) {
    std::optional<QueryReply> reply = PeekAt(query);
    if (!reply) return std::nullopt;
    return std::get<Reply>(*std::move(reply));
  }

  void Act(LeaseAction action, Then<OperationReply> then);
  // At once, but each as a command of its own.
  void ActAll(std::vector<LeaseAction> actions, Then<std::vector<OperationReply>> then);
  void Write(Transact transact, Then<OperationReply> then);
  void Pause(paxos::Duration time, Then<> then);

  // It never says that nothing was done if a call may have had an effect.
  void Fail(const paxos::Status& why);

 private:
  std::optional<QueryReply> PeekAt(const Query& query);
  void Call(Operation operation, Then<OperationReply> then);
  template <class Continuation>
  void End(const paxos::Status& status, const Continuation& then);

  Client& client_;
  const std::function<void()> on_answered_;
  std::vector<Pending> pending_;
  std::unique_ptr<Alarm> alarm_;
  bool is_safe_to_repeat_ = true;
  std::size_t open_ = 0;     // steps
  std::size_t effects_ = 0;  // calls that are not known to have done nothing
};

}  // namespace lockservice::doors::redis
