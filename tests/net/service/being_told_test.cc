#include <boost/asio/use_future.hpp>

#include "net/service/certificates.h"
#include "quorate/asio.h"
#include "quorate/client.h"
#include "tests/net/service/desk.h"

namespace paxos::service::being_told_test {

int NumberOf(const Result<EmittedEvent>& event) { return *DecodeValue<int>(event->data); }

class SubscriptionTest : public DeskCluster {};

TEST_F(SubscriptionTest, E1_EachEventComesOnceAndInOrderAcrossFailovers) {
  FoundDesks("abc");
  AwaitAllHaveWritten();
  const auto client = ClientOf('a');
  const TypedClient<Desk> desk(*client);
  Subscription bells(*client, "bell", *client->AskForEventPosition().get());
  int expected = 0;
  for (int round = 0; round < 3; ++round) {
    auto first = bells.AsyncNext(boost::asio::use_future);
    const char leader = Leader();
    services_.erase(leader);
    ASSERT_TRUE(desk.Call(Desk::Ring{"gong", 2}).get());
    ASSERT_TRUE(desk.Call(Desk::Ring{"bell/door", 3}).get());
    StartDesk(leader);
    EXPECT_EQ(NumberOf(first.get()), expected += 3);
    for (int i = 0; i < 2; ++i) EXPECT_EQ(NumberOf(bells.Next().get()), ++expected);
  }
}

TEST_F(SubscriptionTest, E1_GoesOnFromAPositionOverPagesAndRestarts) {
  options_.tuning.replica.snapshot_log_bytes = 1;
  FoundDesks("a");
  ASSERT_TRUE(DeskAt('a').Call(Desk::Ring{std::string(1000, 'x'), 900}).get());
  const EventPosition handled = Subscription(*services_['a'], "", {}).Next().get()->position;
  services_.clear();
  StartDesk('a');
  Subscription rest(*services_['a'], "", handled);
  for (int number = 2; number <= 900; ++number) ASSERT_EQ(NumberOf(rest.Next().get()), number);
}

TEST_F(SubscriptionTest, E1_WhoHasFallenBehindIsToldSoForGood) {
  options_.tuning.sessions.event_bytes_max = 100;
  FoundDesks("a");
  Subscription bells(*services_['a'], "", {});
  ASSERT_TRUE(DeskAt('a').Call(Desk::Ring{"bell", 100}).get());
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(bells.Next().get().error().reason(), ErrorReason::kFellBehind);
}

TEST_F(SubscriptionTest, E1_WhoPollsBrieflyDoesNotFallBehindOtherNames) {
  options_.tuning.sessions.event_bytes_max = 1000;
  FoundDesks("a");
  Subscription bells(*services_['a'], "bell", {});
  for (int round = 0; round < 20; ++round) {
    ASSERT_TRUE(DeskAt('a').Call(Desk::Ring{"gong", 5}).get());
    // A poll lasts as long as one call takes, however fast the machine is.
    const Future<EmittedEvent> poll = services_['a']->MakeFuture<EmittedEvent>();
    const net::Cancel end_poll = bells.Next(kNoTimeLimit, poll.setter());
    ASSERT_TRUE(DeskAt('a').Call(Desk::Ring{.times = 0}).get());
    end_poll();
    ASSERT_EQ(poll.get().error().reason(), ErrorReason::kCancelled);
  }
  ASSERT_TRUE(DeskAt('a').Call(Desk::Ring{"bell", 1}).get());
  EXPECT_EQ(NumberOf(bells.Next().get()), 101);
}

TEST_F(SubscriptionTest, WaitingWritesNothingAndALimitOrCancelLosesNothing) {
  FoundDesks("a");
  Client& client = *services_['a'];
  const EventPosition before = *client.AskForEventPosition().get();
  Subscription bells(client, "", before);
  for (int i = 0; i < 3; ++i)
    EXPECT_TRUE(bells.Next(milliseconds{20}).get().error().IsSafeToRetry());
  const Future<EmittedEvent> cancelled = client.MakeFuture<EmittedEvent>();
  const net::Cancel cancel = bells.Next(kNoTimeLimit, cancelled.setter());
  EXPECT_TRUE(Says(MessageOf(bells.Next().get()), "has not ended yet"));
  cancel();
  EXPECT_EQ(cancelled.get().error().reason(), ErrorReason::kCancelled);
  EXPECT_EQ(*client.AskForEventPosition().get(), before);
  ASSERT_TRUE(DeskAt('a').Call(Desk::Ring{}).get());
  cancel();
  EXPECT_EQ(NumberOf(bells.Next().get()), 1);
}

TEST_F(SubscriptionTest, APositionOfAnotherClusterIsRefused) {
  FoundDesks("a");
  Subscription bells(*services_['a'], "", EndOf(CommandIndex{UINT64_MAX}));
  EXPECT_TRUE(Says(MessageOf(bells.Next().get()), "has not reached that position"));
}

class BeingToldTest : public DeskCluster {
 protected:
  void TearDown() override { services_.clear(); }
  void Note(const std::string& line) { told_.log()(Severity::kInfo, line); }

