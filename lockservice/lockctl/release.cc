// release: an acquired lock is free again.
#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <memory>
#include <optional>

#include "lockservice/access/environment.h"
#include "lockservice/lockctl/command.h"
#include "lockservice/lockctl/inspect/lock_report.h"
#include "lockservice/lockctl/taking/breakage.h"
#include "lockservice/lockctl/taking/left_grant.h"
#include "lockservice/lockctl/taking/lock_options.h"
#include "lockservice/lockctl/taking/session_calls.h"
#include "lockservice/lockctl/taking/take_lock.h"

namespace lockservice {
namespace {

constexpr CommandHelp kReleaseHelp = {
    .name = "release",
    .summary = "Give an acquired lock back",
    .usage = "[--session N] [--token N] NAME",
    .text =
        R"(Gives back what `lockctl acquire` and `lockctl run` took, not a program's lock. The session and the
token are those that `acquire` printed; it finds the other names and the mode by itself.
A durable lock whose session has ended needs only --durable --owner and one of its names. If that
session has expired, the release waits for its --lock-delay.)",
    .examples = R"(lockctl release --session $LOCK_SESSION --token $LOCK_TOKEN deploy
export LOCK_SESSION LOCK_TOKEN; lockctl release deploy
lockctl release --durable --owner migration-7 db)",
    .exit_codes =
        R"(0 released; 1 it is not held any more, or not by this session and token; 64 usage; 69 no server
answers; 75 the lock was broken, or the session ended just now; it is not held any more)",
};

struct ReleaseFlags {
  AcquireFlags lock{};
  std::uint64_t session = 0;
  std::uint64_t token = 0;
};

// Seqs of a session must not repeat, and its processes do not know of each other: the calendar,
// with chance below its microseconds, orders them well enough. An earlier process's clock that was
// ahead makes the servers refuse, which is said.
std::uint64_t FreshSeq() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const auto us = std::chrono::duration_cast<std::chrono::microseconds>(now).count();
  return static_cast<std::uint64_t>(us) << 10 | (paxos::net::DrawFromSystem() & 0x3ff);
}

LockError WhyNotReleasable(const LockDetail& lock, const ReleaseFlags& flags) {
  LockError why = LockError::kNotHeld;
  for (const HoldView& hold : lock.holds) {
    if (!IsGranted(hold.state)) continue;
    const bool is_owner =
        hold.holder.session.value() == flags.session && hold.holder.owner == kCommandLineOwner;
    if (is_owner && hold.holder.token != Token(flags.token)) return LockError::kStaleToken;
    why = LockError::kNotOwner;
  }
  return why;
}

// Whose the lease is, if --session names one that holds the lock.
std::optional<Tenant> TenantOfHolder(Cluster& cluster, const LockDetail& lock,
                                     const ReleaseFlags& flags) {
  std::vector<HoldView> holds = lock.holds;
  std::erase_if(holds,
                [&](const HoldView& hold) { return hold.holder.session.value() != flags.session; });
  const SeenLeases leases = PeekAtLeases(cluster, holds);
  if (leases.empty()) return std::nullopt;
  return leases.begin()->second.tenant;
}

