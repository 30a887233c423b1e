#include "lockservice/doors/redis/locks/outcome.h"

#include <algorithm>
#include <limits>

namespace lockservice::doors::redis {
namespace {

// As Redis words the error with which a script says no.
constexpr std::string_view kScriptSaysNo = "ERR ERROR";
constexpr std::string_view kIsNoCache =
    "ERR Quorate keeps only locks, and is no cache. Without NX, this command only extends a lock "
    "that is held with this very value, or replaces one that has no TTL, or that this connection "
    "has taken or read";

std::int64_t LeastLeft(const LockOutcome& outcome) {
  std::int64_t least = std::numeric_limits<std::int64_t>::max();
  for (const LeaseView& view : outcome.views)
    least = std::min(least, MillisecondsLeft(view, outcome.log_time));
  return least;
}

// A lock that is taken without having a holder, as during a lock-delay, has an empty value.
void WriteValue(RespWriter out, const LeaseView& view) {
  if (view.is_free) return out.Nil();
  out.Bulk(view.holder ? std::string_view(view.holder->note) : "");
}

void WriteLook(RespWriter out, const Caller& caller, const LockRequest& request,
               const LockOutcome& outcome) {
  const LeaseView& first = outcome.views.front();
  const std::int64_t left = LeastLeft(outcome);
  const bool holds_all = std::ranges::all_of(outcome.views, [&](const LeaseView& view) {
    return IsHeldWithValue(view, caller, request.value);
  });
  const std::int64_t seconds_left = left < 0 ? left : left / 1000;
  // For a script that stands for an extension, which a broken lock does not get.
  const bool may_keep = holds_all && !first.is_broken && !(request.needs_ttl && left == kHasNoTtl);
  switch (request.wording) {
    case Wording::kValues:
      out.Array(outcome.views.size());
      for (const LeaseView& view : outcome.views) WriteValue(out, view);
      return;
    case Wording::kType:
      return out.Simple(first.is_free ? "none" : "string");
    case Wording::kExistingCount:
      return out.Integer(std::ranges::count(outcome.views, false, &LeaseView::is_free));
    case Wording::kSecondsLeft:
      return out.Integer(seconds_left);
    case Wording::kMillisecondsLeft:
      return out.Integer(left);
    case Wording::kValueAndMillisecondsLeftOrNil:
      if (first.is_free) return out.Nil();
      [[fallthrough]];
    case Wording::kValueAndMillisecondsLeft:
      out.Array(2);
      WriteValue(out, first);
      return out.Integer(left);
    case Wording::kTokenOrNil:
      if (!holds_all || first.holder->token == Token{} || first.is_rewritten) return out.Nil();
      return out.Integer(static_cast<std::int64_t>(first.holder->token.value()));
    case Wording::kLeastLeftOrNil:
      return holds_all ? out.Integer(std::max<std::int64_t>(left, 0)) : out.Nil();
    case Wording::kLeastLeftOrMinusThree:
      return out.Integer(holds_all ? left : -3);
    case Wording::kLeastLeftOrZero:
      return out.Integer(holds_all ? std::max<std::int64_t>(left, 0) : 0);
    case Wording::kSecondsLeftOrError:
      return holds_all ? out.Integer(seconds_left) : out.Error(kScriptSaysNo);
    case Wording::kOneIfHeld:
      return out.Integer(outcome.is_done || may_keep ? 1 : 0);
    default:
      return WriteValue(out, first);
  }
}

void WriteCountOrBusyKey(RespWriter out, const LockRequest& request, const LockOutcome& outcome) {
  const auto busy = std::ranges::find(outcome.views, false, &LeaseView::is_free);
  const std::int64_t place = busy - outcome.views.begin();
  out.Array(outcome.is_done ? 2 : 3);
  out.Integer(outcome.is_done ? 1 : 0);
  if (outcome.is_done) return out.Integer(static_cast<std::int64_t>(request.keys));
  out.Integer(place + 1);
  out.Bulk(KeyOfName(request.names.at(static_cast<std::size_t>(place))));
}

std::int64_t CodeOfRefusal(const LockRequest& request, const LockOutcome& outcome) {
  const std::int64_t left = LeastLeft(outcome);
  return left != kHasNoKey && left < request.left_ms_min ? 0 : -1;
}

bool HasNote(const LeaseView& view, const std::string& note) {
  return view.holder && view.holder->note == note;
}

// A client that held the key when it was read, and not when it was to be freed, has lost it.
bool IsHeldByAnother(const LeaseView& view, const Caller& caller, const std::string& value) {
  return !view.is_free && !IsHeldWithValue(view, caller, value);
}

}  // namespace

// [S01, S02] The deadline is the TTL (1 + rho) away, and a client may trust TTL (1 - rho).
std::int64_t MillisecondsLeft(const LeaseView& view, paxos::LogTime now) {
  if (view.is_free) return kHasNoKey;
  if (!view.lease || !view.lease->deadline) return kHasNoTtl;
  constexpr paxos::ClockDrift kDrift;
  const paxos::Duration left = std::max(*view.lease->deadline - now, paxos::Duration{});
  const paxos::Duration trusted = kDrift.Shorten(kDrift.Shorten(left));
  return std::chrono::floor<std::chrono::milliseconds>(trusted).count();
}

bool IsOfTenant(const LeaseView& view, const Caller& caller) {
  return view.holder && view.lease && view.lease->tenant.door == caller.door &&
         view.lease->tenant.user == caller.user;
}

bool IsHeldWithValue(const LeaseView& view, const Caller& caller, const std::string& value) {
  return IsOfTenant(view, caller) && view.holder->note == value;
}

bool WritesNewValue(const LockRequest& request, const LeaseView& view, const Caller& caller) {
  const bool writes = request.wording == Wording::kOkOrNoCache || request.verb == Verb::kReplace ||
                      request.evidence == Evidence::kEither;
  return writes && IsOfTenant(view, caller) && view.holder->note != request.value;
}

bool AwaitsToken(const LockRequest& request, const LeaseView& view, const Caller& caller) {
  return request.wording == Wording::kTokenOrNil && view.is_rewritten && !view.is_broken &&
         IsHeldWithValue(view, caller, request.value);
}

void WriteOutcome(RespWriter out, const Caller& caller, const LockRequest& request,
                  const LockOutcome& outcome) {
  // A client must not send a DEL again that has freed some of its keys.
  if (!outcome.failure.ok() && outcome.freed > 0)
    return out.Error("ERR only some keys were freed for certain; the outcome is unknown");
  if (!outcome.failure.ok()) return WriteFailure(out, &caller, outcome.failure);
  // A look with one of these wordings stands for a SET that keeps the TTL.
  const bool yes =
      outcome.is_done || (request.verb == Verb::kLook &&
                          IsHeldWithValue(outcome.views.front(), caller, request.value));
  // After SET with XX and KEEPTTL, nil would say that the lock is free.
  if (request.verb == Verb::kLook && request.evidence == Evidence::kEither && !yes &&
      !outcome.views.front().is_free)
    return out.Error(kIsNoCache);
  switch (request.wording) {
    case Wording::kOkOrNoCache:
      return yes ? out.Ok() : out.Error(kIsNoCache);
    case Wording::kValue:
      // After SET with IFEQ and GET, the same value would say that it was extended.
      if (yes || request.verb != Verb::kKeep || !HasNote(outcome.views.front(), request.value))
        return WriteValue(out, outcome.views.front());
      [[fallthrough]];
    case Wording::kValueIfDone:
      if (yes || outcome.views.front().is_free) return WriteValue(out, outcome.views.front());
      return out.Error("ERR the lock is held with another value, or is broken, and stays as it is");
    case Wording::kZeroOrOneOrTwo:
      if (yes) return out.Integer(0);
      return out.Integer(request.needs_ttl &&
                                 IsHeldWithValue(outcome.views.front(), caller, request.value) &&
                                 !outcome.views.front().is_broken
                             ? 2
                             : 1);
    case Wording::kOkOrNil:
      return yes ? out.Ok() : out.Nil();
    case Wording::kOneOrZero:
      return out.Integer(yes ? 1 : 0);
    case Wording::kOneOrNil:
      return yes ? out.Integer(1) : out.Nil();
    case Wording::kOkOrZero:
      return yes ? out.Ok() : out.Integer(0);
    case Wording::kOkOrError:
      return yes ? out.Ok() : out.Error(kScriptSaysNo);
    case Wording::kKeysOrZero:
      return out.Integer(yes ? static_cast<std::int64_t>(request.keys) : 0);
    case Wording::kCountOrBusyKey:
      return WriteCountOrBusyKey(out, request, outcome);
    case Wording::kFreedCount:
      return out.Integer(static_cast<std::int64_t>(outcome.freed));
    case Wording::kOneOrZeroOrGone:
      if (yes) return out.Integer(1);
      return out.Integer(IsHeldByAnother(outcome.views.front(), caller, request.value) ? 0 : -1);
    case Wording::kOneOrErrorOrGone:
      if (yes) return out.Integer(1);
      if (IsHeldByAnother(outcome.views.front(), caller, request.value))
        return out.Error(kScriptSaysNo);
      return out.Ok();
    case Wording::kCodeAndMillisecondsLeft:
      out.Array(2);
      out.Integer(yes ? 1 : CodeOfRefusal(request, outcome));
      return out.Integer(yes ? paxos::ClockDrift{}.Shorten(request.ttl) /
                                   std::chrono::milliseconds{1}
                             : LeastLeft(outcome));
    default:
      return WriteLook(out, caller, request, outcome);
  }
}

// Clients send a command again after LOADING and TRYAGAIN, so an unknown outcome is neither.
void WriteFailure(RespWriter out, const Caller* caller, const paxos::Status& failure) {
  switch (failure.code()) {
    case paxos::ErrorCode::kNotPermitted:
      if (caller == nullptr || (caller->user.empty() && caller->token_digest.empty()))
        return out.Error("NOAUTH Authentication required.");
      return out.Error(
          "NOPERM this user has no permissions to access one of the keys used as arguments: " +
          failure.message());
    case paxos::ErrorCode::kUnavailable:
      return out.Error("LOADING " + failure.message());
    case paxos::ErrorCode::kOverloaded:
      return out.Error("TRYAGAIN " + failure.message());
    default:
      return out.Error("ERR " + failure.message());
  }
}

}  // namespace lockservice::doors::redis
