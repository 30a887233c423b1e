// The lock service's client without its sockets. It reads no clock, and its random numbers come
// from a seed. The same class runs in programs (client_io.h) and in the simulator.
//
//   user:  Open, Acquire, Release, ...   ->  Client  ->  TakeOutput: connect, send, done, states
//   owner: OnConnected, OnResponse, ...  ->          ->  next_wakeup
//
// paxos::SessionClient finds the leader, repeats calls, and knows how long the session is surely
// alive (S01, S08, S15). This class adds what is about locks, by the tags of docs/locks/README.md:
//  S10  It counts what is held, and refuses a release more than there were acquires.
//  S14  A timed wait ends as exactly one of granted, timed out and cancelled. If no server
//       answers, it ends as session lost at valid_until. A grant that comes after that is given
//       back by the client.
//
// Each call gets exactly one Completion. The options say how many there may be.
//
// A call that can change something is finished in the background when its caller gives up, since a
// lock could otherwise stay held. A release too many is refused because it could undo an acquire
// that has no answer yet.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "lockservice/client/holdings.h"
#include "lockservice/client/near_server.h"
#include "lockservice/protocol.h"
#include "paxos/session/client.h"

namespace lockservice {

using paxos::CallId;
using paxos::Connect;
using paxos::LinkId;
using paxos::SessionState;
using paxos::StateChange;
using ClientOptions = paxos::SessionClientOptions;

// ---- what may be called ---------------------------------------------------------------------

struct AcquireOptions {
  std::string name{};
  OwnerId owner{};
  Queueing mode = Queueing::kWait;
  std::string note{};
  // S14: give up after this long; none = wait for ever.
  std::optional<paxos::Duration> timeout{};
};
struct ReleaseOptions {
  std::string name{};
  OwnerId owner{};
  Token token{};
  // Completes as kUnreachable after this long, but goes on trying while the session lives. As
  // kRefused if it is one release more than the grant had acquires (S10), also while an earlier one
  // is still being tried: to ask again is not needed.
  std::optional<paxos::Duration> timeout{};
};

struct LocalReadOptions {
  // A server whose state may be so old, or older, reads linearizably instead, which takes a quorum.
  // None: any age will do, also an unknown one.
  std::optional<paxos::Duration> max_age{};
};

// ---- what comes of it -----------------------------------------------------------------------

// kTimedOut and kCancelled: the lock is not held.
using paxos::CallError;
using paxos::CallFailure;
using paxos::Ensured;
using paxos::IsKnown;
using paxos::Name;
using paxos::ShortText;

// The servers do not permit it. With kRefused, nothing was done. With kSessionLost, they do not let
// this client use the session, and the client has given it up.
inline bool IsForbidden(const CallError& error) {
  const paxos::ErrorReason reason = ReasonOf(error);
  return reason == paxos::ErrorReason::kForbidden || detail::ForbidsSession(reason);
}

using CallResult = std::variant<CallError, paxos::SessionOpened, paxos::SessionClosed, Granted,
                                Busy, Released, Touched, LockError, ReadResult, StatusResult,
                                Ensured, Taken, Denied, Committed, StaleResult, Leased, Edited>;

struct Completion {
  CallId call{};
  CallResult result{};
  friend bool operator==(const Completion&, const Completion&) = default;
};

// Everything to be done, in this order: leave, connect, send, tell.
struct ClientOutput {
  std::optional<LinkId> disconnect{};  // close it; no event follows
  std::optional<Connect> connect{};    // answer with OnConnected or OnDisconnected
  std::vector<Request> send{};         // on the connection that is up
  std::vector<StateChange> states{};
  std::vector<Completion> done{};

  [[nodiscard]] bool empty() const {
    return !disconnect && !connect && send.empty() && states.empty() && done.empty();
  }
};

class Client {
 public:
  explicit Client(const ClientOptions& options);

