// The doors of a lockd, with the gateway behind them.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lockservice/doors/door.h"
#include "lockservice/doors/gateway/cluster_overview.h"
#include "net/wire/news.h"

namespace lockservice {

class Meters;
class Protection;
struct RunPlan;

// None: that door stays shut.
struct DoorPlan {
  std::optional<doors::RedisOptions> redis{};
  std::optional<doors::HttpOptions> http{};
  std::optional<doors::ZooKeeperOptions> zookeeper{};
  bool only_warns_of_disputes = false;

  [[nodiscard]] bool empty() const { return !redis && !http && !zookeeper; }
  // Of the doors that open.
  [[nodiscard]] std::vector<paxos::net::StreamPortOptions*> ports();
};

class Doors {
 public:
  // All must outlive it.
  Doors(paxos::net::Runtime& runtime, const RunPlan& plan, const Server& server,
        detail::NearServer& own_port, Protection& protection, const Meters& meters);

  // kIo: a port cannot be had.
  paxos::Status Open(DoorPlan plan);
  // Closes the ports, and answers the requests that have begun, for up to 5 s. Clients send an
  // unanswered request again, and it would take effect twice. `then` must flush the streams.
  void Stop(std::function<void()> then);
  // For the ready line: " redis=127.0.0.1:6379 http=127.0.0.1:7280"
  [[nodiscard]] std::string Addresses() const;

  // For StatusResult. `own_host` stands in if the port listens on all addresses.
  [[nodiscard]] std::string HttpUrl(const std::string& own_host) const;
  [[nodiscard]] std::string RedisAddress(const std::string& own_host) const;
  // kOverloaded: some door would turn the next client away.
  [[nodiscard]] paxos::Status CheckRoom() const;

 private:
  void StopWhenIdle(paxos::Instant deadline);
  void Warn(const std::string& line);

  const Protection& protection_;
  doors::RuntimePlatform platform_;
  doors::ClusterGateway gateway_;
  doors::ClusterOverview overview_;
  doors::DoorContext context_;
  paxos::net::News warnings_{std::chrono::hours{1}};
  std::string redis_announced_;
  std::vector<std::function<paxos::Status()>> checks_of_room_;  // One for each open port.
  std::unique_ptr<doors::OpenDoor> redis_;
  std::unique_ptr<doors::OpenDoor> http_;
  std::unique_ptr<doors::OpenDoor> zookeeper_;
  std::function<void()> when_stopped_;
  const std::unique_ptr<doors::Alarm> stop_alarm_ = platform_.MakeAlarm();
};

}  // namespace lockservice
