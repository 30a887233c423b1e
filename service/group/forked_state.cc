#include "service/group/forked_state.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstring>
#include <exception>
#include <fstream>
#include <string>
#include <string_view>

#include "net/loop/control_groups.h"

namespace paxos::service::detail {

namespace {

constexpr std::size_t kPieceBytes = 1024 * 1024;

// The others need the processor more.
constexpr int kNiceness = 10;

// How often a reader that waits asks whether the state is still wanted.
constexpr std::chrono::milliseconds kAskSinkEvery{100};

// A copy may be silent until it has the whole state, and on a busy machine it gets a tenth of a
// core.
std::chrono::milliseconds UsualSilenceMax() {
  constexpr long kKiBPerSecond = 4096;
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  return std::chrono::seconds{30 + usage.ru_maxrss / kKiBPerSecond};
}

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

bool WriteSize(int pipe, std::uint64_t size) {
  std::array<char, sizeof(size)> header{};
  std::memcpy(header.data(), &size, sizeof(size));
  return WriteAll(pipe, {header.data(), header.size()});
}

// Each piece follows its size, and one without bytes ends the state.
bool WritePiece(int pipe, std::string_view piece) {
  return WriteSize(pipe, piece.size()) && WriteAll(pipe, piece);
}

// In place of a size. A piece follows with the failure's code, its reason and its message.
constexpr std::uint64_t kFailureFollows = UINT64_MAX;

void WriteFailure(int pipe, const Status& why) {
  const std::string head{static_cast<char>(why.code()), static_cast<char>(why.reason())};
  if (WriteSize(pipe, kFailureFollows)) WritePiece(pipe, head + why.message());
}

// An abort would run the program's handlers for a crash.
Status WritePieces(const StateMachine& machine, int pipe) {
  try {
    return machine.SaveTo([pipe](std::string_view piece) {
      if (piece.empty() || WritePiece(pipe, piece)) return Status::Ok();
      return Status(ErrorCode::kIo, "");  // nobody reads any more
    });
  } catch (const std::exception& error) {
    return {ErrorCode::kInternal, error.what()};
  }
}

// It has one thread, no file but the pipe, and ends with the process that it is a copy of. No
// exception may leave: the destructors of the server would run in the copy.
[[noreturn]] void WriteDown(const StateMachine& machine, const ForkOptions& options, int pipe,
                            pid_t parent) noexcept {
  if (options.prepare_copy != nullptr) options.prepare_copy();
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != parent) _exit(1);
  for (const int signal : {SIGTERM, SIGINT, SIGHUP}) std::signal(signal, SIG_IGN);
  CloseAllBut(pipe);
  static_cast<void>(nice(kNiceness));
  if (options.is_first_to_go) BeFirstToGo();
  const Status written = WritePieces(machine, pipe);
  if (!written.ok()) WriteFailure(pipe, written);
  _exit(written.ok() && WritePiece(pipe, {}) ? 0 : 1);
}

// ---- who reads it -------------------------------------------------------------------------------

class ForkedState final : public FrozenState {
 public:
  ForkedState(pid_t writer, int pipe, std::chrono::milliseconds silence_max)
      : writer_(writer), pipe_(pipe), silence_max_(silence_max) {}
  ForkedState(const ForkedState&) = delete;
  ForkedState& operator=(const ForkedState&) = delete;

  ~ForkedState() override {
    close(pipe_);
    kill(writer_, SIGKILL);
    while (waitpid(writer_, nullptr, 0) < 0 && errno == EINTR) {
    }
  }

  Status WriteTo(const Sink& sink) override {
    for (;;) {
      const Result<std::uint64_t> size = ReadSize(sink);
      if (!size) return size.error();
      if (*size == 0) return Status::Ok();
      if (*size == kFailureFollows) return ReadFailure(sink);
      if (Status passed = PassOn(*size, sink); !passed.ok()) return passed;
    }
  }

 private:
  Result<std::uint64_t> ReadSize(const Sink& sink) const {
    std::uint64_t size = 0;
    std::array<char, sizeof(size)> header{};
    if (Status got = Read(header.data(), header.size(), sink); !got.ok()) return got;
    std::memcpy(&size, header.data(), sizeof(size));
    return size;
  }

  Status ReadFailure(const Sink& sink) const {
    const Result<std::uint64_t> size = ReadSize(sink);
    if (!size) return size.error();
    std::string why(*size, '\0');
    if (Status got = Read(why.data(), why.size(), sink); !got.ok()) return got;
    return Status(static_cast<ErrorCode>(why[0]), why.substr(2))
        .WithReason(static_cast<ErrorReason>(why[1]));
  }

  Status PassOn(std::uint64_t left, const Sink& sink) const {
    std::string piece;
    while (left > 0) {
      piece.resize(std::min<std::uint64_t>(left, kPieceBytes));
      if (Status got = Read(piece.data(), piece.size(), sink); !got.ok()) return got;
      if (Status taken = sink(piece); !taken.ok()) return taken;
      left -= piece.size();
    }
    return Status::Ok();
  }

  static Status CutOff() {
    return {ErrorCode::kUnavailable,
            "the process that writes the state down has ended too soon (out of memory?)"};
  }

  // It counts its waits and reads no clock: a pause of the whole server is not the copy's fault.
  Status AwaitBytes(const Sink& sink) const {
    for (std::chrono::milliseconds waited{}; waited < silence_max_; waited += kAskSinkEvery) {
      pollfd readable{pipe_, POLLIN, 0};
      if (poll(&readable, 1, static_cast<int>(kAskSinkEvery.count())) > 0) return Status::Ok();
      if (Status wanted = sink({}); !wanted.ok()) return wanted;
    }
    return {ErrorCode::kTimeout, "the process that writes the state down was silent for " +
                                     std::to_string(silence_max_ / std::chrono::seconds{1}) +
                                     " s, and is given up"};
  }

  Status Read(char* bytes, std::size_t count, const Sink& sink) const {
    for (std::size_t done = 0; done < count;) {
      if (Status ready = AwaitBytes(sink); !ready.ok()) return ready;
      const ssize_t more = read(pipe_, bytes + done, count - done);
      if (more < 0 && errno == EINTR) continue;
      if (more <= 0) return CutOff();
      done += static_cast<std::size_t>(more);
    }
    return Status::Ok();
  }

  const pid_t writer_;
  const int pipe_;
  const std::chrono::milliseconds silence_max_;
};

class NoState final : public FrozenState {
 public:
  explicit NoState(int error)
      : why_(ErrorCode::kUnavailable,
             std::string("no process could be made to write the state down: ") + strerror(error)) {}
  Status WriteTo(const Sink& /*sink*/) override { return why_; }

 private:
  const Status why_;
};

}  // namespace

bool IsKilledAsAGroup(const std::string& root) {
  return std::ranges::any_of(net::detail::FoldersOfControlGroups(root), [](const auto& folder) {
    return std::ifstream(folder + "/memory.oom.group").get() == '1';
  });
}

std::unique_ptr<FrozenState> ForkState(const StateMachine& machine, const ForkOptions& options) {
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return std::make_unique<NoState>(errno);
  const pid_t parent = getpid();
  const pid_t writer = fork();
  const int error = errno;
  if (writer == 0) WriteDown(machine, options, ends[1], parent);
  close(ends[1]);
  const auto silence_max = options.silence_max.value_or(UsualSilenceMax());
  if (writer > 0) return std::make_unique<ForkedState>(writer, ends[0], silence_max);
  close(ends[0]);
  return std::make_unique<NoState>(error);
}

}  // namespace paxos::service::detail
