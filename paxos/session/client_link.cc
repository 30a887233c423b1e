#include "paxos/session/client_link.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"

namespace paxos {

namespace {

// Two servers that point at each other are followed this often before the turn goes on.
constexpr std::uint32_t kHintsFollowedMax = 2;

// An election takes less. A longer search includes the addresses that were set aside.
constexpr Duration kSearchPatience = std::chrono::seconds{2};

// Doubled at each failure, since a visit to a home that hangs costs the calls a time-out.
constexpr Duration kAwayFromHomeMin = std::chrono::seconds{1};
constexpr std::uint32_t kAwayDoublingsMax = 5;

// A leader may be so far away that no connection to it is made in time. So the time to connect
// doubles, up to four times, after more failures than an election causes.
constexpr std::uint32_t kFailuresPerDoubling = 12;

std::vector<std::string> FromARandomOne(std::vector<std::string> endpoints, Random& random) {
  PAXOS_CHECK("CLIENT", !endpoints.empty());
  const auto first = static_cast<std::ptrdiff_t>(random.Below(endpoints.size()));
  std::rotate(endpoints.begin(), endpoints.begin() + first, endpoints.end());
  return endpoints;
}

}  // namespace

ClientLink::ClientLink(ClientLinkOptions options, std::uint64_t seed)
    : options_(std::move(options)),
      random_(seed),
      endpoints_(FromARandomOne(options_.endpoints, random_), kSearchPatience, Mix(seed, 1)) {}

void ClientLink::OnConnected() {
  PAXOS_CHECK("CLIENT", stage_ == Stage::kConnecting);
  stage_ = Stage::kNew;
  alarm_ = kNever;
}

bool ClientLink::TakesCall(Instant now) {
  if (IsUp() && !connect_time_) connect_time_ = now - attempted_at_;
  if (stage_ == Stage::kSounded && now >= alarm_) Open();
  return stage_ == Stage::kNew || stage_ == Stage::kOpen;
}

void ClientLink::OnCall(Instant now) {
  if (stage_ != Stage::kNew) return;
  stage_ = Stage::kSounded;
  alarm_ = now + options_.refusal_max;
}

void ClientLink::Open() {
  stage_ = Stage::kOpen;
  alarm_ = kNever;
}

// The first trouble after progress moves on at once: another server may lead already.
void ClientLink::Leave(Instant now) {
  IsUp() ? endpoints_.OnReached() : endpoints_.OnUnreachable();
  ForgetHints();
  if (endpoints_.is_on_detour()) return GoDown(now);
  const Duration delay = failures_ == 0 ? Duration{0} : Backoff(failures_, options_.backoff_max);
  ++failures_;
  GoDown(now + delay);
}

// A follower may send the client to a leader that is just handing over, which sends it on. So a
// second hint is followed at once too, unless it points back.
void ClientLink::Redirect(Instant now, const std::string& address) {
  endpoints_.OnReached();
  const bool follows = !address.empty() && hints_followed_ < kHintsFollowedMax;
  const bool is_news = hints_followed_ == 0 || (address != hinted_by_ && address != endpoint_);
  const Duration delay =
      follows && is_news ? Duration{0} : Backoff(failures_ + 1, options_.backoff_max);
  ++failures_;
  if (follows) {
    ++hints_followed_;
    hint_ = address;
    hinted_by_ = endpoint_;
  } else {
    ForgetHints();
  }
  GoDown(now + delay);
}

// All clients of the old leader get the news at once.
void ClientLink::GoTo(Instant now, const std::string& address) {
  hint_ = address;
  hinted_by_ = endpoint_;
  hints_followed_ = 0;
  GoDown(now + Backoff(1, options_.backoff_max));
}

void ClientLink::OnRelayedBy(const std::string& address) { endpoints_.OnRelayedBy(address); }

void ClientLink::SetServers(const std::vector<std::string>& addresses) {
  if (!options_.learns_endpoints) return;
  if (IsUp()) endpoints_.OnReached();
  endpoints_.SetListed(addresses);
}

void ClientLink::OnProgress() {
  endpoints_.OnProgress();
  if (endpoint_ == home_) home_failures_ = 0;
  failures_ = 0;
  hints_followed_ = 0;
}

bool ClientLink::HasTimedOut(Instant now) const {
  return stage_ == Stage::kConnecting && now >= alarm_;
}

std::optional<Connect> ClientLink::Attempt(Instant now) {
  if (stage_ != Stage::kDown || now < alarm_) return std::nullopt;
  stage_ = Stage::kConnecting;
  attempted_at_ = now;
  connect_time_.reset();
  alarm_ = now + BackOff(options_.connect_timeout, 1 + failures_ / kFailuresPerDoubling);
  if (!home_.empty() && now >= home_again_) hint_ = home_;
  endpoint_ = hint_.empty() ? endpoints_.TakeNext(now) : hint_;
  if (!hint_.empty() && options_.learns_endpoints) endpoints_.TakeHint(hint_);
  return Connect{++link_, endpoint_};
}

Instant ClientLink::next_wakeup() const { return alarm_; }

Duration ClientLink::Backoff(std::uint32_t failures, Duration longest) {
  Duration nominal = options_.backoff_min;
  for (std::uint32_t i = 1; i < failures && nominal < longest; ++i) nominal += nominal / 2;
  nominal = std::min(nominal, longest);
  const auto whole = static_cast<std::uint64_t>(nominal.count());
  return Duration{static_cast<Duration::rep>(random_.Between(whole / 2, whole))};
}

void ClientLink::GoDown(Instant not_before) {
  if (endpoint_ == home_ && not_before >= home_again_)
    home_again_ =
        not_before + kAwayFromHomeMin * (1 << std::min(home_failures_++, kAwayDoublingsMax));
  stage_ = Stage::kDown;
  alarm_ = not_before;
}

// Where a hint led nowhere, the turn goes on after the server that gave it.
void ClientLink::ForgetHints() {
  hint_.clear();
  hints_followed_ = 0;
}

}  // namespace paxos
