#include "bench/embedded_bench/member.h"

#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>

#include "net/node_loop.h"
#include "net/runtime.h"
#include "net/tcp_transport.h"
#include "paxos/codec/archive.h"
#include "paxos/node.h"
#include "paxos/random.h"
#include "storage/data_directory.h"
#include "tests/rig/load/latency.h"
#include "tests/rig/process.h"

namespace bench {
namespace {

using paxos::Instant;
using paxos::NodeId;
using paxos::Status;
using paxos::net::Now;

// The first byte of a command. So the log says where the measurement begins and ends, and all
// members measure the same commands, whoever leads.
enum class Phase : std::uint8_t { kElection, kWarmUp, kMeasured, kOver };

struct Tally {
  std::uint64_t measured = 0;
  std::uint64_t digest = 0;
  Phase phase = Phase::kElection;
};

class TallyMachine final : public paxos::StateMachine {
 public:
  explicit TallyMachine(std::function<void()> on_phase) : on_phase_(std::move(on_phase)) {}

  paxos::Applied Apply(const paxos::ApplyContext& /*context*/, std::string_view command) override {
    Enter(static_cast<Phase>(command.front()));
    if (tally_.phase == Phase::kMeasured) ++tally_.measured;
    if (tally_.phase != Phase::kOver)
      tally_.digest = paxos::Mix(tally_.digest, std::hash<std::string_view>{}(command));
    return {"ok", {}};
  }
  [[nodiscard]] std::string Snapshot() const override {
    return paxos::Encode(std::vector<std::uint64_t>{tally_.measured, tally_.digest,
                                                    static_cast<std::uint64_t>(tally_.phase)});
  }
  Status Restore(std::string_view snapshot) override {
    const auto numbers = paxos::Decode<std::vector<std::uint64_t>>(snapshot);
    if (!numbers) return numbers.error();
    tally_.measured = numbers->at(0);
    tally_.digest = numbers->at(1);
    Enter(static_cast<Phase>(numbers->at(2)));
    return Status::Ok();
  }
  [[nodiscard]] const Tally& tally() const { return tally_; }

 private:
  void Enter(Phase phase) {
    if (phase <= tally_.phase) return;
    tally_.phase = phase;
    on_phase_();
  }

  std::function<void()> on_phase_;
  Tally tally_;
};

// A lane has one proposal in flight. Its ids are its number plus multiples of the number of lanes.
class EmbeddedMember final : private paxos::NodeEvents {
 public:
  EmbeddedMember(paxos::net::Runtime& runtime, const EmbeddedRun& run,
                 const paxos::ReplicaOptions& replica, const paxos::net::TcpTransportOptions& tcp,
                 paxos::storage::LevelDbStorage& disk, MemberReport& report)
      : runtime_(runtime),
        run_(run),
        report_(report),
        transport_(runtime, tcp),
        node_(replica, disk, transport_, machine_, *this),
        loop_(runtime, transport_, node_),
        proposed_at_(run.in_flight),
        filler_(replica.seed) {
    disk.Start(node_);
    for (std::size_t lane = 0; lane < run.in_flight; ++lane) idle_.push_back(run.in_flight + lane);
  }

  Status Serve() {
    if (Status started = loop_.Start(); !started.ok()) return started;
    FillIdleLanes();
    runtime_.Run();
    return failure_;
  }

 private:
  void FillIdleLanes() {
    refill_.SetAfter(std::chrono::milliseconds{10}, [this] { FillIdleLanes(); });
    if (!node_.replica().IsLeading()) return;
    now_ = Now();
    for (const std::uint64_t id : std::exchange(idle_, {})) Propose(id);
  }

  void Propose(std::uint64_t id) {
    const Phase phase = machine_.tally().phase;
    if (phase == Phase::kOver) return;
    std::string command(run_.command_bytes, '\0');
    for (std::size_t at = 1; at < command.size(); at += sizeof filler_) {
      filler_ = paxos::Mix(filler_, id);  // nothing that the disk could compress
      std::memcpy(&command[at], &filler_, std::min(sizeof filler_, command.size() - at));
    }
    command.front() = static_cast<char>(static_cast<int>(phase) + (now_ >= phase_end_ ? 1 : 0));
    proposed_at_[id % run_.in_flight] = now_;
    node_.Propose(now_, paxos::ProposalId{id}, std::move(command));
  }

