#include "net/runtime.h"

#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <random>
#include <system_error>
#include <utility>

#include "net/asio_guest.h"
#include "net/deputy.h"
#include "net/inbox.h"
#include "net/poller.h"
#include "net/signals.h"
#include "net/turn_watch.h"
#include "paxos/check.h"

namespace paxos::net {
namespace {

constexpr Duration kSlowTurn = std::chrono::milliseconds{200};

int OpenBootTimer() {
  const int fd = ::timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC);
  if (fd < 0) throw std::system_error(errno, std::system_category(), "timerfd_create");
  return fd;
}

timespec ToTimespec(Duration span) {
  // All zero would switch the timer off instead of firing at once.
  const auto count = std::max<std::int64_t>(span.count(), 1);
  constexpr std::int64_t kPerSecond = 1'000'000'000;
  return {.tv_sec = count / kPerSecond, .tv_nsec = count % kPerSecond};
}

}  // namespace

std::uint64_t DrawFromSystem() {
  std::random_device device;
  const std::uint64_t high = device();
  return high << 32 | device();
}

struct Runtime::State {
  explicit State(const RuntimeOptions& limits)
      : options(limits), read_buffer(limits.read_bytes_max), poller(limits.turn_events_max) {
    poller.WatchOrThrow(boot_timer, [this](const Readiness& /*ready*/) { armed_for = kNever; });
  }

  // Functions may own connections, which cancel timers, forget sockets and post when they go.
  ~State() {
    deputy.reset();
    errands.clear();
    while (!timers.empty()) timers.extract(timers.begin());
    to_flush.clear();
    signals.reset();
    poller.Clear();
    inbox.Clear();
    ::close(boot_timer);
  }

  void StartDeputy();
  void RunErrands();
  void TellOfStop();
  void RunTurn();
  void Sleep();
  void EndTurn();
  void TellOfSuspend(const KernelClocks& clocks);
  void TellIfSlow();
  void FlushAll();
  void RunDueTimers(Instant now);
  void Arm(Instant wakeup);

  struct Alarm {
    Timer* owner = nullptr;
    std::function<void()> function{};
  };

  const RuntimeOptions options;
  std::vector<char> read_buffer;
  std::vector<TurnHandler*> handlers;
  std::vector<std::shared_ptr<Flushable>> to_flush;
  std::map<std::pair<Instant, std::uint64_t>, Alarm> timers;
  std::uint64_t last_timer_id = 0;
  Duration in_suspend = TimeSuspended(ReadKernelClocks());
  TurnWatch watch{kSlowTurn};
  std::function<void(const SlowTurn&)> when_slow;
  std::atomic<bool> stopped = false;

  // Below what functions that are dropped with them still refer to.
  Poller poller;
  const int boot_timer = OpenBootTimer();
  Instant armed_for = kNever;
  bool is_turn_due = false;  // without the timer
  std::unique_ptr<Signals> signals;
  Inbox inbox{poller};
  std::once_flag guest_made;
  std::unique_ptr<AsioGuest> made_guest;
  std::atomic<AsioGuest*> guest = nullptr;  // null until somebody brings Asio objects
  std::deque<std::function<void()>> errands;
  std::function<void()> at_stop;
  std::optional<Deputy> deputy;
};

// ---- turns ----------------------------------------------------------------------------------

void Runtime::State::StartDeputy() {
  if (deputy) return;
  const auto run_turn = [this] {
    if (!stopped) RunTurn();
    if (!stopped) return true;
    TellOfStop();
    return false;
  };
  deputy.emplace(Deputy::Loop{run_turn, [this] { inbox.Post([] {}); }}, options.errand_patience);
}

void Runtime::State::RunErrands() {
  while (!errands.empty() && !stopped) {
    StartDeputy();
    const std::function<void()> errand = std::move(errands.front());
    errands.pop_front();
    deputy->StandInDuring(errand);
  }
}

void Runtime::State::TellOfStop() {
  if (at_stop) std::exchange(at_stop, {})();
}

