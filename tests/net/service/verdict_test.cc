// A service's status, its clients, its log, its metrics and Examine all give one verdict.
#include "paxos/verdict.h"

#include <fstream>

#include "quorate/admin.h"
#include "tests/net/service/cluster.h"

namespace paxos::service::verdict_test {

class ServiceVerdictTest : public ServiceCluster {
 protected:
  ServerVerdict AwaitVerdict(char name, const std::string& words) {
    const auto client = ClientOf(name);
    const auto end = std::chrono::steady_clock::now() + kPatience;
    ServerVerdict told;
    while (std::chrono::steady_clock::now() < end) {
      told = client->AskForStatus().get()->verdict;
      if (Says(Describe(told), words) && told == services_.at(name)->status().verdict) return told;
    }
    ADD_FAILURE() << Describe(told);
    return told;
  }
  ServerState Examined(char name) {
    return Examine(OptionsOf(name), std::make_unique<Tally>())->verdict.state;
  }
};

TEST_F(ServiceVerdictTest, N2_DoubtIsToldEverywhereUntilTheLastServerAnswers) {
  Found("abc");
  AwaitAllHaveWritten();
  services_.clear();
  std::ofstream(OptionsOf('a').directory + "/doubt").close();
  EXPECT_EQ(Examined('a'), ServerState::kInDoubt);
  Start('a');
  Start('b');
  EXPECT_FALSE(AwaitVerdict('a', "in_doubt: ").is_ready);
  EXPECT_TRUE(Says(services_['a']->metrics(), "quorate_verdict{state=\"in_doubt\"} 1"));
  EXPECT_TRUE(lines_.Await("[verdict: in_doubt]"));
  Start('c');
  EXPECT_TRUE(AwaitVerdict('a', "serving").is_ready);
}

TEST_F(ServiceVerdictTest, C4_AnOutvotedServerDiffersAlsoWhenItIsStopped) {
  for (const char name : {'a', 'b', 'c'}) {
    ASSERT_EQ(Service::Init(OptionsOf(name), FoundingOf(name, "abc")), Status::Ok());
    auto machine = std::make_unique<Tally>();
    machine->sum = name == 'b' ? 1 : 0;
    services_[name] = *Service::Start(OptionsOf(name), std::move(machine));
  }
  AwaitMembersLevel();
  ASSERT_TRUE(Verify({.servers = ClientAddress('a'), .timeout = kPatience, .log = lines_.log()}));
  EXPECT_TRUE(Says(AwaitVerdict('b', "differing: ").next_step, "replace this server"));
  services_.clear();
  EXPECT_EQ(Examined('b'), ServerState::kDiffering);
  EXPECT_EQ(Examined('a'), ServerState::kStopped);
}

TEST_F(ServiceVerdictTest, AnEndedServiceSaysHowItEnded) {
  Found("abc");
  AwaitMembersLevel();
  ASSERT_TRUE(services_['a']->Remove("c").get());
  EXPECT_EQ(services_['c']->Wait().code(), ErrorCode::kNotFound);
  EXPECT_EQ(services_['c']->status().verdict.state, ServerState::kRemoved);
  services_['a']->Stop();
  EXPECT_EQ(services_['a']->Wait(), Status::Ok());
  EXPECT_EQ(services_['a']->status().verdict.state, ServerState::kStopped);
}

TEST_F(ServiceVerdictTest, ExamineSeesThatAStartWouldFindNoRoom) {
  Found("a");
  services_.clear();
  options_.storage.free_bytes_min = std::uint64_t{1} << 60;
  EXPECT_EQ(Examined('a'), ServerState::kOutOfSpace);
}

}  // namespace paxos::service::verdict_test
