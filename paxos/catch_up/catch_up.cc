#include "paxos/catch_up/catch_up.h"

namespace paxos {
namespace {

void AppendIfMissing(std::vector<NodeId>& nodes, NodeId node) {
  if (std::ranges::find(nodes, node) == nodes.end()) nodes.push_back(node);
}

}  // namespace

void CatchUp::Want(Slot target, NodeId at) {
  if (target > target_) knows_target_ = at;
  target_ = std::max(target_, target);
  if (at == at_) return;
  at_ = at;
  if (!refused_.contains(at)) StayWith(at);
}

std::optional<FetchChosen> CatchUp::NextFetch(Instant now, Slot prefix, Duration interval) {
  if (target_ <= prefix) return std::nullopt;
  if (asked_from_ != prefix.next()) {
    asked_from_ = prefix.next();
    tries_ = 0;
    refused_.clear();
  } else if (!is_due_ && now < next_retry(prefix, interval)) {
    return std::nullopt;
  }
  if (asked_from_ > preferred_until_) {
    preferred_ = {at_};
    AppendIfMissing(preferred_, knows_target_);
    preferred_until_ = target_;
  }
  ++tries_;
  asked_ = now;
  is_due_ = false;
  return FetchChosen{asked_from_, target_};
}

NodeId CatchUp::Whom(const std::vector<NodeId>& nodes, NodeId self) const {
  std::vector<NodeId> round = preferred_;
  for (const NodeId node : nodes) AppendIfMissing(round, node);
  std::erase_if(round, [self](NodeId node) { return node == self || node == NodeId{}; });
  if (round.empty()) return NodeId{};
  const NodeId first = round.front();
  round.insert(round.begin(), kTriesAtTheFirst - 1, first);
  return tries_ == 0 ? first : round[(tries_ - 1) % round.size()];
}

void CatchUp::StayWith(NodeId peer) {
  std::erase(preferred_, peer);
  preferred_.insert(preferred_.begin(), peer);
  tries_ = std::min<std::size_t>(tries_, 1);  // it is not to blame for the earlier ones
}

void CatchUp::OnRefused(NodeId peer) {
  if (!refused_.insert(peer).second) return;
  AppendIfMissing(preferred_, peer);
  if (peer == preferred_.front()) tries_ = std::max(tries_, kTriesAtTheFirst);
  is_due_ = true;
}

// Another peer is asked only in passing, while the first may still answer from its log.
void CatchUp::WaitFor(NodeId peer) {
  const NodeId first = preferred_.empty() ? at_ : preferred_.front();
  if (peer == at_ || peer == first || refused_.contains(first)) StayWith(peer);
}

}  // namespace paxos
