#include "sim/locks/spec/edits.h"

#include <algorithm>
#include <array>

namespace paxos::sim {

using lockservice::EditFault;
using lockservice::KeyKind;
using lockservice::StepResult;

namespace {

// One edit, from its first step to its reply.
class EditSpec {
 public:
  EditSpec(const lockservice::EditKeys& edit, const lockservice::Tenant& tenant,
           const EditedParts& parts)
      : edit_(edit),
        tenant_(tenant),
        limits_(parts.limits),
        listener_(parts.listener),
        locks_(parts.locks),
        keys_(parts.keys),
        claims_(parts.claims) {
    for (const lockservice::EditStep& step : edit.steps) {
      const auto* put = std::get_if<lockservice::PutKey>(&step);
      if (put != nullptr && put->claim && !put->claim->placeholder.empty())
        revision_ = first_.next();
    }
  }

  lockservice::Edited Run() {
    lockservice::Edited edited{locks_.last_token(), locks_.index()};
    edited.fault = FaultOfLease(edit_.writer);
    if (edited.fault == EditFault::kNone && locks_.ResumesOf(edit_.writer) != edit_.resumes)
      edited.fault = EditFault::kResumed;
    if (edited.fault != EditFault::kNone) return edited;
    std::vector<StepResult> results(edit_.steps.size());
    for (std::size_t i = 0; i < results.size(); ++i) {
      const auto* branch = std::get_if<lockservice::Branch>(&edit_.steps[i]);
      if (branch != nullptr && AreMet(branch->comparisons)) met_.insert(i);
    }
    for (; edited.failed_step < results.size(); ++edited.failed_step) {
      edited.fault = Step(edited.failed_step, results[edited.failed_step]);
      if (edited.fault == EditFault::kNone) continue;
      keys_.Restore(before_);
      return edited;
    }
    if (!events_.empty()) Finish();
    return {events_.empty() ? edited.revision : revision_, edited.version, results};
  }

 private:
  using Hold = LockSpec::Hold;
  using Key = lockservice::KeyRecord;
  using KeySpace = lockservice::KeySpace;
  using LeaseId = lockservice::LeaseId;
  using Mode = lockservice::Mode;
  using Prospect = LockSpec::Prospect;
  using Token = lockservice::Token;

  EditFault Step(std::size_t number, StepResult& result) {
    if (passed_over_.contains(number)) return EditFault::kNone;
    number_ = number;
    const EditFault fault =
        std::visit([&](const auto& step) { return Do(step, result); }, edit_.steps[number]);
    shown_ += fault == EditFault::kNone ? WeightOfKeys(result.page.keys) : 0;
    const bool fits =
        covered_ <= limits_.keys_per_edit_max && shown_ <= limits_.edit_answer_bytes_max;
    return fits ? fault : EditFault::kTooLarge;
  }

  std::vector<Key> Cover(const lockservice::KeySpan& span) {
    std::vector<Key> keys = KeySpec::Among(keys_.all(), edit_.space, span);
    covered_ += keys.size();
    return keys;
  }

  bool AreMet(const std::vector<lockservice::CompareKeys>& comparisons) {
    std::set<std::string> known;
    for (const auto& [span, field, relation, number, bytes] : comparisons) {
      std::vector<Key> keys = Cover(span);
      const bool is_of_bytes = field == lockservice::KeyField::kBytes;
      if (keys.empty() && is_of_bytes) return false;
      if (keys.empty()) keys.emplace_back();
      const auto operand =
          is_of_bytes ? std::pair(std::uint64_t{0}, bytes) : std::pair(number, std::string());
      for (const Key& key : keys) {
        const auto is = FieldOf(key, field);
        const std::array verdicts{is == operand, is != operand, (is < operand), (is > operand)};
        if (!verdicts.at(static_cast<std::size_t>(relation))) return false;
      }
      if (!span.end && field != lockservice::KeyField::kWrites &&
          relation == lockservice::Relation::kEqual)
        known.insert(span.first);
    }
    known_.merge(known);
    return true;
  }

  EditFault Do(const lockservice::CompareKeys& compare, StepResult& /*result*/) {
    return AreMet({compare}) ? EditFault::kNone : EditFault::kUnmet;
  }

