// What a leader does for sessions. It gathers keep-alives into a few Renew commands (S03), and it
// proposes a Tick when its log time has passed the deadline of a session. What these commands do is
// decided when they are applied.
//
// A Tick also stores the time of an idle log. Without it, each new leader would count from the last
// entry, and leaders that change more often than a dead session's TTL would keep it alive for ever.
//
//   KeepAlive* --> gathered --round--> RenewSessions proposed --chosen here, applied--> kAlive or
//       |                                       |                                       kExpired
//       '------------- leadership lost ---------'-- any other outcome --> kRetry
//
// A round begins at most once per min(renew_period_max, shortest TTL / 10), and not before the
// previous one has its outcome. After a quiet period, the first keep-alive begins one at once. A
// keep-alive is answered as alive or expired only when its entry was chosen in this leader's own
// ballot (ProposalChosen), and is applied or foreseen. So no deposed leader can say that a session
// lives.
//
// The keeper reads no clock and calls nobody. Its owner does this in each turn:
//
//   keeper.KeepAlive(session, tag);                             for each request while leading
//   while (auto command = keeper.NextCommand(id, now, leader_log_time, table)) {
//     node.Propose(now, id, EncodeCommand(*command));           id: fresh for each call
//   }
//   keeper.OnProposal(now, outcome, reply);                     for each outcome of the node
//   keeper.OnLeadershipLost();                                  when the node leads no more
//   for (answer : keeper.TakeAnswers()) ...;
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "paxos/output.h"
#include "paxos/session/command.h"
#include "paxos/session/server_options.h"
#include "paxos/session/table.h"
#include "paxos/time.h"

namespace paxos {

// Names a keep-alive; chosen by the caller, echoed in its answer.
using KeepAliveTag = StrongId<struct KeepAliveTagTag>;

enum class KeepAliveOutcome : std::uint8_t {
  kAlive,    // renewed
  kExpired,  // the session has ended
  kRetry,    // unknown here: ask again, perhaps another node
};
const char* Name(KeepAliveOutcome outcome);
inline std::string ShortText(KeepAliveOutcome outcome) { return Name(outcome); }

struct KeepAliveAnswer {
  KeepAliveTag tag{};
  SessionId session{};
  KeepAliveOutcome outcome = KeepAliveOutcome::kRetry;
  CommandIndex index{};  // of the Renew that says so; 0 with kRetry
  friend bool operator==(const KeepAliveAnswer&, const KeepAliveAnswer&) = default;
};

class SessionKeeper {
 public:
  explicit SessionKeeper(const SessionKeeperOptions& options);

  // Each keep-alive gets exactly one answer, in TakeAnswers.
  void KeepAlive(SessionId session, KeepAliveTag tag);

  // The next command to propose now, under `id`; none when there is nothing more to do.
  // `leader_log_time` is what this leader would stamp on an entry now; none while it cannot
  // propose.
  std::optional<SessionCommand> NextCommand(ProposalId id, Instant now,
                                            std::optional<LogTime> leader_log_time,
                                            const SessionTable& table);

  // NextCommand and NextWakeup for a leader whose table is lent to a worker: no Ticks.
  std::optional<SessionCommand> NextRenewal(ProposalId id, Instant now);
  [[nodiscard]] Instant NextRenewalDue(Instant now) const;
  // The Renew `id` is chosen as command `index`, and will surely find these sessions alive.
  void OnForeseen(ProposalId id, CommandIndex index, const std::vector<SessionId>& alive);

  // The outcome of any proposal and the reply of its Apply, as NodeEvents::OnProposal gets them;
  // each command must get one. False: the proposal is not one of the keeper's.
  bool OnProposal(Instant now, const Done& outcome, const std::optional<std::string>& reply);

  // [T1] While the node has a backlog, a round does not wait for the outcome of the
  // previous one. Log time runs on, so a Tick would end a session whose keep-alive came in time.
  void OnBacklog(std::uint64_t bytes) { has_backlog_ = bytes > 0; }

  // Everything without an answer is answered kRetry. Outcomes of what was proposed may follow.
  void OnLeadershipLost();

  // The answers since the last call, in order.
  [[nodiscard]] std::vector<KeepAliveAnswer> TakeAnswers();

  // When NextCommand may have something to say if nothing else happens until then.
  [[nodiscard]] Instant NextWakeup(Instant now, std::optional<LogTime> leader_log_time,
                                   const SessionTable& table) const;

 private:
  using Gathered = std::map<SessionId, std::vector<KeepAliveTag>>;

  [[nodiscard]] bool MayBeginRound() const;
  [[nodiscard]] Duration RenewPeriod(const SessionTable& table) const;
  [[nodiscard]] std::optional<LogTime> TickDue(const SessionTable& table) const;
  [[nodiscard]] std::optional<LogTime> TickDueForSessions(const SessionTable& table) const;
  RenewSessions NextRenew(ProposalId id);
  void AnswerRenewed(const Gathered& asked, const SessionsRenewed& renewed, CommandIndex index);
  void AnswerRetry(const Gathered& asked);
  void Answer(SessionId session, const std::vector<KeepAliveTag>& tags, KeepAliveOutcome outcome,
              CommandIndex index);

  SessionKeeperOptions options_;
  Gathered gathered_;                            // for the next round
  Gathered round_;                               // of this round, not yet proposed
  std::map<ProposalId, Gathered> renewing_;      // of this round, proposed
  std::size_t unanswered_ = 0;                   // tags in the three
  Instant next_round_{};                         // not before
  Duration period_ = options_.renew_period_max;  // as the table was last seen
  bool has_backlog_ = false;
  std::optional<ProposalId> ticking_;
  Instant next_tick_{};  // not before
  std::vector<KeepAliveAnswer> answers_;
};

}  // namespace paxos
