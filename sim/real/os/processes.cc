#include "sim/real/os/processes.h"

#include <sched.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <climits>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <ctime>

#include "sim/real/os/kernel.h"
#include "sim/real/os/memory.h"

namespace paxos::sim::os {
namespace {

constexpr int kFirstPid = 1000;
// In real time, and long enough for a busy machine.
constexpr Duration kTurnMax = std::chrono::seconds{120};

// Its destructor ends a thread, after those of the program's keys and thread_local variables.
pthread_key_t last_key;

void EndThread(void* ending) {
  thread_local int rounds = 0;
  if (++rounds < PTHREAD_DESTRUCTOR_ITERATIONS) return void(pthread_setspecific(last_key, ending));
  current_mode = Mode::kKernel;
  Thread& thread = *static_cast<Thread*>(ending);
  Scheduler& scheduler = kernel().scheduler;
  scheduler.Wake(*thread.process, &thread, INT_MAX);
  scheduler.End(thread);
  thread.process->unjoined.push_back(&thread);
  scheduler.PassOn();
  // What the C library would do from here on would run beside the next thread.
  ::syscall(SYS_exit, 0);
}

void* BeThread(void* starting) {
  Thread& thread = *static_cast<Thread*>(starting);
  Scheduler::AwaitTurn(thread);
  sigset_t guard;
  sigemptyset(&guard);
  sigaddset(&guard, SIGSYS);
  pthread_sigmask(SIG_UNBLOCK, &guard, nullptr);
  pthread_setspecific(last_key, &thread);
  current_mode = Mode::kProgram;
  return thread.result = thread.run(thread.argument);
}

void* RunMain(void* process) {
  const int code = static_cast<const Process*>(process)->main();
  std::fflush(nullptr);
  ::_exit(code);  // the statics are copies of the director's, and not this process's to destroy
}

// As waitpid would give it. The guard allows only waitid.
std::optional<int> StatusOfRealChild(int real_pid, int options) {
  siginfo_t facts{};
  while (::waitid(P_PID, static_cast<id_t>(real_pid), &facts, WEXITED | options) != 0)
    if (errno != EINTR) return std::nullopt;
  if (facts.si_pid == 0) return std::nullopt;
  return facts.si_code == CLD_EXITED ? facts.si_status << 8 : facts.si_status;
}

// The director may have died already.
void DieWith(int director) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != director) ::_exit(1);
}

Duration RealTime() { return std::chrono::steady_clock::now().time_since_epoch(); }

}  // namespace

Processes::Processes() : directors_real_pid_(::getpid()) {
  Process& own = Add(directors_machine_, "director");
  own.threads.push_back(&threads_.emplace_back());
  director().process = &own;
}

void Processes::BeginToWatch() {
  pthread_key_create(&last_key, EndThread);
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  struct sigaction action {};
  action.sa_handler = [](int /*signal*/) { kernel().scheduler.Alarm(); };
  ::sigaction(SIGCHLD, &action, nullptr);
  kernel().scheduler.WatchWith([this] { return IsRunningProcessGone(); });
}

Process& Processes::Add(Machine& machine, std::string name) {
  const int pid = kFirstPid + static_cast<int>(processes_.size());
  return processes_.emplace_back(Process{.machine = &machine, .name = std::move(name), .pid = pid});
}

Process* Processes::Find(int pid) {
  const auto place = static_cast<std::size_t>(pid - kFirstPid);
  return place > 0 && place < processes_.size() ? &processes_[place] : nullptr;
}

// ---- starting -----------------------------------------------------------------------------------

Process& Processes::Start(Machine& machine, std::string name, std::function<int()> main) {
  Reap();
  Process& process = Add(machine, std::move(name));
  process.main = std::move(main);
  Thread& first = threads_.emplace_back();
  first.process = &process;
  process.threads.push_back(&first);
  const int real_pid = ::fork();
  if (real_pid == 0) BeProcess(process, first);
  PAXOS_CHECK("FORK", real_pid > 0, errno);
  process.real_pid = real_pid;
  kernel().scheduler.Wake(first);
  return process;
}

// The first thread has the director's stack, whose address differs from run to run. So `main` gets
// a thread of its own, and the first thread only handles signals.
void Processes::BeProcess(Process& process, Thread& first) {
  DieWith(directors_real_pid_);
  std::signal(SIGCHLD, SIG_DFL);
  Scheduler::AwaitTurn(first);
  PAXOS_CHECK("FORK", ::chdir(process.machine->disk->folder().c_str()) == 0, errno);
  PAXOS_CHECK("FORK", StartThread(process, RunMain, &process) != nullptr);
  for (;;) {
    while (process.signals.empty()) kernel().scheduler.Block(kEndOfTime, &process.signals);
    const int signal = process.signals.back();
    process.signals.pop_back();
    const InMode<Mode::kProgram> as_program;
    std::raise(signal);
  }
}

