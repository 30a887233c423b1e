// Judges the lock service: what nodes apply, what clients are told and what they believe, against
// the specification run over G.
//
// INV-7 what takes effect was asked for. INV-9 every reply equals the specification's, which
// carries INV-12 (exclusion) and INV-16 (FIFO). INV-11 each (session, seq) takes effect once, and
// whoever hears its final reply hears the same. INV-13 tokens and revisions strictly grow. INV-15
// what a client believes held is held. INV-17 no session or lease ends before its TTL has passed
// since its last renewal was received, nor, while a leader works, much after it. INV-20 real-time
// order: whatever is answered names a command after all that were acknowledged before it was asked;
// a read names a state that includes them, and tells the truth about it. S08 whoever was told to
// wait is told of the end by the server that applies it. R2 a state is no older than the age that
// its server says. T1 the log's time does not run ahead of what a leader has said to a read.
//
// INV-15, INV-17, R2 and T1 depend on clocks (C). Where clocks keep no bound they are counted
// instead.
//
// A belief (INV-15) is checked only when a grant ends or a client gets a message. In between only
// time passes, which can only end a belief.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "lockservice/protocol.h"
#include "sim/judges/acknowledgements.h"
#include "sim/judges/global_log.h"
#include "sim/locks/spec/sessions.h"
#include "sim/locks/spectator.h"
#include "sim/world/event_queue.h"
#include "sim/world/observer.h"

namespace paxos::sim {

// A client that may hold locks.
class Believer {
 public:
  virtual ~Believer() = default;
  // Is it sure, at this very moment of its clock, to hold the lock under this token?
  [[nodiscard]] virtual bool Believes(SessionId session, const std::string& name,
                                      lockservice::OwnerId owner,
                                      lockservice::Token token) const = 0;
};

struct LockJudgeOptions {
  SessionLimits sessions{};
  LockLimits locks{};
  // What the coarseness of clocks can hide.
  Duration clock_slack{};
  // What the kernel can miss of the time that a machine was suspended.
  Duration suspend_slack{};
  // How long a session that is due may wait for its end: a Tick goes the way of any command.
  Duration tick_max{};
  bool clocks_are_bounded = true;
};

class LockJudge final : public Observer, private SessionListener {
 public:
  explicit LockJudge(const LockJudgeOptions& options)
      : options_(options), spec_(options.sessions, options.locks, *this) {}

  // Before the run begins. Both must outlive the judge.
  void Attach(GlobalLog& log, const EventQueue& queue);
  void AddBeliever(const Believer& believer) { believers_.push_back(&believer); }
  void AddSpectator(LockSpectator& spectator) { spectators_.push_back(&spectator); }
  [[nodiscard]] const std::vector<LockSpectator*>& spectators() const { return spectators_; }

  // ---- what clients and servers do
  // A client sends a request, perhaps not for the first time.
  void OnAsked(const lockservice::RequestBody& request);
  // A server received it; and answers what it received at `received`.
  void OnReceived(const lockservice::RequestBody& request);
  void OnAnswered(const lockservice::RequestBody& request, Time received,
                  const lockservice::ResponseBody& answer);
  // A server that has applied `state` says, or would say, this age to who asks at that time.
  void CheckAge(CommandIndex state, std::optional<Duration> age, Time asked);
  // A leader says this log time to a linearizable read that it received at `received`.
  void OnLogTimeTold(LogTime told, Time received);
  // A client gets the result of its call or cancel.
  void OnResult(const LockSpec::Call& call, const lockservice::CommandResult& result);
  // A client is told that a command answers a request that it first sent when `asked` was
  // acknowledged.
  void OnAnsweredBy(CommandIndex asked, const lockservice::RequestBody& request,
                    CommandIndex answered_by) const;
  // A client gets the answer to a read that it asked when `asked` was acknowledged.
  void OnReadResult(CommandIndex asked, const lockservice::Query& query,
                    const lockservice::ReadResult& result);
  // A client learned of a command's index: whatever is asked from now on must see it.
  void OnAcknowledged(CommandIndex index);
  [[nodiscard]] CommandIndex acknowledged() const { return acknowledgements_.last(); }
  // A client tells its user that the call was not done and will not be.
  void OnDisclaimed(const LockSpec::Call& call);
  // A client is sure to hold the lock.
  void CheckBelief(SessionId session, const std::string& name, lockservice::OwnerId owner,
                   lockservice::Token token);
  // A clock-conditional invariant was seen broken by others.
  void OnConditionalBreach() { ++totals_.conditional; }
  [[nodiscard]] bool clocks_are_bounded() const { return options_.clocks_are_bounded; }

  [[nodiscard]] Time now() const { return queue_->now(); }
  // When the first entry of the present leader was chosen; none if there is none.
  [[nodiscard]] std::optional<Time> led_since() const {
    return is_led_ ? runs_since_ : std::nullopt;
  }
  [[nodiscard]] const SessionSpec& spec() const { return spec_; }
  // Whose grant a token was; null: nobody's.
  struct Grant {
    std::string name{};
    SessionId session{};
    lockservice::OwnerId owner{};
  };
  [[nodiscard]] const Grant* FindGrant(lockservice::Token token) const;
  // The call's final reply, and the command that gave it; null: it has none yet.
  struct Final {
    SessionResult reply{};
    CommandIndex index{};
  };
  [[nodiscard]] const Final* FindFinal(const LockSpec::Call& call) const;

