// Three nodes on one loop over real sockets: what the pieces of net/ are for.
#include "net/node_loop.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "tests/net/loopback.h"

namespace paxos::net::node_loop_test {
namespace {

// Durable as soon as the loop comes round; nothing to recover. Keeps the contract for one life.
class InstantStorage : public Storage {
 public:
  explicit InstantStorage(Runtime& runtime) : runtime_(runtime) {}

  Result<DurableState> Recover() override { return DurableState{}; }
  Result<std::vector<ChosenEntry>> ReadChosen(Slot first, Slot /*last*/,
                                              std::size_t /*bytes_max*/) override {
    return Status(ErrorCode::kNotFound, "slot " + ShortText(first) + " was never chosen here");
  }
  void Write(std::vector<Record> /*batch*/, PersistSeq seq) override {
    runtime_.Post([to = std::weak_ptr<StorageEvents*>(events), seq] {
      if (const auto alive = to.lock()) (*alive)->OnDurable(seq);
    });
  }

  // Gone with the storage: what is posted then is lost, as in a crash.
  std::shared_ptr<StorageEvents*> events = std::make_shared<StorageEvents*>(nullptr);

 private:
  Runtime& runtime_;
};

// The state is the list of commands.
class Journal : public StateMachine {
 public:
  Applied Apply(const ApplyContext& /*context*/, std::string_view command) override {
    commands.emplace_back(command);
    return {.reply = "did " + std::string(command)};
  }
  std::string Snapshot() const override { return Encode(commands); }
  Status Restore(std::string_view /*snapshot*/) override { return Status::Ok(); }

  std::vector<std::string> commands;
};

struct Member : NodeEvents {
  Member(Runtime& runtime, std::uint64_t id, std::uint64_t start_nonce = 0,
         const Levels& levels = {})
      : storage(runtime),
        transport(runtime, TransportOptions(id, start_nonce)),
        node(NodeOptions(id, levels), storage, transport, journal, *this),
        loop(runtime, transport, node) {
    *storage.events = &node;
    loop.WhenLogging([this](const std::string& line) { log.push_back(line); });
  }

  static TcpTransportOptions TransportOptions(std::uint64_t id, std::uint64_t start_nonce) {
    TcpTransportOptions options;
    options.self = NodeId(id);
    options.cluster = ClusterId(77);
    options.listen = {"127.0.0.1", 0};
    options.start_nonce = start_nonce;
    options.spare_delay = std::chrono::milliseconds{20};
    for (const std::uint64_t peer : {1U, 2U, 3U}) {
      if (peer != id) options.peers[NodeId(peer)] = {"127.0.0.1", 1};
    }
    return options;
  }

  static ReplicaOptions NodeOptions(std::uint64_t id, const Levels& levels) {
    ReplicaOptions options;
    options.levels = levels;
    options.self = NodeId(id);
    options.membership = Membership({NodeId(1), NodeId(2), NodeId(3)});
    options.seed = id;
    options.life = id;
    return options;
  }

  void OnProposal(const Done& /*outcome*/, const std::optional<std::string>& reply) override {
    replies.push_back(reply.value_or("no"));
  }
  void OnFailed(const Status& why) override { FAIL() << why.ToString(); }

  Journal journal;
  InstantStorage storage;
  TcpTransport transport;
  Node node;
  NodeLoop loop;
  std::vector<std::string> replies;
  std::vector<std::string> log;
};

class NodeLoopTest : public testing::Test {
 protected:
  void SetUp() override { StartMembers({}, {}); }

  void StartMembers(const Levels& first, const Levels& others) {
    for (const std::uint64_t id : {1U, 2U, 3U}) {
      members_.push_back(std::make_unique<Member>(runtime_, id, 0, id == 1 ? first : others));
      ASSERT_TRUE(members_.back()->loop.Start().ok());
    }
    for (auto& a : members_) {
      for (auto& b : members_) Introduce(*a, *b);
    }
  }