Thread* Processes::StartThread(Process& process, void* (*run)(void*), void* argument) {
  const std::span<std::byte> stack = NewStack();
  if (stack.empty()) return nullptr;
  Thread& thread = threads_.emplace_back();
  thread.process = &process;
  thread.run = run;
  thread.argument = argument;
  pthread_attr_t attributes;
  pthread_attr_init(&attributes);
  pthread_attr_setstack(&attributes, stack.data(), stack.size());
  const int refused = pthread_create(&thread.id, &attributes, BeThread, &thread);
  pthread_attr_destroy(&attributes);
  if (refused != 0) return nullptr;
  process.threads.push_back(&thread);
  kernel().scheduler.Wake(thread);
  return &thread;
}

// It forks twice, so that the director inherits the child.
int Processes::Fork() {
  Scheduler& scheduler = kernel().scheduler;
  Process& parent = *scheduler.running().process;
  Process& child = Add(*parent.machine, parent.name + "+");
  child.parent = &parent;
  child.descriptors.CopyFrom(parent.descriptors);
  Thread& thread = threads_.emplace_back();
  thread.process = &child;
  child.threads.push_back(&thread);
  const int between = ::fork();
  if (between == 0) {
    const int first_parent = ::getpid();
    const int real_pid = ::fork();
    if (real_pid > 0) child.real_pid = real_pid;
    if (real_pid != 0) ::_exit(0);
    while (::getppid() == first_parent) ::sched_yield();
    DieWith(directors_real_pid_);
    Scheduler::AwaitTurn(thread);
    return 0;
  }
  PAXOS_CHECK("FORK", between > 0 && StatusOfRealChild(between, 0) == 0 && child.real_pid > 0);
  scheduler.Wake(thread);
  return child.pid;
}

// ---- ending -------------------------------------------------------------------------------------

void Processes::Signal(Process& process, int signal) {
  if (process.status) return;
  if (signal != SIGKILL) {
    process.signals.push_back(signal);
    kernel().scheduler.Wake(process, &process.signals, 1);
    return;
  }
  if (process.real_pid > 0) {  // else its fork has failed, and kill would hit others
    ::kill(process.real_pid, SIGKILL);
    unreaped_.push_back(process.real_pid);
  }
  OnEnded(process, SIGKILL);
}

void Processes::KillAll(const Machine* machine) {
  for (Process& process : processes_) {
    if (process.real_pid != 0 && (machine == nullptr || process.machine == machine))
      Signal(process, SIGKILL);
  }
  Reap();
}

void Processes::Reap() {
  for (const int real_pid : std::exchange(unreaped_, {})) StatusOfRealChild(real_pid, 0);
}

// Other threads may run meanwhile, so it changes nothing unless the process with the turn is dead.
bool Processes::IsRunningProcessGone() {
  const Scheduler& scheduler = kernel().scheduler;
  const std::uint64_t turns = scheduler.turns();
  Process& process = *scheduler.running().process;
  if (process.real_pid == 0) return false;
  if (std::exchange(turns_seen_, turns) != turns) stuck_since_ = RealTime();
  if (RealTime() > stuck_since_ + kTurnMax) ::kill(process.real_pid, SIGXCPU);
  const std::optional<int> status = StatusOfRealChild(process.real_pid, WNOHANG | WNOWAIT);
  if (!status || scheduler.turns() != turns) return false;
  StatusOfRealChild(process.real_pid, 0);
  ReadRealOutput(process);
  OnEnded(process, *status);
  if (process.parent != nullptr && kernel().on_child_ended) kernel().on_child_ended(process);
  return true;
}

// What went through a FILE, such as the last words of a failed check.
void Processes::ReadRealOutput(Process& writer) {
  std::string text;
  std::array<char, 4096> part{};
  for (long count = 0; (count = ::pread(STDERR_FILENO, part.data(), part.size(), output_read_)) > 0;
       output_read_ += count)
    text.append(part.data(), static_cast<std::size_t>(count));
  if (!text.empty()) kernel().Say(writer, text);
}

void Processes::OnEnded(Process& process, int status) {
  Scheduler& scheduler = kernel().scheduler;
  process.status = status;
  while (!process.threads.empty()) scheduler.End(*process.threads.back());
  process.descriptors.CloseRange(0, UINT_MAX);
  for (Process& child : processes_)
    if (child.parent == &process) Signal(child, SIGKILL);
  if (process.parent == nullptr)
    scheduler.Wake(director());
  else if (!process.parent->status)
    scheduler.Wake(*process.parent, &process, INT_MAX);
}

}  // namespace paxos::sim::os
