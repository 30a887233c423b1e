#include <gtest/gtest.h>

#include <algorithm>
#include <memory>

#include "lockservice/backup.h"
#include "tests/lockservice/server/server_fixture.h"

namespace lockservice::server_backups_test {
namespace {

class Unwritable final : public paxos::FrozenState {
 public:
  paxos::Status WriteTo(const Sink& /*sink*/) override {
    return {paxos::ErrorCode::kIo, "no room"};
  }
};

class BackupsTest : public ServerFixture {
 protected:
  void SetUp() override {
    ServerOptions options = Options();
    options.replica.levels.core = paxos::kCoreLevel;
    StartServer(options);
    Lead();
    Pass(seconds{1});  // the log is raised
    OpenSession(kAnn);
  }

  Backups::Answers AskFor(ConnectionId from, const BackupRequest& request) {
    server->backups().OnRequest(now, from, request);
    Settle();
    return server->backups().TakeAnswers(now);
  }
};

TEST_F(BackupsTest, ASecondBackupWaitsWhileTheFirstIsRead) {
  const paxos::SnapshotInfo first = AskFor(kAnn, {}).at(0).second.snapshot;
  OpenSession(kBob);
  EXPECT_TRUE(AskFor(kBob, {}).empty());
  EXPECT_EQ(AskFor(kAnn, {first, 0}).at(0).second.bytes.size(), first.bytes);
  Pass(seconds{3});
  EXPECT_GT(server->backups().TakeAnswers(now).at(0).second.snapshot.mark, first.mark);
}

TEST_F(BackupsTest, U1_ABackupSaysNothingOfTheMembers) {
  Ask(kAnn, ChangeMembersRequest{paxos::UpdateMember{.node = paxos::NodeId(1), .priority = 1}});
  Pass(seconds{1});
  const paxos::SnapshotInfo offered = AskFor(kAnn, {}).at(0).second.snapshot;
  ASSERT_FALSE(server->node().replica().compaction().newest().members.configurations.empty());
  EXPECT_EQ(offered.position.levels.core, paxos::kInstanceLevel);
  EXPECT_EQ(offered.position.instance.id, server->node().replica().instance());
  EXPECT_TRUE(offered.members == paxos::SavedMembers{});
  const BackupPart part = AskFor(kAnn, {offered, 0}).at(0).second;
  EXPECT_TRUE(part.snapshot == offered && Describe(offered, part.bytes) == offered);
}

TEST_F(BackupsTest, AServerThatCannotSaveSaysWhyAndPauses) {
  int tries = 0;
  server->FreezeBy([&](const paxos::StateMachine& /*machine*/) {
    ++tries;
    return std::make_unique<Unwritable>();
  });
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(AskFor(kAnn, {}).at(0).second.refusal, "it cannot save its state: no room");
  EXPECT_EQ(tries, 1);
}

TEST_F(BackupsTest, OneTurnReadsFewParts) {
  const paxos::SnapshotInfo snapshot = AskFor(kAnn, {}).at(0).second.snapshot;
  for (int i = 0; i < 100; ++i) server->backups().OnRequest(now, kAnn, {snapshot, 0});
  const Backups::Answers answers = server->backups().TakeAnswers(now);
  const auto is_part = [](const auto& answer) { return answer.second.refusal.empty(); };
  EXPECT_EQ(std::count_if(answers.begin(), answers.end(), is_part), 16);
}

}  // namespace
}  // namespace lockservice::server_backups_test
