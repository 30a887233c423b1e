// A client's process with the shipped Client. Carries out what the Client wants over simulated
// sockets and tells its user.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lockservice/client/client.h"
#include "sim/clients/batches.h"
#include "sim/clients/client_host.h"
#include "sim/locks/client_judge.h"
#include "sim/locks/history.h"
#include "sim/locks/judge.h"

namespace paxos::sim {

// What is above a client: told of completions and states, and may call the client then.
class LockUserEvents {
 public:
  virtual ~LockUserEvents() = default;
  virtual void OnStarted() = 0;
  virtual void OnDied() = 0;
  virtual void OnCompletion(const lockservice::Completion& completion) = 0;
  // A server said that this acquire waits.
  virtual void OnQueued(lockservice::CallId acquire) = 0;
  virtual void OnState(const lockservice::StateChange& change) = 0;
};

class LockClient final : public Believer, public ClientHost {
 public:
  // Each life has a seed of its own in place of `options.seed`.
  LockClient(Cluster& cluster, LockJudge& judge, ClientId id,
             const lockservice::ClientOptions& options, HistoryWriter& writer, LockUserEvents& user,
             MarkSet& batch_marks);

  // Calls the client, if there is one that runs, and carries out what it then wants.
  template <class Act>
  void Do(Act act) {
    Turn([&](Instant now) { act(*client_, now); });
  }
  // This call of the client's is a read: its answer must see what was acknowledged before now.
  void NoteRead(lockservice::CallId read) { reads_[read] = lock_judge_.acknowledged(); }

  // What this life of the client is told, and must make of it. Only while IsUp.
  [[nodiscard]] ClientJudge& judge() { return *judge_; }
  [[nodiscard]] const ClientJudge& judge() const { return *judge_; }

  // A server has had no room to watch one of its waits, so it had to ask again and again.
  [[nodiscard]] bool has_polled() const { return has_polled_; }
  // Only while IsUp.
  [[nodiscard]] const lockservice::Client& client() const { return *client_; }
  [[nodiscard]] std::size_t pending() const { return client_ ? client_->pending() : 0; }

  [[nodiscard]] bool Believes(SessionId session, const std::string& name,
                              lockservice::OwnerId owner, lockservice::Token token) const override;

 private:
  struct Sent {
    lockservice::RequestBody body{};
    CommandIndex asked{};  // what was acknowledged when it was sent first
  };

  // ---- ClientHost
  void OnStart(std::uint64_t seed) override;
  void OnDeath() override;
  void OnPause() override { judge_->OnAway(); }
  void OnClockChange() override;
  void OnTime(Instant now) override { client_->OnTime(now); }
  void OnWakeUp(Instant now) override;
  void OnLinkUp(Instant now, LinkId link) override;
  void OnLinkDown(Instant now, LinkId link) override { client_->OnDisconnected(now, link); }
  void OnMessage(const Line& from, const std::string& bytes) override;
  bool CarryOutWishes() override;
  void OnSettled(std::size_t rounds) override;
  [[nodiscard]] Instant next_wakeup() const override { return client_->next_wakeup(); }

  void OnResponse(const Line& from, const lockservice::Response& response);
  void JudgeAnswer(const Sent& sent, lockservice::RequestId id,
                   const lockservice::ResponseBody& answer);
  void Send(const lockservice::Request& request);
  void CheckBeliefs();

  LockJudge& lock_judge_;
  lockservice::ClientOptions options_;
  HistoryWriter& writer_;
  LockUserEvents& user_;
  MarkSet& batch_marks_;
  std::optional<detail::ClientBatches> batches_;
  std::optional<lockservice::Client> client_;
  std::optional<ClientJudge> judge_;  // as long as the client
  bool has_polled_ = false;
  std::map<lockservice::RequestId, Sent> sent_;
  std::map<lockservice::CallId, CommandIndex> reads_;  // what was acknowledged when it was asked
};

}  // namespace paxos::sim
