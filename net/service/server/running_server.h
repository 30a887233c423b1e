// A Server, its state machine and the loop that it runs on, as other threads see them.
#pragma once

#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>

#include "net/loop.h"
#include "net/service/server/server.h"
#include "net/service/server/watched_machine.h"

namespace paxos::service::detail {

class RunningServer {
 public:
  // `options.log` is not null.
  RunningServer(std::unique_ptr<ServiceMachine> machine, const ServiceOptions& options);
  ~RunningServer();
  RunningServer(const RunningServer&) = delete;
  RunningServer& operator=(const RunningServer&) = delete;

  // Replays the log on the calling thread, and opens the ports.
  Status Open(const ServiceOptions& options, const Setup& setup);
  // After Open, and before Start.
  [[nodiscard]] std::shared_ptr<NearPort> near_port() const { return server_->near_port(); }
  void Start(const Server::OnEnd& on_end);

  // ---- from any thread
  void Stop();
  // One attempt, if this server leads.
  void HandOver(NodeId to);
  // None: it still runs after that time.
  std::optional<Status> WaitFor(Duration time);
  [[nodiscard]] NodeStatus status() const;
  [[nodiscard]] ServerMetrics metrics() const;

 private:
  void ChooseThreadOfMachine(const ServiceOptions& options);
  void TearDown(const std::exception_ptr& thrown);
  void Conclude(const Server::OnEnd& on_end);
  void Publish();
  void MakeWay();
  void End(const Status& why);

  const std::shared_ptr<HostedGroup> hosted_;  // may be null
  const Log log_;
  History history_;
  WatchedMachine machine_;
  net::detail::Loop loop_;
  std::optional<net::Timer> publisher_{std::in_place, loop_.runtime()};
  std::unique_ptr<Server> server_;
  bool is_making_way_ = false;
  Status why_;

  mutable std::mutex mutex_;  // for all below
  std::condition_variable has_ended_;
  NodeStatus status_;
  ServerMetrics metrics_;
  std::optional<Status> outcome_;
};

}  // namespace paxos::service::detail
