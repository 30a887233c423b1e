// The server half of sessions, for any state machine. It stands between the connections of clients
// and a Node: it passes commands on to the node, remembers who is owed which answer, and does what
// a leader must do for sessions. Payloads are bytes.
//
//   Submit(command) ─> pending ─> Node::Propose ─> chosen, applied ──> OnAnswer(asker, result)
//                         │                            └─ no reply: ──> OnAnswer(asker, CallWaits)
//                         │                  another command ends it ─> OnAnswer(asker, result)
//   Read(look) ───────> pending ─> Node::Read ─────> may be read ────> look(asker)
//   ReadLocal(look) ──> at once, if the state is young enough ────> look(asker, age)
//
// It reads no clock and opens no socket. The owner passes inputs in as they come, and calls Drain
// at the end of each turn of its loop. Messages from other nodes, and what the disk and the links
// report, go to node() directly.
//
// Every request gets one final answer. A caller whose call has to wait is told so first. If a
// client comes back on a new connection and repeats its call, the answer goes to the new connection
// [X1]. A server that stops leading answers everything that it still owes at once, so that clients
// can go elsewhere. When a bound is reached, the answer says so.
//
// A service may also send more to a client at any time, for example the events of a watch: an Asker
// names a connection and a request, and stays valid as long as the connection.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "paxos/node.h"
#include "paxos/session/keeper.h"
#include "paxos/session/leader_news.h"
#include "paxos/session/pending_requests.h"
#include "paxos/session/request_table.h"
#include "paxos/session/server_options.h"
#include "paxos/session/state_age.h"
#include "paxos/session/table.h"
#include "paxos/session/terms_keeper.h"

namespace paxos {

// A CommandResult whose result is encoded: the bytes that the session table gave leave as they are.
struct EncodedResult {
  std::string result{};  // a SessionResult
  CommandIndex index{};
};

using ServerAnswer = std::variant<EncodedResult, CallWaits, NotLeader, RetryReason, Refused>;

// Appends the bytes of the SessionAnswer that this is.
void AppendAnswer(const ServerAnswer& answer, std::string* out);
// The bytes of the SessionResponse, for a service without a protocol of its own.
std::string EncodeResponse(RequestId id, const ServerAnswer& answer);

// Who owns the connections.
class SessionServerEvents {
 public:
  virtual ~SessionServerEvents() = default;
  // Told from within inputs and Drain; must not call the server then.
  virtual void OnAnswer(const Asker& asker, ServerAnswer answer) = 0;
};

class SessionServer final : private NodeEvents {
 public:
  // `machine` is what the sessions' calls are for. `observer`, if any, is told everything the node
  // tells this server, first. All must outlive it, and `options` be valid.
  SessionServer(const SessionServerOptions& options, SessionStateMachine& machine, Storage& storage,
                Transport& transport, SessionServerEvents& events, NodeEvents* observer = nullptr);

  // Recovers and replays, as Node::Start. Before any input.
  Status Start(Instant now, const std::function<void(Slot at, Slot of)>& replay_progress = {});

  // ---- inputs
  // Open, Call, Cancel or Close. `urgency` of a Call says whether it gives back what others wait
  // for: then it is taken when the log has no room for anything new. Cancel and Close always are.
  void Submit(Instant now, const Asker& asker, const SessionCommand& command,
              Urgency urgency = Urgency::kUser);
  // The same for a call whose Apply is to be told CallContext::user.
  void SubmitAs(Instant now, const Asker& asker, const std::string& user, const SessionCall& call);
  // Instead of Submit, for a call that the service does not want to let in. The asker is told `why`
  // only if no server has taken an earlier sending of the call that can still take effect: this
  // costs a read. If one has, the asker gets what that call is owed.
  void Refuse(Instant now, const Asker& asker, SessionCall call, Refused why);
  // Answered when a command has renewed it, with many others (S03).
  void OnKeepAlive(Instant now, const Asker& asker, SessionId session);
  // `look` is called, once, when the state includes everything that was acknowledged before now
  // [R1], and answers. If this node neither leads nor reaches a leader, the asker is told so
  // instead. A new leader first waits until an entry of its own is chosen. From then on, nothing
  // that earlier leaders have left can take effect [V1], and LeaderLogTime can be relied on [T1].
  void Read(Instant now, const Asker& asker, Look look);
  // `look` is called at once, also if there is no leader, and is told the age of the state [R2].
  // But unless that is known to be below `max_age`, this is a Read, and the age is 0. With a
  // `max_age`, it is also a Read on a new leader whose reads wait.
  void ReadLocal(Instant now, const Asker& asker, std::optional<Duration> max_age, LocalLook look);
  // With NotLeader, for a request that only the leader should judge.
  void AnswerWhereToAsk(const Asker& asker);
  // What it asked is forgotten, but for the calls that are on their way through the log.
  void OnDisconnect(ConnectionId connection);
  void OnTime(Instant now);
  // Receive, OnDurable, OnWriteFailed, OnLinkUp and OnLinkDown are the node's.
  [[nodiscard]] Node& node() { return node_; }

  // ---- the end of a turn
  void Drain(Instant now);
  [[nodiscard]] Instant next_wakeup() const;

  // How the state is frozen for a snapshot; before Start. If nobody says, it is copied.
  void FreezeBy(Freezer freezer) { sessions_.FreezeBy(std::move(freezer)); }

