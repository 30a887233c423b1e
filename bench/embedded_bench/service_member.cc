// A member of embedded_bench that is a Service with its default options.
#include <fmt/format.h>

#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "bench/embedded_bench/member.h"
#include "bench/embedded_bench/meter.h"
#include "quorate/service.h"

namespace bench {
namespace {

using paxos::service::Service;

class TallyService final : public paxos::ServiceMachine {
 public:
  explicit TallyService(Tally& tally) : tally_(tally) {}

  paxos::CallOutcome Apply(const paxos::CallContext& /*context*/, std::string_view call) override {
    tally_.Count(call);
    return {.reply = "ok"};
  }
  [[nodiscard]] std::string Answer(std::string_view /*question*/) const override { return {}; }
  [[nodiscard]] std::string Snapshot() const override { return tally_.Snapshot(); }
  paxos::Status Restore(std::string_view snapshot) override { return tally_.Restore(snapshot); }

 private:
  Tally& tally_;
};

// The machine runs on the server's thread, and the callbacks on that of the service's client.
class ServiceMember {
 public:
  ServiceMember(const EmbeddedRun& run, MemberReport& report)
      : run_(run), meter_(run, report), idle_lanes_(run.in_flight) {}

  paxos::Status Serve(paxos::service::ServiceOptions options) {
    options.on_lead = [this](std::optional<std::uint64_t> fence) {
      const std::lock_guard lock(mutex_);
      is_leading_ = fence.has_value();
      FillIdleLanes(paxos::net::Now());
    };
    options.on_lead_lost = [this] {
      const std::lock_guard lock(mutex_);
      is_leading_ = false;
    };
    const auto service = Service::Start(options, std::make_unique<TallyService>(tally_));
    if (!service) return service.error();
    CallThrough(service->get());
    const paxos::Status ended = (*service)->Wait();
    CallThrough(nullptr);
    return ended.ok() ? paxos::Status(paxos::ErrorCode::kInternal, "it was stopped") : ended;
  }

 private:
  void CallThrough(Service* service) {
    const std::lock_guard lock(mutex_);
    service_ = service;
    FillIdleLanes(paxos::net::Now());
  }

  void FillIdleLanes(paxos::Instant now) {
    if (service_ == nullptr || !is_leading_ || meter_.IsOver()) return;
    for (; idle_lanes_ > 0; --idle_lanes_) {
      if (meter_.ReadsAt(now)) {
        service_->Ask("?", [this, now](const auto& answer) { OnReply(answer, now); });
        continue;
      }
      std::string command = CommandOf(meter_.PhaseAt(now), run_.command_bytes, filler_);
      if (run_.reads)
        service_->Call(std::move(command), [this](const auto& reply) { OnReply(reply, {}); });
      else
        service_->Call(std::move(command), [this, now](const auto& reply) { OnReply(reply, now); });
    }
  }

  // A command that only changes the phase has no `called_at`.
  void OnReply(const paxos::Result<std::string>& reply, std::optional<paxos::Instant> called_at) {
    const paxos::Instant now = paxos::net::Now();
    const std::lock_guard lock(mutex_);
    if (!reply) meter_.OnError();
    if (reply && called_at) meter_.OnAnswered(now - *called_at);
    ++idle_lanes_;
    FillIdleLanes(now);
  }

  const EmbeddedRun& run_;
  Tally tally_{[this] {
    const std::lock_guard lock(mutex_);
    meter_.OnPhase(tally_);
  }};
  std::mutex mutex_;  // for all below
  Meter meter_;
  Service* service_ = nullptr;
  bool is_leading_ = false;
  std::size_t idle_lanes_;
  std::uint64_t filler_ = static_cast<std::uint64_t>(::getpid());
};

}  // namespace

void LogErrors(paxos::service::Severity severity, const std::string& line) {
  if (severity == paxos::service::Severity::kError) paxos::service::LogToStderr(severity, line);
}

paxos::Result<paxos::service::ServiceOptions> InitService(const EmbeddedRun& run,
                                                          std::size_t number) {
  paxos::service::Founding founding{.cluster = "bench", .self = fmt::format("s{}", number + 1)};
  for (std::size_t i = 0; i < run.ports.size(); ++i) {
    founding.servers.push_back(
        fmt::format("s{}=127.0.0.1:{},127.0.0.1:{}", i + 1, run.ports[i], run.client_ports[i]));
  }
  paxos::service::ServiceOptions options{.directory = run.directory + "/" + founding.self};
  options.log = LogErrors;
  if (paxos::Status made = Service::Init(options, founding); !made.ok()) return made;
  return options;
}

paxos::Status RunServiceMember(const EmbeddedRun& run, std::size_t number, MemberReport& report) {
  const auto options = InitService(run, number);
  return options ? ServiceMember(run, report).Serve(*options) : options.error();
}

}  // namespace bench
