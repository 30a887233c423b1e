// Does a large state stall a node? Three nodes with real disks and sockets share one thread here,
// so a stall of any of them shows. Two are filled with values. Then, while commits go on, they save
// their state, and the third node joins without any value. Prints one JSON line for each phase.
//
//   snapshot_bench DIR [MIB]     DIR must be on a real disk; MIB of values, 1024 by default
#include <fmt/format.h>
#include <sys/resource.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include "net/node_loop.h"
#include "net/runtime.h"
#include "net/tcp_transport.h"
#include "paxos/node.h"
#include "storage/data_directory.h"
#include "tests/rig/free_ports.h"

namespace paxos {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kValueBytes = std::size_t{64} * 1024;
constexpr ClusterId kCluster{1};

void Need(const Status& status) {
  if (!status.ok()) throw std::runtime_error(status.ToString());
}

// A value is replaced and never changed, so a copy of the pointers is a frozen state.
using Values = std::vector<std::shared_ptr<const std::string>>;

class FrozenValues final : public FrozenState {
 public:
  explicit FrozenValues(Values values) : values_(std::move(values)) {}
  Status WriteTo(const Sink& sink) override {
    for (const auto& value : values_)
      if (Status taken = sink(*value); !taken.ok()) return taken;
    return Status::Ok();
  }

 private:
  Values values_;
};

// Each command is a value. Once there are `count`, it replaces the oldest.
class Store final : public StateMachine {
 public:
  explicit Store(std::size_t count) : count_(count) {}

  Applied Apply(const ApplyContext& context, std::string_view command) override {
    auto value = std::make_shared<const std::string>(command);
    if (IsFull())
      values_[context.index.value() % count_] = std::move(value);
    else
      values_.push_back(std::move(value));
    return {"stored", {}};
  }
  [[nodiscard]] std::string Snapshot() const override { return *ReadAll(*Freeze()); }
  Status Restore(std::string_view bytes) override {
    values_.clear();
    for (std::size_t at = 0; at < bytes.size(); at += kValueBytes)
      values_.push_back(std::make_shared<const std::string>(bytes.substr(at, kValueBytes)));
    return Status::Ok();
  }
  [[nodiscard]] std::unique_ptr<FrozenState> Freeze() const override {
    return std::make_unique<FrozenValues>(values_);
  }
  [[nodiscard]] std::unique_ptr<StateMachine> MakeEmpty() const override {
    return std::make_unique<Store>(count_);
  }
  void Swap(StateMachine& other) override { values_.swap(dynamic_cast<Store&>(other).values_); }

  [[nodiscard]] bool IsFull() const { return values_.size() == count_; }
  [[nodiscard]] bool Equals(const Store& other) const {
    return std::ranges::equal(values_, other.values_, [](auto& a, auto& b) { return *a == *b; });
  }

 private:
  std::size_t count_;
  Values values_;
};

struct Member {
  Member(net::Runtime& runtime, std::unique_ptr<storage::LevelDbStorage> opened,
         const ReplicaOptions& replica, const net::TcpTransportOptions& tcp, std::size_t values,
         NodeEvents& events)
      : store(values),
        disk(std::move(opened)),
        transport(runtime, tcp),
        node(replica, *disk, transport, store, events),
        loop(runtime, transport, node) {
    disk->Start(node);
    Need(loop.Start());
  }

  Store store;
  std::unique_ptr<storage::LevelDbStorage> disk;
  net::TcpTransport transport;
  Node node;
  net::NodeLoop loop;
};

class SnapshotBench final : private NodeEvents {
 public:
  SnapshotBench(std::string directory, std::size_t values)
      : directory_(std::move(directory)), values_(values) {}

  void Run() {
    for (const NodeId node : voters_.voters()) {
      Need(storage::InitDirectory(DirectoryOf(node), {kCluster, node, "n" + ShortText(node)},
                                  OptionsOf(node).genesis(), GroupId{}));
      Start(node);
    }
    Await([&] { return node(0).replica().learner().position().levels.core == kCoreLevel; });
    members_.pop_back();
    Await([&] { return Leader() != nullptr; });
    Measure("fill", 0ms, [&] { return members_[0]->store.IsFull(); });
    for (std::size_t i = 0; i < 2; ++i) MeasureSave(node(i));
    Start(voters_.voters().back());
    Measure("join", kPace, [&] { return AppliedBy(2) + 2 >= AppliedBy(0); });
    Measure("rest", kPace, [end = net::Now() + 5s] { return net::Now() > end; });
    Await([&] { return AppliedBy(2) == AppliedBy(0); });
    if (!members_[2]->store.Equals(members_[0]->store)) throw std::runtime_error("states differ");
  }

 private:
  static constexpr Duration kPace = 10ms;

  struct Figures {
    std::uint64_t commits = 0;
    Duration longest_commit{};
    Duration longest_stall{};
    int role_changes = 0;
    int restores = 0;
  };

