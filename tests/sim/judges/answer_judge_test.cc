#include "sim/machine/answer_judge.h"

#include <gtest/gtest.h>

#include "sim/judges/violation.h"

namespace paxos::sim::judges_answer_judge_test {

class AnswerJudgeTest : public testing::Test {
 protected:
  static constexpr Asker kAsker{ConnectionId{1}, RequestId{7}};
  static constexpr CallKey kCall{SessionId{3}, 1};

  AnswerJudgeTest() { Ask(kAsker); }
  void Ask(const Asker& asker) { judge_.OnRequest(asker, SessionCall{kCall.session, kCall.seq}); }

  const ThrowingChecks throwing_;
  detail::AnswerJudge judge_;
  paxos::detail::PendingRequests pending_{{}, 1};
};

TEST_F(AnswerJudgeTest, FindsASecondFinalAnswer) {
  judge_.OnWaits(kAsker);
  judge_.OnFinalAnswer(kAsker);
  EXPECT_THROW(judge_.OnFinalAnswer(kAsker), Violation);
}

TEST_F(AnswerJudgeTest, FindsAForgottenRequest) {
  EXPECT_THROW(judge_.OnTurnEnd(pending_), Violation);
}

TEST_F(AnswerJudgeTest, FindsARequestThatWouldGetTheReplyToItsNeighbour) {
  pending_.Add({kAsker, CallKey{kCall.session, 2}});
  EXPECT_THROW(judge_.OnTurnEnd(pending_), Violation);
}

TEST_F(AnswerJudgeTest, FindsARequestThatIsKeptAfterItsAnswer) {
  pending_.Add({kAsker, kCall});
  judge_.OnTurnEnd(pending_);
  judge_.OnFinalAnswer(kAsker);
  EXPECT_THROW(judge_.OnTurnEnd(pending_), Violation);
}

TEST_F(AnswerJudgeTest, ARepeatedCallIsOwedToTheNewestConnection) {
  const Asker newer{ConnectionId{2}, kAsker.request};
  const PendingId id = *pending_.Add({kAsker, kCall});
  Ask(newer);
  EXPECT_THROW(judge_.OnTurnEnd(pending_), Violation);
  pending_.Reattach(id, newer);
  EXPECT_NO_THROW(judge_.OnTurnEnd(pending_));
}

}  // namespace paxos::sim::judges_answer_judge_test
