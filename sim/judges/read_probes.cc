#include "sim/judges/read_probes.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"

namespace paxos::sim {
namespace {

// Above every id that a workload uses.
constexpr ReadId kFirstReadId{std::uint64_t{1} << 63};
constexpr Duration kSecondReadMin = std::chrono::microseconds{20};
constexpr Duration kReadEvery = std::chrono::seconds{1};

}  // namespace

ReadProbes::ReadProbes(EventQueue& queue, const Chance& chance, Duration span, const GlobalLog& log,
                       ReadTargets& targets)
    : queue_(queue),
      random_(chance.Of(Subject::kProbe)),
      span_(span),
      log_(log),
      targets_(targets),
      last_id_(kFirstReadId) {}

void ReadProbes::Begin() { AskSoon(); }

void ReadProbes::AskSoon() {
  queue_.After(Exponential(random_.Next(), kReadEvery), [this] {
    const NodeId node{random_.Between(1, targets_.size())};
    Ask(node);
    // The second one may meet the first one's round.
    queue_.After(LogUniform(random_, kSecondReadMin, span_ / 10), [this, node] { Ask(node); });
    AskSoon();
  });
}

void ReadProbes::OnLead() {
  constexpr int kPerNode = 3;
  for (std::uint64_t node = 1; node <= targets_.size(); ++node) {
    for (int i = 0; i < kPerNode; ++i) {
      queue_.After(DurationBetween(random_, Duration{0}, span_),
                   [this, node] { Ask(NodeId{node}); });
    }
  }
}

void ReadProbes::Ask(NodeId node) {
  std::vector<ReadId> reads(has_bursts_ && random_.Chance(1, 4) ? random_.Between(2, 4) : 1);
  for (ReadId& id : reads) {
    id = ++last_id_;
    probes_[id] = {log_.most_applied(), queue_.now(), reads.front()};
  }
  targets_.AskReadsInOneTurn(node, reads);
}

void ReadProbes::OnSend(const Envelope& envelope) {
  if (std::holds_alternative<Heartbeat>(envelope.message) ||
      std::holds_alternative<HeartbeatAck>(envelope.message))
    confirmed_[envelope.from] = queue_.now();
  const auto* question = std::get_if<AskReadIndex>(&envelope.message);
  const auto asker = question != nullptr ? probes_.find(question->read.id) : probes_.end();
  for (auto each = asker;
       each != probes_.end() && each->second.first_of_turn == asker->second.first_of_turn; ++each)
    each->second.shares_question = each != asker;
}

// A lone voter need not send anything.
bool ReadProbes::IsConfirmed(const Probe& probe, Slot slot) const {
  if (members_ == nullptr) return true;
  const NodeSet& voters = members_->Deciding(slot.next()).voters;
  const std::size_t majority = voters.size() / 2 + 1;
  const auto confirmers = std::ranges::count_if(confirmed_, [&](const auto& each) {
    return each.second >= probe.asked && voters.contains(each.first);
  });
  return majority <= 1 || std::cmp_greater_equal(confirmers, majority);
}

void ReadProbes::OnRead(NodeId node, const Done& outcome) {
  const auto* ready = std::get_if<ReadReady>(&outcome);
  const auto* refused = std::get_if<ReadRefused>(&outcome);
  const auto found = probes_.extract(ready != nullptr ? ready->id : refused->id);
  if (!found || ready == nullptr) return;
  const Probe& probe = found.mapped();
  if (probe.shares_question && on_shared_read_) on_shared_read_();
  PAXOS_CHECK("R1", IsConfirmed(probe, ready->slot), node, outcome);
  if (stale_reads_ != nullptr)
    *stale_reads_ += log_.applied(node) < probe.must_see ? 1 : 0;
  else
    PAXOS_CHECK("INV-20", log_.applied(node) >= probe.must_see, node, outcome, log_.applied(node),
                probe.must_see);
}

}  // namespace paxos::sim