  EditFault Do(const lockservice::Branch& branch, StepResult& result) {
    result.is_met = met_.contains(number_);
    for (std::size_t i = 0; i < branch.then_steps + branch.else_steps; ++i) {
      if ((i < branch.then_steps) != result.is_met) passed_over_.insert(number_ + 1 + i);
    }
    return EditFault::kNone;
  }

  EditFault Do(const lockservice::ListKeys& list, StepResult& result) {
    result.page = KeySpec::Listed(Cover(list.span), list);
    return EditFault::kNone;
  }

  EditFault Do(const lockservice::DeleteKeys& deletion, StepResult& result) {
    for (const Key& key : Cover(deletion.span)) {
      if (key.kind == KeyKind::kPlaceholder && deletion.span.end) continue;
      if (const EditFault fault = FaultOfChange(key); fault != EditFault::kNone) return fault;
      if (IsKeptAsLost(key) || (IsGuarded(key) && !known_.contains(key.name)))
        return EditFault::kGuarded;
      if (IsLockedByAnother(key.name) || locks_.IsCounter(&key)) return EditFault::kWriteLocked;
      if (key.tree.children != 0) return EditFault::kHasChildren;
      events_.push_back(keys_.Drop(key, revision_, key.lease));
      ++result.page.count;
      if (deletion.shows_former) result.page.keys.push_back(key);
    }
    return EditFault::kNone;
  }

  EditFault Do(const lockservice::PutKey& put, StepResult& result) {
    const Key* found = put.is_sequential ? nullptr : keys_.Find(edit_.space, put.name);
    const bool is_new = found == nullptr;
    const auto former = keys_.all();
    const Key before = is_new ? Fresh(put.name) : *found;
    Key key = before;
    key.lease = put.lease.value_or(before.lease);
    for (const EditFault fault :
         {FaultOfLease(put.lease.value_or(LeaseId{})), FaultInTree(put, before),
          FaultOfChange(before), FaultOfNewLease(before, key.lease, put)}) {
      if (fault != EditFault::kNone) return fault;
    }
    if (put.lease.value_or(LeaseId{}) != LeaseId{} && locks_.IsCounter(found))
      return EditFault::kWriteLocked;
    if (locks_.KnowsTakeovers() && key.tie && put.lease == before.lease &&
        std::ranges::count(locks_.excused_keys(), key.tie->lock) > 0)
      key.tie->is_guarded = false;
    key.bytes = put.bytes.value_or(before.bytes);
    key.flags = put.flags;
    key.tree.modified_on = Fresh("").tree.modified_on;
    if (before.kind == KeyKind::kSavedNote || put.lease) key.kind = put.kind;
    if (locks_.IsCounter(found) && lockservice::NumberInValue(key.bytes)) key.kind = before.kind;
    if (key.lease == LeaseId{}) key.tie.reset();
    if (key.tie && key.lease != before.lease) {
      moved_ = locks_.HoldOf(before);
      moved_to_ = key.lease;
    }
    if (const EditFault fault = put.claim ? Tie(key, *put.claim) : EditFault::kNone;
        fault != EditFault::kNone)
      return fault;
    if (IsLockedByAnother(put.name)) return EditFault::kWriteLocked;
    if (put.is_sequential) key.name = InSequence(put.name);
    if (is_new && keys_.Find(edit_.space, key.name) != nullptr) return EditFault::kExists;
    if (is_new || key != before || !IsAsInConsul())
      events_.push_back(keys_.Store(key, revision_, key.lease));
    if (put.shows == lockservice::PutShows::kFormer && !is_new) result.page = {{before}, 1};
    if (put.shows == lockservice::PutShows::kWrittenWithoutBytes) {
      result.page = {{*keys_.Find(edit_.space, key.name)}, 1};
      result.page.keys.front().bytes.clear();
    }
    const Key* favoured = tenant_.door == lockservice::Door::kConsul ? nullptr : &key;
    return keys_.IsWithinBounds(former, keys_.all(), key.lease, favoured) ? EditFault::kNone
                                                                          : EditFault::kFull;
  }

