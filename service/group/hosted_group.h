// What joins one group to its Host: the group's share of the threads and ports, and the host's way
// to the group's server. The Service owns it, so the threads last for as long as either needs them.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>

#include "net/service/shell.h"
#include "net/tls/retired.h"
#include "service/group/environment.h"
#include "service/monitor/replay_progress.h"

namespace paxos::service::detail {

class RunningServer;

class HostedGroup {
 public:
  // They are there until the group has ended.
  struct Ports {
    net::detail::SharedPort* peers = nullptr;
    net::detail::SharedPort* clients = nullptr;
    MemberInfo known_as{};  // HostOptions::self
    std::shared_ptr<const net::detail::RetiredNames> retired{};
    // Both null: the group has a certificate of its own, and direct links.
    std::shared_ptr<net::detail::Trunks> trunks{};
    std::shared_ptr<SharedConnections> calls{};
  };

  // `journal` may be null. It and `tables` last as the ports do.
  HostedGroup(std::string name, std::shared_ptr<Environment> environment, Ports ports,
              storage::detail::Journal* journal, storage::detail::TableFiles& tables);

  // ---- for the server
  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] bool is_on_trunks() const { return ports_.trunks != nullptr; }
  [[nodiscard]] const Ports& ports() const { return ports_; }
  // That of its reactor.
  [[nodiscard]] boost::asio::io_context& io() { return place_->io(); }
  [[nodiscard]] const std::shared_ptr<Environment>& environment() const { return environment_; }
  // With what only a host has.
  void Equip(ShellParts& parts);
  Status AttachToJournal(storage::LevelDbStorage& disk);
  void OnStarted(RunningServer& server);
  // The server is being destroyed.
  void OnGone();

  // ---- for the host, from any thread
  // Also if it has not started yet.
  void Stop();
  void HandOver(NodeId to);
  // None: it has no server.
  [[nodiscard]] std::optional<ServerMetrics> metrics() const;
  // None: its server is not replaying its log.
  [[nodiscard]] std::optional<ServerVerdict> VerdictOfReplay() const { return replay_.verdict(); }
  [[nodiscard]] std::optional<MembersStatus> MembersIfLed() const;
  [[nodiscard]] bool IsLeadChosen() const;
  // The last ones of its server, once that is gone.
  [[nodiscard]] std::optional<ServerMetrics> past_metrics() const;
  [[nodiscard]] bool HasEnded() const;

 private:
  const std::string name_;
  const std::shared_ptr<Environment> environment_;
  const Environment::Place place_ = environment_->TakePlace();
  const Ports ports_;
  storage::detail::Journal* const journal_;
  storage::detail::TableFiles& tables_;
  ReplayProgress replay_;
  mutable std::mutex mutex_;  // for all below
  RunningServer* server_ = nullptr;
  std::optional<ServerMetrics> past_metrics_;
  bool must_stop_ = false;
};

}  // namespace paxos::service::detail
