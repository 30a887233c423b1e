// What a call will come to. Unlike std::future, it notices two mistakes: an error that nobody
// reads, and a wait on a thread that would have to deliver the answer.
#pragma once

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "net/service/log.h"
#include "paxos/base/forks.h"
#include "paxos/time.h"
#include "quorate/result.h"

namespace paxos::service {

// Is called once, on the client's thread or io_context. It must not wait or throw: an exception
// ends the service, or the program of a separate Client.
template <class T>
using Callback = std::function<void(Result<T> result)>;

// While one exists, IsLoopThread is true on the thread that made it.
class LoopThread {
 public:
  LoopThread();
  ~LoopThread();
  LoopThread(const LoopThread&) = delete;
  LoopThread& operator=(const LoopThread&) = delete;

 private:
  bool was_one_;
};

// Whether this thread runs the loop of a service or of a client, or the io_context of either.
bool IsLoopThread();
Status WouldWaitForItself();
namespace detail {
// What a forked child is told by the objects of its parent.
Status BelongsToParent();
}  // namespace detail
void ReportUnread(const Log& log, const Status& error);

template <class T>
class [[nodiscard]] Future {
 public:
  // An error that nobody has read goes to `log`.
  explicit Future(Log log) : state_(std::make_shared<State>(std::move(log))) {}

  // Waits for the result. Where IsLoopThread, it does not wait, and gives an error. A forked child
  // gets only an error from its parent's futures.
  Result<T> get() const {
    if (state_->owner.IsInherited()) return detail::BelongsToParent();
    std::unique_lock lock(state_->mutex);
    if (!state_->result && IsLoopThread()) return WouldWaitForItself();
    state_->is_set.wait(lock, [&] { return state_->result.has_value(); });
    state_->is_read = true;
    return *state_->result;
  }

  // Whether the result has come within that time. A caller that gives up then has dealt with the
  // failure, so nothing is logged.
  [[nodiscard]] bool wait_for(Duration time) const {
    if (state_->owner.IsInherited()) return true;
    std::unique_lock lock(state_->mutex);
    const bool has_come =
        state_->is_set.wait_for(lock, time, [&] { return state_->result.has_value(); });
    state_->is_given_up = !has_come && time > Duration{};
    return has_come;
  }

  // What gives it its result.
  [[nodiscard]] Callback<T> setter() const {
    return [state = state_](Result<T> result) {
      const std::lock_guard lock(state->mutex);
      state->result = std::move(result);
      state->is_set.notify_all();
    };
  }

 private:
  struct State {
    explicit State(Log to) : log(std::move(to)) {}
    ~State() {
      if (result && !result->has_value() && !is_read && !is_given_up && !owner.IsInherited())
        ReportUnread(log, result->error());
    }

    const paxos::detail::OwningProcess owner;
    const Log log;
    std::mutex mutex;
    std::condition_variable is_set;
    std::optional<Result<T>> result;
    bool is_read = false;
    bool is_given_up = false;
  };

  std::shared_ptr<State> state_;
};

}  // namespace paxos::service
