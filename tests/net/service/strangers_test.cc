// Clients meet sessions and positions that are not theirs: those of another user, or of another
// cluster with the same name.
#include <atomic>

#include "net/clients/server_connection.h"
#include "net/runtime.h"
#include "net/service/certificates.h"
#include "net/tls/tls.h"
#include "paxos/session/numbering.h"
#include "quorate/admin.h"
#include "quorate/client.h"
#include "service/common/protocol.h"
#include "tests/net/service/desk.h"

namespace paxos::service::strangers_test {
namespace {

// Sends what the test says, and no ties.
class BareClient final : private net::detail::ServerConnectionEvents {
 public:
  BareClient(const std::string& address, const std::string& tls) {
    connection_.Open(address,
                     {GreetingOf({}), {.tls = tls.empty() ? nullptr : *net::Tls::Load(tls)}});
    runtime_.Run();
  }
  SessionResult Do(const SessionRequestBody& body) {
    connection_.Send(FrameType::kClientRequest, detail::kReasonsGroup,
                     SessionRequest{++asked_, body});
    runtime_.Run();
    return std::get<CommandResult>(answer_).result;
  }
  SessionId Open(std::uint64_t nonce) {
    return std::get<SessionOpened>(Do(OpenSession{{7, nonce}, std::chrono::hours{1}})).session;
  }

 private:
  Status OnConnected(net::Connection& /*connection*/, const net::Hello& /*theirs*/) override {
    runtime_.Stop();
    return Status::Ok();
  }
  Status OnFrame(const Frame& frame) override {
    const SessionResponse response =
        *paxos::detail::DecodeWithReasons<SessionResponse>(frame.payload);
    if (response.id == RequestId{}) return Status::Ok();
    EXPECT_EQ(response.id, asked_);
    answer_ = response.answer;
    runtime_.Stop();
    return Status::Ok();
  }
  void OnNotConnected(const Status& why) override { OnClosed(why); }
  void OnClosed(const Status& why) override {
    ADD_FAILURE() << why.message();
    runtime_.Stop();
  }

