#include "bench/disk_server/clients.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <deque>
#include <functional>
#include <mutex>
#include <random>
#include <thread>

#include "quorate/admin.h"
#include "quorate/client.h"
#include "tests/rig/load/latency.h"

namespace bench {
namespace {

using paxos::Result;
using paxos::Status;
using paxos::service::Client;
using paxos::service::kNoTimeLimit;
using SteadyClock = std::chrono::steady_clock;

constexpr std::size_t kPaddingBytes = 64 * 1024;

Status MakePaddedCalls(const std::string& servers, std::uint64_t calls,
                       const std::function<Keys(std::uint64_t call)>& to_make) {
  constexpr std::size_t kInFlight = 4;
  const auto client = Client::Make({.servers = servers});
  if (!client) return client.error();
  std::deque<paxos::service::Future<std::string>> replies;
  for (std::uint64_t next = 0; next < calls || !replies.empty(); replies.pop_front()) {
    for (; next < calls && replies.size() < kInFlight; ++next) {
      const RowsCall call{.to_make = to_make(next), .padding = NoiseOf(~next, kPaddingBytes)};
      replies.push_back((*client)->Call(paxos::Encode(call), kNoTimeLimit));
    }
    if (const Result<std::string> reply = replies.front().get(); !reply) return reply.error();
  }
  return Status::Ok();
}

// What was answered between two lines of output.
struct LoadPeriod {
  rig::LatencyHistogram updates;
  rig::LatencyHistogram reads;
  std::uint64_t counted_digest = 0;
  std::uint64_t errors = 0;
};

class LoadRecord {
 public:
  void Update(Client& client, std::uint64_t key, SteadyClock::time_point due) {
    client.Call(paxos::Encode(RowsCall{.to_count = {key, 1}}), kNoTimeLimit,
                Awaiting([key, due](LoadPeriod& period) {
                  period.updates.Add(SteadyClock::now() - due);
                  period.counted_digest += HashOfKey(key);
                }));
  }

  void Read(Client& client, std::uint64_t key, SteadyClock::time_point due) {
    client.Ask(paxos::Encode(Keys{key, 1}), kNoTimeLimit,
               Awaiting([due](LoadPeriod& period) { period.reads.Add(SteadyClock::now() - due); }));
  }

  void AwaitAnswers() {
    std::unique_lock lock(mutex_);
    answered_.wait(lock, [this] { return unanswered_ == 0; });
  }

  void PrintPeriod() {
    std::unique_lock lock(mutex_);
    const LoadPeriod period = std::exchange(period_, {});
    lock.unlock();
    rig::LatencyHistogram all = period.updates;
    all.Add(period.reads);
    constexpr std::chrono::duration<double> kUs{1e-6};
    fmt::print(R"({{"ops":{},"p50_us":{:.1f},"p99_us":{:.1f},"max_us":{:.1f},)"
               R"("update_p99_us":{:.1f},"read_p99_us":{:.1f},"errors":{},"counted":{},)"
               R"("counted_digest":{}}})"
               "\n",
               all.count(), all.Percentile(0.5) / kUs, all.Percentile(0.99) / kUs, all.max() / kUs,
               period.updates.Percentile(0.99) / kUs, period.reads.Percentile(0.99) / kUs,
               period.errors, period.updates.count(), period.counted_digest);
    std::fflush(stdout);
  }

 private:
  paxos::service::Callback<std::string> Awaiting(std::function<void(LoadPeriod&)> on_answer) {
    const std::lock_guard lock(mutex_);
    ++unanswered_;
    return [this, on_answer = std::move(on_answer)](const Result<std::string>& answer) {
      const std::lock_guard held(mutex_);
      if (answer)
        on_answer(period_);
      else if (period_.errors++ == 0)
        fmt::print(stderr, "disk_server: {}\n", answer.error().message());
      if (--unanswered_ == 0) answered_.notify_all();
    };
  }

