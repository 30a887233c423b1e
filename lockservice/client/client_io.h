// Connects a Client to its servers, on a Runtime: opens connections, carries requests and answers,
// and tells the client the time. Everything happens on the thread that runs the runtime.
// It also keeps the client told of the cluster's members (docs/locks/cpp.md).
//
//   paxos::net::Runtime runtime;
//   ClientLoop loop(runtime, options, events);
//   loop.client().Open(paxos::net::Now(), 10s);
//   runtime.Run();                                 // events.OnCompletion(...)
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "lockservice/client/client.h"
#include "lockservice/client/identity_io.h"
#include "lockservice/client/near_server.h"
#include "net/clients/server_connection.h"
#include "net/runtime.h"

namespace paxos::net::detail {
class LeaderConnection;
}

namespace lockservice {

// Told at the end of a turn; may make further calls, which belong to the same turn. May not destroy
// the loop.
class ClientEvents {
 public:
  virtual ~ClientEvents() = default;
  virtual void OnCompletion(const Completion& completion) = 0;
  virtual void OnStateChange(const StateChange& /*change*/) {}
  // The turn is over; beliefs such as valid_until() may have changed.
  virtual void OnTurnEnd() {}
};

class ClientLoop final : private paxos::net::TurnHandler,
                         private paxos::net::detail::ServerConnectionEvents,
                         private detail::NearServer::Events {
 public:
  // `options` must be valid; `runtime` and `events` must outlive the loop.
  ClientLoop(paxos::net::Runtime& runtime, const ClientOptions& options, ClientEvents& events,
             ClientIdentity identity = {});
  ~ClientLoop() override;

  // Call it on the runtime's thread; what follows is done at the end of the turn.
  [[nodiscard]] Client& client() { return client_; }
  // For an owner who knows the members itself. No server is asked for them from here on.
  void SetServers(const std::vector<std::string>& addresses);
  // For lockd's doors: this server is reached without a socket. It must outlive the loop.
  void SetNearServer(detail::NearServer& server) { near_server_ = &server; }
  // A server has taken the connection; it need not lead.
  [[nodiscard]] bool is_connected() const;
  // Why the last attempt to reach a server failed, for error messages; "" if none did.
  [[nodiscard]] const std::string& last_trouble() const { return last_trouble_; }
  // The same for programs; ok if no attempt failed.
  [[nodiscard]] const paxos::Status& last_failure() const { return last_failure_; }

 private:
  paxos::Instant OnTurn(paxos::Instant now) override;
  void CarryOutAll();
  void OnResume(paxos::Instant now) override { client_.OnResume(now); }
  void CarryOut(ClientOutput output);
  void Send(const std::vector<Request>& requests);
  void AskForMembers(const std::vector<Request>& sent);
  void OnMembers(const paxos::MembersStatus& members);
  [[nodiscard]] bool IsGiven(const std::string& endpoint) const;
  void StartDial(const Connect& connect);
  [[nodiscard]] paxos::net::detail::ClientProtocol ProtocolAt(const std::string& endpoint) const;
  paxos::Status OnConnected(paxos::net::Connection& connection,
                            const paxos::net::Hello& theirs) override;
  void OnNotConnected(const paxos::Status& why) override;
  paxos::Status OnFrame(const paxos::Frame& frame) override;
  void OnClosed(const paxos::Status& why) override { GiveUpLink(why); }
  void OnResponse(paxos::Instant now, const Response& response) override;
  void OnReply(paxos::Instant now, RequestId id, std::string_view reply) override;
  void OnSentAway() override;
  void GiveUpLink(const paxos::Status& why);
  void OnNotPermitted(const paxos::Status& why);

  paxos::net::Runtime& runtime_;
  ClientEvents& events_;
  Client client_;
  const ClientOptions options_;
  ClientIdentity identity_;
  Connect link_{};  // the newest attempt
  const std::unique_ptr<paxos::net::detail::LeaderConnection> connection_;
  detail::NearServer* near_server_ = nullptr;
  std::unique_ptr<detail::NearServer::Port> near_port_;  // in place of that connection
  bool has_sent_near_ = false;                           // in this turn
  bool has_noted_results_ = false;
  std::string last_trouble_;
  paxos::Status last_failure_;
  std::set<std::string> forbidding_;    // endpoints that refused, since the last one that did not
  std::optional<std::string> refusal_;  // of every request of this turn, in place of a server
  bool was_connected_ = false;
  bool may_introduce_ = false;  // to this connection's server, which has not been told yet
  bool wants_members_ = options_.learns_endpoints;
  bool may_ask_for_members_ = false;  // this connection's server, which was not asked yet
  paxos::ClusterId cluster_{};        // of the given endpoint that was reached last
  paxos::InstanceId members_instance_{};
  std::uint64_t members_version_ = 0;
};

}  // namespace lockservice
