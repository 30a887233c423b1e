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
  has_tried_ = false;
  calls_.clear();

  paxos::Status fit;
  if (request_.verb != Verb::kLook && !planner().PlanFromOwnGrant(calls_)) {
    fit = Peek();
    if (fit.ok()) Plan();
    // Without this, a client that may only read would be told "busy" for ever.
    for (const std::string& name : request_.names) {
      if (fit.ok() && calls_.empty()) fit = gateway_.Permit(caller, Right::kTake, name);
    }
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
  outcome_.needs_rehearsal = NeedsRehearsal() && outcome_.freed == 0;
  if (outcome_.needs_rehearsal) return Finish();
  if (const std::optional<std::string> why = planner().WhyRefused()) {
    const std::string what = request_.evidence == Evidence::kEither ? "SET" : "DEL or EXPIRE";
    options_.context.warn("a Redis client's " + what + " was refused: " + *why);
    return Finish(Wrong(*why));  // lock libraries swallow the error
  }
  if (paxos::Status possible = planner().CheckLevel(); !possible.ok())
    return Finish(std::move(possible));
  Plan();
  const bool is_try = request_.takes() || request_.verb == Verb::kTryOrKeep;
  if (is_try && calls_.empty() && !has_tried_) gateway_.CountBusy(caller_->door);
  calls_.empty() ? Finish() : CallNext();
}

bool RequestRunner::NeedsRehearsal() {
  for (std::size_t place = 0; place < request_.names.size(); ++place) {
    const LeaseView& lock = outcome_.views[place];
    if (ShowsCompanion(lock) || WritesNewValue(request_, lock, *caller_) ||
        AwaitsToken(request_, lock, *caller_))
      return true;
    if (request_.evidence != Evidence::kConnection) continue;
    ForgetUnlessLate(gateway_, *caller_, request_.names[place], lock, grants_);
    if (request_.frees() && lock.is_free) grants_.Remove(request_.names[place]);
  }
  return !planner().Disputed().empty();
}

Planner RequestRunner::planner() const {
  return {request_, outcome_, *caller_, grants_, options_.del_rule, has_read_};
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
  const auto* keeping = std::get_if<KeepHeld>(&call.action);
  called_on_ = freeing != nullptr ? freeing->proof.lease : LeaseId{};
  if (keeping != nullptr) called_on_ = keeping->proof.lease;
  return operation;
}

void RequestRunner::CallNext() {
  pending_.push_back(
      gateway_.Call(*caller_, TakeNextCall(), std::nullopt,
                    [this](const paxos::Result<OperationReply>& reply) { OnReply(reply); }));
}

void RequestRunner::OnReply(const paxos::Result<OperationReply>& reply) {
  shortening_.reset();
  if (!reply.has_value()) return Finish(reply.error());
  freed_last_ = {};
  if (!request_.frees()) outcome_.is_done = false;  // the last call decides
  if (const auto* leased = std::get_if<Leased>(&*reply)) Note(*leased);
  if (!calls_.empty()) return CallNext();
  const bool is_final = outcome_.is_done || has_read_ || request_.verb == Verb::kTry;
  is_final ? Finish() : Read();
}

void RequestRunner::Note(const Leased& leased) {
  if (request_.frees()) {
    outcome_.freed += leased.count;
    freed_last_ = called_on_;
  }
  outcome_.is_done = !request_.frees() || outcome_.freed == request_.names.size();
  if (outcome_.is_done && request_.evidence != Evidence::kValue && request_.names.size() == 1 &&
      called_on_ != LeaseId{}) {
    const OwnGrants::Grant* own = grants_.Find(request_.names.front());
    if (own == nullptr || own->lease != called_on_) grants_.NotePooled(request_.names.front());
  }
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
