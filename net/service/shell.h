// All of a server but its state machine and its clients' protocol: the disk, the links to the other
// servers, the certificates, the operator's log, the metrics, and an orderly end. Service and lockd
// both run in it. Use it yourself if your clients speak a protocol of your own.
//
//   auto disk = Shell::OpenDisk(runtime, options);
//   Shell shell(runtime, options, **disk);
//   SessionServer sessions(tuning, machine, **disk, shell.transport(), answers, &shell.events());
//   MyLoop loop(runtime, shell.transport(), sessions.node());    // a NodeLoop that drains sessions
//   shell.Start(sessions, loop);
//   loop.OpenNetwork();                                          // and open your own ports
//   runtime.Run();
//
// The program makes the data directory and loads the certificates. If it has a cheaper way to
// capture its state than a copy or a fork, it passes that to SessionServer::FreezeBy. It chooses
// the node's levels, and so also whether older peers are refused (ReplicaOptions::floor).
//
// Everything is called on the runtime's loop, which must never be blocked, and must not run again
// once any of these objects is destroyed.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "net/node_loop.h"
#include "net/service/log.h"
#include "net/tls/tls.h"
#include "paxos/session/server.h"
#include "service/monitor/metrics.h"
#include "storage/leveldb_storage.h"

namespace paxos::net {
class ClockWarnings;
namespace detail {
class ServersShare;
}
}  // namespace paxos::net

namespace paxos::storage {
class Witness;
}

namespace paxos::service {

namespace detail {
class CertificateWatch;
class ForkNote;
class HangWatch;
class HangWatcher;
class OperatorReport;
class ReplayProgress;
}  // namespace detail

// Why a server cannot go on.
enum class Ending : std::uint8_t {
  kFailed,   // its disk has failed
  kCastOut,  // the other servers refuse it; see net::PeerEvents::OnCastOut
  kRemoved,  // the cluster has removed it
};

struct ShellOptions {
  // A data directory (storage/data_directory.h), and the founders that it was made with.
  std::string directory{};
  Genesis genesis{};
  storage::StorageOptions storage{};

  // Who this server is, and where it listens for the others. The shell sets `tls` and what was
  // witnessed of other disks [N1].
  net::TcpTransportOptions transport{};

  // The certificates, loaded from `tls_folder`; null for plain links. The shell reads them again
  // when they change, and warns before they expire. `on_tls_reload`, if any, is told each outcome.
  std::shared_ptr<net::Tls> tls{};
  std::string tls_folder{};
  std::function<void(const Status& outcome)> on_tls_reload{};

  // As in ServiceOptions. `prepare_fork`, if any, is called in the copy before it allocates.
  bool forks_for_snapshots = false;
  void (*prepare_fork)() = nullptr;
  // Short writes are synced on the loop's thread, which saves two switches of threads for each.
  // The program must meet the terms of net::Runtime::RunErrand.
  bool writes_on_the_loop = false;

  // That of the SessionServer. A server that misses three checks in a row is not ready.
  std::optional<Duration> age_check_interval{};
  // The warning of a log that fills gives ReplicaOptions::log_bytes_max this name.
  std::string log_limit_name = "tuning.replica.log_bytes_max";

  Log log = LogToStderr;  // not null
  // Not null. It should stop the runtime, and must not destroy the shell.
  std::function<void(Ending ending, const Status& why)> on_end{};
};

namespace detail {
// What the library's own servers lend to a shell. Each may be null.
struct ShellParts {
  storage::detail::HostParts disk{};
  net::detail::TransportParts transport{};  // but for the witnessed serials
  // A host's threads that write small files, and that look for hangs.
  storage::Worker* file_writer = nullptr;
  HangWatcher* watchers = nullptr;
  // Where the start notes how far it has replayed the log.
  ReplayProgress* replay = nullptr;
};
}  // namespace detail

class Shell final : private NodeEvents, private net::TurnHandler {
 public:
  // Opens the directory and checks its log. The disk is not part of the shell, so that a program
  // can close its ports while the disk hangs.
  static Result<std::unique_ptr<storage::LevelDbStorage>> OpenDisk(
      net::Runtime& runtime, const ShellOptions& options, const detail::ShellParts& parts = {});

