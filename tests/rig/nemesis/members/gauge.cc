#include "tests/rig/nemesis/members/gauge.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "paxos/base/random.h"

namespace rig {

using paxos::Duration;
using paxos::Instant;
using paxos::Status;
using paxos::net::Now;

namespace {

constexpr std::uint32_t kProbes = 3;  // of each kind
constexpr Duration kBetweenProbes = std::chrono::milliseconds{2};
constexpr Duration kProbePatience = std::chrono::seconds{30};

// One operation without an end.
class ProbeScript final : public Script {
 public:
  using Listener = std::function<void(Instant begin, Instant now)>;
  explicit ProbeScript(Listener on_served) : on_served_(std::move(on_served)) {}

  void Begin(Instant now, lockservice::Client& client) override {
    begin_ = now;
    client.Touch(now);
  }
  Next OnCompletion(Instant now, lockservice::Client& /*client*/,
                    const lockservice::Completion& completion) override {
    if (!std::holds_alternative<lockservice::Touched>(completion.result))
      return {Next::Kind::kFailed};
    on_served_(begin_, now);
    return {Next::Kind::kRest, kBetweenProbes};
  }
  void OnRested(Instant now, lockservice::Client& client) override { Begin(now, client); }

 private:
  Listener on_served_;
  Instant begin_{};
};

LoadOptions OrdinaryProbes(const std::vector<std::string>& endpoints, std::uint64_t seed) {
  return {.endpoints = endpoints, .clients = kProbes, .ttl = std::chrono::hours{1}, .seed = seed};
}

LoadOptions ImpatientProbes(const std::vector<std::string>& endpoints, std::uint64_t seed) {
  LoadOptions probes = OrdinaryProbes(endpoints, paxos::Mix(seed, kProbes));
  probes.client.connect_timeout = probes.client.answer_timeout = std::chrono::milliseconds{100};
  probes.client.backoff_min = probes.client.backoff_max = std::chrono::milliseconds{10};
  return probes;
}

}  // namespace

Gauge::Gauge(paxos::net::Runtime& runtime, const std::vector<std::string>& endpoints,
             std::uint64_t seed, std::function<bool()> has_majority)
    : runtime_(runtime),
      has_majority_(std::move(has_majority)),
      timer_(runtime),
      ordinary_served_at_(kProbes),
      impatient_(runtime, ImpatientProbes(endpoints, seed),
                 [this](UserNumber /*client*/) {
                   return std::make_unique<ProbeScript>(
                       [this](Instant begin, Instant now) { OnServed(begin, now); });
                 }),
      ordinary_(runtime, OrdinaryProbes(endpoints, seed), [this](UserNumber client) {
        return std::make_unique<ProbeScript>(
            [this, client](Instant begin, Instant now) { OnOrdinaryServed(client, begin, now); });
      }) {}

Status Gauge::Start() {
  for (Load* probes : {&impatient_, &ordinary_}) {
    if (!probes->OpenSessions(kProbePatience))
      return {paxos::ErrorCode::kTimeout, "no sessions: " + probes->last_trouble()};
    probes->Run();
  }
  WatchMajority();
  return Status::Ok();
}

void Gauge::SetServers(const std::vector<std::string>& addresses) {
  impatient_.SetServers(addresses);
  ordinary_.SetServers(addresses);
}

Status Gauge::WaitForService() {
  const Instant since = Now();
  if (runtime_.RunUntil([&] { return served_begin_ > since; }, kProbePatience)) return Status::Ok();
  return {paxos::ErrorCode::kTimeout, "commits are not answered: " + impatient_.last_trouble()};
}

paxos::Result<Reading> Gauge::Read() {
  const Instant since = Now();
  if (Status status = WaitForService(); !status.ok()) return status;
  if (!runtime_.RunUntil([&] { return std::ranges::min(ordinary_served_at_) > since; },
                         kProbePatience))
    return Status(paxos::ErrorCode::kTimeout,
                  "a client is not answered: " + ordinary_.last_trouble());
  return std::exchange(reading_, {});
}

void Gauge::OnServed(Instant begin, Instant now) {
  NoteGapUntil(now);
  served_at_ = now;
  served_begin_ = std::max(served_begin_, begin);
}

void Gauge::OnOrdinaryServed(UserNumber client, Instant begin, Instant now) {
  OnServed(begin, now);
  ordinary_served_at_[client] = now;
  if (majority_since_ <= now) reading_.waits.Add(now - std::max(begin, majority_since_));
}

void Gauge::NoteGapUntil(Instant now) {
  if (majority_since_ <= now)
    reading_.gap = std::max(reading_.gap, now - std::max(served_at_, majority_since_));
}

void Gauge::WatchMajority() {
  if (has_majority_()) {
    majority_since_ = std::min(majority_since_, Now());
  } else {
    NoteGapUntil(Now());
    majority_since_ = paxos::kNever;
  }
  timer_.SetAfter(kBetweenProbes, [this] { WatchMajority(); });
}

}  // namespace rig
