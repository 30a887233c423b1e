#include "lockservice/doors/gateway/lane.h"

#include <utility>

namespace lockservice::doors {
namespace {

// So long the waits of a server that has died stay in the queues.
constexpr std::chrono::seconds kLaneTtl{10};
constexpr std::chrono::seconds kLaneIdleMax{10};
// Then the calls that wait for the session are dropped. Otherwise a break, say, could take effect
// when a partition heals hours later.
constexpr std::chrono::seconds kOpeningMax{5};

}  // namespace

Lane::Lane(Platform& platform, const ClientOptions& options, OnResult on_result)
    : on_result_(std::move(on_result)),
      platform_(platform),
      link_(platform.Connect(options, *this)),
      idle_(platform.MakeAlarm()) {}

CallId Lane::Call(paxos::Instant now, std::uint64_t number, const Operation& operation,
                  std::optional<paxos::Duration> timeout) {
  if (!std::exchange(has_session_, true)) {
    opening_ = client().Open(now, kLaneTtl, kOpeningMax);
    idle_->Set(platform_.Now() + kLaneIdleMax, [this] { CloseIfIdle(); });
  }
  was_used_ = true;
  const CallId call = client().CallInBatch(now, operation, timeout);
  numbers_[call] = number;
  return call;
}

CallId Lane::Read(paxos::Instant now, std::uint64_t number, Query query, paxos::Duration timeout) {
  const CallId call = client().Read(now, std::move(query), timeout);
  numbers_[call] = number;
  return call;
}

std::string Lane::trouble() const {
  return why_no_session_.empty() ? link_->last_trouble() : why_no_session_;
}

void Lane::OnCompletion(const Completion& completion) {
  if (completion.call == opening_) {
    const auto* error = std::get_if<CallError>(&completion.result);
    why_no_session_ = error == nullptr ? "" : error->message;
    has_session_ = error == nullptr;
    opening_.reset();
    return;
  }
  const std::uint64_t* const found = numbers_.Find(completion.call);
  if (found == nullptr) return;
  const std::uint64_t number = *found;
  numbers_.Erase(completion.call);
  on_result_(number, completion.result);
}

void Lane::OnStateChange(const StateChange& change) {
  if (change.to == SessionState::kLost) has_session_ = false;
}

void Lane::CloseIfIdle() {
  if (!has_session_) return;
  // What is pending may be a keep-alive, and one of those is due after each kLaneIdleMax.
  const paxos::Duration pause = was_used_ ? kLaneIdleMax : kLaneIdleMax / 10;
  if (std::exchange(was_used_, false) || client().pending() > 0)
    return idle_->Set(platform_.Now() + pause, [this] { CloseIfIdle(); });
  client().Close(platform_.Now(), kLaneTtl);
  has_session_ = false;
}

}  // namespace lockservice::doors
