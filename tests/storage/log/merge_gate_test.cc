#include "storage/log/merge_gate.h"

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>
#include <thread>

#include "storage/files/durable_env.h"
#include "tests/storage/failing_file_system.h"
#include "tests/storage/temp_directory.h"

namespace paxos::storage::log_merge_gate_test {
namespace {

leveldb::WriteOptions Synced() {
  leveldb::WriteOptions options;
  options.sync = true;
  return options;
}

class MergeGateTest : public testing::Test {
 protected:
  // A start makes a table on level 0, which keeps later ones from skipping that level.
  void SetUp() override {
    for (int start = 0; start < 2; ++start) {
      db_.reset();
      leveldb::Options options;
      options.env = start == 0 ? static_cast<leveldb::Env*>(&env_) : &gate_;
      options.create_if_missing = true;
      options.write_buffer_size = 1 << 30;  // only Flush ends a log file
      leveldb::DB* opened = nullptr;
      ASSERT_TRUE(leveldb::DB::Open(options, temp_ / "db", &opened).ok());
      db_.reset(opened);
      Put("meta");
    }
  }
  void TearDown() override { gate_.Open(); }

  void Put(const std::string& key) {
    ASSERT_TRUE(db_->Put(Synced(), key, std::string(5000, 'v')).ok());
  }

  // Returns how many tables are unmerged then.
  int AddTables(int count) {
    for (int i = 0; i < count; ++i) {
      Put("meta");
      EXPECT_EQ(gate_.Flush(*db_), Status::Ok());
      EXPECT_TRUE(gate_.AwaitIdle(std::chrono::minutes{1}));
    }
    std::string text;
    db_->GetProperty("leveldb.num-files-at-level0", &text);
    return std::stoi(text);
  }

  TempDirectory temp_;
  FailingFileSystem files_{QuickFileSystem::Get()};
  DurableEnv env_{files_, {}};
  detail::MergeGate gate_{env_};
  std::unique_ptr<leveldb::DB> db_;
};

TEST_F(MergeGateTest, AnOpenGateLetsLevelDbMergeFourTables) {
  EXPECT_EQ(AddTables(2), 3);
  EXPECT_EQ(AddTables(1), 0);
}

TEST_F(MergeGateTest, AMergeWaitsUntilTheGateOpens) {
  gate_.Close(*db_);
  EXPECT_EQ(AddTables(4), 5);
  gate_.Open();
  ASSERT_TRUE(gate_.AwaitIdle(std::chrono::minutes{1}));
  EXPECT_EQ(AddTables(0), 0);
}

TEST_F(MergeGateTest, OpensBeforeLevelDbWouldDelayWritesAndStaysOpen) {
  gate_.Close(*db_);
  EXPECT_EQ(AddTables(5), 0);
  EXPECT_EQ(AddTables(4), 0);
}

TEST_F(MergeGateTest, EachFlushEndsTheLogFileBesideAnotherWriter) {
  const std::jthread writer([this](const std::stop_token& stop) {
    while (!stop.stop_requested()) ASSERT_TRUE(db_->Put(Synced(), "meta", "").ok());
  });
  for (int i = 0; i < 30; ++i) {
    Put("slot");
    const auto names = ListDirectory(temp_ / "db");
    ASSERT_EQ(gate_.Flush(*db_), Status::Ok());
    for (const std::string& name : *names)
      EXPECT_FALSE(name.ends_with(".log") && *Exists(temp_ / ("db/" + name))) << name;
  }
}

TEST_F(MergeGateTest, NobodyWaitsForADiskThatHasFailed) {
  gate_.Close(*db_);
  EXPECT_EQ(AddTables(3), 4);
  files_.FailAll();
  EXPECT_EQ(gate_.Flush(*db_).code(), ErrorCode::kIo);
  gate_.Open();
  ASSERT_TRUE(gate_.AwaitIdle(std::chrono::minutes{1}));
  EXPECT_EQ(AddTables(0), 4);
}

}  // namespace
}  // namespace paxos::storage::log_merge_gate_test
