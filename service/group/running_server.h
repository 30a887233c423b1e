// A Group, its state machine and the loop that it runs on, as other threads see them. It turns
// whatever the machine or a callback throws into the server's end.
#pragma once

#include <condition_variable>
#include <memory>
#include <optional>

#include "paxos/base/threads.h"
#include "service/group/group.h"
#include "service/group/launch_options.h"
#include "service/group/seat.h"
#include "service/group/watched_machine.h"
#include "service/monitor/monitor_port.h"
#include "service/monitor/replay_progress.h"

namespace paxos::service::detail {

class RunningServer final : private net::TurnHandler {
 public:
  using OnOutcome = std::function<void(const Status& outcome)>;

  // `options.log` is not null.
  RunningServer(ServiceMachine& machine, const LaunchOptions& options);
  ~RunningServer() override;
  RunningServer(const RunningServer&) = delete;
  RunningServer& operator=(const RunningServer&) = delete;

  // Takes that machine, replays the log, and opens the ports.
  Status Open(std::unique_ptr<ServiceMachine> machine, LaunchOptions options, const Setup& setup);
  // After Open, and before Start.
  [[nodiscard]] std::shared_ptr<NearPort> near_port() const { return server_->near_port(); }
  [[nodiscard]] boost::asio::io_context* io_for_own_client() { return seat_.io_for_own_client(); }
  void Start(const OnOutcome& on_end);

  // ---- from any thread
  [[nodiscard]] bool MustLeak() const { return owner_.MustLeak(); }
  [[nodiscard]] bool IsOnPinnedThread() const { return seat_.IsOnPinnedThread(); }
  void Stop();
  // One attempt, if this server leads.
  void HandOver(NodeId to);
  // None: it still runs after that time.
  std::optional<Status> WaitFor(Duration time);
  [[nodiscard]] NodeStatus status() const;
  [[nodiscard]] ServerMetrics metrics() const;
  [[nodiscard]] bool is_lead_chosen() const;
  // None: it knows no leader.
  [[nodiscard]] std::optional<MembersStatus> MembersIfLed() const;

 private:
  // For a callback that other threads or destructors call, which could not pass an exception on.
  template <class Callback>
  Callback Guarded(Callback callback);
  Status OpenHere(const LaunchOptions& options, const Setup& setup);
  Status OpenMonitor(const std::string& address);
  void OnStopped();
  void TearDown(const std::exception_ptr& thrown);
  void Conclude(const OnOutcome& on_end);
  Instant OnTurn(Instant now) override;
  void Publish();
  void MakeWay();
  void End(Ending ending, const Status& why);

  const paxos::detail::OwningProcess owner_;
  mutable paxos::detail::Mutex mutex_;
  std::condition_variable has_ended_;
  ServerMetrics metrics_ PAXOS_GUARDED_BY(mutex_);
  Status callback_failure_ PAXOS_GUARDED_BY(mutex_);
  std::optional<Status> outcome_ PAXOS_GUARDED_BY(mutex_);

  const std::shared_ptr<HostedGroup> hosted_;  // may be null
  Seat seat_;
  net::detail::Loop& loop_ = seat_.loop();
  const Log log_;
  ReplayProgress replay_;  // a group's is in `hosted_`

  // ---- the loop's. Other threads only ask the machine for its complaint.
  History history_;
  std::optional<WatchedMachine> machine_;
  Instant publish_at_{};  // at the earliest
  std::unique_ptr<Group> server_;
  bool is_making_way_ = false;
  Status why_;
  bool is_removed_ = false;
  std::unique_ptr<MonitorPort> monitor_;
};

}  // namespace paxos::service::detail
