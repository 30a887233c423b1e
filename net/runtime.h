// The event loop of a process, on Boost.Asio.
//
// The loop runs in *turns*. A turn waits until something is ready (a socket, a timer, a function
// posted by another thread), handles everything that is ready by then, calls each TurnHandler, and
// at last writes what connections have queued, each with one system call (but see Flush). So
// whatever arrives together shares a slot, a disk batch and a write, and an idle process sleeps.
//
//   wait -> sockets, timers, posted functions -> TurnHandler::OnTurn ... -> Flushable::Flush ...
//
// Everything happens on the thread that runs the loop (but see RunErrand), and nothing here may be
// called from another one, but Post and Stop. Callbacks must not run the loop themselves.
//
// A runtime has a reactor and an io_context of its own (loop/reactor.h), and a thread calls Run. Or
// it is *hosted* on the program's io_context, where each turn is one handler:
//
//   Runtime runtime(io);   ...build on it...   runtime.Start();   io.run();
#pragma once

#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "net/loop/clock.h"
#include "paxos/time.h"

namespace boost::asio {
class any_io_executor;
class io_context;
}  // namespace boost::asio

namespace paxos::net {

namespace detail {
class Descriptors;
class Tenant;
}  // namespace detail

// 64 bits of chance from the system: the one place where a process gets any.
std::uint64_t DrawFromSystem();

// Called at the end of each turn, in order of registration.
class TurnHandler {
 public:
  virtual ~TurnHandler() = default;
  // Does what is due and what the turn gathered (Node::OnTime, Node::Drain). Returns when it wants
  // a turn even if nothing happens; kNever if that is not needed. A time that has passed makes the
  // next turn begin at once.
  virtual Instant OnTurn(Instant now) = 0;
  // The machine was suspended since the last turn. Told before whatever the turn brings; OnTurn
  // follows. How long it was, `now` may have wrong by up to kResumeErrorMax.
  virtual void OnResume(Instant /*now*/) {}
};

struct SlowTurn;  // turn_watch.h

// Something that gathers writes during a turn.
class Flushable {
 public:
  virtual ~Flushable() = default;
  virtual void Flush() = 0;
};

struct RuntimeOptions {
  // Most sockets that one turn serves, and most posted functions that it runs, so that a flood
  // cannot hold up the turn's end. More make larger batches and later answers.
  std::size_t turn_events_max = 256;

  // One buffer that all connections read into: how much one turn takes off a socket.
  std::size_t read_bytes_max = 256 * 1024;

  // An errand holds the loop up for at most twice this time. While there are errands, a thread
  // wakes so often.
  Duration errand_patience = std::chrono::milliseconds{10};
};

class Runtime {
 public:
  // Throws std::system_error if the process is out of file descriptors.
  explicit Runtime(const RuntimeOptions& options = {});
  // A hosted runtime. `io` must outlive it, and does not run out of work while it exists.
  explicit Runtime(boost::asio::io_context& io, const RuntimeOptions& options = {});
  // Must outlive whatever was built on it. Functions posted and not run yet are dropped.
  ~Runtime();
  Runtime(const Runtime&) = delete;
  Runtime& operator=(const Runtime&) = delete;

  // Runs turns until Stop. May be called again afterwards. Not for a hosted runtime.
  void Run();
  // The same, and calls `at_stop` after the last turn, even if an errand never ends.
  void RunThen(std::function<void()> at_stop);
  // Runs turns until `done` (asked between turns) or until `at_most` has passed; says which.
  bool RunUntil(const std::function<bool()>& done, Duration at_most);

  // Is called after the last turn of a hosted runtime, and may destroy it. An exception from a
  // callback stops the runtime too, and is given here; without an AtStop it comes out of `io.run`.
  using AtStop = std::function<void(std::exception_ptr thrown)>;
  // Lets the turns of a hosted runtime begin, once, and returns. Until then, the runtime belongs to
  // the thread that made it. Turns never overlap, however many threads run the io_context. If only
  // one does, the program's handlers may use timers and connections directly. A TurnHandler learns
  // of such a handler's work only in the next turn, which Post and NowForInput bring about.
  void Start(AtStop at_stop = {});
  // The same with the turns on `strand`, whose other handlers may then use the runtime.
  void StartOn(const boost::asio::any_io_executor& strand, AtStop at_stop = {});
  // Stops a hosted runtime whether or not the io_context runs: waits for the turn that is under
  // way, and runs a last one with all that was posted. From any thread, but not from a callback.
  void Finish();

