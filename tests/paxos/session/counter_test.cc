// A service on both halves of sessions, whole in this file: three servers keep a counter, and a
// client adds to it exactly once per call, whatever breaks. To write a service of your own, begin
// with a copy of Counter and CounterServer. Then put a disk, sockets and a clock where the test has
// Host and CounterTest; examples/embed.cc shows the disk and the links between servers.
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "paxos/codec/archive.h"
#include "paxos/session/client.h"
#include "paxos/session/server.h"

namespace paxos::session_counter_test {
namespace {

using namespace std::chrono_literals;

// ---- the state machine ----------------------------------------------------------------------

// "add" adds one; every call is answered with the sum. No call waits for another one, so there is
// nothing to do when one is cancelled or when sessions end.
class Counter final : public SessionStateMachine {
 public:
  CallOutcome Apply(const CallContext& /*context*/, std::string_view payload) override {
    if (payload == "add") ++sum_;
    return {std::to_string(sum_), {}};
  }
  std::vector<LateReply> OnCancel(const CallContext& /*context*/, std::uint64_t) override {
    return {};
  }
  std::vector<LateReply> OnSessionsEnd(const ApplyContext& /*context*/,
                                       const std::vector<SessionId>& /*ended*/) override {
    return {};
  }
  [[nodiscard]] std::string Snapshot() const override { return Encode(sum_); }
  Status Restore(std::string_view snapshot) override {
    const auto sum = Decode<std::uint64_t>(snapshot);
    if (!sum) return sum.error();
    sum_ = *sum;
    return Status::Ok();
  }

  [[nodiscard]] std::uint64_t sum() const { return sum_; }

 private:
  std::uint64_t sum_ = 0;
};

// ---- a server -------------------------------------------------------------------------------

class CounterServer final : private SessionServerEvents {
 public:
  using Send = std::function<void(ConnectionId to, std::string message)>;

  CounterServer(const SessionServerOptions& options, Storage& disk, Transport& peers, Send send)
      : sessions_(options, counter_, disk, peers, *this), send_(std::move(send)) {}

  // One message of a client. A server on a network closes the connection if it cannot read it.
  void OnMessage(Instant now, ConnectionId from, std::string_view message) {
    const auto request = Decode<SessionRequest>(message);
    if (!request) return;
    const Asker asker{from, request->id};
    std::visit([&](const auto& body) { On(now, asker, body); }, request->body);
  }

  [[nodiscard]] SessionServer& sessions() { return sessions_; }
  [[nodiscard]] const Counter& counter() const { return counter_; }

 private:
  void On(Instant now, const Asker& asker, const KeepAlive& keep_alive) {
    sessions_.OnKeepAlive(now, asker, keep_alive.session);
  }
  void On(Instant now, const Asker& asker, const Question& /*what_is_the_sum*/) {
    sessions_.Read(now, asker, [this](const Asker& to) {
      const QuestionAnswered answer{std::to_string(counter_.sum())};
      send_(to.connection, Encode(SessionResponse{to.request, answer}));
    });
  }
  template <class Command>  // open, call, cancel and close
  void On(Instant now, const Asker& asker, const Command& command) {
    sessions_.Submit(now, asker, command);
  }
  void OnAnswer(const Asker& asker, ServerAnswer answer) override {
    send_(asker.connection, EncodeResponse(asker.request, answer));
  }

  Counter counter_;
  SessionServer sessions_;
  Send send_;
};

// ---- the world around it --------------------------------------------------------------------

// A machine with a disk in memory. What it sends to its peers lies in `out` until the next turn.
struct Host final : Storage, Transport {
  Host(const SessionServerOptions& options, CounterServer::Send send)
      : server(options, *this, *this, std::move(send)) {}

  Result<DurableState> Recover() override { return DurableState{}; }
  Result<std::vector<ChosenEntry>> ReadChosen(Slot, Slot, std::size_t) override {
    return Status(ErrorCode::kIo, "this disk only writes");
  }
  void Write(std::vector<Record> /*batch*/, PersistSeq seq) override { written = seq; }
  void Send(Envelope envelope) override { out.push_back(std::move(envelope)); }