int RefuseRelease(Cluster& cluster, const ReleaseFlags& flags) {
  const auto lock = AskAboutLock(cluster, flags.lock.name);
  if (!lock.view) return lock.exit_code;
  const LockError why = WhyNotReleasable(*lock.view, flags);
  const auto breakage =
      flags.session == 0
          ? std::nullopt
          : AskForBreakage(cluster, paxos::SessionId(flags.session), {flags.lock.name}).found;
  if (breakage && why != LockError::kStaleToken)
    return Fail(ExitCode::kConflict, Printable(flags.lock.name) + ": not released: it " +
                                         WasBroken(*breakage) + ", and is " +
                                         HumanHolds(*lock.view, lock.log_time));
  if (const auto tenant = TenantOfHolder(cluster, *lock.view, flags))
    return Fail(ExitCode::kConflict, Printable(flags.lock.name) + ": not released: it was taken " +
                                         HumanTenant(*tenant) +
                                         "; release it there, or use lockctl break");
  if (const std::size_t place = PlaceInQueue(*lock.view, paxos::SessionId(flags.session));
      place > 0 && IsOfRecipe(lock.view->waiters[place - 1].mode))
    return Fail(ExitCode::kConflict,
                Printable(flags.lock.name) + ": not released: that session only waits, at place " +
                    std::to_string(place) + "; stop its client to take it out of the queue");
  const std::string hint =
      why == LockError::kNotHeld
          ? " (released before, or lost when its session ended)"
          : " (if it was yours: it was lost, and somebody else holds it); it is " +
                HumanHolds(*lock.view, lock.log_time);
  return Fail(ExitCode::kConflict,
              Printable(flags.lock.name) + ": not released: " + Name(why) + hint);
}

int ReportRelease(Cluster& cluster, const ReleaseFlags& flags, const CallResult& result) {
  if (const auto* error = std::get_if<CallError>(&result))
    return ExplainInSession(cluster, *error, cluster.client().session()->value());
  const auto* denied = std::get_if<Denied>(&result);
  if (denied != nullptr && denied->why == Denial::kHeldOtherwise)
    return Fail(ExitCode::kConflict,
                Printable(flags.lock.name) + ": not released: its grant also holds " +
                    Printable(denied->name) +
                    ", and the servers do not say how; add the options of its acquire");
  if (!std::holds_alternative<Released>(result)) return RefuseRelease(cluster, flags);
  boost::json::object object;
  AddText(object, "name", flags.lock.name);
  object["count"] = std::get<Released>(result).count;
  return PrintOutcome(cluster.settings(), object, Printable(flags.lock.name) + " released");
}

// Those of the `guesses` that are held with the token, as they are held. A guess stands if its lock
// has more holds than an answer lists.
Answer<std::vector<Claim>> AskForClaims(Cluster& cluster, const std::vector<Claim>& guesses,
                                        Token token) {
  std::vector<Claim> claims;
  for (const Claim& guess : guesses) {
    const auto lock = AskAboutRelatedLock(cluster, guess.name);
    if (!lock.view) return {.exit_code = lock.exit_code};
    const std::vector<HoldView>& holds = lock.view->holds;
    const auto hold = std::find_if(holds.begin(), holds.end(), [&](const HoldView& each) {
      return IsGranted(each.state) && each.holder.token == token;
    });
    if (hold != holds.end()) {
      claims.push_back(ClaimOfHold(guess.name, *lock.view, *hold));
    } else if (holds.size() < lock.view->holding) {
      claims.push_back(guess);
    }
  }
  return {claims};
}

// ---- in the session that holds it -----------------------------------------------------------

// The names of the grant, in the modes that the options say. None if NAME is not among them.
std::vector<Claim> GuessesIn(const SessionView& session, const ReleaseFlags& flags) {
  const std::vector<Claim> said = ClaimsOf(flags.lock);
  std::vector<Claim> guesses;
  bool has_name = false;  // or it may be beyond the end of the list
  for (const LockView& lock : session.holds) {
    if (lock.holder->owner != kCommandLineOwner || lock.holder->token != Token(flags.token))
      continue;
    has_name |= lock.name == flags.lock.name || session.more;
    const auto is_it = [&](const Claim& claim) { return claim.name == lock.name; };
    if (std::none_of(said.begin(), said.end(), is_it)) guesses.push_back({lock.name});
  }
  if (!has_name) return {};
  guesses.insert(guesses.end(), said.begin(), said.end());
  return guesses;
}

