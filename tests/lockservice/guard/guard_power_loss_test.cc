// S05 on a disk that fails or loses power: the mark is the old one or the new one, never a lower
// one and never damaged; and once somebody is inside, it is the new one for good.
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>

#include "lockservice/guard/guard.h"
#include "lockservice/guard/marks.h"
#include "tests/storage/failing_file_system.h"
#include "tests/storage/power_loss.h"
#include "tests/storage/temp_directory.h"

namespace lockservice::guard_guard_power_loss_test {
namespace {

using paxos::storage::Call;
using paxos::storage::Fault;
using paxos::storage::RecordedCall;
using paxos::storage::Unsynced;

constexpr Token kOld{5};
constexpr Token kNew{6};
constexpr std::chrono::milliseconds kNoWait{0};

std::string ReadAll(const std::string& file) {
  std::ifstream in(file);
  return {std::istreambuf_iterator<char>(in), {}};
}

// The highest one. None: there is no file.
std::optional<Token> MarkIn(const std::string& file) {
  if (!std::filesystem::exists(file)) return std::nullopt;
  const auto mark = ParseGuardMarks(ReadAll(file));
  EXPECT_TRUE(mark.has_value()) << "damaged: " << ReadAll(file);
  return mark.has_value() ? MarkAgainst(*mark, Mode::kExclusive) : Token{};
}

class GuardPowerLossTest : public testing::Test {
 protected:
  // What Enter did to the disk. It links the first file of all, which is no call of FileSystem: to
  // a disk that is a new name followed by the removal of the old one, and so is a renaming.
  std::vector<RecordedCall> CallsOfEnter(Token token, Mode mode = Mode::kExclusive) {
    paxos::storage::RecordingFileSystem files(paxos::storage::FileSystem::Posix());
    EXPECT_TRUE(Guard::EnterAs(file_, {token, mode}, kNoWait, files).has_value());
    std::vector<RecordedCall> calls = files.TakeCalls();
    for (RecordedCall& call : calls)
      if (call.call == Call::kRemove)
        call = {.call = Call::kRename, .path = call.path, .to = file_};
    for (RecordedCall& call : calls) call.file += files_;
    files_ += static_cast<int>(calls.size());
    return calls;
  }

  // Power is lost after each call, in every way.
  void LosePowerEverywhere(const std::vector<RecordedCall>& calls, std::optional<Token> before,
                           Token after) {
    for (std::size_t k = 0; k < calls.size(); ++k) {
      disk_.Apply(calls[k]);
      for (const Unsynced loss : paxos::storage::kEveryLoss) {
        const std::string copy = directory_ / ("copy-" + std::to_string(++copies_));
        disk_.WriteImage(loss, root_, copy);
        const std::optional<Token> mark = MarkIn(copy + "/mark");
        const bool is_inside = k + 1 == calls.size();
        EXPECT_TRUE(mark == after || (mark == before && !is_inside))
            << "after " << k + 1 << " calls, loss " << static_cast<int>(loss);
      }
    }
  }

  paxos::storage::TempDirectory directory_;
  std::string root_ = directory_ / "disk";
  std::string file_ = root_ + "/mark";
  paxos::storage::SimulatedDisk disk_;
  int files_ = 0;
  int copies_ = 0;
};

TEST_F(GuardPowerLossTest, S05_AMarkIsTheOldOrTheNewOneWheneverPowerIsLost) {
  std::filesystem::create_directory(root_);
  LosePowerEverywhere(CallsOfEnter(kOld), std::nullopt, kOld);
  LosePowerEverywhere(CallsOfEnter(kNew), kOld, kNew);
}

TEST_F(GuardPowerLossTest, S05_MarksOfSeveralModesAreTheOldOrTheNewOnesWheneverPowerIsLost) {
  std::filesystem::create_directory(root_);
  LosePowerEverywhere(CallsOfEnter(kOld), std::nullopt, kOld);
  LosePowerEverywhere(CallsOfEnter(kNew, Mode::kShared), kOld, kNew);
  LosePowerEverywhere(CallsOfEnter(Token(7)), kNew, Token(7));
}

TEST_F(GuardPowerLossTest, S05_AFailedOrTornWriteLeavesTheOldOrTheNewMark) {
  std::filesystem::create_directory(root_);
  for (const Fault fault : {Fault::kError, Fault::kDiskFull, Fault::kShortWrite}) {
    bool has_failed = true;
    for (int call = 1; has_failed; ++call) {
      std::ofstream(file_) << GuardFileText(kOld);
      paxos::storage::FailingFileSystem files(paxos::storage::FileSystem::Posix());
      files.Fail(call, fault);
      const bool is_inside = Guard::Enter(file_, kNew, kNoWait, files).has_value();
      has_failed = files.has_failed();
      const std::optional<Token> mark = MarkIn(file_);
      EXPECT_TRUE(mark == kNew || (mark == kOld && !is_inside)) << "call " << call;
      EXPECT_TRUE(Guard::Enter(file_, kNew, kNoWait).has_value()) << "call " << call;
    }
  }
}

}  // namespace
}  // namespace lockservice::guard_guard_power_loss_test
