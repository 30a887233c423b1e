// M2: the voters a, b and c, and the read replica d.
#include <future>

#include "quorate/admin.h"
#include "quorate/client.h"
#include "tests/net/service/desk.h"

namespace paxos::service::read_replica_test {

class ServiceReplicaTest : public DeskCluster {
 protected:
  // It answers the question "who" with its name.
  static std::unique_ptr<Tally> TallyOf(char name) {
    return std::make_unique<Tally>(
        [name](std::string_view /*who*/) { return std::string(1, name); });
  }
  Joining AsReplica() const {
    return {.self = Server('d'), .servers = ClientAddress('a'), .is_read_replica = true};
  }
  void JoinReplica(std::unique_ptr<ServiceMachine> machine) {
    AwaitMembersLevel();
    services_['d'] = *Service::Join(OptionsOf('d'), AsReplica(), std::move(machine));
  }
  void FoundWithReplica() {
    other_ = [](std::string_view /*who*/) { return "a voter"; };
    Found("abc");
    JoinReplica(TallyOf('d'));
  }
  bool Shows(const std::string& line) {
    return Eventually([&] {
      return services_.at('d')->metrics().find("\nquorate_" + line + "\n") != std::string::npos;
    });
  }
};

TEST_F(ServiceReplicaTest, M2_ReadsStayAtTheReplicaAndSeeEachWrite) {
  FoundWithReplica();
  const std::unique_ptr<Client> remote = ClientOf('d');
  for (Client* client : std::vector<Client*>{services_.at('d').get(), remote.get()}) {
    for (int i = 0; i < 5; ++i) {
      const std::string sum = *client->Call("add").get();
      EXPECT_EQ(*client->Ask("sum").get(), sum);
      EXPECT_EQ(*client->Ask("who").get(), "d");
      EXPECT_EQ(*client->Ask("who", kPatience).get(), "d");
      EXPECT_EQ(client->AskForStatus().get()->health.name, "d");
    }
  }
  for (const char* line : {"ready 1", "members_changing 0", "read_replicas 1", "voters 3"})
    EXPECT_TRUE(Shows(line)) << line;
  EXPECT_TRUE(Says(Describe(*ClientOf('a')->AskForStatus().get()), ": replica, "));
  EXPECT_TRUE(Says(MessageOf(remote->HandOver("d").get()), "does not vote"));
}

TEST_F(ServiceReplicaTest, M2_QuestionsWaitAtABusyReplicaOrFail) {
  options_.tuning.replica.election_timeout_min = std::chrono::seconds{1};  // for a busy machine
  options_.tuning.replica.election_timeout_max = std::chrono::seconds{2};
  other_ = [](std::string_view /*who*/) { return "a voter"; };
  Found("abc");
  std::promise<void> release;
  JoinReplica(std::make_unique<Tally>([gate = release.get_future().share()](
                                          std::string_view /*who*/) { return gate.wait(), "d"; }));
  ASSERT_TRUE(Shows("read_replicas 1"));  // Join returns as soon as the leader knows that
  const auto first = ClientOf('d');
  const Future<std::string> running = first->Ask("who");
  EXPECT_TRUE(first->Call("add").get());  // its connection goes to the leader
  const auto second = ClientOf('d');
  const Future<std::string> impatient = second->Ask("who", std::chrono::seconds{3});
  const Future<std::string> patient = second->Ask("who");
  EXPECT_TRUE(Says(MessageOf(impatient.get()), "within 3000 ms. " + ClientAddress('d') + " says"));
  for (const char name : {'b', 'c'}) services_.erase(name);
  EXPECT_TRUE(Says(MessageOf(first->Ask("who", std::chrono::seconds{3}).get()),
                   ClientAddress('d') + " says"));
  Start('b');
  release.set_value();
  EXPECT_EQ(*running.get(), "d");
  EXPECT_EQ(*patient.get(), "d");
}

TEST_F(ServiceReplicaTest, M2_VotersStandInForADeadReplicaUntilItIsBack) {
  FoundWithReplica();
  const std::unique_ptr<Client> client = ClientOf('d');
  ASSERT_TRUE(client->Call("add").get());
  services_.erase('d');
  EXPECT_EQ(*client->Ask("who").get(), "a voter");
  EXPECT_TRUE(Verify({.servers = ClientAddress('a'), .timeout = kPatience})->AreAllSame());
  services_['d'] = *Service::Start(OptionsOf('d'), TallyOf('d'));
  EXPECT_TRUE(Eventually([&] { return *client->Ask("who").get() == "d"; }));
}

TEST_F(ServiceReplicaTest, M2_AnswersLocalReadsWithoutAnyVoter) {
  FoundWithReplica();
  Service& replica = *services_.at('d');
  ASSERT_TRUE(replica.Call("add").get());
  for (const char name : {'a', 'b', 'c'}) services_.erase(name);
  EXPECT_TRUE(replica.AskLocal("sum").get());
  EXPECT_TRUE(Shows("ready 0"));
}

TEST_F(ServiceReplicaTest, E1_ASubscriptionGoesOnThroughAPromotion) {
  FoundDesks("abc");
  JoinReplica(std::make_unique<Typed<Desk>>());
  Service& replica = *services_.at('d');
  Subscription rings(replica, "", *replica.AskForEventPosition().get());
  ASSERT_TRUE(DeskAt('d').Call(Desk::Ring{"before"}).get());
  EXPECT_EQ(rings.Next().get()->name, "before");
  const Future<EmittedEvent> next = rings.Next();
  EXPECT_TRUE(Says(*replica.Promote("d").get(), "votes"));
  services_.erase('c');  // the majority needs d
  ASSERT_TRUE(DeskAt('d').Call(Desk::Ring{"after"}).get());
  EXPECT_EQ(next.get()->name, "after");
  EXPECT_TRUE(Shows("voters 4"));
}

TEST_F(ServiceReplicaTest, M2_ARepeatedJoinPromotesNobody) {
  FoundWithReplica();
  services_.erase('d');
  Joining joining = AsReplica();
  joining.is_read_replica = false;
  EXPECT_TRUE(Says(MessageOf(Service::Join(OptionsOf('d'), joining, TallyOf('d'))),
                   "not made for this Join"));
  JoinReplica(TallyOf('d'));
  EXPECT_TRUE(Shows("read_replicas 1"));
}

}  // namespace paxos::service::read_replica_test
