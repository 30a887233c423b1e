#include "net/runtime.h"

#include <algorithm>
#include <atomic>
#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <csignal>
#include <limits>
#include <map>
#include <mutex>
#include <optional>
#include <random>
#include <system_error>
#include <thread>
#include <utility>

#include "net/loop/descriptors.h"
#include "net/loop/inbox.h"
#include "net/loop/reactor.h"
#include "net/loop/shared_reactor.h"
#include "net/loop/signals.h"
#include "net/loop/wake_timer.h"
#include "net/slices.h"
#include "net/turn_watch.h"
#include "paxos/base/forks.h"
#include "paxos/check.h"

namespace paxos::net {
namespace {

constexpr Duration kSlowTurn = std::chrono::milliseconds{200};

// A hosted turn cannot ask Asio for more, and Asio takes at most 128 events from the kernel at a
// time, the program's own among them. So from this many on, a crowd may still be waiting.
constexpr std::size_t kHostedCrowd = 16;

}  // namespace

std::uint64_t DrawFromSystem() {
  std::random_device device;
  const std::uint64_t high = device();
  return high << 32 | device();
}

// Runs the turns of a hosted runtime: on a shared reactor, or as handlers. These may outlive the
// runtime.
class Runtime::Hosting final : public detail::Tenant, public std::enable_shared_from_this<Hosting> {
 public:
  explicit Hosting(detail::SharedReactor* shared) : shared_(shared) {}

  void Start(State& state, const boost::asio::any_io_executor& executor, AtStop at_stop);
  // From any thread.
  void PostTurn();
  void Finish();
  // No turn runs after this.
  void Leave();
  // Null on the program's io_context.
  [[nodiscard]] detail::SharedReactor* shared() const { return shared_; }

 private:
  void RunTurn() override;
  [[nodiscard]] bool IsInTurnHere() const override {
    return in_turn_ == std::this_thread::get_id();
  }
  void Run(void (State::*turn)());

  detail::SharedReactor* const shared_;
  boost::asio::any_io_executor executor_;
  std::recursive_mutex mutex_;  // held during a turn and `at_stop_`, which may call Leave
  State* state_ = nullptr;      // from the start to the stop
  std::atomic<std::thread::id> in_turn_;
  std::thread::id last_thread_;
  Instant turn_ended_at_{};
  AtStop at_stop_;
};

struct Runtime::State final : detail::Reactor::Turns {
  explicit State(const RuntimeOptions& limits)
      : options(limits),
        reactor(std::in_place, *this, limits.errand_patience),
        io(reactor->io()),
        inbox(reactor->inbox()),
        descriptors(io, [] {}) {}

  State(boost::asio::io_context& host, const RuntimeOptions& limits)
      : options(limits),
        io(host),
        hosting(std::make_shared<Hosting>(detail::SharedReactor::Of(host))),
        inbox(std::make_shared<Inbox>([turns = hosting] { turns->PostTurn(); })),
        descriptors(io, [woken = inbox] { woken->Wake(); }) {}

  // Functions may own connections, which cancel timers, forget sockets and post when they go.
  ~State() override {
    std::unique_lock{stopping}.unlock();
    if (hosting != nullptr) hosting->Leave();
    if (reactor) reactor->DropErrands();
    while (!timers.empty()) timers.extract(timers.begin());
    to_flush.clear();
    signals.reset();
    wake_timer.reset();
    descriptors.Clear();
    if (reactor) reactor->DropHandlers();
    inbox->Clear();
  }

  // For a call that may come between the turns of a hosted runtime.
  void WantTurn() const {
    if (hosting != nullptr) inbox->Wake();
  }

  bool PrepareToSleep() override;
  void RunTurn() override;
  [[nodiscard]] bool is_stopped() const override { return stopped; }
  void TellOfStop() override;
  void RunHostedTurn();
  void RunLastTurn();
  void ServeDescriptors();
  void EndTurn();
  void TellOfSuspend(const KernelClocks& clocks);
  void TellIfSlow();
  void FlushAll();
  void RunDueTimers(Instant now);

  struct Alarm {
    Timer* owner = nullptr;
    std::function<void()> function{};
  };