  struct Totals {
    std::uint64_t grants = 0;
    std::uint64_t expiries = 0;
    std::uint64_t opened = 0;
    std::uint64_t reads = 0;
    std::uint64_t conditional = 0;  // breaches of what depends on clocks, which had no bound
  };
  [[nodiscard]] const Totals& totals() const { return totals_; }

  // ---- Observer
  void OnApply(NodeId node, const ApplyContext& context, const Applied& applied) override;
  void OnLead(NodeId node, const Ballot& ballot) override;
  void OnStepDown(NodeId node) override;
  void OnStop(NodeId node) override { OnStepDown(node); }
  void OnTurnEnd(NodeId id, const Node& node) override;

  // Faults are over and consensus works: from now on it matters how late sessions end.
  void OnConsensus() { works_since_ = queue_->now(); }

 private:
  // ---- SessionListener
  void OnGranted(const std::string& name, const lockservice::Holder& holder) override;
  void OnGrantOver(const std::string& name, const lockservice::Holder& holder) override;
  void OnChange(const lockservice::Event& event) override;
  void OnRevision(lockservice::Revision revision) override;
  void OnKey(KeyChange change) override;
  void OnLease(const lockservice::LeaseFacts& lease, LeaseChange change,
               std::chrono::milliseconds ttl) override;
  void OnOpened(SessionId session, std::chrono::milliseconds ttl) override;
  void OnProlonged(SessionId session) override { sessions_.at(session).prolonged = queue_->now(); }
  void OnEnded(SessionId session, SessionEnd how) override;
  void OnExecuted(const LockSpec::Call& call, std::string_view what) override;
  void OnFinal(const LockSpec::Call& call, const SessionResult& reply) override;

  // Or a lease, whose `ttl` is all that it had left when it was last renewed.
  struct KnownSession {
    Duration ttl{};
    Time received{};   // when the last request that renewed it was received
    Time prolonged{};  // when the last command that renewed it was chosen
    CommandIndex opened{};
    std::optional<CommandIndex> ended{};
  };
  void CheckEndsInTime(SessionId session, const KnownSession& known);
  void CheckExpiryOf(lockservice::LeaseId lease);
  // Is it to be checked that `holds`? If clocks have no bound, a breach is counted instead.
  bool MustHold(bool holds);
  void OnCommand(CommandIndex index, const GlobalLog::Numbered& command);
  void Check(CommandIndex index, const lockservice::Check& check,
             const lockservice::TokenStanding& standing) const;
  void Check(CommandIndex index, const lockservice::GetLock& get,
             const lockservice::LockView& view) const;
  void Check(CommandIndex index, const lockservice::GetSession& get,
             const lockservice::SessionView& view) const;
  void CheckWhole(const lockservice::Query& query, const lockservice::ReadResult& result) const;
  void CheckPage(const lockservice::ReadEvents& read, const lockservice::ReadResult& result) const;
  void CheckToldLogTime(LogTime reached);
  void OnLocalResult(const lockservice::RequestBody& request, Time received,
                     const lockservice::StaleResult& result);

  // Who held an exclusive lock from a command on; none: nobody.
  struct Change {
    CommandIndex from{};
    std::optional<lockservice::Holder> holder{};
  };
  [[nodiscard]] std::optional<lockservice::Holder> HolderAt(CommandIndex index,
                                                            const std::string& name) const;
  [[nodiscard]] lockservice::Token LastTokenAt(CommandIndex index) const;

  // What renewed a session by this request, seen again, does not renew it again: its first receipt.
  using Renewal = std::variant<LockSpec::Call, Nonce>;
  static std::optional<Renewal> RenewalOf(const lockservice::RequestBody& request);
  void OnRenewed(SessionId session, const lockservice::RequestBody& request, Time received);

  LockJudgeOptions options_;
  SessionSpec spec_;
  const EventQueue* queue_ = nullptr;
  const GlobalLog* log_ = nullptr;
  std::vector<const Believer*> believers_;
  std::vector<LockSpectator*> spectators_;
  CommandIndex current_{};        // the command that the specification is at
  std::deque<Applied> expected_;  // of commands that no node has applied yet
  CommandIndex checked_{};

  std::map<LockSpec::Call, std::string> asked_;  // and what
  std::map<Renewal, Time> first_received_;
  std::set<LockSpec::Call> executed_;
  LockSpec::Call executing_{};  // the last of them
  std::map<LockSpec::Call, Final> finals_;
  std::set<LockSpec::Call> disclaimed_;
  std::map<SessionId, KnownSession> sessions_;
  std::map<lockservice::LeaseId, Time> leases_owed_;  // none may expire earlier
  // What a read has said, and when it was received. Clients count a lease's time left from it.
  struct ToldLogTime {
    LogTime told{};
    Time received{};
    [[nodiscard]] LogTime MostAt(Time now) const {
      return told + ClockDrift{}.Lengthen(now - received);
    }
  };
  std::optional<ToldLogTime> told_log_time_;  // the one that allows the least
  std::map<std::string, std::vector<Change>> changes_;
  std::vector<std::pair<CommandIndex, Grant>> grants_;  // token 1 first; a revision has no name
  Acknowledgements acknowledgements_;
  Ballot led_{};                       // by the latest leader
  bool is_led_ = false;                // still
  std::optional<Time> runs_since_{};   // log time, while it leads
  std::optional<Time> works_since_{};  // consensus, after the healing
  Totals totals_;
};

}  // namespace paxos::sim