  Lines told_;
};

TEST_F(BeingToldTest, EachLeaderGetsAHigherFenceAndIsToldOfItsEnd) {
  std::mutex mutex;
  std::vector<std::uint64_t> fences;
  std::size_t ends = 0;
  options_.on_lead = [&](std::optional<std::uint64_t> fence) {
    const std::lock_guard lock(mutex);
    fence ? fences.push_back(*fence) : static_cast<void>(++ends);
    Note("leader " + std::to_string(fences.size()) + ".");
  };
  FoundDesks("abc");
  AwaitAllHaveWritten();
  for (int leaders = 1; leaders <= 3; ++leaders) {
    EXPECT_TRUE(told_.Await("leader " + std::to_string(leaders) + "."));
    const char leader = Leader();
    services_.erase(leader);
    StartDesk(leader);
  }
  services_.clear();
  EXPECT_EQ(std::ranges::adjacent_find(fences, std::greater_equal{}), fences.end());
  EXPECT_EQ(ends, fences.size());
}

TEST_F(BeingToldTest, TheMembersAreToldAtTheStartAndWhenTheyChange) {
  options_.on_members = [this](const MembersStatus& status) {
    std::string names = "members ";
    for (const MemberStatus& each : status.members) names += each.member.name;
    std::sort(names.begin() + 8, names.end());
    Note(names + ".");
  };
  FoundDesks("a");
  EXPECT_TRUE(told_.Await("members a."));
  options_.on_members = nullptr;
  services_['b'] = *Service::Join(OptionsOf('b'), {Server('b'), ClientAddress('a')},
                                  std::make_unique<Typed<Desk>>());
  EXPECT_TRUE(told_.Await("members ab."));
}

TEST_F(BeingToldTest, AClientIsToldThatItsSessionIsInJeopardyAndThenLost) {
  FoundDesks("a");
  const auto client = *Client::Make(
      {.servers = ClientAddress('a'),
       .timeout = kPatience,
       .session_ttl = std::chrono::seconds{1},
       .on_session = [this](const StateChange& change) { Note(ShortText(change.to)); }});
  while (!TypedClient<Desk>(*client).Call(Desk::Ring{}).get()) {
  }
  services_.clear();
  EXPECT_TRUE(told_.Await(ShortText(SessionState::kJeopardy)));
  std::filesystem::remove_all(OptionsOf('a').directory);
  FoundDesks("a");
  EXPECT_TRUE(told_.Await(ShortText(SessionState::kLost)));
}

TEST_F(BeingToldTest, ApplyKnowsTheUserOfTheCertificate) {
  const auto issue = [&](Holder holder, const std::string& name) {
    std::string tls = folder_ / (name + "-tls");
    EXPECT_EQ(IssueCertificate({folder_ / "ca", "tally", holder, name, tls}), Status::Ok());
    return tls;
  };
  has_tls_ = true;
  issue(Holder::kFounder, "a");
  FoundDesks("a");
  const auto shop = ClientOf('a', issue(Holder::kUser, "shop"));
  EXPECT_EQ(*TypedClient<Desk>(*shop).Call(Desk::Wake{}).get(), "shop");
  EXPECT_EQ(*DeskAt('a').Call(Desk::Wake{}).get(),
            "server:" + ShortText(services_['a']->status().node));
}

TEST_F(BeingToldTest, WithoutCertificatesThereIsNoUser) {
  FoundDesks("a");
  EXPECT_EQ(*DeskAt('a').Call(Desk::Wake{}).get(), "");
}

}  // namespace paxos::service::being_told_test
