// Bytes as the inputs of three nodes: which message arrives, is lost or comes twice, whose disk
// finishes, who crashes, and how time passes. No two nodes may apply different commands [C1, C2].
#include <array>
#include <deque>
#include <memory>

#include "paxos/node.h"
#include "storage/memory_storage.h"
#include "tests/fuzz/target.h"

namespace fuzz {
namespace {

using namespace paxos;

constexpr std::uint64_t kNodes = 3;

struct Shared final : Transport {
  void Send(Envelope envelope) override { in_flight.push_back(std::move(envelope)); }

  std::deque<Envelope> in_flight;
  std::string longest;  // state of any node
  Instant now{};
};

// One life of a node. Its state is all commands so far, one after the other.
struct Process final : StateMachine, NodeEvents {
  Process(Shared& all, const ReplicaOptions& options, std::shared_ptr<storage::MemoryDisk> disk)
      : shared(all),
        storage(std::move(disk), [this](auto done) { posted.push_back(std::move(done)); }),
        node(options, storage, all, *this, *this) {
    storage.Start(node);
    PAXOS_CHECK("FUZZ", node.Start(all.now).ok());
  }

  Applied Apply(const ApplyContext& /*context*/, std::string_view command) override {
    return {Become(state + std::string(command)), {}};
  }
  [[nodiscard]] std::string Snapshot() const override { return state; }
  Status Restore(std::string_view bytes) override {
    Become(std::string(bytes));
    return Status::Ok();
  }
  void OnProposal(const Done& /*outcome*/, const std::optional<std::string>& /*reply*/) override {}
  void OnFailed(const Status& why) override { PAXOS_CHECK("FUZZ", false, why); }

  std::string Become(std::string next) {
    state = std::move(next);
    PAXOS_CHECK("C1", state.starts_with(shared.longest) || shared.longest.starts_with(state));
    if (state.size() > shared.longest.size()) shared.longest = state;
    return "";
  }
  void FinishWrites() {
    for (; !posted.empty(); posted.pop_front()) posted.front()();
  }

  Shared& shared;
  std::string state;
  std::deque<std::function<void()>> posted;
  storage::MemoryStorage storage;
  Node node;
};

enum class Act : std::uint8_t { kFlow, kDeliver, kRepeat, kLose, kWrite, kWait, kPropose, kCrash };
constexpr std::uint8_t kActs = 8;

class Three {
 public:
  Three() {
    for (auto& disk : disks_) disk = std::make_shared<storage::MemoryDisk>();
    for (std::size_t i = 0; i < kNodes; ++i) Start(i);
  }

  [[nodiscard]] const std::string& longest() const { return shared_.longest; }

  // `choice` picks the node or the message.
  void Do(Act act, std::size_t choice) {
    Process& process = *processes_.at(choice % kNodes);
    if (act == Act::kFlow) {
      for (std::size_t left = shared_.in_flight.size(); left > 0; --left) Pass(Act::kDeliver, 0);
      for (const auto& each : processes_) each->FinishWrites();
    } else if (act == Act::kWrite) {
      process.FinishWrites();
    } else if (act == Act::kWait) {
      shared_.now += std::chrono::milliseconds{choice * choice};
      process.node.OnTime(shared_.now);
    } else if (act == Act::kPropose) {
      ++count_;
      process.node.Propose(shared_.now, ProposalId{count_}, std::to_string(count_) + ",");
    } else if (act == Act::kCrash) {
      Start(choice % kNodes);
    } else if (!shared_.in_flight.empty()) {
      Pass(act, choice % shared_.in_flight.size());
    }
    for (const auto& each : processes_) each->node.Drain(shared_.now);
  }

 private:
  void Start(std::size_t i) {
    ReplicaOptions options{.self = NodeId{i + 1},
                           .membership = Membership({NodeId{1}, NodeId{2}, NodeId{3}}),
                           .levels = {kCoreLevel, 1},
                           .seed = ++count_,
                           .life = count_};
    options.alpha = 2;
    options.introductions_max = {};
    options.snapshot_log_bytes = 1;
    options.covered_log_bytes = 0;
    processes_.at(i).reset();
    processes_.at(i) = std::make_unique<Process>(shared_, options, disks_.at(i));
    for (std::uint64_t peer = 1; peer <= kNodes; ++peer) {
      if (peer != i + 1) processes_.at(i)->node.OnPeerLevels(NodeId{peer}, options.levels);
    }
  }
  void Pass(Act act, std::size_t nth) {
    const Envelope envelope = shared_.in_flight.at(nth);
    if (act != Act::kRepeat)
      shared_.in_flight.erase(shared_.in_flight.begin() + static_cast<std::ptrdiff_t>(nth));
    if (act != Act::kLose)
      processes_.at(envelope.to.value() - 1)->node.Receive(shared_.now, envelope);
  }

  Shared shared_;
  std::array<std::shared_ptr<storage::MemoryDisk>, kNodes> disks_;
  std::array<std::unique_ptr<Process>, kNodes> processes_;
  std::uint64_t count_ = 0;
};

// Returns what was applied.
std::string RunActs(std::string_view bytes) {
  constexpr std::size_t kActsMax = 1000;
  Three three;
  for (const char byte : bytes.substr(0, kActsMax)) {
    const auto bits = static_cast<std::uint8_t>(byte);
    three.Do(static_cast<Act>(bits % kActs), bits / kActs);
  }
  return three.longest();
}

// Each node in turn is elected, and has commands chosen.
Seeds Elections() {
  const auto act = [](Act what, int choice) {
    return static_cast<char>(static_cast<int>(what) + kActs * choice);
  };
  const std::string flow(12, act(Act::kFlow, 0));
  std::string acts;
  for (int node = 0; node < 3; ++node) {
    acts += act(Act::kWait, 27 + node) + flow + act(Act::kWait, 9 + node) + flow;
    acts += std::string(3, act(Act::kPropose, node)) + flow + act(Act::kCrash, node);
  }
  PAXOS_CHECK("FUZZ", !RunActs(acts).empty());
  return {acts};
}

}  // namespace

std::vector<Target> CoreTargets() {
  return {{"core", [](std::string_view bytes) { RunActs(bytes); }, Elections}};
}

}  // namespace fuzz
