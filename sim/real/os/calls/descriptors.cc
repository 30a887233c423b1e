// The calls that take any descriptor, and those that wait for descriptors.
#include <fcntl.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cstdarg>

#include "sim/real/os/calls/calls.h"
#include "sim/real/os/socket.h"

namespace paxos::sim::os {
namespace {

// Null for real descriptors, and for files.
Description* StreamOf(int fd) {
  Description* const description = CallingProcess().descriptors.Find(fd);
  return description == nullptr || typeid(*description) == typeid(OpenFile) ? nullptr : description;
}

long WriteAny(int fd, std::string_view bytes) {
  if (Description* const stream = StreamOf(fd))
    return RaisingSigpipe(Blocking(*stream, [&] { return stream->Write(bytes); }));
  if (const auto* const file = DescriptionOf<OpenFile>(fd)) return WriteFile(fd, *file, bytes, -1);
  if (fd == STDOUT_FILENO || fd == STDERR_FILENO) {
    kernel().Say(CallingProcess(), bytes);
    return static_cast<long>(bytes.size());
  }
  const long written = ::write(fd, bytes.data(), bytes.size());
  return written < 0 ? -errno : written;
}

// After the real call.
int Duplicated(int fd, int copy) {
  DescriptorTable& table = CallingProcess().descriptors;
  if (copy < 0 || copy == fd) return copy;
  if (Description* const description = table.Find(fd))
    table.Set(copy, description->shared_from_this());
  else
    table.Close(copy);
  return copy;
}

int ReadyOf(std::span<pollfd> watched) {
  int ready = 0;
  for (pollfd& each : watched) {
    const Description* const stream = StreamOf(each.fd);
    const std::uint32_t events = stream != nullptr ? stream->Events() : POLLIN | POLLOUT;
    const int wanted = each.fd < 0 ? 0 : each.events | POLLERR | POLLHUP;
    each.revents = static_cast<short>(events & static_cast<std::uint32_t>(wanted));
    if (each.revents != 0) ++ready;
  }
  return ready;
}

}  // namespace

void LinkDescriptorCalls() {}

bool HasFreeDescriptor() {
  const int limit = CallingMachine().descriptors_max;
  if (limit == std::numeric_limits<int>::max()) return true;
  for (int fd = 0; fd < limit; ++fd)
    if (::fcntl(fd, F_GETFD) < 0) return true;
  return false;
}

int NewDescriptor(const std::shared_ptr<Description>& description, int flags) {
  if (!HasFreeDescriptor()) return -EMFILE;
  const int fd = ::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0);
  if (fd < 0) return -errno;
  description->is_blocking = (flags & O_NONBLOCK) == 0;
  CallingProcess().descriptors.Set(fd, description);
  return fd;
}

