// HolderSpec: several actions in one command, and what scripts keep beside their locks (S37).
#include <algorithm>

#include "sim/locks/spec/locks.h"

namespace paxos::sim {

using lockservice::Denial;
using lockservice::kEndless;
using lockservice::KeyKind;
using lockservice::KeySpace;
using lockservice::Leased;
using lockservice::LeaseId;
using lockservice::detail::CompanionWrite;
using lockservice::detail::NewNote;
using lockservice::detail::ScriptCommit;

HolderSpec::Reply HolderSpec::Act(SessionId caller, const Tenant& tenant,
                                  const lockservice::ActTogether& together) {
  return Commit(caller, tenant, {together});
}

HolderSpec::Reply HolderSpec::Commit(SessionId caller, const Tenant& tenant,
                                     const ScriptCommit& commit) {
  if (const std::optional<Reply> refusal = WhyNot(tenant, commit)) return *refusal;
  std::set<std::string> were_counters;
  for (const lockservice::LockStanding& lock : commit.together.expected) {
    const LockSpec::Hold* hold = spec_.Proved(tenant, lock.name, {});
    if (hold != nullptr && spec_.counters_.contains(hold->holder.session))
      were_counters.insert(lock.name);
  }
  Leased all;
  std::size_t opened = 0;
  std::set<std::chrono::milliseconds> ttls;
  const auto carry_out = [&](const lockservice::ActTogether::Step& step) {
    const auto* open = std::get_if<lockservice::OpenLease>(&step);
    const LockSpec::Call call{caller, 0};
    const std::optional<Reply> reply =
        open != nullptr
            ? spec_.Open(spec_.IdOfLease(opened), call, tenant, *open)
            : std::visit([&](const auto& each) { return spec_.Act(call, tenant, each); }, step);
    const auto* leased = reply ? std::get_if<Leased>(&*reply) : nullptr;
    if (leased == nullptr) return false;
    if (open != nullptr && ++opened == 1) all.lease = leased->lease;
    if (step.index() < 2 && leased->ttl != kEndless) ttls.insert(leased->ttl);
    if (!ttls.empty()) all.ttl = *ttls.begin();
    return true;
  };
  for (const lockservice::ActTogether::Step& step : commit.together.steps) {
    if (!carry_out(step)) return all;
    ++all.count;
  }
  for (const NewNote& change : commit.notes) {
    if (!Renote(tenant, change)) return all;
    ++all.count;
  }
  for (const CompanionWrite& write : commit.companions) {
    const auto ttl = write.bytes ? write.ttl.value_or(kEndless) : kEndless;
    const LeaseId lease = ttl != kEndless ? spec_.IdOfLease(opened++) : LeaseId{};
    if (ttl != kEndless) spec_.BeginLease({lease, tenant, ttl});
    Store(write, lease);
    ++all.count;
  }
  for (const std::string& name : commit.new_tokens) {
    if (!DrawToken(tenant, name)) return all;
    ++all.count;
  }
  std::vector<std::string> counters = commit.counters;
  for (const std::string& name : were_counters) {
    const LockSpec::Hold* hold = spec_.Proved(tenant, name, {});
    if (hold != nullptr && lockservice::NumberInValue(hold->holder.note)) counters.push_back(name);
  }
  for (const std::string& name : counters) {
    const LockSpec::Hold* hold = spec_.Proved(tenant, name, {});
    if (hold == nullptr || tenant.door != lockservice::Door::kRedis) continue;
    const lockservice::LeaseId id = hold->holder.session;
    const auto is_its_wait = [id](const auto& wait) { return wait.call.session == id; };
    if (spec_.leases_.at(id).is_for_one_grant && !spec_.IsRevoked(id) &&
        spec_.HoldsOf(id).size() == 1 && std::ranges::none_of(spec_.waits_, is_its_wait))
      spec_.counters_.insert(id);
  }
  return all;
}

std::optional<HolderSpec::Reply> HolderSpec::WhyNot(const Tenant& tenant,
                                                    const ScriptCommit& commit) const {
  for (const lockservice::LockStanding& expected : commit.together.expected) {
    if (spec_.StandingOf(expected.name) != expected)
      return spec_.Deny(Denial::kVersionDiffers, expected.name);
  }
  for (const lockservice::VersionIs& version : commit.versions) {
    if (spec_.Failure(version)) return spec_.Deny(Denial::kVersionDiffers, version.name);
  }
  KeySpec::Keys after = spec_.keys_.all();
  for (const CompanionWrite& write : commit.companions) {
    KeySpec::Key& key = after[{KeySpace::kFlat, write.name}];
    bool may = key.kind == KeyKind::kSavedNote
                   ? key.token == lockservice::Token{}
                   : key.kind == KeyKind::kPlain && key.lease == LeaseId{};
    for (const LockSpec::Hold* hold : spec_.HoldsOn(write.name)) {
      if (hold->mode == lockservice::Mode::kExclusive && hold->IsGranted())
        may &= spec_.Proved(tenant, write.name, {}) != nullptr;
    }
    if (!may) return spec_.Deny(Denial::kWriteLocked, write.name);
    key = {.kind = KeyKind::kSavedNote, .name = write.name, .bytes = write.bytes.value_or("")};
    if (!write.bytes) after.erase({KeySpace::kFlat, write.name});
  }
  if (!commit.companions.empty() && !spec_.keys_.IsWithinBounds(spec_.keys_.all(), after, {}))
    return spec_.Deny(Denial::kFull, commit.companions.front().name);
  if (spec_.KnowsContenders() && !HasRoomFor(tenant, commit))
    return LockSpec::LockError::kTooManyLocks;
  return std::nullopt;
}

bool HolderSpec::HasRoomFor(const Tenant& tenant, const ScriptCommit& commit) const {
  const LockLimits& limits = spec_.limits_;
  std::size_t holds = spec_.HoldsToCome();
  std::string texts;
  std::vector<std::string> labels;
  for (const lockservice::ActTogether::Step& step : commit.together.steps) {
    const auto* open = std::get_if<lockservice::OpenLease>(&step);
    if (open == nullptr || !open->take) continue;
    labels.push_back(open->label);
    holds += open->take->claims.size();
    for (const auto& claim : open->take->claims) texts += claim.name + open->take->note;
    if (open->take->claims.size() > limits.locks_per_session_max) return false;
  }
  for (const NewNote& change : commit.notes) {
    const LockSpec::Hold* hold = spec_.Proved(tenant, change.name, {});
    if (hold == nullptr || change.note.size() > hold->holder.note.size()) texts += change.note;
  }
  for (const CompanionWrite& write : commit.companions) {
    const LeaseId former =
        spec_.keys_.NoteOf(write.name).value_or(lockservice::SavedNote{}).ends_with;
    const bool replaces = former != LeaseId{} && spec_.WeightOf(former) == 1;
    if (write.bytes && write.ttl > kEndless && !replaces) labels.emplace_back();
  }
  const bool fits = holds <= limits.locks_max &&
                    spec_.NoteBytes() + texts.size() <= spec_.NoteBytesMaxFor(texts.size());
  return (texts.empty() || fits) && (labels.empty() || spec_.HasRoomForLeases(tenant, labels));
}

bool HolderSpec::Renote(const Tenant& tenant, const NewNote& change) {
  const LockSpec::Hold* hold = spec_.Proved(tenant, change.name, {});
  if (hold == nullptr || spec_.HoldsOn(change.name).size() > 1) return false;
  lockservice::Holder& holder = LockSpec::Edit(hold).holder;
  LockSpec::Lease& lease = spec_.leases_.at(holder.session);
  if (!lease.is_for_one_grant || spec_.IsRevoked(lease.id)) return false;
  if (const auto named = std::ranges::find(named_, lease.id, &Named::lease);
      named != named_.end()) {
    if (named->is_queued || holder.note != change.note) return false;
  } else if (change.entries > 0) {
    if (Find(tenant, change.name, change.note, holder.owner) != nullptr ||
        spec_.HoldsOf(lease.id).size() > 1)
      return false;
    named_.remove_if([&](const Named& each) {
      return each.tenant == tenant && each.lock == change.name && each.note == change.note &&
             each.owner == holder.owner;
    });
    named_.push_back({tenant, change.name, change.note, holder.owner, lease.id});
  }
  spec_.NoteNewNote(*hold, change.note);
  holder.note = change.note;
  if (change.entries > 0) holder.count = change.entries;
  spec_.NoteRenewal(lease);
  return true;
}

bool HolderSpec::DrawToken(const Tenant& tenant, const std::string& name) {
  const LockSpec::Hold* hold = spec_.Proved(tenant, name, {});
  if (hold == nullptr || spec_.IsRevoked(hold->holder.session) ||
      !spec_.of_another_value_.contains({name, hold->holder.token}))
    return false;
  const lockservice::Holder former = hold->holder;
  spec_.Record(*hold, lockservice::Change::kTakenOver);
  spec_.freed_.emplace(name, former.token);
  LockSpec::Edit(hold).holder.token = spec_.newest_[name] = ++spec_.last_token_;
  LockSpec::Edit(hold).holder.since = spec_.log_time();
  spec_.listener_.OnGrantOver(name, former);
  spec_.Record(*hold, lockservice::Change::kGranted, former.note);
  spec_.listener_.OnGranted(name, hold->holder);
  return true;
}

void HolderSpec::Store(const CompanionWrite& write, LeaseId opened) {
  const KeySpec::Key* before = spec_.keys_.Find(KeySpace::kFlat, write.name);
  const LeaseId former = before != nullptr ? before->lease : LeaseId{};
  const LeaseId lease = write.ttl ? opened : former;
  if (write.bytes) {
    spec_.keys_.Write(
        {.kind = KeyKind::kSavedNote, .name = write.name, .bytes = *write.bytes, .lease = lease},
        lease);
  } else if (before != nullptr) {
    spec_.keys_.Delete(*before, former);
  }
  if (former != LeaseId{} && spec_.WeightOf(former) == 0)
    spec_.EndLeases({former}, LeaseChange::kClosed);
}

}  // namespace paxos::sim
