#include "sim/real/os/kernel.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "sim/machine/folders.h"
#include "sim/real/os/calls/calls.h"
#include "sim/real/os/guard.h"
#include "sim/real/os/memory.h"
#include "sim/world/chance.h"

namespace paxos::sim::os {
namespace {

constexpr std::uint32_t kNetworkAddress = 10U << 24;
constexpr Duration kEpoch = std::chrono::seconds{1'800'000'000};
constexpr rlim_t kDescriptorsMax = 4096;

// A turn passes much faster between threads that share a core, and that do not preempt each other.
void StayOnOneCore() {
  cpu_set_t cores;
  CPU_ZERO(&cores);
  CPU_SET(static_cast<std::size_t>(std::max(::sched_getcpu(), 0)), &cores);
  ::sched_setaffinity(0, sizeof cores, &cores);
  const sched_param no_priority{};
  ::sched_setscheduler(0, SCHED_BATCH, &no_priority);
}

// Every run begins with the same descriptors, limits and environment, whoever has started it.
void ForgetTheCaller(int output) {
  ::dup2(output, STDOUT_FILENO);
  ::dup2(output, STDERR_FILENO);
  ::dup2(::open("/dev/null", O_RDWR), STDIN_FILENO);
  for (int fd = STDERR_FILENO + 1; ::close_range(3, ~0U, 0) != 0 && fd < 1024; ++fd) ::close(fd);
  const rlimit descriptors{kDescriptorsMax, kDescriptorsMax};
  PAXOS_CHECK("LIMITS", ::setrlimit(RLIMIT_NOFILE, &descriptors) == 0, kDescriptorsMax);
  const rlimit no_cores{};
  ::setrlimit(RLIMIT_CORE, &no_cores);
  for (const int signal : {SIGTERM, SIGINT, SIGHUP, SIGPIPE}) std::signal(signal, SIG_DFL);
  ::clearenv();
  ::setenv("TMPDIR", "../tmp", 1);
  ::setenv("TZ", "UTC", 1);
  ::tzset();
}

[[noreturn]] void Direct(const KernelOptions& options, const std::function<std::string()>& director,
                         const std::string& folder, int output) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ForgetTheCaller(output);
  StayOnOneCore();
  std::filesystem::create_directory(folder + "/tmp");
  ReplaceCalls();
  PAXOS_CHECK("MEMORY", MapHeaps());
  current_mode = Mode::kKernel;
  running_kernel = new Kernel(options, folder);
  kernel().processes.BeginToWatch();
  GuardAgainstOtherCalls();
  const std::string result = director();
  kernel().processes.KillAll(nullptr);
  const bool is_told = ::ftruncate(STDERR_FILENO, 0) == 0 &&
                       std::fwrite(result.data(), 1, result.size(), stderr) == result.size();
  ::_exit(is_told ? 0 : 1);
}

std::string ContentOf(int fd) {
  std::string text(static_cast<std::size_t>(std::max<off_t>(::lseek(fd, 0, SEEK_END), 0)), '\0');
  text.resize(
      static_cast<std::size_t>(std::max<long>(::pread(fd, text.data(), text.size(), 0), 0)));
  return text;
}

// While it exists, a signal that would end this process ends the director instead. It is raised
// again at the end, when the run's folder is gone.
class PostponedEnd {
 public:
  PostponedEnd() {
    struct sigaction action {};
    action.sa_handler = [](int signal) {
      caught_ = signal;
      Watch(director_);
    };
    for (std::size_t i = 0; i < kSignals.size(); ++i) {
      ::sigaction(kSignals.at(i), nullptr, &before_.at(i));
      if (before_.at(i).sa_handler == SIG_DFL) ::sigaction(kSignals.at(i), &action, nullptr);
    }
  }
  ~PostponedEnd() {
    for (std::size_t i = 0; i < kSignals.size(); ++i)
      ::sigaction(kSignals.at(i), &before_.at(i), nullptr);
    if (caught_ != 0) std::raise(caught_);
  }
  PostponedEnd(const PostponedEnd&) = delete;
  PostponedEnd& operator=(const PostponedEnd&) = delete;

  // 0: there is none.
  static void Watch(int director) {
    director_ = director;
    if (caught_ != 0 && director > 0) ::syscall(SYS_kill, director, SIGKILL);
  }

 private:
  static constexpr std::array kSignals = {SIGINT, SIGTERM, SIGHUP};
  static inline volatile std::sig_atomic_t director_ = 0;
  static inline volatile std::sig_atomic_t caught_ = 0;
  std::array<struct sigaction, kSignals.size()> before_{};
};

}  // namespace

Kernel::Kernel(const KernelOptions& with, const std::string& in_folder)
    : options(with),
      folder(in_folder),
      scheduler(Chance(with.seed).KeyOf(Subject::kTurn), processes.director()),
      network(Chance(with.seed).KeyOf(Subject::kLatency), with.network),
      trace(in_folder),
      entropy(Chance(with.seed).KeyOf(Subject::kElection)) {}

Machine& Kernel::AddMachine(std::string name) {
  const Chance chance(options.seed);
  const auto number = static_cast<std::uint32_t>(machines.size() + 1);
  Random random = chance.Of(Subject::kClock, number);
  const Duration up = DurationBetween(random, std::chrono::minutes{1}, std::chrono::hours{1000});
  auto disk = std::make_unique<Disk>(folder + "/" + name, chance.KeyOf(Subject::kDisk, number),
                                     options.sync_time);
  Machine& machine = machines.emplace_back(Machine{.name = std::move(name),
                                                   .address = kNetworkAddress + number,
                                                   .disk = std::move(disk),
                                                   .clock = Clock(Instant{up}, 0),
                                                   .epoch = kEpoch - up});
  network.Assign(machine.address, machine);
  return machine;
}

bool Kernel::PowerOff(Machine& machine, Unsynced unsynced, Random draws) {
  machine.is_on = false;
  processes.KillAll(&machine);
  network.PowerOff(machine);
  return machine.disk->LosePower(unsynced, draws);
}

void Kernel::Say(Process& process, std::string_view text) {
  process.last_line = trace.Say(scheduler.now(), process.name, text);
  if (on_said) on_said(process);
}

// The director's standard error is a file in memory. It holds the result in the end, or else the
// director's last words.
Result<std::string> RunWithKernel(const KernelOptions& options,
                                  const std::function<std::string()>& director) {
  const PostponedEnd postponed;
  detail::Folders folders;
  const std::string folder = std::filesystem::canonical(folders.Named("run"));
  const int output = ::memfd_create("quorate-sim", 0);
  if (output < 0) return Status(ErrorCode::kIo, std::string("memfd_create: ") + strerror(errno));
  ::fcntl(output, F_SETFL, O_APPEND);
  std::fflush(nullptr);
  const int child = ::fork();
  if (child == 0) Direct(options, director, folder, output);
  PostponedEnd::Watch(child);
  int status = -1;
  while (child > 0 && ::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  PostponedEnd::Watch(0);
  std::string text = ContentOf(output);
  ::close(output);
  if (status == 0) return text;
  return Status(
      ErrorCode::kInternal,
      "the simulator itself has " + (child > 0 ? HowItEnded(status) : "no process") + ": " + text);
}

std::string HowItEnded(int status) {
  if (WIFEXITED(status)) return "ended with code " + std::to_string(WEXITSTATUS(status));
  if (WTERMSIG(status) == SIGXCPU) return "computed for minutes without a call that can block";
  return std::string("died of the signal SIG") + ::sigabbrev_np(WTERMSIG(status));
}

}  // namespace paxos::sim::os
