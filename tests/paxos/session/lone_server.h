// The server half over a node that is a cluster of its own, with a disk that is durable when the
// turn ends. The test speaks for the clients; the state machine is Parking.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "paxos/codec/archive.h"
#include "paxos/session/server.h"
#include "tests/paxos/parking.h"

namespace paxos::session_server_test {

using namespace std::chrono_literals;

using Texts = std::vector<std::string>;

class OwnDisk final : public Storage {
 public:
  Result<DurableState> Recover() override { return DurableState{}; }
  Result<std::vector<ChosenEntry>> ReadChosen(Slot, Slot, std::size_t) override {
    return Status(ErrorCode::kIo, "nobody lags");
  }
  void Write(std::vector<Record> /*batch*/, PersistSeq seq) override { written = seq; }
  // So that the level can rise. No test writes enough for a snapshot.
  [[nodiscard]] bool KeepsSnapshots() const override { return true; }

  PersistSeq written;
};

class NoPeers final : public Transport {
 public:
  void Send(Envelope /*envelope*/) override {}
};

class SessionServerTest : public testing::Test, public SessionServerEvents {
 protected:
  static constexpr ConnectionId kAnn{1};
  static constexpr ConnectionId kBob{2};

  static SessionServerOptions Options() {
    SessionServerOptions options{.age_check_interval = std::nullopt};  // only the tests read
    options.replica.self = NodeId(1);
    options.replica.life = 1;
    options.replica.membership = Membership({NodeId(1)});
    options.client_addresses = {{NodeId(1), "host1:1"}, {NodeId(2), "host2:1"}};
    return options;
  }

  void SetUp() override { StartServer(Options()); }

  void StartServer(const SessionServerOptions& options) {
    server.reset();
    machine = std::make_unique<Parking>();
    disk = OwnDisk{};
    SessionServerEvents& self = *this;
    server = std::make_unique<SessionServer>(options, *machine, disk, peers, self);
    ASSERT_TRUE(server->Start(now).ok());
    while (!server->IsLeading()) Pass(10ms);
  }

  virtual void Drain() { server->Drain(now); }
  // Turns, until nothing is left to do at `now`.
  void Settle() {
    do {
      if (server->node().durable() < disk.written) server->node().OnDurable(disk.written);
      if (server->next_wakeup() <= now) server->OnTime(now);
      Drain();
    } while (server->node().durable() < disk.written);
  }
  void Pass(Duration time) {
    for (const Instant until = now + time; now < until;) {
      now = std::min(now + Duration(10ms), until);
      Settle();
    }
  }

  RequestId Send(ConnectionId from, const SessionCommand& command,
                 Urgency urgency = Urgency::kUser) {
    server->Submit(now, Asker{from, ++last_request}, command, urgency);
    return last_request;
  }
  // And what follows in the same turn.
  RequestId Ask(ConnectionId from, const SessionCommand& command,
                Urgency urgency = Urgency::kUser) {
    const RequestId id = Send(from, command, urgency);
    Settle();
    return id;
  }
  RequestId KeepAlive(ConnectionId from, SessionId session) {
    server->OnKeepAlive(now, Asker{from, ++last_request}, session);
    return last_request;
  }
  SessionId Open(ConnectionId from) {
    Ask(from, OpenSession{{7, ++last_nonce}, 10s});
    return std::get<SessionOpened>(last_result).session;
  }
  static SessionCall Call(SessionId session, std::uint64_t seq, std::string payload) {
    return SessionCall{session, seq, 1, std::move(payload)};
  }

  void OnAnswer(const Asker& asker, ServerAnswer answer) override {
    answers[asker.request].push_back(
        std::visit([this](const auto& each) { return TextOf(each); }, answer));
    answered[asker.request] = asker.connection;
  }
  std::string TextOf(const EncodedResult& encoded) {
    last_result = *Decode<SessionResult>(encoded.result);
    return ToText(last_result);
  }
  template <class Answer>
  std::string TextOf(const Answer& answer) {
    return ToText(answer);
  }

  Instant now{1000s};
  OwnDisk disk;
  NoPeers peers;
  std::unique_ptr<Parking> machine;
  std::unique_ptr<SessionServer> server;
  std::map<RequestId, Texts> answers;          // in the order in which they came
  std::map<RequestId, ConnectionId> answered;  // where the newest went
  SessionResult last_result;
  RequestId last_request;
  std::uint64_t last_nonce = 0;
};

}  // namespace paxos::session_server_test
