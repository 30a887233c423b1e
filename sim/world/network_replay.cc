// What arrives once more, long after it was sent: messages of any kind, whoever has restarted
// since, and answers, while the same is asked again.
#include "sim/judges/read_leases.h"
#include "sim/judges/upgrades.h"
#include "sim/world/network.h"

namespace paxos::sim {
namespace {

bool MayReplay(const NetworkOptions& options, const Envelope& envelope) {
  return !options.programs_differ || Levels{}.Cover(LevelsIn(envelope.message));
}

}  // namespace

// Each message takes a place in four; what it finds there is forgotten. So some are recent and
// some old.
void Network::Remember(Direction& direction, const Envelope& envelope) {
  if (!MayReplay(options_, envelope)) return;
  if (options_.replay_memory == 0) return;
  const std::uint64_t draw =
      Mix(chance_.KeyOf(Subject::kReplay, envelope.from.value(), envelope.to.value()),
          direction.remembered++);
  const std::size_t place = draw % (4 * options_.replay_memory);
  if (direction.memory.size() < options_.replay_memory)
    direction.memory.push_back(envelope);
  else if (place < options_.replay_memory)
    direction.memory[place] = envelope;
}

void Network::Replay(NodeId from, NodeId to, std::uint64_t draw) {
  Direction& direction = DirectionOf(from, to);
  if (direction.memory.empty() || direction.cuts > 0) return;
  Random random(draw);
  for (std::uint64_t left = random.Between(1, direction.memory.size()); left > 0; --left) {
    ++totals_.replayed;
    const Duration delay =
        options_.link.latency_min + Exponential(random.Next(), options_.link.latency_mean);
    DeliverAt(queue_.now() + delay, direction,
              direction.memory[random.Below(direction.memory.size())], 0);
  }
}

namespace {

// Answers a question like `question` that was asked earlier, in another ballot or life: counting it
// now would be wrong.
bool IsStaleAnswer(const Message& question, const Message& answer) {
  if (const auto* prepare = std::get_if<Prepare>(&question)) {
    const auto* promise = std::get_if<Promise>(&answer);
    return promise != nullptr && promise->ballot != prepare->ballot;
  }
  if (const auto* accept = std::get_if<Accept>(&question)) {
    const auto* accepted = std::get_if<Accepted>(&answer);
    return accepted != nullptr && accepted->slot == accept->slot &&
           accepted->ballot != accept->ballot;
  }
  if (const auto* heartbeat = std::get_if<Heartbeat>(&question)) {
    const auto* ack = AckIn(answer);
    return ack != nullptr && ack->ballot != heartbeat->ballot;
  }
  if (const auto* ask = std::get_if<AskReadIndex>(&question)) {
    const auto* index = std::get_if<ReadIndex>(&answer);
    return index != nullptr && index->read.life != ask->read.life;
  }
  return false;
}

bool IsAnswer(const Message& message) {
  return std::holds_alternative<Promise>(message) || std::holds_alternative<Accepted>(message) ||
         AckIn(message) != nullptr || std::holds_alternative<ReadIndex>(message);
}

}  // namespace

// Whether or not it arrived: a copy may be on its way for long.
void Network::KeepAnswer(Direction& direction, const Envelope& envelope) {
  if (!IsAnswer(envelope.message) || !MayReplay(options_, envelope)) return;
  std::deque<Envelope>& kept = direction.answers[envelope.message.index()];
  kept.push_back(envelope);
  if (kept.size() > options_.answers_kept) kept.pop_front();
}

// Copies of what was answered earlier come in while the same is asked again, whether or not that
// arrives: they have been on their way for long.
void Network::RepeatAnswers(const Envelope& question) {
  Direction& back = DirectionOf(question.to, question.from);
  if (is_calm_) return;
  for (const auto& [kind, kept] : back.answers) {
    for (const Envelope& answer : kept) {
      if (!IsStaleAnswer(question.message, answer.message)) continue;
      Random random(Mix(chance_.KeyOf(Subject::kReplay), repeats_++));
      // Heartbeats are many.
      const bool is_ack = AckIn(answer.message) != nullptr;
      if (is_ack && !random.Chance(1, 8)) continue;
      ++totals_.replayed;
      const LinkOptions& link = options_.link;
      const Duration delay =
          LogUniform(random, link.latency_min, 8 * (link.latency_min + link.latency_mean));
      // Each life counts its reads from 1, so the earlier one has asked under this id as well.
      Envelope again = answer;
      if (auto* index = std::get_if<ReadIndex>(&again.message))
        index->read.id = std::get<AskReadIndex>(question.message).read.id;
      DeliverAt(queue_.now() + delay, back, again, 0);
    }
  }
}

}  // namespace paxos::sim
