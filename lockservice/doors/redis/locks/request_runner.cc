#include "lockservice/doors/redis/locks/request_runner.h"

#include <algorithm>

#include "lockservice/doors/leasing/new_ttl.h"
#include "lockservice/doors/redis/locks/guard.h"

namespace lockservice::doors::redis {

paxos::Status RequestRunner::Start(const Caller& caller, LockRequest&& request) {
  caller_ = &caller;
  request_ = std::move(request);
  outcome_.is_done = false;
  outcome_.freed = 0;
  outcome_.needs_rehearsal = false;
  outcome_.views.clear();
  outcome_.views.resize(request_.names.size());
  has_read_ = false;
  del_rule_ = options_.del_rule;
  has_tried_ = false;
  calls_.clear();
  taken_.clear();
  verdict_.reset();

  paxos::Status fit;
  if (request_.verb != Verb::kLook && !planner().PlanFromOwnGrant(calls_)) {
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

// That read may still be under way, and would take a later renewal for an earlier one.
void RequestRunner::OnHangUp() {
  if (!shortening_) return;
  pending_.clear();
  shortening_->seen = paxos::LogTime{};
  calls_.emplace_back(*std::move(shortening_));
  CallNext();
}

// ---- finding out ----------------------------------------------------------------------------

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
  outcome_.index = std::max(outcome_.index, result->index);
  if (--reads_left_ > 0) return;
  outcome_.needs_rehearsal =
      outcome_.freed == 0 && std::ranges::any_of(outcome_.views, [this](const LeaseView& lock) {
        return ShowsCompanion(lock) || Overwrites(request_, lock, *caller_) ||
               AwaitsToken(request_, lock, *caller_);
      });
  if (outcome_.needs_rehearsal) return Finish();
  if (const std::optional<std::string> why = Judge()) return FinishAfterCalls(Wrong(*why));
  if (paxos::Status possible = planner().CheckLevel(); !possible.ok())
    return Finish(std::move(possible));
  Plan();
  const bool is_try = request_.takes() || request_.verb == Verb::kTryOrKeep;
  if (is_try && calls_.empty() && !has_tried_) gateway_.CountBusy(caller_->door);
  calls_.empty() ? Finish() : CallNext();
}

// Says why the request is refused, and then plans the calls that record the refusal.
std::optional<std::string> RequestRunner::Judge() {
  if (request_.evidence == Evidence::kValue) return std::nullopt;
  for (std::size_t each = 0; each < request_.names.size(); ++each)
    ForgetUnlessLate(gateway_, *caller_, request_.names[each], outcome_.views[each], grants_);
  const std::vector<std::string> disputed = planner().Disputed();
  if (ReportDisputes(options_.context, grants_, disputed)) {
    for (const LeaseView& view : outcome_.views) AddContest(*caller_, view, calls_);
  }
  if (!disputed.empty() && !gateway_.disputes().refuses()) del_rule_ = DelRule::kAny;
  for (std::size_t each = 0; each < request_.names.size() && request_.frees(); ++each) {
    if (!planner().IsOwnGrant(each))
      grants_.NoteLate(request_.names[each], outcome_.views[each].lease.value_or(LeaseFacts{}).id);
  }
  std::optional<std::string> why = planner().WhyRefused();
  if (why && disputed.empty()) {  // lock libraries swallow the error
    const std::string what = request_.evidence == Evidence::kEither ? "SET" : "DEL or EXPIRE";
    options_.context.warn("a Redis client's " + what + " was refused: " + *why);
  }
  return why;
}

Planner RequestRunner::planner() const {
  return {request_, outcome_, *caller_, grants_, del_rule_, has_read_};
}

void RequestRunner::Plan() {
  planner().Plan(calls_);
  has_tried_ = has_tried_ || (!calls_.empty() && std::holds_alternative<OpenLease>(calls_.back()));
}

// ---- calling --------------------------------------------------------------------------------

Operation RequestRunner::TakeNextCall() {
  Operation operation(std::in_place_type<LeaseCall>);
  auto& call = std::get<LeaseCall>(operation);
  call.action = std::move(calls_.back());
  calls_.pop_back();
  shortening_.reset();
  if (leasing::NeedsReadFirst(call)) shortening_ = std::get<KeepHeld>(call.action);
  const auto* freeing = std::get_if<FreeHeld>(&call.action);
  called_on_ = freeing != nullptr ? freeing->proof.lease : LeaseId{};
  return operation;
}

void RequestRunner::CallNext() {
  pending_.push_back(
      gateway_.Call(*caller_, TakeNextCall(), std::nullopt,
                    [this](const paxos::Result<OperationReply>& reply) { OnReply(reply); }));
}

void RequestRunner::OnReply(const paxos::Result<OperationReply>& reply) {
  shortening_.reset();
  if (verdict_) {
    if (reply.has_value()) return FinishAfterCalls(*verdict_);
    if (taken_.empty()) return Finish(*verdict_);
    return Finish({paxos::ErrorCode::kTimeout, "some keys may stay taken; the outcome is unknown"});
  }
  if (request_.verb == Verb::kTryEach) return OnReplyForOneKey(reply);
  if (!reply.has_value()) return Finish(reply.error());
  freed_last_ = {};
  if (!request_.frees()) outcome_.is_done = false;  // the last call decides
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
  if (request_.frees()) {
    outcome_.freed += leased.count;
    freed_last_ = called_on_;
  }
  outcome_.is_done = !request_.frees() || outcome_.freed == request_.names.size();
  for (const std::string& name : request_.names) {
    if (leased.taken) grants_.Add(name, request_.value, leased.lease);
    if (request_.frees() && outcome_.is_done) grants_.Remove(name);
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
