#include <deque>
#include <optional>

#include "quorate/client.h"
#include "service/client/caller.h"

namespace paxos::service {
namespace detail {

// It lives on the client's loop.
class EventReader : public std::enable_shared_from_this<EventReader> {
 public:
  EventReader(std::string prefix, EventPosition after)
      : read_{.name = std::move(prefix), .after = after} {}

  // A position does not say its cluster. It is taken for one of the cluster that the client knows.
  void TieTo(const Caller& caller) { instance_ = caller.instance(); }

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
    asking_ = caller.AskForEvents(read_, std::min(left, kPatience),
                                  [self = shared_from_this(), &caller,
                                   after = read_.after](const Result<std::string>& bytes) {
                                    self->OnAnswer(caller, self->TakePage(caller, after, bytes));
                                  });
  }

  // For the next Next: a caller whose limit is shorter than a round trip would never get a page.
  void ReadAhead(Caller& caller) {
    if (std::exchange(is_reading_ahead_, true)) return;
    read_.wait = {};
    caller.AskForEvents(read_, kPatience,
                        [self = shared_from_this(), &caller,
                         after = read_.after](const Result<std::string>& bytes) {
                          self->is_reading_ahead_ = false;
                          static_cast<void>(self->TakePage(caller, after, bytes));
                        });
  }

  Status TakePage(const Caller& caller, EventPosition after, const Result<std::string>& bytes) {
    Result<EmittedPage> page = bytes ? Decode<EmittedPage>(*bytes) : bytes.error();
    // [E1] A page follows a linearizable read, after which a server knows its cluster's id. A
    // refusal may say that the other cluster's log is too short for the position.
    const ErrorCode code = page ? ErrorCode::kOk : page.error().code();
    const bool is_of_another_cluster =
        page ? instance_ != InstanceId{} && instance_ != caller.instance()
             : code == ErrorCode::kInvalidArgument &&
                   paxos::detail::AreOtherInstances(instance_, caller.instance());
    if (is_of_another_cluster || code == ErrorCode::kForeign)
      return BreakOff("the subscription's position is of another cluster of the same name");
    if (!page) return page.error();
    TieTo(caller);
    if (after != read_.after) return Status::Ok();  // the other question was faster
    is_page_owed_ = false;
    if (page->compacted) {
      return BreakOff(
          "the subscription has fallen behind: the servers have forgotten events that it has not "
          "read, or the cluster was restored or made anew");
    }
    std::ranges::move(page->events, std::back_inserter(events_));
    read_.after = page->through;
    return Status::Ok();
  }

  // The events that were read before are still given out.
  Status BreakOff(const std::string& why) {
    final_ = Status(ErrorCode::kNotFound, why + ". Read the state again, and subscribe anew")
                 .WithReason(ErrorReason::kFellBehind)
                 .WithoutEffect();
    return Status::Ok();
  }

  void OnAnswer(Caller& caller, const Status& status) {
    if (!status.ok() && status.reason() != ErrorReason::kNoAnswer) return End(status);
    if (status.ok() || !events_.empty() || net::Now() < deadline_) return GoOn(caller);
    ReadAhead(caller);
    const std::string why = caller.trouble().empty() ? "" : " (" + caller.trouble() + ")";
    End(status.WithMessage("no event came in time" + why));
  }

  void End(Result<EmittedEvent> result) { std::exchange(on_end_, nullptr)(std::move(result)); }

  ReadEmitted read_;
  InstanceId instance_{};            // of its position; 0: not known
  std::deque<EmittedEvent> events_;  // the rest of the last page
  Status final_;
  bool is_page_owed_ = false;  // the last question has not brought one
  bool is_reading_ahead_ = false;
  // ---- of the Next that is under way
  Callback<EmittedEvent> on_end_;
  Instant deadline_{};
  std::uint64_t turn_ = 0;
  CallId asking_{};
  bool is_cancelled_ = false;
};

}  // namespace detail

Subscription::Subscription(Client& client, std::string prefix, EventPosition after)
    : client_(&client), reader_(std::make_shared<detail::EventReader>(std::move(prefix), after)) {
  client.Begin([reader = reader_](const Caller* caller) {
    if (caller != nullptr) reader->TieTo(*caller);
    return net::Cancel();
  });
}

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
