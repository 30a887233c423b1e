// N3: two installations with the same names, of which one gets an address of the other.
#include "quorate/admin.h"
#include "tests/net/service/cluster.h"

namespace paxos::service::two_clusters_test {

// The fixture's a, b and c are the live cluster. The other cluster's servers are A, B and C here.
class TwoServiceClustersTest : public ServiceCluster {
 protected:
  std::string Elsewhere(std::size_t port) const {
    return "127.0.0.1:" + std::to_string(other_ports_.at(port));
  }
  void FoundOther(const std::string& c) {
    const std::vector servers{"a=" + Elsewhere(0) + "," + Elsewhere(1),
                              "b=" + Elsewhere(2) + "," + Elsewhere(3), c};
    for (const auto& [here, name] : {std::pair{'A', "a"}, {'B', "b"}, {'C', "c"}}) {
      ASSERT_EQ(Service::Init(OptionsOf(here), {"tally", name, servers}), Status::Ok());
      Start(here);
    }
  }
  // Afterwards each of these servers has its cluster's id.
  void Work(const std::string& names, int calls) {
    Service& first = *services_.at(names.front());
    while (first.AskForMembers().get()->levels.core < kInstanceLevel) std::this_thread::yield();
    for (int i = 0; i < calls; ++i) ASSERT_TRUE(first.Call("add").get());
    const Slot chosen = first.AskForMembers().get()->chosen;
    for (const char name : names)
      ASSERT_TRUE(Await(name, [&](const NodeStatus& status) { return status.chosen >= chosen; }));
  }
  testing::AssertionResult Await(char name, const std::function<bool(const NodeStatus&)>& holds) {
    const auto end = std::chrono::steady_clock::now() + kPatience;
    while (!holds(services_.at(name)->status())) {
      if (services_.at(name)->status().role == NodeRole::kFailed ||
          std::chrono::steady_clock::now() > end)
        return testing::AssertionFailure() << name << "\n" << lines_.text();
      std::this_thread::yield();
    }
    return testing::AssertionSuccess();
  }
  void ExpectEachToNameTheOtherAndGoOn(const std::string& live_sum, const std::string& other_sum) {
    for (const char name : {'a', 'b', 'C'}) {
      ASSERT_TRUE(Await(name, [](const NodeStatus& status) {
        return Says(status.verdict.reason, "another cluster") && status.verdict.is_ready;
      }));
    }
    EXPECT_EQ(*services_['a']->Ask("sum").get(), live_sum);
    EXPECT_EQ(*services_['C']->Ask("sum").get(), other_sum);
  }

  const std::string peer_address_of_c_ = Server('c').substr(2, Server('c').find(',') - 2);
  std::vector<int> other_ports_ = rig::FreePorts(6);
};

TEST_F(TwoServiceClustersTest, N3_ABusierClusterThatMovesToALiveAddressEndsNobody) {
  Found("abc");
  Work("abc", 2);
  FoundOther("c=" + Elsewhere(4) + "," + Elsewhere(5));
  Work("ABC", 100);
  services_.erase('c');
  const UpdateMember move{.node = services_['C']->status().node,
                          .peer_address = peer_address_of_c_};
  ASSERT_TRUE(services_['A']->ChangeMembers(move).get());
  services_.erase('C');
  options_.peer_listen = peer_address_of_c_;
  Start('C');
  ExpectEachToNameTheOtherAndGoOn("2", "100");
}

TEST_F(TwoServiceClustersTest, N3_AClusterCanBeFoundedAtAnAddressThatAnotherStillDials) {
  Found("abc");
  Work("abc", 100);
  services_.erase('c');
  FoundOther("c=" + peer_address_of_c_ + "," + Elsewhere(5));
  Work("ABC", 2);
  ExpectEachToNameTheOtherAndGoOn("100", "2");
}

TEST_F(TwoServiceClustersTest, N3_ALeftoverOfAnEarlierRestoreOfTheSameBackupIsAStranger) {
  Found("a");
  const std::string file = folder_ / "backup";
  const std::string tag = Backup({.servers = ClientAddress('a'), .timeout = kPatience}, file)->tag;
  const auto restore_into = [&](const std::string& places, int calls) {
    services_.clear();
    for (std::size_t i = 0; i < places.size(); ++i) {
      Founding founding = FoundingOf(static_cast<char>('a' + i), "abc");
      founding.cluster += tag;
      ASSERT_EQ(Restore(OptionsOf(places[i]), founding, file, std::make_unique<Tally>()),
                Status::Ok());
      Start(places[i]);
    }
    Work(places, calls);
  };
  restore_into("ABC", 100);
  restore_into("xyz", 2);
  services_.erase('z');
  Start('C');
  for (const char name : {'x', 'y', 'C'}) {
    ASSERT_TRUE(Await(name, [](const NodeStatus& status) {
      return status.verdict.Has(VerdictCause::kStrangers);
    }));
    EXPECT_FALSE(services_[name]->status().verdict.Has(VerdictCause::kFork));
  }
  EXPECT_EQ(*services_['x']->Call("add").get(), "3");
}

}  // namespace paxos::service::two_clusters_test
