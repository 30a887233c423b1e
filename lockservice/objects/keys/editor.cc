#include "lockservice/objects/keys/editor.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "lockservice/objects/keys/listing.h"
#include "lockservice/objects/leases/script_commit.h"
#include "lockservice/objects/rules.h"
#include "paxos/check.h"

namespace lockservice::detail {
namespace {

constexpr Mode RecipeModeOf(KeySpace space) {
  return space == KeySpace::kFlat ? Mode::kEtcdRecipe : Mode::kZooKeeperRecipe;
}

bool MayWait(const EditStep& step) {
  const auto* put = std::get_if<PutKey>(&step);
  return put != nullptr && put->claim && !put->claim->placeholder.empty();
}

class Editor {
 public:
  // A placeholder needs an earlier revision than its key, and whether there is one shows only at
  // that step. So an edit that may need one leaves a revision free.
  Editor(KeyStore& keys, LockSet& locks, const std::map<LeaseId, LeaseFacts>& leases,
         KeyMarks& marks, const Tenant& tenant, const EditKeys& edit)
      : keys_(keys),
        locks_(locks),
        leases_(leases),
        marks_(marks),
        tenant_(tenant),
        edit_(edit),
        revision_(keys.next_revision() + (std::ranges::any_of(edit.steps, MayWait) ? 1U : 0U)),
        is_met_(edit.steps.size()),
        is_skipped_(edit.steps.size()) {}

  Edited Run(std::uint32_t resumes) {
    Edited edited{keys_.revision(), keys_.now().index};
    if (edit_.writer != LeaseId{}) edited.fault = CheckLease(edit_.writer);
    if (edited.fault == EditFault::kNone && resumes != edit_.resumes)
      edited.fault = EditFault::kResumed;
    if (edited.fault != EditFault::kNone) return edited;
    keys_.BeginDraft();
    edited.results.resize(edit_.steps.size());
    for (std::size_t step = 0; step < edit_.steps.size(); ++step) {
      if (const auto* branch = std::get_if<Branch>(&edit_.steps[step]))
        is_met_[step] = AreMet(branch->comparisons);
    }
    for (; at_ < edit_.steps.size(); ++at_) {
      const EditFault fault = is_skipped_[at_] ? EditFault::kNone : DoStep(edited.results[at_]);
      if (fault == EditFault::kNone) continue;
      keys_.UndoDraft();
      return {edited.revision, edited.version, {}, fault, static_cast<std::uint32_t>(at_)};
    }
    const std::vector<KeyEvent> changes = keys_.Publish();
    if (changes.empty()) return edited;
    ChangeLocks(changes);
    edited.revision = revision_;
    return edited;
  }

 private:
  // ---- steps
  EditFault DoStep(StepResult& result) {
    const EditFault fault =
        std::visit([&](const auto& step) { return Do(step, result); }, edit_.steps[at_]);
    if (IsOverworked()) return EditFault::kTooLarge;
    if (fault != EditFault::kNone) return fault;
    for (const KeyRecord& key : result.page.keys) shown_ += key.weight();
    return shown_ > keys_.options().edit_answer_bytes_max ? EditFault::kTooLarge : fault;
  }

  // It may weigh a key more than is allowed, so that DoStep notices.
  [[nodiscard]] KeyPage BoundedPage(const ListKeys& list,
                                    std::vector<const KeyRecord*> keys) const {
    return PageOf(list, std::move(keys),
                  keys_.options().edit_answer_bytes_max + 2 * kValueBytesMax);
  }

  EditFault Do(const CompareKeys& compare, StepResult& /*result*/) {
    return AreMet({&compare, 1}) ? EditFault::kNone : EditFault::kUnmet;
  }

  EditFault Do(const Branch& branch, StepResult& result) {
    result.is_met = is_met_[at_];
    const std::size_t first = at_ + 1 + (result.is_met ? branch.then_steps : 0);
    std::fill_n(is_skipped_.begin() + static_cast<std::ptrdiff_t>(first),
                result.is_met ? branch.else_steps : branch.then_steps, true);
    return EditFault::kNone;
  }

  EditFault Do(const ListKeys& list, StepResult& result) {
    result.page = BoundedPage(list, Within(list.span));
    return EditFault::kNone;
  }