  // From any thread, also from a callback: the turn that runs is the last one.
  void Stop();
  // From any thread: runs `function` on the loop, in order of posting. One wake-up of the loop if
  // it sleeps, no system call otherwise. Threads that post must end before the runtime does.
  void Post(std::function<void()> function);

  // Has the loop's own thread run `errand` before the next turn, when this turn's bytes have left.
  // It is for work that blocks for a very short time, as LevelDbStorage::LendThread has it. The
  // errand may touch only what another thread may. If it takes longer than `errand_patience`, a
  // second thread runs the turns until it is over (loop/deputy.h). So a program that calls this
  // must not care which thread calls it back. Errands that wait when the loop stops are kept for
  // its next run. What a turn throws on the second thread ends the turns, and comes out of Run
  // after the errand. Not on the program's io_context.
  void RunErrand(std::function<void()> errand);
  // Starts that second thread, which the first errand does otherwise. A thread that waits for a
  // disk takes no signal. So `signals` are blocked in the calling thread, and in those that it
  // starts later, and the second thread takes them. Throws std::system_error if there can be no
  // thread.
  void PrepareForErrands(const std::vector<int>& signals);

  // `handler` must outlive the runtime or be removed; not from inside OnTurn.
  void AddTurnHandler(TurnHandler& handler);
  void RemoveTurnHandler(TurnHandler& handler);

  // Calls `handler` on the loop with the number of each of `signals` that the process receives. One
  // runtime of a process may do so.
  void OnSignals(const std::vector<int>& signals, std::function<void(int)> handler);

  // Calls `function` after each turn that took 200 ms or more: about what makes others elect
  // another leader.
  void WhenSlow(std::function<void(const SlowTurn&)> function);

  // Now, for an input within a turn. If the machine has just been suspended, the handlers are told
  // first.
  Instant NowForInput();

  // Writes what connections have queued, without waiting for the end of the turn. It is for a
  // TurnHandler that has much work left, and can cost a further system call per connection. Not
  // from inside Flushable::Flush.
  void Flush();

  // TimeSuspended, as of the last turn that began with OnResume.
  [[nodiscard]] Duration time_in_suspend() const;

  // For the program's own Asio objects. Unless the runtime is hosted, a turn follows their
  // handlers.
  boost::asio::io_context& io();

  // For net/.
  detail::Descriptors& descriptors();
  // Null unless it is hosted by a SharedReactor, where it may have errands too.
  detail::Tenant* tenant();
  // Only for a tenant. As RunErrand, and a later turn calls `then`. The errand of a pinned tenant
  // waits for the reactor's own thread.
  void RunErrandThen(std::function<void()> errand, std::function<void()> then);
  // Only for a tenant. `function` is the first thing that each turn does.
  void BeginTurnsWith(std::function<void()> function);
  void FlushAtTurnEnd(std::shared_ptr<Flushable> flushable);
  // Scratch for one read: what it holds is dead once the callback that filled it returns.
  std::span<char> read_buffer();

 private:
  friend class Timer;
  struct State;
  class Hosting;

  std::unique_ptr<State> state_;
};

// Calls a function once, at a time. Destruction cancels.
class Timer {
 public:
  explicit Timer(Runtime& runtime);
  ~Timer();
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;

  // Replaces what was set. `function` may set the timer again, or destroy it.
  void Set(Instant when, std::function<void()> function);
  void SetAfter(Duration delay, std::function<void()> function);
  void Cancel();
  [[nodiscard]] bool is_set() const { return id_ != 0; }

 private:
  friend class Runtime;
  Runtime::State& state_;
  Instant when_{};
  std::uint64_t id_ = 0;  // 0 = not set
};

}  // namespace paxos::net
