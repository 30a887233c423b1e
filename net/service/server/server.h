// One server of a service on a loop: the state machine and the protocol of its clients, in a Shell.
// Service runs it on a thread of its own. A program that has a net::Runtime can run it there; it
// must then catch MachineThrew, which comes out of the loop.
#pragma once

#include <functional>
#include <memory>

#include "net/service/admin/replay_progress.h"
#include "net/service/protocol.h"
#include "net/service/server/assembly.h"
#include "net/service/server/clean_stop.h"
#include "net/service/server/client_ports.h"
#include "net/service/server/database_watch.h"
#include "net/service/server/first_start.h"
#include "net/service/server/history.h"
#include "net/service/server/launch_options.h"
#include "net/service/server/lead_placement.h"
#include "net/service/server/lead_reporter.h"
#include "net/service/server/protection.h"
#include "net/service/server/request_meters.h"
#include "net/service/server/session_requests.h"
#include "net/service/server/setup.h"
#include "net/service/server/typed_clients.h"
#include "net/service/shell.h"
#include "net/tls/tls.h"
#include "paxos/session/apply_scheduler.h"
#include "paxos/session/subscriptions.h"
#include "quorate/machine.h"
#include "quorate/options.h"

namespace paxos::service {

class Server final : private ClientPortEvents, private SessionServerEvents {
 public:
  // Is told why the server cannot go on. It must not destroy the server.
  using OnEnd = std::function<void(Ending ending, const Status& why)>;

  // Opens the disk, replays the log and opens the ports. `runtime` and `machine` must outlive the
  // server, and the loop must not run again once the server is destroyed. `options.log` is not
  // null. A `history` is compared with the replay, saved, and shown to founders and joiners that
  // ask. It must outlive the server too.
  static Result<std::unique_ptr<Server>> Start(net::Runtime& runtime,
                                               const detail::LaunchOptions& options,
                                               const Setup& setup, ServiceMachine& machine,
                                               OnEnd on_end, detail::History* history = nullptr,
                                               detail::ReplayProgress* replay = nullptr);
  ~Server() override;

  [[nodiscard]] const Node& node() const { return sessions_.node(); }
  [[nodiscard]] NodeStatus status() const;
  [[nodiscard]] detail::ServerMetrics MeasureAt(NodeStatus current) const;
  // `complaint` says whether the machine hangs, which clients can ask while it has its own thread.
  void WatchMachineBy(std::function<std::string()> complaint) {
    machine_complaint_ = std::move(complaint);
  }
  // If it leads, another server takes over. Then it saves its state, and takes no more part. `then`
  // is called in any case, within a few seconds and the option stop_time_max.
  void MakeWay(const std::function<void()>& then);
  // One attempt, whose outcome nobody is told.
  void HandOver(NodeId to);
  // The loop has stopped, perhaps during a slice.
  void OnStopped() {
    shell_.OnStopped();
    lead_.ReportLoss();
  }
  [[nodiscard]] Shell& shell() { return shell_; }
  [[nodiscard]] std::shared_ptr<detail::NearPort> near_port() const { return ports_.near(); }

  // The state machine works in errands of the runtime, which must not be on the program's
  // io_context.
  void UseStandbyThread();
  // The state machine works there. The server must not be destroyed while it does.
  void UseWorker(storage::Worker& worker);

 private:
  class Loop final : public net::NodeLoop {
   public:
    Loop(net::Runtime& runtime, Server& server)
        : NodeLoop(runtime, server.shell_.transport(), server.sessions_.node()), server_(server) {}
    Instant OnTurn(Instant now) override { return server_.EndTurn(now); }
    [[nodiscard]] paxos::detail::Instance OwnInstance() const override;

   private:
    Server& server_;
  };

