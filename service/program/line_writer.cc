#include "service/program/line_writer.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <string_view>
#include <system_error>
#include <utility>

#include "paxos/base/threads.h"

namespace paxos::cli {
namespace {

void AwaitRoom(int fd) {
  pollfd wanted{fd, POLLOUT, 0};
  ::poll(&wanted, 1, -1);
}

bool HasRoom(int fd) {
  pollfd wanted{fd, POLLOUT, 0};
  return ::poll(&wanted, 1, 0) == 1 && wanted.revents == POLLOUT;
}

// With its end, so that empty lines count as well.
std::size_t SizeOf(const std::string& line) { return line.size() + 1; }

// How much of `text` was written: less than all only after an error. Whoever shares the descriptor
// may have made it non-blocking.
std::size_t WriteAll(int fd, std::string_view text) {
  std::size_t written = 0;
  while (written < text.size()) {
    const ssize_t size = ::write(fd, text.data() + written, text.size() - written);
    if (size > 0)
      written += static_cast<std::size_t>(size);
    else if (size < 0 && errno == EAGAIN)
      AwaitRoom(fd);
    else if (size == 0 || errno != EINTR)
      break;
  }
  return written;
}

// What a process has inherited or got by dup2 stays open at exec. So this is a socket or a file
// that has got the number since the program closed its standard error.
bool IsNoLongerStandardError(int fd) { return fd == STDERR_FILENO && ::fcntl(fd, F_GETFD) != 0; }

bool StartWriter(const std::function<void()>& run) try {
  paxos::detail::StartThread("q-output", run).detach();
  return true;
} catch (const std::system_error&) {
  return false;
}

}  // namespace

struct LineWriter::Shared {
  Shared(int file, std::size_t max, GapLine make_gap_line)
      : fd(file), bytes_max(max), gap_line(std::move(make_gap_line)) {}

  void Run();
  void WriteNext(std::unique_lock<std::timed_mutex>& lock);
  [[nodiscard]] bool IsDone() const { return lines.empty() && !is_writing; }
  [[nodiscard]] std::string TextOf(const std::string& line, std::uint64_t missing) const;

  const int fd;
  const std::size_t bytes_max;
  const GapLine gap_line;
  // Guards what follows; never held while writing. Timed: a thread that runs out of memory with it
  // in its hands flushes before the process aborts.
  std::timed_mutex mutex;
  std::condition_variable_any changed;
  std::deque<std::string> lines;
  std::size_t bytes = 0;      // of `lines`
  std::uint64_t dropped = 0;  // since the last line that was written
  bool has_thread = false;
  bool is_writing = false;
  bool is_torn = false;  // the last write ended inside a line
  bool is_over = false;
};

std::string LineWriter::Shared::TextOf(const std::string& line, std::uint64_t missing) const {
  std::string text = is_torn ? "\n" : "";
  if (missing > 0) text += gap_line(missing) + '\n';
  return text + line + '\n';
}

void LineWriter::Shared::WriteNext(std::unique_lock<std::timed_mutex>& lock) {
  const std::string line = std::move(lines.front());
  lines.pop_front();
  bytes -= SizeOf(line);
  const std::uint64_t missing = std::exchange(dropped, 0);
  const std::string text = TextOf(line, missing);
  is_writing = true;
  lock.unlock();
  const std::size_t written = IsNoLongerStandardError(fd) ? 0 : WriteAll(fd, text);
  lock.lock();
  is_writing = false;
  if (written > 0) is_torn = written < text.size();
  if (written < text.size()) dropped += missing + 1;
}

void LineWriter::Shared::Run() {
  std::unique_lock lock(mutex);
  for (;;) {
    changed.wait(lock, [this] { return !lines.empty() || is_over; });
    if (is_over) return;
    WriteNext(lock);
    if (lines.empty()) changed.notify_all();
  }
}

LineWriter::LineWriter(int fd, std::string name, std::size_t bytes_max)
    : LineWriter(fd, bytes_max, [name = std::move(name)](std::uint64_t missing) {
        return name + ": lines missing here: " + std::to_string(missing) +
               "; nobody read them in time, or they could not be written";
      }) {}

LineWriter::LineWriter(int fd, std::size_t bytes_max, GapLine gap_line)
    : shared_(std::make_shared<Shared>(fd, bytes_max, std::move(gap_line))) {}

LineWriter::~LineWriter() {
  const std::lock_guard lock(shared_->mutex);
  shared_->is_over = true;
  shared_->changed.notify_all();
}

// A process that the system gives no thread writes what the descriptor takes at once.
void LineWriter::Write(std::string line) {
  std::unique_lock lock(shared_->mutex);
  shared_->bytes += SizeOf(line);
  shared_->lines.push_back(std::move(line));
  for (; shared_->bytes > shared_->bytes_max && shared_->lines.size() > 1; ++shared_->dropped) {
    shared_->bytes -= SizeOf(shared_->lines.front());
    shared_->lines.pop_front();
  }
  if (!shared_->has_thread)
    shared_->has_thread = StartWriter([shared = shared_] { shared->Run(); });
  while (!shared_->has_thread && !shared_->lines.empty() && HasRoom(shared_->fd))
    shared_->WriteNext(lock);
  shared_->changed.notify_all();
}

bool LineWriter::Flush(std::chrono::milliseconds at_most) {
  std::unique_lock lock(shared_->mutex, at_most);
  if (!lock) return false;
  const bool is_done =
      shared_->changed.wait_for(lock, at_most, [this] { return shared_->IsDone(); });
  return is_done && shared_->dropped == 0;
}

}  // namespace paxos::cli