  // The commands of a slot are told together, so they share one reading of the clock.
  void OnProposal(const paxos::Done& outcome,
                  const std::optional<std::string>& /*reply*/) override {
    const std::uint64_t id = std::visit([](const auto& done) { return done.id.value(); }, outcome);
    const bool is_measured = machine_.tally().phase == Phase::kMeasured;
    const auto* chosen = std::get_if<paxos::ProposalChosen>(&outcome);
    if (chosen == nullptr) {
      if (is_measured) ++report_.errors;
      return idle_.push_back(id + run_.in_flight);
    }
    if (std::exchange(last_slot_, chosen->slot) != chosen->slot) now_ = Now();
    if (is_measured) latency_.Add(now_ - proposed_at_[id % run_.in_flight]);
    Propose(id + run_.in_flight);
  }

  void OnFailed(const Status& why) override {
    failure_ = why;
    runtime_.Stop();
  }

  void OnPhase() {
    if (machine_.tally().phase == Phase::kOver) return Report();
    phase_begin_ = Now();
    cpu_before_s_ = rig::OwnCpuSeconds();
    phase_end_ =
        phase_begin_ + (machine_.tally().phase == Phase::kWarmUp ? run_.warm_up : run_.measured);
  }

  void Report() {
    report_.commands = machine_.tally().measured;
    report_.digest = machine_.tally().digest;
    report_.wall = Now() - phase_begin_;
    report_.cpu_s = rig::OwnCpuSeconds() - cpu_before_s_;
    report_.resident_mb = rig::ResidentMegabytes(::getpid());
    report_.chosen = latency_.count();
    report_.p50 = latency_.Percentile(0.5);
    report_.p90 = latency_.Percentile(0.9);
    report_.p99 = latency_.Percentile(0.99);
    report_.slowest = latency_.max();
    report_.is_complete = true;
  }

  paxos::net::Runtime& runtime_;
  const EmbeddedRun& run_;
  MemberReport& report_;
  TallyMachine machine_{[this] { OnPhase(); }};
  paxos::net::TcpTransport transport_;
  paxos::Node node_;
  paxos::net::NodeLoop loop_;
  paxos::net::Timer refill_{runtime_};
  std::vector<Instant> proposed_at_;  // by lane
  std::vector<std::uint64_t> idle_;   // the next ids of the lanes that have nothing in flight
  std::uint64_t filler_;
  rig::LatencyHistogram latency_;
  paxos::Slot last_slot_{};
  Instant now_{};
  Instant phase_begin_{};
  Instant phase_end_ = Instant::min();
  double cpu_before_s_ = 0;
  Status failure_{paxos::ErrorCode::kInternal, "the node's loop has stopped"};
};

}  // namespace

Status RunMember(const EmbeddedRun& run, std::size_t number, MemberReport& report) {
  constexpr paxos::ClusterId kCluster{1};
  const NodeId self{number + 1};
  std::vector<NodeId> voters;
  paxos::net::TcpTransportOptions tcp{.self = self, .cluster = kCluster};
  for (const int port : run.ports) {
    const NodeId node = voters.emplace_back(voters.size() + 1);
    (node == self ? tcp.listen : tcp.peers[node]) = {"127.0.0.1", static_cast<std::uint16_t>(port)};
  }
  const paxos::ReplicaOptions replica{.self = self,
                                      .membership = paxos::Membership(voters),
                                      .levels = {.core = paxos::kCoreLevel},
                                      .seed = paxos::net::DrawFromSystem(),
                                      .life = paxos::net::DrawFromSystem() | 1U};
  const std::string name = "n" + ShortText(self);
  const std::string directory = run.directory + "/" + name;
  Status made = paxos::storage::InitDirectory(directory, {kCluster, self, name}, replica.genesis(),
                                              tcp.group);
  if (!made.ok()) return made;
  paxos::net::Runtime runtime;
  const auto disk =
      paxos::storage::OpenStorage(directory, kCluster, self, replica.genesis(), tcp.group, {},
                                  [&](auto done) { runtime.Post(std::move(done)); });
  if (!disk) return disk.error();
  return EmbeddedMember(runtime, run, replica, tcp, **disk, report).Serve();
}

}  // namespace bench