  const RuntimeOptions options;
  std::unique_ptr<char[]> read_buffer;  // a group on trunks never needs one
  std::vector<TurnHandler*> handlers;
  std::vector<std::shared_ptr<Flushable>> to_flush;
  std::map<std::pair<Instant, std::uint64_t>, Alarm> timers;
  std::uint64_t last_timer_id = 0;
  Duration in_suspend = TimeSuspended(ReadKernelClocks());
  TurnWatch watch{kSlowTurn};
  std::function<void(const SlowTurn&)> when_slow;
  std::function<void()> begin_turn;
  std::atomic<bool> stopped = false;
  std::mutex
      stopping;  // held by Stop, since the runtime may be destroyed as soon as it has stopped

  // Below what functions that are dropped with them still refer to.
  std::optional<detail::Reactor> reactor;  // this or `hosting`
  boost::asio::io_context& io;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work{io.get_executor()};
  const std::shared_ptr<Hosting> hosting;
  const std::shared_ptr<Inbox> inbox;
  detail::Descriptors descriptors;
  std::optional<detail::WakeTimer> wake_timer{std::in_place, io, [this] { WantTurn(); }};
  bool is_turn_due = false;  // without the timer
  std::optional<Signals> signals;
  std::function<void()> at_stop;
};

// ---- turns ----------------------------------------------------------------------------------

void Runtime::State::TellOfStop() {
  if (at_stop) std::exchange(at_stop, {})();
}

// Says whether there is nothing to do. Whoever posts or stops after GoToSleep wakes the loop.
bool Runtime::State::PrepareToSleep() {
  descriptors.BeginWaits();
  inbox->GoToSleep();
  return !is_turn_due && !wake_timer->has_fired() && !descriptors.HasReady() && inbox->IsEmpty() &&
         !stopped;
}

// Timers wait for nobody: they are looked at in each turn, however much the sockets have.
void Runtime::State::RunTurn() {
  const bool was_due = std::exchange(is_turn_due, false);
  const KernelClocks clocks = ReadKernelClocks();
  const Instant begin = TimeOf(clocks);
  watch.Begin(begin, was_due ? Instant::min() : wake_timer->when());
  TellOfSuspend(clocks);
  // Most turns of a host's group have nothing for this part, and reading the clocks is not free.
  if (reactor || descriptors.HasReady() ||
      (!timers.empty() && timers.begin()->first.first <= begin)) {
    ServeDescriptors();
    RunDueTimers(begin);
    const KernelClocks later = ReadKernelClocks();
    watch.EndPart(TurnPart::kCallbacks, TimeOf(later));
    TellOfSuspend(later);
  }
  inbox->Run(options.turn_events_max);
  EndTurn();
}

// It also takes what gets ready meanwhile, since a few turns with much in each cost less than many:
// they share disk batches and messages to peers. But costly requests get only a slice of the turn.
void Runtime::State::ServeDescriptors() {
  std::size_t served = 0;
  bool has_more = true;
  Slices is_over;
  do {
    descriptors.CallNext();
    has_more = (reactor && io.poll_one() > 0) || descriptors.HasReady();
  } while (++served < options.turn_events_max && has_more && !is_over(Instant{}));
  if (has_more || (!reactor && served >= kHostedCrowd)) descriptors.CallPreferred();
}

void Runtime::State::EndTurn() {
  const KernelClocks clocks = ReadKernelClocks();
  const Instant now = TimeOf(clocks);
  watch.EndPart(TurnPart::kPosted, now);
  TellOfSuspend(clocks);
  Instant wakeup = kNever;
  for (TurnHandler* handler : handlers) wakeup = std::min(wakeup, handler->OnTurn(now));
  Instant end = Now();
  watch.EndPart(TurnPart::kHandlers, end);
  if (!to_flush.empty()) {
    FlushAll();
    end = Now();
    watch.EndPart(TurnPart::kFlushing, end);
  }
  TellIfSlow();
  if (!timers.empty()) wakeup = std::min(wakeup, timers.begin()->first.first);
  is_turn_due = wakeup <= end;
  if (!is_turn_due) wake_timer->Set(wakeup);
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

// ---- hosted ---------------------------------------------------------------------------------

void Runtime::State::RunHostedTurn() {
  if (!stopped && begin_turn) begin_turn();
  if (!stopped) RunTurn();
  if (!PrepareToSleep()) inbox->Wake();
}

// The first pass may only get the rest of what an earlier turn began.
void Runtime::State::RunLastTurn() {
  if (stopped.exchange(true)) return;
  for (int pass = 0; pass < 2; ++pass) inbox->Run(std::numeric_limits<std::size_t>::max());
  EndTurn();
}

void Runtime::Hosting::Start(State& state, const boost::asio::any_io_executor& executor,
                             AtStop at_stop) {
  const std::lock_guard lock(mutex_);
  const bool is_first_start = !executor_;
  PAXOS_CHECK("RUNTIME", is_first_start);
  state_ = &state;
  executor_ = executor;
  at_stop_ = std::move(at_stop);
  PostTurn();
}

void Runtime::Hosting::PostTurn() {
  if (shared_ != nullptr) return shared_->AddTurn(shared_from_this());
  boost::asio::post(executor_, [self = shared_from_this()] { self->RunTurn(); });
}

void Runtime::Hosting::RunTurn() { Run(&State::RunHostedTurn); }

void Runtime::Hosting::Finish() { shared_from_this()->Run(&State::RunLastTurn); }

void Runtime::Hosting::Leave() {
  const std::lock_guard lock(mutex_);
  PAXOS_CHECK("RUNTIME", !IsInTurnHere());
  state_ = nullptr;
  at_stop_ = nullptr;
}

void Runtime::Hosting::Run(void (State::*turn)()) {
  const paxos::detail::ExitWatch watch;
  const std::lock_guard lock(mutex_);
  if (state_ == nullptr) return;
  const bool is_ended_from_outside_its_callbacks = !IsInTurnHere();
  PAXOS_CHECK("RUNTIME", is_ended_from_outside_its_callbacks);
  in_turn_.store(std::this_thread::get_id(), std::memory_order_relaxed);
  // Two threads' readings of the clock may differ a little, and the loop's time must not fall.
  if (std::exchange(last_thread_, std::this_thread::get_id()) != std::this_thread::get_id())
    while (Now() < turn_ended_at_) std::this_thread::yield();
  std::exception_ptr thrown;
  try {
    (state_->*turn)();
  } catch (...) {
    thrown = std::current_exception();
  }
  turn_ended_at_ = detail::LastNow();
  in_turn_.store({}, std::memory_order_relaxed);
  if (!thrown && !state_->stopped) return;
  state_ = nullptr;
  if (at_stop_) return std::exchange(at_stop_, {})(std::move(thrown));
  if (thrown) std::rethrow_exception(thrown);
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

Timer::Timer(Runtime& runtime) : state_(*runtime.state_) {}
Timer::~Timer() { Cancel(); }

void Timer::Set(Instant when, std::function<void()> function) {
  Cancel();
  when_ = when;
  id_ = ++state_.last_timer_id;
  state_.timers.emplace(std::pair(when_, id_), Runtime::State::Alarm{this, std::move(function)});
  state_.WantTurn();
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

Runtime::Runtime(const RuntimeOptions& options)
    : state_(detail::WithStandardErrors([&] { return std::make_unique<State>(options); })) {}
Runtime::Runtime(boost::asio::io_context& io, const RuntimeOptions& options)
    : state_(detail::WithStandardErrors([&] { return std::make_unique<State>(io, options); })) {}
Runtime::~Runtime() = default;

// What was queued outside of any turn leaves first.
void Runtime::Run() { RunThen({}); }

void Runtime::RunThen(std::function<void()> at_stop) {
  PAXOS_CHECK("RUNTIME", state_->hosting == nullptr);
  state_->at_stop = std::move(at_stop);
  state_->EndTurn();
  while (!state_->stopped) state_->reactor->Step();
  state_->TellOfStop();
  state_->stopped = false;
}

bool Runtime::RunUntil(const std::function<bool()>& done, Duration at_most) {
  PAXOS_CHECK("RUNTIME", state_->hosting == nullptr);
  bool is_late = false;
  Timer deadline(*this);
  deadline.SetAfter(at_most, [&is_late] { is_late = true; });
  state_->EndTurn();
  bool is_done = done();
  while (!is_done && !is_late && !state_->stopped) {
    state_->reactor->Step();
    is_done = done();
  }
  state_->stopped = false;
  return is_done;
}

void Runtime::Start(AtStop at_stop) { StartOn(state_->io.get_executor(), std::move(at_stop)); }

void Runtime::StartOn(const boost::asio::any_io_executor& strand, AtStop at_stop) {
  PAXOS_CHECK("RUNTIME", state_->hosting != nullptr);
  state_->hosting->Start(*state_, strand, std::move(at_stop));
}

void Runtime::Finish() {
  PAXOS_CHECK("RUNTIME", state_->hosting != nullptr);
  state_->hosting->Finish();
}

void Runtime::Stop() {
  State& state = *state_;
  const std::lock_guard lock(state.stopping);
  state.stopped = true;
  state.inbox->Wake();
}

void Runtime::Post(std::function<void()> function) { state_->inbox->Post(std::move(function)); }

void Runtime::RunErrand(std::function<void()> errand) {
  if (state_->reactor) return state_->reactor->AddErrand(std::move(errand));
  PAXOS_CHECK("RUNTIME", tenant() != nullptr);
  state_->hosting->shared()->AddErrand(state_->hosting, std::move(errand));
}

void Runtime::RunErrandThen(std::function<void()> errand, std::function<void()> then) {
  PAXOS_CHECK("RUNTIME", tenant() != nullptr);
  auto work = [inbox = state_->inbox, errand = std::move(errand),
               then = std::move(then)]() mutable {
    errand();
    inbox->Post(std::move(then));
  };
  if (!tenant()->is_pinned()) return RunErrand(std::move(work));
  state_->hosting->shared()->AddPinnedErrand(state_->hosting, std::move(work));
}

void Runtime::BeginTurnsWith(std::function<void()> function) {
  PAXOS_CHECK("RUNTIME", tenant() != nullptr);
  state_->begin_turn = std::move(function);
}

void Runtime::PrepareForErrands(const std::vector<int>& signals) {
  PAXOS_CHECK("RUNTIME", state_->hosting == nullptr);
  sigset_t blocked;
  ::sigemptyset(&blocked);
  for (const int signal : signals) ::sigaddset(&blocked, signal);
  state_->reactor->StartStandby(blocked);
  ::pthread_sigmask(SIG_BLOCK, &blocked, nullptr);
}

void Runtime::AddTurnHandler(TurnHandler& handler) {
  state_->handlers.push_back(&handler);
  state_->WantTurn();
}

void Runtime::RemoveTurnHandler(TurnHandler& handler) { std::erase(state_->handlers, &handler); }

void Runtime::OnSignals(const std::vector<int>& signals, std::function<void(int)> handler) {
  if (state_->signals) {
    state_->signals->SetHandler(std::move(handler));
  } else {
    state_->signals.emplace(state_->descriptors, std::move(handler));
  }
  for (const int signal : signals) state_->signals->Add(signal);
}

Instant Runtime::NowForInput() {
  state_->WantTurn();
  const KernelClocks clocks = ReadKernelClocks();
  state_->TellOfSuspend(clocks);
  return TimeOf(clocks);
}

void Runtime::Flush() { state_->FlushAll(); }

Duration Runtime::time_in_suspend() const { return state_->in_suspend; }

boost::asio::io_context& Runtime::io() { return state_->io; }

detail::Descriptors& Runtime::descriptors() { return state_->descriptors; }

detail::Tenant* Runtime::tenant() {
  const std::shared_ptr<Hosting>& hosting = state_->hosting;
  return hosting != nullptr && hosting->shared() != nullptr ? hosting.get() : nullptr;
}

void Runtime::FlushAtTurnEnd(std::shared_ptr<Flushable> flushable) {
  state_->to_flush.push_back(std::move(flushable));
  state_->WantTurn();
}

std::span<char> Runtime::read_buffer() {
  const std::size_t bytes = state_->options.read_bytes_max;
  if (!state_->read_buffer) state_->read_buffer = std::make_unique_for_overwrite<char[]>(bytes);
  return {state_->read_buffer.get(), bytes};
}

void Runtime::WhenSlow(std::function<void(const SlowTurn&)> function) {
  state_->when_slow = std::move(function);
}

}  // namespace paxos::net
