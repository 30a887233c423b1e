#include "lockservice/lockctl/keeper/keeper.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <optional>

#include "lockservice/lockctl/keeper/execute.h"
#include "lockservice/lockctl/keeper/family.h"
#include "lockservice/lockctl/keeper/terminal.h"
#include "lockservice/lockctl/keeper/title.h"
#include "net/loop/clock.h"

namespace lockservice {
namespace {

using std::chrono::milliseconds;

// The kernel tells of children that end, but not of one that becomes a daemon, nor of who could not
// be killed at once: these are looked for ever more seldom.
constexpr milliseconds kLookAgainFirst{10};
constexpr milliseconds kLookAgainLast{4'000};
// Nor does it tell of a shell's `fg`, which sends no SIGCONT: for the shell, lockctl was running.
constexpr milliseconds kOfferTerminalAgain{200};
constexpr std::size_t kEnvironmentBytesMax = 256 * 1024;  // more than one message can have

// The command's parent, and lockctl's child, are signalled by whoever means the command.
sigset_t SignalsForCommand() {
  sigset_t signals;
  sigemptyset(&signals);
  for (int signal : {SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2})
    sigaddset(&signals, signal);
  return signals;
}

// Those that came before there was a command meant nobody.
void ForgetSignals() {
  const sigset_t signals = SignalsForCommand();
  constexpr timespec kNow{};
  while (sigtimedwait(&signals, nullptr, &kNow) > 0) {
  }
}

class Keeper {
 public:
  Keeper(int lockctl, EndTimes& times) : lockctl_(lockctl), times_(times) {}

  // CMD's exit status.
  int Run(std::vector<std::string> command) {
    BeginKeeping();
    if (!AwaitStart()) return 0;
    if (!Start(std::move(command))) return 0;
    KeepNoFiles();
    while (!HasEnded()) Wait();
    times_.NoteEnd();
    terminal_.TakeBackFrom(command_, *status_);
    return *status_;
  }

 private:
  void BeginKeeping();
  bool AwaitStart();
  bool Start(std::vector<std::string> command);
  bool IsTimeUp();
  bool IsKillDue();
  void KeepNoFiles();
  void Wait();
  int WaitMax();
  void SetTimer() const;
  void FollowEndTimes();
  void HangUp();
  void OnSignals();
  void OnMessages();
  void OfferTerminal();
  void Reap();
  bool HasEnded();
  void Reply(int reply) const { send(lockctl_, &reply, sizeof reply, MSG_NOSIGNAL | MSG_DONTWAIT); }

  int lockctl_;  // -1 once it has ended, or the command is to be killed
  EndTimes& times_;
  int signals_ = -1;
  int timer_ = -1;
  bool is_time_up_ = false;
  Terminal terminal_{getpgid(getppid())};
  InheritedSignals inherited_{};
  Family family_{Daemons::kLeftAlone};
  pid_t command_ = 0;  // and its group's number, which nobody gets while anybody is in it
  std::optional<int> status_{};
  bool wants_terminal_ = false;  // and is stopped until it has it
  milliseconds look_again_after_ = kLookAgainFirst;
};

// Whoever signals lockctl's group does not mean this process.
void Keeper::BeginKeeping() {
  SetProcessTitle("quorate-keeper", "quorate-keeper: ends the command if process " +
                                        std::to_string(getppid()) + " is killed");
  setpgid(0, 0);
  inherited_ = InheritedSignals::TakeAndBlock();
  prctl(PR_SET_CHILD_SUBREAPER, 1);  // whom the command leaves behind becomes this process's child
}

bool Keeper::AwaitStart() {
  std::string environment(kEnvironmentBytesMax, '\0');
  const ssize_t size = recv(lockctl_, environment.data(), environment.size(), 0);
  for (std::size_t at = 0; size > 0 && at < static_cast<std::size_t>(size);) {
    const std::string variable = environment.c_str() + at;
    const std::size_t equals = variable.find('=');
    setenv(variable.substr(0, equals).c_str(), variable.c_str() + equals + 1, 1);
    at += variable.size() + 1;
  }
  return size > 0;
}

bool Keeper::Start(std::vector<std::string> command) {
  if (IsTimeUp()) {
    Reply(-ETIME);
    return false;
  }
  const pid_t keeper = getpid();
  const std::vector<char*> arguments = PointersTo(command);
  ForgetSignals();
  command_ = fork();
  if (command_ == 0) ExecuteUnder(keeper, inherited_, arguments.data());
  Reply(command_ < 0 ? -errno : command_);
  if (command_ < 0) return false;
  setpgid(command_, command_);  // in both processes, since either may come first
  family_.SetGroup(command_);
  family_.StopWhen([this] { return IsKillDue(); });
  return true;
}

// A renewal that comes afterwards changes nothing, since some of the command may be dead by then.
bool Keeper::IsTimeUp() {
  const paxos::Instant now = paxos::net::Now();  // first, in case this process stands still here
  if (!is_time_up_ && now >= times_.Get().kill_at) {
    is_time_up_ = true;
    times_.BeginEnding();
  }
  return is_time_up_;
}

// The end of the socket shows ahead of the messages that wait in it.
bool Keeper::IsKillDue() {
  pollfd socket{lockctl_, POLLRDHUP, 0};
  return lockctl_ < 0 || IsTimeUp() || poll(&socket, 1, 0) > 0;
}

// Whoever reads what CMD writes waits until nobody has it open.
void Keeper::KeepNoFiles() {
  lockctl_ = dup2(lockctl_, STDIN_FILENO);
  close_range(STDIN_FILENO + 1, ~0U, 0);
  sigset_t signals = SignalsForCommand();
  sigaddset(&signals, SIGCHLD);
  signals_ = signalfd(-1, &signals, SFD_NONBLOCK);
  timer_ = timerfd_create(CLOCK_BOOTTIME, 0);  // poll's own timeout stands still in a suspend
}

void Keeper::Wait() {
  SetTimer();
  std::array<pollfd, 3> events{{{lockctl_, POLLIN, 0}, {signals_, POLLIN, 0}, {timer_, POLLIN, 0}}};
  poll(events.data(), events.size(), WaitMax());
  OnSignals();
  if (events[0].revents != 0) OnMessages();
  if (lockctl_ >= 0) FollowEndTimes();
  if (lockctl_ < 0) family_.Kill();
}

// For poll: -1 while the kernel tells of all that matters.
int Keeper::WaitMax() {
  const bool is_told = !status_ && lockctl_ >= 0 && timer_ >= 0;
  if (is_told) return wants_terminal_ ? static_cast<int>(kOfferTerminalAgain.count()) : -1;
  const milliseconds wait = look_again_after_;
  look_again_after_ = std::min(2 * look_again_after_, kLookAgainLast);
  return static_cast<int>(wait.count());
}

// Setting a timer also forgets that it has fired, and a span of 0 turns it off.
void Keeper::SetTimer() const {
  itimerspec timer{};
  if (lockctl_ >= 0) {
    const auto [term_at, kill_at] = times_.Get();
    const paxos::Instant next = times_.HasEndingBegun() ? kill_at : std::min(term_at, kill_at);
    const std::chrono::nanoseconds span =
        std::max<paxos::Duration>(paxos::TimerSpan(next - paxos::net::Now()), milliseconds{1});
    timer.it_value = {span / std::chrono::seconds{1}, (span % std::chrono::seconds{1}).count()};
  }
  timerfd_settime(timer_, 0, &timer, nullptr);
}

void Keeper::FollowEndTimes() {
  const paxos::Instant now = paxos::net::Now();
  if (!IsTimeUp() && now >= times_.Get().term_at && times_.BeginEnding())
    family_.Signal({SIGTERM, SIGCONT});
  if (IsTimeUp()) HangUp();
}

void Keeper::HangUp() {
  close(lockctl_);
  lockctl_ = -1;
  look_again_after_ = kLookAgainFirst;
}

// A command that is stopped hears of the signal only when it goes on.
void Keeper::OnSignals() {
  signalfd_siginfo come{};
  while (read(signals_, &come, sizeof come) > 0) {
    if (come.ssi_signo == SIGCHLD) continue;
    family_.Signal({static_cast<int>(come.ssi_signo), SIGCONT});
  }
}

// All that wait share one search, or a burst of SIGWINCH would hold up a TERM.
void Keeper::OnMessages() {
  std::vector<int> signals;
  for (int signal = 0; recv(lockctl_, &signal, sizeof signal, MSG_DONTWAIT) > 0;)
    signals.push_back(signal);
  if (signals.empty()) return HangUp();
  if (family_.Signal(signals)) return;
  for (const int signal : signals) Reply(signal);
  kill(getppid(), SIGCHLD);
}

// Whoever reads from a terminal that another group has is stopped until it gets it. If lockctl has
// none to give either, the shell's `fg` will bring it.
void Keeper::OfferTerminal() {
  if (!wants_terminal_ || !terminal_.LendTo(command_)) return;
  wants_terminal_ = false;
  kill(-command_, SIGCONT);
}

// Besides the command there are those whom it left behind, in its group or not.
void Keeper::Reap() {
  int status = 0;
  for (pid_t pid = 0; (pid = waitpid(-1, &status, WNOHANG | WUNTRACED | WCONTINUED)) > 0;) {
    if (WIFSTOPPED(status))
      wants_terminal_ |= WSTOPSIG(status) == SIGTTIN || WSTOPSIG(status) == SIGTTOU;
    else if (WIFCONTINUED(status))
      wants_terminal_ &= pid != command_;
    else if (pid == command_)
      status_ = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
  }
  OfferTerminal();
}

bool Keeper::HasEnded() {
  Reap();
  if (!status_) return false;
  if (kill(-command_, 0) != 0 && errno == ESRCH) family_.SetGroup(0);
  if (family_.IsAnybodyLeft()) return false;
  Reap();  // who ended last; whoever looks for its number must not find it any more
  return true;
}

}  // namespace

void KeepCommand(int lockctl, EndTimes& times, std::vector<std::string> command) noexcept {
  _exit(Keeper(lockctl, times).Run(std::move(command)));
}

}  // namespace lockservice
