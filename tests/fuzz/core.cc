// Bytes as the inputs of three founders and a node that may join: which message arrives, is lost or
// comes twice, whose disk finishes, who crashes, how time passes, and what an operator asks for. No
// two nodes may apply different commands [C1, C2, M1].
#include <array>
#include <deque>
#include <memory>

#include "paxos/node.h"
#include "storage/memory_storage.h"
#include "tests/fuzz/target.h"

namespace fuzz {
namespace {

using namespace paxos;

constexpr std::uint64_t kNodes = 4;
constexpr NodeId kJoiner{kNodes};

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
// From this choice on, kPropose is an operator's request: see Operate.
constexpr std::size_t kFirstRequest = 16;

class Four {
 public:
  Four() {
    for (auto& disk : disks_) disk = std::make_shared<storage::MemoryDisk>();
    for (std::size_t i = 0; i < kNodes; ++i) Start(i);
  }

  [[nodiscard]] const std::string& longest() const { return shared_.longest; }
  [[nodiscard]] bool IsRemoved(std::size_t i) const {
    return processes_.at(i)->node.replica().is_removed();
  }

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
    } else if (act == Act::kPropose && choice >= kFirstRequest) {
      for (const auto& each : processes_) Operate(each->node, choice - kFirstRequest);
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
  // Four requests about each node. Only a leader heeds them.
  void Operate(Node& node, std::size_t request) const {
    const NodeId about{request % kNodes + 1};
    const NodeId replaced = about == kJoiner ? NodeId{} : about;
    const std::array<MemberChange, 3> changes = {
        AddMember{{.node = kJoiner, .replaces = replaced}}, RemoveMember{about},
        UpdateMember{.node = about, .priority = static_cast<std::uint32_t>(count_ % 2)}};
    if (request / kNodes < changes.size())
      node.ChangeMembers(shared_.now, changes.at(request / kNodes));
    else
      node.HandOver(shared_.now, about);
  }
  void Start(std::size_t i) {
    ReplicaOptions options{.self = NodeId{i + 1},
                           .membership = Membership({NodeId{1}, NodeId{2}, NodeId{3}}),
                           .levels = {kCoreLevel, 1},
                           .seed = ++count_,
                           .life = count_};
    options.alpha = 2;
    options.has_joined = options.self == kJoiner;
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

std::unique_ptr<Four> RunActs(std::string_view bytes) {
  constexpr std::size_t kActsMax = 1000;
  auto four = std::make_unique<Four>();
  for (const char byte : bytes.substr(0, kActsMax)) {
    const auto bits = static_cast<std::uint8_t>(byte);
    four->Do(static_cast<Act>(bits % kActs), bits / kActs);
  }
  return four;
}

char ByteOf(Act act, std::size_t choice) {
  return static_cast<char>(static_cast<std::size_t>(act) + kActs * choice);
}

// In the first, each founder in turn is elected and has commands chosen. In the second, the leader
// is replaced.
Seeds Stories() {
  const std::string flow(12, ByteOf(Act::kFlow, 0));
  const auto elect = [&](std::size_t node) { return ByteOf(Act::kWait, 28 + node) + flow; };
  const auto beat = [&](std::size_t node) { return ByteOf(Act::kWait, 8 + node) + flow; };
  std::string elections;
  for (std::size_t node = 0; node < 3; ++node) {
    elections += elect(node) + beat(node) + std::string(3, ByteOf(Act::kPropose, node));
    elections += flow + ByteOf(Act::kCrash, node);
  }
  PAXOS_CHECK("FUZZ", !RunActs(elections)->longest().empty());
  std::string replacement = elect(0) + beat(0) + beat(0) + ByteOf(Act::kPropose, kFirstRequest);
  for (int i = 0; i < 8; ++i) replacement += beat(0) + beat(1);
  PAXOS_CHECK("FUZZ", RunActs(replacement)->IsRemoved(0));
  return {elections, replacement};
}

}  // namespace

std::vector<Target> CoreTargets() {
  return {{"core", [](std::string_view bytes) { RunActs(bytes); }, Stories}};
}

}  // namespace fuzz
