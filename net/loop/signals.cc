#include "net/loop/signals.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <system_error>

namespace paxos::net {
namespace {

// The end of the pipe that signal handlers write to.
std::atomic<int> g_write_end = -1;
static_assert(std::atomic<int>::is_always_lock_free);

std::atomic<pid_t> g_owner = 0;
std::array<struct sigaction, NSIG> g_replaced{};

struct sigaction& ReplacedFor(int signal) {
  return g_replaced[static_cast<std::size_t>(signal)];
}

// A forked child has this handler and the pipe too, but its signals are not the parent's.
extern "C" void WriteSignal(int signal) {
  const int kept = errno;
  if (::getpid() == g_owner) {
    const auto number = static_cast<unsigned char>(signal);
    static_cast<void>(::write(g_write_end, &number, 1));
  } else {
    ::sigaction(signal, &ReplacedFor(signal), nullptr);
    static_cast<void>(::raise(signal));
  }
  errno = kept;
}

bool IsOurs(int signal) {
  struct sigaction present {};
  return ::sigaction(signal, nullptr, &present) == 0 && present.sa_handler == WriteSignal;
}

}  // namespace

Signals::Signals(std::function<void(int)> handler) : handler_(std::move(handler)) {
  int ends[2];
  if (::pipe2(ends, O_NONBLOCK | O_CLOEXEC) != 0)
    throw std::system_error(errno, std::system_category(), "pipe2");
  read_end_ = ends[0];
  write_end_ = ends[1];
  g_owner = ::getpid();
  g_write_end = write_end_;
}

bool Signals::IsTaken() { return g_write_end >= 0 && g_owner == ::getpid(); }

Signals::Signals(detail::Descriptors& loop, std::function<void(int)> handler)
    : Signals(std::move(handler)) {
  descriptor_.WatchOrThrow(loop, read_end_, [this](detail::Ready ready) {
    descriptor_.Await(ready);
    Read();
  });
  descriptor_.Await(detail::Ready::kToRead);
}

Signals::~Signals() {
  for (const int signal : signals_)
    if (IsOurs(signal)) ::sigaction(signal, &ReplacedFor(signal), nullptr);
  g_write_end = -1;
  descriptor_.Forget();
  ::close(read_end_);
  ::close(write_end_);
}

void Signals::Add(int signal) {
  struct sigaction action {};
  action.sa_handler = WriteSignal;
  ::sigfillset(&action.sa_mask);
  action.sa_flags = SA_RESTART;  // it interrupts the program's own threads
  if (IsOurs(signal) || ::sigaction(signal, &action, &ReplacedFor(signal)) == 0)
    signals_.insert(signal);
}

void Signals::Read() {
  unsigned char number = 0;
  while (::read(read_end_, &number, 1) == 1) {
    const auto handler = handler_;  // which may set another one
    handler(number);
  }
}

}  // namespace paxos::net
