#include "lockservice/doors/redis/request_runner.h"

#include <algorithm>

#include "lockservice/doors/leasing/new_ttl.h"

namespace lockservice::doors::redis {
namespace {

// [U1] If so, all servers know the actions of kRenewalsLevel.
bool IsOfRenewalsLevel(const LeaseView& view) {
  return view.lease && view.lease->renewed != paxos::CommandIndex{};
}

bool HasDeadline(const LeaseView& view) { return view.lease && view.lease->deadline; }

}  // namespace

paxos::Status RequestRunner::Start(const Caller& caller, LockRequest request) {
  caller_ = &caller;
  request_ = std::move(request);
  outcome_.is_done = false;
  outcome_.freed = 0;
  outcome_.views.assign(request_.names.size(), {});
  has_read_ = false;
  has_tried_ = false;
  calls_.clear();
  taken_.clear();
  verdict_.reset();

  paxos::Status fit;
  if (request_.verb != Verb::kLook && !PlanFromOwnGrant()) {
    fit = Peek();
    if (fit.ok()) Plan();
    if (fit.ok() && (calls_.empty() || request_.verb == Verb::kTryEach)) fit = Permit();
  }
  if (!fit.ok()) {
    caller_ = nullptr;
  } else if (calls_.empty()) {
    Read();
  } else {
    CallNext();
  }
  return fit;
}

// ---- finding out ----------------------------------------------------------------------------

// A follower hears of a grant later than its client does, so its state would say "not held".
bool RequestRunner::PlanFromOwnGrant() {
  const bool is_by_value = request_.evidence == Evidence::kValue;
  if (request_.names.size() != 1 || (is_by_value && !frees())) return false;
  const OwnGrants::Grant* grant = grants_.Find(request_.names.front());
  if (grant == nullptr || (is_by_value && !grant->MayHave(request_.value))) return false;
  PlanOnLease(request_.names, grant->lease);
  return true;
}

paxos::Status RequestRunner::Peek() {
  for (std::size_t place = 0; place < request_.names.size(); ++place) {
    auto peeked = gateway_.Peek(*caller_, DescribeLease{request_.names[place]});
    if (!peeked.has_value()) return peeked.error();
    auto& view = std::get<LeaseView>(peeked->reply);
    if (!view.lease || view.lease->id != freed_last_) outcome_.views[place] = std::move(view);
  }
  return paxos::Status::Ok();
}

// Without this, a client that may only read would be told "busy" for ever.
paxos::Status RequestRunner::Permit() {
  for (const std::string& name : request_.names) {
    if (paxos::Status may = gateway_.Permit(*caller_, Right::kTake, name); !may.ok()) return may;
  }
  return paxos::Status::Ok();
}

void RequestRunner::Read() {
  has_read_ = true;
  outcome_.log_time = {};
  reads_left_ = request_.names.size();
  for (std::size_t place = 0; place < request_.names.size(); ++place) {
    pending_.push_back(gateway_.Read(
        *caller_, DescribeLease{request_.names[place]},
        [this, place](paxos::Result<ReadResult> result) { OnRead(place, std::move(result)); }));
  }
}

void RequestRunner::OnRead(std::size_t place, paxos::Result<ReadResult> result) {
  if (!result.has_value()) return Finish(result.error());
  auto* view = std::get_if<LeaseView>(&result->reply);
  if (view == nullptr) return Finish({paxos::ErrorCode::kInternal, "an answer of another kind"});
  // A look at several names only compares their notes with the value, and each may have 64 KiB.
  if (request_.verb == Verb::kLook && request_.names.size() > 1 && view->holder)
    std::string(view->holder->note, 0, request_.value.size() + 1).swap(view->holder->note);
  outcome_.views[place] = std::move(*view);
  outcome_.log_time = std::max(outcome_.log_time, result->log_time);
  if (--reads_left_ > 0) return;
  // Whether this connection took an earlier grant of a key. Only a DEL forgets that.
  bool is_late = false;
  for (std::size_t each = 0; each < request_.names.size(); ++each) {
    if (IsOwnGrant(each) || grants_.Find(request_.names[each]) == nullptr) continue;
    is_late = true;
    if (frees() && request_.evidence == Evidence::kConnection) grants_.Remove(request_.names[each]);
  }
  if (const std::optional<std::string> why = WhyRefused()) {
    // Lock libraries swallow the error.
    options_.warn("a Redis client's DEL or EXPIRE was refused: " + *why);
    if (!is_late) PlanContests();  // otherwise the holder is another, and may be late too
    return FinishAfterCalls(Wrong(*why));
  }
  const LeaseView& first = outcome_.views.front();
  if (removes_ttl() && IsHeld(0) && HasDeadline(first) && !IsOfRenewalsLevel(first))
    return Finish(
        Wrong("a TTL can be removed once all servers are upgraded and the lock was "
              "extended since"));
  Plan();
  const bool is_try = takes() || request_.verb == Verb::kTryOrKeep;
  if (is_try && calls_.empty() && !has_tried_) gateway_.CountBusy(caller_->door);
  calls_.empty() ? Finish() : CallNext();
}

// ---- deciding -------------------------------------------------------------------------------

// Adds the calls that would succeed, going by the views.
void RequestRunner::Plan() {
  if (request_.verb == Verb::kLook) return;
  const bool may_take = takes() || request_.verb == Verb::kTryOrKeep;
  if (may_take && std::ranges::all_of(outcome_.views, &LeaseView::is_free)) return PlanTry();
  if (!takes()) PlanForHeld();
}

void RequestRunner::PlanTry() {
  has_tried_ = true;
  // A grant has one note. The calls are made from the back.
  for (std::size_t place = request_.values.size(); place-- > 0;) {
    Take one{.queueing = Queueing::kTry, .note = request_.values[place]};
    one.claims.push_back({request_.names[place]});
    calls_.emplace_back(OpenLease{request_.ttl, "", std::move(one)});
  }
  if (request_.verb == Verb::kTryEach) return;
  Take take{.queueing = Queueing::kTry, .note = request_.value};
  for (const std::string& name : request_.names) take.claims.push_back({name});
  calls_.emplace_back(OpenLease{request_.ttl, "", std::move(take)});
}

// A refused DEL leaves all its keys to expire. Without this, their next grants would be disputed,
// and so on for ever.
void RequestRunner::PlanContests() {
  if (!frees() || options_.del_rule != DelRule::kUser) return;
  for (const LeaseView& view : outcome_.views) {
    if (view.lease && IsOfTenant(view, *caller_) && IsOfRenewalsLevel(view))
      calls_.emplace_back(ContestLease{{view.lease->id}});
  }
}

void RequestRunner::PlanForHeld() {
  std::vector<std::string> names;
  std::vector<LeaseId> leases;
  for (std::size_t place = 0; place < request_.names.size(); ++place) {
    if (!IsHeld(place)) continue;
    names.push_back(request_.names[place]);
    leases.push_back(outcome_.views[place].lease->id);
  }
  const bool some_will_do = request_.verb == Verb::kFree && has_read_ && !names.empty();
  if (names.size() < request_.names.size() && !some_will_do) return;
  if (std::ranges::count(leases, leases.front()) == std::ssize(leases))
    return PlanOnLease(std::move(names), leases.front());
  if (request_.evidence == Evidence::kValue) return PlanOnLease(std::move(names), LeaseId{});
  for (std::size_t i = 0; i < names.size(); ++i) PlanOnLease({names[i]}, leases[i]);
}

// A call names the lease, so that it cannot hit a later grant with the same value if it is delayed.
// It names no token: that would also free, or shorten, the other keys of the grant.
void RequestRunner::PlanOnLease(std::vector<std::string> names, LeaseId lease) {
  Proof proof{.lease = lease};
  if (request_.evidence == Evidence::kValue) proof.note = request_.value;
  if (frees()) {
    calls_.emplace_back(FreeHeld{std::move(names), std::move(proof)});
    return;
  }
  KeepHeld keep{std::move(names), std::move(proof), request_.ttl, request_.adds};
  const LeaseView& first = outcome_.views.front();
  if (removes_ttl() && first.lease && IsOfRenewalsLevel(first)) {
    calls_.emplace_back(RetimeHeld{std::move(keep), first.lease->renewed});
    return;
  }
  if (removes_ttl()) keep.ttl.reset();  // a linearizable read has shown that it has none
  // The holder may set a later deadline before this call is applied.
  if (request_.evidence == Evidence::kConnection && IsDisputed(0))
    keep.seen = outcome_.views[0].lease->deadline ? leasing::kNeverShortens : paxos::LogTime{};
  calls_.emplace_back(std::move(keep));
  // This call is made first, and the other one fails without it.
  if (first.holder && GetsNewValue(first)) {
    calls_.emplace_back(RewriteHeld{request_.names.front(), first.holder->token,
                                    first.holder->owner, request_.value,
                                    Sequel::kValueEndsWithLease});
  }
}

// By the client, and so that it can be kept or freed.
bool RequestRunner::IsHeld(std::size_t place) const {
  const LeaseView& view = outcome_.views[place];
  if (!IsOfTenant(view, *caller_)) return false;
  if (!frees() && (view.is_broken || (request_.needs_ttl && !view.lease->deadline))) return false;
  if (removes_ttl() && !has_read_ && !IsOfRenewalsLevel(view)) return false;
  if (request_.evidence != Evidence::kValue && IsOwnGrant(place)) return true;
  if (request_.evidence == Evidence::kConnection) return MayActWithoutValue(place);
  return view.holder->note == request_.value || GetsNewValue(view);
}

// A rewrite does not compare the note, so this server's state will not do.
bool RequestRunner::GetsNewValue(const LeaseView& view) const {
  return request_.token_bytes > 0 && has_read_ && IsOfRenewalsLevel(view) && view.holder &&
         view.holder->note != request_.value &&
         view.holder->note.starts_with(request_.value.substr(0, request_.token_bytes));
}

bool RequestRunner::IsOwnGrant(std::size_t place) const {
  const LeaseView& view = outcome_.views[place];
  const OwnGrants::Grant* grant = grants_.Find(request_.names[place]);
  return grant != nullptr && view.lease && view.lease->id == grant->lease;
}

// The client may be the late holder of the grant before this one.
bool RequestRunner::IsDisputed(std::size_t place) const {
  const std::optional<LeaseFacts>& lease = outcome_.views[place].lease;
  return options_.del_rule == DelRule::kUser && lease && !lease->is_undisputed &&
         !IsOwnGrant(place);
}

// For a lock of the client's tenant.
bool RequestRunner::MayActWithoutValue(std::size_t place) const {
  if (options_.del_rule == DelRule::kOwn) return IsOwnGrant(place);
  if (!IsDisputed(place)) return true;
  if (!has_read_) return false;  // this server's state may not show the lock's TTL yet
  const std::optional<paxos::LogTime>& deadline = outcome_.views[place].lease->deadline;
  if (!deadline) return true;  // a refusal would leave it for ever
  return !frees() && outcome_.log_time + paxos::ClockDrift{}.Lengthen(request_.ttl) >= *deadline;
}

// It names no key, since each different line is logged.
std::optional<std::string> RequestRunner::WhyRefused() const {
  if (request_.evidence != Evidence::kConnection) return std::nullopt;
  for (std::size_t place = 0; place < request_.names.size(); ++place) {
    const LeaseView& view = outcome_.views[place];
    if (view.is_free) continue;
    if (!IsOfTenant(view, *caller_)) {
      return "this lock was not taken by this user through the Redis door, so no setting of "
             "--redis-del allows this. Use lockctl break";
    }
    if (MayActWithoutValue(place)) continue;
    const std::string why =
        options_.del_rule == DelRule::kOwn
            ? ", so it may be another client's (--redis-del own)"
            : ", and the grant before it may have expired, so this client may be late "
              "(--redis-del user)";
    return "this lock was not taken on this connection" + why +
           ". Name its value, as in DELEX key IFEQ value, or use lockctl break";
  }
  return std::nullopt;
}

// ---- calling --------------------------------------------------------------------------------

void RequestRunner::CallNext() {
  LeaseCall call{.action = std::move(calls_.back())};
  calls_.pop_back();
  const auto* freeing = std::get_if<FreeHeld>(&call.action);
  called_on_ = freeing != nullptr ? freeing->proof.lease : LeaseId{};
  pending_.push_back(
      gateway_.Call(*caller_, std::move(call), std::nullopt,
                    [this](paxos::Result<OperationReply> reply) { OnReply(std::move(reply)); }));
}

void RequestRunner::OnReply(paxos::Result<OperationReply> reply) {
  if (verdict_) {
    if (reply.has_value()) return FinishAfterCalls(*verdict_);
    if (taken_.empty()) return Finish(*verdict_);
    return Finish({paxos::ErrorCode::kTimeout, "some keys may stay taken; the outcome is unknown"});
  }
  if (request_.verb == Verb::kTryEach) return OnReplyForOneKey(reply);
  if (!reply.has_value()) return Finish(reply.error());
  freed_last_ = {};
  if (!frees()) outcome_.is_done = false;  // the last call decides
  if (const auto* leased = std::get_if<Leased>(&*reply)) Note(*leased);
  if (!calls_.empty()) return CallNext();
  const bool is_final = outcome_.is_done || has_read_ || request_.verb == Verb::kTry;
  is_final ? Finish() : Read();
}

void RequestRunner::OnReplyForOneKey(const paxos::Result<OperationReply>& reply) {
  const std::size_t place = taken_.size();
  const auto* leased = reply.has_value() ? std::get_if<Leased>(&*reply) : nullptr;
  if (leased == nullptr) {
    outcome_.views[place].is_free = false;
    return GiveBack(reply.has_value() ? paxos::Status::Ok() : reply.error());
  }
  taken_.push_back(leased->lease);
  // The gateway keeps each grant fresh, but the first one ages while the others are taken.
  if (place == 0) first_taken_at_ = gateway_.sent_at();
  if (request_.ttl != kEndless &&
      gateway_.judged_at() - first_taken_at_ > LatenessMax(request_.ttl))
    return GiveBack({paxos::ErrorCode::kOverloaded,
                     "taking the keys took more than a tenth of their TTL, so none is held; try "
                     "again with a longer TTL or fewer keys"});
  grants_.Add(request_.names[place], request_.values[place], leased->lease);
  outcome_.is_done = calls_.empty();
  calls_.empty() ? Finish() : CallNext();
}

void RequestRunner::GiveBack(paxos::Status failure) {
  calls_.clear();
  for (const LeaseId lease : taken_) calls_.emplace_back(CloseLease{lease});
  FinishAfterCalls(std::move(failure));
}

void RequestRunner::FinishAfterCalls(paxos::Status failure) {
  if (calls_.empty()) return Finish(std::move(failure));
  verdict_ = std::move(failure);
  CallNext();
}

void RequestRunner::Note(const Leased& leased) {
  if (frees()) {
    outcome_.freed += leased.count;
    freed_last_ = called_on_;
  }
  outcome_.is_done = !frees() || outcome_.freed == request_.names.size();
  for (const std::string& name : request_.names) {
    if (leased.taken) grants_.Add(name, request_.value, leased.lease);
    if (frees() && outcome_.is_done) grants_.Remove(name);
  }
}

void RequestRunner::Finish(paxos::Status failure) {
  pending_.clear();
  caller_ = nullptr;
  outcome_.failure = std::move(failure);
  // The views can be large, and the callback may start the next request.
  const LockOutcome outcome = std::move(outcome_);
  options_.on_outcome(request_, outcome);
}

}  // namespace lockservice::doors::redis
