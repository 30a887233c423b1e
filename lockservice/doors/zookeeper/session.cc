#include "lockservice/doors/zookeeper/session.h"

#include <algorithm>
#include <utility>

#include "lockservice/access/secrets.h"
#include "lockservice/doors/leasing/padding.h"
#include "lockservice/doors/zookeeper/wire.h"

namespace lockservice::doors::zookeeper {
namespace {

paxos::Status SessionHasEnded() { return {paxos::ErrorCode::kNotFound, "the session has ended"}; }

}  // namespace

Session::Session(Gateway& gateway, Platform& platform, Caller caller, SessionEvents& events)
    : gateway_(gateway),
      platform_(platform),
      keeper_(std::move(caller)),
      events_(events),
      alarm_(platform.MakeAlarm()),
      heard_(Now()) {
  keeper_.is_server = true;
  keeper_.node = {};
}

// It jumps ahead at a resume, since the clock may have missed a part of the suspend.
paxos::Instant Session::Now() const { return platform_.Now() + gateway_.clock_excess(); }

// ---- its beginning --------------------------------------------------------------------------

void Session::Open(std::chrono::milliseconds timeout) {
  while (password_.size() < kPasswordBytes) Writer(password_).Long(platform_.Draw());
  timeout_ = std::clamp(timeout, kTimeoutMin, kTimeoutMax) / 10 * 10;  // the padding keeps it exact
  Call(OpenLease{leasing::Padded(timeout_), DigestOfToken(password_)});
}

void Session::Resume(LeaseId id, std::string password) {
  password_ = std::move(password);
  pending_ = gateway_.Read(keeper_, DescribeLease{.lease = id},
                           [this, id, asked = Now()](const paxos::Result<ReadResult>& read) {
                             read.has_value() ? OnDescribed(id, *read, asked) : Lose(read.error());
                           });
}

void Session::OnDescribed(LeaseId id, const ReadResult& read, paxos::Instant asked) {
  const std::optional<LeaseFacts>& lease = std::get<LeaseView>(read.reply).lease;
  if (!lease || lease->tenant != keeper_.tenant() || !lease->deadline ||
      !AreEqualDigests(lease->label, DigestOfToken(password_)))
    return Lose(SessionHasEnded());
  timeout_ = leasing::Unpadded(lease->ttl);
  resumed_until_ = asked + (*lease->deadline - read.log_time);
  Call(ResumeLease{id});
}

// After a resume, the read comes behind the last edit that a former connection can have made. For
// a new session it only makes the leader tell this server of the commit.
void Session::CatchUp() {
  if (resumes_ == 0 && gateway_.feed().applied.value() >= id_.value()) return Begin();
  pending_ = gateway_.Read(keeper_, GetTotals{}, [this](const paxos::Result<ReadResult>& read) {
    if (!read.has_value()) return Lose(read.error());
    pending_ = gateway_.WhenApplied(
        read->index, [this](const paxos::Status& why) { why.ok() ? Begin() : Lose(why); });
  });
}

// A client that waits for an answer may not speak, so a renewal that was slow is made again.
void Session::Begin() {
  stage_ = Stage::kLive;
  wants_renewal_ = wants_renewal_ || !IsVouchedFor();
  Look();
  if (stage_ != Stage::kLost) events_.OnSessionConfirmed();
}

// ---- renewals -------------------------------------------------------------------------------

void Session::Call(LeaseAction action) {
  wants_renewal_ = false;
  pending_ = gateway_.Call(keeper_, LeaseCall{{}, std::move(action)}, std::nullopt,
                           [this, sent = Now()](const paxos::Result<OperationReply>& reply) {
                             if (!reply.has_value()) return Lose(reply.error());
                             const auto* leased = std::get_if<Leased>(&*reply);
                             leased != nullptr ? OnLeased(*leased, sent) : Lose(SessionHasEnded());
                           });
}

void Session::OnLeased(const Leased& leased, paxos::Instant sent) {
  if (leased.ttl != kEndless) renewed_ = sent;
  if (stage_ == Stage::kRenewing) return Begin();
  id_ = leased.lease;
  resumes_ = leased.count;
  CatchUp();
}

bool Session::IsVouchedFor() const {
  return stage_ < Stage::kLost && renewed_ && Now() - *renewed_ <= timeout_ / 3;
}

std::chrono::milliseconds Session::padding() const { return leasing::Padded(timeout_) - timeout_; }

bool Session::OutlastsRequest() const {
  return !is_renewing() || (renewed_ && *renewed_ + padding() >= asked_);
}

// A client trusts for two thirds of it, and the padding is that of any lease.
std::chrono::milliseconds Session::TimeoutLeft() const {
  const auto left = std::chrono::floor<std::chrono::milliseconds>(resumed_until_ - Now());
  return std::min(timeout_, leasing::Unpadded(left) * 3 / 2);
}

bool Session::HasNodes() const {
  const paxos::Result<KeyPage> page =
      gateway_.PeekKeys(keeper_, {.space = KeySpace::kTree,
                                  .list = {.limit = 1, .detail = KeyDetail::kWithoutBytes},
                                  .lease = id_});
  return !page.has_value() || !page->keys.empty();
}

void Session::Hear() {
  heard_ = Now();
  if (!std::exchange(wants_renewal_, true) || (renewed_ && heard_ > *renewed_ + padding())) Look();
}

// The renewal does not wait for the client's next word. Its ping may come a third of the timeout
// after its last request, and a notification would be held back until then.
void Session::Look() {
  if (stage_ != Stage::kLive && stage_ != Stage::kRenewing) return;
  const paxos::Instant now = Now();
  if (now >= heard_ + timeout_) return Lose({paxos::ErrorCode::kTimeout, "the client is silent"});
  paxos::Instant next = heard_ + timeout_;
  if (stage_ == Stage::kLive && wants_renewal_) {
    const paxos::Instant due =
        renewed_ ? *renewed_ + std::min(timeout_ / 4, padding() * 3 / 4) : now;
    if (now < due) {
      next = std::min(next, due);
    } else if (events_.MayKeepSession()) {
      stage_ = Stage::kRenewing;
      Call(RenewLease{id_});
    }
  }
  alarm_->Set(platform_.Now() + (next - now), [this] { Look(); });
}

// ---- its end --------------------------------------------------------------------------------

void Session::Close(std::function<void(const paxos::Status&)> then) {
  stage_ = Stage::kClosed;
  pending_ = gateway_.Call(keeper_, LeaseCall{{}, CloseLease{id_}}, std::nullopt,
                           [then = std::move(then)](const paxos::Result<OperationReply>& reply) {
                             then(reply.has_value() ? paxos::Status::Ok() : reply.error());
                           });
}

void Session::Lose(const paxos::Status& why) {
  stage_ = Stage::kLost;
  pending_ = {};
  events_.OnSessionLost(why);
}

}  // namespace lockservice::doors::zookeeper
