// Nodes whose members change, on one loop and over real sockets. Nodes 1 to 3 are the founders.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "net/node_loop.h"
#include "storage/memory_storage.h"
#include "tests/net/loopback.h"
#include "tests/net/tls/secrets.h"
#include "tests/rig/free_ports.h"

namespace paxos::net::members_test {

struct Member final : NodeEvents, StateMachine {
  Member(Runtime& runtime, const ReplicaOptions& replica, const TcpTransportOptions& tcp,
         std::shared_ptr<storage::MemoryDisk> disk)
      : self(replica.self),
        storage(std::move(disk), [&runtime](auto done) { runtime.Post(std::move(done)); }),
        transport(runtime, tcp),
        node(replica, storage, transport, *this, *this),
        loop(runtime, transport, node) {
    storage.Start(node);
    loop.WhenLogging([this](const std::string& line) { log.push_back(line); });
    loop.WhenRemoved([this] { ++removals; });
    loop.WhenCastOut([](const Status& why) { ADD_FAILURE() << why.ToString(); });
    EXPECT_EQ(loop.Start().ToString(), Status::Ok().ToString());
  }

  Applied Apply(const ApplyContext& /*context*/, std::string_view /*command*/) override {
    return {};
  }
  std::string Snapshot() const override { return "state"; }
  Status Restore(std::string_view /*snapshot*/) override { return Status::Ok(); }
  void OnProposal(const Done& /*outcome*/, const std::optional<std::string>& /*reply*/) override {}
  void OnFailed(const Status& why) override { ADD_FAILURE() << why.ToString(); }

  const Configurations& configurations() const { return node.replica().configurations(); }
  std::string address() const { return ShortText(transport.address()); }
  bool HasLogged(const std::string& part) const {
    return std::ranges::any_of(
        log, [&](const std::string& line) { return line.find(part) != std::string::npos; });
  }

  const NodeId self;
  std::vector<std::string> log;
  int removals = 0;
  storage::MemoryStorage storage;
  TcpTransport transport;
  Node node;
  NodeLoop loop;
};

class Cluster : public testing::TestWithParam<std::string> {
 protected:
  // The founders' addresses are given to the transports alone, and so are not in the log.
  void SetUp() override {
    for (const std::uint64_t id : {1U, 2U, 3U}) Start(id);
    for (const auto& [id, member] : members_) {
      for (const auto& [other, peer] : members_)
        if (other != id) member->transport.SetPeerAddress(peer->self, peer->transport.address());
    }
    ASSERT_TRUE(Run([&] { return IsSettled(); }));
  }

  // On the disk that it had, if any.
  Member& Start(std::uint64_t id, TcpTransportOptions tcp = {}) {
    tcp.self = NodeId(id);
    tcp.cluster = kCertifiedCluster;
    tcp.listen.host = "127.0.0.1";
    // The kernel would give a port of its own choice to somebody else while the node is down.
    if (tcp.listen.port == 0) tcp.listen.port = static_cast<std::uint16_t>(rig::FreePorts(1).at(0));
    tcp.redial_last = milliseconds{20};
    tcp.dial_lower_after = milliseconds{50};
    if (GetParam() == "tls") tcp.tls = secrets_.For(CertifiedNode(id));
    ReplicaOptions replica{.self = tcp.self,
                           .membership = Membership({NodeId(1), NodeId(2), NodeId(3)}),
                           .levels = {.core = kCoreLevel},
                           .seed = id,
                           .life = DrawFromSystem() | 1U};
    replica.alpha = 4;
    replica.introductions_max = milliseconds{100};
    replica.has_joined = id > 3;
    if (!disks_.contains(id)) disks_[id] = std::make_shared<storage::MemoryDisk>();
    return *(members_[id] = std::make_unique<Member>(runtime_, replica, tcp, disks_[id]));
  }

  bool Run(const std::function<bool()>& done) { return runtime_.RunUntil(done, kLong); }

  Member* FindLeader() {
    for (const auto& [id, member] : members_)
      if (member->node.replica().IsLeading()) return member.get();
    return nullptr;
  }
  // There is a leader, no change is taking effect, and all members that run keep up.
  bool IsSettled() {
    const Member* leader = FindLeader();
    if (leader == nullptr) return false;
    const MembersStatus status = leader->node.members(Now());
    return status.is_in_force && status.levels.core == kCoreLevel &&
           std::ranges::all_of(status.members, [&](const MemberStatus& one) {
             return one.member.node == leader->self ||
                    !members_.contains(one.member.node.value()) ||
                    (one.health && one.health->is_ready);
           });
  }
  Member& Leader() {
    if (!Run([&] { return IsSettled(); })) throw std::runtime_error("there is no leader");
    return *FindLeader();
  }
  // Of the founders.
  std::uint64_t AFollower() { return Leader().self == NodeId(3) ? 2 : 3; }

  ChangeAnswer Change(Member& at, const MemberChange& change) {
    const auto answer = std::make_shared<std::optional<ChangeAnswer>>();
    at.loop.ChangeMembers(
        change, [answer](const ChangeAnswer& last) { *answer = last; },
        [this](const std::string& text) { progress_.push_back(text); });
    EXPECT_TRUE(Run([&] { return answer->has_value(); })) << testing::PrintToString(at.log);
    return answer->value_or(ChangeAnswer{ChangeState::kUnderWay});
  }
  // As an operator does it, who asks the next leader if there is one.
  testing::AssertionResult Achieve(const MemberChange& change) {
    ChangeAnswer answer;
    for (int i = 0; i < 5 && answer.state == ChangeState::kNotLeader; ++i)
      answer = Change(Leader(), change);
    if (answer.state == ChangeState::kDone) return testing::AssertionSuccess();
    return testing::AssertionFailure() << ShortText(answer.state) << ": " << answer.text;
  }
  static AddMember Adding(const Member& member, std::uint64_t replaces = 0) {
    return {{.node = member.self,
             .name = "n" + ShortText(member.self),
             .peer_address = member.address(),
             .replaces = NodeId(replaces)}};
  }

  Secrets secrets_;
  Runtime runtime_;
  std::vector<std::string> progress_;
  std::map<std::uint64_t, std::shared_ptr<storage::MemoryDisk>> disks_;
  std::map<std::uint64_t, std::unique_ptr<Member>> members_;
};

}  // namespace paxos::net::members_test
