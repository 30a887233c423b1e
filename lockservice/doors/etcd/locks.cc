// The calls under lock/ and election/. Both wait for X on the name, and the owner key comes with
// the grant. So waiters have no keys, and the oldest key below the name is that of the leader.
#include <utility>

#include "lockservice/doors/etcd/transaction.h"

namespace lockservice::doors::etcd {
namespace {

using leasing::Sight;

constexpr std::chrono::seconds kTtlWithoutLease{60};
constexpr std::chrono::milliseconds kLookAfter{200};

// etcd does not translate the errors of these calls, so they have the code for "unknown".
void AnswerLeaseEnded(const Call& call) { call.Refuse(Code::kUnknown, kLeaseNotFound); }

std::string OwnerKeyOf(const Call& call, const std::string& name, LeaseId lease) {
  return OwnerKey{name, call.IdOf(lease)}.Text();
}

// A broken lease keeps its places in queues (S19), so only this shows that the grant is alive.
void PutOwnerKey(const Call& call, const LockRequest& request, Token token,
                 Call::Then<EditFault> then) {
  const LeaseId lease = call.LeaseOf(request.lease);
  const PutKey put{.name = OwnerKeyOf(call, request.name, lease),
                   .bytes = request.value,
                   .lease = lease,
                   .claim = KeyClaim{.lock = request.name, .token = token}};
  const Branch is_there{{{{put.name}, KeyField::kToken, Relation::kEqual, token.value()},
                         {{put.name}, KeyField::kBytes, Relation::kEqual, 0, request.value}},
                        0,
                        1};
  call.Edit({.steps = {is_there, put}, .writer = lease}, lease,
            [then = std::move(then)](const Edited& edited) { then(edited.fault); });
}

void AnswerIfHeld(const Call& call, const std::string& name, LeaseId lease) {
  call.LookAt(name, [call, name, lease](const Sight& sight) {
    if (!sight.IsLive(lease)) return AnswerLeaseEnded(call);
    const LockResponse response{call.Head(sight.holder->token), OwnerKeyOf(call, name, lease)};
    if (!sight.lease->is_for_one_grant) return call.Answer(response);
    // Its client counts from the answer and never renews, and the look may have taken long.
    call.Renew(lease, [call, response](const std::optional<std::chrono::milliseconds>& ttl) {
      ttl ? call.Answer(response) : AnswerLeaseEnded(call);
    });
  });
}

// A lease that has the lock by a kv/txn would wait for itself. Few do, so this looks only later.
void AnswerIfClaimed(const Call& call, const std::string& name, LeaseId lease) {
  call.exchange().After(kLookAfter, [call, name, lease] {
    const auto key = call.FindKey(name);
    if (!key.has_value() || !*key || !leasing::HoldsAlone(**key) || (*key)->lease != lease) return;
    AnswerIfHeld(call, name, lease);
  });
}

// A new leader without a key could not be found, so it gives the lock back.
void TakeOffice(const Call& call, const LockRequest& request, const Taken& taken) {
  const Token token = taken.token;
  PutOwnerKey(call, request, token,
              [call, request, token, is_new = taken.count == 1](EditFault fault) {
                const std::string key = OwnerKey{request.name, request.lease}.Text();
                if (fault == EditFault::kNone) {
                  return call.Answer(CampaignResponse{
                      call.Head(token), {request.name, key, NumberOf(token), request.lease}});
                }
                const auto refuse = [call, fault](const OperationReply& /*reply*/) {
                  fault == EditFault::kNoLease ? AnswerLeaseEnded(call)
                                               : call.Refuse(Code::kUnknown, Name(fault));
                };
                is_new ? call.Act(FreeHeld{{request.name}, {token}}, refuse) : refuse({});
              });
}

void WaitForOffice(const Call& call, const LockRequest& request) {
  const TakeInLease take{call.LeaseOf(request.lease), TakeOfName(request.name, request.value)};
  call.Act(take, [call, request](const OperationReply& reply) {
    const auto* leased = std::get_if<Leased>(&reply);
    if (leased == nullptr || !leased->taken) return AnswerLeaseEnded(call);
    TakeOffice(call, request, *leased->taken);
  });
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
    const paxos::Result<KeyPage> page = call_.ListKeysNow({.list = list_, .at = seen_});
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

// The lease may hold the lock also after a refusal: that of too many re-entries. The lock works
// without its key too.
void Lock(const Call& call, LockRequest request) {
  request.value.clear();
  const Take take = TakeOfName(request.name, kLockNote);
  const LeaseId lease = call.LeaseOf(request.lease);
  LeaseAction action = TakeInLease{lease, take};
  if (request.lease == 0) action = OpenLease{leasing::Padded(kTtlWithoutLease), "", take};
  AnswerIfClaimed(call, request.name, lease);
  call.Act(std::move(action), [call, request, lease](const OperationReply& reply) {
    const auto* leased = std::get_if<Leased>(&reply);
    const std::string key = OwnerKeyOf(call, request.name, lease);
    if (leased == nullptr || !leased->taken) return AnswerIfHeld(call, request.name, lease);
    if (request.lease == 0 || !call.feed().has_keys || !IsName(key))
      return AnswerIfHeld(call, request.name, leased->lease);
    const Token token = leased->taken->token;
    PutOwnerKey(call, request, token, [call, request, lease, key, token](EditFault fault) {
      if (fault != EditFault::kNone) return AnswerIfHeld(call, request.name, lease);
      call.Answer(LockResponse{call.Head(token), key});
    });
  });
}

void Unlock(const Call& call, UnlockRequest request) {
  CarryOut(call, {.success = {{.deletion = DeleteRequest{std::move(request.key)}}}},
           [call](const TxnResponse& response) { call.Answer(BareResponse{response.header}); });
}

void Campaign(const Call& call, LockRequest request) {
  const paxos::Status valid = ValidateName(OwnerKey{request.name, 0}.Text());
  if (!valid.ok()) return call.Fail(valid);
  call.WithKeys([call, request = std::move(request)](bool has_keys) {
    if (!has_keys) return call.RefuseBeforeUpgrade();
    if (request.lease != 0) return WaitForOffice(call, request);
    call.Open(kTtlWithoutLease, "", [call, request](LeaseId lease) {
      WaitForOffice(call, {request.name, call.IdOf(lease), request.value});
    });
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
    if (!call.feed().has_keys) return call.RefuseBeforeUpgrade();
    const ListKeys oldest = OldestBelow(name);
    call.WhenMayWalk(call.CostOf(oldest.span), [call, oldest] {
      const paxos::Result<KeyPage> page = call.ListKeysNow({.list = oldest});
      if (!page.has_value()) return call.Fail(page.error());
      if (page->keys.empty()) return call.Refuse(Code::kUnknown, "election: no leader");
      call.Answer(LeaderResponse{call.Head(), call.Show(page->keys.front())});
    });
  });
}

void Observe(const Call& call, LockRequest request) {
  call.CatchUp([call, name = std::move(request.name)] {
    if (!call.feed().has_keys) return call.RefuseBeforeUpgrade();
    call.exchange().Keep<Observer>(call, name).Tell(call.feed().revision);
  });
}

}  // namespace lockservice::doors::etcd
