// What the load generators in C++ share: how long they run, the latencies of each client, and the
// JSON line with lockbench's keys. Header only, since each is compiled from one file.
//
// On stderr it says "measuring" when the warm-up is over and "measured" at the end, so that whoever
// started the generator can read the servers' counters at those two moments.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <thread>
#include <vector>

namespace peers {

using Clock = std::chrono::steady_clock;
using Microseconds = std::chrono::duration<float, std::micro>;

struct Load {
  std::string system{};
  std::string workload{};  // put, lock, contend, get, shared, semaphore or watch
  std::size_t clients = 0;
  std::size_t conns = 0;
  double warm_up_s = 0;
  double measured_s = 0;
};

class ClosedLoop {
 public:
  explicit ClosedLoop(const Load& load)
      : load_(load),
        measured_from_(Clock::now() + Seconds(load.warm_up_s)),
        end_(measured_from_ + Seconds(load.measured_s)),
        latencies_(load.clients),
        announcer_([this] { Announce(); }) {}
  ~ClosedLoop() { announcer_.join(); }
  ClosedLoop(const ClosedLoop&) = delete;
  ClosedLoop& operator=(const ClosedLoop&) = delete;

  [[nodiscard]] bool IsOver() const { return Clock::now() >= end_; }

  // An operation of `client` that began then has ended. Clients may be on different threads.
  void Note(std::size_t client, Clock::time_point begun) {
    const Clock::time_point now = Clock::now();
    if (now > measured_from_ && now < end_) latencies_[client].push_back(Microseconds(now - begun));
  }
  void NoteError() { ++errors_; }

  // Once no client runs any more.
  void Print() const {
    std::vector<Microseconds> all;
    std::size_t least = latencies_[0].size();
    std::size_t most = 0;
    for (const auto& of : latencies_) {
      least = std::min(least, of.size());
      most = std::max(most, of.size());
      all.insert(all.end(), of.begin(), of.end());
    }
    std::sort(all.begin(), all.end());
    const auto at = [&all](double share) {
      if (all.empty()) return 0.0;
      return double{
          all[static_cast<std::size_t>(share * static_cast<double>(all.size() - 1))].count()};
    };
    std::printf(R"({"system":"%s","workload":"%s","c":%zu,"conns":%zu,"secs":%.1f,"ops":%zu,)"
                R"("ops_per_s":%.1f,"p50_us":%.0f,"p90_us":%.0f,"p99_us":%.0f,"max_us":%.0f,)"
                R"("errors":%ld,"client_min":%zu,"client_max":%zu})"
                "\n",
                load_.system.c_str(), load_.workload.c_str(), load_.clients, load_.conns,
                load_.measured_s, all.size(), static_cast<double>(all.size()) / load_.measured_s,
                at(0.5), at(0.9), at(0.99), at(1), errors_.load(), least, most);
  }

 private:
  static Clock::duration Seconds(double seconds) {
    return std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(seconds));
  }

  void Announce() const {
    std::this_thread::sleep_until(measured_from_);
    std::fputs("measuring\n", stderr);
    std::this_thread::sleep_until(end_);
    std::fputs("measured\n", stderr);
  }

  const Load load_;
  const Clock::time_point measured_from_;
  const Clock::time_point end_;
  std::vector<std::vector<Microseconds>> latencies_;  // by client
  std::atomic<long> errors_ = 0;
  std::thread announcer_;
};

[[noreturn]] inline void Die(const std::string& why) {
  std::fprintf(stderr, "%s\n", why.c_str());
  std::_Exit(1);
}

}  // namespace peers
