// The calls under lock/ and election/. contender.h says how they wait.
#include <functional>
#include <limits>
#include <utility>

#include "lockservice/doors/etcd/contender.h"
#include "lockservice/doors/etcd/transaction.h"

namespace lockservice::doors::etcd {
namespace {

using leasing::Sight;

// etcd does not translate the errors of these calls, so they have the code for "unknown".
void AnswerLeaseEnded(const Call& call) { call.Refuse(Code::kUnknown, kLeaseNotFound); }

std::string OwnerKeyOf(const Call& call, const std::string& name, LeaseId lease) {
  return OwnerKey{name, call.IdOf(lease)}.Text();
}

enum class Renewer : std::uint8_t { kClient, kDoor };

void RenewThen(const Call& call, LeaseId lease, const std::function<void()>& then) {
  call.Renew(lease, [call, then](const std::optional<std::chrono::milliseconds>& ttl) {
    ttl ? then() : AnswerLeaseEnded(call);
  });
}

void AnswerIfHeld(const Call& call, const std::string& name, LeaseId lease, Renewer renewer) {
  call.LookAt(name, [call, name, lease, renewer](const Sight& sight) {
    if (!sight.IsLive(lease)) return AnswerLeaseEnded(call);
    const LockResponse response{call.Head(sight.holder->token), OwnerKeyOf(call, name, lease)};
    if (renewer == Renewer::kClient) return call.Answer(response);
    // Its client counts from the answer and never renews, and the look may have taken long.
    RenewThen(call, lease, [call, response] { call.Answer(response); });
  });
}

// For a grant whose key could not be written. Neither a rival nor an observer would see its holder.
void GiveBackAndRefuse(const Call& call, const std::string& name,
                       const Contender::Outcome& outcome) {
  const auto refuse = [call, fault = outcome.fault](const OperationReply& /*reply*/) {
    fault == EditFault::kNoLease ? AnswerLeaseEnded(call)
                                 : call.Refuse(Code::kUnknown, Name(fault));
  };
  const Taken& taken = *outcome.taken;
  taken.count == 1 ? call.Act(FreeHeld{{name}, {taken.token}}, refuse) : refuse({});
}

void RenewWhileWaiting(const Call& call, LeaseId lease) {
  call.exchange().After(kTtlWithoutLease / 3, [call, lease] {
    RenewThen(call, lease, [call, lease] { RenewWhileWaiting(call, lease); });
  });
}

// Its key needs a lease, or a rival would not see that the lock is held.
void LockInNewLease(const Call& call, const std::string& name) {
  paxos::Status fit = ValidateName(name);
  if (fit.ok()) fit = call.Permit(Right::kTake, name);
  if (!fit.ok()) return call.Fail(fit);
  call.Open(kTtlWithoutLease, "", [call, name](LeaseId lease) {
    RenewWhileWaiting(call, lease);
    const auto then = [call, name, lease](const Contender::Outcome& outcome) {
      if (outcome.fault == EditFault::kFull) return GiveBackAndRefuse(call, name, outcome);
      AnswerIfHeld(call, name, lease, Renewer::kDoor);
    };
    call.exchange()
        .Keep<Contender>(call, LockRequest{name, call.IdOf(lease), ""}, std::string(kLockNote),
                         then)
        .Begin();
  });
}

void TakeOffice(const Call& call, const LockRequest& request, const Contender::Outcome& outcome) {
  if (!outcome.taken) return AnswerLeaseEnded(call);
  const Token token = outcome.taken->token;
  if (outcome.fault == EditFault::kNone) {
    const std::string key = OwnerKey{request.name, request.lease}.Text();
    return call.Answer(CampaignResponse{
        call.Head(token), {request.name, key, NumberOf(outcome.created), request.lease}});
  }
  GiveBackAndRefuse(call, request.name, outcome);
}

void WaitForOffice(const Call& call, const LockRequest& request, Renewer renewer) {
  if (renewer == Renewer::kDoor) RenewWhileWaiting(call, call.LeaseOf(request.lease));
  const auto then = [call, request, renewer](const Contender::Outcome& outcome) {
    if (renewer == Renewer::kClient || !outcome.taken) return TakeOffice(call, request, outcome);
    RenewThen(call, outcome.lease,
              [call, request, outcome] { TakeOffice(call, request, outcome); });
  };
  call.exchange().Keep<Contender>(call, request, request.value, then).Begin();
}

void ActAsLeader(const Call& call, const std::optional<LeaderKey>& leader, RequestOp operation,
                 Call::Then<TxnResponse> then) {
  if (!leader) return call.Refuse(Code::kUnknown, R"("leader" field must be provided)");
  const Compare leads{.target = CompareTarget::kCreate,
                      .key = leader->key,
                      .create_revision = leader->rev > 0 ? leader->rev : -1};
  CarryOut(call, {{leads}, {std::move(operation)}}, std::move(then));
}

ListKeys OldestBelow(const std::string& name) {
  return {.span = KeySpan::OfPrefix(name + '/'), .order = KeyField::kCreated, .limit = 1};
}

// All keys from a placeholder on wait, except the owner key of a campaign that waited before them.
paxos::Result<KeyPage> FindLeader(const Call& call, const ListKeys& oldest, Revision at) {
  paxos::Result<KeyPage> page = call.ListKeysNow({.list = oldest, .at = at});
  if (!page.has_value() || page->keys.empty() || page->keys.front().kind != KeyKind::kPlaceholder)
    return page;
  const std::string name(ParentOf(oldest.span.first));
  const leasing::Sight sight = call.Glance(name).value_or(leasing::Sight{});
  if (!sight.holder || !sight.IsOf(Door::kEtcd)) return KeyPage{};
  const RevisionBounds granted{sight.holder->token, sight.holder->token};
  return call.ListKeysNow(
      {.list = {.span = oldest.span, .limit = 1, .created = granted}, .at = at});
}

// Tells of each leader and each of its values, revision by revision.
class Observer {
 public:
  Observer(const Call& call, const std::string& name) : call_(call), list_(OldestBelow(name)) {}