  EditFault Do(const DeleteKeys& deletion, StepResult& result) {
    std::vector<const KeyRecord*> found = Within(deletion.span);
    if (deletion.span.end)
      std::erase_if(found, [](const KeyRecord* key) { return key->kind == KeyKind::kPlaceholder; });
    for (const KeyRecord* key : found) {
      if (const EditFault fault = CheckChange(*key); fault != EditFault::kNone) return fault;
      if (key->HasClaim() && !MayEndClaimOf(*key)) return EditFault::kGuarded;
      if (IsWriteLocked(key->name) || IsGuardedCounter(key, keys_.now().levels))
        return EditFault::kWriteLocked;
      if (key->tree.children > 0) return EditFault::kHasChildren;
    }
    const ListKeys shown{.detail = deletion.shows_former ? KeyDetail::kAll : KeyDetail::kOnlyCount};
    result.page = BoundedPage(shown, found);
    for (const KeyRecord* key : found) keys_.Erase(*key, revision_, key->lease);
    return EditFault::kNone;
  }

  EditFault Do(const PutKey& put, StepResult& result) {
    const KeyRecord* before = put.is_sequential ? nullptr : keys_.Find(edit_.space, put.name);
    if (const EditFault fault = CheckPut(put, before); fault != EditFault::kNone) return fault;
    if (before != nullptr && put.shows == PutShows::kFormer) result.page = {{*before}, 1};
    const KeyStore::Amount stored = keys_.all();
    KeyRecord key = Written(put, before);
    const bool moves = key.tie && key.lease != before->lease;
    if (const EditFault fault = moves ? MoveHold(*before, key.lease) : EditFault::kNone;
        fault != EditFault::kNone)
      return fault;
    if (const EditFault fault = put.claim ? Tie(*put.claim, key) : EditFault::kNone;
        fault != EditFault::kNone)
      return fault;
    if (IsWriteLocked(key.name)) return EditFault::kWriteLocked;
    if (put.is_sequential) key.name = Numbered(key.name);
    if (before == nullptr && keys_.Find(edit_.space, key.name) != nullptr)
      return EditFault::kExists;
    const LeaseId lease = key.lease;
    // In Consul, a write that changes nothing moves no index.
    const bool is_same = rules_.skips_same_writes && tenant_.door == Door::kConsul &&
                         before != nullptr && key == *before;
    const KeyRecord& after = is_same ? *before : keys_.Put(std::move(key), revision_, lease);
    if (put.shows == PutShows::kWrittenWithoutBytes)
      result.page = BoundedPage({.detail = KeyDetail::kWithoutBytes}, {&after});
    return keys_.IsWithinBounds(stored, lease, ReserveOf(after)) ? EditFault::kNone
                                                                 : EditFault::kFull;
  }

  // Consul's keys outlive their locks, and would use the reserve up. Its locks work without keys.
  [[nodiscard]] KeyStore::Reserve ReserveOf(const KeyRecord& key) const {
    using Reserve = KeyStore::Reserve;
    constexpr std::size_t kSmallBytes = 1024;
    if (tenant_.door == Door::kConsul || key.kind == KeyKind::kOutlivesLease) return Reserve::kNone;
    if (key.tie && key.bytes.size() <= kSmallBytes) return Reserve::kLock;
    if (key.space != KeySpace::kTree || !key.bytes.empty()) return Reserve::kNone;
    return key.kind == KeyKind::kContainer ? Reserve::kContainer : Reserve::kEmptyNode;
  }

  // ---- looking
  std::vector<const KeyRecord*> Within(const KeySpan& span) {
    if (IsOverworked()) return {};
    std::vector<const KeyRecord*> found =
        keys_.Within(edit_.space, span, keys_.options().keys_per_edit_max - looked_at_ + 1);
    looked_at_ += found.size();
    return found;
  }

  [[nodiscard]] bool IsOverworked() const { return looked_at_ > keys_.options().keys_per_edit_max; }

  bool AreMet(std::span<const CompareKeys> comparisons) {
    for (const CompareKeys& compare : comparisons) {
      if (!IsMet(compare, Within(compare.span))) return false;
    }
    for (const CompareKeys& compare : comparisons) {
      if (!compare.span.end && compare.relation == Relation::kEqual &&
          compare.field != KeyField::kWrites)
        recognised_.insert(compare.span.first);
    }
    return true;
  }

  // ---- who may
  [[nodiscard]] EditFault CheckLease(LeaseId id) const {
    const auto lease = leases_.find(id);
    if (lease == leases_.end()) return EditFault::kNoLease;
    if (lease->second.tenant != tenant_) return EditFault::kOtherTenant;
    const bool may_go_on = !lease->second.is_for_one_grant && !locks_.IsRevoked(id);
    return may_go_on ? EditFault::kNone : EditFault::kNoLease;
  }

