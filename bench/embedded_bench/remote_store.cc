// The servers and the client of embedded_bench for the typed store that README.md shows.
//
// The store is filled first. Writes are measured for a minute by default, so that the result
// includes snapshots. The client checks every value that it reads, and reads all keys at the end.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <set>

#include "bench/embedded_bench/member.h"
#include "bench/embedded_bench/meter.h"
#include "examples/store/store.h"
#include "quorate/asio.h"
#include "quorate/service.h"
#include "quorate/typed.h"

namespace bench {
namespace {

// The size of the state, and so the cost of a snapshot, does not depend on the speed of a build.
constexpr std::size_t kStoreKeysMax = 100'000;
constexpr std::size_t kStoreBytesMax = 16 << 20;
// Filling and checking use so many lanes that each takes this many steps, whatever --c says.
constexpr std::size_t kStoreFillSteps = 100;

// A lane has one operation in flight. Its keys are its number plus multiples of the number of
// lanes, so it knows what each read must return.
class StoreLoad {
 public:
  StoreLoad(const EmbeddedRun& run, paxos::service::Client& client, MemberReport& report)
      : run_(run),
        store_(client),
        meter_(run, report),
        keys_per_lane_(std::max<std::size_t>(
            1, std::min(kStoreKeysMax, kStoreBytesMax / run.command_bytes) / run.in_flight)),
        hashes_(keys_per_lane_ * run.in_flight) {}

  // Returns how many reads gave a wrong value.
  std::uint64_t Run(std::vector<Meter>& servers) {
    std::unique_lock lock(mutex_);
    const auto enter = [&](Phase phase) {
      meter_.Enter(phase);
      for (Meter& server : servers) server.Enter(phase);
    };
    const auto is_idle = [this] { return busy_lanes_ == 0; };
    StartLanes(Pass::kFill);
    idle_.wait(lock, is_idle);
    StartLanes(Pass::kLoad);
    idle_.wait_for(lock, run_.warm_up, is_idle);
    enter(Phase::kMeasured);
    do {
      idle_.wait_for(lock, run_.measured, is_idle);
    } while (!meter_.HasAnswers());
    enter(Phase::kOver);
    idle_.wait(lock, is_idle);
    StartLanes(Pass::kCheck);
    idle_.wait(lock, is_idle);
    return wrong_reads_;
  }

 private:
  // kFill writes every key, kLoad draws keys at random, and kCheck reads every key.
  enum class Pass : std::uint8_t { kFill, kLoad, kCheck };

  void StartLanes(Pass pass) {
    pass_ = pass;
    lanes_ = pass == Pass::kLoad ? run_.in_flight : hashes_.size() / kStoreFillSteps + 1;
    busy_lanes_ = lanes_;
    for (std::size_t lane = 0; lane < lanes_; ++lane) Begin(lane, paxos::net::Now());
  }

  void Begin(std::size_t key, paxos::Instant now) {
    if (pass_ == Pass::kCheck || (pass_ == Pass::kLoad && run_.reads)) return Get(key, now);
    Put(key, now);
  }

  void Put(std::size_t key, paxos::Instant now) {
    const ::Write write{.key = std::to_string(key),
                        .value = CommandOf(Phase::kMeasured, run_.command_bytes, filler_)};
    hashes_[key] = std::hash<std::string>{}(write.value);
    store_.AsyncCall(write, [this, key, now](const paxos::Result<bool>& reply) {
      const std::lock_guard lock(mutex_);
      if (!reply) unsure_keys_.insert(key);
      OnEnd(key, now, reply);
    });
  }

  void Get(std::size_t key, paxos::Instant now) {
    store_.AsyncAsk(std::to_string(key), [this, key, now](const paxos::Result<std::string>& value) {
      const std::lock_guard lock(mutex_);
      if (value && std::hash<std::string>{}(*value) != hashes_[key] && !unsure_keys_.contains(key))
        ++wrong_reads_;
      OnEnd(key, now, value);
    });
  }

  template <class T>
  void OnEnd(std::size_t key, paxos::Instant begun_at, const paxos::Result<T>& result) {
    const paxos::Instant now = paxos::net::Now();
    if (!result) {
      meter_.OnError();
      return Begin(key, now);
    }
    meter_.OnAnswered(now - begun_at);
    if (const std::optional<std::size_t> next = KeyAfter(key)) return Begin(*next, now);
    if (--busy_lanes_ == 0) idle_.notify_one();
  }

  std::optional<std::size_t> KeyAfter(std::size_t key) {
    if (pass_ == Pass::kLoad ? meter_.IsOver() : key + lanes_ >= hashes_.size())
      return std::nullopt;
    if (pass_ != Pass::kLoad) return key + lanes_;
    filler_ = paxos::Mix(filler_, key);
    return key % lanes_ + filler_ % keys_per_lane_ * lanes_;
  }

  const EmbeddedRun& run_;
  const paxos::service::TypedClient<::Store> store_;
  std::mutex mutex_;  // for all below
  std::condition_variable idle_;
  Meter meter_;
  std::size_t keys_per_lane_;
  std::vector<std::size_t> hashes_;    // of each key's last value
  std::set<std::size_t> unsure_keys_;  // a write has failed, and may still take effect
  Pass pass_ = Pass::kFill;
  std::size_t lanes_ = 0;
  std::size_t busy_lanes_ = 0;
  std::uint64_t filler_ = 1;
  std::uint64_t wrong_reads_ = 0;
};

}  // namespace

paxos::Status RunStoreMember(const EmbeddedRun& run, std::size_t number, MemberReport& /*report*/) {
  const auto options = InitService(run, number);
  if (!options) return options.error();
  const auto service =
      paxos::service::Service::Start(*options, std::make_unique<paxos::Typed<::Store>>());
  return service ? (*service)->Wait() : service.error();
}

paxos::Status RunStoreClient(const EmbeddedRun& run, const std::vector<rig::Process>& members,
                             Reports& reports) {
  const auto client = paxos::service::Client::Make(
      {.servers = fmt::format("127.0.0.1:{}", fmt::join(run.client_ports, ",127.0.0.1:")),
       .log = LogErrors});
  if (!client) return client.error();
  std::vector<Meter> servers;
  for (std::size_t i = 0; i < members.size(); ++i)
    servers.emplace_back(run, reports.members.at(i), members[i].pid());
  reports.wrong_reads = StoreLoad(run, **client, reports.client).Run(servers);
  for (MemberReport& report : reports.members) report.is_complete = true;
  return paxos::Status::Ok();
}

}  // namespace bench
