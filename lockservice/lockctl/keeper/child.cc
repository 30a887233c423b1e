#include "lockservice/lockctl/keeper/child.h"

#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <system_error>

#include "lockservice/lockctl/keeper/keeper.h"
#include "lockservice/lockctl/keeper/terminal.h"
#include "lockservice/lockctl/lockctl.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Status;

namespace {

// The keeper answers within milliseconds. Whoever stops it must not stop lockctl too.
constexpr timeval kReplyPatience{1, 0};

std::system_error SystemError(const char* what) { return {errno, std::generic_category(), what}; }

}  // namespace

// This process is a subreaper for the case that the keeper is killed. `foo & exec lockctl run ...`
// gives it children that are not the command's.
Child::Child(const std::vector<std::string>& command)
    : rest_(Daemons::kIncluded, Children()), terminal_(getpgrp()) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
    throw SystemError("socketpair");
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  keeper_pid_ = fork();
  if (keeper_pid_ == 0) {
    close(ends[0]);
    KeepCommand(ends[1], end_times_, command);
  }
  keeper_ = ends[0];
  close(ends[1]);
  if (keeper_pid_ < 0) throw SystemError("fork");
  setpgid(keeper_pid_, keeper_pid_);  // in both processes, since either may come first
  setsockopt(keeper_, SOL_SOCKET, SO_RCVTIMEO, &kReplyPatience, sizeof kReplyPatience);
}

// The keeper kills the command and ends when the socket closes.
Child::~Child() {
  close(keeper_);
  if (keeper_pid_ == 0) return;
  kill(keeper_pid_, SIGCONT);
  while (waitpid(keeper_pid_, nullptr, 0) < 0 && errno == EINTR) {
  }
}

Status Child::Start(const Environment& extra) {
  std::string variables;
  for (const auto& [name, value] : extra) variables += name + '=' + value + '\0';
  // Others of this process's group may want the terminal that the command has. They are stopped,
  // and who keeps the lock must not be.
  for (int signal : {SIGTTIN, SIGTTOU}) std::signal(signal, SIG_IGN);
  const ssize_t sent = send(keeper_, variables.data(), variables.size(), MSG_NOSIGNAL);
  std::optional<int> reply;
  if (sent < 0) reply = -errno;
  while (!reply) reply = AwaitReply();  // it would start the command later otherwise
  if (*reply == -ETIME) return {ErrorCode::kTimeout, "lockctl was stopped or hung for too long"};
  if (*reply < 0)
    return {ErrorCode::kIo, std::string("start a process: ") + std::strerror(-*reply)};
  command_ = *reply;
  return Status::Ok();
}

// As keeper.h has it; none: it has not answered in time. Whoever has stopped the keeper did
// not mean that.
std::optional<int> Child::AwaitReply() const {
  if (keeper_pid_ != 0) kill(keeper_pid_, SIGCONT);
  int reply = 0;
  ssize_t size = -1;
  do size = recv(keeper_, &reply, sizeof reply, 0);
  while (size < 0 && errno == EINTR);
  if (size < 0 && errno == EAGAIN) return std::nullopt;
  if (size < 0) return -errno;
  return size == 0 ? -EPIPE : reply;
}

// A signal is dropped if hundreds wait before it. KILL needs no room in the socket.
void Child::Signal(int signal, const std::string& complaint) {
  if (is_rest_ours_) {
    if (!rest_.Kill() && !complaint.empty()) Say(complaint);
    return;
  }
  if (!complaint.empty()) complaints_[signal] = complaint;
  if (signal == SIGKILL)
    shutdown(keeper_, SHUT_WR);
  else
    send(keeper_, &signal, sizeof signal, MSG_NOSIGNAL | MSG_DONTWAIT);
  if (keeper_pid_ != 0) kill(keeper_pid_, SIGCONT);
}

// ECONNRESET comes once, ahead of the messages of a keeper that ended with a signal unread.
void Child::SayComplaints() {
  for (int signal = 0;;) {
    const ssize_t size = recv(keeper_, &signal, sizeof signal, MSG_DONTWAIT);
    if (size < 0 && errno == ECONNRESET) continue;
    if (size <= 0) return;
    if (const auto complaint = complaints_.extract(signal)) Say(complaint.mapped());
  }
}

void Child::Reap() {
  int status = 0;
  for (pid_t pid = 0; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
    if (pid == keeper_pid_)
      OnKeeperEnded(status);
    else
      rest_.ForgetStranger(pid);
  }
}

bool Child::HasEnded() {
  Reap();
  SayComplaints();
  return is_rest_ours_ ? HasRestEnded() : keeper_pid_ == 0;
}

// The command's group is known to be its own while a child of this process is in it. Whoever called
// lockctl gets the terminal back, which the keeper would have seen to.
bool Child::HasRestEnded() {
  siginfo_t unused{};
  const bool is_group_left =
      waitid(P_PGID, static_cast<id_t>(command_), &unused, WEXITED | WNOHANG | WNOWAIT) == 0;
  rest_.SetGroup(is_group_left ? command_ : 0);
  const bool is_anybody_left = rest_.IsAnybodyLeft();
  if (is_anybody_left) rest_.Kill();
  Reap();
  if (!is_anybody_left) terminal_.TakeBackFrom(command_, status_);
  return !is_anybody_left;
}

// If it was killed, the command dies with it; what the command started is this process's now.
void Child::OnKeeperEnded(int status) {
  keeper_pid_ = 0;
  is_rest_ours_ = WIFSIGNALED(status);
  status_ = is_rest_ours_ ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
  if (is_rest_ours_)
    Say("the process that ends the command if lockctl is killed was killed itself: the command is "
        "ended");
}

}  // namespace lockservice
