#include "service/monitor/report.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace paxos::service::detail {
namespace {

constexpr Duration kBetweenLooks = std::chrono::seconds{2};
constexpr Duration kBetweenCatchUpLines = std::chrono::seconds{1};
// A machine that is slow for long has one line in so much time.
constexpr Duration kBetweenSlowLines = std::chrono::seconds{10};

std::string CauseOf(net::TurnPart part, std::uint64_t commands) {
  switch (part) {
    case net::TurnPart::kWaking:
      return "waiting for the processor: the process was stopped, or the machine suspended or busy";
    case net::TurnPart::kCallbacks:
      return "taking in requests and peers' messages";
    case net::TurnPart::kPosted:
      return "taking in what the disk's and other threads had done";
    case net::TurnPart::kHandlers:
      return "deciding, reading the disk and applying " + std::to_string(commands) + " commands";
    case net::TurnPart::kFlushing:
      return "writing to sockets";
  }
  return "";
}

// Empty if nothing has changed.
std::string NewsOf(const MemberInfo* before, const MemberInfo& member) {
  const std::string place =
      "peers reach it at " + member.peer_address + ", clients at " + member.client_address;
  if (before == nullptr) return "has joined as a " + ShortText(member.role) + ": " + place;
  if (before->role != member.role)
    return member.role == MemberRole::kVoter ? "is a voter" : "is " + ShortText(member.role);
  if (before->priority != member.priority) return "has priority " + std::to_string(member.priority);
  const bool has_moved = before->peer_address != member.peer_address ||
                         before->client_address != member.client_address;
  return has_moved && member.has_moved ? "has moved: " + place : "";
}

std::string InMilliseconds(Duration time) {
  return std::to_string(time / std::chrono::milliseconds{1}) + " ms";
}

}  // namespace

std::string LogTagOf(const ServerVerdict& verdict) {
  return " [verdict: " + ShortText(verdict.state) + "]";
}

OperatorReport::OperatorReport(net::Runtime& runtime, const SessionServer& sessions, Log log,
                               std::string log_limit_name, std::function<NodeStatus()> status)
    : runtime_(runtime),
      sessions_(sessions),
      log_(std::move(log)),
      status_(std::move(status)),
      log_limit_name_(std::move(log_limit_name)),
      next_look_(net::Now() + kBetweenLooks) {
  runtime_.AddTurnHandler(*this);
}

OperatorReport::~OperatorReport() {
  if (logs_slow_turns_) runtime_.WhenSlow({});
  runtime_.RemoveTurnHandler(*this);
}

void OperatorReport::LogSlowTurns() {
  logs_slow_turns_ = true;
  runtime_.WhenSlow([this](const net::SlowTurn& turn) { TellSlowTurn(turn); });
}

Instant OperatorReport::OnTurn(Instant now) {
  applied_before_ = std::exchange(applied_, sessions_.applied());
  if (now >= next_look_) TellTrouble();  // it needs no timer, since the shell asks for turns
  if (sessions_.node().failed()) return kNever;
  TellLeader();
  TellOfRepair();
  TellOfDoubt();
  if (replica().is_removed()) return kNever;
  TellOfFillingLog();
  TellMembers();
  if (sessions_.terms() != nullptr) TellTerms(*sessions_.terms());
  return replica().options().has_joined && !has_voted_ ? TellCatchingUp(now) : kNever;
}

// Whom it takes for the leader, told when that changes.
void OperatorReport::TellLeader() {
  const bool is_leading = replica().IsLeading();
  const NodeId self = replica().options().self;
  const std::optional<NodeId> leader = is_leading ? std::optional(self) : replica().leader_hint();
  if (leader == told_leader_ && is_leading == told_leading_) return;
  if (told_leading_ && !is_leading) {
    const Duration wait = status_().health.disk_wait;
    if (wait >= replica().options().own_disk_stall_max) {
      log_(Severity::kWarning,
           "stepping down, since the disk has finished no write for " + InMilliseconds(wait));
    }
  }
  told_leader_ = leader;
  told_leading_ = is_leading;
  if (is_leading)
    log_(Severity::kInfo, "leading in ballot " + ShortText(replica().proposer().leading()->ballot));
  else if (leader && *leader != self)
    log_(Severity::kInfo, NameOf(*leader) + " leads");
  else
    log_(Severity::kInfo, "no leader");
}

void OperatorReport::TellOfRepair() {
  const Compaction& compaction = replica().compaction();
  const DamageStatus damage = sessions_.node().damage();
  if (damage == told_damage_) return;
  const DamageStatus told = std::exchange(told_damage_, damage);
  if (damage.found > told.found) {
    log_(Severity::kWarning,
         "the disk is damaged: " + damage.last +
             (damage.is_fetched
                  ? ". This server does not vote until its peers have sent what is lost"
                  : ""));
  }
  if (told.is_fetched && !damage.is_fetched)
    log_(Severity::kInfo, "the peers have sent what was lost, and this server takes part again");
  was_snapshot_damaged_ = was_snapshot_damaged_ || compaction.is_newest_damaged();
  if (damage.is_open || !told.is_open) return;
  const char* const what = std::exchange(was_snapshot_damaged_, false) ? "the one" : "the entries";
  log_(Severity::kWarning, "the snapshot of slot " + ShortText(compaction.newest().mark) +
                               " has replaced " + what + " that could not be read; check the disk");
}

