// A counter that clients reach over TCP: three servers and a client in one process. Each call adds
// one, exactly once, although the leader steps down in between. It shows the parts that
// service/ puts together, for a service that needs them one by one.
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "net/connection.h"
#include "net/listener.h"
#include "net/node_loop.h"
#include "net/peers/dial.h"
#include "net/runtime.h"
#include "net/tcp_transport.h"
#include "paxos/codec/archive.h"
#include "paxos/session/client.h"
#include "paxos/session/server.h"
#include "storage/data_directory.h"

using namespace paxos;
using namespace std::chrono_literals;

namespace {

template <class T>
T OrDie(Result<T> result) {
  if (result.has_value()) return std::move(*result);
  std::fprintf(stderr, "%s\n", result.error().ToString().c_str());
  std::exit(1);
}

void OrDie(const Status& status) {
  if (status.ok()) return;
  std::fprintf(stderr, "%s\n", status.ToString().c_str());
  std::exit(1);
}

const ClusterId kCluster{2026};

// How a connection between a client and a server begins, and what may come over it then.
net::Greeting GreetingOf(const net::Hello& hello, net::Role theirs, FrameType taken) {
  const net::HelloExpectations expected{.role = theirs, .cluster = kCluster};
  FrameLimits limits;
  limits.cap.fill(0);
  limits.SetCap(taken, 80 * 1024);  // a payload has 64 KiB at most; session and number come on top
  return {.ours = [hello] { return hello; },
          .check = [expected](const net::Hello& said) { return CheckHello(said, expected); },
          .limits = limits};
}

// ---- the state machine ----------------------------------------------------------------------

// "add" adds one; every call is answered with the sum. No call waits for another one, so there is
// nothing to do when one is cancelled or when sessions end.
struct Counter final : SessionStateMachine {
  CallOutcome Apply(const CallContext&, std::string_view payload) override {
    if (payload == "add") ++sum;
    return {std::to_string(sum), {}};
  }
  std::vector<LateReply> OnCancel(const CallContext&, std::uint64_t) override { return {}; }
  std::vector<LateReply> OnSessionsEnd(const ApplyContext&,
                                       const std::vector<SessionId>&) override {
    return {};
  }
  std::string Snapshot() const override { return Encode(sum); }
  Status Restore(std::string_view snapshot) override {
    const auto restored = Decode<std::uint64_t>(snapshot);
    if (!restored) return restored.error();
    sum = *restored;
    return Status::Ok();
  }

  std::uint64_t sum = 0;
};

// ---- a server -------------------------------------------------------------------------------

// Drains the sessions, which drain the node, at the end of each turn.
class SessionLoop final : public net::NodeLoop {
 public:
  SessionLoop(net::Runtime& runtime, net::TcpTransport& transport, SessionServer& sessions)
      : NodeLoop(runtime, transport, sessions.node()), sessions_(sessions) {}

  Instant OnTurn(Instant now) override {
    if (sessions_.next_wakeup() <= now) sessions_.OnTime(now);
    sessions_.Drain(now);
    return sessions_.next_wakeup();
  }

 private:
  SessionServer& sessions_;
};

// A server whose disk failed can do nothing more. Whoever watches over the process may replace it.
struct ExitWithTheDisk final : NodeEvents {
  void OnProposal(const Done&, const std::optional<std::string>&) override {}
  void OnFailed(const Status& why) override { OrDie(why); }
};

class CounterServer final : SessionServerEvents, net::ListenerEvents {
 public:
  CounterServer(net::Runtime& runtime, const SessionServerOptions& options,
                const net::TcpTransportOptions& tcp, const std::string& directory)
      : disk_(OrDie(storage::OpenStorage(directory, kCluster, tcp.self, options.replica.genesis(),
                                         tcp.group, {},
                                         [&](auto done) { runtime.Post(std::move(done)); }))),
        transport_(runtime, tcp),
        sessions_(options, counter_, *disk_, transport_, *this, &exit_with_the_disk_),
        loop_(runtime, transport_, sessions_) {
    disk_->Start(sessions_.node());
    OrDie(sessions_.Start(net::Now()));
    OrDie(loop_.OpenNetwork());
    const net::Hello hello{.role = net::Role::kPeer, .cluster = kCluster, .node = tcp.self};
    const auto greeting = GreetingOf(hello, net::Role::kClient, FrameType::kClientRequest);
    const net::ListenerOptions listen{.address = {"127.0.0.1", 0}};
    listener_ = OrDie(net::Listener::Open(runtime, listen, greeting, *this));
  }

