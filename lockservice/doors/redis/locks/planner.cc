#include "lockservice/doors/redis/locks/planner.h"

#include <algorithm>
#include <utility>

#include "lockservice/doors/leasing/new_ttl.h"

namespace lockservice::doors::redis {
namespace {

// [U1] A lease from below kRenewalsLevel does not know its last renewal until it is renewed.
bool IsOfRenewalsLevel(const LeaseView& view) {
  return view.lease && view.lease->renewed != paxos::CommandIndex{};
}

bool HasDeadline(const LeaseView& view) { return view.lease && view.lease->deadline; }

}  // namespace

// A follower hears of a grant later than its client does, so its state would say "not held".
bool Planner::PlanFromOwnGrant(Calls& calls) const {
  const bool is_by_value = request_.evidence != Evidence::kConnection;
  if (request_.names.size() != 1 || (is_by_value && !request_.frees()) || request_.removes_ttl())
    return false;
  const OwnGrants::Grant* grant = grants_.Find(request_.names.front());
  if (grant == nullptr || (is_by_value && !grant->MayHave(request_.value))) return false;
  PlanOnLease(request_.names, grant->lease, calls);
  return true;
}

void Planner::Plan(Calls& calls) const {
  if (request_.verb == Verb::kLook) return;
  const bool may_take = request_.takes() || request_.verb == Verb::kTryOrKeep;
  if (may_take && std::ranges::all_of(seen_.views, &LeaseView::is_free)) return PlanTry(calls);
  if (!request_.takes()) PlanForHeld(calls);
}

void Planner::PlanTry(Calls& calls) const {
  // A grant has one note. The calls are made from the back.
  for (std::size_t place = request_.values.size(); place-- > 0;) {
    Take one{.queueing = Queueing::kTry, .note = request_.values[place]};
    one.claims.push_back({request_.names[place]});
    calls.emplace_back(OpenLease{request_.ttl, "", std::move(one)});
  }
  if (request_.verb == Verb::kTryEach) return;
  Take take{.queueing = Queueing::kTry, .note = request_.value};
  for (const std::string& name : request_.names) take.claims.push_back({name});
  calls.emplace_back(OpenLease{request_.ttl, "", std::move(take)});
}

void Planner::PlanForHeld(Calls& calls) const {
  std::vector<std::string> names;
  std::vector<LeaseId> leases;
  for (std::size_t place = 0; place < request_.names.size(); ++place) {
    if (!IsHeld(place)) continue;
    names.push_back(request_.names[place]);
    leases.push_back(seen_.views[place].lease->id);
  }
  const bool some_will_do = request_.verb == Verb::kFree && has_read_ && !names.empty();
  if (names.size() < request_.names.size() && !some_will_do) return;
  if (std::ranges::count(leases, leases.front()) == std::ssize(leases))
    return PlanOnLease(std::move(names), leases.front(), calls);
  if (request_.evidence == Evidence::kValue && !grants_.horizon())
    return PlanOnLease(std::move(names), LeaseId{}, calls);
  for (std::size_t i = 0; i < names.size(); ++i) PlanOnLease({names[i]}, leases[i], calls);
}

// A call names the lease, so that it cannot hit a later grant with the same value if it is delayed.
// It names no token: that would also free, or shorten, the other keys of the grant.
void Planner::PlanOnLease(std::vector<std::string> names, LeaseId lease, Calls& calls) const {
  Proof proof{.lease = lease};
  if (request_.evidence != Evidence::kConnection) proof.note = request_.value;
  if (request_.frees()) {
    calls.emplace_back(FreeHeld{std::move(names), std::move(proof)});
    return;
  }
  KeepHeld keep{std::move(names), std::move(proof), request_.ttl, request_.adds};
  const LeaseView& first = seen_.views.front();
  if (request_.removes_ttl() && first.lease && IsOfRenewalsLevel(first)) {
    calls.emplace_back(RetimeHeld{std::move(keep), first.lease->renewed});
    return;
  }
  if (request_.removes_ttl()) keep.ttl.reset();  // a linearizable read has shown that it has none
  // The holder may set a later deadline before this call is applied.
  if (request_.evidence == Evidence::kConnection && IsDisputed(0))
    keep.seen = seen_.views[0].lease->deadline ? leasing::kNeverShortens : paxos::LogTime{};
  if (grants_.horizon())
    keep.seen = keep.seen.value_or(paxos::LogTime{});  // it may have had no TTL
  calls.emplace_back(std::move(keep));
  // This call is made first, and the other one fails without it.
  if (first.holder && GetsNewValue(first)) {
    calls.emplace_back(RewriteHeld{request_.names.front(), first.holder->token, first.holder->owner,
                                   request_.value, Sequel::kValueEndsWithLease});
  }
}

// By the client, and so that it can be kept or freed.
bool Planner::IsHeld(std::size_t place) const {
  const LeaseView& view = seen_.views[place];
  if (!IsOfTenant(view, caller_)) return false;
  if (!grants_.MayReach(view.lease->id) && !IsOwnGrant(place)) return false;
  if (!request_.frees() && (view.is_broken || (request_.needs_ttl && !view.lease->deadline)))
    return false;
  if (request_.left_ms_min &&
      (!has_read_ || MillisecondsLeft(view, seen_.log_time) < *request_.left_ms_min))
    return false;
  if (request_.removes_ttl() && !has_read_ && !IsOfRenewalsLevel(view)) return false;
  if (request_.evidence == Evidence::kConnection) return MayActWithoutValue(place);
  return view.holder->note == request_.value || GetsNewValue(view);
}

// Being of the same user is not enough, since without access rules everybody is. And OK would tell
// a late client that it holds its successor's lock.
bool Planner::MayWriteNewValue() const {
  if (IsOwnGrant(0)) return true;
  if (del_rule_ == DelRule::kAny && request_.evidence == Evidence::kEither) return true;
  const LeaseView& view = seen_.views.front();
  return del_rule_ != DelRule::kOwn && !IsLate(0) &&
         grants_.HasRead(request_.names.front(),
                         OwnGrants::Reading::Of(view.lease->id, view.holder->note));
}

// A rewrite does not compare the note, so this server's state will not do.
bool Planner::GetsNewValue(const LeaseView& view) const {
  return request_.token_bytes > 0 && has_read_ && IsOfRenewalsLevel(view) && view.holder &&
         view.holder->note != request_.value &&
         view.holder->note.starts_with(request_.value.substr(0, request_.token_bytes));
}

bool Planner::IsOwnGrant(std::size_t place) const {
  const LeaseView& view = seen_.views[place];
  const OwnGrants::Grant* grant = grants_.Find(request_.names[place]);
  return grant != nullptr && view.lease && view.lease->id == grant->lease;
}

// See ForgetUnlessLate. Some clients end each of their locks by shortening it, on any connection.
bool Planner::IsLate(std::size_t place) const {
  const OwnGrants::Grant* grant = grants_.Find(request_.names[place]);
  return grant != nullptr && !IsOwnGrant(place) &&
         (grant->loss != OwnGrants::Loss::kExpiredAsAsked || request_.frees());
}

// The client may be the late holder of an earlier grant.
bool Planner::IsDisputed(std::size_t place) const {
  const LeaseView& view = seen_.views[place];
  if (del_rule_ != DelRule::kUser || !view.lease || IsOwnGrant(place)) return false;
  return IsLate(place) || (!view.lease->is_undisputed && !view.is_eased);
}

// For a lock of the client's tenant.
bool Planner::MayActWithoutValue(std::size_t place) const {
  if (del_rule_ == DelRule::kOwn) return IsOwnGrant(place);
  if (!IsDisputed(place)) return true;
  if (!has_read_) return false;  // this server's state may not show the lock's TTL yet
  const std::optional<paxos::LogTime>& deadline = seen_.views[place].lease->deadline;
  // Refusals could leave it for ever. But if the connection's own grant had a TTL, the holder of
  // this one is probably about to set one too, so the connection is refused once.
  if (!deadline) {
    const OwnGrants::Grant* lost = grants_.Find(request_.names[place]);
    return !request_.frees() || lost == nullptr || lost->came_late_at ||
           lost->loss == OwnGrants::Loss::kBroken;
  }
  return !request_.frees() &&
         seen_.log_time + paxos::ClockDrift{}.Lengthen(request_.ttl) >= *deadline;
}

std::vector<std::string> Planner::Disputed() const {
  std::vector<std::string> names;
  const Planner unguarded{request_, seen_, caller_, grants_, DelRule::kAny, has_read_};
  if (!WhyRefused() || unguarded.WhyRefused()) return names;
  for (std::size_t place = 0; place < request_.names.size(); ++place) {
    if (IsDisputed(place) && !IsHeld(place)) names.push_back(request_.names[place]);
  }
  return names;
}

std::optional<std::string> Planner::WhyRefused() const {
  const LeaseView& first = seen_.views.front();
  if (request_.evidence == Evidence::kEither && request_.wording == Wording::kOkOrNil &&
      request_.verb != Verb::kLook && !first.is_free && !IsHeld(0)) {
    return "SET with XX does not change this lock: it is broken or shared, or belongs to another "
           "user or door";
  }
  if (request_.evidence != Evidence::kConnection) return std::nullopt;
  for (std::size_t place = 0; place < request_.names.size(); ++place) {
    const LeaseView& view = seen_.views[place];
    if (view.is_free) continue;
    if (!IsOfTenant(view, caller_)) {
      return "this lock was not taken by this user through the Redis door, so no setting of "
             "--redis-del allows this. Use lockctl break";
    }
    if (MayActWithoutValue(place)) continue;
    const std::string why =
        del_rule_ == DelRule::kOwn
            ? ", so it may be another client's (--redis-del own)"
            : ", and an earlier grant may have expired, so this client may be late "
              "(--redis-del user)";
    return "this lock was not taken on this connection" + why +
           ". Name its value, as in DELEX key IFEQ value, or use lockctl break";
  }
  return std::nullopt;
}

paxos::Status Planner::CheckLevel() const {
  const auto gets_new_value = [this](const LeaseView& view) {
    return IsOfTenant(view, caller_) && GetsNewValue(view);
  };
  if (request_.names.size() > 1 && std::ranges::any_of(seen_.views, gets_new_value))
    return Wrong("the metadata of a lock of several keys cannot change; pass the same metadata");
  const LeaseView& first = seen_.views.front();
  if (!request_.removes_ttl() || !IsHeld(0) || !HasDeadline(first) || IsOfRenewalsLevel(first))
    return paxos::Status::Ok();
  return Wrong("this lock was taken under an old release; extend it before its TTL is removed");
}

}  // namespace lockservice::doors::redis
