// All that the gateway and the doors need of their process: time, chance, turns and connections.
// They get none of it elsewhere, so the simulator runs them as they are shipped.
#pragma once

#include <chrono>
#include <cstdint>
#include <ctime>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "lockservice/client/client_io.h"
#include "net/runtime.h"
#include "net/streams/stream_port.h"

namespace lockservice::doors {

// As paxos::net::Timer.
class Alarm {
 public:
  virtual ~Alarm() = default;
  virtual void Set(paxos::Instant when, std::function<void()> function) = 0;
  [[nodiscard]] virtual bool is_set() const = 0;
};

// A native client that is connected to its servers, as by ClientLoop.
class ClusterLink {
 public:
  virtual ~ClusterLink() = default;
  [[nodiscard]] virtual Client& client() = 0;
  virtual void SetServers(const std::vector<std::string>& addresses) = 0;
  [[nodiscard]] virtual const std::string& last_trouble() const = 0;
};

// It must outlive what it makes. Turns are those of net/runtime.h.
class Platform {
 public:
  using CalendarTime = std::chrono::system_clock::time_point;

  virtual ~Platform() = default;
  [[nodiscard]] virtual paxos::Instant Now() const = 0;
  // To show it, and for clients that say by it when a lock shall end.
  [[nodiscard]] virtual CalendarTime TimeOfDay() const = 0;
  [[nodiscard]] std::time_t Date() const {
    return std::chrono::system_clock::to_time_t(TimeOfDay());
  }
  // 64 bits that nobody can guess.
  virtual std::uint64_t Draw() = 0;

  virtual std::unique_ptr<Alarm> MakeAlarm() = 0;
  virtual void AddTurnHandler(paxos::net::TurnHandler& handler) = 0;
  virtual void RemoveTurnHandler(paxos::net::TurnHandler& handler) = 0;

  // The link is a turn handler, so this is not for the end of a turn.
  virtual std::unique_ptr<ClusterLink> Connect(const ClientOptions& options,
                                               ClientEvents& events) = 0;
  virtual paxos::Result<std::unique_ptr<paxos::net::StreamPort>> Listen(
      const paxos::net::StreamPortOptions& options, paxos::net::StreamPort::OnStream on_stream) = 0;
};

// The real one. Its links show `identity`, and reach `own_server` without a socket.
class RuntimePlatform final : public Platform {
 public:
  explicit RuntimePlatform(paxos::net::Runtime& runtime, ClientIdentity identity = {},
                           lockservice::detail::NearServer* own_server = nullptr)
      : runtime_(runtime), identity_(std::move(identity)), own_server_(own_server) {}

  [[nodiscard]] paxos::Instant Now() const override { return paxos::net::Now(); }
  [[nodiscard]] CalendarTime TimeOfDay() const override { return std::chrono::system_clock::now(); }
  std::uint64_t Draw() override { return paxos::net::DrawFromSystem(); }
  std::unique_ptr<Alarm> MakeAlarm() override;
  void AddTurnHandler(paxos::net::TurnHandler& handler) override {
    runtime_.AddTurnHandler(handler);
  }
  void RemoveTurnHandler(paxos::net::TurnHandler& handler) override {
    runtime_.RemoveTurnHandler(handler);
  }
  std::unique_ptr<ClusterLink> Connect(const ClientOptions& options, ClientEvents& events) override;
  paxos::Result<std::unique_ptr<paxos::net::StreamPort>> Listen(
      const paxos::net::StreamPortOptions& options,
      paxos::net::StreamPort::OnStream on_stream) override {
    return paxos::net::StreamPort::Open(runtime_, options, std::move(on_stream));
  }

 private:
  paxos::net::Runtime& runtime_;
  const ClientIdentity identity_;
  lockservice::detail::NearServer* const own_server_;
};

}  // namespace lockservice::doors
