// What one waiter costs the lock table while n others wait for the same lock. There is no disk and
// no network here, whose cost would hide that of the queue.
//
//   HandOver   the holder gives the lock to the first in line, and queues again
//   Withdraw   a waiter anywhere in the line leaves it, and queues again
//
// With `holding:1`, each waiter holds another lock, which nobody waits for.
#include <benchmark/benchmark.h>

#include <cstdint>
#include <string>
#include <vector>

#include "lockservice/objects/lock_table.h"
#include "paxos/base/random.h"
#include "paxos/check.h"
#include "paxos/codec/archive.h"

namespace {

using namespace lockservice;

// Sessions are numbered from 1, and the first one holds the lock at the beginning.
class Line {
 public:
  explicit Line(const benchmark::State& state)
      : table_({}), seq_of_wait_(static_cast<std::size_t>(state.range(0)) + 2) {
    for (std::uint64_t session = 1; state.range(1) != 0 && session < seq_of_wait_.size(); ++session)
      Apply(session, Take{.claims = {{.name = std::to_string(session)}}});
    for (std::uint64_t session = 1; session < seq_of_wait_.size(); ++session) Queue(session);
  }

  void HandOver() {
    const auto given = Apply(holder_, Give{.claims = claims_, .token = table_.last_token()});
    PAXOS_CHECK("BENCH", given.late.size() == 1);
    Queue(holder_);
    holder_ = given.late.front().session.value();
  }

  void Withdraw() {
    const std::uint64_t session = 2 + random_.Below(seq_of_wait_.size() - 2);
    table_.OnCancel(NextCall(session), seq_of_wait_[session]);
    Queue(session);
  }

 private:
  paxos::CallContext NextCall(std::uint64_t session) {
    ++calls_;
    return {paxos::CommandIndex{calls_},
            {},
            paxos::SessionId{session},
            calls_,
            {.machine = kObjectsLevel}};
  }
  paxos::CallOutcome Apply(std::uint64_t session, const Operation& operation) {
    return table_.Apply(NextCall(session), paxos::Encode(operation));
  }
  void Queue(std::uint64_t session) {
    const bool waits = !Apply(session, Take{.claims = claims_}).reply;
    PAXOS_CHECK("BENCH", waits || session == 1);
    seq_of_wait_[session] = calls_;
  }

  const std::vector<Claim> claims_{{.name = "wanted"}};
  LockTable table_;
  std::vector<std::uint64_t> seq_of_wait_;  // by session
  paxos::Random random_{1};
  std::uint64_t holder_ = 1;
  std::uint64_t calls_ = 0;
};

void HandOver(benchmark::State& state) {
  Line line(state);
  while (state.KeepRunning()) line.HandOver();
}

void Withdraw(benchmark::State& state) {
  Line line(state);
  while (state.KeepRunning()) line.Withdraw();
}

void Lengths(benchmark::internal::Benchmark* each) {
  each->ArgNames({"n", "holding"})->ArgsProduct({{10, 100, 1000, 10'000}, {0, 1}});
  each->Iterations(20'000);
}

BENCHMARK(HandOver)->Apply(Lengths);
BENCHMARK(Withdraw)->Apply(Lengths);

}  // namespace

BENCHMARK_MAIN();
