// One server of a service on a loop: its disk, its two ports, the sessions and the state machine.
// Service runs it on a thread of its own. A program that has a net::Runtime can run it there; it
// must then catch MachineThrew, which comes out of the loop.
#pragma once

#include <functional>
#include <memory>

#include "net/clock_watch.h"
#include "net/node_loop.h"
#include "net/service/admin/metrics.h"
#include "net/service/options.h"
#include "net/service/parts/client_ports.h"
#include "net/service/parts/first_start.h"
#include "net/service/parts/protocol.h"
#include "net/service/parts/setup.h"
#include "net/tls/tls.h"
#include "paxos/session/service_machine.h"
#include "storage/leveldb_storage.h"
#include "storage/witness.h"

namespace paxos::service {

namespace detail {
struct ServerMetrics {
  NodeFacts facts{};
  NodeMeasures measures{};
  [[nodiscard]] std::string Text() const;
};
}  // namespace detail

class Server final : private ClientPortEvents, private SessionServerEvents, private NodeEvents {
 public:
  // Is told why the server cannot go on. It must not destroy the server.
  using OnEnd = std::function<void(const Status& why)>;

  // Opens the disk, replays the log and opens the ports. `runtime` and `machine` must outlive the
  // server, and the loop must not run again once the server is destroyed. `options.log` is not
  // null.
  static Result<std::unique_ptr<Server>> Start(net::Runtime& runtime, const ServiceOptions& options,
                                               const Setup& setup, ServiceMachine& machine,
                                               OnEnd on_end);

  [[nodiscard]] const Node& node() const { return sessions_.node(); }
  [[nodiscard]] NodeStatus status() const;
  [[nodiscard]] detail::ServerMetrics Measure() const;
  // If it leads, another server takes over. `then` is called in any case, within a few seconds.
  void MakeWay(const std::function<void()>& then);

 private:
  class Loop final : public net::NodeLoop {
   public:
    Loop(net::Runtime& runtime, Server& server)
        : NodeLoop(runtime, server.transport_, server.sessions_.node()), server_(server) {}
    Instant OnTurn(Instant now) override { return server_.EndTurn(now); }

   private:
    Server& server_;
  };
  struct Opened {
    SessionServerOptions sessions{};
    net::TcpTransportOptions tcp{};
    std::shared_ptr<net::Tls> tls{};
    std::unique_ptr<storage::LevelDbStorage> disk{};
    std::string directory{};
  };

  Server(net::Runtime& runtime, Opened opened, ServiceMachine& machine, Log log, OnEnd on_end);
  Status Replay();
  Status TakePart(net::Runtime& runtime, const Setup& setup, const std::string& tls);
  [[nodiscard]] PersistSeq DurableAtFounding() const;
  Instant EndTurn(Instant now);
  void LookAround();

  // ---- what clients ask (server_requests.cc)
  Status OnRequest(const Asker& asker, const SessionRequestBody& body, bool is_admin) override;
  void OnClient(ConnectionId connection) override { ports_.Send({connection}, MembersNews()); }
  [[nodiscard]] std::string EncodedMembers() const;
  [[nodiscard]] std::string MembersNews() const;
  void OnClientGone(ConnectionId connection) override;
  Status OnBackup(ConnectionId from, const paxos::detail::BackupRequest& request) override;
  void OnAnswer(const Asker& asker, ServerAnswer answer) override;
  void On(const Asker& asker, const Question& question);
  void On(const Asker& asker, const LocalInquiry& inquiry);
  void On(const Asker& asker, const StatusInquiry& inquiry);
  void On(const Asker& asker, const MembersInquiry& inquiry);
  void On(const Asker& asker, const MemberChange& change);
  void On(const Asker& asker, const HandOverInquiry& inquiry);
  // None: the asker has been told why there is none.
  std::optional<std::string> AnswerFor(const Asker& asker, const std::string& question);
  void Tell(const Asker& asker, const ChangeAnswer& answer);
  void Tell(const Asker& asker, std::string payload);

  // ---- NodeEvents
  void OnProposal(const Done& /*outcome*/, const std::optional<std::string>& /*reply*/) override {}
  void OnRole() override;
  void OnMembers() override { ports_.SendToAll(MembersNews()); }
  void OnSnapshotLost(const Status& why) override;
  void OnFailed(const Status& why) override { on_end_(why); }

  const ClusterId cluster_;
  const std::optional<Duration> age_check_interval_;
  const Log log_;
  const OnEnd on_end_;
  ServiceMachine& machine_;
  const std::shared_ptr<net::Tls> tls_;
  const std::unique_ptr<storage::LevelDbStorage> disk_;
  net::TcpTransport transport_;
  SessionServer sessions_;
  storage::Witness witness_;
  Loop loop_;
  paxos::detail::Backups backups_{sessions_};
  detail::NodeMeters meters_;
  net::ClockWarnings clock_warnings_;
  ClientPorts ports_;
  std::unique_ptr<FirstStart> first_start_;  // until that has its verdict
  net::Timer look_;
  net::Timer way_made_;
  std::string trouble_;  // as of the last look
  bool is_trouble_logged_ = false;
  bool is_difference_logged_ = false;
};

// The certificates that `options` name, if they are those of this server; null if it names none.
Result<std::shared_ptr<net::Tls>> LoadTlsOf(const ServiceOptions& options, const Setup& setup);
// Whether the server may listen where it would.
Status CheckAddresses(const ServiceOptions& options, const MemberInfo& self);

}  // namespace paxos::service
