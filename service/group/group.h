// One running replica of a service: a Dispatcher between its ports and a Shell, which has the disk
// and the peers. It has no thread. The turns of a net::Runtime step it, and MachineThrew comes out
// of them. Other threads use its GroupHandle.
#pragma once

#include <functional>
#include <memory>
#include <tuple>

#include "net/service/shell.h"
#include "net/tls/tls.h"
#include "paxos/dispatch/dispatcher.h"
#include "quorate/machine.h"
#include "quorate/options.h"
#include "service/files/setup.h"
#include "service/group/assembly.h"
#include "service/group/clean_stop.h"
#include "service/group/client_ports.h"
#include "service/group/database_watch.h"
#include "service/group/first_start.h"
#include "service/group/group_handle.h"
#include "service/group/launch_options.h"
#include "service/group/lead_placement.h"
#include "service/group/lead_reporter.h"
#include "service/group/protection.h"
#include "service/group/server_inquiries.h"
#include "service/monitor/monitor_port.h"

namespace paxos::service {

class Group final : private net::TurnHandler {
 public:
  // Opens the disk, replays the log and opens the ports. `runtime`, `machine` and `handle` must
  // outlive the group, and the loop must not run again once the group is destroyed. `options.log`
  // is not null.
  static Result<std::unique_ptr<Group>> Start(net::Runtime& runtime,
                                              const detail::LaunchOptions& options,
                                              const Setup& setup, WatchedMachine& machine,
                                              detail::GroupHandle& handle,
                                              const detail::ShellParts& parts = {});
  ~Group() override;

  // If it leads, another server takes over. Then it saves its state, and stops its loop: in any
  // case within a few seconds and the option stop_time_max.
  void Stop();
  // One attempt, whose outcome nobody is told.
  void HandOver(NodeId to);
  // The loop has stopped, perhaps during a slice.
  void OnLastTurn();
  [[nodiscard]] std::shared_ptr<detail::NearPort> near_port() const { return ports_.near(); }
  [[nodiscard]] paxos::detail::ApplyScheduler& scheduler() { return apply_; }
  // Before the first turn. As LevelDbStorage::LendThread, but not while it is a read replica [M2],
  // whose questions no sync may hold up.
  void LendThread(storage::Lend lend) { lend_ = std::move(lend); }

 private:
  class Loop final : public net::NodeLoop {
   public:
    Loop(net::Runtime& runtime, Group& group)
        : NodeLoop(runtime, group.shell_.transport(), group.sessions_.node()), group_(group) {}
    Instant OnTurn(Instant now) override { return group_.EndTurn(now); }
    [[nodiscard]] paxos::detail::Instance OwnInstance() const override;

   private:
    Group& group_;
  };

  Group(net::Runtime& runtime, const detail::LaunchOptions& options, const ShellOptions& shell,
        const detail::ShellParts& parts, std::unique_ptr<detail::History> history,
        std::unique_ptr<storage::LevelDbStorage> disk, const SessionServerOptions& sessions,
        WatchedMachine& machine, detail::GroupHandle& handle);
  [[nodiscard]] const Node& node() const { return sessions_.node(); }
  Status Replay();
  Status TakePart(const Setup& setup, const ShellOptions& shell, storage::Worker* file_writer,
                  const ClientOptions& asking);
  void Begin(const detail::LaunchOptions& options);
  Instant EndTurn(Instant now);
  Instant TendMachine(Instant now);
  void TellOfMembers();
  void TellPortsOfMembers();
  // It publishes the status, after all other handlers.
  Instant OnTurn(Instant now) override;
  void Publish();

  net::Runtime& runtime_;
  WatchedMachine& machine_;
  detail::GroupHandle& handle_;
  const Log log_;
  const Duration stop_time_max_;
  const bool is_restored_founder_;
  storage::Lend lend_;
  const std::unique_ptr<detail::History> history_;
  const std::unique_ptr<storage::LevelDbStorage> disk_;
  Shell shell_;
  ClientPorts ports_;
  detail::Dispatcher dispatcher_;
  SessionServer& sessions_ = dispatcher_.sessions();
  paxos::detail::ApplyScheduler& apply_ = dispatcher_.scheduler();
  Loop loop_;
  paxos::detail::Backups backups_{sessions_};
  detail::LeadReporter lead_;
  std::optional<detail::LeadPlacement> placement_;  // on a Host
  ServerInquiries inquiries_;
  std::size_t open_sessions_ = 0;  // when the machine was last at rest
  decltype(ServiceOptions::on_members) on_members_;
  bool has_told_members_ = false;
  std::unique_ptr<FirstStart> first_start_;  // until that has its verdict
  std::uint64_t members_version_ = 0;        // that the clients were told
  std::optional<detail::DatabaseWatch> database_watch_;
  bool has_begun_ = false;
  bool is_stopping_ = false;
  std::optional<detail::CleanStop> stop_;
  const detail::HostedGroup* const hosted_;  // null for a lone group
  Instant published_at_{};
  // What a status must show soon, however many groups there are.
  using Headline = std::tuple<bool, bool, std::optional<NodeId>, std::uint64_t>;
  Headline published_{};
  bool was_ready_ = false;  // commands for a group that is lost must soon see that it is back
  std::unique_ptr<detail::MonitorPort> monitor_;
};

}  // namespace paxos::service