// Timers wait for nobody: they are looked at in each turn, however much the sockets have.
void Runtime::State::RunTurn() {
  const bool was_due = is_turn_due;
  Sleep();
  const KernelClocks clocks = ReadKernelClocks();
  const Instant begin = TimeOf(clocks);
  watch.Begin(begin, was_due ? Instant::min() : armed_for);
  TellOfSuspend(clocks);
  poller.Dispatch();
  RunDueTimers(begin);
  const KernelClocks later = ReadKernelClocks();
  watch.EndPart(TurnPart::kCallbacks, TimeOf(later));
  TellOfSuspend(later);
  inbox.Run(options.turn_events_max);
  EndTurn();
}

// Until something is ready. Whoever posts or stops after the first line wakes the loop.
void Runtime::State::Sleep() {
  inbox.GoToSleep();
  const bool is_idle = !std::exchange(is_turn_due, false) && inbox.IsEmpty() && !stopped;
  Poller::Wait wait = is_idle ? Poller::Wait::kUntilReady : Poller::Wait::kNot;
  if (AsioGuest* const asio = guest) {
    asio->Run(poller.HasMore() ? Poller::Wait::kNot : wait, options.turn_events_max);
    wait = Poller::Wait::kNot;
  }
  poller.Collect(wait);
  inbox.Awake();
}

void Runtime::State::EndTurn() {
  const KernelClocks clocks = ReadKernelClocks();
  const Instant now = TimeOf(clocks);
  watch.EndPart(TurnPart::kPosted, now);
  TellOfSuspend(clocks);
  Instant wakeup = kNever;
  for (TurnHandler* handler : handlers) wakeup = std::min(wakeup, handler->OnTurn(now));
  watch.EndPart(TurnPart::kHandlers, Now());
  FlushAll();
  watch.EndPart(TurnPart::kFlushing, Now());
  TellIfSlow();
  if (!timers.empty()) wakeup = std::min(wakeup, timers.begin()->first.first);
  Arm(wakeup);
}

// Whoever is told may send, and set timers.
void Runtime::State::TellIfSlow() {
  const std::optional<SlowTurn> slow = watch.EndTurn();
  if (!slow || !when_slow) return;
  when_slow(*slow);
  FlushAll();
}

void Runtime::State::TellOfSuspend(const KernelClocks& clocks) {
  if (!HasBeenSuspended(clocks, in_suspend)) return;
  in_suspend = TimeSuspended(clocks);
  for (TurnHandler* handler : handlers) handler->OnResume(TimeOf(clocks));
}

void Runtime::State::FlushAll() {
  for (std::size_t i = 0; i < to_flush.size(); ++i) to_flush[i]->Flush();
  to_flush.clear();
}

// ---- time -----------------------------------------------------------------------------------

// A function that sets its timer again to a time that has passed runs in the next turn.
void Runtime::State::RunDueTimers(Instant now) {
  const std::uint64_t last_id = last_timer_id;
  for (auto next = timers.begin(); next != timers.end() && next->first.first <= now;
       next = timers.begin()) {
    if (next->first.second > last_id) break;
    auto due = timers.extract(next);
    due.mapped().owner->id_ = 0;
    due.mapped().function();
  }
}

// Later is no reason for a system call: the timer fires early once and is set again then. So it
// does on a long wait, since the kernel's clock is not this one (TimerSpan).
void Runtime::State::Arm(Instant wakeup) {
  if (wakeup >= armed_for) return;
  const Instant now = Now();
  is_turn_due = wakeup <= now;
  if (is_turn_due) return;
  const itimerspec when{.it_interval = {}, .it_value = ToTimespec(TimerSpan(wakeup - now))};
  const int failed = ::timerfd_settime(boot_timer, 0, &when, nullptr);
  PAXOS_CHECK("RUNTIME", failed == 0, errno);
  armed_for = wakeup;
}

Timer::Timer(Runtime& runtime) : state_(*runtime.state_) {}
Timer::~Timer() { Cancel(); }

