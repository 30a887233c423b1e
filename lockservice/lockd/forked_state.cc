#include "lockservice/lockd/forked_state.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace lockservice {

using paxos::ErrorCode;
using paxos::Status;

namespace {

constexpr std::size_t kPieceBytes = 1024 * 1024;

// The others need the processor more.
constexpr int kNiceness = 10;

// ---- the copy -----------------------------------------------------------------------------------

bool WriteAll(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = write(fd, bytes.data(), bytes.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return false;
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  return true;
}

// If memory runs out, the service must live, and the next snapshot may fit.
void BeFirstToGo() {
  const int file = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
  if (file < 0) return;
  static_cast<void>(WriteAll(file, "1000"));
  close(file);
}

// close_range needs Linux 5.9, and some containers forbid it.
void CloseAllBut(int kept) {
  const auto out = static_cast<unsigned>(kept);
  if (out > 3) close_range(3, out - 1, 0);
  if (close_range(out + 1, ~0U, 0) == 0) return;
  const int end = getdtablesize();
  for (int fd = 3; fd < end; ++fd)
    if (fd != kept) close(fd);
}

// It has one thread, no file but the pipe, and ends with the process that it is a copy of. No
// exception may leave: the destructors of the server would run in the copy.
[[noreturn]] void WriteDown(const paxos::StateMachine& machine, int pipe, pid_t parent) noexcept {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != parent) _exit(1);
  for (const int signal : {SIGTERM, SIGINT, SIGHUP}) std::signal(signal, SIG_IGN);
  CloseAllBut(pipe);
  static_cast<void>(nice(kNiceness));
  BeFirstToGo();
  const std::string state = machine.Snapshot();
  const std::uint64_t size = state.size();
  std::array<char, sizeof(size)> header{};
  std::memcpy(header.data(), &size, sizeof(size));
  const bool is_written = WriteAll(pipe, {header.data(), header.size()}) && WriteAll(pipe, state);
  _exit(is_written ? 0 : 1);
}

// ---- who reads it -------------------------------------------------------------------------------

class ForkedState final : public paxos::FrozenState {
 public:
  ForkedState(pid_t writer, int pipe) : writer_(writer), pipe_(pipe) {}
  ForkedState(const ForkedState&) = delete;
  ForkedState& operator=(const ForkedState&) = delete;

  ~ForkedState() override {
    close(pipe_);
    kill(writer_, SIGKILL);
    while (waitpid(writer_, nullptr, 0) < 0 && errno == EINTR) {
    }
  }

  Status WriteTo(const Sink& sink) override {
    std::uint64_t left = 0;
    std::array<char, sizeof(left)> header{};
    if (Read(header.data(), header.size()) != header.size()) return CutOff();
    std::memcpy(&left, header.data(), sizeof(left));
    std::string piece;
    while (left > 0) {
      piece.resize(std::min<std::uint64_t>(left, kPieceBytes));
      if (Read(piece.data(), piece.size()) != piece.size()) return CutOff();
      if (Status taken = sink(piece); !taken.ok()) return taken;
      left -= piece.size();
    }
    return Status::Ok();
  }

 private:
  static Status CutOff() {
    return {ErrorCode::kUnavailable,
            "the process that writes the state down has ended too soon (out of memory?)"};
  }

  [[nodiscard]] std::size_t Read(char* bytes, std::size_t count) const {
    std::size_t done = 0;
    while (done < count) {
      const ssize_t more = read(pipe_, bytes + done, count - done);
      if (more < 0 && errno == EINTR) continue;
      if (more <= 0) break;
      done += static_cast<std::size_t>(more);
    }
    return done;
  }

  const pid_t writer_;
  const int pipe_;
};

class NoState final : public paxos::FrozenState {
 public:
  explicit NoState(int error)
      : why_(ErrorCode::kUnavailable,
             std::string("no process could be made to write the state down: ") + strerror(error)) {}
  Status WriteTo(const Sink& /*sink*/) override { return why_; }

 private:
  const Status why_;
};

}  // namespace

std::unique_ptr<paxos::FrozenState> ForkState(const paxos::StateMachine& machine) {
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return std::make_unique<NoState>(errno);
  const pid_t parent = getpid();
  const pid_t writer = fork();
  const int error = errno;
  if (writer == 0) WriteDown(machine, ends[1], parent);
  close(ends[1]);
  if (writer > 0) return std::make_unique<ForkedState>(writer, ends[0]);
  close(ends[0]);
  return std::make_unique<NoState>(error);
}

}  // namespace lockservice
