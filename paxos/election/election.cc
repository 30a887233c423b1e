#include "paxos/election/election.h"

#include <algorithm>

namespace paxos {

Election::Election(const ReplicaOptions& options, Instant now)
    : self_(options.self),
      timeout_min_(options.election_timeout_min),
      timeout_max_(options.election_timeout_max),
      handicap_(options.election_handicap),
      patience_max_(options.own_disk_stall_max),
      random_(options.seed),
      heard_(now),
      nonce_(options.life % (std::uint64_t{1} << 60)) {
  Rearm(now);
}

Duration Election::RandomTimeout() {
  const auto spread = static_cast<std::uint64_t>((timeout_max_ - timeout_min_).count());
  const Duration extra{static_cast<std::int64_t>(random_.Below(spread + 1))};
  return timeout_min_ + extra + handicap_;
}

// deadline() adds the whole grace, which a time-out that begins later must not get a second time.
Duration Election::GraceSpent(Instant now) const {
  return std::clamp(now - heard_, Duration{}, LeadersGrace());
}

void Election::Rearm(Instant now) {
  asked_.reset();
  deadline_ = now + RandomTimeout() - GraceSpent(now);
}

void Election::AwaitPromises(Instant now) {
  Duration patience = RandomTimeout();
  for (std::uint32_t i = 0; i < timed_out_campaigns_; ++i) {
    if (patience >= patience_max_) break;
    patience *= 2;
  }
  asked_.reset();
  deadline_ = now + patience - GraceSpent(now);
}

void Election::OnLeaderHeard(Instant now, NodeId leader) {
  leader_ = leader;
  heard_ = now;
  timed_out_campaigns_ = 0;
  Rearm(now);
}

// A leader whose process died closes its connections at once. The short random wait keeps the
// followers from asking all at the same moment.
void Election::OnLinkDown(Instant now, NodeId peer) {
  if (leader_ != peer) return;
  deadline_ = deadline();
  heard_ = std::min(now, heard_ + LeadersGrace());
  leader_.reset();
  const auto most = static_cast<std::uint64_t>(timeout_min_.count() / 4);
  const Duration wait{static_cast<std::int64_t>(random_.Below(most + 1))};
  deadline_ = std::min(deadline_, now + wait + handicap_);
}

bool Election::MissesLeader(Instant now) const {
  return !leader_ || now - heard_ >= timeout_min_ + LeadersGrace();
}

void Election::StartPreVote(Instant now, const Ballot& ballot) {
  if (MissesLeader(now)) leader_.reset();
  Rearm(now);
  asked_ = wanted_ = ballot;
  yes_ = Votes{};
}

PreVote Election::Ask(Instant now, const Ballot& ballot) {
  StartPreVote(now, ballot);
  asked_ = Ballot{ballot.round + ++nonce_, ballot.node};
  return PreVote{*asked_};
}

bool Election::OnPreVoteReply(const Membership& members, NodeId from, const PreVoteReply& reply) {
  if (asked_ != reply.ballot || reply.answer != PreVoteAnswer::kGranted) return false;
  if (reply.promised > wanted_) return false;
  yes_.Add(members, from);
  if (!yes_.IsQuorum(members)) return false;
  asked_.reset();
  return true;
}

void Election::OnLeading(const Membership& members, Instant now) {
  acks_.clear();
  Expect(members, now);
  leader_ = self_;
  heard_ = now;
  timed_out_campaigns_ = 0;
}

void Election::Expect(const Membership& members, Instant now) {
  std::erase_if(acks_, [&](const auto& ack) { return !members.Lists(ack.first); });
  for (const NodeId member : members.voters()) acks_.emplace(member, now);
}

void Election::OnResigned(Instant now) {
  acks_.clear();
  if (leader_ == self_) leader_.reset();
  Rearm(now);
}

void Election::OnAck(Instant when, NodeId from) {
  const auto found = acks_.find(from);
  if (found != acks_.end()) found->second = std::max(found->second, when);
}

bool Election::HasLostQuorum(const Membership& members, Instant now) const {
  return !members.HasQuorum([&](NodeId voter) {
    const auto ack = acks_.find(voter);
    return ack != acks_.end() &&
           now - ack->second <= timeout_max_ + pings_.GraceOf(voter, ack->second);
  });
}

}  // namespace paxos