  net::TcpTransport& transport() { return transport_; }
  SessionServer& sessions() { return sessions_; }
  std::string client_address() const { return ShortText(listener_->address()); }

 private:
  // One client's connection. A later one has a higher id.
  struct Port final : net::ConnectionHandler {
    Port(CounterServer& owner, ConnectionId number, std::unique_ptr<net::Connection> taken)
        : server(owner), id(number), connection(std::move(taken)) {
      connection->SetHandler(*this);
    }
    Status OnFrame(net::Connection&, const Frame& frame) override {
      return server.OnRequest(id, frame.payload);
    }
    void OnClosed(net::Connection&, const Status&) override {
      server.sessions_.OnDisconnect(id);
      server.ports_.erase(id);  // this object
    }

    CounterServer& server;
    const ConnectionId id;
    const std::unique_ptr<net::Connection> connection;
  };

  void OnConnection(std::unique_ptr<net::Connection> connection, const net::Hello&) override {
    const ConnectionId id = ++last_connection_;
    ports_[id] = std::make_unique<Port>(*this, id, std::move(connection));
  }
  void OnGreetingFailed(const std::string&, const Status&) override {}

  // A Status that is not ok closes the connection.
  Status OnRequest(ConnectionId from, std::string_view payload) {
    const auto request = Decode<SessionRequest>(payload);
    if (!request) return request.error();
    std::visit([&](const auto& body) { On(Asker{from, request->id}, body); }, request->body);
    return Status::Ok();
  }
  void On(const Asker& asker, const KeepAlive& keep_alive) {
    sessions_.OnKeepAlive(net::Now(), asker, keep_alive.session);
  }
  void On(const Asker& asker, const Question&) {
    sessions_.Read(net::Now(), asker, [this](const Asker& to) {
      Send(to, Encode(SessionResponse{to.request, QuestionAnswered{std::to_string(counter_.sum)}}));
    });
  }
  template <class Command>  // open, call, cancel and close
  void On(const Asker& asker, const Command& command) {
    sessions_.Submit(net::Now(), asker, command);
  }

  void OnAnswer(const Asker& asker, ServerAnswer answer) override {
    Send(asker, EncodeResponse(asker.request, answer));
  }
  void Send(const Asker& to, const std::string& response) {
    const auto port = ports_.find(to.connection);
    if (port == ports_.end()) return;
    port->second->connection->Send(FrameType::kClientResponse, 0,
                                   [&](std::string* out) { out->append(response); });
  }

  Counter counter_;
  ExitWithTheDisk exit_with_the_disk_;
  std::unique_ptr<storage::LevelDbStorage> disk_;
  net::TcpTransport transport_;
  SessionServer sessions_;
  SessionLoop loop_;
  std::unique_ptr<net::Listener> listener_;
  ConnectionId last_connection_;
  std::map<ConnectionId, std::unique_ptr<Port>> ports_;
};

// ---- a client -------------------------------------------------------------------------------

// Its session lives for as long as the loop runs, since its turns renew it. A program that does
// other things between its calls runs the loop in a thread of its own.
class CounterClient final : net::TurnHandler, net::DialEvents, net::ConnectionHandler {
 public:
  CounterClient(net::Runtime& runtime, std::vector<std::string> servers)
      : runtime_(runtime),
        calls_({.endpoints = std::move(servers), .seed = net::DrawFromSystem()},
               {.no_effect = "sum"}) {
    runtime_.AddTurnHandler(*this);
    calls_.Open(net::Now(), 10s);
  }
  ~CounterClient() override { runtime_.RemoveTurnHandler(*this); }

  // Adds one. The new sum, or why it is not known.
  std::string Add() {
    CallId call;
    runtime_.Post([&] { call = calls_.Call(net::Now(), "add", WhenLate::kGoOn, 30s); });
    runtime_.RunUntil([&] { return ended_.contains(call); }, 31s);
    const CallEnd end = ended_.at(call);
    ended_.erase(call);
    if (const auto* answered = std::get_if<CallAnswered>(&end)) return answered->payload;
    return ToText(std::get<CallError>(end));
  }