  static void Introduce(Member& a, Member& b) {
    const NodeId other = b.node.replica().options().self;
    if (&a != &b) a.transport.SetPeerAddress(other, b.transport.address());
  }

  bool Run(const std::function<bool()>& done) { return runtime_.RunUntil(done, kLong); }

  Member* Leader() {
    const auto leads = [](const auto& member) { return member->node.replica().IsLeading(); };
    const auto found = std::ranges::find_if(members_, leads);
    return found == members_.end() ? nullptr : found->get();
  }

  Runtime runtime_;
  std::vector<std::unique_ptr<Member>> members_;
};

TEST_F(NodeLoopTest, ABusyLeaderHoldsAcceptsForOnePeerAndAllNodesGetEveryCommand) {
  Member* leader = nullptr;  // it changes if this process stands still for an election time-out
  for (std::uint64_t id = 1; id <= 10'000; ++id) {
    ASSERT_TRUE(Run([&] { return (leader = Leader()) != nullptr; }));
    const std::size_t replies = leader->replies.size();
    leader->node.Propose(Now(), ProposalId(id), "c");
    ASSERT_TRUE(Run([&] { return leader->replies.size() > replies; }));
    if (leader->transport.stats().frames_held >= 100) break;
  }
  EXPECT_GE(leader->transport.stats().frames_held, 100U);
  EXPECT_EQ(leader->loop.ChosenPrefix(), leader->node.status().chosen);
  for (const auto& member : members_)
    EXPECT_TRUE(Run([&] { return member->journal.commands == leader->journal.commands; }));
}

// [U1] What peers' programs understand comes over the network.
class UpgradedNodeLoopTest : public NodeLoopTest {
 protected:
  void SetUp() override {}

