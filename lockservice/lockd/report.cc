#include "lockservice/lockd/report.h"

#include <spdlog/spdlog.h>

#include <chrono>
#include <utility>

#include "lockservice/lockd/help/own_words.h"

namespace lockservice {

using paxos::Instant;
using paxos::NodeId;
using paxos::net::SlowTurn;
using paxos::net::TurnPart;
using std::chrono::milliseconds;

namespace {

// A machine that is slow for long has one line in so much time.
constexpr paxos::Duration kSlowLineInterval = std::chrono::seconds{10};

std::string CauseOf(TurnPart part, std::uint64_t commands) {
  switch (part) {
    case TurnPart::kWaking:
      return "waiting for the processor: the process was stopped, or the machine suspended or busy";
    case TurnPart::kCallbacks:
      return "taking in requests and peers' messages";
    case TurnPart::kPosted:
      return "taking in what the disk's and other threads had done";
    case TurnPart::kHandlers:
      return "deciding, reading the disk and applying " + std::to_string(commands) + " commands";
    case TurnPart::kFlushing:
      return "writing to sockets";
  }
  return "";
}

}  // namespace

OperatorReport::OperatorReport(paxos::net::Runtime& runtime, const Server& server,
                               std::uint64_t log_bytes_max)
    : runtime_(runtime), server_(server), log_share_(log_bytes_max) {
  runtime_.AddTurnHandler(*this);
  runtime_.WhenSlow([this](const SlowTurn& turn) { TellSlowTurn(turn); });
}

OperatorReport::~OperatorReport() {
  runtime_.WhenSlow({});
  runtime_.RemoveTurnHandler(*this);
}

void OperatorReport::Follow(ServerLoop& loop) {
  loop.WhenLogging([](const std::string& line) { spdlog::info("{}", WithOwnWords(line)); });
  loop.WhenWarning([](const std::string& line) { spdlog::warn("{}", WithOwnWords(line)); });
  loop.WhenCuttingOff([](const std::string& line) { spdlog::warn("client {}", line); });
  loop.NameNodes([this](NodeId node) { return NameOf(node); });
}

Instant OperatorReport::OnTurn(Instant /*now*/) {
  applied_before_ = std::exchange(applied_, server_.applied());
  if (server_.node().failed()) return paxos::kNever;
  TellLeader();
  TellLogShare();
  TellOfRepair();
  return paxos::kNever;
}

// Whom it takes for the leader, told when that changes.
void OperatorReport::TellLeader() {
  const paxos::Replica& replica = server_.node().replica();
  const bool is_leading = replica.IsLeading();
  const NodeId self = replica.options().self;
  const std::optional<NodeId> leader = is_leading ? std::optional(self) : replica.leader_hint();
  if (leader == told_leader_ && is_leading == told_leading_) return;
  told_leader_ = leader;
  told_leading_ = is_leading;
  if (is_leading)
    spdlog::info("leading in ballot {}", ShortText(replica.proposer().leading()->ballot));
  else if (leader && *leader != self)
    spdlog::info("{} leads", NameOf(*leader));
  else
    spdlog::info("no leader");
}

void OperatorReport::TellLogShare() {
  const auto line = log_share_.Notice(server_.node().replica().learner().log_bytes());
  if (line) spdlog::warn("{}", *line);
}

void OperatorReport::TellOfRepair() {
  const paxos::Compaction& compaction = server_.node().replica().compaction();
  const bool is_damaged = compaction.is_newest_damaged();
  if (!std::exchange(was_snapshot_damaged_, is_damaged) || is_damaged) return;
  spdlog::warn(
      "the snapshot of slot {} has replaced the one that could not be read; check the disk",
      compaction.newest().mark.value());
}

void OperatorReport::TellSlowTurn(const SlowTurn& turn) {
  const Instant now = paxos::net::Now();
  if (now < next_slow_line_) {
    ++slow_untold_;
    return;
  }
  next_slow_line_ = now + kSlowLineInterval;
  const std::uint64_t untold = std::exchange(slow_untold_, 0);
  spdlog::warn("nobody was answered for {} ms; {} ms of it went into {}{}",
               turn.whole / milliseconds{1}, turn.slowest_took / milliseconds{1},
               CauseOf(turn.slowest, applied_ - applied_before_),
               untold == 0 ? "" : " (" + std::to_string(untold) + " such turns before this one)");
}

std::string OperatorReport::NameOf(NodeId node) const {
  const paxos::Replica& replica = server_.node().replica();
  const paxos::MemberInfo* member = replica.configurations().newest().Find(node);
  if (member != nullptr && !member->name.empty()) return member->name;
  for (const paxos::MemberInfo& known : replica.options().known_members) {
    if (known.node == node) return known.name;
  }
  return "node " + ShortText(node);
}

}  // namespace lockservice
