#include "lockservice/cluster_file/cluster_file_genesis.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace lockservice::cluster_file_cluster_file_genesis_test {
namespace {

using paxos::net::Address;

struct Addresses {
  Address peer;
  Address client;
};

// Nodes a, b, c, ...
ClusterFile ClusterOf(const std::vector<Addresses>& nodes) {
  ClusterFile file;
  file.cluster = paxos::ClusterId(77);
  for (const Addresses& node : nodes) {
    const std::size_t nth = file.nodes.size();
    file.nodes.push_back({std::string(1, static_cast<char>('a' + nth)), paxos::NodeId(101 + nth),
                          node.peer, node.client});
  }
  return file;
}

// "ok", or what is wrong.
std::string Check(const std::vector<Addresses>& nodes) {
  const paxos::Status status = CheckNewCluster(ClusterOf(nodes));
  return status.ok() ? "ok" : status.message();
}

std::vector<Addresses> OnMachines(std::size_t count) {
  std::vector<Addresses> nodes;
  for (std::size_t i = 1; i <= count; ++i) {
    const std::string host = "10.0.0." + std::to_string(i);
    nodes.push_back({{host, 7101}, {host, 7201}});
  }
  return nodes;
}

TEST(NewClusterTest, MachinesOfTheirOwnAreFine) {
  EXPECT_EQ(Check(OnMachines(3)), "ok");
  EXPECT_TRUE(WarningsAboutNewCluster(ClusterOf(OnMachines(3))).empty());
}

TEST(NewClusterTest, AHostHasNoSpacesOrControlCharacters) {
  for (const std::string host : {" 10.0.0.1", "10.0.0.1 ", "lock 1", "lock\t1", "lock1\n", "\"x"}) {
    const std::string error = Check({{{host, 1}, {"lock1", 2}}});
    EXPECT_NE(error.find("node a: peer address"), std::string::npos) << error;
    EXPECT_NE(error.find("no spaces"), std::string::npos) << error;
  }
}

TEST(NewClusterTest, AnAddressInAnotherSpellingIsTheSame) {
  const auto same = [](const std::string& one, const std::string& other) {
    return Check({{{one, 7101}, {other, 7101}}}).find("is the same as") != std::string::npos;
  };
  EXPECT_TRUE(same("localhost", "127.0.0.1"));
  EXPECT_TRUE(same("::1", "0:0:0:0:0:0:0:1"));
  EXPECT_TRUE(same("Lock1.example", "lock1.example."));
  EXPECT_FALSE(same("10.0.0.1", "10.0.0.2"));
}

TEST(NewClusterTest, APortOfAllAddressesIsTakenOnce) {
  EXPECT_NE(Check({{{"0.0.0.0", 7101}, {"127.0.0.1", 7101}}}).find("port 7101"), std::string::npos);
}

TEST(NewClusterTest, AnAddressThatOthersCannotReachIsRefused) {
  for (const std::string local : {"127.0.0.1", "localhost", "::1", "0.0.0.0", "::"}) {
    std::vector<Addresses> nodes = OnMachines(3);
    nodes[1].peer.host = local;
    const std::string error = Check(nodes);
    EXPECT_TRUE(error.starts_with("node b: peer address")) << error;
    EXPECT_NE(error.find("out of reach"), std::string::npos) << error;
  }
}

// Its clients may be anywhere.
TEST(NewClusterTest, AClusterOnOneMachineIsFine) {
  EXPECT_EQ(Check({{{"127.0.0.1", 7101}, {"10.0.0.1", 7201}},
                   {{"127.0.0.1", 7102}, {"10.0.0.1", 7202}},
                   {{"127.0.0.1", 7103}, {"10.0.0.1", 7203}}}),
            "ok");
}

TEST(NewClusterTest, AnEvenNumberOfNodesIsWarnedOfWithItsReason) {
  const std::vector<std::string> warnings = WarningsAboutNewCluster(ClusterOf(OnMachines(4)));
  ASSERT_EQ(warnings.size(), 1U);
  EXPECT_TRUE(warnings[0].starts_with(
      "4 nodes bear the loss of 1, no more than 3 do, since a majority is 3."))
      << warnings[0];
}

TEST(NewClusterTest, AnAddressThatIsOneToListenOnIsWarnedOf) {
  const std::vector<Addresses> nodes = {{{"0.0.0.0", 7101}, {"0.0.0.0", 7201}}};
  EXPECT_EQ(Check(nodes), "ok");
  EXPECT_EQ(WarningsAboutNewCluster(ClusterOf(nodes)).size(), 2U);
}

}  // namespace
}  // namespace lockservice::cluster_file_cluster_file_genesis_test