  // That every log is at.
  bool RunUntilAllAreAt(const Levels& levels) {
    return Run([&] {
      return std::ranges::all_of(members_, [&](const auto& member) {
        return member->node.replica().learner().position().levels == levels;
      });
    });
  }
};

TEST_F(UpgradedNodeLoopTest, TheLogIsRaisedToWhatAllUnderstand) {
  StartMembers({.core = 1, .machine = 2}, {.core = 1, .machine = 3});
  EXPECT_TRUE(RunUntilAllAreAt({.core = 1, .machine = 2}));
  for (const auto& member : members_) EXPECT_TRUE(member->journal.commands.empty());
}

TEST_F(UpgradedNodeLoopTest, AnOldProgramThatComesBackIsRefused) {
  StartMembers({.core = 1, .machine = 2}, {.core = 1, .machine = 2});
  ASSERT_TRUE(RunUntilAllAreAt({.core = 1, .machine = 2}));
  members_.erase(members_.begin());
  members_.push_back(std::make_unique<Member>(runtime_, 1, 4711));
  Member& old = *members_.back();
  ASSERT_TRUE(old.loop.Start().ok());
  for (auto& member : members_) {
    Introduce(*member, old);
    Introduce(old, *member);
  }
  const auto says_why = [](const std::string& line) {
    return line.find("runs a version that is too old") != std::string::npos;
  };
  EXPECT_TRUE(Run([&] { return std::ranges::any_of(old.log, says_why); }));
}

TEST_F(NodeLoopTest, ACommandReachesEveryReplica) {
  ASSERT_TRUE(Run([&] { return Leader() != nullptr; }));
  Member& leader = *Leader();
  leader.node.Propose(Now(), ProposalId(1), "first");
  leader.node.Propose(Now(), ProposalId(2), "second");
  EXPECT_TRUE(Run([&] {
    return std::ranges::all_of(
        members_, [](const auto& member) { return member->journal.commands.size() == 2; });
  }));
  EXPECT_EQ(leader.replies, (std::vector<std::string>{"did first", "did second"}));
  for (const auto& member : members_) {
    EXPECT_EQ(member->journal.commands, leader.journal.commands);
  }
}

// A closed connection says at once what a missing heartbeat would say later.
TEST_F(NodeLoopTest, TheOthersElectAnotherWhenTheLeaderIsGone) {
  ASSERT_TRUE(Run([&] { return Leader() != nullptr; }));
  Member* const old_leader = Leader();
  std::erase_if(members_, [&](const auto& member) { return member.get() == old_leader; });
  ASSERT_TRUE(Run([&] { return Leader() != nullptr; }));
  Leader()->node.Propose(Now(), ProposalId(1), "after");
  EXPECT_TRUE(Run([&] { return !Leader()->replies.empty(); }));
  EXPECT_EQ(Leader()->replies[0], "did after");
}

// [T1] The kernel may count a second of suspend that never was; log time must not.
TEST_F(NodeLoopTest, ALeaderWhoseMachineWasSuspendedLeadsNoMore) {
  ASSERT_TRUE(Run([&] { return Leader() != nullptr; }));
  Member& leader = *Leader();
  leader.loop.OnResume(Now());
  EXPECT_FALSE(leader.node.replica().IsLeading());
  EXPECT_TRUE(Run([&] { return Leader() != nullptr; }));
}

TEST_F(NodeLoopTest, LogsItsLinks) {
  ASSERT_TRUE(Run([&] { return members_[0]->transport.stats().links_up == 2; }));
  EXPECT_TRUE(std::ranges::count(members_[0]->log, "link to node 2 is up") == 1);
}

// [N1] The default of a node that is cast out: its loop stops.
TEST_F(NodeLoopTest, StopsWhenItsDiskIsNotTheOneThatPeersKnow) {
  ASSERT_TRUE(Run([&] { return Leader() != nullptr; }));
  Leader()->node.Propose(Now(), ProposalId(1), "remembered");
  ASSERT_TRUE(Run([&] { return members_[0]->node.durable() > PersistSeq(1); }));
  ASSERT_TRUE(Run([&] { return members_[0]->transport.stats().links_up == 2; }));
  members_.erase(members_.begin());
  members_.push_back(std::make_unique<Member>(runtime_, 1, 4711));
  Member& forgetful = *members_.back();
  ASSERT_TRUE(forgetful.loop.Start().ok());
  bool was_cast_out = false;
  forgetful.loop.WhenCastOut([&](const Status& why) {
    was_cast_out = true;
    EXPECT_EQ(why.code(), ErrorCode::kDamaged);
  });
  for (auto& member : members_) {
    Introduce(*member, forgetful);
    Introduce(forgetful, *member);
  }
  EXPECT_TRUE(Run([&] { return was_cast_out; }));
}

std::string StderrOfCastingOut(NodeLoop& loop) {
  testing::internal::CaptureStderr();
  loop.OnCastOut({ErrorCode::kDamaged, "rolled\nback"});
  return testing::internal::GetCapturedStderr();
}

TEST_F(NodeLoopTest, SaysOnStderrWhyItStopsIfNobodyListens) {
  members_[0]->loop.WhenLogging({});
  EXPECT_EQ(StderrOfCastingOut(members_[0]->loop),
            "quorate: node 1 stops its loop: it cannot take part: damaged: rolled?back. Do not "
            "start this disk again: replace the node by a new member (Node::ChangeMembers). To "
            "handle this yourself, call NodeLoop::WhenCastOut\n");
}

TEST_F(NodeLoopTest, LeavesStderrAloneIfItsOwnerHearsWhyItStops) {
  EXPECT_EQ(StderrOfCastingOut(members_[0]->loop), "");
  members_[1]->loop.WhenLogging({});
  members_[1]->loop.WhenCastOut([](const Status& /*why*/) {});
  EXPECT_EQ(StderrOfCastingOut(members_[1]->loop), "");
}

}  // namespace
}  // namespace paxos::net::node_loop_test
