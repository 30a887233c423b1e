// Typed clients meet servers of another version of their program [U3].
#include "paxos/dispatch/typed_clients.h"

#include "quorate/typed.h"
#include "service/client/shapes_announcer.h"
#include "tests/net/service/cluster.h"

namespace paxos::service::typed_clients_test {

struct Deposit {
  long amount = 0;
  void serialize(auto& archive, unsigned /*version*/) { archive& amount; }
};
struct Withdraw : Deposit {};
struct Wait {  // for the next deposit
  void serialize(auto& /*archive*/, unsigned /*version*/) {}
};

struct OldBalance {
  long sum = 0;
  void serialize(auto& archive, unsigned /*version*/) { archive& sum; }
};
struct NewBalance {
  long sum = 0;
  std::string currency = "none";
  void serialize(auto& archive, unsigned /*version*/) { archive& Since<2>(currency) & sum; }
};

template <class Balance, std::uint64_t kProgramLevel,
          class Calls = std::variant<Deposit, Withdraw, Wait>>
struct Account {
  static constexpr std::uint64_t kLevel = kProgramLevel;
  using Call = Calls;
  using Question = std::monostate;
  using Emitted = Balance;

  Balance Apply(const Deposit& call, Context& context) {
    sum += call.amount;
    for (const CallKey& key : std::exchange(waiting, {})) context.Reply<Balance>(key, Answer({}));
    context.Emit("deposit", Answer({}));
    return Answer({});
  }
  long Apply(const Withdraw& call, Context& /*context*/) { return sum -= call.amount; }
  MayWait<Balance> Apply(const Wait& /*call*/, Context& context) {
    waiting.insert(context.call());
    context.Emit("waits", Answer({}));
    return kWaits;
  }
  [[nodiscard]] Balance Answer(std::monostate /*question*/) const {
    Balance balance{sum};
    if constexpr (requires { balance.currency; }) balance.currency = "EUR";
    return balance;
  }
  void OnCancel(const CallKey& call, Context& /*context*/) { waiting.erase(call); }
  void OnSessionsEnd(const std::vector<SessionId>& ended, Context& /*context*/) {
    for (const SessionId id : ended)
      std::erase_if(waiting, [id](const CallKey& call) { return call.session == id; });
  }

  void serialize(auto& archive, unsigned /*version*/) { archive& sum& waiting; }
  long sum = 0;
  std::set<CallKey> waiting;
};
using Old = Account<OldBalance, 1>;
using New = Account<NewBalance, 2>;
using Reordered = Account<OldBalance, 1, std::variant<Withdraw, Deposit, Wait>>;
using Changed = Account<long, 1>;

constexpr std::monostate kBalance;

class TypedClientsTest : public ServiceCluster {
 protected:
  template <class Logic>
  void StartOne() {
    services_['a'] = *Service::Start(OptionsOf('a'), std::make_unique<Typed<Logic>>());
    ASSERT_TRUE(Eventually(
        [this] { return services_['a']->AskForMembers().get()->levels.machine == Logic::kLevel; }));
  }
  void SetUp() override {
    ASSERT_EQ(Service::Init(OptionsOf('a'), FoundingOf('a', "a")), Status::Ok());
  }

  const std::unique_ptr<Client> client_ = ClientOf('a');
};

TEST_F(TypedClientsTest, U3_AReorderedClientIsRefusedWithoutEffect) {
  StartOne<Old>();
  const TypedClient<Old> right(*client_);
  const TypedClient<Reordered> wrong(*client_);
  for (int round = 1; round <= 2; ++round) {
    const auto refused = wrong.Call(Deposit{5}).get();
    EXPECT_TRUE(Says(MessageOf(refused), "is 2 in this client, and 1 on the server"));
    EXPECT_EQ(refused.error().code(), ErrorCode::kInvalidArgument);
    EXPECT_FALSE(refused.error().MayHaveTakenEffect());
    EXPECT_EQ(right.Call(Deposit{100}).get()->sum, 100 * round);
    EXPECT_EQ(wrong.Ask(kBalance).get()->sum, 100 * round);
    services_.clear();
    StartOne<Old>();
    // A call that went into the former connection might have had an effect.
    ASSERT_TRUE(Eventually([this] { return client_->AskForStatus().get().has_value(); }));
  }
}

TEST_F(TypedClientsTest, U3_AClientThatWouldMisreadAnswersOrEventsIsRefused) {
  StartOne<Old>();
  const TypedClient<Changed> wrong(*client_);
  EXPECT_TRUE(Says(MessageOf(wrong.Ask(kBalance).get()), "int64 in this client"));
  EXPECT_TRUE(Says(MessageOf(client_->AskLocal(EncodeQuestion<Changed>(kBalance)).get()), "int64"));
  EXPECT_TRUE(Says(MessageOf(Subscription(*client_, "", {}).Next().get()), "the event int64"));
}

TEST_F(TypedClientsTest, U3_AnOlderClientGoesOnAfterTheLevelHasRisen) {
  StartOne<New>();
  const TypedClient<Old> older(*client_);
  const TypedClient<New> newer(*services_['a']);
  Subscription events(*client_, "", {});
  const auto waiting = older.Call(Wait{});
  EXPECT_EQ(events.Next().get()->data, EncodeValue(OldBalance{0}));

  EXPECT_EQ(newer.Call(Deposit{5}).get()->currency, "EUR");
  EXPECT_EQ(waiting.get()->sum, 5);
  EXPECT_EQ(events.Next().get()->data, EncodeValue(OldBalance{5}));
  EXPECT_EQ(older.Call(Deposit{1}).get()->sum, 6);
  EXPECT_EQ(older.Ask(kBalance).get()->sum, 6);
  const auto local = client_->AskLocal(EncodeQuestion<Old>(kBalance)).get();
  EXPECT_EQ(DecodeReply<OldBalance>(local->answer)->sum, 6);
  const auto newest = Subscription(newer.client(), "", {}).Next().get();
  EXPECT_EQ(DecodeValue<NewBalance>(newest->data)->currency, "EUR");
}

// As a client of release 0.6 does.
TEST_F(TypedClientsTest, AClientThatAnnouncesNothingGetsTheStoredBytes) {
  StartOne<New>();
  const std::string stored = EncodeValue(NewBalance{5, "EUR"});
  EXPECT_EQ(*client_->Call(EncodeCall<Old>(Deposit{5})).get(), '\0' + stored);
  EXPECT_EQ(Subscription(*client_, "", {}).Next().get()->data, stored);
  EXPECT_EQ(TypedClient<Old>(*client_).Ask(kBalance).get()->sum, 5);
  EXPECT_EQ(*client_->Ask(EncodeQuestion<Old>(kBalance)).get(), '\0' + stored);
}

TEST_F(TypedClientsTest, ANewerClientCallsOlderServers) {
  StartOne<Old>();
  EXPECT_EQ(TypedClient<New>(*client_).Call(Deposit{5}).get()->currency, "none");
}

// A client's announcer and a server's TypedClients, without a network between them.
class ShapesNoticeTest : public testing::Test {
 protected:
  template <class Logic>
  std::optional<Refused> Call(CallId id, const auto& call) {
    announcer_.Add(id, paxos::detail::ShapesOfClient<Logic>());
    return Send(id, SessionCall{SessionId{1}, id.value(), 1, EncodeCall<Logic>(call)});
  }
  std::optional<Refused> Send(CallId id, const SessionRequestBody& body) {
    if (const auto notice = announcer_.BeforeSending(id, body))
      server_.OnNotice(connection_, Encode(*notice));
    return server_.OnRequest({connection_, RequestId{id.value()}}, body);
  }
  void Reconnect() {
    server_.OnDisconnect(std::exchange(connection_, connection_.next()));
    announcer_.OnConnected();
  }