  // `runtime` and `disk` must outlive it.
  Shell(net::Runtime& runtime, ShellOptions options, storage::LevelDbStorage& disk,
        const detail::ShellParts& parts = {});
  ~Shell() override;
  Shell(const Shell&) = delete;
  Shell& operator=(const Shell&) = delete;

  // What the SessionServer and its loop are built on.
  [[nodiscard]] net::TcpTransport& transport() { return transport_; }
  [[nodiscard]] NodeEvents& events() { return *this; }

  // Restores the state and replays the log; once. It takes the loop's WhenLogging, WhenWarning,
  // WhenCastOut and WhenRemoved.
  Status Start(SessionServer& sessions, net::NodeLoop& loop);

  // ---- after Start
  // Logs turns that took too long, and with what. It takes the runtime's WhenSlow.
  void LogSlowTurns();
  // The loop has stopped, so the lack of turns is no hang.
  void OnStopped();
  // While `why` returns something, that is why the server makes no progress.
  void WaitFor(std::function<std::string()> why);
  // Whether or not the files have changed.
  void ReloadCertificates();

  // A leader hands over, so that its clients wait for a round trip and not for an election. `then`
  // is called once, within a few seconds, when the last answers have left. A server that has
  // nothing to hand over, or nobody to hand it to, calls it at once.
  void MakeWay(std::function<void()> then);
  // Calls `then` when the answers that are on their way have left. Both calls lead to one end, so
  // the `then` of a later call of either takes the place of one that still waits.
  void AfterLastAnswers(std::function<void()> then);

  [[nodiscard]] NodeStatus status() const;
  // In Prometheus' text format.
  [[nodiscard]] std::string metrics() const { return Measure().Text(); }
  // Its name as a member, or "node 7".
  [[nodiscard]] std::string NameOf(NodeId node) const;

  // ---- internal
  // `amend` adds the troubles of the program to each status.
  void AmendStatusBy(std::function<void(NodeStatus&)> amend) { amend_status_ = std::move(amend); }
  [[nodiscard]] detail::ServerMetrics Measure() const;
  [[nodiscard]] detail::NodeMeasures measures() const { return meters_->Read(); }

 private:
  void FollowLoop();
  [[nodiscard]] Status CheckCanHeal() const;
  [[nodiscard]] Status CheckCanRecover() const;
  void FollowWitness(Instant now);
  bool HandOverIfUnableToAccept(Instant now);
  void End(Ending ending, const Status& why);
  [[nodiscard]] NodeStatus NotedStatus();
  void EndHandOver(const ChangeAnswer& answer);

  Instant OnTurn(Instant now) override;
  void OnProposal(const Done& /*outcome*/, const std::optional<std::string>& /*reply*/) override {}
  void OnRestored(const SnapshotInfo& snapshot) override;
  void OnSnapshotLost(const Status& why) override;
  void OnFailed(const Status& why) override { End(Ending::kFailed, why); }

  net::Runtime& runtime_;
  const ShellOptions options_;
  detail::ReplayProgress* const replay_;
  storage::LevelDbStorage& disk_;
  std::unique_ptr<net::detail::ServersShare> share_;  // a host has one for all its groups
  const std::unique_ptr<storage::Witness> witness_;
  net::TcpTransport transport_;
  const std::unique_ptr<detail::ForkNote> fork_note_;
  Instant next_look_for_fork_{};
  Instant next_forced_hand_over_{};
  const std::unique_ptr<net::ClockWarnings> clock_warnings_;
  std::unique_ptr<detail::CertificateWatch> certificates_;
  std::function<void(NodeStatus&)> amend_status_;
  std::function<void()> after_hand_over_;  // while one is under way
  net::Timer departure_;
  const std::unique_ptr<detail::HangWatch> hangs_;

  // From Start on.
  SessionServer* sessions_ = nullptr;
  net::NodeLoop* loop_ = nullptr;
  std::optional<detail::NodeMeters> meters_;
  std::unique_ptr<detail::OperatorReport> report_;
};

}  // namespace paxos::service