// S19: a broken session takes no call, and keeps its locks until it is closed.
int ReleaseBroken(Cluster& cluster, const ReleaseFlags& flags, const std::vector<Claim>& claims,
                  const CallResult& refusal) {
  const bool is_closed = CloseSession(cluster);
  std::vector<std::string> names;
  for (const Claim& claim : claims) names.push_back(claim.name);
  auto breakage = AskForBreakage(cluster, paxos::SessionId(flags.session), names).found;
  if (!breakage) breakage = AskForBreakage(cluster, paxos::SessionId(flags.session), {}).found;
  if (!breakage) return ReportRelease(cluster, flags, refusal);
  const std::string cause = Printable(breakage->name) + ' ' + WasBroken(*breakage) + "; ";
  if (!is_closed)
    return Fail(ExitCode::kUnreachable, cause + "no server confirmed the release, so " +
                                            Printable(flags.lock.name) + " ends with its TTL");
  return Fail(ExitCode::kTryLater, cause + Printable(flags.lock.name) +
                                       " was held until this release, which has ended its session");
}

// A call in a session bars whoever made calls in it before. So none is made in vain, nor in the
// session of a program, whose locks have other owners.
int ReleaseInSession(Cluster& cluster, const ReleaseFlags& flags) {
  const Token token(flags.token);
  const auto session = Ask<SessionView>(cluster, GetSession{paxos::SessionId(flags.session)});
  if (!session.view) return session.exit_code;
  const auto claims = AskForClaims(cluster, GuessesIn(*session.view, flags), token);
  if (!claims.view) return claims.exit_code;
  if (claims.view->empty()) return RefuseRelease(cluster, flags);
  Adopt(cluster, flags.session, FreshSeq());
  const ReleaseOptions plain{flags.lock.name, kCommandLineOwner, token,
                             cluster.settings().patience};
  const CallResult result = *claims.view == std::vector{Claim{plain.name}}
                                ? *cluster.Wait(cluster.client().Release(paxos::net::Now(), plain))
                                : cluster.Call(Give{*claims.view, kCommandLineOwner, token});
  const auto* error = std::get_if<CallError>(&result);
  if (error != nullptr && IsForbidden(*error)) return cluster.Explain(*error);
  if (cluster.client().state(paxos::net::Now()) == SessionState::kLost)
    return ReleaseBroken(cluster, flags, *claims.view, result);
  return ReportRelease(cluster, flags, result);
}

// ---- durable locks (S18) --------------------------------------------------------------------

// S12: a take-over waits for the lock-delay of a session that has expired. The exit code.
int AwaitLockDelay(Cluster& cluster, const std::string& name, const HoldView& left,
                   paxos::LogTime now) {
  if (left.until == paxos::LogTime{}) return 0;
  Say("waiting: " + Printable(name) + " is " + HumanHold(left, now));
  const auto is_delayed = [&](const HoldView& hold) {
    return hold.holder.token == left.holder.token && hold.until != paxos::LogTime{};
  };
  for (;; cluster.Pause(paxos::kNever)) {
    const auto lock = AskAboutLock(cluster, name);
    if (!lock.view) return lock.exit_code;
    if (std::none_of(lock.view->holds.begin(), lock.view->holds.end(), is_delayed)) return 0;
  }
}