  [[nodiscard]] bool IsOwn(paxos::SessionId session) const {
    const auto lease = leases_.find(session);
    return lease != leases_.end() && lease->second.tenant == tenant_;
  }

  // [S32] Keys are public, so only the tenant of a claim may touch its key.
  [[nodiscard]] EditFault CheckChange(const KeyRecord& key) const {
    if (key.kind == KeyKind::kPlaceholder) return EditFault::kWriteLocked;
    return key.HasClaim() && !IsOwn(key.lease) ? EditFault::kOtherTenant : EditFault::kNone;
  }

  // The holder of a broken lock may still be at work, although its key looks free.
  [[nodiscard]] bool MayEndClaimOf(const KeyRecord& key) const {
    if (!key.tie) return true;
    const bool is_broken =
        rules_.protects_claims && key.tie->lock == key.name && locks_.IsRevoked(key.lease);
    if (is_broken && tenant_.door == Door::kConsul) return false;  // its index stays visible
    // A destroyed session's locks get their lock-delay only when its lease expires.
    if (rules_.protects_claims && tenant_.door == Door::kConsul && key.tie->lock == key.name &&
        IsOwn(key.lease) && leases_.find(key.lease)->second.ttl == kTtlOfEnded)
      return false;
    return recognised_.contains(key.name) || (!key.tie->is_guarded && !is_broken);
  }

  [[nodiscard]] bool IsWriteLocked(const std::string& name) const {
    if (edit_.space != KeySpace::kFlat) return false;
    const auto hold = locks_.Look(name).FindExclusive();
    return hold && !IsOwn((*hold)->holder.session);
  }

  [[nodiscard]] EditFault CheckPut(const PutKey& put, const KeyRecord* before) const {
    if (put.lease.value_or(LeaseId{}) != LeaseId{}) {
      if (const EditFault fault = CheckLease(*put.lease); fault != EditFault::kNone) return fault;
    }
    if (edit_.space == KeySpace::kTree) {
      if (before != nullptr && put.lease) return EditFault::kExists;
      const KeyRecord* parent = keys_.Find(edit_.space, ParentOf(put.name));
      if (parent == nullptr && !ParentOf(put.name).empty()) return EditFault::kNoParent;
      if (parent != nullptr && (parent->lease != LeaseId{} || parent->tie))
        return EditFault::kParentHasLease;
    }
    if (before == nullptr) return EditFault::kNone;
    if (put.lease > LeaseId{} && IsGuardedCounter(before, keys_.now().levels))
      return EditFault::kWriteLocked;
    if (const EditFault fault = CheckChange(*before); fault != EditFault::kNone) return fault;
    if (!before->tie || put.lease.value_or(before->lease) == before->lease) return EditFault::kNone;
    if (IsOfRecipe(before->tie->mode)) return EditFault::kBusy;
    if (rules_.protects_claims && put.claim && tenant_.door == Door::kConsul)
      return EditFault::kBusy;
    const bool is_plain_move = rules_.moves_claimed_keys && !put.claim &&
                               before->tie->lock == put.name && MayEndClaimOf(*before);
    const bool may = put.lease == LeaseId{}
                         ? put.kind == KeyKind::kOutlivesLease && MayEndClaimOf(*before)
                         : is_plain_move || recognised_.contains(put.name);
    return may ? EditFault::kNone : EditFault::kGuarded;
  }

  // ---- writing
  [[nodiscard]] KeyRecord NewKey(const std::string& name) const {
    KeyRecord key{.space = edit_.space, .name = name};
    if (edit_.space == KeySpace::kTree) key.tree.created_on = key.tree.modified_on = edit_.date;
    return key;
  }

  [[nodiscard]] KeyRecord Written(const PutKey& put, const KeyRecord* before) const {
    KeyRecord key = before != nullptr ? *before : NewKey(put.name);
    if (put.bytes) key.bytes = *put.bytes;
    key.flags = put.flags;
    if (edit_.space == KeySpace::kTree) key.tree.modified_on = edit_.date;
    if (put.lease || key.kind == KeyKind::kSavedNote) key.kind = put.kind;
    if (StaysCounter(before, key.bytes, keys_.now().levels)) key.kind = KeyKind::kSavedNote;
    key.lease = put.lease.value_or(key.lease);
    if (key.lease == LeaseId{}) key.tie.reset();
    // [S32] A holder that takes its lock again after a refusal would be refused again and again.
    if (key.tie && put.lease == before->lease && marks_.excused.Has(key.tie->lock) &&
        rules_.unguards_excused_keys)  // [U1]
      key.tie->is_guarded = false;
    return key;
  }

