#include "paxos/session/terms_keeper.h"

#include <algorithm>
#include <utility>

#include "paxos/codec/crc32c.h"
#include "paxos/session/founding.h"

namespace paxos::detail {
namespace {

constexpr Duration kClockErrorMax = milliseconds{100};
constexpr int kTimeoutsOfFounding = 4;
// A member that has just given its snapshot to a peer saves no other for four election time-outs.
constexpr int kTimeoutsBetweenComparisons = 5;
constexpr int kComparisonsMax = 4;

Command CommandOf(const Agreement& agreement) { return kAgreementFollows + Encode(agreement); }
Command CommandOf(TimeOfDay time) { return kTimeOfDayFollows + Encode(time); }

}  // namespace

ProgramId ProgramIdOf(const OwnTerms& own, std::uint32_t build) {
  return {.build = build, .shapes = Crc32c(own.shapes), .sessions = Crc32c(Encode(own.sessions))};
}

Status CheckFitsSlot(const OwnTerms& own, const ReplicaOptions& replica) {
  const Numbering widest{InstanceId{UINT64_MAX}, UINT64_MAX, CommandIndex{UINT64_MAX}};
  const Command longest =
      CommandOf(TimeOfDay::min()) + CommandOf({own.sessions, own.shapes, true, UINT32_MAX, widest});
  const std::size_t bytes = EncodedSizeBound(Entry{.commands = {longest}});
  if (bytes <= replica.batch_bytes_max) return Status::Ok();
  return {ErrorCode::kInvalidArgument, "batch_bytes_max must be at least " + std::to_string(bytes) +
                                           ", for the description of this machine's types"};
}

std::optional<Command> TermsKeeper::Follow(Instant now, const Terms& terms, CommandIndex applied,
                                           Lead lead) {
  clock_ = terms.clock;
  holds_level_ = terms.agreement && terms.agreement->holds_level;
  has_other_options_ = terms.agreement && terms.agreement->sessions != own_.sessions;
  is_established_ = lead == Lead::kEstablished;
  if (is_founding_) FollowFounding(now, terms);
  if (levels().core < kTermsLevel) {
    // The core level rises first, so that the shapes and the time of day precede any migration.
    node_.LimitMachineLevel(HasOlderMember() && !holds_level_ ? UINT32_MAX : 0);
    return std::nullopt;
  }
  const InstanceId instance = node_.replica().instance();  // it follows the raise at once
  if (!is_established_ || agreeing_ || instance == InstanceId{}) {
    node_.LimitMachineLevel(0);
    return std::nullopt;
  }
  if (now < next_look_ && !is_founding_) return std::nullopt;
  const ReplicaOptions& options = node_.replica().options();
  next_look_ = now + options.heartbeat_interval / 2;

  Agreement next = terms.agreement ? NextAgreement(*terms.agreement) : FirstAgreement(applied);
  if (next.numbering.instance != instance) next.numbering = NumberingAfter(next.numbering, applied);
  if (wanted_hold_) next.holds_level = *std::exchange(wanted_hold_, std::nullopt);
  const bool is_settled = next == terms.agreement;
  const bool may_rise = is_settled && !holds_level_ && next.shapes == own_.shapes;
  node_.LimitMachineLevel(may_rise ? UINT32_MAX : 0);
  if (!is_settled) return CommandOf(next);

  // [C4] A call may do something else in a new program, and give the same reply.
  const bool is_rising = may_rise && levels().machine < options.levels.machine;
  if (!own_.compares_states || next.build == options.program.build || is_rising ||
      !DoAllHave(&ProgramId::build) || !CompareStates(now))
    return std::nullopt;
  comparing_ = {};
  next.build = options.program.build;
  return CommandOf(next);
}

// The member that was upgraded last has often just loaded a peer's snapshot, and both then skip.
bool TermsKeeper::CompareStates(Instant now) {
  const Replica& replica = node_.replica();
  if (replica.AwaitedMembers().voters().size() == 1) return true;
  if (now < comparing_.next_try) return false;
  if (comparing_.since == Slot{}) comparing_.since = replica.proposer().leading()->next_slot;
  const StateComparison seen = replica.comparison();
  if (seen.Has(Likeness::kSaving)) return false;
  if (seen.slot < comparing_.since) {
    node_.CompareStates(comparing_.since);
    return false;
  }
  if (seen.Has(Likeness::kBehind)) return false;
  const bool lacks_one = seen.Has(Likeness::kSkipped) || seen.Has(Likeness::kAbsent);
  if (!lacks_one || ++comparing_.tries == kComparisonsMax) return true;
  comparing_.since = {};
  comparing_.next_try = now + (kTimeoutsBetweenComparisons << (comparing_.tries - 1)) *
                                  replica.options().election_timeout_max;
  return false;
}

// In a new cluster the first leader decides, and a founder with other shapes ends. The calls in an
// older log were taken without shapes, so those wait until the members are of one mind.
Agreement TermsKeeper::FirstAgreement(CommandIndex applied) const {
  if (applied == CommandIndex{})
    return {own_.sessions, own_.shapes, false, node_.replica().options().program.build};
  return NextAgreement({.sessions = own_.sessions});
}

Numbering TermsKeeper::NumberingAfter(const Numbering& earlier, CommandIndex applied) const {
  const Replica& replica = node_.replica();
  Numbering next{replica.instance(), FirstNumberAt(own_.clock(), earlier.first)};
  const bool is_restored = earlier.first != 0 || BeginsWithBackup(replica);
  if (is_restored || (is_founding_ && applied == CommandIndex{})) next.last_inherited = applied;
  return next;
}

Agreement TermsKeeper::NextAgreement(Agreement agreed) const {
  if (agreed.sessions != own_.sessions && DoAllHave(&ProgramId::sessions))
    agreed.sessions = own_.sessions;
  if (!wanted_hold_.value_or(agreed.holds_level) && agreed.shapes != own_.shapes &&
      DoAllHave(&ProgramId::shapes))
    agreed.shapes = own_.shapes;
  return agreed;
}

bool TermsKeeper::DoAllHave(std::uint32_t ProgramId::*part) const {
  const Replica& replica = node_.replica();
  const Membership members = replica.AwaitedMembers();  // [M2]
  return std::ranges::all_of(members.voters(), [&](NodeId node) {
    const std::optional<ProgramId> program = replica.ProgramOf(node);
    return program && (*program).*part == replica.options().program.*part;
  });
}

bool TermsKeeper::HasOlderMember() const {
  const Replica& replica = node_.replica();
  return std::ranges::any_of(replica.configurations().everyone().voters(), [&](NodeId node) {
    const std::optional<Levels> told = replica.upgrade().ToldBy(node);
    return told && told->core < kTermsLevel;
  });
}

// A cluster is new, or newly restored, if this process has found its log without an id [N3].
void TermsKeeper::FollowFounding(Instant now, const Terms& terms) {
  const Replica& replica = node_.replica();
  if (!founding_end_) {
    const bool is_new =
        replica.instance() == InstanceId{} || AwaitsNumbering(replica, terms.numbering());
    founding_end_ = is_new ? kNever : now;
  }
  if (founding_end_ == kNever && (replica.IsLeading() || replica.leader_hint()))
    founding_end_ = now + kTimeoutsOfFounding * replica.options().election_timeout_max;
  const bool has_its_level = holds_level_ || levels().machine >= replica.options().levels.machine;
  const bool is_done = terms.agreement && levels().core >= kTermsLevel && has_its_level &&
                       !AwaitsNumbering(replica, terms.numbering());
  is_founding_ = !is_done && !HasOlderMember() && now < *founding_end_;
}

std::optional<Command> TermsKeeper::CorrectClock(LogTime log_time) {
  if (correcting_) return std::nullopt;
  const TimeOfDay time = own_.clock();
  if (clock_ && std::chrono::abs(clock_->LeadersTimeAt(log_time) - time) <= kClockErrorMax)
    return std::nullopt;
  return CommandOf(time);
}

void TermsKeeper::OnProposed(ProposalId id, const Command& command) {
  if (command.starts_with(kTimeOfDayFollows)) correcting_ = id;
  if (!AgreementIn(command).empty()) agreeing_ = id;
}

bool TermsKeeper::OnProposal(const Done& outcome, const Terms* terms) {
  if (!agreeing_ && !correcting_) return false;
  const auto ends = [&](std::optional<ProposalId>& proposal) {
    const auto is_about = [&](const auto& each) {
      if constexpr (std::is_same_v<decltype(each.id), ProposalId>) return proposal == each.id;
      return false;
    };
    return std::visit(is_about, outcome) && std::exchange(proposal, std::nullopt);
  };
  const bool ends_agreement = ends(agreeing_);
  if (!ends(correcting_) && !ends_agreement) return false;
  if (terms == nullptr) return true;
  clock_ = terms->clock;
  holds_level_ = terms->agreement && terms->agreement->holds_level;
  return true;
}

void TermsKeeper::OnRole() {
  is_established_ = false;
  agreeing_.reset();
  correcting_.reset();
  wanted_hold_.reset();
  comparing_ = {};
  node_.LimitMachineLevel(0);
}

ChangeAnswer TermsKeeper::Hold(bool holds) {
  if (!node_.replica().IsLeading()) return {ChangeState::kNotLeader, "this node does not lead"};
  if (levels().core < kTermsLevel && !is_founding_)
    return RefuseChange("the level can be held once all members have run this version together",
                        ErrorReason::kOldServers);
  if (is_established_ && !agreeing_ && !is_founding_ && holds_level_ == holds) {
    wanted_hold_.reset();
    const std::string level = std::to_string(levels().machine);
    return {ChangeState::kDone, holds ? "the machine level is held at " + level
                                      : "the machine level is " + level +
                                            ", and rises once all servers support a higher one"};
  }
  wanted_hold_ = holds;
  next_look_ = Instant::min();
  node_.LimitMachineLevel(0);
  return {ChangeState::kUnderWay, "the log is about to record it"};
}

}  // namespace paxos::detail
