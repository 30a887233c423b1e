#include "lockservice/lockctl/signals.h"

#include <csignal>
#include <string>
#include <vector>

#include "lockservice/lockctl/keeper/child.h"
#include "lockservice/lockctl/lockctl.h"

namespace lockservice {
namespace {

void (*pipe_handler)(int) = SIG_DFL;

std::vector<int> CaughtSignals() {
  std::vector<int> signals = {SIGHUP,  SIGINT,  SIGQUIT,   SIGUSR1, SIGUSR2,  SIGALRM,
                              SIGTERM, SIGCONT, SIGTSTP,   SIGURG,  SIGXCPU,  SIGXFSZ,
                              SIGPWR,  SIGPROF, SIGVTALRM, SIGIO,   SIGWINCH, SIGCHLD};
  for (int signal = SIGRTMIN; signal <= SIGRTMAX; ++signal) signals.push_back(signal);
  std::erase_if(signals, [](int signal) { return signal != SIGCHLD && IsIgnored(signal); });
  return signals;
}

// What these do to a process that does not catch them is nothing (or stopping it).
bool IsHarmless(int signal) {
  return signal == SIGCONT || signal == SIGURG || signal == SIGWINCH || signal == SIGTSTP;
}

}  // namespace

bool IsIgnored(int signal) {
  struct sigaction action {};
  return sigaction(signal, nullptr, &action) == 0 && action.sa_handler == SIG_IGN;
}

void IgnorePipeSignal() { pipe_handler = std::signal(SIGPIPE, SIG_IGN); }
void RestorePipeSignal() { std::signal(SIGPIPE, pipe_handler); }

// Whoever started this process may have blocked SIGCHLD, which tells it that the command has ended.
SignalDesk::SignalDesk(paxos::net::Runtime& runtime) {
  sigset_t child;
  sigemptyset(&child);
  sigaddset(&child, SIGCHLD);
  sigprocmask(SIG_UNBLOCK, &child, nullptr);
  runtime.OnSignals(CaughtSignals(), [this](int signal) { OnSignal(signal); });
}

// SIGCHLD does nothing but wake the loop.
void SignalDesk::OnSignal(int signal) {
  if (signal == SIGCHLD) return;
  if (child_ != nullptr) return Forward(signal);
  if (!pending_ && !IsHarmless(signal)) pending_ = signal;
}

// One that is stopped hears of the signal only when it goes on.
void SignalDesk::Forward(int signal) const {
  child_->Signal(signal, "may not send signal " + std::to_string(signal) + " to CMD");
  if (!IsHarmless(signal)) child_->Signal(SIGCONT);
}

}  // namespace lockservice
