#include "lockservice/doors/redis/locks/follower.h"

#include <algorithm>
#include <utility>

namespace lockservice::doors::redis {

Follower::Follower(Client& client, std::string name, Interest interest,
                   std::function<void(News)> on_news)
    : client_(client),
      name_(std::move(name)),
      interest_(std::move(interest)),
      on_news_(std::move(on_news)) {
  ReadState();
}

void Follower::ReadState() {
  pending_ =
      client_.gateway().Read(*client_.caller, DescribeLease{name_},
                             [this](const paxos::Result<ReadResult>& read) { OnRead(read); });
}

void Follower::ReadEventsAfter(EventPosition position) {
  pending_ =
      client_.gateway().Read(*client_.caller, ReadEvents{name_, false, position, kWatchWaitMax},
                             [this](const paxos::Result<ReadResult>& read) { OnRead(read); });
}

void Follower::OnRead(const paxos::Result<ReadResult>& read) {
  constexpr std::chrono::seconds kRetryAfter{1};
  if (!read.has_value()) {
    if (read.error().code() == paxos::ErrorCode::kNotPermitted) return;
    Platform& platform = client_.commons.context.platform;
    if (!retry_) retry_ = platform.MakeAlarm();
    return retry_->Set(platform.Now() + kRetryAfter, [this] { ReadState(); });
  }
  const auto* page = std::get_if<EventPage>(&read->reply);
  if (page != nullptr && page->compacted) return ReadState();
  ReadEventsAfter(page != nullptr ? page->through : EndOf(read->index));
  const std::ptrdiff_t news =
      page != nullptr ? std::ranges::count_if(page->events, interest_.in_event)
                      : std::ptrdiff_t{interest_.in_state(std::get<LeaseView>(read->reply))};
  const bool has_gap = page == nullptr && std::exchange(has_begun_, true);
  const auto on_news = on_news_;
  if (news > 0 || has_gap) on_news({static_cast<std::size_t>(news), has_gap});
}

}  // namespace lockservice::doors::redis