  // ---- what is in the way
  [[nodiscard]] bool IsAsInConsul() const {
    return locks_.KnowsContenders() && tenant_.door == lockservice::Door::kConsul;
  }

  [[nodiscard]] bool IsKeptAsLost(const Key& key) const {
    if (!IsAsInConsul() || !key.tie || key.tie->lock != key.name) return false;
    const bool is_destroyed =
        IsOfTenant(key.lease) && locks_.leases().at(key.lease).ttl.count() == 1;
    return is_destroyed || locks_.IsRevoked(key.lease);
  }

  [[nodiscard]] bool IsGuarded(const Key& key) const {
    return key.tie &&
           (key.tie->is_guarded ||
            (locks_.KnowsContenders() && key.tie->lock == key.name && locks_.IsRevoked(key.lease)));
  }

  [[nodiscard]] bool IsOfTenant(LeaseId lease) const {
    return locks_.leases().contains(lease) && locks_.leases().at(lease).tenant == tenant_;
  }

  [[nodiscard]] EditFault FaultOfLease(LeaseId lease) const {
    if (lease == LeaseId{}) return EditFault::kNone;
    if (locks_.leases().contains(lease) && !IsOfTenant(lease)) return EditFault::kOtherTenant;
    if (!IsOfTenant(lease) || locks_.IsRevoked(lease) || locks_.leases().at(lease).is_for_one_grant)
      return EditFault::kNoLease;
    return EditFault::kNone;
  }

  [[nodiscard]] EditFault FaultOfChange(const Key& key) const {
    if (!key.tie) return EditFault::kNone;
    if (key.kind == KeyKind::kPlaceholder) return EditFault::kWriteLocked;
    return IsOfTenant(key.lease) ? EditFault::kNone : EditFault::kOtherTenant;
  }

  [[nodiscard]] EditFault FaultOfNewLease(const Key& key, LeaseId lease,
                                          const lockservice::PutKey& put) const {
    if (!key.tie || key.lease == lease) return EditFault::kNone;
    if (key.tie->mode != Mode::kExclusive) return EditFault::kBusy;
    const bool moves = lease != LeaseId{};
    if (put.claim && IsAsInConsul()) return EditFault::kBusy;
    if (!moves && IsKeptAsLost(key)) return EditFault::kGuarded;
    const bool may_move = locks_.KnowsContenders() && !put.claim && key.tie->lock == key.name;
    if (((moves && !may_move) || IsGuarded(key)) && !known_.contains(key.name))
      return EditFault::kGuarded;
    if (!moves) return put.kind == KeyKind::kOutlivesLease ? EditFault::kNone : EditFault::kGuarded;
    if (wait_ || moved_ != nullptr) return EditFault::kSecondClaim;
    std::size_t ties = locks_.HoldsOn(key.tie->lock).size();
    for (const Hold* hold : locks_.HoldsOf(key.lease))
      ties += hold->holder.token == key.token ? 1U : 0U;
    for (const auto& [place, other] : keys_.all())
      ties += other.tie && other.tie->lock == key.tie->lock && other.token == key.token ? 1U : 0U;
    for (const LockSpec::Wait& wait : locks_.waits())
      ties += wait.call.session == key.lease || wait.call.session == lease ? 1U : 0U;
    const bool has_room = locks_.HoldsOf(lease).size() < limits_.locks_per_session_max;
    return ties == 3 && has_room && !locks_.IsRevoked(key.lease) ? EditFault::kNone
                                                                 : EditFault::kBusy;
  }

  [[nodiscard]] EditFault FaultInTree(const lockservice::PutKey& put, const Key& before) const {
    if (edit_.space == KeySpace::kFlat) return EditFault::kNone;
    if (before.writes > 0 && put.lease) return EditFault::kExists;
    if (put.name.rfind('/') == 0) return EditFault::kNone;
    const Key* parent = ParentOfPath(put.name);
    if (parent == nullptr) return EditFault::kNoParent;
    const bool is_leaf = parent->lease != LeaseId{} || parent->kind == KeyKind::kPlaceholder;
    return is_leaf ? EditFault::kParentHasLease : EditFault::kNone;
  }

