#include "paxos/session/call_view.h"

#include <gtest/gtest.h>

namespace paxos::call_view_test {
namespace {

// The bytes, each of their beginnings, one byte more, and each byte changed in a few ways.
std::vector<std::string> Neighbours(const std::string& bytes) {
  std::vector all{bytes, bytes + '\0'};
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    all.push_back(bytes.substr(0, at));
    for (const char other : {'\0', '\1', '\4', '\x80'}) all.emplace_back(bytes)[at] = other;
  }
  return all;
}

TEST(CallViewTest, ReadsExactlyWhatDecodesAsACall) {
  for (const std::string& bytes :
       Neighbours(Encode(SessionCall{SessionId{7}, 300, 9, "abc", {2, 5}}))) {
    BinaryReader reader(bytes);
    detail::CallView view;
    const auto call = Decode<SessionCall>(bytes);
    ASSERT_EQ(view.ReadRest(reader), call.has_value());
    if (!call) continue;
    EXPECT_EQ((SessionCall{view.session, view.seq, view.answered_below, std::string(view.payload),
                           view.unanswered}),
              *call);
  }
}

TEST(CallViewTest, FindsAReplyExactlyWhereOneDecodes) {
  for (const std::string& bytes : Neighbours(Encode(
           SessionResponse{RequestId{300}, CommandResult{CallAnswered{"abc"}, CommandIndex{9}}}))) {
    const auto response = Decode<SessionResponse>(bytes);
    const auto* result = response ? std::get_if<CommandResult>(&response->answer) : nullptr;
    const auto* reply = result != nullptr ? std::get_if<CallAnswered>(&result->result) : nullptr;
    const auto view = detail::ViewOfReply(bytes);
    ASSERT_EQ(view.has_value(), reply != nullptr);
    if (reply == nullptr) continue;
    EXPECT_EQ(view->id, response->id);
    EXPECT_EQ(view->reply, reply->payload);
  }
}

}  // namespace
}  // namespace paxos::call_view_test
