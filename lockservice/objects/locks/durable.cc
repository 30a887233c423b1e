// Durable holds (S18).
//
//   kHeld --Confirm--> kConfirmed --its session ends--> kLeft
//                          ^                              |
//                          '--its durable owner takes it over, with a new token
#include <algorithm>
#include <utility>

#include "lockservice/objects/locks/lock_set.h"

namespace lockservice {

OperationReply LockSet::Apply(paxos::SessionId session, const Confirm& confirm) {
  const auto found = FindHolds({session, confirm.owner}, confirm.claims, confirm.token);
  if (const auto* error = std::get_if<LockError>(&found)) return *error;
  for (const HoldRef ref : std::get<std::vector<HoldRef>>(found)) {
    if (ref.hold->state == HoldState::kHeld && !ref.hold->terms().durable_owner.empty())
      SetState(ref, HoldState::kConfirmed);
  }
  return Touched{};
}

void LockSet::Leave(HoldRef ref) {
  SetState(ref, HoldState::kLeft);
  Record(ref, Change::kLeft, ref.hold->terms().durable_owner);
  left_by_.insert(ref.hold->terms().durable_owner);
}

// A grant that the request's durable owner has left on all of its names, in the same modes.
std::optional<Token> LockSet::InheritanceOf(const LockRequest& request) const {
  if (request.durable_owner().empty()) return std::nullopt;
  const auto is_inherited = [&](const Claim& claim, Token token) {
    const LockState& lock = Look(claim.name);
    const auto left = lock.FindGranted(token, claim.mode);
    if (!left || (*left)->state != HoldState::kLeft) return false;
    const HoldExtras& extras = (*left)->extras();
    const auto is_other = [&](const LockHold& own) { return own.extras().seq != request.seq; };
    return extras.places.size() == claim.permits && extras.limit == claim.limit &&
           !lock.FindOwn(request.owner(), is_other);
  };
  const std::vector<Claim>& claims = request.take.claims;
  for (const LockHold* hold : Look(claims.back().name).holds()) {
    if (hold->terms().durable_owner != request.durable_owner()) continue;
    const auto is_of_it = [&](const Claim& claim) {
      return is_inherited(claim, hold->holder.token);
    };
    if (std::all_of(claims.begin(), claims.end(), is_of_it)) return hold->holder.token;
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
      const std::optional<Token> left = InheritanceOf(*heir->second);
      if (!left) continue;
      const LockRequest request = *heir->second;
      Withdraw(request.session, request.seq);
      const OperationReply reply = TakeOver(request, *left);
      late_.push_back({request.session, request.seq, paxos::Encode(reply)});
    }
  }
}

}  // namespace lockservice
