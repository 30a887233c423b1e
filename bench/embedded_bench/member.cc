#include "bench/embedded_bench/member.h"

#include <deque>
#include <optional>
#include <string_view>
#include <utility>

#include "bench/embedded_bench/meter.h"
#include "net/node_loop.h"
#include "net/runtime.h"
#include "net/tcp_transport.h"
#include "paxos/node.h"
#include "storage/data_directory.h"

namespace bench {
namespace {

using paxos::Instant;
using paxos::NodeId;
using paxos::Status;
using paxos::net::Now;

class TallyMachine final : public paxos::StateMachine {
 public:
  explicit TallyMachine(Tally& tally) : tally_(tally) {}

  paxos::Applied Apply(const paxos::ApplyContext& /*context*/, std::string_view command) override {
    tally_.Count(command);
    return {"ok", {}};
  }
  [[nodiscard]] std::string Snapshot() const override { return tally_.Snapshot(); }
  Status Restore(std::string_view snapshot) override { return tally_.Restore(snapshot); }

 private:
  Tally& tally_;
};

// A lane has one proposal or read in flight. Its ids are its number plus multiples of the number of
// lanes.
class EmbeddedMember final : private paxos::NodeEvents {
 public:
  EmbeddedMember(paxos::net::Runtime& runtime, const EmbeddedRun& run,
                 const paxos::ReplicaOptions& replica, const paxos::net::TcpTransportOptions& tcp,
                 paxos::storage::LevelDbStorage& disk, MemberReport& report)
      : runtime_(runtime),
        run_(run),
        meter_(run, report),
        transport_(runtime, tcp),
        node_(replica, disk, transport_, machine_, *this),
        loop_(runtime, transport_, node_),
        begun_at_(run.in_flight),
        room_(replica.pending_bytes_max / 2 / run.command_bytes),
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
    for (const std::uint64_t id : std::exchange(idle_, {})) Begin(id);
  }

  void Begin(std::uint64_t id) {
    if (meter_.IsOver()) return;
    begun_at_[id % run_.in_flight] = now_;
    if (meter_.ReadsAt(now_)) return node_.Read(now_, paxos::ReadId{id});
    if (room_ == 0) return held_back_.push_back(id);
    --room_;
    Propose(id);
  }

  void PassRoomOn() {
    if (held_back_.empty() || meter_.IsOver()) {
      ++room_;
      return;
    }
    const std::uint64_t id = held_back_.front();
    held_back_.pop_front();
    Propose(id);
  }

  void Propose(std::uint64_t id) {
    node_.Propose(now_, paxos::ProposalId{id},
                  CommandOf(meter_.PhaseAt(now_), run_.command_bytes, filler_));
  }

  // The commands of a slot are told together, so they share one reading of the clock.
  void OnProposal(const paxos::Done& outcome,
                  const std::optional<std::string>& /*reply*/) override {
    const std::uint64_t id = std::visit([](const auto& done) { return done.id.value(); }, outcome);
    const auto* chosen = std::get_if<paxos::ProposalChosen>(&outcome);
    PassRoomOn();
    if (chosen == nullptr) return OnError(id);
    if (std::exchange(last_slot_, chosen->slot) != chosen->slot) now_ = Now();
    if (!run_.reads) meter_.OnAnswered(now_ - begun_at_[id % run_.in_flight]);
    Begin(id + run_.in_flight);
  }

  void OnRead(const paxos::Done& outcome) override {
    if (const auto* refused = std::get_if<paxos::ReadRefused>(&outcome))
      return OnError(refused->id.value());
    const std::uint64_t id = std::get<paxos::ReadReady>(outcome).id.value();
    now_ = Now();
    meter_.OnAnswered(now_ - begun_at_[id % run_.in_flight]);
    Begin(id + run_.in_flight);
  }

  void OnError(std::uint64_t id) {
    meter_.OnError();
    idle_.push_back(id + run_.in_flight);
  }

  void OnFailed(const Status& why) override {
    failure_ = why;
    runtime_.Stop();
  }

  paxos::net::Runtime& runtime_;
  const EmbeddedRun& run_;
  Meter meter_;
  Tally tally_{[this] { meter_.OnPhase(tally_); }};
  TallyMachine machine_{tally_};
  paxos::net::TcpTransport transport_;
  paxos::Node node_;
  paxos::net::NodeLoop loop_;
  paxos::net::Timer refill_{runtime_};
  std::vector<Instant> begun_at_;    // by lane
  std::vector<std::uint64_t> idle_;  // the next ids of the lanes that have nothing in flight
  // A Node refuses commands beyond its queue, so they wait here, and that counts as their latency.
  std::deque<std::uint64_t> held_back_;
  std::size_t room_;  // for more proposals
  std::uint64_t filler_;
  paxos::Slot last_slot_{};
  Instant now_{};
  Status failure_{paxos::ErrorCode::kInternal, "the node's loop has stopped"};
};

}  // namespace

Status RunNodeMember(const EmbeddedRun& run, std::size_t number, MemberReport& report) {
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
