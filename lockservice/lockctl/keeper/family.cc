#include "lockservice/lockctl/keeper/family.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>

namespace lockservice {
namespace {

bool AsksToEnd(int signal) {
  return signal == SIGTERM || signal == SIGINT || signal == SIGHUP || signal == SIGQUIT;
}

// A signal to such a group would reach this process, or whoever started it.
bool IsOfOthers(pid_t group) { return group == getpgrp() || group == getpgid(getppid()); }

}  // namespace

Family::Family(Daemons daemons, std::set<pid_t> strangers)
    : daemons_(daemons), strangers_(std::move(strangers)), sessions_{getsid(0)} {}

// Goes up to a child of this process.
bool Family::IsMember(pid_t pid, const Processes& all) const {
  bool is_claimed = daemons_ == Daemons::kIncluded;
  for (auto each = all.find(pid); each != all.end(); each = all.find(each->second.parent)) {
    is_claimed = is_claimed || sessions_.contains(each->second.session);
    if (each->second.parent == getpid()) return is_claimed && !strangers_.contains(each->first);
  }
  return false;
}

std::optional<Processes> Family::Members() {
  const std::optional<Processes> all = AllProcesses([this] {
    if (is_kill_due_ && is_kill_due_() && !is_stopped_) StopKnown();
  });
  if (!all) return std::nullopt;
  Processes members;
  for (const auto& [pid, process] : *all)
    if (IsMember(pid, *all)) members.emplace(pid, process);
  return members;
}

// Twice: a parent that ends between two looks at /proc hides its children from the first.
bool Family::IsAnybodyLeft() {
  if (group_ != 0) return true;
  for (int look = 0; look < 2; ++look) {
    const std::optional<Processes> members = Members();
    if (!members || !members->empty()) return true;
  }
  if (is_stopped_)
    for (const auto& [pid, process] : claimed_) SendSignal(pid, process, SIGKILL);
  return false;
}

void Family::Claim(const Processes& members) {
  if (!is_stopped_) claimed_.clear();  // a stopped process must be killed, member or not
  for (const auto& [pid, process] : members) {
    sessions_.insert(process.session);
    claimed_.insert_or_assign(pid, process);
  }
}

bool Family::Signal(const std::vector<int>& signals) {
  const Processes members = Members().value_or(Processes{});
  if (std::ranges::any_of(signals, AsksToEnd) || is_stopped_) Claim(members);
  if (is_stopped_) return Kill();
  bool is_permitted = true;
  for (const int signal : signals) is_permitted &= Send(signal, members);
  return is_permitted;
}

bool Family::Send(int signal, const Processes& members) const {
  bool is_permitted = true;
  std::set<pid_t> groups;
  if (group_ != 0) groups.insert(group_);
  for (const auto& [pid, process] : members) {
    if (IsOfOthers(process.group))
      is_permitted &= SendSignal(pid, process, signal);
    else
      groups.insert(process.group);
  }
  for (const pid_t group : groups) is_permitted &= kill(-group, signal) == 0 || errno != EPERM;
  return is_permitted;
}

void Family::StopKnown() {
  is_stopped_ = true;
  if (group_ != 0) kill(-group_, SIGSTOP);
  for (const auto& [pid, process] : claimed_) SendSignal(pid, process, SIGSTOP);
}

// All are stopped first: who runs on while others are killed could start what nobody finds.
// The known members are stopped before the search for others. It reads all of /proc, which on a
// busy machine with many processes takes longer than the lock is still valid (kKillMargin).
bool Family::Kill() {
  StopKnown();
  Processes stopped;
  for (std::size_t before = 0; before == 0 || stopped.size() > before;) {
    before = stopped.size();
    const Processes members = Members().value_or(Processes{});
    Claim(members);
    for (const auto& [pid, process] : members)
      if (stopped.emplace(pid, process).second) SendSignal(pid, process, SIGSTOP);
    if (stopped.empty()) break;
  }
  bool is_permitted = group_ == 0 || kill(-group_, SIGKILL) == 0 || errno != EPERM;
  for (const auto& [pid, process] : claimed_) is_permitted &= SendSignal(pid, process, SIGKILL);
  return is_permitted;
}

}  // namespace lockservice
