#include "lockservice/objects/leases/joint_action.h"

#include <algorithm>

#include "lockservice/objects/rules.h"

namespace lockservice::detail {

// [S37]
OperationReply JointAction::Apply() {
  if (std::optional<Denied> changed = FindChange()) return *std::move(changed);
  if (std::optional<Denied> denied = JudgeCompanions()) return *std::move(denied);
  if (RulesAt(set_.now_.levels).checks_room_for_all_steps && !HasRoomForLocks())  // [U1]
    return LockError::kTooManyLocks;
  const std::vector<std::string> counters_before = FindCounters();
  for (ActTogether::Step& step : commit_.together.steps) {
    if (!Do(step)) return done_;
    ++done_.count;
  }
  for (NewNote& change : commit_.notes) {
    if (!Do(change)) return done_;
    ++done_.count;
  }
  for (const CompanionWrite& write : commit_.companions) {
    Do(write);
    ++done_.count;
  }
  for (const std::string& name : commit_.new_tokens) {
    if (!DrawToken(name)) return done_;
    ++done_.count;
  }
  for (const std::string& name : commit_.counters) Guard(name);
  for (const std::string& name : counters_before) {  // a count may have opened a new lease
    const auto found = actions_.Find(name, {});
    if (found && NumberInValue(found->hold->holder.note)) Guard(name);
  }
  return done_;
}

// ---- judging --------------------------------------------------------------------------------

std::optional<Denied> JointAction::FindChange() const {
  for (const LockStanding& lock : commit_.together.expected) {
    const std::size_t waiting =
        locks_.Look(lock.name).queue().size() + locks_.contenders().Of(lock.name).size();
    if (StandingOf(lock.name, set_.Answer({lock.name}), waiting) != lock)
      return locks_.Deny(Denial::kVersionDiffers, lock.name);
  }
  for (const auto& [name, version] : commit_.versions) {
    if (values_->VersionOf(name) != version) return locks_.Deny(Denial::kVersionDiffers, name);
  }
  return std::nullopt;
}

std::vector<std::string> JointAction::FindCounters() const {
  std::vector<std::string> counters;
  for (const LockStanding& lock : commit_.together.expected) {
    const auto found = actions_.Find(lock.name, {});
    if (found && set_.IsCounter(found->lease->id)) counters.push_back(lock.name);
  }
  return counters;
}

std::optional<Denied> JointAction::JudgeCompanions() const {
  if (commit_.companions.empty()) return std::nullopt;
  const KeyStore& keys = values_->keys();
  KeyStore::Amount all = keys.all();
  KeyStore::Amount saved = keys.left_behind();
  for (const CompanionWrite& write : commit_.companions) {
    const KeyRecord* before = keys.Find(KeySpace::kFlat, write.name);
    const bool is_locked =
        locks_.Look(write.name).FindExclusive() && !actions_.Find(write.name, {});
    if (is_locked || (before != nullptr && !MayBecomeCompanion(*before)))  // [S29]
      return locks_.Deny(Denial::kWriteLocked, write.name);
    for (KeyStore::Amount* amount : {&all, &saved}) {
      if (before != nullptr && (amount == &all || IsCompanion(*before)))
        *amount = {amount->keys - 1, amount->bytes - write.name.size() - before->bytes.size()};
      if (write.bytes)
        *amount = {amount->keys + 1, amount->bytes + write.name.size() + write.bytes->size()};
    }
  }
  if (keys.Fits(keys.all(), all, {}) && keys.FitsHalf(saved)) return std::nullopt;
  return locks_.Deny(Denial::kFull, commit_.companions.front().name);
}

// What earlier steps free does not count. A renewal or release needs no room for what it replaces.
bool JointAction::HasRoomForLocks() const {
  std::size_t leases = 0;
  for (const CompanionWrite& write : commit_.companions) {
    const KeyRecord* before = values_->keys().Find(KeySpace::kFlat, write.name);
    const bool ends_one = before != nullptr && set_.OnlyTimesACompanion(before->lease);
    if (write.opens_lease() && !ends_one) ++leases;
  }
  std::size_t text_bytes = leases * tenant_.user.size();
  LockStore::Room room;
  for (const NewNote& change : commit_.notes) {
    const auto found = actions_.Find(change.name, {});
    if (!found || found->hold->holder.note.size() < change.note.size())
      room.bytes += change.note.size();
  }
  for (const ActTogether::Step& step : commit_.together.steps) {
    const auto* open = std::get_if<OpenLease>(&step);
    if (open == nullptr || !open->take) continue;
    if (open->take->claims.size() > set_.options_.locks_per_session_max) return false;
    ++leases;
    text_bytes += tenant_.user.size() + open->label.size();
    room.holds += open->take->claims.size();
    for (const Claim& claim : open->take->claims)
      room.bytes += claim.name.size() + open->take->note.size();
  }
  if (room.bytes > 0 && !locks_.Has(room)) return false;
  return leases == 0 || (set_.HasRoomForLeases(tenant_, leases) &&
                         set_.text_bytes_ + text_bytes <= set_.options_.note_bytes_max);
}

// ---- changing -------------------------------------------------------------------------------

bool JointAction::Do(ActTogether::Step& step) {
  const std::optional<OperationReply> reply =
      std::visit([this](auto& each) { return actions_.Do(each); }, step);
  const auto* leased = reply ? std::get_if<Leased>(&*reply) : nullptr;
  if (leased == nullptr) return false;
  const bool opens = std::holds_alternative<OpenLease>(step);
  if (opens && actions_.opened_++ == 0) done_.lease = leased->lease;
  if ((opens || std::holds_alternative<RenewLease>(step)) && leased->ttl != kEndless)
    done_.ttl = done_.ttl == kEndless ? leased->ttl : std::min(done_.ttl, leased->ttl);
  return true;
}

bool JointAction::Do(NewNote& change) {
  const auto found = actions_.Find(change.name, {});
  if (!found || !found->lease->is_for_one_grant || !actions_.MayGoOn(*found->lease) ||
      locks_.Look(change.name).hold_count() > 1 ||
      !set_.holders_.Rename(tenant_, found->hold->holder, change))
    return false;
  if (change.note != found->hold->holder.note) set_.NoteRewrite(*found->lease, change.name);
  locks_.Rewrite(change.name, found->hold, found->hold->holder.owner, std::move(change.note));
  if (change.entries > 0) locks_.SetCount(change.name, found->hold, change.entries);
  set_.NoteRenewal(*found->lease);
  return true;
}

// [S04]
bool JointAction::DrawToken(const std::string& name) {
  const auto found = actions_.Find(name, {});
  if (!found || !actions_.MayGoOn(*found->lease)) return false;
  const auto past = set_.pasts_.find(found->lease->id);
  if (past == set_.pasts_.end() || past->second.rewritten.erase(name) == 0) return false;
  locks_.DrawToken(name, found->hold);
  return true;
}

void JointAction::Guard(const std::string& counter) {
  const auto found = actions_.Find(counter, {});
  if (found && set_.KeepsPastOf(*found->lease) && found->lease->is_for_one_grant &&
      actions_.MayGoOn(*found->lease) && locks_.WeightOf(found->lease->id) == 1)
    set_.pasts_[found->lease->id].is_counter = true;
}

void JointAction::Do(const CompanionWrite& write) {
  const KeyRecord* before = values_->keys().Find(KeySpace::kFlat, write.name);
  const LeaseId former = before != nullptr ? before->lease : LeaseId{};
  LeaseId lease = write.ttl ? LeaseId{} : former;
  if (write.opens_lease()) {
    lease = set_.NewId(actions_.opened_++);
    set_.Begin({lease, tenant_, write.ttl.value_or(kEndless)});
  }
  if (write.bytes) {
    values_->WriteNote({.session = lease}, {write.name, *write.bytes, true});
  } else {
    values_->Write(former, DeleteValue{write.name});
  }
  if (set_.IsAlive(former) && locks_.WeightOf(former) + values_->CountOf(former) == 0)
    set_.End({former}, Change::kReleased);
}

}  // namespace lockservice::detail