 private:
  Instant OnTurn(Instant now) override {
    calls_.Advance(now);
    const SessionClientOutput todo = calls_.TakeOutput();
    if (todo.disconnect) Leave();
    if (todo.connect) Connect(*todo.connect);
    for (const SessionRequest& request : todo.send)
      connection_->Send(FrameType::kClientRequest, 0, request);
    for (const StateChange& change : todo.states)
      if (change.to == SessionState::kLost) calls_.Open(now, 10s);
    for (EndedCall& call : calls_.TakeEnded())
      if (call.audience == Audience::kUser) ended_[call.call] = std::move(call.end);
    return calls_.next_wakeup();
  }
  void OnResume(Instant now) override { calls_.OnResume(now); }
  void Connect(const paxos::Connect& wish) {
    link_ = wish.link;
    const auto address = net::ParseAddress(wish.endpoint);
    if (!address) return calls_.OnDisconnected(net::Now(), link_);  // a server may have named it
    const net::Hello hello{.role = net::Role::kClient, .cluster = kCluster};
    const auto greeting = GreetingOf(hello, net::Role::kPeer, FrameType::kClientResponse);
    net::DialEvents& self = *this;
    dial_ = std::make_unique<net::Dial>(runtime_, *address, net::DialOptions{}, greeting, self);
  }
  void Leave() {
    dial_.reset();
    connection_.reset();
  }

  void OnConnected(std::unique_ptr<net::Connection> connection, const net::Hello&) override {
    dial_.reset();
    connection_ = std::move(connection);
    connection_->SetHandler(*this);
    calls_.OnConnected(link_);
  }
  void OnDialFailed(net::DialFailure, const Status&) override {
    Leave();
    calls_.OnDisconnected(net::Now(), link_);
  }
  Status OnFrame(net::Connection&, const Frame& frame) override {
    const auto response = Decode<SessionResponse>(frame.payload);
    if (!response) return response.error();
    calls_.OnAnswer(net::Now(), link_, response->id, response->answer);
    return Status::Ok();
  }
  void OnClosed(net::Connection&, const Status&) override {
    Leave();
    calls_.OnDisconnected(net::Now(), link_);
  }

  net::Runtime& runtime_;
  SessionClient calls_;
  LinkId link_;
  std::unique_ptr<net::Dial> dial_;
  std::unique_ptr<net::Connection> connection_;
  std::map<CallId, CallEnd> ended_;
};

// ---- all of them ----------------------------------------------------------------------------

using Servers = std::vector<std::unique_ptr<CounterServer>>;

Servers StartServers(net::Runtime& runtime, const std::filesystem::path& parent) {
  const Membership membership({NodeId{1}, NodeId{2}, NodeId{3}});
  Servers servers;
  for (const NodeId self : membership.voters()) {
    SessionServerOptions options;
    options.replica = {.self = self,
                       .membership = membership,
                       .levels = {.core = kCoreLevel},
                       .seed = net::DrawFromSystem(),
                       .life = net::DrawFromSystem() | 1U};
    net::TcpTransportOptions tcp{.self = self, .cluster = kCluster, .listen = {"127.0.0.1", 0}};
    for (const NodeId peer : membership.voters())
      if (peer != self) tcp.peers[peer] = {"127.0.0.1", 1};  // not known yet
    const std::string name = "n" + std::to_string(self.value());
    OrDie(storage::InitDirectory(parent / name, {kCluster, self, name}, options.replica.genesis(),
                                 GroupId{}));
    servers.push_back(std::make_unique<CounterServer>(runtime, options, tcp, parent / name));
  }
  for (const auto& from : servers)
    for (const auto& to : servers)
      if (from != to)
        from->transport().SetPeerAddress(to->sessions().node().replica().options().self,
                                         to->transport().address());
  return servers;
}

int Run(const std::filesystem::path& parent) {
  net::Runtime runtime;
  const Servers servers = StartServers(runtime, parent);
  std::vector<std::string> addresses;
  for (const auto& server : servers) addresses.push_back(server->client_address());
  CounterClient client(runtime, addresses);
  for (int expected = 1; expected <= 6; ++expected) {
    const std::string sum = client.Add();
    std::printf("the counter is %s\n", sum.c_str());
    if (sum != std::to_string(expected)) return 2;
    if (expected != 3) continue;
    for (const auto& server : servers)
      if (server->sessions().IsLeading()) server->sessions().node().Resign(net::Now());
  }
  return 0;
}

}  // namespace

int main() {
  std::string pattern = std::filesystem::temp_directory_path() / "quorate-sessions-XXXXXX";
  if (mkdtemp(pattern.data()) == nullptr) return 1;
  const int code = Run(pattern);
  std::filesystem::remove_all(pattern);
  return code;
}
