#include "tests/rig/nemesis/strikes.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <utility>

namespace rig {

using paxos::ErrorCode;
using paxos::Status;

namespace {

// Exit codes of lockd.
constexpr int kStopped = 0;
constexpr int kDiskFailed = 74;

constexpr std::array kStrikes{
    StrikeKind{"kill-leader", Blow::kKill, Victims::kLeader},
    StrikeKind{"pause-leader", Blow::kPause, Victims::kLeader},
    StrikeKind{"kill-follower", Blow::kKill, Victims::kFollower},
    StrikeKind{"pause-follower", Blow::kPause, Victims::kFollower},
    StrikeKind{"kill-all", Blow::kKill, Victims::kAll},
    StrikeKind{"pause-all", Blow::kPause, Victims::kAll},
    StrikeKind{"pause-holder", Blow::kPause, Victims::kHolder},
    StrikeKind{"restart-all", Blow::kRestart, Victims::kAll},
    StrikeKind{"cut-leader", Blow::kCut, Victims::kLeader},
    StrikeKind{"mute-leader", Blow::kMute, Victims::kLeader},
    StrikeKind{"deafen-leader", Blow::kDeafen, Victims::kLeader},
    StrikeKind{"cut-follower", Blow::kCut, Victims::kFollower},
    StrikeKind{"fill-disk", Blow::kFillDisk, Victims::kLeader},
    StrikeKind{"fail-disk", Blow::kFailDisk, Victims::kLeader},
    StrikeKind{"slow-disk", Blow::kSlowDisk, Victims::kLeader},
};

}  // namespace

std::vector<StrikeKind> StrikesNamed(std::string_view name) {
  std::vector<StrikeKind> kinds;
  for (const StrikeKind& kind : kStrikes)
    if (name == "all" || name == kind.name) kinds.push_back(kind);
  return kinds;
}

std::vector<std::string> StrikeNames() {
  std::vector<std::string> names{"all"};
  for (const StrikeKind& kind : kStrikes) names.emplace_back(kind.name);
  return names;
}

bool StrikesLinksOrDisks(const std::vector<StrikeKind>& kinds) {
  return std::any_of(kinds.begin(), kinds.end(),
                     [](const StrikeKind& kind) { return kind.blow > Blow::kRestart; });
}

// ---- blows ----------------------------------------------------------------------------------

Status Striker::OpenProxy() {
  proxy_.emplace(runtime_);
  for (const std::size_t node : cluster_.present())
    if (Status status = Connect(node); !status.ok()) return status;
  return Status::Ok();
}

Status Striker::Connect(std::size_t node) {
  if (!proxy_) return Status::Ok();
  const auto reached_at = paxos::net::ParseAddress(cluster_.peer_address(node));
  const auto listens_at = paxos::net::ParseAddress(cluster_.peer_port(node));
  return proxy_->Add({cluster_.id(node), *reached_at, *listens_at});
}

Status Striker::Hit(Blow blow, std::size_t victim) {
  struck_.insert(victim);
  ++blows_;
  switch (blow) {
    case Blow::kKill:
      cluster_.Kill(victim);
      return Status::Ok();
    case Blow::kPause:
      cluster_.Signal(victim, SIGSTOP);
      return Status::Ok();
    case Blow::kRestart:
      cluster_.Signal(victim, SIGTERM);
      return WaitForItsEnd(victim, kStopped);
    case Blow::kCut:
    case Blow::kMute:
    case Blow::kDeafen:
      CutOff(blow, victim);
      return Status::Ok();
    case Blow::kFillDisk:
      cluster_.SetDisk(victim, DiskState::kFull);
      return WaitForItsEnd(victim, kDiskFailed);
    case Blow::kFailDisk:
      cluster_.SetDisk(victim, DiskState::kFailing);
      return WaitForItsEnd(victim, kDiskFailed);
    case Blow::kSlowDisk:
      cluster_.SetDisk(victim, DiskState::kSlow);
      return Status::Ok();
  }
  return Status::Ok();
}

Status Striker::Mend(Blow blow, std::size_t victim) {
  struck_.erase(victim);
  if (blow == Blow::kPause) cluster_.Signal(victim, SIGCONT);
  if (blow == Blow::kSlowDisk) cluster_.SetDisk(victim, DiskState::kFine);
  if (blow == Blow::kCut || blow == Blow::kMute || blow == Blow::kDeafen) proxy_->Mend();
  if (!cluster_.IsRunning(victim))
    if (Status status = cluster_.Restart(victim); !status.ok()) return status;
  return Status::Ok();
}

Status Striker::WaitUntilServing(std::size_t victim) {
  if (watch_.WaitUntilCaughtUp(victim, std::chrono::seconds{60})) return Status::Ok();
  return {ErrorCode::kTimeout, "a struck node does not catch up\n" + cluster_.Logs()};
}

void Striker::CutOff(Blow blow, std::size_t victim) {
  if (!proxy_) return;
  if (blow != Blow::kDeafen) proxy_->Mute(cluster_.id(victim));
  if (blow != Blow::kMute) proxy_->Deafen(cluster_.id(victim));
}

Status Striker::WaitForItsEnd(std::size_t victim, int exit_code) {
  const auto has_ended = [&] { return cluster_.HasEnded(victim); };
  if (!runtime_.RunUntil(has_ended, std::chrono::seconds{20}))
    return {ErrorCode::kTimeout, "a server does not end\n" + cluster_.Logs()};
  const int code = cluster_.ExitCodeOf(victim);
  if (code == exit_code || cluster_.MayEndWith(victim, code)) return Status::Ok();
  return {ErrorCode::kInternal, "a server ended with exit code " + std::to_string(code) + ", and " +
                                    std::to_string(exit_code) + " was due\n" + cluster_.Logs()};
}

}  // namespace rig