// [N2]
void OperatorReport::TellOfDoubt() {
  const bool is_in_doubt = replica().IsInDoubt();
  if (std::exchange(told_doubt_, is_in_doubt) == is_in_doubt) return;
  const Configuration& members = replica().configurations().newest();
  if (members.IsReadReplica(replica().options().self)) {
    if (is_in_doubt)
      log_(Severity::kWarning,
           "the log ended in a bad record, after a loss of power or by damage. The leader will "
           "send what is missing");
    return;
  }
  const bool is_alone =
      std::ranges::count(members.members, MemberRole::kReadReplica, &MemberInfo::role) + 1 ==
      std::ssize(members.members);
  if (is_in_doubt && is_alone) {
    // [N1] The anchor would have refused a record that it had noted.
    log_(Severity::kInfo, "the log ended in an unfinished write, as after a loss of power");
  } else if (is_in_doubt) {
    log_(Severity::kWarning,
         "the log ended in a bad record, after a loss of power or by damage. This server does not "
         "vote until all others have answered it");
  } else if (!is_alone) {
    log_(Severity::kInfo, "all other servers have answered, and this server votes again");
  }
}

void OperatorReport::TellOfFillingLog() {
  if (!log_fill_) log_fill_.emplace(replica().options().log_bytes_max, log_limit_name_);
  if (const auto line = log_fill_->Notice(replica().learner().log_bytes()))
    log_(Severity::kWarning, *line);
}

void OperatorReport::TellMembers() {
  if (told_members_ && told_members_->version == replica().configurations().newest().version)
    return;
  const Configuration members = replica().KnownMembers();
  const std::optional<Configuration> before = std::exchange(told_members_, members);
  if (!before) return;
  for (const MemberInfo& member : members.members) {
    const std::string news = NewsOf(before->Find(member.node), member);
    if (!news.empty()) log_(Severity::kInfo, TitleOf(member) + " " + news);
  }
  for (const MemberInfo& member : before->members) {
    if (members.Find(member.node) == nullptr)
      log_(Severity::kInfo, TitleOf(member) + " is removed");
  }
}

// [U3]
void OperatorReport::TellTerms(const paxos::detail::TermsKeeper& terms) {
  const std::pair level(replica().learner().position().levels.machine, terms.holds_level());
  if (const auto told = std::exchange(told_level_, level);
      told != level && (replica().options().levels.machine > 1 || told.second || level.second))
    log_(Severity::kInfo, DescribeLevel(status_()));
  if (std::exchange(told_other_options_, terms.has_other_options()) == terms.has_other_options())
    return;
  log_(Severity::kInfo, terms.has_other_options()
                            ? "this server's tuning.sessions take effect once all servers have them"
                            : "this server's tuning.sessions are in force");
}

Instant OperatorReport::TellCatchingUp(Instant now) {
  const Slot slot = replica().learner().prefix();
  if (replica().configurations().current().IsVoter(replica().options().self)) {
    log_(Severity::kInfo, "this server votes; its log is at slot " + ShortText(slot));
    has_voted_ = true;
    return kNever;
  }
  if (replica().configurations().current().IsReadReplica(replica().options().self)) {
    constexpr const char* kLine = "this server is a read replica";
    if (progress_ == kLine) return kNever;
    progress_ = kLine;
    log_(Severity::kInfo, progress_);
    return kNever;
  }
  if (now < next_progress_) return next_progress_;
  next_progress_ = now + kBetweenCatchUpLines;
  const std::string line = slot != Slot{}            ? "catching up: at slot " + ShortText(slot)
                           : replica().leader_hint() ? "catching up: fetching the state"
                                                     : "waiting for the leader to send the log";
  if (std::exchange(progress_, line) != line) log_(Severity::kInfo, line);
  return next_progress_;
}

// A verdict is logged once it has lasted from one look to the next.
void OperatorReport::TellTrouble() {
  next_look_ = net::Now() + kBetweenLooks;
  const NodeStatus status = status_();
  const NodeHealth& health = status.health;
  if (health.replies_differ_at && !std::exchange(is_difference_told_, true))
    log_(Severity::kError, ExplainDifferingReplies(*health.replies_differ_at));
  const std::string complaint = status.comparison.Complaint();
  if (std::exchange(told_complaint_, complaint) != complaint && !complaint.empty())
    log_(Severity::kError, complaint);
  const ServerVerdict& verdict = status.verdict;
  if (std::exchange(last_verdict_, verdict) != verdict) return;
  if (std::exchange(told_verdict_, verdict) == verdict) return;
  if (verdict.reason.empty())
    return log_(Severity::kInfo, "this server is well again" + LogTagOf(verdict));
  const bool goes_on = health.no_progress.empty() || verdict.Has(VerdictCause::kOnlyBarred);
  log_(Severity::kWarning,
       (goes_on ? "this server needs attention: " : "this server makes no progress: ") +
           paxos::detail::ReasonAndStep(verdict) + LogTagOf(verdict));
}

void OperatorReport::TellSlowTurn(const net::SlowTurn& turn) {
  const Instant now = net::Now();
  if (now < next_slow_line_) {
    ++slow_untold_;
    return;
  }
  next_slow_line_ = now + kBetweenSlowLines;
  const std::uint64_t untold = std::exchange(slow_untold_, 0);
  log_(Severity::kWarning,
       "nobody was answered for " + InMilliseconds(turn.whole) + "; " +
           InMilliseconds(turn.slowest_took) + " of it went into " +
           CauseOf(turn.slowest, applied_ - applied_before_) +
           (untold == 0 ? "" : " (" + std::to_string(untold) + " such turns before this one)"));
}

std::string OperatorReport::NameOf(NodeId node) const {
  const MemberInfo* member = replica().configurations().newest().Find(node);
  if (member != nullptr && !member->name.empty()) return member->name;
  for (const MemberInfo& known : replica().options().known_members) {
    if (known.node == node) return known.name;
  }
  return "node " + ShortText(node);
}

}  // namespace paxos::service::detail