  [[nodiscard]] bool IsLockedByAnother(const std::string& name) const {
    return edit_.space == KeySpace::kFlat &&
           std::ranges::any_of(locks_.HoldsOn(name), [&](const Hold* hold) {
             return hold->mode == Mode::kExclusive && hold->IsGranted() &&
                    !IsOfTenant(hold->holder.session);
           });
  }

  // ---- new keys
  [[nodiscard]] const Key* ParentOfPath(const std::string& path) const {
    return keys_.Find(KeySpace::kTree, path.substr(0, path.rfind('/')));
  }

  [[nodiscard]] Key Fresh(const std::string& name) const {
    const std::int64_t date = edit_.space == KeySpace::kTree ? edit_.date : 0;
    return {.space = edit_.space, .name = name, .tree = {.created_on = date, .modified_on = date}};
  }

  std::string InSequence(const std::string& path, std::uint64_t step = 1) {
    const Key* parent = ParentOfPath(path);
    const std::string digits = std::to_string(parent == nullptr ? 0 : parent->tree.creations);
    std::string name = path + std::string(10 - digits.size(), '0') + digits;
    if (!locks_.KnowsContenders() || keys_.Find(KeySpace::kTree, name) == nullptr) return name;
    SkipNumbers(path, step);
    return InSequence(path, 2 * step);
  }

  void SkipNumbers(const std::string& path, std::uint64_t count) {
    KeySpec::Keys skipped = keys_.all();
    skipped.at({KeySpace::kTree, path.substr(0, path.rfind('/'))}).tree.creations += count;
    keys_.Restore(skipped);
  }

  // ---- claims (S34)
  EditFault Tie(Key& key, const lockservice::KeyClaim& claim) {
    const Mode recipe = edit_.space == KeySpace::kTree ? Mode::kZooKeeperRecipe : Mode::kEtcdRecipe;
    const bool may_wait = !claim.placeholder.empty();
    if (key.tie) {
      const Mode asked = may_wait ? recipe : Mode::kExclusive;
      const bool repeats =
          claim.token == Token{} ? asked == key.tie->mode : claim.token == key.token;
      return repeats && claim.lock == key.tie->lock ? EditFault::kNone : EditFault::kBusy;
    }
    key.tie = {claim.lock, may_wait ? recipe : Mode::kExclusive, locks_.index(), claim.is_guarded};
    if (claim.token != Token{}) {
      key.token = key.created = claim.token;
      if (locks_.HoldOf(key) == nullptr) key.tie->mode = recipe;
      news_.push_back(KeyChange::kHoldShared);
      const Hold* hold = locks_.HoldOf(key);
      return hold != nullptr && hold != moved_ ? EditFault::kNone : EditFault::kBusy;
    }
    if (wait_ || moved_ != nullptr) return EditFault::kSecondClaim;
    if (may_wait && key.writes > 0) return EditFault::kExists;
    if (locks_.KnowsContenders() && key.token == Token{} &&
        std::ranges::count(locks_.expired_keys(), claim.lock) == 0)
      key.tie->is_guarded = false;
    if (std::ranges::count(locks_.excused_keys(), claim.lock) > 0) key.tie->is_guarded = false;
    const lockservice::Take take{
        {{claim.lock, key.tie->mode}},
        lockservice::OwnerId{locks_.index().value()},
        may_wait ? lockservice::Queueing::kWait : lockservice::Queueing::kTry,
        key.bytes,
        {.lock_delay = claim.lock_delay}};
    wait_ = locks_.WaitFor({key.lease, locks_.index().value()}, take);
    wait_->is_claim = true;
    const Prospect prospect = locks_.ProspectOf(*wait_);
    if (prospect == Prospect::kBusy) return EditFault::kBusy;
    if (prospect == Prospect::kFull) return EditFault::kFull;
    if (prospect == Prospect::kWaits) return StandBehindPlaceholder(key, claim.placeholder);
    key.token = revision_;
    for (const Key& orphan : claims_.OrphansUpTo(*key.tie))
      events_.push_back(keys_.Drop(orphan, revision_, {}));
    news_.push_back(KeyChange::kClaimGranted);
    return EditFault::kNone;
  }

