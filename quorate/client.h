// A client of a service (service.h), and subscriptions to its events.
//
// A Client finds the leader, and repeats each call until it has the
// answer; the call takes effect once [X1]. Any thread may call it.
//
//   auto client = Client::Make({.servers = "10.0.0.1:7201,10.0.0.2:7201"});
//   Result<std::string> reply = (*client)->Call("add one").get();
//
// Each function comes with a future, with a callback, and as Async... with any completion token of
// Asio, for which you include quorate/asio.h. Status::IsSafeToRetry says whether to make a call
// again, and MayHaveTakenEffect whether it is known to have had no effect. These are the errors:
//   kTimeout          No answer came in time, or it was cancelled (ErrorReason::kCancelled).
//   kOverloaded       A bound was reached. Nothing was done; try again later.
//   kInvalidArgument  It was refused, and the message says why. Nothing was done. (Future::get also
//                     gives this code where it must not wait. The call goes on then.)
//   kInternal         The call has taken effect, but its reply was too large to be sent.
//   kForeign          The servers are another cluster of the same name, as after a restore. If the
//                     call had been sent, it may have taken effect in the former cluster.
//   kUnavailable      The client is being destroyed, or is a Service that has ended on the
//                     program's io_context. The callback is called at once, on the caller's
//                     thread, and must not try again.
//
// Calls that are under way together may take effect in any order. One that waits in the state
// machine holds up no other.
//
// If the first of ClientOptions::servers is a read replica, that answers questions and
// subscriptions, on a connection of their own. The voters do while it cannot, and it is tried again
// after 1 to 32 s. But while its machine is busy, and for 5 s more, questions wait for the replica.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "net/loop/cancel.h"
#include "net/service/future.h"
#include "net/service/local_answer.h"
#include "paxos/session/events.h"
#include "quorate/options.h"
#include "quorate/status.h"

namespace paxos::service {

class Caller;
namespace detail {
class NearPort;
}

// How long one call may take, or kNoTimeLimit. None: ClientOptions::timeout.
using TimeLimit = std::optional<Duration>;

class Client {
 public:
  // Starts the client. It connects when it is first used.
  static Result<std::unique_ptr<Client>> Make(const ClientOptions& options);
  // Ends what has no answer yet with kTimeout, and closes the session. Not from a callback. On
  // the program's io_context, it calls those callbacks itself, and does not wait for the cluster.
  virtual ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // What ServiceMachine::Apply replies. A call has at most ClientOptions::call_bytes_max, and a
  // reply 4 MiB. After ClientOptions::timeout its outcome is unknown: the client goes on sending
  // it.
  Future<std::string> Call(std::string call);
  void Call(std::string call, Callback<std::string> on_end);

  // A call that is withdrawn when its limit has passed, or when it is cancelled. The log decides
  // which came first. So you get the reply after all, or an error without effect: the call was
  // never applied, or it waited and the machine's OnCancel has dropped it. Only if the cluster does
  // not tell within another second is the outcome unknown.
  template <class Rep, class Period>
  Future<std::string> Call(std::string call, std::chrono::duration<Rep, Period> limit) {
    Future<std::string> future = MakeFuture<std::string>();
    Call(std::move(call), limit, future.setter());
    return future;
  }
  net::Cancel Call(std::string call, TimeLimit limit, Callback<std::string> on_end);

  // What ServiceMachine::Answer says. It sees every call that was answered before [R1].
  Future<std::string> Ask(std::string question);
  void Ask(std::string question, Callback<std::string> on_end);
  template <class Rep, class Period>
  Future<std::string> Ask(std::string question, std::chrono::duration<Rep, Period> limit) {
    Future<std::string> future = MakeFuture<std::string>();
    Ask(std::move(question), limit, future.setter());
    return future;
  }
  net::Cancel Ask(std::string question, TimeLimit limit, Callback<std::string> on_end);

  // The same from the state of the server that the client is connected to: at once, also without a
  // majority, and with the age of that state [R2]. But unless this is known to be below `max_age`,
  // the server reads as for Ask, and says the age 0.
  Future<LocalAnswer> AskLocal(std::string question, std::optional<Duration> max_age = {});
  void AskLocal(std::string question, std::optional<Duration> max_age,
                Callback<LocalAnswer> on_end);

  // After the events of all calls that were answered before: where a Subscription may begin.
  Future<EventPosition> AskForEventPosition();
  void AskForEventPosition(Callback<EventPosition> on_end);

