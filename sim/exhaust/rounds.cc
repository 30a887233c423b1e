#include "sim/exhaust/rounds.h"

#include <algorithm>
#include <utility>

#include "sim/exhaust/judge.h"
#include "sim/exhaust/trace.h"

namespace paxos::sim {
namespace {

constexpr NodeId kLeaver{3};
constexpr NodeId kJoiner{4};
constexpr Duration kBeatTime = std::chrono::milliseconds{100};  // all that is unanswered goes again
constexpr std::uint32_t kBeatsOfASplit = 2;
// A leader whose handover has failed tries again after 50.
constexpr std::uint32_t kBeatsMax = 80;

std::vector<MemberChange> RequestsOf(ChangeStory story) {
  if (story == ChangeStory::kReplace) return {AddMember{{.node = kJoiner, .replaces = kLeaver}}};
  return {AddMember{{.node = kJoiner}}, RemoveMember{kLeaver}};
}

std::string RequestLine(NodeId leader, const MemberChange& change) {
  const auto* add = std::get_if<AddMember>(&change);
  if (add == nullptr) return "> remove " + NameOf(leader) + " " + NameOf(kLeaver);
  return "> add " + NameOf(leader) + " " + NameOf(kJoiner) +
         (add->member.replaces == kLeaver ? " for " + NameOf(kLeaver) : "");
}

std::string WayOf(const Envelope& envelope) {
  return NameOf(envelope.from) + "->" + NameOf(envelope.to) + " " + PatternOf(envelope.message);
}

// The process of `node`, which this state then shares with no other.
Process& Touch(RoundsState& state, NodeId node) {
  std::shared_ptr<RoundsState::Member>& member = state.nodes.at(node.value() - 1);
  if (member.use_count() > 1) member = std::make_shared<RoundsState::Member>(*member);
  member->fingerprint.reset();
  member->process.now = Instant{state.beats * kBeatTime};
  return member->process;
}

}  // namespace

Rounds::Rounds(const ChangeOptions& options, std::map<ChangeEvent, std::uint64_t>& seen)
    : options_(options), seen_(seen), requests_(RequestsOf(options.bounds.story)) {
  const ExhaustBounds bounds{.nodes = kChangeNodes,
                             .window = options.bounds.alpha,
                             .disks = ExhaustDisks::kInstant,
                             .joiners = 1};
  for (const NodeId node : nodes_.voters())
    stages_.push_back(std::make_unique<ExhaustStage>(bounds, Doctored::kNothing, node, wire_));
}

RoundsState Rounds::First() {
  RoundsState state{.left = options_.bounds};
  for (std::size_t i = 0; i < kChangeNodes; ++i)
    state.nodes.at(i) =
        std::make_shared<RoundsState::Member>(RoundsState::Member{stages_[i]->First()});
  return state;
}

void Rounds::Tell(std::string& story) {
  story_ = &story;
  story += "> nodes 3 alpha=" + std::to_string(options_.bounds.alpha) + " level=3\n> join n4\n";
}

// ---- what may happen --------------------------------------------------------------------------

bool Rounds::IsFinished(const RoundsState& state) const {
  if (state.requests_done < requests_.size() || !state.on_their_way.empty()) return false;
  return std::ranges::all_of(nodes_.voters(), [&](NodeId node) {
    return node == kLeaver || state.ReplicaOf(node).configurations().WasRemoved(kLeaver);
  });
}

bool Rounds::Crosses(MessageId message, NodeBits side) const {
  const Envelope& envelope = wire_.Find(message);
  return ((side & NodeBit(envelope.from)) == 0) != ((side & NodeBit(envelope.to)) == 0);
}

// Faults begin with the first request. A split that cuts nothing yet is tried when it does.
std::vector<RoundsMove> Rounds::MovesOf(const RoundsState& state) const {
  using Kind = RoundsMove::Kind;
  if (IsFinished(state)) return {};
  std::vector<RoundsMove> moves(1);
  if (state.beats < 2) return moves;
  for (std::uint32_t node = 1; node <= kChangeNodes; ++node) {
    if (state.left.campaigns > 0) moves.push_back({Kind::kCampaign, node});
    if (state.left.crashes > 0) moves.push_back({Kind::kCrash, node});
  }
  const bool may_split = state.left.splits > 0 && state.side == 0;
  for (NodeBits side = 1; may_split && side < NodeBit(kJoiner); ++side) {
    const auto is_cut = [&](MessageId message) { return Crosses(message, side); };
    if (std::ranges::any_of(state.on_their_way, is_cut)) moves.push_back({Kind::kSplit, side});
  }
  for (std::uint32_t i = 0; state.left.losses > 0 && i < state.on_their_way.size(); ++i)
    moves.push_back({Kind::kLose, i});
  return moves;
}

void Rounds::Make(const RoundsMove& move, RoundsState& state) {
  const NodeId node{move.which};
  switch (move.kind) {
    case RoundsMove::Kind::kGoOn:
      state.on_their_way.empty() ? Beat(state) : PlayRound(state);
      if (IsFinished(state)) ++seen_[ChangeEvent::kFinished];
      return Judge(state);
    case RoundsMove::Kind::kCampaign:
      --state.left.campaigns;
      Say([&] { return "# fault\n> campaign " + NameOf(node); });
      return Take(state, {node, Act::kCampaign, {}});
    case RoundsMove::Kind::kCrash:
      --state.left.crashes;
      Say([&] { return "# fault\n> crash " + NameOf(node) + "\n> restart " + NameOf(node); });
      return Take(state, {node, Act::kCrash, {}});
    case RoundsMove::Kind::kSplit:
      --state.left.splits;
      Say([] { return std::string("# fault: the network splits"); });
      state.side = move.which;
      state.heals_at = state.beats + kBeatsOfASplit + 1;
      return;
    case RoundsMove::Kind::kLose:
      --state.left.losses;
      Say([] { return std::string("# fault"); });
      Lose(state.on_their_way[move.which]);
      state.on_their_way.erase(state.on_their_way.begin() + move.which);
      return;
  }
}

// ---- a round ----------------------------------------------------------------------------------

void Rounds::PlayRound(RoundsState& state) {
  for (const MessageId message : std::exchange(state.on_their_way, {}))
    Crosses(message, state.side) ? Lose(message) : Deliver(state, message);
}

void Rounds::Lose(MessageId message) {
  Say([&] { return "> hold " + WayOf(wire_.Find(message)); });  // `drop` would take its twins too
}

void Rounds::Deliver(RoundsState& state, MessageId message) {
  const Envelope& envelope = wire_.Find(message);
  const NodeId to = envelope.to;
  const bool was_idle = state.ReplicaOf(to).proposer().IsIdle();
  const bool was_removed = state.ReplicaOf(to).is_removed();
  const auto* promise = std::get_if<Promise>(&envelope.message);
  const bool is_late = promise != nullptr && state.ReplicaOf(to).IsLeading();
  Say([&] { return "> deliver " + WayOf(envelope); });
  if (is_late && options_.doctored == Doctored::kBlankLatePromises)
    message = wire_.Intern({envelope.from, to, {}, Promise{promise->ballot, {}, {}, {}}});
  Take(state, {to, Act::kDeliver, message});
  const Replica& after = state.ReplicaOf(to);
  if (is_late && !after.IsLeading()) ++seen_[ChangeEvent::kCampaignedAgain];
  if (was_idle && !after.proposer().IsIdle()) ++seen_[ChangeEvent::kHandedOver];
  if (!was_removed && after.is_removed()) ++seen_[ChangeEvent::kDismissed];
}

// ---- between rounds ---------------------------------------------------------------------------

void Rounds::Beat(RoundsState& state) {
  ++state.beats;
  PAXOS_CHECK("INV-22", state.beats <= kBeatsMax, state.requests_done);
  if (state.beats == state.heals_at) state.side = state.heals_at = 0;
  for (const NodeId node : nodes_.voters())
    Say([&] { return "> sleep " + NameOf(node) + " 100ms"; });
  if (state.side == 0) TimeOut(state);
  for (const NodeId node : nodes_.voters())
    if (state.ReplicaOf(node).IsLeading()) Attend(state, node);
}

// What time-outs would do. During a split, only a fault makes anybody campaign.
void Rounds::TimeOut(RoundsState& state) {
  std::optional<NodeId> best;
  bool is_led = false;
  for (const NodeId node : nodes_.voters()) {
    if (state.ReplicaOf(node).proposer().preparing() != nullptr) {
      Say([&] { return "> resign " + NameOf(node); });
      Give(state, node, [](Node& candidate, Instant now) { candidate.Resign(now); });
    }
    const Replica& replica = state.ReplicaOf(node);
    is_led |= replica.IsLeading();
    if (replica.is_removed() || !replica.configurations().voters().Lists(node)) continue;
    if (!best || replica.learner().prefix() > state.ReplicaOf(*best).learner().prefix())
      best = node;
  }
  if (is_led || !best) return;
  Say([&] { return "> campaign " + NameOf(*best); });
  Take(state, {*best, Act::kCampaign, {}});
}

// A command is named for its slot, so one comes only if it gets a slot at once.
void Rounds::Attend(RoundsState& state, NodeId leader) {
  const Replica& replica = state.ReplicaOf(leader);
  const Slot slot = replica.proposer().leading()->next_slot;
  if (replica.proposer().leading()->window.empty() && replica.proposer().IsPreparedFor(slot) &&
      !replica.IsHandingOver()) {
    Say([&] { return "> propose " + NameOf(leader) + " " + CommandOf(leader, slot); });
    Take(state, {leader, Act::kPropose, {}});
  }
  Slot known;
  for (const auto& node : state.nodes)
    known = std::max(known, Slot{node->process.past.learned.size()});
  Say([&] { return "> read " + NameOf(leader); });
  Give(state, leader, [&](Node& node, Instant now) { node.Read(now, ReadIdOf(known)); });
  Say([&] { return "> tick " + NameOf(leader) + " 0ms"; });
  Give(state, leader, [](Node& node, Instant now) { node.OnTime(now); });
  if (state.requests_done < requests_.size()) Ask(state, leader);
}

void Rounds::Ask(RoundsState& state, NodeId leader) {
  const MemberChange& request = requests_[state.requests_done];
  Say([&] { return RequestLine(leader, request); });
  Give(state, leader, [&](Node& node, Instant now) {
    if (node.ChangeMembers(now, request).state == ChangeState::kDone) ++state.requests_done;
  });
}

// ---- one node ---------------------------------------------------------------------------------

void Rounds::Take(RoundsState& state, const ExhaustStep& step) {
  Process& process = Touch(state, step.node);
  stages_[step.node.value() - 1]->Take(process, step, story_);
  process.past.campaigns = process.past.crashes = 0;  // they would keep equal states apart
  Collect(state, step.node);
}

void Rounds::Give(RoundsState& state, NodeId node,
                  const std::function<void(Node&, Instant)>& input) {
  Process& process = Touch(state, node);
  stages_[node.value() - 1]->Give(
      process, [&](Node& its) { input(its, process.now); }, story_);
  Collect(state, node);
}

void Rounds::Collect(RoundsState& state, NodeId node) {
  const std::vector<MessageId> sent = stages_[node.value() - 1]->TakeSent();
  state.on_their_way.insert(state.on_their_way.end(), sent.begin(), sent.end());
}

// ---- all nodes --------------------------------------------------------------------------------

void Rounds::Judge(const RoundsState& state) const {
  std::vector<const Process*> processes;
  processes.reserve(kChangeNodes);
  for (const auto& node : state.nodes) processes.push_back(&node->process);
  JudgeTogether(processes, Electorate(kChangeNodes - 1, options_.bounds.alpha));
}

std::uint64_t Rounds::FingerprintOf(const RoundsState& state) const {
  Hash hash;
  for (const NodeId node : nodes_.voters()) {
    RoundsState::Member& member = *state.nodes.at(node.value() - 1);
    const Viewpoint from{.self = node, .timers = Timers::kCount};
    if (!member.fingerprint)
      member.fingerprint = member.process.Fingerprint(from, same_names_.front(), nodes_);
    hash.Add(*member.fingerprint);
  }
  for (const std::uint32_t number :
       {state.left.campaigns, state.left.splits, state.left.crashes, state.left.losses, state.side,
        state.heals_at, state.beats, state.requests_done})
    hash.Add(number);
  for (const MessageId message : state.on_their_way) hash.Add(message.value());
  return hash.value();
}

}  // namespace paxos::sim
