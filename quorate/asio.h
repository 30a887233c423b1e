// Include this header to call the Async... functions of the others. It is the only one with Asio.
//
// It lets an operation that calls a function at its end take any of Asio's completion tokens: a
// callback, use_future, use_awaitable, deferred. Its signature is void(Result<T>).
//
// The handler runs on its associated executor, which has work until then. One without an executor
// runs where the operation ends, and must not wait or throw. It never runs inside the call that
// begins the operation. Any type of cancellation on its slot asks the operation to end early.
//
// Once the handler runs, the operation has no copy of its executor, whose context may then go.
#pragma once

#include <atomic>
#include <boost/asio/associated_cancellation_slot.hpp>
#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/cancellation_type.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/system_executor.hpp>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <type_traits>
#include <utility>

#include "net/loop/cancel.h"
#include "quorate/result.h"

namespace paxos::net {

namespace detail {

template <class Handler>
class Completion : public std::enable_shared_from_this<Completion<Handler>> {
 public:
  explicit Completion(Handler handler)
      : handler_(std::move(handler)),
        work_(std::in_place, boost::asio::get_associated_executor(*handler_, None{})) {}

  template <class Begin>
  void Start(Begin& begin) {
    std::shared_ptr<Cancel> cancel;
    if (auto slot = boost::asio::get_associated_cancellation_slot(*handler_); slot.is_connected()) {
      cancel = std::make_shared<Cancel>();
      // First, since the operation may end on another thread before `begin` returns. It is never
      // cleared, since the caller may be emitting on a thread of its own when the operation ends.
      slot.assign([cancel](boost::asio::cancellation_type /*type*/) {
        if (*cancel) (*cancel)();
      });
    }
    Cancel begun =
        begin([self = this->shared_from_this()](auto delivery) { self->End(std::move(delivery)); });
    if (cancel != nullptr) *cancel = std::move(begun);
    starter_ = std::thread::id{};
  }

 private:
  using None = boost::asio::system_executor;  // Asio's own default differs between its versions
  using Executor = boost::asio::associated_executor_t<Handler, None>;

  template <class Delivery>
  void End(Delivery delivery) {
    const bool has_executor = !std::is_same_v<Executor, None>;
    if (!has_executor && starter_ != std::this_thread::get_id())
      return static_cast<void>(Handler(std::move(*handler_))(delivery()));
    // The handler waits until this thread has dropped all copies of a strand, since the last copy
    // touches the strand's context.
    const std::lock_guard posting(posting_);
    boost::asio::post(work_->get_executor(),
                      [self = this->shared_from_this(), handler = std::move(*handler_),
                       delivery = std::move(delivery)]() mutable {
                        std::unique_lock(self->posting_).unlock();
                        std::move(handler)(delivery());
                      });
    handler_.reset();
    work_.reset();
  }

  std::optional<Handler> handler_;
  std::optional<boost::asio::executor_work_guard<Executor>> work_;
  std::mutex posting_;
  std::atomic<std::thread::id> starter_ = std::this_thread::get_id();
};

}  // namespace detail

// As CompleteWith below, with the signature void(Outcome). `on_end` takes a function that returns
// the Outcome. That function runs just before the handler, on its executor. If the handler is
// destroyed without having run, so is the function.
template <class Outcome, class Begin, class Token>
auto CompleteWithDelivery(Token&& token, Begin begin) {
  return boost::asio::async_initiate<Token, void(Outcome)>(
      [](auto handler, Begin start) {
        std::make_shared<detail::Completion<decltype(handler)>>(std::move(handler))->Start(start);
      },
      token, std::move(begin));
}

// `begin(on_end)` begins the operation and returns its Cancel. It calls `on_end` once, with a
// Result<T>. A lazy token runs `begin` later, so that must own its arguments.
template <class T, class Begin, class Token>
auto CompleteWith(Token&& token, Begin begin) {
  return CompleteWithDelivery<Result<T>>(
      std::forward<Token>(token), [begin = std::move(begin)](auto on_end) mutable {
        return begin([on_end](Result<T> end) {
          on_end([result = std::move(end)]() mutable { return std::move(result); });
        });
      });
}

}  // namespace paxos::net

namespace quorate {
using paxos::net::CompleteWith;
}  // namespace quorate
