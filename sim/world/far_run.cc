#include "sim/world/far_run.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "paxos/check.h"
#include "sim/world/small_world.h"

namespace paxos::sim::detail {
namespace {

constexpr std::uint64_t kLoadCommandBytes = 1000;
constexpr std::size_t kSmallCommandBytes = 12;

Swarm ScaledDown(const Swarm& given) {
  constexpr std::size_t kScale = 64;
  Swarm swarm = WithoutOtherFaults(given);
  swarm.network.give_up_min = swarm.network.give_up_max = seconds{2};
  ReplicaOptions& options = swarm.replica = {};
  options.election_timeout_min = seconds{1};
  options.election_timeout_max = seconds{2};
  for (std::size_t* bytes :
       {&options.batch_bytes_max, &options.window_bytes_max, &options.pending_bytes_max,
        &options.fetch_bytes_max, &options.tail_bytes_max, &options.snapshot_part_bytes})
    *bytes /= kScale;
  if (given.classes.Has(FaultClass::kSnapshots)) {
    options.snapshot_log_bytes = 60'000;
    options.covered_log_bytes = 15'000;
  }
  return swarm;
}

class FarRun final : private SmallWorld {
 public:
  explicit FarRun(const Swarm& swarm)
      : SmallWorld(ScaledDown(swarm)),
        is_streams_(swarm.network.style == LinkStyle::kStreams),
        has_snapshots_(swarm.classes.Has(FaultClass::kSnapshots)) {
    for (Host& each : hosts()) each.Start();
    Choose(hosts().front(), 2);
    do {
      Pass(seconds{1});
    } while (Leader() == nullptr);
    leader_ = Leader();
    for (Host& each : hosts())
      if (&each != leader_) followers_.push_back(&each);
  }

  void FarApart() {
    const Duration round_trip = DrawRoundTrip();
    between_commands_ = round_trip / random().Between(20, 40);
    // The quorum is nearer at first, as it is until a near voter fails.
    const Duration first = round_trip / random().Between(2, 12);
    for (const Host* each : followers_) Shape(*each, {.delay = first});
    Load(4 * round_trip);
    for (const Host* each : followers_) Shape(*each, {.delay = round_trip / 2});
    Load(20 * round_trip);
    const std::uint64_t chosen = Load(10 * round_trip);
    const auto offered = static_cast<std::uint64_t>(10 * round_trip / between_commands_);
    PAXOS_CHECK("INV-44", chosen >= offered - offered / 10, chosen, offered, round_trip);
  }

  void OnNarrowLinks() {
    const std::uint64_t commands_per_second = random().Between(8, 60);
    const Duration delay = DurationBetween(random(), milliseconds{1}, milliseconds{20});
    // Heartbeats are not scaled down, so they get bandwidth of their own.
    const Path path{delay, commands_per_second * kLoadCommandBytes + 3000};
    for (const Host* each : followers_) Shape(*each, path);
    const Duration per_command = Duration{seconds{1}} / commands_per_second;
    between_commands_ = per_command / 2;
    forbids_copies_ = is_streams_;
    Load(seconds{5});
    heartbeat_delay_max_ = milliseconds{200} + 4 * per_command;
    judges_waits_ = true;
    std::uint64_t chosen = 0;
    for (int i = 0; i < 5; ++i) {
      Propose(kSmallCommandBytes);
      chosen += Load(seconds{1}) - 1;
    }
    PAXOS_CHECK("INV-44", chosen >= 4 * commands_per_second, chosen, commands_per_second);
  }

  void WithDistantVoter() {
    Host& distant = *followers_.front();
    const Duration round_trip = DrawRoundTrip();
    between_commands_ = round_trip / random().Between(10, 20);
    const auto load =
        static_cast<std::uint64_t>(seconds{1} / between_commands_) * kLoadCommandBytes;
    const Path path{round_trip / 2, random().Chance(1, 2) ? 0 : load * random().Between(4, 10)};
    Shape(distant, path);
    Load(4 * round_trip);
    const Slot missed = leader_->replica()->learner().prefix();
    distant.Crash(Death::kSocketsClosed);
    Load(round_trip * random().Between(10, 20));
    // Its path is much shorter or much longer at first, so its windows measure the wrong one.
    const Duration first = random().Chance(1, 2) ? path.delay / 16 : path.delay + milliseconds{400};
    Shape(distant, {first, path.bytes_per_second});
    distant.Start();
    AwaitLearning(distant, missed + random().Between(1, 30));
    Shape(distant, path);
    Load(seconds{2} + (has_snapshots_ ? 80 : 40) * round_trip);
    ExpectToLearn(distant, 2 * round_trip);
    for (std::size_t i = 1; i <= hosts().size() / 2; ++i) followers_[i]->Crash(Death::kSilent);
    const std::uint64_t chosen = Load(3 * round_trip);
    PAXOS_CHECK("INV-44", chosen >= 10, chosen, round_trip);
  }

  void WithOneLinkCut() {
    Host& follower = *followers_.front();
    between_commands_ = milliseconds{50};
    network().Cut(leader_->id(), follower.id());
    if (random().Chance(1, 2)) network().Cut(follower.id(), leader_->id());
    Load(seconds{2});
    for (int i = 0; i < 3; ++i) ExpectToLearn(follower, seconds{2});
    for (int i = 0; i < 3; ++i) {
      Read(follower);
      ExpectAnswer(follower);
    }
    // Reads overlap while commands are chosen.
    Shape(*leader_, {.delay = milliseconds{120}});
    for (int i = 0; i < 20; ++i, Load(between_commands_)) Read(follower);
    Load(seconds{1});
    ExpectAnswer(follower);
  }

