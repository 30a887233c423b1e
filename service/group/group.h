// One running replica of a service: a Dispatcher between its ports and a Shell, which has the disk
// and the peers. It has no thread. The turns of a net::Runtime step it, and MachineThrew comes out
// of them.
#pragma once

#include <functional>
#include <memory>

#include "net/service/shell.h"
#include "net/tls/tls.h"
#include "paxos/dispatch/dispatcher.h"
#include "quorate/machine.h"
#include "quorate/options.h"
#include "service/common/protocol.h"
#include "service/files/history.h"
#include "service/files/setup.h"
#include "service/group/assembly.h"
#include "service/group/clean_stop.h"
#include "service/group/client_ports.h"
#include "service/group/database_watch.h"
#include "service/group/first_start.h"
#include "service/group/launch_options.h"
#include "service/group/lead_placement.h"
#include "service/group/lead_reporter.h"
#include "service/group/protection.h"
#include "service/monitor/request_meters.h"

namespace paxos::service {

class Group final : private ClientPortEvents, private detail::DispatcherOwner {
 public:
  // Is told why the server cannot go on. It must not destroy the server.
  using OnEnd = std::function<void(Ending ending, const Status& why)>;

  // Opens the disk, replays the log and opens the ports. `runtime` and `machine` must outlive the
  // server, and the loop must not run again once the server is destroyed. `options.log` is not
  // null. A `history` is compared with the replay, saved, and shown to founders and joiners that
  // ask. It must outlive the server too.
  static Result<std::unique_ptr<Group>> Start(net::Runtime& runtime,
                                              const detail::LaunchOptions& options,
                                              const Setup& setup, ServiceMachine& machine,
                                              OnEnd on_end, detail::History* history = nullptr,
                                              detail::ShellParts parts = {});
  ~Group() override;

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
  [[nodiscard]] paxos::detail::ApplyScheduler& scheduler() { return apply_; }
  // Before the first turn. As LevelDbStorage::LendThread, but not while it is a read replica [M2],
  // whose questions no sync may hold up.
  void LendThread(storage::Lend lend) { lend_ = std::move(lend); }

 private:
  class Loop final : public net::NodeLoop {
   public:
    Loop(net::Runtime& runtime, Group& server)
        : NodeLoop(runtime, server.shell_.transport(), server.dispatcher_.sessions().node()),
          server_(server) {}
    Instant OnTurn(Instant now) override { return server_.EndTurn(now); }
    [[nodiscard]] paxos::detail::Instance OwnInstance() const override;

   private:
    Group& server_;
  };

  Group(net::Runtime& runtime, const detail::LaunchOptions& options, const ShellOptions& shell,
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

  // ---- between the ports and the dispatcher
  Status OnRequest(ConnectionId from, std::string_view request, bool is_admin) override {
    return dispatcher_.OnRequest(from, request, is_admin);
  }
  void OnClient(ConnectionId connection) override { ports_.Send(connection, MembersNews()); }
  void OnClientGone(ConnectionId connection) override;
  Instant Now() override { return net::Now(); }
  void Send(ConnectionId to, const std::string& response) override { ports_.Send(to, response); }
  [[nodiscard]] bool HasRoom(ConnectionId connection) const override {
    return ports_.HasRoom(connection);
  }
  [[nodiscard]] std::string_view UserOf(ConnectionId connection) const override {
    return ports_.UserOf(connection);
  }
  void OnCall(const Asker& asker, Instant now) override { meters_.OnCall(asker, now); }
  void OnRead() override { meters_.OnRead(); }
  void OnAnswer(const Asker& asker, const ServerAnswer& answer) override {
    meters_.OnAnswer(asker, answer);
  }

  // ---- what clients ask about the server itself
  void OnServerInquiry(const Asker& asker, const Inquiry& inquiry, bool is_admin) override;
  void On(const Asker& asker, const StatusInquiry& inquiry);
  void On(const Asker& asker, const MembersInquiry& inquiry);
  void On(const Asker& asker, const MemberChange& change);
  void On(const Asker& asker, const HandOverInquiry& inquiry);
  void On(const Asker& asker, const OutlineInquiry& inquiry);
  void On(const Asker& asker, const detail::VerdictInquiry& inquiry);
  void On(const Asker& asker, const detail::ShapesInquiry& inquiry);
  void On(const Asker& asker, const detail::HoldInquiry& inquiry);
  void On(const Asker& asker, const detail::KeepInquiry& inquiry);
  [[nodiscard]] std::string EncodedMembers() const;
  [[nodiscard]] std::string MembersNews() const;
  void Tell(const Asker& asker, const ChangeAnswer& answer);

  net::Runtime& runtime_;
  const ClusterId cluster_;
  const OnEnd on_end_;
  const Log log_;
  const Duration stop_time_max_;
  const bool is_restored_founder_;
  const bool has_own_transport_;
  std::function<std::string()> machine_complaint_;
  storage::Lend lend_;
  const std::unique_ptr<storage::LevelDbStorage> disk_;
  Shell shell_;
  detail::Dispatcher dispatcher_;
  SessionServer& sessions_ = dispatcher_.sessions();
  paxos::detail::ApplyScheduler& apply_ = dispatcher_.scheduler();
  Loop loop_;
  paxos::detail::Backups backups_{sessions_};
  ClientPorts ports_;
  detail::LeadReporter lead_;
  std::optional<detail::LeadPlacement> placement_;  // on a Host
  detail::RequestMeters meters_;
  std::size_t open_sessions_ = 0;  // when the machine was last at rest
  decltype(ServiceOptions::on_members) on_members_;
  bool has_told_members_ = false;
  std::unique_ptr<FirstStart> first_start_;  // until that has its verdict
  std::uint64_t members_version_ = 0;        // that the clients were told
  detail::History* history_ = nullptr;
  std::optional<detail::DatabaseWatch> database_watch_;
  std::optional<detail::CleanStop> stop_;
};

}  // namespace paxos::service
