// Holds what the doors tell their clients against the specification run over G.
//
// INV-29 (C): a hold lasts for as long as its client was told to trust it, by that client's clock,
// and its lock-delay follows. A renewal would hide a time that is too long, so it is held against
// the lease's deadline too. No lease gets more time than its client has asked for, with padding.
// INV-30: what an answer says of a lock was true in some state that has all commands which were
// acknowledged before the request, and the door has asked a leader. A take that was denied, or of
// which nothing was done, holds nothing later. A grant that has long been over is told only by a
// door that has since the request looked it up. INV-22, in a quiet world: no request fails, a wait
// lasts as long as it was asked to, a wait that was given up leaves its queue, and whoever waits
// for a change hears of it.
//
// INV-29 is not checked for a lock that any client may delete by its name, since its holder can
// lose it at any time.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/clients/client_host.h"
#include "sim/locks/doors/dialect.h"
#include "sim/locks/judge.h"

namespace paxos::sim {

class DoorJudge final : public LockSpectator {
 public:
  // A request that has got its answer.
  struct Exchange {
    const ClientHost& client;
    const DoorAttempt& attempt;
    DoorStep step{};
    NodeId door{};
    CommandIndex asked{};  // was acknowledged when it was sent
    Time sent{};
    Time written{};         // the answer
    bool is_first = false;  // no other request of its kind may have taken effect
    bool is_holder = false;
    bool is_sure = false;  // of its hold the client would still be, but for this request
  };

  DoorJudge(Cluster& cluster, LockJudge& locks, Duration clock_slack);

  void OnNewAttempt(const DoorAttempt& attempt);
  void OnWaitBegins(const DoorAttempt& attempt);
  void OnWaitEnds(const DoorAttempt& attempt);
  void OnDeleteByName(const std::string& name) { names_.at(name).is_deleted_by_name = true; }
  // `client` believes in the hold of `attempt` until then, and in no time that it was told before.
  void OnBelief(const ClientHost& client, const DoorAttempt& attempt, Instant until);
  void OnExchange(const Exchange& exchange, const DoorAnswer& answer);
  // A recipe has found its node to be the oldest. It has asked for that node at `created`.
  void OnRecipeEntered(const DoorAttempt& attempt, Time created);
  // The connection of a living session that has kept speaking.
  void OnConnectionLost(const ClientHost& client, Time dialed);

  // The leader answers the gateway of `door`.
  void OnGatewayAnswered(NodeId door, const lockservice::Response& response);

  // Whether a client that believes in its hold `until` then must still have it `now`.
  [[nodiscard]] bool IsSure(const DoorAttempt& attempt, Instant until, Instant now) const {
    return locks_.clocks_are_bounded() && !IsAnyones(attempt) && now + clock_slack_ < until;
  }
  [[nodiscard]] bool IsSureFor(Duration time) const {
    return locks_.clocks_are_bounded() && time > clock_slack_;
  }
  // Another client has deleted its undisputed key, as etcd and Consul allow.
  [[nodiscard]] bool WasDeletedByName(const DoorAttempt& attempt) const {
    return deleted_notes_.contains(attempt.note);
  }
  [[nodiscard]] bool IsCalmSince(Time time) const;
  [[nodiscard]] Duration prompt() const { return prompt_; }
  // Another has its lock.
  [[nodiscard]] bool HasSuccessor(const DoorAttempt& attempt) const;
  [[nodiscard]] LockJudge& locks() const { return locks_; }
  [[nodiscard]] std::uint64_t beliefs() const { return told_; }

 private:
  struct Belief {
    const ClientHost* client = nullptr;
    std::uint64_t clock_epoch = 0;
    Instant until{};
    Duration lock_delay{};
    bool is_among_blind = false;  // other clients free locks by name
  };
  // Of a name, from a command on.
  struct State {
    CommandIndex from{};
    Time chosen{};
    lockservice::Token token{};  // 0: nobody holds it
    std::string note{};
    bool is_free = true;
    bool is_lost = false;        // broken, or made to expire by a TTL of 1 ms
    bool is_held_below = false;  // by a recipe, or by etcd's Lock or campaign
    bool has_key = false;        // the hold has a stored key with the lock's name
    lockservice::LeaseId lease{};
  };
  struct Lock {
    std::vector<State> states{State{}};
    lockservice::LeaseId lease{};     // that holds it
    std::optional<Belief> belief{};   // in that hold
    std::size_t waits = 0;            // whose clients are there
    std::deque<Time> left{};          // when the latest others were answered or gave up
    bool is_deleted_by_name = false;  // such a request was sent, and may come at any time
    bool has_unguarded_key = false;
  };
  // A read has shown a gateway that a lease lives or holds a lock.
  struct LookUp {
    CommandIndex index{};
    Time heard{};
  };
  // A command was chosen then, with that time in the log.
  struct Stamp {
    Time chosen{};
    LogTime log_time{};
    bool is_of_running_clock = false;
  };
  using NameAndNote = std::pair<std::string, std::string>;

  void OnCommand(CommandIndex index, const GlobalLog::Numbered& command,
                 const SessionSpec::Outcome& outcome) override;
  void OnGranted(const std::string& name, const lockservice::Holder& holder) override;
  void OnChange(const lockservice::Event& event) override;
  void Follow(CommandIndex index, const std::string& name, Lock& lock);
  void OnHoldOver(const std::string& name, Lock& lock);
  void CheckDeadlineOf(const std::string& name, const Lock& lock);
  void CheckQueueOf(const std::string& name, Lock& lock);

  void OnTakeAnswered(const Exchange& exchange, const DoorAnswer& answer);
  void CheckQueued(const Exchange& exchange);
  void CheckGrantIsFresh(const Exchange& exchange, lockservice::Token token);
  void OnReleaseAnswered(const Exchange& exchange, const DoorAnswer& answer);
  void CheckSight(const Exchange& exchange, const DoorSight& sight);
  void CheckPromptness(const Exchange& exchange, const DoorAnswer& answer);

  // Whether it was so in some state that the exchange may have seen.
  bool Ever(const Exchange& exchange, const std::string& name,
            const std::function<bool(const State&)>& is_so);
  [[nodiscard]] bool MayBeLost(const Exchange& exchange);
  [[nodiscard]] lockservice::Token TokenOf(const DoorAttempt& attempt,
                                           const std::string& name) const;
  // By --redis-del user, any client may free or shorten it.
  [[nodiscard]] bool IsAnyones(const DoorAttempt& attempt) const;
  // For how much longer; never above 0 where clocks keep no bound.
  Duration TimeLeft(const Belief& belief);

  Cluster& cluster_;
  LockJudge& locks_;
  const Duration clock_slack_;
  const Duration prompt_;  // in a quiet world, a request takes no longer
  std::map<std::string, Lock> names_;
  std::map<NameAndNote, lockservice::Token> tokens_;  // of the last such grant
  std::map<lockservice::Token, std::string> notes_;
  std::set<lockservice::Token> undisputed_;
  std::set<lockservice::Token> expired_;
  std::map<NodeId, Time> heard_;  // when each gateway last had an answer of a leader
  std::map<std::pair<NodeId, lockservice::LeaseId>, std::vector<LookUp>> looked_up_;
  // ---- notes
  std::set<std::string> denied_;
  std::set<std::string> queued_;  // or granted
  std::set<std::string> campaigns_;
  std::set<std::string> deleted_notes_;

  Stamp last_;
  std::uint64_t told_ = 0;
};

}  // namespace paxos::sim
