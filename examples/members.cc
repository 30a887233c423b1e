// The replicated counter of embed.cc, whose members change while it counts: each of the three
// founders is replaced with one call, and then the lead is handed over.
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <string>

#include "net/node_loop.h"
#include "net/runtime.h"
#include "net/tcp_transport.h"
#include "paxos/members/change.h"
#include "paxos/node.h"
#include "storage/data_directory.h"

using namespace paxos;
using namespace std::chrono_literals;

namespace {

void OrDie(const Status& status) {
  if (status.ok()) return;
  std::fprintf(stderr, "%s\n", status.ToString().c_str());
  std::exit(1);
}

template <class T>
T OrDie(Result<T> result) {
  if (!result.has_value()) OrDie(result.error());
  return std::move(*result);
}

const ClusterId kCluster{2026};

struct Counter : StateMachine {
  Applied Apply(const ApplyContext& /*context*/, std::string_view /*command*/) override {
    return {std::to_string(++sum), {}};
  }
  std::string Snapshot() const override { return std::to_string(sum); }
  Status Restore(std::string_view bytes) override {
    sum = std::strtoull(std::string(bytes).c_str(), nullptr, 10);
    return Status::Ok();
  }
  std::uint64_t sum = 0;
};

struct Member : NodeEvents {
  Member(net::Runtime& runtime, const ReplicaOptions& replica, const std::string& directory)
      : disk(OrDie(storage::OpenStorage(directory, kCluster, replica.self, replica.genesis(),
                                        GroupId{}, {},
                                        [&](auto done) { runtime.Post(std::move(done)); }))),
        transport(runtime, {.self = replica.self, .cluster = kCluster, .listen = {"127.0.0.1", 0}}),
        node(replica, *disk, transport, counter, *this),
        loop(runtime, transport, node) {
    disk->Start(node);
    loop.WhenRemoved([this] { is_removed = true; });  // a process of its own would end
    OrDie(loop.Start());
  }
  void OnProposal(const Done& /*outcome*/, const std::optional<std::string>& /*reply*/) override {
    ++answers;
  }
  void OnFailed(const Status& why) override { OrDie(why); }

  Counter counter;
  std::unique_ptr<storage::LevelDbStorage> disk;
  net::TcpTransport transport;
  Node node;
  net::NodeLoop loop;
  std::uint64_t answers = 0;
  bool is_removed = false;
};

class Cluster {
 public:
  explicit Cluster(std::filesystem::path parent) : parent_(std::move(parent)) {
    for (const NodeId self : founders_.voters()) Start(self);
    for (const auto& [from, member] : members_)
      for (const auto& [to, peer] : members_)
        if (from != to) member->transport.SetPeerAddress(to, peer->transport.address());
  }

  // A command that meets a change of leader may get lost, and is then proposed again.
  void CountTo(std::uint64_t sum) {
    for (Member* leader = &Leader(); leader->counter.sum < sum; leader = &Leader()) {
      const std::uint64_t answers = leader->answers;
      leader->node.Propose(net::Now(), ProposalId{++proposals_}, "add one");
      Await("an answer", [&] { return leader->answers > answers; });
    }
    Await("all to agree", [&] {
      return std::ranges::all_of(members_,
                                 [&](auto& one) { return one.second->counter.sum == sum; });
    });
    std::printf("the counter is %s\n", std::to_string(sum).c_str());
  }

  // The new node needs to know no address: the members dial it.
  void Replace(NodeId old, NodeId successor) {
    const AddMember add{{.node = successor,
                         .peer_address = ShortText(Start(successor).transport.address()),
                         .replaces = old}};
    Achieve([&](net::NodeLoop& leader, const net::OnChangeDone& on_done) {
      leader.ChangeMembers(add, on_done,
                           [](const std::string& text) { std::printf("  %s\n", text.c_str()); });
    });
    Await("the old node to hear of it", [&] { return members_.at(old)->is_removed; });
    members_.erase(old);
  }

  void HandOver() {
    const NodeId first = members_.begin()->first;
    const NodeId to = Leader().node.status().node == first ? members_.rbegin()->first : first;
    Achieve([&](net::NodeLoop& leader, const auto& on_done) { leader.HandOver(to, on_done); });
    Await("the successor to lead", [&] { return members_.at(to)->node.replica().IsLeading(); });
  }

 private:
  // Every node is started with the founders, also when none of them is left.
  Member& Start(NodeId self) {
    std::random_device chance;
    const ReplicaOptions replica{.self = self,
                                 .membership = founders_,
                                 .levels = {.core = kCoreLevel},
                                 .seed = chance(),
                                 .life = chance() | 1U,
                                 .has_joined = !founders_.Lists(self)};
    const storage::Identity identity{kCluster, self, "n" + ShortText(self)};
    const std::string directory = parent_ / identity.name;
    OrDie(replica.has_joined
              ? storage::InitJoinerDirectory(directory, identity, replica.genesis(), GroupId{})
              : storage::InitDirectory(directory, identity, replica.genesis(), GroupId{}));
    return *(members_[self] = std::make_unique<Member>(runtime_, replica, directory));
  }

  // Once the log is at the level of members, and the last change is in force.
  Member& Leader() {
    Member* leader = nullptr;
    Await("a leader", [&] {
      for (const auto& [id, member] : members_) {
        const MembersStatus status = member->node.members(net::Now());
        if (status.leader == id && status.is_in_force && status.levels.core >= kMembersLevel)
          leader = member.get();
      }
      return leader != nullptr;
    });
    return *leader;
  }

  // One call is enough, unless an election comes in between.
  void Achieve(const std::function<void(net::NodeLoop&, const net::OnChangeDone&)>& call) {
    std::optional<ChangeAnswer> answer;
    while (!answer || answer->state == ChangeState::kNotLeader) {
      answer.reset();
      call(Leader().loop, [&](const ChangeAnswer& last) { answer = last; });
      Await("the end of a change", [&] { return answer.has_value(); });
    }
    if (answer->state != ChangeState::kDone) OrDie(Status(ErrorCode::kConflict, answer->text));
    std::printf("%s\n", answer->text.c_str());
  }

  void Await(const std::string& what, const std::function<bool()>& done) {
    if (!runtime_.RunUntil(done, 30s)) OrDie(Status(ErrorCode::kTimeout, "waited for " + what));
  }

  const std::filesystem::path parent_;
  const Membership founders_{{NodeId{1}, NodeId{2}, NodeId{3}}};
  net::Runtime runtime_;
  std::map<NodeId, std::unique_ptr<Member>> members_;
  std::uint64_t proposals_ = 0;
};

void Run(const std::filesystem::path& parent) {
  Cluster cluster(parent);
  for (std::uint64_t n = 1; n <= 3; ++n) {
    cluster.CountTo(n);
    cluster.Replace(NodeId{n}, NodeId{n + 3});
  }
  cluster.HandOver();
  cluster.CountTo(4);
}

}  // namespace

int main() {
  std::string pattern = std::filesystem::temp_directory_path() / "quorate-members-XXXXXX";
  if (mkdtemp(pattern.data()) == nullptr) return 1;
  Run(pattern);
  std::filesystem::remove_all(pattern);
}
