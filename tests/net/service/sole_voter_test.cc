// N1: after a crash of its process, a sole voter loses no acknowledged call in silence.
#include <filesystem>

#include "quorate/admin.h"
#include "tests/net/service/cluster.h"
#include "tests/storage/spoiling.h"

namespace paxos::service::sole_voter_test {
namespace {

namespace fs = std::filesystem;
namespace spoiling = storage::spoiling;

enum class Harm : std::uint8_t { kFlip, kZeros, kCut };

class SoleVoterTest : public ServiceCluster, public testing::WithParamInterface<Harm> {
 protected:
  SoleVoterTest() {
    other_ = [](std::string_view /*call*/) { return "done"; };
    options_.storage.anchor_interval = std::chrono::hours{1};
  }
  Service& a() { return *services_.at('a'); }
  void FoundAtItsLevel(const std::string& names) {
    Found(names);
    ASSERT_TRUE(Eventually([&] { return a().AskForMembers().get()->levels.core == kCoreLevel; }));
  }
  void Join(Joining joining) {
    joining.self = Server('b');
    joining.servers = ClientAddress('a');
    services_['b'] = *Service::Join(OptionsOf('b'), joining, std::make_unique<Tally>(other_));
  }

  // Server a answers a call, is killed as far as its files can tell, and loses that call's record.
  void CrashAndLoseTheLastCall() {
    const std::string call = "the call that is lost";
    ASSERT_TRUE(a().Call("add").get());
    const spoiling::Files before = spoiling::FilesIn(directory_);
    ASSERT_TRUE(a().Call(call).get());
    spoiling::Files crashed;
    ASSERT_TRUE(Eventually([&] {
      return (crashed = spoiling::FilesIn(directory_)) == spoiling::FilesIn(directory_);
    }));
    services_.clear();
    spoiling::PutBack(directory_, crashed);
    for (const auto& [path, bytes] : crashed) {
      if (path.extension() != ".log" || bytes.find(call) == std::string::npos) continue;
      const std::string& earlier = before.at(path);
      if (GetParam() == Harm::kFlip) return spoiling::FlipBit(path, bytes.rfind(call));
      if (GetParam() == Harm::kZeros) return spoiling::Overwrite(path, 0, earlier);
      return fs::resize_file(path, bytes.find(call));
    }
    FAIL() << "no log file has the call";
  }
  std::string SalvageWith(const SalvageOptions& options) {
    const auto make = [this] { return std::make_unique<Tally>(other_); };
    return MessageOf(Salvage(OptionsOf('a'), folder_ / "backup", make, options));
  }
  void ExpectRefusal() {
    for (int starts = 0; starts < 2; ++starts) {
      const auto started = Service::Start(OptionsOf('a'), std::make_unique<Tally>(other_));
      ASSERT_TRUE(Says(MessageOf(started), "salvage the directory, accept the loss"));
      EXPECT_EQ(started.error().code(), ErrorCode::kDamaged);
    }
    EXPECT_TRUE(Says(SalvageWith({}), "accepts_loss"));
    EXPECT_EQ(SalvageWith({.accepts_loss = true}), "no error");
  }

  const fs::path directory_ = folder_ / "a";
};

TEST_P(SoleVoterTest, N1_ALoneServerRefusesALogThatLacksAnAnsweredCall) {
  FoundAtItsLevel("a");
  CrashAndLoseTheLastCall();
  ExpectRefusal();
}

TEST_P(SoleVoterTest, N1_SoDoesAVoterWithAReadReplica) {
  FoundAtItsLevel("a");
  Join({.is_read_replica = true});
  CrashAndLoseTheLastCall();
  ExpectRefusal();
}

TEST_P(SoleVoterTest, N1_SoDoesTheLastVoterOfAClusterThatHasShrunk) {
  FoundAtItsLevel("ab");
  const NodeId peer = services_.at('b')->status().node;
  ASSERT_TRUE(Eventually([&] { return a().ChangeMembers(RemoveMember{peer}).get(); }));
  ASSERT_TRUE(Eventually([&] { return a().status().health.peers.empty(); }));
  CrashAndLoseTheLastCall();
  ExpectRefusal();
}

TEST_P(SoleVoterTest, N2_OnceTheClusterHasGrownTheServerStartsAndAsksItsPeer) {
  FoundAtItsLevel("a");
  Join({});
  ASSERT_TRUE(lines_.Await("this server votes"));
  CrashAndLoseTheLastCall();
  EXPECT_EQ(MessageOf(Service::Start(OptionsOf('a'), std::make_unique<Tally>(other_))), "no error");
}

INSTANTIATE_TEST_SUITE_P(Harms, SoleVoterTest,
                         testing::Values(Harm::kFlip, Harm::kZeros, Harm::kCut));

}  // namespace
}  // namespace paxos::service::sole_voter_test
