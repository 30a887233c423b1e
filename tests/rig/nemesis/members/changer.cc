#include "tests/rig/nemesis/members/changer.h"

#include <algorithm>
#include <csignal>
#include <utility>

namespace rig {

using paxos::Status;
using paxos::net::Now;

namespace {

constexpr paxos::Duration kBetweenSteps = std::chrono::milliseconds{5};
constexpr paxos::Duration kChangeTimeMax = std::chrono::seconds{180};

}  // namespace

Changer::Changer(paxos::net::Runtime& runtime, Cluster& cluster, ClusterWatch& watch,
                 Striker& striker, std::uint64_t seed)
    : runtime_(runtime),
      cluster_(cluster),
      watch_(watch),
      striker_(striker),
      random_(seed),
      timer_(runtime) {
  for (const std::size_t node : cluster.present()) voters_after_.insert(node);
  voters_before_ = voters_after_;
  watch_.AskForMembers();
}

Status Changer::WaitUntilMembersCanChange() {
  const auto is_raised = [&] { return watch_.members().levels.core >= paxos::kMembersLevel; };
  if (runtime_.RunUntil(is_raised, kChangeTimeMax)) return Status::Ok();
  return {paxos::ErrorCode::kTimeout, "the log is not raised\n" + cluster_.Logs()};
}

Status Changer::Begin(Change change) {
  const auto leader = watch_.WaitForLeader(kChangeTimeMax);
  if (!leader) return Failure("nobody leads");
  std::size_t victim = *leader;
  if (change == Change::kReplaceOldest) victim = *voters_before_.begin();
  if (change == Change::kRemoveFollower || change == Change::kWipeFollower ||
      change == Change::kHandOver)
    victim = DrawOtherThan(*leader);
  title_ =
      std::string(NameOf(change)) + " " +
      (change == Change::kAdd ? "n" + std::to_string(cluster_.size() + 1) : cluster_.name(victim));
  blows_before_ = striker_.blows();
  begun_at_ = Now();
  if (Status status = Plan(change, victim); !status.ok()) return status;
  GoOn();
  return failure_;
}

paxos::Result<paxos::Duration> Changer::Finish(const std::function<bool()>& is_interrupted) {
  runtime_.RunUntil([&] { return !is_busy() || is_interrupted(); }, kChangeTimeMax);
  if (is_busy()) return Failure("it does not come to an end");
  if (!failure_.ok()) return failure_;
  return ended_at_ - begun_at_;
}

bool Changer::HasMajority() const {
  const auto is_up = [&](std::size_t node) {
    return cluster_.IsRunning(node) && !striker_.IsStruck(node) && !watch_.IsAway(node);
  };
  const auto most_are_up = [&](const std::set<std::size_t>& voters) {
    return 2 * static_cast<std::size_t>(std::ranges::count_if(voters, is_up)) > voters.size();
  };
  return most_are_up(voters_before_) && most_are_up(voters_after_);
}

// ---- the steps of each change ---------------------------------------------------------------

Status Changer::Plan(Change change, std::size_t victim) {
  switch (change) {
    case Change::kAdd:
      return Join(std::nullopt);
    case Change::kRemoveLeader:
    case Change::kRemoveFollower:
      Remove(victim);
      return Status::Ok();
    case Change::kReplaceOldest: {
      cluster_.SetStanding(victim, Standing::kLeaving);
      Status status = Join(victim);
      ThenSeeOff(victim);
      return status;
    }
    case Change::kWipeLeader: {
      const std::size_t down = DrawOtherThan(victim);
      TakeDown(down, SIGKILL);
      Status status = Wipe(victim);
      ThenBringBack(down);
      return status;
    }
    case Change::kWipeFollower:
      return Wipe(victim);
    case Change::kHandOver:
      HandOver(victim);
      return Status::Ok();
    case Change::kStopLeader:
      TakeDown(victim, SIGTERM);
      ThenBringBack(victim);
      return Status::Ok();
  }
  return Status::Ok();
}

std::size_t Changer::DrawOtherThan(std::size_t node) {
  std::vector<std::size_t> others = cluster_.present();
  std::erase(others, node);
  return others[random_.Below(others.size())];
}

Status Changer::Join(std::optional<std::size_t> replaces) {
  if (Status status = cluster_.Join(replaces); !status.ok()) return status;
  const std::size_t node = cluster_.size() - 1;
  watch_.Add(cluster_.endpoint(node));
  voters_after_.insert(node);
  if (replaces) voters_after_.erase(*replaces);
  steps_.emplace_back([this, node]() -> paxos::Result<bool> {
    if (Status status = KeepJoining(node); !status.ok()) return status;
    if (!AreMembersAsPlanned()) return false;
    cluster_.SetStanding(node, Standing::kMember);
    return true;
  });
  return Status::Ok();
}

// Its directory stays for lockcheck, and no server sees it again.
Status Changer::Wipe(std::size_t node) {
  cluster_.Kill(node);
  cluster_.SetStanding(node, Standing::kGone);
  watch_.Drop(node);
  return Join(node);
}

void Changer::Remove(std::size_t node) {
  cluster_.SetStanding(node, Standing::kLeaving);
  voters_after_.erase(node);
  ThenCommand({"member", "remove", cluster_.member_name(node)},
              [this] { return AreMembersAsPlanned(); });
  ThenSeeOff(node);
}

// After a strike anybody may lead.
void Changer::HandOver(std::size_t to) {
  ThenCommand({"leader", cluster_.member_name(to)},
              [this, to] { return WasDisturbed() || watch_.status(to).role == "leader"; });
}

void Changer::TakeDown(std::size_t node, int signal) {
  cluster_.SetStanding(node, Standing::kDown);
  cluster_.Signal(node, signal);
  steps_.emplace_back([this, node, signal]() -> paxos::Result<bool> {
    if (!cluster_.HasEnded(node)) return false;
    const int code = cluster_.ExitCodeOf(node);
    if (code != 0 && signal == SIGTERM) return EndedWith(cluster_.name(node), code);
    return true;
  });
}

void Changer::ThenBringBack(std::size_t node) {
  steps_.emplace_back([this, node]() -> paxos::Result<bool> {
    if (Status status = cluster_.Restart(node); !status.ok()) return status;
    steps_.emplace_back(
        [this, node, has_caught_up = watch_.CatchingUp(node)]() -> paxos::Result<bool> {
          if (!has_caught_up()) return false;
          cluster_.SetStanding(node, Standing::kMember);
          return true;
        });
    return true;
  });
}

// A removed server must end by itself, also if it was away when it was removed.
void Changer::ThenSeeOff(std::size_t node) {
  steps_.emplace_back([this, node]() -> paxos::Result<bool> {
    if (striker_.IsStruck(node) || !cluster_.HasEnded(node)) return false;
    const int code = cluster_.ExitCodeOf(node);
    if (!cluster_.MayEndWith(node, code)) return EndedWith(cluster_.name(node), code);
    cluster_.SetStanding(node, Standing::kGone);
    watch_.Drop(node);
    return true;
  });
}

// Only a strike excuses a command that fails. It is then given again.
void Changer::ThenCommand(const std::vector<std::string>& words,
                          const std::function<bool()>& is_done) {
  steps_.emplace_back(
      [this, words, is_done, has_succeeded = false]() mutable -> paxos::Result<bool> {
        if (lockctl_.is_running() && lockctl_.HasEnded()) {
          const int code = lockctl_.Wait();
          has_succeeded = code == 0;
          if (!has_succeeded && !WasDisturbed()) return EndedWith("lockctl", code);
        }
        if (lockctl_.is_running()) return false;
        if (is_done()) return true;
        if (has_succeeded) return false;
        auto process = cluster_.StartLockctl(words);
        if (!process) return process.error();
        lockctl_ = *std::move(process);
        return false;
      });
}

// ---- going on -------------------------------------------------------------------------------

void Changer::GoOn() {
  while (is_busy()) {
    const paxos::Result<bool> is_done = steps_.front()();
    if (!is_done.has_value()) {
      failure_ = is_done.error();
      return steps_.clear();
    }
    if (!*is_done) return timer_.SetAfter(kBetweenSteps, [this] { GoOn(); });
    steps_.pop_front();
  }
  voters_before_ = voters_after_;
  ended_at_ = Now();
}

// `lockd join` gives up if strikes keep the cluster from answering it.
Status Changer::KeepJoining(std::size_t node) {
  if (cluster_.standing(node) == Standing::kStarting && cluster_.HasMadeItsDisk(node))
    return striker_.Connect(node);
  if (striker_.IsStruck(node) || !cluster_.HasEnded(node)) return Status::Ok();
  const int code = cluster_.ExitCodeOf(node);
  if (!WasDisturbed() || !cluster_.MayEndWith(node, code))
    return EndedWith(cluster_.name(node), code);
  return cluster_.Restart(node);
}

bool Changer::AreMembersAsPlanned() const {
  const paxos::MembersStatus& listing = watch_.members();
  const auto is_planned = [&](const paxos::MemberStatus& each) {
    const auto is_it = [&](std::size_t node) { return cluster_.id(node) == each.member.node; };
    return each.member.role == paxos::MemberRole::kVoter &&
           std::ranges::any_of(voters_after_, is_it);
  };
  return listing.is_in_force && listing.members.size() == voters_after_.size() &&
         std::ranges::all_of(listing.members, is_planned);
}

Status Changer::Failure(const std::string& what) const {
  return {paxos::ErrorCode::kUnavailable, title_ + ": " + what + "\n" + cluster_.Logs()};
}

Status Changer::EndedWith(const std::string& who, int exit_code) const {
  return Failure(who + " ended with exit code " + std::to_string(exit_code));
}

}  // namespace rig