  // ---- calls. `now` is read before the output is carried out (S01).
  // One session at a time: kRefused while one is open or being opened.
  CallId Open(paxos::Instant now, std::chrono::milliseconds ttl,
              std::optional<paxos::Duration> timeout = std::nullopt);
  // Goes on with a session that another process opened, from `first_seq` on, which must be above
  // every seq used in it; the other process cannot make calls from then on. None: nobody is cut
  // off, and the session is kept alive (Ensure) and can be closed, but calls in it are kRefused.
  // Its validity begins with the first answer. `ttl` as Open returned it; less is safe, so if
  // nobody remembers it, the servers' floor (SessionTableOptions::ttl_min).
  void Adopt(paxos::Instant now, paxos::SessionId session, std::chrono::milliseconds ttl,
             std::optional<std::uint64_t> first_seq);
  // What the session holds is not believed held from here on.
  CallId Close(paxos::Instant now, std::optional<paxos::Duration> timeout = std::nullopt);
  CallId Acquire(paxos::Instant now, AcquireOptions acquire);
  CallId Release(paxos::Instant now, ReleaseOptions release);
  CallId Touch(paxos::Instant now, std::optional<paxos::Duration> timeout = std::nullopt);
  CallId Read(paxos::Instant now, Query query,
              std::optional<paxos::Duration> timeout = std::nullopt);
  // Any operation of objects/operation.h. At its `timeout` or by Cancel, a Take, also that of a
  // lease, is withdrawn as an acquire is (S14); the others complete as kUnreachable and go on. What
  // a call turns out to have taken after it has completed with an error is given back. While the
  // log's level is too low for it, the call completes as kOverloaded with the message kNotUpgraded.
  //
  // Holds() knows only of Acquire. A Take is surely held from Taken until its Give is called,
  // whenever the session is safe.
  CallId Call(paxos::Instant now, Operation operation,
              std::optional<paxos::Duration> timeout = std::nullopt);
  // S23: from whichever server is connected, also without a quorum. Completes with a StaleResult,
  // which proves nothing about the session or about what it holds (S01). A Check is read
  // linearizably all the same (S05), and a ReadEvents does not wait.
  CallId ReadLocal(paxos::Instant now, Query query, LocalReadOptions options = {},
                   std::optional<paxos::Duration> timeout = std::nullopt);
  // As ReadLocal without a greatest age, but a Check is read locally too.
  CallId ReadStale(paxos::Instant now, Query query,
                   std::optional<paxos::Duration> timeout = std::nullopt);
  // The read completes as kCancelled: for a ReadEvents that waits.
  void StopReading(paxos::Instant now, CallId read);
  CallId Status(paxos::Instant now, std::optional<paxos::Duration> timeout = std::nullopt);
  // S16: completes once that much validity is left; renews if needed. Without a `timeout` it also
  // ends, as kOverloaded, when three answers one after the other came too late to leave so much.
  CallId Ensure(paxos::Instant now, paxos::Duration min_remaining,
                std::optional<paxos::Duration> timeout = std::nullopt);
  // The acquire completes as granted or cancelled; other calls are not affected. No completion of
  // its own.
  void Cancel(paxos::Instant now, CallId acquire);

  // ---- from the network
  void OnConnected(paxos::Instant now, LinkId link);
  // For a server of the lock service. Only then is the session tied to its cluster
  // (paxos/session/tie.h).
  void OnConnectedWithTies(paxos::Instant now, LinkId link);
  // Or could not be connected.
  void OnDisconnected(paxos::Instant now, LinkId link);
  void OnResponse(paxos::Instant now, LinkId link, const Response& response);
  // The client addresses of the cluster's members, whenever they are known to have changed.
  void SetServers(const std::vector<std::string>& addresses) { calls_.SetServers(addresses); }
  // As SessionClient::SetHome, for a client that only reads.
  void SetHome(const std::string& address) { calls_.SetHome(address); }
  void OnTime(paxos::Instant now);
  // The machine was suspended since the last input. Renews before it trusts what it believed.
  void OnResume(paxos::Instant now);

  [[nodiscard]] ClientOutput TakeOutput();
  [[nodiscard]] bool has_output() const {
    return !done_.empty() || batched_at_ || calls_.has_output();
  }
  // When OnTime wants to be called; earlier calls do no harm.
  [[nodiscard]] paxos::Instant next_wakeup() const;