  EditFault StandBehindPlaceholder(const Key& key, const std::string& beginning) {
    Key placeholder = Fresh(edit_.space == KeySpace::kFlat ? beginning + ToText(revision_.prev())
                                                           : InSequence(beginning));
    if (keys_.Find(edit_.space, placeholder.name) != nullptr) return EditFault::kExists;
    placeholder.kind = KeyKind::kPlaceholder;
    placeholder.tie = key.tie;
    placeholder.tie->is_guarded = false;
    events_.insert(events_.begin(), keys_.Store(placeholder, revision_.prev(), {}));
    const bool has_alias = std::ranges::count(beginning, '0') > std::ranges::count(key.name, '0');
    if (edit_.space == KeySpace::kTree && has_alias && keys_.HasAliases())
      SkipNumbers(beginning, 1);
    news_.push_back(KeyChange::kClaimWaits);
    return EditFault::kNone;
  }

  // ---- all steps have passed
  void Finish() {
    keys_.Publish(before_, events_, revision_);
    if (moved_ != nullptr) {
      locks_.Move(moved_, moved_to_);
      news_.push_back(KeyChange::kHoldMoved);
    }
    keys_.SkipTo(revision_.prev());
    const auto reply = wait_ ? locks_.Ask(*wait_) : std::nullopt;
    keys_.SkipTo(revision_);
    if (wait_ && wait_->claim().mode == Mode::kExclusive) {
      std::erase(locks_.expired_keys(), wait_->claim().name);
      std::erase(locks_.excused_keys(), wait_->claim().name);
    }
    if (reply) claims_.Conclude(locks_.index(), *reply);
    std::set<std::string> written;
    for (const KeySpec::KeyEvent& event : events_) {
      if (event.before && event.before->lease != LeaseId{} && event.before->tie)
        EndClaimUnlessKept(*event.before);
      if (event.after) written.insert(event.after->name);
    }
    for (const std::string& name : written) ShowAsNote(name);
    for (const KeyChange change : news_) listener_.OnKey(change);
  }

  void EndClaimUnlessKept(const Key& former) {
    if (former.token == Token{}) {
      if (claims_.WaitingKeyOf(former.tie->asked) == nullptr)
        locks_.Withdraw({former.lease, former.tie->asked.value()});
      return;
    }
    const Hold* hold = locks_.HoldOf(former);
    for (const auto& [place, key] : keys_.all()) {
      if (key.tie && key.token == former.token && locks_.HoldOf(key) == hold) return;
    }
    if (hold != nullptr) locks_.Free(hold);
  }

  void ShowAsNote(const std::string& name) {
    const Key* key = keys_.Find(edit_.space, name);
    if (key == nullptr || !key->tie || key->tie->lock != name || key->tie->mode != Mode::kExclusive)
      return;
    locks_.SetNote(locks_.HoldOf(*key), key->bytes);
  }

  const lockservice::EditKeys& edit_;
  const lockservice::Tenant& tenant_;
  const LockLimits& limits_;
  GrantListener& listener_;
  LockSpec& locks_;
  KeySpec& keys_;
  ClaimSpec& claims_;
  const KeySpec::Keys before_ = keys_.all();
  const lockservice::Revision first_ =
      std::max(locks_.last_token().next(), lockservice::Revision{2});
  lockservice::Revision revision_ = first_;
  std::size_t number_ = 0;
  std::set<std::size_t> met_;
  std::set<std::size_t> passed_over_;
  std::set<std::string> known_;
  std::size_t covered_ = 0;
  std::size_t shown_ = 0;
  std::optional<LockSpec::Wait> wait_;
  const Hold* moved_ = nullptr;
  LeaseId moved_to_{};
  std::vector<KeySpec::KeyEvent> events_;
  std::vector<KeyChange> news_;
};

}  // namespace

lockservice::Edited CarryOut(const lockservice::EditKeys& edit, const lockservice::Tenant& tenant,
                             const EditedParts& parts) {
  return EditSpec(edit, tenant, parts).Run();
}

}  // namespace paxos::sim
