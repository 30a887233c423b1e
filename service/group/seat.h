// Opens, drives and destroys one group and its state machine on the right threads: on a reactor of
// an Environment, or on the program's io_context (docs/internals/architecture.md#threads).
//
//   group                           its state machine runs on
//   alone, or with a database       a reactor of its own, to whose thread it is *pinned*
//     that must keep one thread
//   any other of a Host             a shared reactor, or a pool while it is slow
//   with ServiceOptions::io         the program's threads, within the turn
//
// On a reactor, a slice is an errand, so the turns go on during a long one. Without
// `has_standby_thread` it runs within the turn there too.
//
// A lone group shares its reactor with its own client, and syncs there while the disk is quick. So
// a call wakes no thread. If a sync or a callback holds the thread up, the turns go on elsewhere,
// and only the machine waits.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <thread>

#include "net/loop/loop.h"
#include "service/group/environment.h"
#include "service/group/group.h"
#include "service/group/launch_options.h"

namespace paxos::service::detail {

class Seat {
 public:
  // Throws std::system_error if the process cannot have the threads.
  Seat(ServiceMachine& machine, const LaunchOptions& options);
  // Stops the group, and waits for its end.
  ~Seat();
  Seat(const Seat&) = delete;
  Seat& operator=(const Seat&) = delete;

  // Takes that machine, replays the log, and opens the ports. `options.log` is not null.
  Status Open(std::unique_ptr<ServiceMachine> machine, LaunchOptions options, const Setup& setup);
  // Between Open and Start.
  [[nodiscard]] std::shared_ptr<NearPort> near_port() const { return group_->near_port(); }
  // Null unless it is a lone group on a reactor. That runs for as long as the seat exists.
  [[nodiscard]] boost::asio::io_context* io_for_own_client() {
    return !hosted_ && own_reactor_ ? &own_reactor_->io() : nullptr;
  }
  void Start(const GroupHandle::OnOutcome& on_end);

  // ---- from any thread
  [[nodiscard]] GroupHandle& handle() { return *handle_; }
  [[nodiscard]] bool IsOnPinnedThread() const {
    return pinned_thread_ == std::this_thread::get_id();
  }

 private:
  [[nodiscard]] ShellParts PartsOfShell();
  // While the loop does not run. It waits for `work`, which runs on the pinned thread if there is
  // one, and else here.
  void RunAtMachine(const std::function<void()>& work);
  void Drive(const LaunchOptions& options);
  void RunPinned(std::function<void()> work, std::function<void()> then);
  void RunEndOfGroup(std::function<void()> end);
  void TearDown(const std::exception_ptr& thrown);

  const std::shared_ptr<HostedGroup> hosted_;  // null for a lone group
  const std::shared_ptr<GroupHandle> handle_;
  const std::shared_ptr<Environment> environment_;
  const Environment::Place own_reactor_;  // null unless it is pinned
  std::thread::id pinned_thread_;
  storage::Worker file_writer_{&environment_->small_files()};
  std::jthread closer_;
  storage::Worker machine_worker_{&environment_->machines()};
  net::detail::Loop loop_;
  std::optional<WatchedMachine> machine_;
  std::unique_ptr<Group> group_;
};

}  // namespace paxos::service::detail
