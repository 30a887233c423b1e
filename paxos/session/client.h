// The client half of sessions, for any state machine. It finds the leader, sends each call until it
// has an answer, and knows how long its session is surely alive. Payloads are bytes.
//
//   user:  Open, Call, Ask, ...            ->  SessionClient  ->  TakeEnded: what became of calls
//   owner: OnConnected, OnAnswer, ...      ->  Advance(now)   ->  TakeOutput: connect, send, states
//                                                             ->  next_wakeup
//
// It reads no clock and opens no socket, and its random numbers come from a seed. Calls and inputs
// are only noted. Call Advance(now) after them, or at the end of a turn: it connects, renews,
// sends, and gives up what is late. Read `now` before you carry out the output (S01).
//
// A client has one session at a time, on one connection, with any number of calls. It promises:
//  S01  The session is surely alive until valid_until. That is the first sending of a request,
//       + TTL (1 - rho) - epsilon, for the newest request whose answer proves the session alive.
//  S08  A call is sent with the same (session, seq) until it has its final answer, whatever
//       happens to connections and leaders [X1]. If a server refuses a call that was sent more than
//       once, another sending may still be on its way. So the client cancels the call first, and
//       reports the refusal only if the cancel came first in the log.
//  S14  A call that may wait ends as exactly one of answered, timed out and cancelled. If no
//       server answers, it ends as session lost at valid_until. An answer that comes after that
//       is reported as one that nobody waits for.
//  S15  The session is safe, then in jeopardy when validity has passed, then safe again or lost.
//       Only a server can say that it is lost. It stays lost: open another one.
//
// A server that has just been connected gets only one call at first (client_link.h). So while there
// is no leader, a thousand calls do not travel from server to server.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "paxos/base/random.h"
#include "paxos/session/client/ended_call.h"
#include "paxos/session/client/expectation.h"
#include "paxos/session/client/options.h"
#include "paxos/session/client/pending_calls.h"
#include "paxos/session/client/renewals.h"
#include "paxos/session/client/retries.h"
#include "paxos/session/client/ties.h"
#include "paxos/session/client_call_table.h"
#include "paxos/session/client_link.h"
#include "paxos/session/client_validity.h"
#include "paxos/session/protocol.h"

namespace paxos {

// Everything to be done, in this order: leave, connect, send, tell.
struct SessionClientOutput {
  std::optional<LinkId> disconnect{};  // close it; no event follows
  std::optional<Connect> connect{};    // answer with OnConnected or OnDisconnected
  std::vector<SessionRequest> send{};  // on the connection that is up
  std::vector<StateChange> states{};
};

class SessionClient {
 public:
  SessionClient(const SessionClientOptions& options, CalledService service);

  // ---- calls. Each ends exactly once for its user; options bound how many there may be.
  //
  // One session at a time: kRefused while one is open or being opened.
  CallId Open(Instant now, std::chrono::milliseconds ttl, std::optional<Duration> timeout = {});
  // Goes on with a session that another process opened, from `first_seq` on, which must be above
  // every seq used in it; the other process cannot make calls from then on. None: nobody is cut
  // off, and the session is kept alive (Ensure) and can be closed, but calls in it are kRefused.
  // Its validity begins with the first answer. `ttl` as Open returned it; less is safe, so if
  // nobody remembers it, the servers' floor (SessionTableOptions::ttl_min).
  void Adopt(SessionId session, std::chrono::milliseconds ttl,
             std::optional<std::uint64_t> first_seq);
  // What the session holds is not believed held from here on.
  CallId Close(Instant now, std::optional<Duration> timeout = {});
  // A command of the state machine, once. Made while the session opens, it is sent once it is open.
  // Calls leave in their order, but one that is sent again, or to a leader that is catching up, may
  // take effect after a later one.
  CallId Call(Instant now, std::string payload, WhenLate when_late,
              std::optional<Duration> timeout = {});
  // The same for a call that nobody waits for, such as one that undoes another. It is made however
  // many calls are pending. False: it is not made, since no session is open.
  bool CallUnheard(std::string payload);
  // A question needs no session. If a server answers CallWaits, the question stays open: a watch,
  // say. What the server sends for it from then on passes this class by. The question is asked
  // again every wait_check_interval and on each new connection, until StopAsking or its timeout.
  // The server is not told of these two: it may end a watch when the connection closes, or by a
  // call of your own.
  CallId Ask(Instant now, std::string payload, std::optional<Duration> timeout = {});
  // The question ends as kCancelled.
  void StopAsking(CallId question);
  // S16: completes once that much validity is left; renews if needed. Without a `timeout` it also
  // ends, as kOverloaded, when three answers one after the other came too late to leave so much.
  CallId Ensure(Instant now, Duration min_remaining, std::optional<Duration> timeout = {});
  // Only a call with WhenLate::kWithdraw is affected: it ends as answered or cancelled.
  void Cancel(Instant now, CallId call);
  // Ends at once: for what the user's own rules forbid.
  CallId Fail(CallFailure why, std::string message);

  // ---- from the network
  void OnConnected(LinkId link);
  // For the library's own protocols, which tie a session to its cluster (tie.h).
  void OnConnectedWithTies(LinkId link);
  // Or could not be connected.
  void OnDisconnected(Instant now, LinkId link);
  void OnAnswer(Instant now, LinkId link, RequestId id, const SessionAnswer& answer);
  // Does what OnAnswer does for a CallAnswered, for an owner that has not decoded the answer.
  void OnReply(Instant now, LinkId link, RequestId id, std::string_view reply);
  // The server says that it is working on what it owes. It is not left for an answer_timeout.
  void OnBusy(Instant now, LinkId link) {
    if (link_.IsUp() && link_.IsCurrent(link)) retries_.OnBusy(now);
  }
  // The client addresses of all servers, however your service makes them known. Say them whenever
  // the members change, and the client finds its cluster also after all `endpoints` have gone.
  void SetServers(const std::vector<std::string>& addresses) { link_.SetServers(addresses); }
  // For a client that only asks questions: the server to prefer, such as a read replica. Others
  // answer while it cannot. Empty: none.
  void SetHome(const std::string& address) { link_.SetHome(address); }
  // The machine was suspended since the last input. Renews before it trusts what it believed.
  void OnResume(Instant now) { validity_.OnResume(now); }