  // ---- beliefs
  [[nodiscard]] SessionState state(paxos::Instant now) const {
    return calls_.validity().state(now);
  }
  [[nodiscard]] std::optional<paxos::SessionId> session() const { return calls_.validity().id(); }
  [[nodiscard]] std::chrono::milliseconds ttl() const { return calls_.validity().ttl(); }
  // The session is surely alive before this (S01). Long ago if there is none.
  [[nodiscard]] paxos::Instant valid_until() const { return calls_.validity().valid_until(); }
  // This owner's token of the lock, if it surely holds it now.
  [[nodiscard]] std::optional<Token> Holds(std::string_view name, OwnerId owner,
                                           paxos::Instant now) const;
  [[nodiscard]] const std::map<HoldingKey, Holding>& holdings() const { return holdings_.all(); }
  [[nodiscard]] std::size_t pending() const { return calls_.pending(); }
  // The instance id that the last connection's server has told; 0: none.
  [[nodiscard]] paxos::InstanceId instance() const { return calls_.instance(); }
  // How often a linearizable read or an Open was answered by another cluster than the one before.
  // Indexes, versions and positions from before such a change mean nothing after it.
  [[nodiscard]] std::uint64_t cluster_changes() const { return cluster_changes_; }

  // ---- for ClientLoop. TakeOutput has what comes of its inputs.
  [[nodiscard]] paxos::SessionClient& session_client() { return calls_; }

  // ---- for lockd's doors
  // Makes a Call of an operation that passes ValidateNewOperation, and is no Acquire or Release.
  CallId CallValid(paxos::Instant now, const Operation& operation,
                   std::optional<paxos::Duration> timeout);
  // Makes such a call too, but it is sent only with the next input or output, together with the
  // others of its turn. So a read or a Close that follows may overtake it.
  CallId CallInBatch(paxos::Instant now, const Operation& operation,
                     std::optional<paxos::Duration> timeout);
  // Before TakeOutput: gives the requests to the connected server, which is in this process.
  void SendNear(paxos::Instant now, detail::NearServer::Port& port);
  [[nodiscard]] bool has_requests() const { return batched_at_ || calls_.has_requests(); }
  // Only notes a CommandResult. One OnTime must follow the results of a turn, and completes them.
  void NoteResult(paxos::Instant now, LinkId link, RequestId id,
                  const paxos::SessionAnswer& result) {
    calls_.OnAnswer(now, link, id, result);
  }
  // Notes a CallAnswered in that way.
  void NoteReply(paxos::Instant now, LinkId link, RequestId id, std::string_view reply) {
    calls_.OnReply(now, link, id, reply);
  }

 private:
  // The end of every input: what came of it, and what follows. `answer`: to a read.
  void Advance(paxos::Instant now, const ResponseBody* answer = nullptr);
  void Hear(const ResponseBody* answer);
  CallId Submit(paxos::Instant now, const Operation& operation, paxos::WhenLate when_late,
                std::optional<paxos::Duration> timeout);
  void OnReply(const paxos::EndedCall& call, const std::string& payload);
  void OnGranted(const paxos::EndedCall& call, const lockservice::Acquire& acquire, Token token);
  void GiveBackTaken(const Operation& asked, const OperationReply& reply);
  void OnReleased(const lockservice::Release& release, const OperationReply& reply);
  void OnRead(const paxos::EndedCall& call, const ResponseBody& answer);
  void NoteAnsweringCluster();
  void Complete(const paxos::EndedCall& call, CallResult&& result);

  paxos::SessionClient calls_;
  Holdings holdings_;
  std::vector<Completion> done_;
  // The calls of CallValid since the last output, ascending. A call that leaves later, or again, is
  // decoded and checked as any other.
  std::vector<std::pair<CallId, detail::Burden>> valid_calls_;
  std::optional<paxos::Instant> batched_at_;  // of the last CallInBatch, unless it is sent
  std::string why_session_is_forbidden_;      // empty: it is not
  paxos::InstanceId answered_by_{};
  std::uint64_t cluster_changes_ = 0;
};

// ---- descriptions ---------------------------------------------------------------------------

PAXOS_SERIALIZE(Completion, call, result);

}  // namespace lockservice
