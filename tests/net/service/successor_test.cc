// [N3] A client whose group an operator restores, or deletes and creates.
#include "quorate/admin.h"
#include "quorate/client.h"
#include "tests/net/service/fleet.h"

namespace paxos::service::successor_test {
namespace {

class SuccessorGroupTest : public FleetTest {
 protected:
  void SetUp() override {
    Create({"one"}, "a");
    reader_ = *Client::Make(ClientFor("one"));
    ASSERT_EQ(Admin()->BackUp(folder_ / "backups").status, Status::Ok());
    ASSERT_TRUE((*Client::Make(ClientFor("one")))->Call("add").get());
    ASSERT_EQ(*reader_->Ask("sum").get(), "1");
  }
  void TearDown() override { reader_.reset(); }
  void ExpectOneError() {
    const Result<std::string> first = reader_->Ask("sum").get();
    ASSERT_TRUE(Says(MessageOf(first), "was restored or made again"));
    EXPECT_EQ(first.error().code(), ErrorCode::kForeign);
    EXPECT_EQ(reader_->Ask("sum").get().value_or("failed"), "0");
  }

  std::unique_ptr<Client> reader_;
};

TEST_F(SuccessorGroupTest, N3_AReaderGetsOneErrorAfterADeletion) {
  ASSERT_TRUE(Admin()->Delete({"one"}));
  Create({"one"}, "a");
  ExpectOneError();
}

TEST_F(SuccessorGroupTest, N3_ASubscriptionDoesNotUseUpTheErrorOfARestore) {
  Subscription events(*reader_, "", *reader_->AskForEventPosition().get());
  const Future<EmittedEvent> next = events.Next();
  ASSERT_TRUE(Admin()->Delete({"one"}));
  ASSERT_EQ(MessageOf(Admin()->Restore(
                {.path = folder_ / "backups", .groups = {"one"}, .accepts_loss = true})),
            "no error");
  EXPECT_EQ(next.get().error().reason(), ErrorReason::kFellBehind);
  ExpectOneError();
}

}  // namespace
}  // namespace paxos::service::successor_test
