// A program of its own, since it runs with lockd's operators new and delete.
#include "service/group/forked_state.h"

#include <gtest/gtest.h>
#include <malloc.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "lockservice/lockd/forked_heap.h"
#include "tests/storage/temp_directory.h"

namespace lockservice::forked_state_test {
namespace {

using paxos::ErrorCode;
using paxos::Status;
using paxos::service::detail::ForkOptions;
using paxos::service::detail::ForkState;
using paxos::service::detail::IsKilledAsAGroup;
using Writing = std::function<std::string()>;

class Machine final : public paxos::StateMachine {
 public:
  explicit Machine(Writing write) : write_(std::move(write)) {}
  paxos::Applied Apply(const paxos::ApplyContext&, std::string_view) override { return {}; }
  [[nodiscard]] std::string Snapshot() const override { return write_(); }
  Status Restore(std::string_view) override { return Status::Ok(); }

 private:
  Writing write_;
};

paxos::Result<std::string> WrittenByACopy(const Writing& write, ForkOptions options = {}) {
  options.prepare_copy = UseForkedHeap;
  return paxos::ReadAll(*ForkState(Machine(write), options));
}

std::string Hang() {
  for (;;) pause();
}

// Takes blocks of all sizes, and frees most of them.
std::string LargeState() {
  std::map<int, std::string> parts;
  for (int i = 0; i < 3000; ++i) parts[i].assign(static_cast<std::size_t>(i), static_cast<char>(i));
  std::string state;
  for (const auto& [number, part] : parts) state += std::to_string(number) + part;
  return state;
}

std::string OomScore() {
  std::string score;
  std::ifstream("/proc/self/oom_score_adj") >> score;
  return score;
}

TEST(ForkedStateTest, TheCopyWritesWhatTheMachineWould) {
  EXPECT_TRUE(WrittenByACopy(LargeState).value() == LargeState());
}

TEST(ForkedStateTest, ACopyThatHangsIsGivenUpAndKilled) {
  const auto state = WrittenByACopy(Hang, {.silence_max = std::chrono::milliseconds{1}});
  EXPECT_EQ(state.error().code(), ErrorCode::kTimeout);
  EXPECT_TRUE(waitpid(-1, nullptr, WNOHANG) < 0 && errno == ECHILD);
}

TEST(ForkedStateTest, AStorageThatClosesEndsTheWait) {
  const auto refuse = [](std::string_view) { return Status(ErrorCode::kUnavailable, "closing"); };
  EXPECT_EQ(ForkState(Machine(Hang), {})->WriteTo(refuse).message(), "closing");
}

TEST(ForkedStateTest, ACopyThatDiesIsNoTimeOut) {
  EXPECT_EQ(WrittenByACopy([]() -> std::string { _exit(1); }).error().code(),
            ErrorCode::kUnavailable);
}

#ifdef QUORATE_FORKED_HEAP
TEST(ForkedStateTest, TheCopyLeavesTheServersAllocatorAlone) {
  const auto in_use = [] { return mallinfo2().uordblks + mallinfo2().hblkhd; };
  std::string inherited(5000, 'x');
  const Writing growth = [&] {
    const std::size_t before = in_use();
    std::string().swap(inherited);
    const std::string state = LargeState();
    return std::to_string(in_use() - before);
  };
  EXPECT_EQ(WrittenByACopy(growth).value(), "0");
  EXPECT_NE(growth(), "0");
}
#endif

TEST(ForkedStateTest, TheCopyIsKilledFirstOnlyIfThatIsWanted) {
  EXPECT_EQ(WrittenByACopy(OomScore).value(), "1000");
  EXPECT_EQ(WrittenByACopy(OomScore, {.is_first_to_go = false}).value(), OomScore());
}

TEST(ForkedStateTest, FindsAControlGroupThatIsKilledAsAWhole) {
  const paxos::storage::TempDirectory root;
  const auto write = [&](const std::string& name, const char* text) {
    const std::filesystem::path path = root / name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text;
  };
  EXPECT_FALSE(IsKilledAsAGroup(root / ""));
  write("/proc/self/cgroup", "4:memory:/old\n0::/pod/lockd\n");
  write("/sys/fs/cgroup/pod/lockd/memory.oom.group", "0\n");
  EXPECT_FALSE(IsKilledAsAGroup(root / ""));
  write("/sys/fs/cgroup/pod/memory.oom.group", "1\n");
  EXPECT_TRUE(IsKilledAsAGroup(root / ""));
  write("/proc/self/cgroup", "0::/\n");  // as a container sees it
  EXPECT_FALSE(IsKilledAsAGroup(root / ""));
  write("/sys/fs/cgroup/memory.oom.group", "1\n");
  EXPECT_TRUE(IsKilledAsAGroup(root / ""));
}

}  // namespace
}  // namespace lockservice::forked_state_test
