#include "sim/exhaust/wire.h"

#include <utility>

#include "paxos/check.h"
#include "paxos/codec/archive.h"

namespace paxos::sim {

Envelope WithoutDisks(Envelope envelope) {
  envelope.durable = PersistSeq{};
  if (auto* heartbeat = std::get_if<Heartbeat>(&envelope.message)) heartbeat->durable.clear();
  return envelope;
}

std::optional<Envelope> Decisive(Envelope envelope) {
  if (std::holds_alternative<HeartbeatAck>(envelope.message)) return std::nullopt;
  if (auto* heartbeat = std::get_if<Heartbeat>(&envelope.message)) heartbeat->round = 1;
  return WithoutDisks(std::move(envelope));
}

MessageId ExhaustWire::Intern(const Envelope& envelope) {
  const MessageId next{static_cast<std::uint32_t>(known_.size())};
  const auto [found, is_new] = by_bytes_.emplace(Encode(envelope), next);
  if (!is_new) return found->second;
  PAXOS_CHECK("EXHAUST", next.value() < kExhaustMessagesMax, next);
  Known known{envelope, {}};
  for (const Relabelling& relabel : relabellings_)
    known.fingerprints.push_back(FingerprintOf(envelope, relabel, voters_));
  known_.push_back(std::move(known));
  return next;
}

}  // namespace paxos::sim
