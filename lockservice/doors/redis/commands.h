// The commands of one client, one at a time: which there are, and who carries each one out.
// wire/ reads and writes RESP, locks/ has the plain locks, scripts/ all that comes by EVAL, and
// server/ the commands about the connection and the servers.
//
//   SET, DEL, GET and most scripts     lock_request.h --> request_runner.h --> outcome.h
//   the same between MULTI and EXEC    lock_request.h --> transaction.h ----> outcome.h
//   scripts of named holders           redisson.h, semaphores.h, symfony.h --> holding.h
//   other scripts                      lua.h, script_run.h --> transaction.h
//   SUBSCRIBE, BLPOP                   subscriptions.h
//   SCAN, KEYS, FLUSHDB                listing.h
//   SENTINEL, CLUSTER                  topology.h
//   HELLO, AUTH, CLIENT; PING, INFO    login.h; server_info.h
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "lockservice/doors/redis/client.h"
#include "lockservice/doors/redis/locks/request_runner.h"
#include "lockservice/doors/redis/locks/subscriptions.h"
#include "lockservice/doors/redis/locks/transaction.h"

namespace lockservice::doors::redis {

class Commands {
 public:
  // `on_answered` is as for the client's steps.
  Commands(Client& client, std::function<void()> on_answered);

  // It answers at once, or is busy until it has. `words` must stay alive so long.
  void Execute(Words words);
  // While it is not busy: gives the memory of the last request back.
  void DropRequest() { runner_.DropRequest(); }
  // As in OwnGrants.
  void OnHangUp(LeaseId newest);
  [[nodiscard]] bool is_busy() const {
    return runner_.is_busy() || client_.steps.has_steps() || client_.place.waits() ||
           client_.turn.waits();
  }
  // False: the command under way may do harm if it is carried out twice, as a DEL may.
  [[nodiscard]] bool is_safe_to_repeat() const {
    return client_.steps.is_safe_to_repeat() && (!runner_.is_busy() || !names_no_value_);
  }

 private:
  struct Other {
    CommandShape shape;
    void (*execute)(Commands&, Words);
    bool is_for_multi = false;  // otherwise it is refused after MULTI
  };
  static std::span<const Other> Others();

  void Start(paxos::Result<LockRequest>&& request);
  void StartInOrder(LockRequest&& request);
  void EnterAsHolders(const ScriptCall& call);
  void LookAtField(Words words);
  void OnOutcome(const LockRequest& request, const LockOutcome& outcome);
  void Answer(const LockRequest& request, const LockOutcome& outcome);

  void Eval(Words words);
  void EvalSha(Words words);
  void Run(const Script* script, std::string_view sha1, Words call);
  void ScriptCommand(Words words);
  const Script* Load(const std::string& sha1, std::string_view text);
  void Describe(Words words);

  Client& client_;
  const std::function<void()> on_answered_;
  RequestRunner runner_;
  Transaction transaction_{client_};
  Subscriptions subscriptions_{client_};
  bool names_no_value_ = false;  // the runner's last request, such as DEL
};

}  // namespace lockservice::doors::redis
