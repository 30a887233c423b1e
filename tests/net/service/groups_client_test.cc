#include <future>

#include "quorate/admin.h"
#include "quorate/client.h"
#include "quorate/host.h"
#include "tests/net/service/desk.h"
#include "tests/net/service/hosts.h"

namespace paxos::service {
namespace {

class GroupsClientTest : public HostTest, public testing::WithParamInterface<bool> {
 protected:
  GroupsClientTest() { has_tls_ = has_host_certificates_ = GetParam(); }

  void Connect(const std::string& servers) {
    client_ =
        *GroupsClient::Make({.servers = servers, .tls = ClientFor("").tls, .timeout = kPatience});
  }
  std::string CallOn(const std::string& group, const std::string& call = "add") {
    const Result<std::string> reply = (*client_->Of(group))->Call(call).get();
    return reply ? *reply : reply.error().message();
  }
  static long OpenSockets() {
    return std::ranges::count_if(std::filesystem::directory_iterator("/proc/self/fd"),
                                 [](const auto& entry) {
                                   std::error_code is_closed;
                                   return entry.is_socket(is_closed);
                                 });
  }

  std::unique_ptr<GroupsClient> client_;
};

INSTANTIATE_TEST_SUITE_P(Tls, GroupsClientTest, testing::Bool());

TEST_P(GroupsClientTest, GroupsShareTheConnectionsAndTheThread) {
  const long before = OpenSockets();
  Connect(ClientAddress('a'));
  std::set<std::thread::id> threads;
  for (const std::string group : {"1", "2", "3", "4", "5"}) {
    FoundGroup(group, "ab");
    EXPECT_EQ(CallOn(group), "1");
    std::promise<std::thread::id> thread;
    (*client_->Of(group))->Ask("sum", [&](const Result<std::string>& /*sum*/) {
      thread.set_value(std::this_thread::get_id());
    });
    threads.insert(thread.get_future().get());
  }
  EXPECT_EQ(threads.size(), 1U);
  // Four ports, each with a trunk of the other host, and two trunks of the client.
  // The hosts' exchanges of registers come and go.
  EXPECT_TRUE(Eventually([&] { return OpenSockets() - before <= 4 + 2 * (4 + 2); }));
}

TEST_P(GroupsClientTest, FindsAGroupOnAHostThatOnlyAnotherGroupHasNamed) {
  FoundGroup("one", "ab");
  FoundGroup("two", "b");
  Connect(ClientAddress('a'));
  EXPECT_EQ(CallOn("one"), "1");
  EXPECT_EQ(CallOn("two"), "1");
  EXPECT_EQ(MessageOf(Backup(client_->OptionsOf("two"), folder_ / "backup")), "no error");
  EXPECT_EQ(MessageOf(Verify(client_->OptionsOf("one"))), "no error");
}

TEST_P(GroupsClientTest, X1_FollowsAGroupThatMovesAndAHostThatRestarts) {
  FoundGroup("one", "a");
  Connect(ClientAddress('a'));
  EXPECT_EQ(CallOn("one"), "1");
  ASSERT_EQ(Join('d', "one", "a"), Status::Ok());
  EXPECT_EQ(CallOn("one"), "2");
  StopHost('d');
  const Future<std::string> meanwhile = (*client_->Of("one"))->Call("add");
  ASSERT_EQ(StartGroup('d', "one"), Status::Ok());
  EXPECT_EQ(meanwhile.get().value_or(""), "3");
}

TEST_P(GroupsClientTest, ServesTypedCallsAndSubscriptions) {
  ASSERT_EQ(Init('a', "desk", "a"), Status::Ok());
  ASSERT_EQ(Keep('a', "desk", HostOf('a').Start("desk", std::make_unique<Typed<Desk>>(), options_)),
            Status::Ok());
  Connect(ClientAddress('a'));
  Client& client = **client_->Of("desk");
  Subscription bells(client, "bell", *client.AskForEventPosition().get());
  const Future<EmittedEvent> next = bells.Next(kPatience);
  const TypedClient<Desk> desk(client);
  EXPECT_EQ(*desk.Call(Desk::Ring{"bell"}).get(), 1);
  EXPECT_EQ(next.get()->name, "bell");
  EXPECT_EQ(*desk.Call(Desk::Wake{}).get(), has_tls_ ? kAdminUser : "");
}

TEST_P(GroupsClientTest, CarriesRepliesOfSeveralWindows) {
  std::string reply;
  while (reply.size() < (3U << 20)) reply += std::to_string(reply.size());
  other_ = [reply](std::string_view /*call*/) { return reply; };
  FoundGroup("one", "a");
  Connect(ClientAddress('a'));
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(CallOn("one", "large") == reply);
}

TEST_P(GroupsClientTest, AGroupThatHangsInALivingHostLosesTheLead) {
  options_.has_standby_thread = host_options_.spreads_leaders = false;
  std::promise<void> release;
  const auto hangs = std::make_shared<std::atomic<bool>>();
  other_ = [hangs, released = release.get_future().share()](std::string_view /*question*/) {
    if (!hangs->exchange(true)) released.wait();
    return "";
  };
  FoundGroup("one", "abc");
  ASSERT_TRUE(At('a', "one").HandOver("a").get());
  FoundGroup("two", "a");
  Connect(ClientAddress('a'));
  auto asker = *Client::Make(client_->OptionsOf("one"));
  asker->AskLocal("hang", {}, [](const Result<LocalAnswer>& /*never*/) {});
  ASSERT_TRUE(Eventually([&] { return hangs->load(); }));
  asker.reset();
  EXPECT_EQ(CallOn("two"), "1");
  EXPECT_EQ(Add('b', "one"), "1");
  release.set_value();
}

TEST_P(GroupsClientTest, SaysWhatIsWrong) {
  FoundGroup("one", "a");
  EXPECT_FALSE(GroupsClient::Make({.servers = "nowhere"}));
  EXPECT_FALSE(GroupsClient::Make({.servers = ClientAddress('a'), .cluster = "one"}));
  Connect(ClientAddress('a'));
  EXPECT_EQ(client_->Of("").error().code(), ErrorCode::kInvalidArgument);
  Client& none = **client_->Of("none");
  EXPECT_TRUE(Eventually([&] {
    return bool(Says(MessageOf(none.Ask("sum", milliseconds{100}).get()), "no such group"));
  }));
}

TEST_P(GroupsClientTest, ItsLastCallbacksMayUseOtherGroups) {
  Connect(ClientAddress('a'));
  int closed = 0;
  for (const auto& [group, other] : {std::pair{"1", "2"}, {"2", "1"}}) {
    (*client_->Of(group))
        ->Call("add", [&closed, next = *client_->Of(other)](const Result<std::string>& /*end*/) {
          next->Call("add", [&closed](const Result<std::string>& end) {
            closed += end.error().reason() == ErrorReason::kClientClosed ? 1 : 0;
          });
        });
  }
  client_.reset();
  EXPECT_EQ(closed, 2);
}

TEST_F(HostTest, ALoneMemberIsDialedDirectlyWithoutAWarning) {
  ASSERT_EQ(Init('a', "tally", "ab"), Status::Ok());
  ASSERT_EQ(Service::Init(OptionsOf('b'), FoundingOf('b', "ab")), Status::Ok());
  Start('b');
  ASSERT_EQ(StartGroup('a', "tally"), Status::Ok());
  const auto groups = *GroupsClient::Make({.servers = ClientAddress('b'), .timeout = kPatience});
  EXPECT_EQ((*groups->Of("tally"))->Call("add").get().value_or(""), "1");
  EXPECT_FALSE(Says(lines_.text(), "this is cluster"));
}

}  // namespace
}  // namespace paxos::service