  PersistSeq written;
  std::vector<Envelope> out;
  CounterServer server;
};

class CounterTest : public testing::Test {
 protected:
  void SetUp() override {
    const Membership membership({NodeId(1), NodeId(2), NodeId(3)});
    SessionServerOptions options;
    options.replica.membership = membership;
    for (const NodeId self : membership.voters())
      options.client_addresses[self] = std::to_string(self.value());
    for (const NodeId self : membership.voters()) {
      options.replica.self = self;
      options.replica.seed = options.replica.life = self.value();
      const auto send = [this](ConnectionId to, std::string message) {
        if (to == connection) answers.push_back(std::move(message));
      };
      Host& host = hosts.try_emplace(self, options, send).first->second;
      ASSERT_TRUE(host.server.sessions().Start(now).ok());
    }
    for (auto& [self, host] : hosts)
      for (const NodeId peer : membership.voters())
        if (peer != self) host.server.sessions().node().OnLinkUp(now, peer);
  }

  void TurnOf(Host& host) {
    SessionServer& sessions = host.server.sessions();
    if (sessions.node().durable() < host.written) sessions.node().OnDurable(host.written);
    sessions.OnTime(now);
    sessions.Drain(now);
    for (const Envelope& envelope : std::exchange(host.out, {})) {
      const auto to = hosts.find(envelope.to);
      if (to != hosts.end()) to->second.server.sessions().node().Receive(now, envelope);
    }
  }

  void TurnOfTheClient() {
    for (const std::string& message : std::exchange(answers, {})) {
      const auto response = Decode<SessionResponse>(message);
      ASSERT_TRUE(response.has_value()) << response.error().ToString();
      client.OnAnswer(now, link, response->id, response->answer);
    }
    client.Advance(now);
    const SessionClientOutput todo = client.TakeOutput();
    if (todo.disconnect) ++connection;
    if (todo.connect) Connect(*todo.connect);
    for (const SessionRequest& request : todo.send)
      hosts.at(server).server.OnMessage(now, connection, Encode(request));
    for (EndedCall& call : client.TakeEnded()) ended[call.call] = std::move(call.end);
  }

  void Connect(const paxos::Connect& wish) {
    link = wish.link;
    server = NodeId(std::stoul(wish.endpoint));
    ++connection;
    if (hosts.contains(server)) return client.OnConnected(link);
    client.OnDisconnected(now, link);
  }

  // The machine is gone, and what it had still to say.
  void Kill(NodeId node) {
    hosts.erase(node);
    answers.clear();
    if (server == node) client.OnDisconnected(now, link);
  }

  // False if it does not happen within a minute.
  bool RunUntil(const std::function<bool()>& happened) {
    for (const Instant end = now + 60s; now < end && !happened(); now += 1ms) {
      TurnOfTheClient();
      for (auto& [node, host] : hosts) TurnOf(host);
    }
    return happened();
  }

  // What came of the call, as text.
  std::string EndOf(CallId call) {
    if (!RunUntil([&] { return ended.contains(call); })) return "no end";
    return std::visit([](const auto& end) { return ToText(end); }, ended.at(call));
  }
  std::string Add() { return EndOf(client.Call(now, "add", WhenLate::kGoOn)); }

  Instant now{1000s};
  std::map<NodeId, Host> hosts;
  SessionClient client{{.endpoints = {"1", "2", "3"}, .seed = 1}, {.no_effect = "sum"}};
  LinkId link;  // the client's connection, by its own number
  NodeId server;
  ConnectionId connection;  // by the servers' number
  std::vector<std::string> answers;
  std::map<CallId, CallEnd> ended;
};

TEST_F(CounterTest, EachCallAddsOne) {
  client.Open(now, 10s);
  EXPECT_EQ(Add(), "Answered{payload=\"1\"}");
  EXPECT_EQ(Add(), "Answered{payload=\"2\"}");
  EXPECT_EQ(EndOf(client.Ask(now, "sum")), "QuestionAnswered{payload=\"2\"}");
}

TEST_F(CounterTest, ACallWhoseLeaderDiesBeforeItAnswersAddsOneAllTheSame) {
  client.Open(now, 10s);
  Add();
  const CallId call = client.Call(now, "add", WhenLate::kGoOn);
  const NodeId leader = server;
  ASSERT_TRUE(RunUntil([&] { return hosts.at(leader).server.counter().sum() == 2; }));
  ASSERT_FALSE(ended.contains(call));
  Kill(leader);
  EXPECT_EQ(EndOf(call), "Answered{payload=\"2\"}");
  EXPECT_EQ(Add(), "Answered{payload=\"3\"}");
}

}  // namespace
}  // namespace paxos::session_counter_test
