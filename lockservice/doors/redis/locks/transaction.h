// WATCH, MULTI and EXEC over the requests about plain locks (S37).
//
//   EXEC --> catch up --> look at all the locks --> rehearse the requests --> commit --> answers
//                ^              | a watched one has changed: nil                  | one has changed
//                '----------------------------------------------------------------'
//
// So a transaction is one command of the log, or none if it changes nothing. A script is rehearsed
// likewise, and each of its keys is looked at when it first uses it, all within one turn.
//
// Of several transactions that write one lock at the same time, all but one would have to begin
// again. So those of one server take turns. A transaction that only reads waits for nobody.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "lockservice/doors/redis/client.h"
#include "lockservice/doors/redis/locks/rehearsal.h"

namespace lockservice::doors::redis {

class Transaction {
 public:
  // Of its names, the watched ones included, and likewise of its requests.
  static constexpr std::size_t kNamesMax = 1024;
  static constexpr std::size_t kQueuedBytesMax = std::size_t{256} * 1024;

  explicit Transaction(Client& client) : client_(client) {}

  void Watch(Words words);
  void Unwatch();
  void Multi();
  void Discard();
  void Exec();

  [[nodiscard]] bool is_open() const { return is_open_; }
  void Queue(LockRequest request);
  // A command was refused. If the transaction is open, EXEC then carries out nothing.
  void Doom() { is_doomed_ = is_open_; }

  // Outside of MULTI, for a request that needs_one_state. What is watched stays so.
  void RunAlone(LockRequest request);
  // Outside of MULTI, for an unknown script. It runs again if one of its keys has changed.
  void RunScript(std::shared_ptr<const std::string> text, const ScriptCall& call);

 private:
  using Standings = std::map<std::string, LockStanding>;
  struct Run;

  void Attempt(const std::shared_ptr<Run>& run);
  void RehearseSoon(const std::shared_ptr<Run>& run, const ReadResult& read);
  // Adds a key to the rehearsal, and to what the commit expects. False: the client is answered.
  bool LookAt(const std::string& name, Run& run, Rehearsal& rehearsal);
  void Rehearse(const std::shared_ptr<Run>& run, const ReadResult& read);
  // Gives the answers to its requests.
  paxos::Result<std::string> Play(Run& run, Rehearsal& rehearsal);
  void Commit(const std::shared_ptr<Run>& run, paxos::Result<std::string> answers);
  // False: it waits for other writers, and is then rehearsed again.
  bool TakeTurn(const std::shared_ptr<Run>& run);
  [[nodiscard]] paxos::Instant Now() const { return client_.commons.context.platform.Now(); }
  void OnActed(const std::shared_ptr<Run>& run, const OperationReply& reply);
  void Answer(const Run& run);
  void Forget();

  Client& client_;
  Standings watched_;
  std::vector<LockRequest> queued_;
  std::size_t queued_names_ = 0;
  std::size_t queued_bytes_ = 0;
  bool is_open_ = false;
  bool is_doomed_ = false;
};

}  // namespace lockservice::doors::redis
