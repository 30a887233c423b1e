// A command and all that is its own: what has to end with it.
//
//   this process ─┬─ CMD ── su ── job     CMD's: su(1) begins a session for it, but it descends
//                 │                       from CMD
//                 ├─ sleep                CMD's: whoever started it has ended, but it runs in CMD's
//                 │                       session
//                 └─ server               a daemon: it has left both
#pragma once

#include <sys/types.h>

#include <functional>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "lockservice/lockctl/keeper/descendants.h"

namespace lockservice {

enum class Daemons { kLeftAlone, kIncluded };

// Complete only if this process is a subreaper: whom a parent leaves behind becomes its child then.
class Family {
 public:
  // All that descends from this process, but for `strangers` among its children and what descends
  // from these.
  explicit Family(Daemons daemons, std::set<pid_t> strangers = {});

  // CMD's own process group, which is found even where there is no /proc. 0 once nobody is in it:
  // another command may get the number then.
  void SetGroup(pid_t group) { group_ = group; }
  void ForgetStranger(pid_t pid) { strangers_.erase(pid); }
  // Every search of /proc asks `is_kill_due` all along, so that no search delays the end. From the
  // first yes on, the known members are stopped, and every signal is a Kill.
  void StopWhen(std::function<bool()> is_kill_due) { is_kill_due_ = std::move(is_kill_due); }

  // True also if /proc cannot be read now. Before it says no, it kills any former member that was
  // stopped, which would otherwise stay stopped for ever.
  [[nodiscard]] bool IsAnybodyLeft();

  // To every process group that one of it is in. False: nobody in one of them may be signalled by
  // this process, since they run as another user. Whoever is asked to end stays CMD's, also if its
  // parent ends first. One search serves all `signals`, which are sent in their order.
  bool Signal(const std::vector<int>& signals);
  // Kills all of it, however fast it starts new processes. False: not permitted, as above.
  bool Kill();

 private:
  [[nodiscard]] std::optional<Processes> Members();
  [[nodiscard]] bool IsMember(pid_t pid, const Processes& all) const;
  void Claim(const Processes& members);
  void StopKnown();
  [[nodiscard]] bool Send(int signal, const Processes& members) const;

  Daemons daemons_;
  std::set<pid_t> strangers_;
  pid_t group_ = 0;
  std::set<pid_t> sessions_;  // whoever runs in one of them is CMD's, and what descends from it
  Processes claimed_;         // the members when they were last asked to end, or killed
  std::function<bool()> is_kill_due_;
  bool is_stopped_ = false;
};

}  // namespace lockservice