extern "C" {

ssize_t read(int fd, void* into, size_t count) {
  PAXOS_UNLESS_SIMULATED(read, fd, into, count);
  Description* const stream = StreamOf(fd);
  if (stream == nullptr) return read(fd, into, count);
  return WithErrno(Blocking(*stream, [&] {
    return stream->Read({static_cast<char*>(into), count});
  }));
}

ssize_t __read_chk(int fd, void* into, size_t count, size_t /*room*/) {  // NOLINT
  return read(fd, into, count);
}

ssize_t readv(int fd, const iovec* parts, int count) {
  if (!IsSimulated() || StreamOf(fd) == nullptr) return PAXOS_REAL(readv)(fd, parts, count);
  return count > 0 ? read(fd, parts->iov_base, parts->iov_len) : 0;
}

ssize_t write(int fd, const void* bytes, size_t count) {
  PAXOS_UNLESS_SIMULATED(write, fd, bytes, count);
  return WithErrno(WriteAny(fd, {static_cast<const char*>(bytes), count}));
}

ssize_t writev(int fd, const iovec* parts, int count) {
  PAXOS_UNLESS_SIMULATED(writev, fd, parts, count);
  std::string bytes;
  for (const iovec& part : std::span(parts, static_cast<std::size_t>(count)))
    bytes.append(static_cast<const char*>(part.iov_base), part.iov_len);
  return WithErrno(WriteAny(fd, bytes));
}

int close(int fd) {
  PAXOS_UNLESS_SIMULATED(close, fd);
  CallingProcess().descriptors.Close(fd);
  return close(fd);
}

int close_range(unsigned first, unsigned last, int flags) noexcept {
  PAXOS_UNLESS_SIMULATED(close_range, first, last, flags);
  if (flags == 0) CallingProcess().descriptors.CloseRange(first, last);
  return close_range(first, last, flags);
}

int dup(int fd) noexcept { return fcntl(fd, F_DUPFD, 0); }

int dup2(int fd, int copy) noexcept {
  PAXOS_UNLESS_SIMULATED(dup2, fd, copy);
  return Duplicated(fd, dup2(fd, copy));
}

int fcntl(int fd, int command, ...) {
  va_list arguments;
  va_start(arguments, command);
  const long argument = va_arg(arguments, long);
  va_end(arguments);
  PAXOS_UNLESS_SIMULATED(fcntl, fd, command, argument);
  if (command == F_DUPFD || command == F_DUPFD_CLOEXEC)
    return HasFreeDescriptor() ? Duplicated(fd, fcntl(fd, command, argument)) : WithErrno(-EMFILE);
  Description* const stream = StreamOf(fd);
  if (stream == nullptr || (command != F_GETFL && command != F_SETFL))
    return fcntl(fd, command, argument);
  if (command == F_GETFL) return stream->is_blocking ? O_RDWR : O_RDWR | O_NONBLOCK;
  stream->is_blocking = (argument & O_NONBLOCK) == 0;
  return 0;
}
int fcntl64(int fd, int command, ...) __attribute__((alias("fcntl")));

int ioctl(int fd, unsigned long request, ...) noexcept {
  va_list arguments;
  va_start(arguments, request);
  int* const value = va_arg(arguments, int*);
  va_end(arguments);
  PAXOS_UNLESS_SIMULATED(ioctl, fd, request, value);
  Description* const stream = StreamOf(fd);
  if (stream == nullptr) return ioctl(fd, request, value);
  const auto* const socket = dynamic_cast<Socket*>(stream);
  if (request == FIONBIO)
    stream->is_blocking = *value == 0;
  else if (socket != nullptr && request == FIONREAD)
    *value = static_cast<int>(socket->unread_bytes());
  else if (socket != nullptr && request == TIOCOUTQ)
    *value = static_cast<int>(socket->unacknowledged_bytes());
  else
    return WithErrno(-ENOTTY);
  return 0;
}

// ---- pipes and counters -------------------------------------------------------------------------

int pipe2(int ends[2], int flags) noexcept {
  PAXOS_UNLESS_SIMULATED(pipe2, ends, flags);
  const auto [reads, writes] = MakePipe();
  const int first = NewDescriptor(reads, flags);
  if (first < 0) return WithErrno(first);
  const int second = NewDescriptor(writes, flags);
  if (second < 0) {
    CallingProcess().descriptors.Close(first);
    close(first);
    return WithErrno(second);
  }
  ends[0] = first;
  ends[1] = second;
  return 0;
}

int pipe(int ends[2]) noexcept { return pipe2(ends, 0); }

int eventfd(unsigned count, int flags) noexcept {
  PAXOS_UNLESS_SIMULATED(eventfd, count, flags);
  return WithErrno(NewDescriptor(std::make_shared<Counter>(count), flags));
}

int eventfd_read(int fd, eventfd_t* count) { return read(fd, count, sizeof *count) < 0 ? -1 : 0; }
int eventfd_write(int fd, eventfd_t count) { return write(fd, &count, sizeof count) < 0 ? -1 : 0; }

// ---- waiting ------------------------------------------------------------------------------------

int poll(pollfd* watched, nfds_t count, int milliseconds) {
  PAXOS_UNLESS_SIMULATED(poll, watched, count, milliseconds);
  kernel().scheduler.Spend();
  for (const Time until = AfterMilliseconds(milliseconds);;) {
    const int ready = ReadyOf({watched, count});
    if (ready > 0 || kernel().scheduler.now() >= until) return ready;
    for (const pollfd& each : std::span(watched, count))
      if (Description* const stream = StreamOf(each.fd)) stream->AddWaiter();
    kernel().scheduler.Block(until);
  }
}

int __poll_chk(pollfd* watched, nfds_t count, int milliseconds, size_t /*room*/) {  // NOLINT
  return poll(watched, count, milliseconds);
}

int epoll_create1(int flags) noexcept {
  PAXOS_UNLESS_SIMULATED(epoll_create1, flags);
  return WithErrno(NewDescriptor(std::make_shared<Epoll>(), 0));
}

int epoll_create(int /*size*/) noexcept { return epoll_create1(0); }

int epoll_ctl(int set, int operation, int fd, epoll_event* event) noexcept {
  PAXOS_UNLESS_SIMULATED(epoll_ctl, set, operation, fd, event);
  auto* const epoll = DescriptionOf<Epoll>(set);
  Description* const target = StreamOf(fd);
  if (epoll == nullptr || target == nullptr) return WithErrno(epoll == nullptr ? -EBADF : -EPERM);
  return WithErrno(epoll->Control(operation, fd, *target, event));
}

int epoll_wait(int set, epoll_event* events, int most, int milliseconds) {
  PAXOS_UNLESS_SIMULATED(epoll_wait, set, events, most, milliseconds);
  auto* const epoll = DescriptionOf<Epoll>(set);
  if (epoll == nullptr) return WithErrno(-EBADF);
  const std::shared_ptr<Description> kept = epoll->shared_from_this();
  kernel().scheduler.Spend();
  kernel().scheduler.MayYield();
  for (const Time until = AfterMilliseconds(milliseconds);;) {
    const int ready = epoll->Collect({events, static_cast<std::size_t>(most)});
    if (ready > 0 || kernel().scheduler.now() >= until) return ready;
    epoll->AddWaiter();
    kernel().scheduler.Block(until);
  }
}

}  // extern "C"
}  // namespace paxos::sim::os