  // Nodes that were copied in can have numbers that their parent has yet to give. The steps over
  // them double, so that the search is short.
  std::string Numbered(const std::string& beginning) {
    const KeyRecord* parent = keys_.Find(KeySpace::kTree, ParentOf(beginning));
    std::uint64_t number = parent != nullptr ? parent->tree.creations : 0;
    const auto name = [&] { return fmt::format("{}{:010}", beginning, number); };
    if (!rules_.skips_taken_numbers || parent == nullptr) return name();
    constexpr std::uint64_t kStepMax = 1U << 24;
    for (std::uint64_t step = 1; step <= kStepMax && keys_.Find(KeySpace::kTree, name()) != nullptr;
         step *= 2)
      number += step;
    if (number != parent->tree.creations) {
      KeyRecord counted = *parent;
      counted.tree.creations = number;
      keys_.Amend(std::move(counted));
    }
    return name();
  }

  // ---- claims
  EditFault Tie(const KeyClaim& claim, KeyRecord& key) {
    const bool shares = claim.token != Token{};
    if (!key.tie) return shares ? ShareHold(claim, key) : MakeClaim(claim, key);
    const bool is_alike =
        shares ? claim.token == key.token : IsOfRecipe(key.tie->mode) != claim.placeholder.empty();
    return is_alike && claim.lock == key.tie->lock ? EditFault::kNone : EditFault::kBusy;
  }

  EditFault MoveHold(const KeyRecord& key, LeaseId lease) {
    if (request_ || move_) return EditFault::kSecondClaim;
    const std::string& lock = key.tie->lock;
    const auto hold = Claims(keys_, locks_).HoldOf(key);
    if (!hold || locks_.IsRevoked(key.lease) || keys_.CountKeysOf(lock, key.token) > 1 ||
        !locks_.StandsAlone(lock, *hold) || !locks_.CanTakeAHold(lease))
      return EditFault::kBusy;
    move_ = {lock, *hold, lease};
    return EditFault::kNone;
  }

  EditFault ShareHold(const KeyClaim& claim, KeyRecord& key) const {
    for (const Mode mode : {Mode::kExclusive, RecipeModeOf(edit_.space)}) {
      const auto hold = locks_.Look(claim.lock).FindGranted(claim.token, mode);
      if (!hold || (*hold)->holder.session != key.lease || (move_ && move_->hold == *hold))
        continue;
      key.tie = {claim.lock, mode, keys_.now().index, claim.is_guarded};
      key.token = key.created = claim.token;
      return EditFault::kNone;
    }
    return EditFault::kBusy;
  }

  // [S34] Each claim has an owner id of its own. Otherwise a second thread of a holder would pass
  // the queue, and then wait for a key whose claim waits behind it.
  EditFault MakeClaim(const KeyClaim& claim, KeyRecord& key) {
    const bool is_recipe = !claim.placeholder.empty();
    if (request_ || move_) return EditFault::kSecondClaim;
    if (is_recipe && key.writes > 0) return EditFault::kExists;
    const paxos::ApplyContext& now = keys_.now();
    const Mode mode = is_recipe ? RecipeModeOf(edit_.space) : Mode::kExclusive;
    request_ = {.session = key.lease,
                .seq = now.index.value(),
                .take = {{Claim{claim.lock, mode}},
                         OwnerId{now.index.value()},
                         is_recipe ? Queueing::kWait : Queueing::kTry,
                         key.bytes,
                         {.lock_delay = claim.lock_delay}},
                .index = now.index,
                .since = now.log_time};
    const LockState& lock = locks_.Look(claim.lock);
    if (lock.AnyOwn(request_->owner())) return EditFault::kBusy;
    if (const std::optional<OperationReply> refusal = locks_.Refusal(*request_))
      return std::holds_alternative<Denied>(*refusal) ? EditFault::kBusy : EditFault::kFull;
    const bool may_come_late = marks_.expired.Has(claim.lock) || key.token != Token{};
    const bool is_disputed =
        !rules_.marks_expired_keys || (may_come_late && !marks_.excused.Has(claim.lock));
    key.tie = {claim.lock, mode, now.index, claim.is_guarded && is_disputed};
    waits_ = !lock.queue().empty() || !lock.Fits(*request_, request_->claim());
    key.token = waits_ ? Token{} : revision_;
    if (waits_) return PutPlaceholder(claim.placeholder, key.name, *key.tie);
    Claims(keys_, locks_).ErasePlaceholdersUpTo(*key.tie, [this] { return revision_; });
    return EditFault::kNone;
  }

