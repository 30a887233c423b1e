#include "lockservice/doors/redis/locks/rehearsal.h"

#include <algorithm>
#include <utility>

namespace lockservice::doors::redis {
namespace {

// Stands for the command that is to come. A lease that a step opens has it as its id, less the
// step's place.
constexpr std::uint64_t kComing = UINT64_MAX;
constexpr LeaseId kLeaseOfCompanions{1};  // no lease has it, since a session comes first

}  // namespace

void Rehearsal::Add(const std::string& name, Lock lock) {
  grants_.AddFrom(client_.grants, name);
  locks_.emplace(name, std::move(lock));
}

void Rehearsal::AddCompanion(const std::string& name, const SavedNote& saved,
                             std::optional<paxos::LogTime> deadline) {
  const LeaseFacts lease{.id = kLeaseOfCompanions,
                         .tenant = caller_.tenant(),
                         .deadline = deadline,
                         .renewed = saved.version};
  Lock& lock = locks_[name];
  lock.view = {.lease = lease, .holder = Holder{.note = saved.note}, .is_free = false};
  lock.occupancy = {.holds = 1};
  lock.form = Form::kCompanion;
  grants_.Add(name, "", lease.id);
}

std::optional<LockOutcome> Rehearsal::Play(const LockRequest& request, std::size_t bytes_max) {
  std::size_t bytes = 0;
  for (const std::string& name : request.names) {
    const std::optional<Holder>& holder = locks_.at(name).view.holder;
    bytes += holder ? holder->note.size() : 0;
  }
  if (bytes > bytes_max) return std::nullopt;
  const Lock& first = locks_.at(request.names.front());
  const bool is_new = first.view.lease && OpeningOf(first.view.lease->id) != nullptr;
  if (request.wording == Wording::kTokenOrNil &&
      (is_new || (notes_.contains(request.names.front()) && first.form == Form::kPlain)))
    return LockOutcome{
        Wrong("the token of a new lock or value is known only after EXEC, or after the script")};
  if (AwaitsToken(request, first.view, caller_)) tokens_due_.insert(request.names.front());
  if (WritesNewValue(request, first.view, caller_) && !request.replaces_any)
    return WriteNewValue(request);
  if (request.verb == Verb::kReplace || (request.is_plain_set() && first.is_watched))
    return Replace(request);
  return Decide(request);
}

LockOutcome Rehearsal::Look(const LockRequest& request) {
  LockOutcome outcome{.log_time = now_};
  for (const std::string& name : request.names) outcome.views.push_back(locks_.at(name).view);
  return outcome;
}

LockOutcome Rehearsal::Decide(const LockRequest& request) {
  LockOutcome outcome = Look(request);
  const bool is_compared = std::ranges::all_of(request.names, [this](const std::string& name) {
    return locks_.at(name).is_compared || locks_.at(name).view.is_free;
  });
  const auto planner_with = [&](DelRule rule) {
    return Planner{request, outcome, caller_, grants_, rule, true};
  };
  const DelRule rule = is_compared ? DelRule::kAny : client_.commons.options.del_rule;
  const std::vector<std::string> disputed = planner_with(rule).Disputed();
  if (request.verb != Verb::kLook && !request.takes())
    touched_.insert(request.names.begin(), request.names.end());
  disputed_.insert(disputed_.end(), disputed.begin(), disputed.end());
  const bool passes = !disputed.empty() && !client_.gateway().disputes().refuses();
  const Planner planner = planner_with(passes ? DelRule::kAny : rule);
  if (const std::optional<std::string> why = planner.WhyRefused()) return {Wrong(*why)};
  if (paxos::Status possible = planner.CheckLevel(); !possible.ok()) return {std::move(possible)};
  std::vector<LeaseAction> calls;
  planner.Plan(calls);
  if (!calls.empty() && std::holds_alternative<RewriteHeld>(calls.back()))
    return {Wrong("the value of a lock cannot change in a transaction")};
  outcome.is_done = !calls.empty();
  for (auto call = calls.rbegin(); call != calls.rend(); ++call) {
    if (const auto* open = std::get_if<OpenLease>(&*call)) Apply(*open);
    if (const auto* free = std::get_if<FreeHeld>(&*call)) outcome.freed += Apply(*free);
    if (const auto* keep = std::get_if<KeepHeld>(&*call)) outcome.is_done &= Apply(*keep);
    if (const auto* retime = std::get_if<RetimeHeld>(&*call))
      outcome.is_done &= Apply(retime->keep);
  }
  if (request.frees()) outcome.is_done = outcome.freed == request.names.size();
  return outcome;
}

// A lock with a TTL (time to live) keeps its grant, and FENCE draws the token of the new value. One
// without a TTL has its end in its value, so a new value is usually a successor's.
LockOutcome Rehearsal::WriteNewValue(const LockRequest& request) {
  const std::string& name = request.names.front();
  const Lock& lock = locks_.at(name);
  const bool is_xx = request.evidence == Evidence::kEither;
  const bool keeps_ttl = request.verb == Verb::kLook;
  LockOutcome outcome = Look(request);
  if (lock.form == Form::kCompanion) {
    Put({name, request.value, keeps_ttl ? std::nullopt : std::optional(request.ttl)});
    outcome.is_done = true;
    return outcome;
  }
  const bool is_endless = !lock.view.lease->deadline;
  const bool can_rewrite = lock.form == Form::kPlain && CanRewrite(name);
  if (can_rewrite && (is_xx || !is_endless) && AdmitNewValue(request, outcome)) {
    LockRequest keep{.verb = Verb::kKeep, .names = {name}, .value = lock.view.holder->note};
    keep.ttl = request.ttl;
    outcome.is_done = keeps_ttl || Decide(keep).is_done;
    if (outcome.is_done) Rewrite({name, request.value});
  } else if (is_endless) {
    outcome = Replace(request);
  }
  if (outcome.is_done || !outcome.failure.ok() || !is_xx) return outcome;
  return {Wrong(
      "SET with XX stores a new value only in an unbroken lock that this connection has taken or "
      "has read, and not if this client may be late (--redis-del). The lock stays as it is")};
}

// Libraries extend and end their locks by SET with XX, so its refusal is treated as that of a DEL.
bool Rehearsal::AdmitNewValue(const LockRequest& request, const LockOutcome& seen) {
  const DelRule rule = client_.commons.options.del_rule;
  if (Planner(request, seen, caller_, grants_, rule, true).MayWriteNewValue()) return true;
  if (request.evidence != Evidence::kEither || rule != DelRule::kUser ||
      !seen.views.front().lease->deadline)
    return false;
  disputed_.push_back(request.names.front());
  return !client_.gateway().disputes().refuses();
}

// Only a script takes over a lock with a TTL. And if a waiter came between the two grants, the
// client would not have the lock.
LockOutcome Rehearsal::Replace(const LockRequest& request) {
  LockOutcome outcome = Look(request);
  const Lock& lock = locks_.at(request.names.front());
  if (lock.form == Form::kCompanion && !lock.view.lease->deadline) {
    Put({request.names.front(), request.value, request.ttl});  // a counter must not become a lock
    outcome.is_done = true;
    return outcome;
  }
  LockRequest part = request;
  part.verb = lock.view.is_free || !IsHeldWithValue(lock.view, caller_, request.value)
                  ? Verb::kTry
                  : Verb::kKeep;
  if (!lock.view.is_free && part.verb == Verb::kTry) {
    if (lock.is_awaited || !IsOfTenant(lock.view, caller_) ||
        (lock.view.lease->deadline && !request.replaces_any))
      return outcome;
    // Whoever replaces a lock without a TTL does not take it for its own, and so is not late.
    const OwnGrants::Grant* own = grants_.Find(request.names.front());
    if (!lock.view.lease->deadline && own != nullptr && own->lease != lock.view.lease->id)
      grants_.Remove(request.names.front());
    const LockOutcome freed =
        Decide({Verb::kFree, Wording::kFreedCount, Evidence::kConnection, request.names});
    if (!freed.failure.ok()) return freed;
  }
  outcome.is_done = Decide(part).is_done;
  return outcome;
}

OpenLease* Rehearsal::OpeningOf(LeaseId lease) {
  const std::uint64_t place = kComing - lease.value();
  return place < steps_.size() ? std::get_if<OpenLease>(&steps_[place]) : nullptr;
}

void Rehearsal::Apply(const OpenLease& open) {
  LeaseFacts lease{LeaseId{kComing - steps_.size()}, caller_.tenant(), open.ttl};
  if (open.ttl != kEndless) lease.deadline = now_ + paxos::ClockDrift{}.Lengthen(open.ttl);
  lease.renewed = paxos::CommandIndex{kComing};
  for (const Claim& claim : open.take->claims) {
    Lock& lock = locks_.at(claim.name);
    lock.view = {.lease = lease,
                 .holder = Holder{.session = lease.id, .note = open.take->note},
                 .is_free = false};
    lock.occupancy = {.holds = 1};
    grants_.Add(claim.name, "", lease.id);
  }
  steps_.emplace_back(open);
}

// Returns how many it frees. Without a token it reaches only holds in X.
std::size_t Rehearsal::Apply(const FreeHeld& free) {
  std::size_t freed = 0;
  for (const std::string& name : free.names) {
    Lock& lock = locks_.at(name);
    if (lock.occupancy.mode != Mode::kExclusive) continue;
    ++freed;
    notes_.erase(name);
    if (std::exchange(lock.form, Form::kPlain) == Form::kCompanion) {
      companions_[name] = {name};
    } else if (OpenLease* open = OpeningOf(lock.view.lease->id)) {
      std::erase(open->take->claims, Claim{name});
    } else {
      steps_.emplace_back(FreeHeld{{name}, {.lease = lock.view.lease->id}});
    }
    lock.view = {.is_free = !lock.is_awaited && lock.occupancy.holds == 1};
  }
  return freed;
}

// The expected standing shows that no renewal has come between, so a step may always shorten.
bool Rehearsal::Apply(const KeepHeld& keep) {
  const auto is_alone = [this](const std::string& name) {
    return locks_.at(name).occupancy.mode == Mode::kExclusive;
  };
  if (!std::ranges::all_of(keep.names, is_alone)) return false;
  for (const std::string& name : keep.names) {
    if (locks_.at(name).form == Form::kCompanion) {
      KeepCompanion(name, keep);
      continue;
    }
    LeaseFacts& lease = *locks_.at(name).view.lease;
    const std::chrono::milliseconds ttl = keep.ttl.value_or(lease.ttl);
    if (OpenLease* open = OpeningOf(lease.id)) {
      const bool has_others = open->take->claims.size() > keep.names.size();
      if (keep.adds) open->ttl = std::min<std::chrono::milliseconds>(open->ttl + ttl, kLeaseTtlMax);
      if (!keep.adds &&
          (!has_others || ttl == kEndless || (open->ttl != kEndless && ttl > open->ttl)))
        open->ttl = ttl;
    } else if (name == keep.names.front() ||
               lease.id != locks_.at(keep.names.front()).view.lease->id) {
      KeepHeld step = keep;
      std::erase_if(step.names, [&](const std::string& each) {
        return locks_.at(each).view.lease->id != lease.id;
      });
      step.proof = {.lease = lease.id};
      steps_.emplace_back(RetimeHeld{std::move(step), paxos::CommandIndex{kComing}});
    }
    const paxos::LogTime from = keep.adds ? std::max(lease.deadline.value_or(now_), now_) : now_;
    lease.ttl = ttl;
    lease.deadline = from + paxos::ClockDrift{}.Lengthen(ttl);
    if (ttl == kEndless) lease.deadline.reset();
  }
  return true;
}

void Rehearsal::KeepCompanion(const std::string& name, const KeepHeld& keep) {
  std::chrono::milliseconds ttl = keep.ttl.value_or(kEndless);
  if (keep.adds) ttl += MillisecondsLeft(LockOf(name).view, now_) * kMillisecond;
  Put({name, LockOf(name).view.holder.value_or(Holder{}).note, ttl});
}

bool Rehearsal::CanRewrite(const std::string& name) const {
  const Lock& lock = locks_.at(name);
  const std::optional<LeaseFacts>& lease = lock.view.lease;
  if (!lease || !IsOfTenant(lock.view, caller_) || lock.view.is_broken) return false;
  const OwnGrants::Grant* own = grants_.Find(name);
  return lock.occupancy.mode == Mode::kExclusive && lock.occupancy.holds == 1 &&
         (grants_.MayReach(lease->id) || (own != nullptr && own->lease == lease->id));
}

void Rehearsal::Rewrite(const lockservice::detail::NewNote& change) {
  Lock& lock = locks_.at(change.name);
  if (!lock.view.holder) return;
  lock.view.holder->note = change.note;
  lock.view.holder->count = change.entries;
  if (change.entries > 0) lock.form = Form::kHash;
  notes_[change.name] = change;
}

void Rehearsal::Put(lockservice::detail::CompanionWrite write) {
  const LeaseView& before = LockOf(write.name).view;
  if (before.is_free && !write.ttl) write.ttl = kEndless;
  std::optional<paxos::LogTime> deadline;
  if (!write.ttl && before.lease) deadline = before.lease->deadline;
  if (write.ttl && *write.ttl != kEndless)
    deadline = now_ + paxos::ClockDrift{}.Lengthen(*write.ttl);
  AddCompanion(write.name, {.note = write.bytes.value_or(""), .version = Version{kComing}},
               deadline);
  lockservice::detail::CompanionWrite& planned = companions_[write.name];
  if (!write.ttl) write.ttl = planned.ttl;
  planned = std::move(write);
}

void Rehearsal::MoveChangesTo(lockservice::detail::ScriptCommit& commit) {
  std::erase_if(steps_, [](const ActTogether::Step& step) {
    const auto* open = std::get_if<OpenLease>(&step);
    return open != nullptr && open->take->claims.empty();
  });
  commit.together.steps = std::move(steps_);
  commit.counters = std::move(counters_);
  for (auto& [name, change] : notes_) commit.notes.push_back(std::move(change));
  for (auto& [name, write] : companions_) commit.companions.push_back(std::move(write));
}

}  // namespace lockservice::doors::redis
