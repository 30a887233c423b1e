// Durable holds (S18).
//
//   kHeld --Confirm--> kConfirmed --its session ends--> kLeft
//                          ^                              |
//                          '--its durable owner takes it over, with a new token
#include <algorithm>
#include <utility>

#include "lockservice/objects/locks/lock_set.h"

namespace lockservice {
namespace {

// The name of the first of `claims` that `others` lacks.
std::optional<std::string> FirstMissing(const std::vector<Claim>& claims,
                                        const std::vector<Claim>& others) {
  for (const Claim& claim : claims) {
    if (std::find(others.begin(), others.end(), claim) == others.end()) return claim.name;
  }
  return std::nullopt;
}

}  // namespace

OperationReply LockSet::Apply(paxos::SessionId session, const Confirm& confirm) {
  const auto found = FindHolds({session, confirm.owner}, confirm.claims, confirm.token);
  if (const auto* error = std::get_if<LockError>(&found)) return *error;
  for (const HoldRef ref : std::get<std::vector<HoldRef>>(found)) {
    if (ref.hold->state == HoldState::kHeld && !ref.hold->terms().durable_owner.empty())
      SetState(ref, HoldState::kConfirmed);
  }
  return Touched{};
}

// [S12] What an expired session has sent may still be on its way, so the lock-delay keeps out the
// durable owner too.
void LockSet::Leave(HoldRef ref, Change how) {
  const Terms& terms = ref.hold->terms();
  const bool is_delayed = how == Change::kExpired && terms.lock_delay.count() > 0;
  SetState(ref, HoldState::kLeft, is_delayed ? now_.log_time + terms.lock_delay : paxos::LogTime{});
  Record(ref, Change::kLeft, terms.durable_owner);
  left_by_.insert(terms.durable_owner);
}

void LockSet::EndDelayOfLeft(HoldRef ref) {
  SetState(ref, HoldState::kLeft);
  left_by_.insert(ref.hold->terms().durable_owner);
}

// Its holds, in the order of their names.
std::vector<LockSet::HoldRef> LockSet::DurableGrant(Token token) const {
  std::vector<HoldRef> holds;
  auto at = durable_.lower_bound({token, {}});
  for (; at != durable_.end() && at->first.first == token; ++at) holds.push_back(at->second);
  return holds;
}

// What a request must ask for to take this grant over. Empty: it cannot be taken over yet.
std::vector<Claim> LockSet::LeftClaims(Token token) const {
  std::vector<Claim> claims;
  for (const auto& [lock, hold] : DurableGrant(token)) {
    if (hold->state != HoldState::kLeft) continue;
    if (hold->extras().until != paxos::LogTime{}) return {};
    claims.push_back(hold->ClaimOn(lock->first));
  }
  return claims;
}

// The grant that the request's durable owner has left on exactly its names, in the same modes.
std::optional<Token> LockSet::InheritanceOf(const LockRequest& request) const {
  if (request.durable_owner().empty()) return std::nullopt;
  const std::vector<Claim>& claims = request.take.claims;
  const auto is_other = [&](const LockHold& own) { return own.extras().seq != request.seq; };
  for (const Claim& claim : claims) {
    if (Look(claim.name).FindOwn(request.owner(), is_other)) return std::nullopt;
  }
  const Claim& last = claims.back();
  for (const LockHold* hold : Look(last.name).HoldsOf(request.durable_owner(), last.mode)) {
    if (LeftClaims(hold->holder.token) == claims) return hold->holder.token;
  }
  return std::nullopt;
}

// A request that cannot take over would wait for ever behind what its own durable owner has left.
// If there is such a grant, this is the name at which the request has to change.
std::optional<std::string> LockSet::DifferenceToLeft(const LockRequest& request) const {
  if (request.durable_owner().empty()) return std::nullopt;
  const std::vector<Claim>& asked = request.take.claims;
  for (const Claim& claim : asked) {
    for (const Mode mode : kModes) {
      if (!ExcludesNamesake(mode, claim.mode)) continue;
      for (const LockHold* hold : Look(claim.name).HoldsOf(request.durable_owner(), mode)) {
        if (hold->state != HoldState::kLeft) continue;
        const std::vector<Claim> left = LeftClaims(hold->holder.token);
        if (left.empty()) continue;
        return FirstMissing(left, asked).value_or(FirstMissing(asked, left).value_or(claim.name));
      }
    }
  }
  return std::nullopt;
}

// It stays durable without a Confirm: a crash before that one must not free it. A full table only
// costs the note, since this is also how a durable hold is released.
Taken LockSet::TakeOver(const LockRequest& request, Token left) {
  Holder holder = NewHolder(request.owner(), request.take.note);
  if (!HasBytesFor(request)) holder.note.clear();
  Taken taken{{holder.token, 1}, {}, true};
  for (const Claim& claim : request.take.claims) {
    const auto lock = locks_.find(claim.name);
    const HoldRef ref{lock, *lock->second.FindGranted(left, claim.mode)};
    Record(ref, Change::kTakenOver);
    Regrant(ref, holder, HoldState::kConfirmed, request.take.terms);
    NoteGranted(ref, taken);
  }
  for (const Claim& claim : request.take.claims) ResumeOwnWaits(claim.name, request.owner());
  return taken;
}

// A durable owner that came back before its old session had ended waits in a queue. It goes before
// the others there, who could only be served after it.
void LockSet::ServeHeirs() {
  while (!left_by_.empty()) {
    const std::string name = left_by_.extract(left_by_.begin()).value();
    for (paxos::CommandIndex after;;) {
      const auto heir = heirs_.upper_bound({name, after});
      if (heir == heirs_.end() || heir->first.first != name) break;
      after = heir->first.second;
      ServeHeir(*heir->second);
    }
  }
}

void LockSet::ServeHeir(const LockRequest& waiter) {
  const std::optional<Token> left = InheritanceOf(waiter);
  const std::optional<std::string> difference = left ? std::nullopt : DifferenceToLeft(waiter);
  if (!left && !difference) return;
  const LockRequest request = waiter;
  Withdraw(request.session, request.seq);
  const OperationReply reply = left ? OperationReply(TakeOver(request, *left))
                                    : OperationReply(Deny(Denial::kHeldOtherwise, *difference));
  late_.push_back({request.session, request.seq, paxos::Encode(reply)});
}

}  // namespace lockservice