  std::mutex mutex_;  // for all below
  std::condition_variable answered_;
  std::uint64_t unanswered_ = 0;
  LoadPeriod period_;
};

// False at the end of the input.
bool PrintPeriodsAskedFor(LoadRecord& record) {
  for (pollfd input{STDIN_FILENO, POLLIN, 0}; ::poll(&input, 1, 0) > 0;) {
    char byte = 0;
    if (::read(STDIN_FILENO, &byte, 1) != 1) return false;
    if (byte == '\n') record.PrintPeriod();
  }
  return true;
}

// The client may have gone on to another server, whose answer has another name.
Result<RowSums> TrySumming(const NamedServer& server, std::uint64_t rows) {
  constexpr std::uint64_t kRowsPerQuestion = 1024;
  const auto client = Client::Make({.servers = server.address, .log = nullptr});
  if (!client) return client.error();
  RowSums total{server.name};
  for (std::uint64_t first = 0; first < rows; first += kRowsPerQuestion) {
    const Keys keys{first, std::min(kRowsPerQuestion, rows - first)};
    const auto local = (*client)->AskLocal(paxos::Encode(keys), paxos::Duration{}).get();
    const Result<RowSums> sums = local ? paxos::Decode<RowSums>(local->answer) : local.error();
    if (!sums) return sums.error();
    if (sums->server != server.name)
      return Status(paxos::ErrorCode::kUnavailable, sums->server + " has answered in its place");
    total.rows += sums->rows;
    total.counted += sums->counted;
    total.counted_digest += sums->counted_digest;
    total.body_digest += sums->body_digest;
  }
  return total;
}

}  // namespace

Status FillRows(const std::string& servers, std::uint64_t rows) {
  static constexpr std::uint64_t kRowsPerCall = 128;
  return MakePaddedCalls(
      servers, (rows + kRowsPerCall - 1) / kRowsPerCall, [&](std::uint64_t call) {
        return Keys{call * kRowsPerCall, std::min(kRowsPerCall, rows - call * kRowsPerCall)};
      });
}

Status LabelRows(const std::string& servers, std::uint64_t rows) {
  const auto client = Client::Make({.servers = servers});
  if (!client) return client.error();
  const Result<std::string> reply =
      (*client)->Call(paxos::Encode(RowsCall{.to_label = {0, rows}}), kNoTimeLimit).get();
  return reply ? Status::Ok() : reply.error();
}

Status VerifyRows(const std::string& servers) {
  const auto compared = paxos::service::Verify({.servers = servers});
  if (!compared) return compared.error();
  return compared->AreAllSame() ? Status::Ok()
                                : Status(paxos::ErrorCode::kDamaged, Describe(*compared));
}

Status PadLog(const std::string& servers, std::uint64_t bytes) {
  return MakePaddedCalls(servers, (bytes + kPaddingBytes - 1) / kPaddingBytes,
                         [](std::uint64_t /*call*/) { return Keys{}; });
}

Status PutLoad(const std::string& servers, const SteadyLoad& load) {
  LoadRecord record;
  const auto client = Client::Make({.servers = servers});
  if (!client) return client.error();
  paxos::Random random(std::random_device{}());
  const auto interval =
      SteadyClock::duration(std::chrono::seconds{1}) / static_cast<std::int64_t>(load.per_second);
  SteadyClock::time_point due = SteadyClock::now();
  for (bool is_update = true; PrintPeriodsAskedFor(record); is_update = !is_update) {
    std::this_thread::sleep_until(due += interval);
    if (is_update)
      record.Update(**client, random.Below(load.rows), due);
    else
      record.Read(**client, random.Below(load.rows), due);
  }
  record.AwaitAnswers();
  record.PrintPeriod();
  return Status::Ok();
}

Result<RowSums> SumRowsAt(const NamedServer& server, std::uint64_t rows,
                          const std::function<bool()>& is_in_vain) {
  const SteadyClock::time_point deadline = SteadyClock::now() + std::chrono::minutes{2};
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds{5})) {
    Result<RowSums> sums = TrySumming(server, rows);
    if (sums || SteadyClock::now() > deadline || (is_in_vain && is_in_vain())) return sums;
  }
}

}  // namespace bench
