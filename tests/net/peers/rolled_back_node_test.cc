// [N1] Real nodes on real disks: one whose directory was replaced by an older copy is refused by
// its peers, and nothing it says before that counts.
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "net/node_loop.h"
#include "storage/data_directory.h"
#include "tests/net/loopback.h"
#include "tests/storage/temp_directory.h"

namespace paxos::net::peers_rolled_back_node_test {
namespace {

constexpr ClusterId kCluster{77};
const Membership kMembers({NodeId(1), NodeId(2), NodeId(3)});

class Forgetful : public StateMachine {
 public:
  Applied Apply(const ApplyContext& /*context*/, std::string_view /*command*/) override {
    return {};
  }
  std::string Snapshot() const override { return {}; }
  Status Restore(std::string_view /*snapshot*/) override { return Status::Ok(); }
};

struct Member : NodeEvents {
  Member(Runtime& runtime, NodeId self, const std::string& directory)
      : disk(*storage::OpenStorage(directory, kCluster, self, GroupId{}, {},
                                   [&](auto done) { runtime.Post(std::move(done)); })),
        transport(runtime, TransportOptions(self)),
        node(NodeOptions(self), *disk, transport, machine, *this),
        loop(runtime, transport, node) {
    disk->Start(node);
    loop.WhenCastOut([this](const Status& why) { cast_out = why; });
    EXPECT_TRUE(loop.Start().ok());
  }

  static TcpTransportOptions TransportOptions(NodeId self) {
    TcpTransportOptions options{.self = self, .cluster = kCluster, .listen = {"127.0.0.1", 0}};
    for (const NodeId peer : kMembers.voters())
      if (peer != self) options.peers[peer] = {"127.0.0.1", 1};  // not known yet
    return options;
  }
  static ReplicaOptions NodeOptions(NodeId self) {
    return {.self = self,
            .membership = kMembers,
            .seed = DrawFromSystem(),
            .life = DrawFromSystem() | 1U};
  }

  void OnProposal(const Done& /*outcome*/, const std::optional<std::string>& /*reply*/) override {
    ++answered;
  }
  void OnFailed(const Status& why) override { ADD_FAILURE() << why.ToString(); }

  Forgetful machine;
  std::unique_ptr<storage::LevelDbStorage> disk;
  TcpTransport transport;
  Node node;
  NodeLoop loop;
  std::optional<Status> cast_out;
  int answered = 0;
};

// Says something to `to` in every turn, as a node does that campaigns, promises and accepts.
class Talker : public TurnHandler {
 public:
  Talker(Runtime& runtime, Member& speaker, NodeId to)
      : runtime_(runtime), speaker_(speaker), to_(to) {
    runtime_.AddTurnHandler(*this);
  }
  ~Talker() override { runtime_.RemoveTurnHandler(*this); }

  Instant OnTurn(Instant /*now*/) override {
    const NodeId self = speaker_.node.replica().options().self;
    speaker_.transport.Send({self, to_, speaker_.node.durable(), Prepare{Ballot{1000, self}}});
    return kNever;
  }

 private:
  Runtime& runtime_;
  Member& speaker_;
  NodeId to_;
};

class RolledBackNodeTest : public testing::TestWithParam<std::uint64_t> {
 protected:
  void SetUp() override {
    for (const NodeId id : kMembers.voters()) {
      const storage::Identity identity{kCluster, id, "n" + ShortText(id)};
      ASSERT_TRUE(storage::InitDirectory(Directory(id), identity, GroupId{}).ok());
      Start(id);
    }
    Choose();
  }

  std::string Directory(NodeId id) const { return directory_ / ("n" + ShortText(id)); }
  std::string OldCopy() const { return directory_ / "old"; }
  static void Copy(const std::string& from, const std::string& to) {
    std::filesystem::remove_all(to);
    std::filesystem::copy(from, to, std::filesystem::copy_options::recursive);
  }

  Member& Start(NodeId id) {
    Member& started = *(members_[id] = std::make_unique<Member>(runtime_, id, Directory(id)));
    for (const auto& [other, member] : members_) {
      if (other == id) continue;
      member->transport.SetPeerAddress(id, started.transport.address());
      started.transport.SetPeerAddress(other, member->transport.address());
    }
    return started;
  }

  bool Run(const std::function<bool()>& done) { return runtime_.RunUntil(done, kLong); }
  Member* Leader() {
    for (const auto& [id, member] : members_)
      if (member->node.replica().IsLeading()) return member.get();
    return nullptr;
  }
  void Choose() {
    ASSERT_TRUE(Run([&] { return Leader() != nullptr; }));
    Member& leader = *Leader();
    const int before = leader.answered;
    leader.node.Propose(Now(), ProposalId(++last_proposal_), "command");
    ASSERT_TRUE(Run([&] { return leader.answered > before; }));
  }

  storage::TempDirectory directory_;
  Runtime runtime_;
  std::map<NodeId, std::unique_ptr<Member>> members_;
  std::uint64_t last_proposal_ = 0;
};

// The third node is down: with the victim's word the survivor could lead.
TEST_P(RolledBackNodeTest, IsRefusedBeforeAWordOfItCounts) {
  const NodeId victim(GetParam());
  const NodeId survivor(4 - GetParam());
  members_.erase(victim);
  Copy(Directory(victim), OldCopy());
  const PersistSeq old = Start(victim).node.durable();
  Member& judge = *members_[survivor];
  while (judge.loop.Remembered(victim) <= old && !HasFatalFailure()) Choose();

  members_.erase(victim);
  members_.erase(NodeId(2));
  ASSERT_TRUE(Run([&] { return Leader() == nullptr; }));
  const std::uint64_t heard = judge.transport.stats().frames_received;
  Copy(OldCopy(), Directory(victim));
  Member& rolled_back = Start(victim);
  const Talker talker(runtime_, rolled_back, survivor);
  EXPECT_TRUE(Run([&] { return rolled_back.cast_out.has_value() || Leader() != nullptr; }));

  ASSERT_TRUE(rolled_back.cast_out.has_value());
  EXPECT_EQ(rolled_back.cast_out->code(), ErrorCode::kDamaged);
  EXPECT_EQ(judge.transport.stats().frames_received, heard);
  EXPECT_FALSE(judge.cast_out.has_value());
  // Who is dialed may speak before it is judged; who dials is judged first.
  EXPECT_EQ(rolled_back.transport.stats().frames_sent > 0, victim > survivor);
}

INSTANTIATE_TEST_SUITE_P(DialsOrIsDialed, RolledBackNodeTest, testing::Values(1, 3));

}  // namespace
}  // namespace paxos::net::peers_rolled_back_node_test
