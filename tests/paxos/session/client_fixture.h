// A SessionClient with a scripted server: the test connects it, reads what it sends and answers by
// hand. Payloads are words.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "paxos/codec/archive.h"
#include "paxos/session/client.h"

namespace paxos {

using std::chrono::milliseconds;
using std::chrono::seconds;

class SessionClientFixture : public ::testing::Test {
 protected:
  static constexpr milliseconds kTtl{10'000};
  // TTL (1 - rho) - epsilon, with the default options.
  static constexpr milliseconds kSpan{9'890};

  static SessionClientOptions Options() {
    SessionClientOptions options;
    options.endpoints = {"n1"};
    options.seed = 7;
    return options;
  }
  static SessionClient ClientWith(const SessionClientOptions& options) {
    return SessionClient(options, CalledService{.no_effect = "nothing", .payload_bytes_max = 1000});
  }

  // Ends the turn, and takes what the client wants done into the members below.
  void Take() {
    client.Advance(now);
    SessionClientOutput output = client.TakeOutput();
    if (output.disconnect) {
      is_connected = false;
      wish.reset();
    }
    if (output.connect) wish = output.connect;
    for (SessionRequest& request : output.send) sent.push_back(std::move(request));
    for (const StateChange& change : output.states) states.push_back(change);
    for (EndedCall& call : client.TakeEnded()) ended.push_back(std::move(call));
  }

  void Pass(Duration time) {
    now += time;
    Take();
  }

  // Carries out the pending wish for a connection, letting the back-off pass.
  void Connect() {
    Take();
    while (!wish) Pass(milliseconds{10});
    link = std::exchange(wish, std::nullopt)->link;
    is_connected = true;
    client.OnConnected(link);
    Take();
  }
  void Disconnect() {
    is_connected = false;
    client.OnDisconnected(now, link);
    Take();
  }

  void Answer(RequestId id, const SessionAnswer& answer) {
    client.OnAnswer(now, link, id, answer);
    Take();
  }
  void AnswerCall(RequestId id) { Answer(id, CommandResult{CallAnswered{"done"}}); }
  void AnswerKeepAlive(RequestId id) { Answer(id, CommandResult{SessionsRenewed{{SessionId(5)}}}); }

  // The newest request of type Body on its way, or a failure.
  template <class Body>
  const Body& Last() {
    const Body* body = std::get_if<Body>(&sent.back().body);
    EXPECT_NE(body, nullptr) << "a request of kind " << sent.back().body.index();
    return *body;
  }
  RequestId LastId() { return sent.back().id; }

  // Ends with an open session 5, sent for at `now`, nothing pending.
  void OpenSessionFor(milliseconds ttl) {
    client.Open(now, ttl);
    Connect();
    Answer(LastId(), CommandResult{SessionOpened{SessionId(5), ttl}});
    sent.clear();
    ended.clear();
    states.clear();
  }

  // A call that may wait, and one that is answered at once.
  CallId Wait(std::optional<Duration> timeout = std::nullopt) {
    const CallId id = client.Call(now, "wait", WhenLate::kWithdraw, timeout);
    Take();
    return id;
  }
  CallId Call(std::optional<Duration> timeout = std::nullopt) {
    const CallId id = client.Call(now, "do", WhenLate::kGoOn, timeout);
    Take();
    return id;
  }
  CallId Ask(const std::string& question, std::optional<Duration> timeout = std::nullopt) {
    const CallId id = client.Ask(now, question, timeout);
    Take();
    return id;
  }
  CallId Ensure(Duration min_remaining, std::optional<Duration> timeout = std::nullopt) {
    const CallId id = client.Ensure(now, min_remaining, timeout);
    Take();
    return id;
  }

  [[nodiscard]] Instant valid_until() const { return client.validity().valid_until(); }
  [[nodiscard]] SessionState state() const { return client.validity().state(now); }

  // How the call ended for its user, if it did.
  std::optional<CallEnd> EndOf(CallId id) {
    std::optional<CallEnd> end;
    for (const EndedCall& call : ended) {
      if (call.call != id || call.audience != Audience::kUser) continue;
      EXPECT_FALSE(end.has_value()) << "ended twice";
      end = call.end;
    }
    return end;
  }
  template <class T>
  T EndAs(CallId id) {
    const std::optional<CallEnd> end = EndOf(id);
    if (!end || !std::holds_alternative<T>(*end)) {
      ADD_FAILURE() << "the call has no such end";
      return T{};
    }
    return std::get<T>(*end);
  }
  CallFailure FailureOf(CallId id) { return EndAs<CallError>(id).why; }
  bool IsDone(CallId id) { return EndAs<CallAnswered>(id).payload == "done"; }

  Instant now{seconds{1000}};
  SessionClient client = ClientWith(Options());
  std::optional<paxos::Connect> wish;
  LinkId link;
  bool is_connected = false;
  std::vector<SessionRequest> sent;
  std::vector<StateChange> states;
  std::vector<EndedCall> ended;
};

}  // namespace paxos
