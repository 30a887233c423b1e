#include "net/service/subscription.h"

#include <deque>
#include <optional>

#include "net/service/parts/caller.h"

namespace paxos::service {
namespace detail {

// It lives on the client's loop.
class EventReader : public std::enable_shared_from_this<EventReader> {
 public:
  EventReader(std::string prefix, EventPosition after)
      : read_{.name = std::move(prefix), .after = after} {}

  net::Cancel Next(Caller& caller, Duration limit, Callback<EmittedEvent> on_end) {
    if (on_end_) {
      on_end(Status(ErrorCode::kInvalidArgument, "the subscription's last Next has not ended yet")
                 .WithoutEffect());
      return {};
    }
    on_end_ = std::move(on_end);
    deadline_ = DeadlineIn(limit);
    is_cancelled_ = false;
    const std::uint64_t turn = ++turn_;
    GoOn(caller);
    return [self = shared_from_this(), &caller, turn] {
      if (turn != self->turn_ || !self->on_end_) return;
      self->is_cancelled_ = true;
      caller.Cancel(self->asking_);
    };
  }

 private:
  // A server that holds a page back for longer than this has hung, or is cut off.
  static constexpr std::chrono::milliseconds kServerWait{2000};
  static constexpr Duration kPatience = kServerWait + std::chrono::seconds{1};

  void GoOn(Caller& caller) {
    if (!events_.empty()) {
      EmittedEvent event = std::move(events_.front());
      events_.pop_front();
      return End(std::move(event));
    }
    if (!final_.ok()) return End(final_);
    if (is_cancelled_) return End(Cancelled("it was cancelled").WithoutEffect());
    const Duration left = deadline_ - net::Now();
    // Only a page moves the position, also an empty one. A caller who never waits for that long
    // would fall behind the events of other names.
    read_.wait = std::exchange(is_page_owed_, true) ? std::chrono::milliseconds{} : kServerWait;
    asking_ =
        caller.Ask(read_, std::min(left, kPatience),
                   [self = shared_from_this(), &caller](const Result<std::string>& bytes) {
                     self->OnPage(caller, bytes ? Decode<EmittedPage>(*bytes) : bytes.error());
                   });
  }

  void OnPage(Caller& caller, Result<EmittedPage> page) {
    if (page) is_page_owed_ = false;
    if (page && page->compacted) {
      final_ = Status(ErrorCode::kNotFound,
                      "the subscription has fallen behind: the servers have forgotten events that "
                      "it has not read. Read the state again, and subscribe anew")
                   .WithReason(ErrorReason::kFellBehind)
                   .WithoutEffect();
    } else if (page) {
      std::ranges::move(page->events, std::back_inserter(events_));
      read_.after = page->through;
    } else if (page.error().reason() != ErrorReason::kNoAnswer) {
      return End(page.error());
    } else if (net::Now() >= deadline_) {
      const std::string why = caller.trouble().empty() ? "" : " (" + caller.trouble() + ")";
      return End(page.error().WithMessage("no event came in time" + why));
    }
    GoOn(caller);
  }

  void End(Result<EmittedEvent> result) { std::exchange(on_end_, nullptr)(std::move(result)); }

  ReadEmitted read_;
  std::deque<EmittedEvent> events_;  // the rest of the last page
  Status final_;
  bool is_page_owed_ = false;  // the last question has not brought one
  // ---- of the Next that is under way
  Callback<EmittedEvent> on_end_;
  Instant deadline_{};
  std::uint64_t turn_ = 0;
  CallId asking_{};
  bool is_cancelled_ = false;
};

}  // namespace detail

Subscription::Subscription(Client& client, std::string prefix, EventPosition after)
    : client_(&client), reader_(std::make_shared<detail::EventReader>(std::move(prefix), after)) {}

net::Cancel Subscription::Next(Duration limit, Callback<EmittedEvent> on_end) {
  if (!on_end) on_end = client_->MakeFuture<EmittedEvent>().setter();
  return client_->Begin([reader = reader_, limit, on_end](Caller* caller) {
    if (caller != nullptr) return reader->Next(*caller, limit, on_end);
    on_end(ClientIsClosed());
    return net::Cancel();
  });
}

Future<EmittedEvent> Subscription::Next(Duration limit) {
  Future<EmittedEvent> future = client_->MakeFuture<EmittedEvent>();
  Next(limit, future.setter());
  return future;
}

}  // namespace paxos::service