  net::Runtime runtime_;
  net::detail::ServerConnection connection_{runtime_, *this};
  RequestId asked_;
  SessionAnswer answer_;
};

class StrangersTest : public DeskCluster {
 protected:
  void AwaitInstance(char name) {
    while (services_.at(name)->AskForMembers().get()->levels.core < kInstanceLevel) {
    }
  }
  void FoundAlone(char name) {
    FoundDesks({name});
    AwaitInstance(name);
  }
  void Destroy(char name) {
    services_.erase(name);
    std::filesystem::remove_all(OptionsOf(name).directory);
  }
  // Its long TTL keeps it from sending keep-alives.
  std::unique_ptr<Client> QuietClient(const std::string& servers) {
    return *Client::Make(
        {.servers = servers, .timeout = kPatience, .session_ttl = std::chrono::hours{1}});
  }
  static Result<int> Ring(Client& client) {
    return TypedClient<Desk>(client).Call(Desk::Ring{"bell"}).get();
  }
  template <class T>
  static bool IsRefused(const Result<T>& result) {
    return Says(MessageOf(result), "another cluster of the same name") &&
           result.error().code() == ErrorCode::kForeign;
  }
  std::string Issue(Holder holder, const std::string& name) {
    std::string tls = folder_ / (name + "-tls");
    EXPECT_EQ(IssueCertificate({folder_ / "ca", "tally", holder, name, tls}), Status::Ok());
    return tls;
  }
  void FoundWithTls(const std::string& names = "a") {
    has_tls_ = true;
    for (const char name : names) Issue(Holder::kFounder, {name});
    Found(names);
    AwaitInstance('a');
  }
  // `open` has that server's certificate, and a session from before.
  void ExpectNoRights(char name, Client& open) {
    const ClientOptions options{
        .servers = ClientAddress('a'), .tls = OptionsOf(name).tls, .timeout = kPatience};
    const auto fresh = *Client::Make(options);
    const std::string sum = *services_.at('a')->Ask("sum").get();
    EXPECT_FALSE(open.Call("add").get());
    for (Client* client : {&open, fresh.get()}) {
      EXPECT_TRUE(Says(MessageOf(client->Ask("sum").get()), "has removed"));
      EXPECT_TRUE(Says(MessageOf(client->HandOver("a").get()), "has removed"));
      EXPECT_TRUE(Says(MessageOf(client->Remove("a").get()), "has removed"));
    }
    EXPECT_TRUE(Says(MessageOf(fresh->Call("add").get()), "has removed"));
    EXPECT_TRUE(Says(MessageOf(Backup(options, folder_ / "backup")), "has removed"));
    EXPECT_EQ(*services_.at('a')->Ask("sum").get(), sum);
  }
};

TEST_F(StrangersTest, X1_ClientsOfADeletedClusterLeaveTheNewSessionsAlone) {
  FoundAlone('a');
  const std::string both = ClientAddress('a') + "," + ClientAddress('b');
  auto calling = QuietClient(both);
  auto closing = QuietClient(both);
  ASSERT_TRUE(Ring(*calling) && Ring(*closing));
  Destroy('a');
  FoundAlone('b');
  const auto first = QuietClient(both);
  const auto second = QuietClient(both);
  ASSERT_TRUE(Ring(*first) && Ring(*second) && Ring(*first));

  EXPECT_TRUE(IsRefused(Ring(*calling)));
  EXPECT_TRUE(IsRefused(closing->AskForMembers().get()));
  closing.reset();
  EXPECT_EQ(Ring(*first).value_or(0), 4);
  EXPECT_EQ(Ring(*second).value_or(0), 5);
  EXPECT_TRUE(IsRefused(Ring(*calling)));
}

TEST_F(StrangersTest, N3_AClientThatOnlyReadsDoesNotTakeANewClusterForItsData) {
  Found("a");
  const auto client = QuietClient(ClientAddress('a'));
  ASSERT_TRUE(services_.at('a')->Call("add").get());
  ASSERT_EQ(*client->Ask("sum").get(), "1");
  Destroy('a');
  Found("a");
  for (int i = 0; i < 2; ++i) {
    EXPECT_TRUE(IsRefused(client->Ask("sum").get()));
    EXPECT_TRUE(IsRefused(client->AskLocal("sum").get()));
  }
  EXPECT_EQ(*QuietClient(ClientAddress('a'))->Ask("sum").get(), "0");
}

TEST_F(StrangersTest, N3_AClientReturnsToItsOwnClusterFromAStranger) {
  Found("a");
  const auto client = QuietClient(ClientAddress('a') + "," + ClientAddress('b'));
  ASSERT_EQ(*client->Call("add").get(), "1");
  services_.erase('a');
  Found("b");
  EXPECT_TRUE(IsRefused(client->Ask("sum").get()));
  Start('a');
  EXPECT_TRUE(Eventually([&] { return client->Ask("sum").get().value_or("") == "1"; }));
  EXPECT_EQ(*client->Call("add").get(), "2");
  EXPECT_EQ(*services_.at('b')->Ask("sum").get(), "0");
}

TEST_F(StrangersTest, X1_AWaitingCallIsNotAppliedInTheNewCluster) {
  FoundAlone('a');
  const auto client = QuietClient(ClientAddress('a'));
  const auto wait = TypedClient<Desk>(*client).Call(Desk::Wait{});
  AwaitWaiting(1);
  Destroy('a');
  FoundAlone('a');
  ASSERT_TRUE(Ring(*services_.at('a')));
  EXPECT_TRUE(Says(MessageOf(wait.get()), "may have taken effect"));
  EXPECT_EQ(*DeskAt('a').Ask(std::monostate{}).get(), 0U);
}

TEST_F(StrangersTest, E1_ASubscriptionDoesNotReadOnInTheNewCluster) {
  FoundAlone('a');
  const auto client = QuietClient(ClientAddress('a'));
  Subscription begun(*client, "", {});
  ASSERT_TRUE(Ring(*services_.at('a')) && begun.Next().get());
  Subscription unread(*client, "", *client->AskForEventPosition().get());
  Subscription ahead(*client, "", EndOf(CommandIndex(UINT64_MAX)));
  Destroy('a');
  FoundAlone('a');
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(Ring(*services_.at('a')));

  for (Subscription* each : {&begun, &unread, &ahead}) {
    const Result<EmittedEvent> event = each->Next().get();
    ASSERT_TRUE(Says(MessageOf(event), "another cluster of the same name"));
    EXPECT_EQ(event.error().reason(), ErrorReason::kFellBehind);
  }
  EXPECT_TRUE(Subscription(*QuietClient(ClientAddress('a')), "", {}).Next().get());
}

// The old cluster has a backup after one event, and then gives out more positions and fences.
class SuccessorTest : public StrangersTest {
 protected:
  void SetUp() override {
    options_.on_lead = [this](std::optional<std::uint64_t> fence) {
      if (fence) fence_ = *fence;
    };
    FoundAlone('a');
    ASSERT_TRUE(Ring(*services_.at('a')));
    tag_ = Backup({.servers = ClientAddress('a'), .timeout = kPatience}, folder_ / "backup")->tag;
    UseAndLose();
  }
  void TearDown() override { services_.clear(); }
  void UseAndLose() {
    for (int i = 0; i < 3; ++i) {
      services_.erase('a');
      StartDesk('a');
      ASSERT_TRUE(Ring(*services_.at('a')));
      positions_.push_back(*services_.at('a')->AskForEventPosition().get());
    }
    Destroy('a');
    old_fence_ = fence_.exchange(0);
  }
  void RestoreAlone() {
    ASSERT_EQ(Restore(OptionsOf('a'), {"tally" + tag_, "a", {Server('a')}}, folder_ / "backup",
                      std::make_unique<Typed<Desk>>()),
              Status::Ok());
    StartDesk('a');
  }
  void ExpectNothingRepeats() {
    Service& service = *services_.at('a');
    Subscription own(service, "", *service.AskForEventPosition().get());
    for (int i = 0; i < 30; ++i) ASSERT_TRUE(Ring(service));
    EXPECT_GT(own.Next().get()->position, positions_.back());
    for (const EventPosition& stored : positions_) {
      const Result<EmittedEvent> event = Subscription(service, "", stored).Next().get();
      ASSERT_FALSE(event);
      EXPECT_EQ(event.error().reason(), ErrorReason::kFellBehind);
    }
    ASSERT_TRUE(Eventually([this] { return fence_ != 0; }));
    EXPECT_GT(fence_, old_fence_);
  }