// It begins with the names that are said and their ancestors, and the servers name the rest.
int ReleaseLeft(Cluster& cluster, const ReleaseFlags& flags, const HoldView& hold,
                paxos::LogTime now) {
  AcquireFlags tree = flags.lock;
  tree.kind.tree = true;
  auto claims = AskForClaims(cluster, ClaimsOf(ValidateFlags(tree).ok() ? tree : flags.lock),
                             hold.holder.token);
  if (!claims.view) return claims.exit_code;
  if (claims.view->empty()) return RefuseRelease(cluster, flags);
  if (std::all_of(claims.view->begin(), claims.view->end(),
                  [](const Claim& claim) { return IsIntention(claim.mode); }))
    return Fail(ExitCode::kConflict, Printable(flags.lock.name) +
                                         ": not released: it is held only as the ancestor of a "
                                         "--tree name; release that one, which lockctl ls " +
                                         ShellQuoted(flags.lock.name + '/') + " shows");
  if (const int exit_code = AwaitLockDelay(cluster, flags.lock.name, hold, now); exit_code != 0)
    return exit_code;
  if (!cluster.Open(flags.lock.ttl, cluster.settings().patience, &claims.exit_code))
    return claims.exit_code;
  const std::chrono::milliseconds rest{
      WholeMs(hold.holder.since + hold.terms.min_hold - std::max(now, hold.until))};
  const Take take{*claims.view,
                  kCommandLineOwner,
                  Queueing::kTry,
                  hold.holder.note,
                  {.durable_owner = hold.terms.durable_owner, .min_hold = rest}};
  const CallResult result = TakeOverAndGive(cluster, {flags.lock.name, hold.holder.token}, take);
  CloseSession(cluster);
  return ReportRelease(cluster, flags, result);
}

// The owner's name alone must not end a hold in which a process still believes.
int ReleaseInUse(Cluster& cluster, const ReleaseFlags& flags, const HoldView& hold,
                 paxos::LogTime now) {
  const std::string session = ShortText(hold.holder.session);
  if (flags.session != 0 || session == detail::Variable("LOCK_SESSION"))
    return ReleaseInSession(cluster,
                            {flags.lock, hold.holder.session.value(), hold.holder.token.value()});
  return Fail(ExitCode::kConflict,
              Printable(flags.lock.name) + ": not released: it is " + HumanHold(hold, now) +
                  "; that session is alive. Wait until it has ended, or add --session " + session +
                  " if its work is done");
}

bool IsMeantDurable(const HoldView& hold, const ReleaseFlags& flags) {
  const bool is_own = flags.lock.is_durable
                          ? hold.terms.durable_owner == flags.lock.terms.durable_owner
                          : hold.state == HoldState::kLeft && flags.session != 0;
  return is_own && IsGranted(hold.state) &&
         (flags.token == 0 || Token(flags.token) == hold.holder.token) &&
         (flags.session == 0 || flags.session == hold.holder.session.value());
}

int ReleaseLock(const Settings& settings, const ReleaseFlags& flags) {
  if (const auto valid = ValidateFlags(flags.lock); !valid.ok())
    return Fail(ExitCode::kUsage, "release: " + valid.message());
  Cluster cluster(settings);
  auto lock = AskAboutLock(cluster, flags.lock.name);
  if (!lock.view) return lock.exit_code;
  // Other grants of the same owner may hold NAME as their ancestor.
  std::stable_partition(lock.view->holds.begin(), lock.view->holds.end(),
                        [](const HoldView& hold) { return !IsIntention(hold.mode); });
  for (const HoldView& hold : lock.view->holds) {
    if (!IsMeantDurable(hold, flags)) continue;
    const auto release = hold.state == HoldState::kLeft ? ReleaseLeft : ReleaseInUse;
    return release(cluster, flags, hold, lock.log_time);
  }
  return ReleaseInSession(cluster, flags);
}

}  // namespace

Command ReleaseCommand() {
  Command command(kReleaseHelp);
  const auto flags = std::make_shared<ReleaseFlags>();
  command.AddOperand("NAME", "The lock", LockNameInto(flags->lock.name));
  command.options().AddIdentifier("--session", "LOCK_SESSION", "The session that acquire printed",
                                  NumberInto(flags->session), "--durable,--owner");
  command.options().AddIdentifier("--token", "LOCK_TOKEN", "The fencing token that it printed",
                                  TokenInto(flags->token), "--durable,--owner");
  AddKindWords(command, flags->lock);
  command.Does([flags](const Settings& settings) { return ReleaseLock(settings, *flags); });
  return command;
}

}  // namespace lockservice
