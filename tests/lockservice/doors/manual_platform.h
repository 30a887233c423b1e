// A platform without ports, whose clock moves only when a test says so.
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <list>
#include <memory>
#include <utility>

#include "lockservice/doors/platform.h"

namespace lockservice::doors {

class ManualPlatform final : public Platform {
 public:
  static constexpr std::time_t kDate = 1'800'000'000;

  // An alarm's function may destroy alarms.
  void Advance(paxos::Duration by) {
    now_ += by;
    for (ManualAlarm* alarm : std::list(alarms_)) {
      if (std::ranges::find(alarms_, alarm) == alarms_.end() || alarm->when > now_) continue;
      alarm->when = paxos::kNever;
      std::exchange(alarm->function, {})();
    }
  }

  [[nodiscard]] paxos::Instant Now() const override { return now_; }
  [[nodiscard]] CalendarTime TimeOfDay() const override {
    return std::chrono::system_clock::from_time_t(kDate);
  }
  std::uint64_t Draw() override { return ++drawn_; }
  std::unique_ptr<Alarm> MakeAlarm() override { return std::make_unique<ManualAlarm>(alarms_); }
  void AddTurnHandler(paxos::net::TurnHandler& /*handler*/) override {}
  void RemoveTurnHandler(paxos::net::TurnHandler& /*handler*/) override {}
  std::unique_ptr<ClusterLink> Connect(const ClientOptions& /*options*/,
                                       ClientEvents& /*events*/) override {
    return nullptr;
  }
  paxos::Result<std::unique_ptr<paxos::net::StreamPort>> Listen(
      const paxos::net::StreamPortOptions& /*options*/,
      paxos::net::StreamPort::OnStream /*on_stream*/) override {
    return paxos::Status(paxos::ErrorCode::kIo, "there are no ports");
  }

 private:
  struct ManualAlarm final : Alarm {
    explicit ManualAlarm(std::list<ManualAlarm*>& list) : all(list) { all.push_back(this); }
    ManualAlarm(const ManualAlarm&) = delete;
    ManualAlarm& operator=(const ManualAlarm&) = delete;
    ~ManualAlarm() override { all.remove(this); }
    void Set(paxos::Instant at, std::function<void()> then) override {
      when = at;
      function = std::move(then);
    }
    [[nodiscard]] bool is_set() const override { return when != paxos::kNever; }

    std::list<ManualAlarm*>& all;
    paxos::Instant when = paxos::kNever;
    std::function<void()> function;
  };

  paxos::Instant now_ = paxos::Instant{} + std::chrono::hours{1};
  std::uint64_t drawn_ = 0;
  std::list<ManualAlarm*> alarms_;
};

}  // namespace lockservice::doors