  void Tell(Revision revision) {
    const bool is_long = call_.CostOf(list_.span, revision) > leasing::kShortListingBytes;
    call_.exchange().Yield(is_long ? Work::kLong : Work::kShort,
                           [this, revision] { TellNow(revision); });
  }

 private:
  // What is forgotten is passed over.
  void TellNow(Revision revision) {
    seen_ = std::max(revision, call_.feed().oldest);
    const paxos::Result<KeyPage> page = FindLeader(call_, list_, seen_);
    if (!page.has_value()) return call_.Fail(page.error());
    call_.exchange().BeginStream({});
    if (!page->keys.empty() && page->keys.front().modified != told_) {
      told_ = page->keys.front().modified;
      call_.Stream(LeaderResponse{call_.Head(seen_), call_.Show(page->keys.front())});
    }
    call_.exchange().WhenDrained([this] { Proceed(); });
  }

  void Proceed() {
    const KeyFeed feed = call_.feed();
    if (seen_ < feed.oldest) return Tell(feed.oldest);
    for (const lockservice::detail::KeyEvent& event : feed.history.After(seen_)) {
      if (event.key().space == KeySpace::kFlat && list_.span.Contains(event.key().name))
        return Tell(event.revision);
    }
    seen_ = feed.revision;
    ticket_ = call_.follower().When(call_.gateway(), list_.span, [this](const auto& quiet_until) {
      if (!quiet_until.has_value()) return call_.Fail(quiet_until.error());
      seen_ = std::max(seen_, *quiet_until);
      Proceed();
    });
  }

  const Call call_;
  const ListKeys list_;
  Revision seen_{};
  Revision told_{};  // when the last key that was sent had been written
  leasing::KeyFollower::Ticket ticket_;
};

}  // namespace

// The lease may hold the lock also after a refusal: that of too many re-entries.
void Lock(const Call& call, LockRequest request) {
  const OwnerKey longest{request.name, std::numeric_limits<std::int64_t>::max()};
  if (const paxos::Status valid = ValidateName(longest.Text()); !valid.ok())
    return call.Fail(valid.Annotate("the lock's key, which is its name, a slash and its lease"));
  request.value.clear();
  if (request.lease == 0) return LockInNewLease(call, request.name);
  const auto then = [call, name = request.name](const Contender::Outcome& outcome) {
    if (outcome.fault == EditFault::kFull) return GiveBackAndRefuse(call, name, outcome);
    if (!outcome.taken || outcome.fault != EditFault::kNone)
      return AnswerIfHeld(call, name, outcome.lease, Renewer::kClient);
    call.Answer(
        LockResponse{call.Head(outcome.taken->token), OwnerKeyOf(call, name, outcome.lease)});
  };
  call.exchange().Keep<Contender>(call, std::move(request), std::string(kLockNote), then).Begin();
}

void Unlock(const Call& call, UnlockRequest request) {
  CarryOut(call, {.success = {{.deletion = DeleteRequest{std::move(request.key)}}}},
           [call](const TxnResponse& response) { call.Answer(BareResponse{response.header}); });
}

void Campaign(const Call& call, LockRequest request) {
  const paxos::Status valid = ValidateName(OwnerKey{request.name, 0}.Text());
  if (!valid.ok()) return call.Fail(valid);
  if (request.lease != 0) return WaitForOffice(call, request, Renewer::kClient);
  call.Open(kTtlWithoutLease, "", [call, request = std::move(request)](LeaseId lease) {
    WaitForOffice(call, {request.name, call.IdOf(lease), request.value}, Renewer::kDoor);
  });
}

void Proclaim(const Call& call, Proclamation request) {
  const LeaderKey leader = request.leader.value_or(LeaderKey{});
  const PutRequest put{.key = leader.key, .value = std::move(request.value), .ignore_lease = true};
  ActAsLeader(call, request.leader, {.put = put}, [call](const TxnResponse& response) {
    if (!response.succeeded) return call.Refuse(Code::kUnknown, "election: not leader");
    call.Answer(BareResponse{response.header});
  });
}

void Resign(const Call& call, Proclamation request) {
  ActAsLeader(call, request.leader,
              {.deletion = DeleteRequest{request.leader.value_or(LeaderKey{}).key}},
              [call](const TxnResponse& response) { call.Answer(BareResponse{response.header}); });
}

void ShowLeader(const Call& call, LockRequest request) {
  call.CatchUp([call, name = std::move(request.name)] {
    const ListKeys oldest = OldestBelow(name);
    call.WhenMayWalk(call.CostOf(oldest.span), [call, oldest] {
      const paxos::Result<KeyPage> page = FindLeader(call, oldest, {});
      if (!page.has_value()) return call.Fail(page.error());
      if (page->keys.empty()) return call.Refuse(Code::kUnknown, "election: no leader");
      call.Answer(LeaderResponse{call.Head(), call.Show(page->keys.front())});
    });
  });
}

void Observe(const Call& call, LockRequest request) {
  call.CatchUp([call, name = std::move(request.name)] {
    call.exchange().Keep<Observer>(call, name).Tell(call.feed().revision);
  });
}

}  // namespace lockservice::doors::etcd