  Server(net::Runtime& runtime, const detail::LaunchOptions& options, const ShellOptions& shell,
         const detail::ShellParts& parts, std::unique_ptr<storage::LevelDbStorage> disk,
         const SessionServerOptions& sessions, ServiceMachine& machine, OnEnd on_end);
  Status Replay(detail::History* history);
  Status TakePart(const Setup& setup, const ShellOptions& shell, storage::Worker* file_writer,
                  const ClientOptions& asking);
  [[nodiscard]] PersistSeq DurableAtFounding() const;
  Instant EndTurn(Instant now);
  Instant TendMachine(Instant now, ServiceMachine& machine);
  void TellOfMembers();
  void TellPortsOfMembers();

  // ---- what clients ask
  Status OnRequest(const Asker& asker, const SessionRequestBody& body, bool is_admin) override;
  bool TakeCall(const Asker& asker, const CallKey& key, std::string_view command,
                bool is_admin) override {
    meters_.OnCall(asker, requests_.TimeOfCalls());
    return !typed_clients_.Watches(asker.connection) &&
           requests_.TakeCall(asker, key, command, is_admin);
  }
  void OnInquiry(const Asker& asker, const Question& question, bool is_admin);
  void OnClient(ConnectionId connection) override { ports_.Send({connection}, MembersNews()); }
  [[nodiscard]] std::string EncodedMembers() const;
  [[nodiscard]] std::string MembersNews() const;
  void OnClientGone(ConnectionId connection) override;
  void OnAnswer(const Asker& asker, ServerAnswer answer) override;
  void On(const Asker& asker, const ReadEmitted& read);
  void On(const Asker& asker, const Question& question);
  void On(const Asker& asker, const LocalInquiry& inquiry);
  void On(const Asker& asker, const StatusInquiry& inquiry);
  void On(const Asker& asker, const MembersInquiry& inquiry);
  void On(const Asker& asker, const MemberChange& change);
  void On(const Asker& asker, const HandOverInquiry& inquiry);
  void On(const Asker& asker, const OutlineInquiry& inquiry);
  void On(const Asker& asker, const detail::VerdictInquiry& inquiry);
  void On(const Asker& asker, const detail::ShapesInquiry& inquiry);
  void On(const Asker& asker, const detail::HoldInquiry& inquiry);
  void On(const Asker& asker, const detail::KeepInquiry& inquiry);
  void AskMachine(const Asker& asker, std::string question, std::optional<LocalAnswer> local);
  // These two are false if it is too large.
  bool SendResponse(const Asker& asker);
  bool SendAnswer(const Asker& asker, const SessionAnswer& answer);
  void TellIfRoom(const Asker& asker, SessionAnswer answer);
  void Tell(const Asker& asker, const ChangeAnswer& answer);
  void Tell(const Asker& asker, std::string payload);

  net::Runtime& runtime_;
  const ClusterId cluster_;
  const OnEnd on_end_;
  const Log log_;
  const Duration stop_time_max_;
  const bool is_restored_founder_;
  const bool has_own_transport_;
  std::function<std::string()> machine_complaint_;
  const std::unique_ptr<storage::LevelDbStorage> disk_;
  Shell shell_;
  SessionServer sessions_;
  paxos::detail::ApplyScheduler apply_;
  Loop loop_;
  paxos::detail::Backups backups_{sessions_};
  ClientPorts ports_;
  detail::TypedClients typed_clients_;
  detail::SessionRequests requests_{sessions_, apply_, ports_, *this};
  paxos::detail::Subscriptions subscriptions_;
  detail::LeadReporter lead_;
  std::optional<detail::LeadPlacement> placement_;  // on a Host
  detail::RequestMeters meters_;
  std::size_t open_sessions_ = 0;  // when the machine was last at rest
  decltype(ServiceOptions::on_members) on_members_;
  std::string response_;  // kept from one to the next, to save allocations
  bool has_told_members_ = false;
  std::unique_ptr<FirstStart> first_start_;  // until that has its verdict
  std::uint64_t members_version_ = 0;        // that the clients were told
  detail::History* history_ = nullptr;
  std::optional<detail::DatabaseWatch> database_watch_;
  std::optional<detail::CleanStop> stop_;
};

}  // namespace paxos::service