  // ---- the end of a turn
  void Advance(Instant now);
  // Gives the requests to `send` in place of the output, which saves a copy of each. They are for
  // the connection that is up. `send` must not call the client.
  using Send = std::function<void(RequestId id, const SessionRequestBody& body)>;
  void AdvanceAndSend(Instant now, const Send& send);
  [[nodiscard]] std::vector<EndedCall> TakeEnded();
  [[nodiscard]] SessionClientOutput TakeOutput();
  // Whether TakeOutput would give anything.
  [[nodiscard]] bool has_output() const {
    return output_.disconnect || output_.connect || !output_.send.empty() ||
           !output_.states.empty();
  }
  // Only the `send` of the output. While there is some, no `disconnect` or `connect` is due before.
  [[nodiscard]] std::vector<SessionRequest> TakeRequests();
  [[nodiscard]] bool has_requests() const { return !output_.send.empty(); }
  // When Advance wants to be called; earlier calls do no harm.
  [[nodiscard]] Instant next_wakeup() const;

  // ---- what it is like
  [[nodiscard]] const ClientValidity& validity() const { return validity_; }
  // The call has not ended.
  [[nodiscard]] bool IsPending(CallId call) const {
    return calls_.Contains(call) || ensures_.contains(call);
  }
  [[nodiscard]] std::size_t pending() const { return calls_.size(); }
  // The instance id that the last connection's server has told; 0: none.
  [[nodiscard]] InstanceId instance() const { return ties_.instance(); }

  // ---- internal, for net::detail::LeaderConnection
  [[nodiscard]] const ClientLink& link() const { return link_; }
  [[nodiscard]] detail::Expectation Expect() const;
  // The server has answered a probe, and leads. As after OnBusy, no call times out for a while.
  void OnLeaderAlive(Instant now, LinkId link) {
    if (link_.IsUp() && link_.IsCurrent(link)) retries_.OnAlive(now);
  }
  // The server has given no sign of life for Expectation::patience.
  void OnSilent(Instant now, LinkId link);
  // Another server has named the leader. False: the client is there already, or on its way.
  bool OnNewLeader(Instant now, const std::string& address);
  // [N3] Another cluster has taken the place of its own. The session is lost. Without one, no call
  // was sent, and all end as cancelled.
  void OnOtherCluster();
  // Before OnConnected: the server is reached only through the one at `address`.
  void OnRelayedBy(LinkId link, const std::string& address) {
    if (link_.IsCurrent(link)) link_.OnRelayedBy(address);
  }

 private:
  // ---- what follows from an input
  void LeaveServer(Instant now);
  void ForgetConnection();
  void ReportState(Instant now);
  void RenewIfDue(Instant now);
  void SendReady(Instant now, const Send& send);
  [[nodiscard]] std::optional<CallId> NextToSend() const;
  void SendOne(Instant now, CallId id, const Send& send);
  [[nodiscard]] bool WantsServer() const;
  [[nodiscard]] Instant NextKeepAlive() const;
  [[nodiscard]] Duration PatienceFor(const ClientCall& call) const;

  // ---- ties
  void TieSession(const detail::Tie& tie);
  void TieIfConfirmed();

  // ---- calls
  CallId Submit(Instant now, ClientCall&& call, std::optional<Duration> timeout);
  CallId FailForLackOfSession(Instant now);
  void Withdraw(Instant now, CallId id, Withdrawal why);
  void OnAlarm(Instant now, CallId id);
  void OnDeadline(Instant now, CallId id);
  void LoseSession();
  void EndSessionCalls(CallFailure why, const std::string& message);

  // ---- answers. A call is gone once it is completed.
  void On(Instant now, CallId id, const CommandResult& result);
  void On(Instant now, CallId id, const CallWaits& waiting);
  void On(Instant now, CallId id, const NotLeader& not_leader);
  void On(Instant now, CallId id, const RetryReason& reason);
  void On(Instant now, CallId id, const Refused& refused);
  void On(Instant now, CallId id, const QuestionAnswered& answered);
  void OnOpened(CallId id, const SessionResult& result);
  void OnRenewed(CallId id, const SessionResult& result);
  void OnCallResult(Instant now, CallId id, const SessionResult& result);
  void CompleteAnswered(CallId id, ClientCall& call, std::string_view reply);
  void OnCancelResult(Instant now, CallId id, const SessionResult& result);
  void OnSessionError(Instant now, CallId id, SessionError error);
  void NoteWaiting(CallId id);
  void Rest(Instant now, CallId id, Duration longest, Duration more = {});

  SessionClientOptions options_;
  CalledService service_;
  Random random_;
  ClientLink link_;
  ClientValidity validity_;
  detail::PendingCalls calls_;
  detail::Retries retries_;
  detail::KeepAlives keep_alives_;
  detail::Ensures ensures_;
  detail::ClientTies ties_;
  Instant acknowledged_elsewhere_ = Instant::min();  // on earlier connections
  std::optional<CallId> opening_;
  CallId renewal_{};      // the last call without effect, on behalf of ensures_
  bool may_call_ = true;  // no other process has adopted the session
  SessionClientOutput output_;
};

}  // namespace paxos
