#include "paxos/session/questions.h"

#include <gtest/gtest.h>

namespace paxos::questions_test {
namespace {

class QuestionsTest : public testing::Test {
 protected:
  bool Add(std::uint64_t connection, const std::string& text, std::size_t bytes = 0) {
    return questions_.Add({}, {ConnectionId{connection}}, bytes, [this, text] {
      ++runs_;
      return QuestionAnswered{text};
    });
  }
  std::string FinishSlice(int count) {
    questions_.Work([&] { return count-- == 0; });
    std::string told;
    questions_.EndSlice([&](const Asker& /*to*/, const SessionAnswer& answer) {
      told += std::get<QuestionAnswered>(answer).payload;
    });
    return told;
  }

  detail::Questions questions_;
  int runs_ = 0;
};

TEST_F(QuestionsTest, ConnectionsTakeTurnsAcrossSlices) {
  for (const char* text : {"a", "b", "c"}) Add(1, text);
  for (const char* text : {"X", "Y"}) Add(2, text);
  questions_.BeginSlice();
  EXPECT_EQ(FinishSlice(1), "a");
  questions_.BeginSlice();
  EXPECT_EQ(FinishSlice(9), "XbYc");
  EXPECT_TRUE(questions_.empty());
}

TEST_F(QuestionsTest, TheQuestionOfAClientThatHasLeftDoesNotRun) {
  Add(1, "a");
  Add(2, "X");
  questions_.BeginSlice();
  questions_.Drop(ConnectionId{1});
  EXPECT_EQ(FinishSlice(9), "X");
  EXPECT_EQ(runs_, 1);
}

TEST_F(QuestionsTest, AClientThatLeavesDuringASliceGivesItsRoomBack) {
  for (std::uint64_t client = 1; client <= 10; ++client) {
    ASSERT_TRUE(Add(client, "a", 8 << 20));
    questions_.BeginSlice();
    questions_.Drop(ConnectionId{client});
    EXPECT_EQ(FinishSlice(9), "");
  }
}

TEST_F(QuestionsTest, ExpectedQuestionsLeaveRoomForTheKeepAlivesOfTheirConnection) {
  std::size_t count = 0;
  while (questions_.Expect(ConnectionId{1}, 0)) ++count;
  EXPECT_EQ(count, 8192U);
  EXPECT_TRUE(questions_.Expect(ConnectionId{2}, 0));
  questions_.ForgetExpected();
  EXPECT_TRUE(questions_.Expect(ConnectionId{1}, 0));
}

TEST_F(QuestionsTest, OneConnectionGetsOnlyItsShareOfTheRoom) {
  EXPECT_TRUE(Add(1, "a", 8 << 20));
  EXPECT_FALSE(Add(1, "b"));
  for (std::uint64_t other = 2; other <= 8; ++other) EXPECT_TRUE(Add(other, "X", 8 << 20));
  EXPECT_FALSE(Add(9, "Y"));
  questions_.Drop(ConnectionId{1});
  EXPECT_TRUE(Add(9, "Y"));
}

}  // namespace
}  // namespace paxos::questions_test