  // Of the server that the client is connected to, also if there is no leader. To ask a certain
  // server, make a new client with its address alone.
  Future<NodeStatus> AskForStatus();
  void AskForStatus(Callback<NodeStatus> on_end);
  Future<MembersStatus> AskForMembers();
  void AskForMembers(Callback<MembersStatus> on_end);

  // ---- members [M1]. These end when the change is complete, however long that takes, with a
  // sentence that says what is true then. What they wait for is logged. A new server is added by
  // Service::Join.
  //
  // If a server of that name is still joining, Remove takes that back.
  Future<std::string> Remove(std::string name);
  void Remove(std::string name, Callback<std::string> on_end);
  // Makes that read replica a voter [M2]. It must be up, and have caught up.
  Future<std::string> Promote(std::string name);
  void Promote(std::string name, Callback<std::string> on_end);
  // Makes that server the leader. It fails if a healthy voter has a higher priority.
  Future<std::string> HandOver(std::string name);
  void HandOver(std::string name, Callback<std::string> on_end);
  // Any change of paxos/members/change.h, such as a new address or a priority.
  Future<std::string> ChangeMembers(MemberChange change);
  void ChangeMembers(MemberChange change, Callback<std::string> on_end);

  // ---- with completion tokens. The client must outlive the start of the operation.
  template <class Token>
  auto AsyncCall(std::string call, TimeLimit limit, Token&& token) {
    return net::CompleteWith<std::string>(
        std::forward<Token>(token), [this, call = std::move(call), limit](auto on_end) mutable {
          return this->Call(std::move(call), limit, std::move(on_end));
        });
  }
  template <class Token>
  auto AsyncCall(std::string call, Token&& token) {
    return AsyncCall(std::move(call), {}, std::forward<Token>(token));
  }
  template <class Token>
  auto AsyncAsk(std::string question, TimeLimit limit, Token&& token) {
    return net::CompleteWith<std::string>(
        std::forward<Token>(token),
        [this, asked = std::move(question), limit](auto on_end) mutable {
          return this->Ask(std::move(asked), limit, std::move(on_end));
        });
  }
  template <class Token>
  auto AsyncAsk(std::string question, Token&& token) {
    return AsyncAsk(std::move(question), {}, std::forward<Token>(token));
  }

  // A cancellation ends the wait for these at once, but a change of members may go on.
  template <class Token>
  auto AsyncAskLocal(std::string question, std::optional<Duration> max_age, Token&& token) {
    return Awaiting<LocalAnswer>(std::forward<Token>(token), Effect::kNone,
                                 [this, asked = std::move(question), max_age](auto then) {
                                   this->AskLocal(asked, max_age, then);
                                 });
  }
  template <class Token>
  auto AsyncAskForEventPosition(Token&& token) {
    return Awaiting<EventPosition>(std::forward<Token>(token), Effect::kNone,
                                   [this](auto then) { this->AskForEventPosition(then); });
  }
  template <class Token>
  auto AsyncAskForStatus(Token&& token) {
    return Awaiting<NodeStatus>(std::forward<Token>(token), Effect::kNone,
                                [this](auto then) { this->AskForStatus(then); });
  }
  template <class Token>
  auto AsyncAskForMembers(Token&& token) {
    return Awaiting<MembersStatus>(std::forward<Token>(token), Effect::kNone,
                                   [this](auto then) { this->AskForMembers(then); });
  }
  template <class Token>
  auto AsyncRemove(std::string name, Token&& token) {
    return Awaiting<std::string>(
        std::forward<Token>(token), Effect::kMayGoOn,
        [this, name = std::move(name)](auto then) { this->Remove(name, then); });
  }
  template <class Token>
  auto AsyncPromote(std::string name, Token&& token) {
    return Awaiting<std::string>(
        std::forward<Token>(token), Effect::kMayGoOn,
        [this, name = std::move(name)](auto then) { this->Promote(name, then); });
  }
  template <class Token>
  auto AsyncHandOver(std::string name, Token&& token) {
    return Awaiting<std::string>(
        std::forward<Token>(token), Effect::kMayGoOn,
        [this, name = std::move(name)](auto then) { this->HandOver(name, then); });
  }
  template <class Token>
  auto AsyncChangeMembers(MemberChange change, Token&& token) {
    return Awaiting<std::string>(
        std::forward<Token>(token), Effect::kMayGoOn,
        [this, change = std::move(change)](auto then) { this->ChangeMembers(change, then); });
  }

  // One whose unread error goes to this client's log.
  template <class T>
  Future<T> MakeFuture() const {
    return Future<T>(log());
  }

