// A command under a lock, as lockctl sees it: a keeper (keeper.h) stands between the two.
// Whatever of them is killed, the other ends the command and all that is its own
// (family.h).
#pragma once

#include <sys/types.h>

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "lockservice/lockctl/keeper/end_times.h"
#include "lockservice/lockctl/keeper/family.h"
#include "lockservice/lockctl/keeper/terminal.h"
#include "quorate/result.h"

namespace lockservice {

using Environment = std::vector<std::pair<std::string, std::string>>;

class Child {
 public:
  // Makes the keeper: before this process has threads, or changes what the command inherits. Throws
  // std::system_error if the system has no process or file descriptor for it.
  explicit Child(const std::vector<std::string>& command);
  // Kills the command if it runs.
  ~Child();
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;

  // Runs the command with what this process inherited, and `extra` added to its environment. One
  // that cannot be executed ends with 127 or 126, as a shell's would. It gets the terminal, if this
  // process has it, as soon as it wants to read from it: until then Ctrl-C is this process's, and
  // the script's that called it. Ctrl-Z does not stop it: a lock is nothing to sleep on.
  // Set end_times() first. kTimeout: the time for KILL has come, so nothing was started.
  paxos::Status Start(const Environment& extra);

  [[nodiscard]] EndTimes& end_times() { return end_times_; }

  // Signals all of it, as long as anything is left. Does not wait for the keeper, whose search for
  // the processes may outlast the lock. SIGKILL overtakes the signals before it. HasEnded says
  // `complaint` if the signal was not permitted, since some of the command runs as another user.
  void Signal(int signal, const std::string& complaint = "");

  // Whether the command has ended, and with it everything that it left behind. Ask whenever SIGCHLD
  // comes.
  [[nodiscard]] bool HasEnded();
  // After that: the command's exit status as a shell tells it: 128 + signal if one killed it.
  [[nodiscard]] int status() const { return status_; }

 private:
  [[nodiscard]] std::optional<int> AwaitReply() const;
  void SayComplaints();
  void Reap();
  void OnKeeperEnded(int status);
  [[nodiscard]] bool HasRestEnded();

  Family rest_;  // what is left if the keeper is killed
  Terminal terminal_;
  EndTimes end_times_;
  int keeper_ = -1;
  pid_t keeper_pid_ = 0;  // 0: it has ended
  pid_t command_ = 0;     // and its process group
  bool is_rest_ours_ = false;
  int status_ = 0;
  std::map<int, std::string> complaints_;  // by signal
};

}  // namespace lockservice
