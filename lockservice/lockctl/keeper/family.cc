#include "lockservice/lockctl/keeper/family.h"

#include <unistd.h>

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

std::optional<Processes> Family::Members() const {
  const std::optional<Processes> all = AllProcesses();
  if (!all) return std::nullopt;
  Processes members;
  for (const auto& [pid, process] : *all)
    if (IsMember(pid, *all)) members.emplace(pid, process);
  return members;
}

// Twice: a parent that ends between two looks at /proc hides its children from the first.
bool Family::IsAnybodyLeft() const {
  if (group_ != 0) return true;
  for (int look = 0; look < 2; ++look) {
    const std::optional<Processes> members = Members();
    if (!members || !members->empty()) return true;
  }
  return false;
}

void Family::Claim(const Processes& members) {
  for (const auto& [pid, process] : members) sessions_.insert(process.session);
  claimed_ = members;
}

bool Family::Signal(int signal) {
  const Processes members = Members().value_or(Processes{});
  if (AsksToEnd(signal)) Claim(members);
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

// All are stopped first: who runs on while others are killed could start what nobody finds.
// The known members are stopped before the search for others. It reads all of /proc, which on a
// busy machine with many processes takes longer than the lock is still valid (kKillMargin).
bool Family::Kill() {
  if (group_ != 0) kill(-group_, SIGSTOP);
  const Processes known = claimed_;
  for (const auto& [pid, process] : known) SendSignal(pid, process, SIGSTOP);
  Processes stopped;
  for (std::size_t before = 0; before == 0 || stopped.size() > before;) {
    before = stopped.size();
    const Processes members = Members().value_or(Processes{});
    Claim(members);
    for (const auto& [pid, process] : members)
      if (stopped.emplace(pid, process).second) SendSignal(pid, process, SIGSTOP);
    if (stopped.empty()) break;
  }
  stopped.insert(known.begin(), known.end());  // last, since a new member may have the pid of one
  bool is_permitted = group_ == 0 || kill(-group_, SIGKILL) == 0 || errno != EPERM;
  for (const auto& [pid, process] : stopped) is_permitted &= SendSignal(pid, process, SIGKILL);
  return is_permitted;
}

}  // namespace lockservice