  [[nodiscard]] std::string DirectoryOf(NodeId id) const {
    return directory_ + "/" + ShortText(id);
  }
  [[nodiscard]] ReplicaOptions OptionsOf(NodeId id) const {
    return {.self = id,
            .membership = voters_,
            .levels = {kCoreLevel, 1},
            .seed = net::DrawFromSystem(),
            .life = net::DrawFromSystem()};
  }
  [[nodiscard]] net::Address AddressOf(NodeId id) const {
    return {"127.0.0.1", static_cast<std::uint16_t>(ports_.at(id.value() - 1))};
  }
  Node& node(std::size_t i) { return members_[i]->node; }
  Slot AppliedBy(std::size_t i) { return node(i).status().applied; }
  Node* Leader() {
    for (const auto& member : members_)
      if (member->node.replica().IsLeading()) return &member->node;
    return nullptr;
  }

  void Start(NodeId id) {
    net::TcpTransportOptions tcp{.self = id, .cluster = kCluster, .listen = AddressOf(id)};
    for (const NodeId peer : voters_.voters())
      if (peer != id) tcp.peers[peer] = AddressOf(peer);
    const ReplicaOptions replica = OptionsOf(id);
    auto disk = storage::OpenStorage(DirectoryOf(id), kCluster, id, replica.genesis(), tcp.group,
                                     {}, [this](auto done) { runtime_.Post(std::move(done)); });
    if (!disk) Need(disk.error());
    NodeEvents& events = *this;
    members_.push_back(
        std::make_unique<Member>(runtime_, *std::move(disk), replica, tcp, values_, events));
  }

  void Await(const std::function<bool()>& is_done) {
    if (!runtime_.RunUntil([&] { return !failure_.ok() || is_done(); }, 30min))
      throw std::runtime_error("the cluster makes no progress");
    Need(failure_);
  }

  void MeasureSave(Node& saver) {
    Measure("save", kPace, [&saver, goal = saver.status().applied] {
      const bool is_saved = saver.replica().compaction().newest().mark >= goal;
      if (!is_saved) saver.AskForSnapshot();
      return is_saved;
    });
  }

  void Measure(std::string_view phase, Duration pace, const std::function<bool()>& is_done) {
    figures_ = {};
    const Instant begin = net::Now();
    Tick(begin, pace);
    Await(is_done);
    timer_.Cancel();
    rusage usage{};
    getrusage(RUSAGE_SELF, &usage);
    fmt::print(
        R"({{"phase":"{}","ms":{},"commits":{},"longest_commit_ms":{},"longest_stall_ms":{},)"
        R"("role_changes":{},"restores":{},"peak_rss_mb":{}}})"
        "\n",
        phase, (net::Now() - begin) / 1ms, figures_.commits, figures_.longest_commit / 1ms,
        figures_.longest_stall / 1ms, figures_.role_changes, figures_.restores,
        usage.ru_maxrss / 1024);
    std::fflush(stdout);
  }

  // Every millisecond. A heartbeat would be as late as this is.
  void Tick(Instant due, Duration pace) {
    const Instant now = net::Now();
    figures_.longest_stall = std::max(figures_.longest_stall, now - due);
    timer_.Set(now + 1ms, [this, now, pace] { Tick(now + 1ms, pace); });
    Node* leader = Leader();
    if (leader == nullptr || is_proposing_ || now < proposed_at_ + pace) return;
    is_proposing_ = true;
    proposed_at_ = now;
    std::string value = ShortText(++proposal_);
    value.resize(kValueBytes, '.');
    leader->Propose(now, proposal_, std::move(value));
  }

  void OnProposal(const Done& /*outcome*/, const std::optional<std::string>& reply) override {
    is_proposing_ = false;
    if (reply) ++figures_.commits;
    figures_.longest_commit = std::max(figures_.longest_commit, net::Now() - proposed_at_);
  }
  void OnRole() override { ++figures_.role_changes; }
  void OnRestored(const SnapshotInfo& /*snapshot*/) override { ++figures_.restores; }
  void OnSnapshotLost(const Status& why) override { failure_ = why; }
  void OnFailed(const Status& why) override { failure_ = why; }

  const std::string directory_;
  const std::size_t values_;
  const Membership voters_{{NodeId{1}, NodeId{2}, NodeId{3}}};
  const std::vector<int> ports_ = rig::FreePorts(3);
  net::Runtime runtime_;
  net::Timer timer_{runtime_};
  std::vector<std::unique_ptr<Member>> members_;
  Figures figures_;
  ProposalId proposal_;
  Instant proposed_at_{};
  bool is_proposing_ = false;
  Status failure_;
};

}  // namespace
}  // namespace paxos

int main(int argc, char** argv) {
  const std::size_t mebibytes = argc == 3 ? std::strtoull(argv[2], nullptr, 10) : 1024;
  std::string directory = std::string(argc > 1 ? argv[1] : "") + "/snapshot-bench-XXXXXX";
  if (argc < 2 || argc > 3 || mebibytes == 0 || mkdtemp(directory.data()) == nullptr) {
    std::fputs(
        "usage: snapshot_bench DIR [MIB]   DIR: a folder on a real disk; MIB: of values, 1024\n",
        stderr);
    return 64;
  }
  int code = 0;
  try {
    paxos::SnapshotBench(directory, (mebibytes << 20) / paxos::kValueBytes).Run();
  } catch (const std::exception& error) {
    std::fprintf(stderr, "snapshot_bench: %s\n", error.what());
    code = 70;
  }
  std::error_code ignored;
  std::filesystem::remove_all(directory, ignored);
  return code;
}