  EditFault PutPlaceholder(const std::string& beginning, std::string_view of_key,
                           const KeyTie& tie) {
    const Revision revision = revision_.prev();
    KeyRecord placeholder =
        NewKey(edit_.space == KeySpace::kTree ? Numbered(beginning)
                                              : beginning + std::to_string(revision.value()));
    if (keys_.Find(edit_.space, placeholder.name) != nullptr) return EditFault::kExists;
    placeholder.kind = KeyKind::kPlaceholder;
    placeholder.tie = {tie.lock, tie.mode, tie.asked};
    keys_.Put(std::move(placeholder), revision, {});
    // A placeholder that has zeros in place of its key's digits leaves a number for its alias
    // (doors/zookeeper/recipes.h).
    if (edit_.space == KeySpace::kTree && rules_.leaves_numbers_for_aliases &&  // [U1]
        std::ranges::count(beginning, '0') > std::ranges::count(of_key, '0')) {
      KeyRecord parent = *keys_.Find(KeySpace::kTree, ParentOf(beginning));
      ++parent.tree.creations;
      keys_.Amend(std::move(parent));
    }
    return EditFault::kNone;
  }

  // ---- after the last step
  void ChangeLocks(const std::vector<KeyEvent>& changes) {
    if (move_) locks_.Move(move_->lock, move_->hold, move_->lease);
    keys_.AdvanceTo(revision_.prev());
    std::optional<TakeOutcome> outcome = request_ ? locks_.Admit(*request_) : std::nullopt;
    const bool is_granted = outcome && std::holds_alternative<Taken>(*outcome);
    PAXOS_CHECK("S34", is_granted == (request_ && !waits_), keys_.now().index);
    keys_.AdvanceTo(revision_);
    if (request_ && request_->claim().mode == Mode::kExclusive) {
      marks_.expired.Remove(request_->claim().name);
      marks_.excused.Remove(request_->claim().name);
    }
    Claims claims(keys_, locks_);
    if (waits_) {
      locks_.placeholders().locks.insert(request_->claim().name);
      if (outcome) claims.OnOutcome({request_->session, request_->seq, false, *std::move(outcome)});
    }
    std::set<std::string_view> rewritten;
    for (const KeyEvent& change : changes) {
      if (change.before && change.before->HasClaim()) claims.EndClaimOf(*change.before);
      if (change.after && change.after->HasClaim()) rewritten.insert(change.after->name);
      if (change.after && change.after->tie)
        locks_.contenders().NoteChange(change.after->tie->lock);
    }
    for (const std::string_view name : rewritten) CopyToNote(keys_.Find(edit_.space, name));
  }

  // Other doors show the value of a key that is a lock as its holder's note. A full table only
  // leaves the old note.
  void CopyToNote(const KeyRecord* key) {
    if (key == nullptr || !key->HasClaim() || key->tie->lock != key->name) return;
    const auto hold = locks_.Look(key->name).FindGranted(key->token, Mode::kExclusive);
    if (hold && (*hold)->holder.note != key->bytes && locks_.HasBytesFor(*hold, key->bytes))
      locks_.Rewrite(key->name, *hold, (*hold)->holder.owner, key->bytes);
  }

  KeyStore& keys_;
  LockSet& locks_;
  const std::map<LeaseId, LeaseFacts>& leases_;
  KeyMarks& marks_;
  const Tenant& tenant_;
  const EditKeys& edit_;
  const Revision revision_;
  const TableRules rules_ = RulesAt(keys_.now().levels);  // [U1]
  std::size_t at_ = 0;
  std::vector<bool> is_met_;  // of branches
  std::vector<bool> is_skipped_;
  std::set<std::string_view> recognised_;  // by a comparison, as KeyClaim::is_guarded asks
  std::size_t looked_at_ = 0;              // keys
  std::size_t shown_ = 0;                  // the weight of the results
  std::optional<LockRequest> request_;
  bool waits_ = false;
  struct Move {
    std::string lock;
    LockState::HoldAt hold;
    LeaseId lease;
  };
  std::optional<Move> move_;
};

}  // namespace

Edited ApplyEdit(KeyStore& keys, LockSet& locks, const std::map<LeaseId, LeaseFacts>& leases,
                 KeyMarks& marks, const Tenant& tenant, const EditKeys& edit,
                 std::uint32_t resumes_of_writer) {
  return Editor(keys, locks, leases, marks, tenant, edit).Run(resumes_of_writer);
}

}  // namespace lockservice::detail
