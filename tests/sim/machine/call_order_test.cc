// Histories of a register: as files, and whether they are linearizable.
#include "sim/history/call_order.h"

#include <gtest/gtest.h>

#include <sstream>
#include <string>
#include <vector>

namespace paxos::sim::machine_call_order_test {
namespace {

struct Register : ServiceMachine {
  CallOutcome Apply(const CallContext& /*context*/, std::string_view call) override {
    value = call;
    return {"ok"};
  }
  [[nodiscard]] std::string Answer(std::string_view /*question*/) const override { return value; }
  [[nodiscard]] std::string Snapshot() const override { return value; }
  Status Restore(std::string_view snapshot) override {
    value = snapshot;
    return Status::Ok();
  }
  std::string value;
};

Time At(int time) { return Time{Duration{time}}; }

Exchange Put(const std::string& value, int from, std::optional<int> to) {
  Exchange put{Exchange::Kind::kCall, 1, value, At(from), std::nullopt, to ? "ok" : ""};
  if (to) put.returned = At(*to);
  return put;
}

Exchange Got(const std::string& value, int from, int to) {
  return {Exchange::Kind::kQuestion, 2, "", At(from), At(to), value};
}

CallOrder OrderOf(const std::vector<Exchange>& exchanges, std::uint64_t steps_max = 1'000) {
  return FindCallOrder(
      {"register", "", exchanges}, [] { return std::make_unique<Register>(); }, steps_max);
}

TEST(CallOrderTest, CallsThatOverlapMayTakeEffectInEitherOrder) {
  for (const char* last : {"a", "b"})
    EXPECT_EQ(OrderOf({Put("a", 1, 4), Put("b", 2, 3), Got(last, 5, 6)}).verdict,
              Linearizable::kYes);
}

TEST(CallOrderTest, AStaleAnswerIsRefutedAndNamed) {
  const CallOrder order = OrderOf({Put("a", 1, 2), Put("b", 3, 4), Got("a", 5, 6)});
  EXPECT_EQ(order.verdict, Linearizable::kNo);
  EXPECT_EQ(order.why, R"(no order explains line 4, where client 2 is told "a" for "")");
}

TEST(CallOrderTest, ACallThatChangesNothingAtFirstMayTakeEffectLater) {
  EXPECT_EQ(OrderOf({Put("a", 1, 2), Put("a", 3, 8), Put("b", 4, 5), Got("a", 9, 10)}).verdict,
            Linearizable::kYes);
}

TEST(CallOrderTest, ACallWithoutAReplyTakesEffectAtAnyLaterTimeOrNever) {
  const Exchange open = Put("a", 3, std::nullopt);
  EXPECT_EQ(OrderOf({open, Got("", 4, 5)}).verdict, Linearizable::kYes);
  EXPECT_EQ(OrderOf({open, Got("", 4, 5), Got("a", 6, 7)}).verdict, Linearizable::kYes);
  EXPECT_EQ(OrderOf({Got("a", 1, 2), open}).verdict, Linearizable::kNo);
}

TEST(CallOrderTest, ASearchThatIsTooLongIsUnknownUnlessTheOrderOfTheLogIsGiven) {
  std::vector<Exchange> exchanges;
  for (int i = 1; i <= 20; ++i) exchanges.push_back(Put(std::to_string(i), i, 100));
  exchanges.push_back(Got("1", 101, 102));
  EXPECT_EQ(OrderOf(exchanges, 100).verdict, Linearizable::kUnknown);
  for (std::uint64_t i = 0; i < 20; ++i) exchanges[i].context = CallContext{CommandIndex{20 - i}};
  EXPECT_EQ(OrderOf(exchanges, 1'000).verdict, Linearizable::kYes);
}

TEST(CallHistoryTest, AFileKeepsAnyBytes) {
  CallHistory history{"register", "a tick", {Put({"\0\xff\n", 3}, 1, {}), Got("\"a\"", 2, 3)}};
  history.exchanges[0].context = CallContext{CommandIndex{7}, LogTime{}, SessionId{3}, 1};
  std::stringstream file;
  ASSERT_TRUE(Save(history, file).ok());
  const CallHistory loaded = *LoadCallHistory(file);
  EXPECT_EQ(loaded.beyond_calls, "a tick");
  EXPECT_EQ(loaded.exchanges.at(0).asked, history.exchanges[0].asked);
  EXPECT_EQ(loaded.exchanges.at(0).returned, std::nullopt);
  EXPECT_EQ(loaded.exchanges.at(0).context.value().index, CommandIndex{7});
  EXPECT_EQ(loaded.exchanges.at(1).told, "\"a\"");
}

TEST(CallHistoryTest, AWrongLineIsNamed) {
  for (const char* line :
       {"", "7", R"({"Call":{"client":1,"asked":"a"}})",
        R"({"Call":{"client":1,"asked":"a:\"\\","invoked":1,"invoked":2}})",
        R"({"Call":{"client":1,"asked_hex":"f","invoked":1}})",
        R"({"Call":{"client":1,"asked":"","invoked":2,"returned":1,"told":""}})"}) {
    std::stringstream file;
    file << R"({"CallHistory":{"version":1,"workload":"x"}})" << '\n' << line << '\n';
    const Result<CallHistory> loaded = LoadCallHistory(file);
    ASSERT_FALSE(loaded.has_value()) << line;
    EXPECT_TRUE(loaded.error().message().starts_with("line 2: ")) << loaded.error().message();
  }
}

}  // namespace
}  // namespace paxos::sim::machine_call_order_test