void Timer::Set(Instant when, std::function<void()> function) {
  Cancel();
  when_ = when;
  id_ = ++state_.last_timer_id;
  state_.timers.emplace(std::pair(when_, id_), Runtime::State::Alarm{this, std::move(function)});
}

void Timer::SetAfter(Duration delay, std::function<void()> function) {
  Set(Now() + delay, std::move(function));
}

void Timer::Cancel() {
  if (id_ == 0) return;
  const auto found = state_.timers.find({when_, id_});
  id_ = 0;
  // Taken out before what it owns is destroyed: that may cancel other timers.
  if (found != state_.timers.end()) state_.timers.extract(found);
}

// ---- the public face ------------------------------------------------------------------------

Runtime::Runtime(const RuntimeOptions& options) : state_(std::make_unique<State>(options)) {}
Runtime::~Runtime() = default;

// What was queued outside of any turn leaves first.
void Runtime::Run() { RunThen({}); }

void Runtime::RunThen(std::function<void()> at_stop) {
  state_->at_stop = std::move(at_stop);
  state_->EndTurn();
  while (!state_->stopped) {
    state_->RunErrands();
    if (!state_->stopped) state_->RunTurn();
  }
  state_->TellOfStop();
  state_->stopped = false;
}

bool Runtime::RunUntil(const std::function<bool()>& done, Duration at_most) {
  bool is_late = false;
  Timer deadline(*this);
  deadline.SetAfter(at_most, [&is_late] { is_late = true; });
  state_->EndTurn();
  bool is_done = done();
  while (!is_done && !is_late && !state_->stopped) {
    if (state_->errands.empty())
      state_->RunTurn();
    else
      state_->RunErrands();
    is_done = done();
  }
  state_->stopped = false;
  return is_done;
}

void Runtime::Stop() {
  state_->stopped = true;
  state_->inbox.Wake();
}

void Runtime::Post(std::function<void()> function) { state_->inbox.Post(std::move(function)); }

void Runtime::RunErrand(std::function<void()> errand) {
  state_->errands.push_back(std::move(errand));
}

void Runtime::PrepareForErrands(const std::vector<int>& signals) {
  state_->StartDeputy();
  sigset_t blocked;
  ::sigemptyset(&blocked);
  for (const int signal : signals) ::sigaddset(&blocked, signal);
  ::pthread_sigmask(SIG_BLOCK, &blocked, nullptr);
}

void Runtime::AddTurnHandler(TurnHandler& handler) { state_->handlers.push_back(&handler); }
void Runtime::RemoveTurnHandler(TurnHandler& handler) { std::erase(state_->handlers, &handler); }

void Runtime::OnSignals(const std::vector<int>& signals, std::function<void(int)> handler) {
  if (state_->signals == nullptr) {
    state_->signals = std::make_unique<Signals>(state_->poller, std::move(handler));
  } else {
    state_->signals->SetHandler(std::move(handler));
  }
  for (const int signal : signals) state_->signals->Add(signal);
}

Instant Runtime::NowForInput() {
  const KernelClocks clocks = ReadKernelClocks();
  state_->TellOfSuspend(clocks);
  return TimeOf(clocks);
}

void Runtime::Flush() { state_->FlushAll(); }

Duration Runtime::time_in_suspend() const { return state_->in_suspend; }

boost::asio::io_context& Runtime::io() {
  std::call_once(state_->guest_made, [state = state_.get()] {
    state->made_guest = std::make_unique<AsioGuest>(state->poller);
    state->guest = state->made_guest.get();
    state->inbox.Wake();  // it may sleep without looking at Asio
  });
  return state_->guest.load()->io();
}

Poller& Runtime::poller() { return state_->poller; }

void Runtime::FlushAtTurnEnd(std::shared_ptr<Flushable> flushable) {
  state_->to_flush.push_back(std::move(flushable));
}

std::span<char> Runtime::read_buffer() { return state_->read_buffer; }

void Runtime::WhenSlow(std::function<void(const SlowTurn&)> function) {
  state_->when_slow = std::move(function);
}

}  // namespace paxos::net
