// What runs above a simulated client that uses every kind of lock: it takes, upgrades, confirms,
// gives back and breaks them, runs transactions, reads, and follows a watch from server to server.
// It also acquires the same names as a released client does (S31). As a server with doors does, it
// may make calls for the users of leases (lease_user.h).
//
// It believes in a grant from Taken until it gives it back, while its session is safe (INV-15).
// When no call is under way, the log must have for it what it believes in, and no more (S14).
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/locks/objects/lease_user.h"
#include "sim/locks/objects/operations.h"
#include "sim/locks/user.h"

namespace paxos::sim {

class ObjectUser final : public ClientUser, public Believer {
 public:
  ObjectUser(EventQueue& queue, LockJudge& judge, Random random, const LockUserOptions& options,
             const lockservice::ClientOptions& client, std::uint64_t taste)
      : queue_(queue),
        judge_(judge),
        random_(random),
        options_(options),
        operations_(random_, judge.spec().locks(), taste),
        leases_(judge, random_, operations_, client) {}

  void Attach(LockClient& client) override {
    client_ = &client;
    leases_.Attach(client);
  }
  void WindDown() override;
  [[nodiscard]] std::string WhyNotDone() const override;
  [[nodiscard]] std::uint64_t calls() const override { return calls_; }
  [[nodiscard]] bool IsWaiting() const override { return !pending_.empty(); }

  void OnStarted() override { ActSoon(); }
  void OnDied() override;
  void OnCompletion(const lockservice::Completion& completion) override;
  void OnQueued(lockservice::CallId /*acquire*/) override {}
  void OnState(const lockservice::StateChange& change) override;

  [[nodiscard]] bool Believes(SessionId session, const std::string& name,
                              lockservice::OwnerId owner, lockservice::Token token) const override;

 private:
  struct Grant {
    lockservice::Take take{};
    lockservice::Token token{};
  };
  struct Pending {
    std::optional<lockservice::Take> take{};
    std::vector<Grant> gives{};
    bool is_watch = false;
    std::optional<LeaseUser::Asking> lease{};
  };

  void ActSoon(int last_burst = 1);
  void Act();
  void Take(const lockservice::Take& take);
  void Give();
  void Transact();
  void UseReleasedCalls();
  void UseLease();
  void Read();
  void Watch();
  void Close();
  void Do(const lockservice::Operation& operation, Pending pending,
          const ClientJudge::Asked& asked = {});
  template <class Ask>
  void Call(Pending pending, const ClientJudge::Asked& asked, Ask ask);
  lockservice::Give GiveUp(Pending& pending);
  void OnTaken(const lockservice::Take& take, const lockservice::Taken& taken);
  void CheckAgainstLog() const;
  [[nodiscard]] bool HasSession() const;
  [[nodiscard]] bool IsSafe() const;
  Duration Timeout() { return LogUniform(random_, milliseconds{20}, seconds{4}); }

  EventQueue& queue_;
  LockJudge& judge_;
  Random random_;
  LockUserOptions options_;
  ObjectOperations operations_;
  LeaseUser leases_;
  LockClient* client_ = nullptr;
  std::uint64_t life_ = 0;
  std::uint64_t calls_ = 0;
  bool is_winding_down_ = false;
  std::map<lockservice::CallId, Pending> pending_;
  std::vector<Grant> held_;
  lockservice::ReadEvents watch_{};  // the next page; it outlives the process
  bool is_watching_ = false;
};

}  // namespace paxos::sim
