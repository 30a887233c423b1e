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
}

// It jumps ahead at a resume, since the clock may have missed a part of the suspend.
paxos::Instant Session::Now() const { return platform_.Now() + gateway_.clock_excess(); }

// ---- its beginning --------------------------------------------------------------------------

void Session::Open(std::chrono::milliseconds timeout) {
  while (password_.size() < kPasswordBytes) Writer(password_).Long(platform_.Draw());
  timeout_ = std::clamp(timeout, kTimeoutMin, kTimeoutMax);
  Renew(OpenLease{leasing::Padded(timeout_), DigestOfToken(password_)});
}

void Session::Resume(LeaseId id, std::string password) {
  password_ = std::move(password);
  pending_ = gateway_.Read(
      keeper_, DescribeLease{.lease = id}, [this, id](const paxos::Result<ReadResult>& read) {
        if (!read.has_value()) return Lose(read.error());
        const std::optional<LeaseFacts>& lease = std::get<LeaseView>(read->reply).lease;
        const bool is_its_own = lease && lease->tenant == keeper_.tenant() &&
                                AreEqualDigests(lease->label, DigestOfToken(password_));
        is_its_own ? Renew(ResumeLease{{id}}) : Lose(SessionHasEnded());
      });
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
  if (stage_ != Stage::kOver) events_.OnRenewed();
}

// ---- renewals -------------------------------------------------------------------------------

void Session::Renew(LeaseAction action) {
  wants_renewal_ = false;
  pending_ = gateway_.Call(keeper_, LeaseCall{{}, std::move(action)}, std::nullopt,
                           [this, sent = Now()](const paxos::Result<OperationReply>& reply) {
                             if (!reply.has_value()) return Lose(reply.error());
                             const auto* leased = std::get_if<Leased>(&*reply);
                             leased != nullptr ? OnLeased(*leased, sent) : Lose(SessionHasEnded());
                           });
}

void Session::OnLeased(const Leased& leased, paxos::Instant sent) {
  renewed_ = sent;
  if (stage_ == Stage::kRenewing) return Begin();
  id_ = leased.lease;
  timeout_ = leasing::Unpadded(leased.ttl);
  resumes_ = leased.count;
  CatchUp();
}

bool Session::IsVouchedFor() const {
  return (stage_ == Stage::kLive || stage_ == Stage::kRenewing) && Now() - renewed_ <= timeout_ / 3;
}

void Session::Hear() {
  heard_ = Now();
  if (!std::exchange(wants_renewal_, true) && stage_ == Stage::kLive) Look();
}

// The renewal does not wait for the client's next word. Its ping may come a third of the timeout
// after its last request, and a notification would be held back until then.
void Session::Look() {
  const paxos::Instant now = Now();
  if (now >= heard_ + timeout_) return Lose({paxos::ErrorCode::kTimeout, "the client is silent"});
  paxos::Instant next = heard_ + timeout_;
  if (stage_ == Stage::kLive && wants_renewal_) {
    const paxos::Instant due = renewed_ + timeout_ / 4;
    if (now < due) {
      next = std::min(next, due);
    } else if (events_.MayKeepSession()) {
      stage_ = Stage::kRenewing;
      Renew(RenewLease{id_});
    } else {
      return Lose({paxos::ErrorCode::kNotPermitted, "the client has no rights"});
    }
  }
  alarm_->Set(platform_.Now() + (next - now), [this] {
    if (stage_ != Stage::kOver) Look();
  });
}

// ---- its end --------------------------------------------------------------------------------

void Session::Close(std::function<void(const paxos::Status&)> then) {
  stage_ = Stage::kOver;
  pending_ = gateway_.Call(keeper_, LeaseCall{{}, CloseLease{id_}}, std::nullopt,
                           [then = std::move(then)](const paxos::Result<OperationReply>& reply) {
                             then(reply.has_value() ? paxos::Status::Ok() : reply.error());
                           });
}

void Session::Lose(const paxos::Status& why) {
  stage_ = Stage::kOver;
  pending_ = {};
  events_.OnSessionLost(why);
}

}  // namespace lockservice::doors::zookeeper
