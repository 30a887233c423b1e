#include "paxos/status/status_fields.h"

#include <gtest/gtest.h>

#include <map>

namespace paxos::detail::status_fields_test {

using std::chrono::milliseconds;
using Fields = std::map<std::uint32_t, std::string>;

// No field is as in a new status.
NodeStatus Busy() {
  return {.node = NodeId{1},
          .role = NodeRole::kLeader,
          .leader = NodeId{1},
          .promised = {2, NodeId{1}},
          .chosen = Slot{3},
          .applied = Slot{4},
          .durable = PersistSeq{5},
          .log_bytes = 6,
          .failure = "failure",
          .health = {"a", {{NodeId{2}, "b"}}, 7, 8, 9, milliseconds{10}, CommandIndex{11}, "none"},
          .read_lease = {milliseconds{250}, true, 12},
          .damage = {13, "slot 1", true, true},
          .comparison = {Slot{14}, {{NodeId{2}, "b"}}},
          .backlog = {15, 16, milliseconds{1500}},
          .verdict = VerdictFor(ServerState::kForked, VerdictCause::kFork, "why"),
          .applied_index = CommandIndex{17},
          .state_age = Duration{},
          .certificate_left = -std::chrono::seconds{18}};
}

bool Has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

TEST(StatusFieldsTest, EachFieldCrossesTheWire) {
  const NodeStatus read = DecodeFields(EncodeFields(Busy()));
  EXPECT_TRUE(read == Busy()) << StatusToText(read);
  EXPECT_EQ(read.verdict.causes, Busy().verdict.causes);
}

TEST(StatusFieldsTest, NoTagOrNameIsUsedTwice) {
  const Fields fields = *Decode<Fields>(EncodeFields(Busy()));
  EXPECT_EQ(fields.size(), DecodeFields("").unknown.size());
  EXPECT_EQ(std::ssize(fields), std::ranges::count(StatusToText(Busy()), '\n'));
}

TEST(StatusFieldsTest, AReaderSkipsLaterTagsAndTellsAbsentFromZero) {
  Fields fields = *Decode<Fields>(EncodeFields({.log_bytes = 6}));
  fields[9999] = "of a later release";
  fields[2] = Encode(std::uint8_t{99});  // a later role
  fields.erase(29);
  const NodeStatus read = DecodeFields(Encode(fields));
  EXPECT_EQ(read.log_bytes, 6U);
  EXPECT_EQ(read.unknown, (std::set<std::string>{"role", "backlog_commands"}));
  EXPECT_TRUE(Has(StatusToText(read), "\nbacklog_commands: unknown\nbacklog_bytes: 0\n"));
  EXPECT_FALSE(Has(StatusToJson(read), "backlog_commands"));
  EXPECT_EQ(DecodeFields(EncodeFields(read)).unknown, read.unknown);
}

TEST(StatusFieldsTest, AFigureIsTheSameInTextJsonAndMetrics) {
  std::map<std::string, std::string> figures;
  for (const Figure& each : FiguresOf(Busy())) figures[each.name] = each.digits;
  for (const auto& [name, digits] :
       std::map<std::string, std::string>{{"backlog_wait_seconds", "1.5"},
                                          {"disk_wait_seconds", "0.01"},
                                          {"state_age_seconds", "0"},
                                          {"certificate_left_seconds", "-18"},
                                          {"log_bytes", "6"}}) {
    EXPECT_EQ(figures[name], digits);
    EXPECT_TRUE(Has(StatusToText(Busy()), std::string(name).append(": ").append(digits)));
    EXPECT_TRUE(Has(StatusToJson(Busy()), std::string(name).append("\":").append(digits)));
  }
  EXPECT_EQ(figures["read_lease_held"], "1");
  for (const Figure& each : FiguresOf({})) EXPECT_STRNE(each.name, "state_age_seconds");
}

}  // namespace paxos::detail::status_fields_test
