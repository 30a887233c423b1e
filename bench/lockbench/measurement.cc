#include "bench/lockbench/measurement.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "paxos/base/random.h"
#include "tests/rig/load/script.h"
#include "tests/rig/process.h"

namespace bench {

using paxos::Status;
using paxos::net::Now;
using std::chrono::seconds;

namespace {

constexpr const char* kWatched = "bench/watched";

// Letters at random, which the disk cannot compress.
std::string NoteOf(std::size_t bytes) {
  paxos::Random random(bytes);
  std::string note(bytes, ' ');
  for (char& letter : note) letter = static_cast<char>('a' + random.Below(26));
  return note;
}

std::unique_ptr<rig::Script> ScriptOfWorkload(const std::string& workload, rig::UserNumber number,
                                              std::string_view note) {
  const std::string own_lock = "bench/" + std::to_string(number);
  if (workload == "commit") return rig::MakeCommitScript();
  if (workload == "lock") return rig::MakeLockScript(own_lock, note);
  if (workload == "contend") return rig::MakeLockScript("bench/contended", note);
  if (workload == "shared")
    return rig::MakeClaimScript({"bench/shared", lockservice::Mode::kShared});
  if (workload == "semaphore")
    return rig::MakeClaimScript(
        {.name = "bench/semaphore", .mode = lockservice::Mode::kPermits, .permits = 1, .limit = 3});
  if (workload == "watch") return rig::MakeWatchScript(kWatched);
  return rig::MakeReadScript(own_lock);
}

paxos::Duration FromSeconds(double time) {
  return std::chrono::duration_cast<paxos::Duration>(std::chrono::duration<double>(time));
}
double Seconds(paxos::Duration time) { return std::chrono::duration<double>(time).count(); }

// A session may hold 10,000.
constexpr std::uint64_t kHeldPerClient = 4000;

rig::LoadOptions HoldersOf(rig::LoadOptions load, std::uint64_t count) {
  load.clients = static_cast<std::uint32_t>(std::max<std::uint64_t>(64, count / kHeldPerClient));
  load.ttl = std::chrono::hours{1};
  load.seed = ~load.seed;  // equal clients would open equal sessions
  load.rate = 0;
  load.conns = std::min(load.conns, rig::LoadOptions{}.conns);
  load.observer = nullptr;
  return load;
}

class Measurement {
 public:
  Measurement(paxos::net::Runtime& runtime, const rig::LoadOptions& load,
              const MeasurementOptions& options)
      : runtime_(runtime),
        options_(options),
        note_(NoteOf(options.note_bytes)),
        load_(runtime, load, [&](rig::UserNumber number) {
          return ScriptOfWorkload(options.workload, number, note_);
        }) {
    if (options.workload != "watch") return;
    const rig::LoadOptions one{.endpoints = load.endpoints,
                               .seed = paxos::Mix(load.seed, load.clients)};
    writer_.emplace(runtime, one,
                    [](rig::UserNumber /*number*/) { return rig::MakeStampScript(kWatched); });
  }

  paxos::Result<LoadResult> Run() {
    const paxos::Instant begin = Now();
    // Once half of its ports are in use, the kernel needs milliseconds to find one for a
    // connection.
    const seconds patience{30 + load_.conns() / 200};
    if (!load_.OpenSessions(patience))
      return NotServed("no sessions within " + std::to_string(patience.count()) + " s");
    const paxos::Duration opening = Now() - begin;
    load_.Run();
    if (writer_) writer_->Run();
    RunFor(options_.warm_up_s);
    LoadResult result =
        options_.window_s > 0 ? MeasureInWindows() : MeasureNow(options_.measured_s);
    result.opening = opening;
    load_.FinishOperations(seconds{5});
    load_.CloseSessions(seconds{5});
    if (writer_ && writer_->FinishOperations(seconds{5})) writer_->CloseSessions(seconds{5});
    if (result.figures.latency.count() == 0) return NotServed("no operation was answered");
    return result;
  }

 private:
  void RunFor(double time) { runtime_.RunUntil(options_.is_interrupted, FromSeconds(time)); }

  // The whole is the sum of the windows.
  LoadResult MeasureInWindows() {
    LoadResult all = MeasureNow(options_.window_s);
    options_.on_window(all);
    while (Seconds(all.wall) < options_.measured_s && !options_.is_interrupted()) {
      const LoadResult next = MeasureNow(options_.window_s);
      options_.on_window(next);
      all.Add(next);
    }
    return all;
  }