  detail::ShapesAnnouncer announcer_;
  detail::TypedClients server_{Typed<New>().own_shapes()};
  ConnectionId connection_{1};
};

TEST_F(ShapesNoticeTest, U3_TheReplyInsideACancelOnANewConnectionIsOlderToo) {
  EXPECT_FALSE(Call<Old>(CallId{1}, Wait{}));
  Reconnect();
  EXPECT_FALSE(Send(CallId{2}, CancelCall{SessionId{1}, 2, 1, 1}));
  const auto cancelled = [](const auto& balance) {
    return EncodeResult(CallCancelled{EncodeResult(CallAnswered{'\0' + EncodeValue(balance)})});
  };
  ServerAnswer answer = EncodedResult{cancelled(NewBalance{5})};
  server_.Adapt({connection_, RequestId{2}}, answer);
  EXPECT_EQ(std::get<EncodedResult>(answer).result, cancelled(OldBalance{5}));
}

TEST_F(ShapesNoticeTest, U3_ACallThatNobodyWaitsForKeepsItsShapes) {
  SessionClient client({.endpoints = {"127.0.0.1:1"}}, {.payload_bytes_max = 100});
  client.Open({}, std::chrono::seconds{10});
  const CallId id = client.Call({}, "call", WhenLate::kGoOn);
  EXPECT_TRUE(Call<Reordered>(id, Deposit{5}));
  announcer_.OnEnded(id, client);
  Reconnect();
  EXPECT_TRUE(Send(id, SessionCall{SessionId{1}, 1, 1, EncodeCall<Reordered>(Deposit{5})}));
}

TEST_F(ShapesNoticeTest, AConnectionMayCarryMoreProgramsThanItHasNumbers) {
  CallId id{};
  for (int round = 0; round < 2; ++round) {
    EXPECT_FALSE(Call<Old>(++id, Deposit{}));
    EXPECT_TRUE(Call<Changed>(++id, Deposit{}));
    EXPECT_FALSE(Call<New>(++id, Deposit{}));
    EXPECT_FALSE(server_.Watches(connection_));
    EXPECT_TRUE(Call<Reordered>(++id, Deposit{}));
    EXPECT_FALSE((Call<Account<OldBalance, 2>>(++id, Deposit{})));
  }
}

TEST_F(ShapesNoticeTest, ShapesThatAreDamagedOrTooLargeRefuseTheCallsThatFollow) {
  const auto is_refused = [this](const std::string& shapes) {
    server_.OnNotice(connection_, Encode(detail::ShapesNotice{.number = 1, .shapes = shapes}));
    return server_.OnRequest({connection_}, SessionCall{}).has_value();
  };
  EXPECT_TRUE(is_refused("\1nonsense"));
  EXPECT_TRUE(is_refused(std::string(100'000, '\1')));
  EXPECT_FALSE(is_refused("\2of a newer release"));
}

TEST_F(ShapesNoticeTest, U1_AnOlderServerTakesANoticeForNoInquiry) {
  EXPECT_FALSE(Decode<Inquiry>(Encode(detail::ShapesNotice{})));
  EXPECT_EQ(Encode(detail::ShapesNotice{.number = 1, .shapes = "ab", .cancelled_kind = 3}),
            "\177\1\2ab\1\3");
}

}  // namespace paxos::service::typed_clients_test