  std::atomic<std::uint64_t> fence_ = 0;
  std::uint64_t old_fence_ = 0;
  std::vector<EventPosition> positions_;
  std::string tag_;
};

TEST_F(SuccessorTest, N3_ANewClusterRepeatsNoFenceAndNoPosition) {
  FoundAlone('a');
  ExpectNothingRepeats();
}

TEST_F(SuccessorTest, N3_NorDoTwoRestoresOfOneBackup) {
  RestoreAlone();
  ExpectNothingRepeats();
  UseAndLose();
  RestoreAlone();
  ExpectNothingRepeats();
}

TEST_F(SuccessorTest, N3_AClientOfTheOldNameIsToldWithoutATimeLimit) {
  FoundAlone('a');
  const auto client = QuietClient(ClientAddress('a'));
  Subscription events(*client, "", *client->AskForEventPosition().get());
  Destroy('a');
  RestoreAlone();
  EXPECT_EQ(events.Next().get().error().reason(), ErrorReason::kFellBehind);
  EXPECT_TRUE(IsRefused(Ring(*client)));
}

TEST_F(SuccessorTest, E1_WhoReadsFromTheBeginningIsToldOfTheEventsBeforeTheRestore) {
  RestoreAlone();
  const Result<EmittedEvent> event = Subscription(*services_.at('a'), "", {}).Next().get();
  ASSERT_FALSE(event);
  EXPECT_EQ(event.error().reason(), ErrorReason::kFellBehind);
}

TEST(NumberingTest, N3_AClockThatIsBehindStillRisesFromRestoreToRestore) {
  using paxos::detail::FirstNumberAt;
  const TimeOfDay now{std::chrono::sys_days{std::chrono::year{2030} / 1 / 1}};
  const std::uint64_t ahead = FirstNumberAt(now + std::chrono::years{20}, 0);
  const std::uint64_t first = FirstNumberAt(now, ahead);
  EXPECT_GT(first, ahead);
  EXPECT_EQ(FirstNumberAt(now + std::chrono::seconds{1}, ahead), first + 1'000'000);
  EXPECT_EQ(FirstNumberAt(now + std::chrono::seconds{1}, first), first + 1'000'000);
  EXPECT_GT(FirstNumberAt(TimeOfDay::min(), ahead), ahead);
  EXPECT_LT(FirstNumberAt(TimeOfDay::max(), ahead), std::uint64_t{1} << 53);
}

TEST_F(StrangersTest, M1_AChangeThatIsUnderWayIsNotAskedOfTheNewCluster) {
  FoundAlone('a');
  Lines steps;
  const auto client =
      *Client::Make({.servers = ClientAddress('a'), .timeout = kPatience, .log = steps.log()});
  const MemberInfo absent{.node = NodeId(9),
                          .name = "b",
                          .peer_address = ClientAddress('c'),
                          .client_address = ClientAddress('b')};
  const Future<std::string> change = client->ChangeMembers(AddMember{absent});
  ASSERT_TRUE(steps.Await("\n"));
  // The new cluster gets its id where the client cannot see it.
  Destroy('a');
  options_.client_listen = ClientAddress('d');
  FoundAlone('a');
  ASSERT_TRUE(Ring(*services_.at('a')));
  services_.erase('a');
  options_.client_listen = "";
  StartDesk('a');
  EXPECT_TRUE(Says(MessageOf(change.get()), "another cluster of the same name"));
  EXPECT_EQ(services_.at('a')->AskForMembers().get()->members.size(), 1U);
}

TEST_F(StrangersTest, M2_AClientOfAReadReplicaCallsNoNewCluster) {
  Found("a");
  AwaitInstance('a');
  services_['d'] = *Service::Join(
      OptionsOf('d'), {.self = Server('d'), .servers = ClientAddress('a'), .is_read_replica = true},
      std::make_unique<Tally>());
  const auto client = QuietClient(ClientAddress('d') + "," + ClientAddress('b'));
  ASSERT_TRUE(client->Call("add").get() && client->Call("add").get());
  ASSERT_EQ(*client->Ask("sum").get(), "2");
  Destroy('a');
  Found("b");
  AwaitInstance('b');
  EXPECT_TRUE(IsRefused(client->Call("add").get()));
  services_.erase('d');
  EXPECT_TRUE(IsRefused(client->AskLocal("sum").get()));
  EXPECT_EQ(*services_.at('b')->Ask("sum").get(), "0");
}

// The call "session" tells the caller's. Its number depends on how often the leader has corrected
// the time of day before.
struct TallyOfSessions : Tally {
  CallOutcome Apply(const CallContext& context, std::string_view call) override {
    if (call == "session") return {std::to_string(context.session.value())};
    return Tally::Apply(context, call);
  }
};

TEST_F(StrangersTest, AnOrdinaryUserCannotUseTheSessionOfAnotherUserOrOfAServer) {
  FoundWithTls();
  services_.clear();
  services_['a'] = *Service::Start(OptionsOf('a'), std::make_unique<TallyOfSessions>());
  ASSERT_EQ(*services_.at('a')->Call("add").get(), "1");
  const SessionId servers(std::stoull(*services_.at('a')->Call("session").get()));
  BareClient ann(ClientAddress('a'), Issue(Holder::kUser, "ann"));
  BareClient bob(ClientAddress('a'), Issue(Holder::kUser, "bob"));
  const SessionId anns = ann.Open(1);
  EXPECT_EQ(ann.Open(1), anns);
  const SessionId bobs = bob.Open(1);
  ASSERT_NE(bobs, anns);
  ASSERT_EQ(bob.Do(SessionCall{bobs, 1, 1, "add"}), SessionResult(CallAnswered{"2"}));
  for (const SessionId session : {servers, anns}) {
    for (const SessionRequestBody& body : std::vector<SessionRequestBody>{
             SessionCall{session, 1, 1, "add"}, CancelCall{session, 3, 1, 2}, KeepAlive{session},
             CloseSession{session}})
      EXPECT_EQ(bob.Do(body), SessionResult(SessionError::kExpired)) << ToText(body);
  }
  EXPECT_EQ(ann.Do(SessionCall{anns, 1, 1, "add"}), SessionResult(CallAnswered{"3"}));
  EXPECT_EQ(*services_.at('a')->Call("add").get(), "4");
  BareClient admin(ClientAddress('a'), Issue(Holder::kUser, kAdminUser));
  BareClient server(ClientAddress('a'), OptionsOf('a').tls);
  EXPECT_EQ(admin.Do(CloseSession{servers}), SessionResult(SessionClosed{}));
  EXPECT_EQ(server.Do(CloseSession{anns}), SessionResult(SessionClosed{}));
}

TEST_F(StrangersTest, AServerThatRemovesItselfHearsOfThatAndLosesItsRights) {
  FoundWithTls("ab");
  const auto open = ClientOf('a', OptionsOf('b').tls);
  ASSERT_TRUE(open->Call("add").get());
  ASSERT_EQ(MessageOf(open->Remove("b").get()), "no error");
  services_.erase('b');
  ASSERT_TRUE(services_.at('a')->Call("add").get());
  ExpectNoRights('b', *open);
}

TEST_F(StrangersTest, AServerThatIsReplacedLosesItsRights) {
  FoundWithTls("ab");
  const auto open = ClientOf('a', OptionsOf('b').tls);
  ASSERT_TRUE(open->Call("add").get());
  Issue(Holder::kJoiner, "c");
  const auto joined = Service::Join(
      OptionsOf('c'), {.self = Server('c'), .servers = ClientAddress('a'), .replaces = "b"},
      std::make_unique<Tally>());
  ASSERT_EQ(MessageOf(joined), "no error");
  EXPECT_EQ(services_.at('b')->Wait().code(), ErrorCode::kNotFound);
  for (Service* server : {joined->get(), services_.at('a').get()}) {
    while (server->AskForMembers().get()->members.size() > 2) {
    }
    ASSERT_TRUE(server->Call("add").get());
  }
  ExpectNoRights('b', *open);
}

TEST_F(StrangersTest, AnOrdinaryUserCannotUseASessionFromBeforeTls) {
  Found("a");
  ASSERT_TRUE(services_.at('a')->Call("add").get());
  const SessionId old = BareClient(ClientAddress('a'), "").Open(1);
  services_.clear();
  has_tls_ = true;
  Issue(Holder::kFounder, "a");
  Start('a');
  ASSERT_TRUE(services_.at('a')->Call("add").get());
  BareClient bob(ClientAddress('a'), Issue(Holder::kUser, "bob"));
  EXPECT_EQ(bob.Do(CloseSession{old}), SessionResult(SessionError::kExpired));
  BareClient admin(ClientAddress('a'), Issue(Holder::kUser, kAdminUser));
  EXPECT_EQ(admin.Do(CloseSession{old}), SessionResult(SessionClosed{}));
}

TEST_F(StrangersTest, AUserGoesOnInItsSessionOnANewConnection) {
  FoundWithTls();
  const auto ann = *Client::Make({.servers = ClientAddress('a'),
                                  .tls = Issue(Holder::kUser, "ann"),
                                  .timeout = kPatience,
                                  .session_ttl = std::chrono::hours{1}});
  ASSERT_TRUE(ann->Call("add").get());
  services_.erase('a');
  Start('a');
  EXPECT_EQ(ann->Call("add").get().value_or("lost"), "2");
}

}  // namespace
}  // namespace paxos::service::strangers_test