 protected:
  // On `options.io`: whether Close waits for the session to end. That context must run meanwhile.
  enum class Closing : std::uint8_t { kAtOnce, kWaits };

  Client();
  // `cluster`: the one to keep to; 0 leaves that to `options`. `near_port`: of a server in this
  // process, which is reached without a socket; may be null.
  Status Open(const ClientOptions& options, ClusterId cluster,
              std::shared_ptr<detail::NearPort> near_port, Closing closing = Closing::kAtOnce);
  // From any thread but the client's own; more than once does no harm.
  void Close();
  // The same without waiting, from any thread.
  void BeginToClose();

 private:
  friend class GroupsClient;
  friend class Subscription;
  template <class Logic>
  friend class TypedClient;
  class Running;
  enum class Effect : std::uint8_t { kNone, kMayGoOn };

  [[nodiscard]] const Log& log() const;

  // ---- [U3] for a TypedClient, whose encoded `shapes` are never destroyed
  // Local reads and subscriptions take the shapes of the first program of the highest level.
  void NoteProgram(const std::string& shapes, std::uint32_t level);
  net::Cancel CallIn(const std::string& shapes, std::string call, TimeLimit limit,
                     Callback<std::string> on_end);
  net::Cancel AskIn(const std::string& shapes, std::string question, TimeLimit limit,
                    Callback<std::string> on_end);

  // Runs `begin` on the loop, and there too the Cancel that it returns, if any. If the client is
  // closed, it gets null at once, and otherwise the Caller for reads.
  net::Cancel Begin(std::function<net::Cancel(Caller* caller)> begin);
  static Status Abandoned(Effect effect);

  // For an operation that cannot be stopped.
  template <class T, class Token, class Start>
  auto Awaiting(Token&& token, Effect effect, Start start) {
    return net::CompleteWith<T>(std::forward<Token>(token), [this, effect, start](auto on_end) {
      const Callback<T> once = [on_end,
                                is_told = std::make_shared<std::atomic<bool>>()](Result<T> result) {
        if (!is_told->exchange(true)) on_end(std::move(result));
      };
      start(once);
      return Begin([once, effect](Caller* /*caller*/) -> net::Cancel {
        return [once, effect] { once(Abandoned(effect)); };
      });
    });
  }

  std::shared_ptr<Running> running_;
};

namespace detail {
class EventReader;
}

// The events that a service's state machine emits, each once and in order, also across failovers
// [E1]. Reading them writes nothing to the log, and needs no session.
//
//   Subscription changes(client, "jobs/", *client.AskForEventPosition().get());
//   Result<EmittedEvent> event = co_await changes.AsyncNext(asio::use_awaitable);
//
// To follow a state, ask for the position first, then for the state, and read on from the position:
// nothing is missed, though the state may include the first events. To go on in another process,
// keep the `position` of the last event that you have handled.
//
// An error with ErrorReason::kFellBehind is final: the servers have forgotten events that were not
// read (SessionTableOptions::event_bytes_max), or the cluster was made anew. So begin anew with the
// state. After a time limit or a cancellation the subscription goes on where it was.
class Subscription {
 public:
  // The events that follow `after`, if their names begin with `prefix`. `client` must outlive its
  // calls. A copy is the same subscription.
  Subscription(Client& client, std::string prefix, EventPosition after);

  // The next event, however long that takes. Only one may be asked for at a time. A limit of 0
  // polls: an event that the servers have comes with a later call.
  Future<EmittedEvent> Next(Duration limit = kNoTimeLimit);
  net::Cancel Next(Duration limit, Callback<EmittedEvent> on_end);

  template <class Token>
  auto AsyncNext(Duration limit, Token&& token) {
    return net::CompleteWith<EmittedEvent>(
        std::forward<Token>(token),
        [self = *this, limit](auto on_end) mutable { return self.Next(limit, std::move(on_end)); });
  }
  template <class Token>
  auto AsyncNext(Token&& token) {
    return AsyncNext(kNoTimeLimit, std::forward<Token>(token));
  }

 private:
  Client* client_;
  std::shared_ptr<detail::EventReader> reader_;
};

}  // namespace paxos::service

namespace quorate {
using paxos::EmittedEvent;
using paxos::EventPosition;
using paxos::net::Cancel;
using paxos::service::Callback;
using paxos::service::Client;
using paxos::service::Future;
using paxos::service::LocalAnswer;
using paxos::service::Subscription;
using paxos::service::TimeLimit;
}  // namespace quorate
