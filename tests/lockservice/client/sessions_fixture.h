// Two sessions of the blocking client with a real lockd.
#pragma once

#include <thread>

#include "lockservice/client/session_io.h"
#include "tests/lockservice/process_cluster.h"

namespace lockservice {

inline constexpr std::chrono::milliseconds kNoWait{0};
inline constexpr std::chrono::milliseconds kBriefly{20};

// Runs `work` on so many threads, each with its number, and waits for them.
inline void InParallel(int count, const std::function<void(int)>& work) {
  std::vector<std::jthread> threads;
  for (int i = 0; i < count; ++i) threads.emplace_back(work, i);
}

class SessionsFixture : public process::ClusterTest {
 protected:
  std::size_t NodeCount() const override { return 1; }
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(ClusterTest::SetUp());
    ann = Open();
    bob = Open();
  }

  SessionOptions Options() {
    SessionOptions options{.ttl = process::kLong, .patience = process::kLong};
    for (std::size_t i = 0; i < NodeCount(); ++i) options.client.endpoints.push_back(endpoint(i));
    return options;
  }
  std::unique_ptr<Session> Open() { return *Session::Open(Options()); }
  // Its calls give up after the default patience, and its locks stay valid long after that. The
  // patience also limits the calls that must succeed, such as the opening.
  SessionOptions HastyOptions() {
    SessionOptions options = Options();
    options.patience = SessionOptions{}.patience;
    return options;
  }

  LockDetail Describe(const std::string& name) {
    return *ann->ReadAs<LockDetail>(DescribeLock{name});
  }
  std::string BytesOf(const std::string& name) {
    return ann->ReadAs<ValueView>(GetValue{name})->bytes;
  }
  // Whether bob could take it.
  bool IsFree(const std::string& name, Mode mode = Mode::kExclusive) {
    auto lock = bob->Acquire(name, {.timeout = kNoWait, .mode = mode});
    return lock.has_value() && lock->Release().ok();
  }
  // Starts `work`, and returns once that waits in the queue of `name`.
  [[nodiscard]] std::jthread Queued(const std::string& name, const std::function<void()>& work) {
    const std::uint64_t before = Describe(name).waiting;
    std::jthread thread(work);
    EXPECT_TRUE(process::Eventually([&] { return Describe(name).waiting > before; }));
    return thread;
  }
  // A child process opens a session with a short TTL, in which `work` ends by raising SIGKILL. No
  // session of the test runs meanwhile, so the child may start threads.
  void DieIn(const std::function<void(Session&)>& work) {
    ann.reset();
    bob.reset();
    const pid_t child = fork();
    if (child == 0) {
      SessionOptions options = Options();
      options.ttl = std::chrono::seconds{2};
      work(**Session::Open(options));
      _exit(1);
    }
    int status = 0;
    EXPECT_EQ(waitpid(child, &status, 0), child);
    EXPECT_TRUE(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
    ann = Open();
    bob = Open();
  }

  std::unique_ptr<Session> ann;
  std::unique_ptr<Session> bob;
};

}  // namespace lockservice