  LoadResult MeasureNow(double seconds) {
    const double own_before = rig::OwnCpuSeconds();
    const double servers_before = options_.cluster ? options_.cluster->cpu_seconds() : 0;
    const paxos::Instant begin = Now();
    load_.StartMeasuring();
    bool was_saving = false;
    constexpr double kLookEvery = 0.05;
    for (const paxos::Instant end = begin + FromSeconds(seconds);
         Now() < end && !options_.is_interrupted();) {
      RunFor(std::min(kLookEvery, Seconds(end - Now())));
      was_saving = was_saving || (options_.cluster != nullptr && options_.cluster->is_saving());
    }
    load_.StopMeasuring();
    LoadResult result;
    result.workload = options_.workload;
    result.conns = load_.conns();
    result.round = options_.round;
    result.wall = Now() - begin;
    result.client_cpu_s = rig::OwnCpuSeconds() - own_before;
    if (options_.cluster != nullptr)
      result.servers = {options_.cluster->cpu_seconds() - servers_before,
                        options_.cluster->resident_megabytes(),
                        options_.cluster->directory_megabytes(), was_saving};
    result.figures = load_.figures();
    return result;
  }

  Status NotServed(const std::string& what) {
    const std::string logs = options_.cluster ? "\n" + options_.cluster->Logs() : "";
    return {paxos::ErrorCode::kUnavailable, what + ": " + load_.last_trouble() + logs};
  }

  paxos::net::Runtime& runtime_;
  const MeasurementOptions& options_;
  const std::string note_;
  rig::Load load_;
  std::optional<rig::Load> writer_;  // of what watchers hear
};

}  // namespace

HeldLocks::HeldLocks(paxos::net::Runtime& runtime, rig::LoadOptions load, std::uint64_t count)
    : runtime_(runtime),
      count_(count),
      load_(runtime, HoldersOf(std::move(load), count), [](rig::UserNumber number) {
        return rig::MakeHoldScript("held/" + std::to_string(number) + "/");
      }) {}

Status HeldLocks::Take(const std::function<bool()>& is_interrupted) {
  if (!load_.OpenSessions(seconds{30}))
    return {paxos::ErrorCode::kUnavailable, "no sessions within 30 s: " + load_.last_trouble()};
  load_.StartMeasuring();
  load_.Run();
  const auto is_done = [&] {
    return load_.figures().latency.count() >= count_ || is_interrupted();
  };
  if (!runtime_.RunUntil(is_done, std::chrono::minutes{30}) || !load_.FinishOperations(seconds{30}))
    return {paxos::ErrorCode::kUnavailable, "locks are not granted: " + load_.last_trouble()};
  return Status::Ok();
}

Status OpenIdleSessions(paxos::net::Runtime& runtime, rig::LoadOptions load, std::uint32_t count) {
  constexpr std::uint32_t kOpenedAtOnce = 5000;
  load.ttl = std::chrono::hours{1};
  load.conns = 1;
  for (std::uint32_t opened = 0; opened < count; opened += load.clients) {
    load.clients = std::min(kOpenedAtOnce, count - opened);
    load.seed = paxos::Mix(~load.seed, ~std::uint64_t{opened});  // or the sessions would be equal
    rig::Load wave(runtime, load,
                   [](rig::UserNumber /*number*/) { return rig::MakeCommitScript(); });
    if (!wave.OpenSessions(seconds{30}))
      return {paxos::ErrorCode::kUnavailable, "no sessions within 30 s: " + wave.last_trouble()};
  }
  return Status::Ok();
}

void LoadResult::Add(const LoadResult& next) {
  wall += next.wall;
  client_cpu_s += next.client_cpu_s;
  if (servers && next.servers) {
    servers->cpu_s += next.servers->cpu_s;
    servers->resident_mb = next.servers->resident_mb;
    servers->directory_mb = next.servers->directory_mb;
    servers->was_saving = servers->was_saving || next.servers->was_saving;
  }
  figures.latency.Add(next.figures.latency);
  for (std::size_t i = 0; i < figures.operations.size(); ++i)
    figures.operations[i] += next.figures.operations[i];
  figures.errors += next.figures.errors;
  if (!next.figures.last_error.empty()) figures.last_error = next.figures.last_error;
}

paxos::Result<LoadResult> Measure(paxos::net::Runtime& runtime, const rig::LoadOptions& load,
                                  const MeasurementOptions& options) {
  return Measurement(runtime, load, options).Run();
}

}  // namespace bench