  // ---- what it is like
  [[nodiscard]] const Node& node() const { return node_; }
  [[nodiscard]] const SessionTable& sessions() const {
    PAXOS_CHECK("WORKER", !node_.IsMachineLent());
    return sessions_;
  }
  [[nodiscard]] bool IsLeading() const { return !node_.failed() && node_.replica().IsLeading(); }
  // The last command that was applied, and the log's time then.
  [[nodiscard]] CommandIndex applied() const { return applied_; }
  [[nodiscard]] LogTime log_time() const { return log_time_; }
  // What the log's time would be by now; none if this node does not lead. In the `look` of a Read
  // it is a bound: counted from the question, the log's time will not run ahead of it by more than
  // the drift of clocks [T1]. Elsewhere a new leader's may be too early.
  [[nodiscard]] std::optional<LogTime> LeaderLogTime() const;
  // The state has everything that was acknowledged longer ago [R2]. None: the server cannot tell.
  [[nodiscard]] std::optional<Duration> AgeAt(Instant now) const { return age_.At(now); }
  // It leads, and an entry of its own is applied. So nothing that earlier leaders have left can
  // take effect any more [V1].
  [[nodiscard]] bool IsEstablished() const { return IsLeading() && !AwaitsOwnEntry(); }
  // [K3] The node ends with this turn. A `look` must ask after it has read a machine on disk, and
  // must not tell what it has read then.
  [[nodiscard]] bool HasDatabaseFailed() const { return database_ && !database_->failure().ok(); }
  // Requests that are owed an answer.
  [[nodiscard]] std::size_t pending() const { return requests_.size(); }

  // ---- internal, for a Service and its ApplyScheduler
  // [U3] Before Start: as a leader it looks after the terms of the log.
  void KeepTerms(detail::OwnTerms own) { terms_.emplace(node_, std::move(own)); }
  // Null without KeepTerms.
  [[nodiscard]] detail::TermsKeeper* terms() { return terms_ ? &*terms_ : nullptr; }
  [[nodiscard]] const detail::TermsKeeper* terms() const { return terms_ ? &*terms_ : nullptr; }
  // Submits a call as its client has encoded it. `command` must be a SessionCommand with that key.
  void SubmitEncoded(Instant now, const Asker& asker, const CallKey& key, std::string_view command);
  // Until then, a read that cannot be confirmed is told to try again here, and not at the leader.
  void KeepReadersUntil(Instant time) { keeps_readers_until_ = time; }
  [[nodiscard]] Instant time_of_input() const { return now_; }
  [[nodiscard]] const detail::PendingRequests& requests() const { return requests_; }
  // Answers the keep-alives of a Renew that is not applied yet, and will find these alive [T1].
  void ConfirmRenewal(ProposalId id, CommandIndex index, const std::vector<SessionId>& alive) {
    keeper_.OnForeseen(id, index, alive);
    AnswerKeepAlives();
  }

  // ---- internal, for a port for clients
  // This node too, if it leads. 0: it knows none.
  [[nodiscard]] NodeId KnownLeader() const;
  [[nodiscard]] detail::LeaderNews DescribeLeader() const;

 private:
  std::optional<ProposalId> Admit(Instant now, const Asker& asker, std::optional<CallKey> call);
  void Propose(const Asker& asker, ProposalId id, Command command, Urgency urgency);
  bool Attach(const CallKey& call, const Asker& asker);
  void ProposeDuties();
  void FollowTerms();
  void ProposeTerms(Command command);
  void CorrectClock();
  Command TakeClockCorrection();
  [[nodiscard]] bool IsFounding() const { return terms_ && terms_->IsFounding(); }
  void CheckAge();
  [[nodiscard]] bool AwaitsOwnEntry() const;
  void FinishRead(PendingId id);
  bool FinishEarlyReads();  // whether there were any

  // ---- NodeEvents
  void OnApplied(const ApplyContext& context, const Applied& applied) override;
  void OnRestored(const SnapshotInfo& snapshot) override;
  void OnSnapshotLost(const Status& why) override;
  void OnProposal(const Done& outcome, const std::optional<std::string>& reply) override;
  void OnRead(const Done& outcome) override;
  void OnRole() override;
  void OnMembers() override;
  void OnRemoved() override;
  void OnFailed(const Status& why) override;

  void OnChosen(PendingId id, CommandIndex index, const std::optional<std::string>& reply);
  void AnswerNotDone(PendingId id, ServerAnswer answer);
  void AnswerKeepAlives();
  void AnswerAllNotLeader();
  [[nodiscard]] bool IsHandingOver() const;
  void AnswerHeldBack();
  void Answer(const Asker& asker, ServerAnswer&& answer);
  [[nodiscard]] ServerAnswer WhyRefused(Refusal why, std::optional<NodeId> leader) const;
  [[nodiscard]] NotLeader WhereToAsk(std::optional<NodeId> leader) const;
  [[nodiscard]] std::string ClientAddressOf(NodeId node) const;

  const NodeId self_;
  const std::map<NodeId, std::string> client_addresses_;
  SessionServerEvents& events_;
  NodeEvents* const observer_;
  SessionTable sessions_;
  const DiskState* const database_ = sessions_.disk_state();
  SessionKeeper keeper_;
  detail::PendingRequests requests_;
  StateAge age_;
  Node node_;
  std::optional<detail::TermsKeeper> terms_;
  struct Deferred {
    ProposalId id{};
    Command command{};
    Urgency urgency{};
  };
  std::vector<Deferred> deferred_;  // while IsFounding
  Instant clock_checked_ = Instant::min();
  // Told where to ask once this node, which hands over, has heard its successor. If they were told
  // at once, they would find no leader and wait for longer.
  std::vector<Asker> held_back_;
  const std::size_t held_back_max_;
  std::vector<PendingId> early_reads_;  // confirmed while AwaitsOwnEntry or IsFounding
  Instant keeps_readers_until_ = Instant::min();
  Instant now_{};
  CommandIndex applied_{};
  LogTime log_time_{};
};

}  // namespace paxos