 private:
  Duration DrawRoundTrip() {
    return DurationBetween(random(), milliseconds{100}, milliseconds{400});
  }

  // All paths from and to `node`.
  void Shape(const Host& node, const Path& path) {
    for (const Host& other : hosts()) {
      if (&other == &node) continue;
      network().Shape(node.id(), other.id(), path);
      network().Shape(other.id(), node.id(), path);
    }
  }

  void Propose(std::size_t bytes) {
    std::string command = ShortText(++last_command_);
    command.resize(bytes, ' ');
    if (judges_waits_) proposed_[last_command_] = {now(), bytes};
    leader_->Do(
        [&](Program& program, Instant at) { program.node().Propose(at, last_command_, command); });
  }

  // Returns how many commands were chosen meanwhile.
  std::uint64_t Load(Duration time) {
    const LogPosition& position = leader_->replica()->learner().position();
    const CommandIndex before = position.last_index;
    for (const Time end = now() + time; now() < end; Pass(between_commands_)) {
      PAXOS_CHECK("INV-44", leader_->IsLeading(), leader_->id());
      Propose(kLoadCommandBytes - 50);  // the rest is for the entry and its message
    }
    return position.last_index - before;
  }

  // For three seconds at most.
  void AwaitLearning(const Host& follower, Slot slot) {
    const auto has_it = [&] {
      return follower.replica() != nullptr && follower.replica()->learner().prefix() >= slot;
    };
    for (const Time end = now() + seconds{3}; now() < end && !has_it();) Load(between_commands_);
  }

  // Within `time`, `follower` has applied what the leader has applied by now.
  void ExpectToLearn(const Host& follower, Duration time) {
    const std::string state = leader_->program()->Snapshot();
    Load(time);
    const std::string own = follower.program()->Snapshot();
    PAXOS_CHECK("INV-44", own.size() >= state.size(), follower.id(), own.size(), state.size());
    PAXOS_CHECK("INV-9", own.starts_with(state), follower.id());
  }

  void Read(Host& follower) {
    const ReadId id{chosen_before_read_.size() + 1};
    chosen_before_read_[id] = leader_->replica()->learner().prefix();
    follower.Do([id](Program& program, Instant at) { program.node().Read(at, id); });
  }

  // To the newest read.
  void ExpectAnswer(const Host& follower) {
    Load(milliseconds{700});
    PAXOS_CHECK("INV-44", last_read_ == chosen_before_read_.rbegin()->first, follower.id(),
                last_read_);
  }

  void OnRead(NodeId node, const Done& outcome) override {
    const auto* ready = std::get_if<ReadReady>(&outcome);
    if (ready == nullptr || !chosen_before_read_.contains(ready->id)) return;
    last_read_ = std::max(last_read_, ready->id);
    PAXOS_CHECK("R1", ready->slot >= chosen_before_read_.at(ready->id), node, outcome);
  }

  void OnSend(const Envelope& envelope) override {
    if (const auto* beat = std::get_if<Heartbeat>(&envelope.message)) beats_[beat->round] = now();
    const auto* accept = std::get_if<Accept>(&envelope.message);
    if (accept == nullptr || !forbids_copies_) return;
    const bool is_new = accepts_.emplace(envelope.to, accept->slot).second;
    PAXOS_CHECK("INV-44", is_new, envelope.to, accept->slot);
  }

  void OnArrive(const Envelope& envelope) override {
    const auto* beat = std::get_if<Heartbeat>(&envelope.message);
    if (beat == nullptr) return;
    const Duration delay = now() - beats_[beat->round];
    PAXOS_CHECK("INV-44", delay <= heartbeat_delay_max_, envelope, delay, heartbeat_delay_max_);
  }

  void OnOutcome(NodeId /*node*/, const Done& outcome) override {
    const auto* refused = std::get_if<NeverProposed>(&outcome);
    if (refused != nullptr && proposed_.contains(refused->id))
      PAXOS_CHECK("INV-44", proposed_.at(refused->id).bytes > kSmallCommandBytes, outcome);
    const auto* chosen = std::get_if<ProposalChosen>(&outcome);
    if (chosen == nullptr || !proposed_.contains(chosen->id)) return;
    const Duration wait = now() - proposed_.at(chosen->id).when;
    PAXOS_CHECK("INV-44", wait <= seconds{2}, outcome, wait);
  }

  struct Proposed {
    Time when{};
    std::size_t bytes = 0;
  };

  const bool is_streams_;
  // A lagging voter may then need three. The ledger's state grows as fast as its log, so the leader
  // soon ceases to keep the log for it (Compaction::Patience).
  const bool has_snapshots_;
  Host* leader_ = nullptr;
  std::vector<Host*> followers_;
  Duration between_commands_{};
  ProposalId last_command_{std::uint64_t{1} << 32};  // above those of the SmallWorld

  std::map<ReadId, Slot> chosen_before_read_;
  ReadId last_read_{};
  bool forbids_copies_ = false;
  std::set<std::pair<NodeId, Slot>> accepts_;
  Duration heartbeat_delay_max_ = Duration::max();
  std::map<std::uint64_t, Time> beats_;  // when each round left
  bool judges_waits_ = false;
  std::map<ProposalId, Proposed> proposed_;
};

}  // namespace

void RunFarApart(const Swarm& swarm) { FarRun(swarm).FarApart(); }
void RunOnNarrowLinks(const Swarm& swarm) { FarRun(swarm).OnNarrowLinks(); }
void RunWithDistantVoter(const Swarm& swarm) { FarRun(swarm).WithDistantVoter(); }
void RunWithOneLinkCut(const Swarm& swarm) { FarRun(swarm).WithOneLinkCut(); }

}  // namespace paxos::sim::detail
