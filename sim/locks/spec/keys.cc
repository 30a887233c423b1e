// LockSpec: keys (S33), and how they end with their claims (S34). The past is whole copies of the
// keys, and after each command every placeholder is looked at.
#include <algorithm>
#include <array>
#include <tuple>

#include "paxos/check.h"
#include "sim/locks/spec/locks.h"

namespace paxos::sim {

using lockservice::KeyField;
using lockservice::KeyKind;

namespace {

std::ptrdiff_t DepthOf(const LockSpec::Key& key) {
  return key.space == lockservice::KeySpace::kFlat ? -1 : std::ranges::count(key.name, '/');
}

std::size_t WeightOfKey(const std::optional<LockSpec::Key>& key) {
  if (!key) return 0;
  return 64 + key->name.size() + key->bytes.size() + (key->tie ? key->tie->lock.size() : 0);
}

bool IsPlaceholder(const LockSpec::Key& key) { return key.kind == KeyKind::kPlaceholder; }

}  // namespace

std::size_t WeightOfKeys(const std::vector<LockSpec::Key>& keys) {
  std::size_t weight = 0;
  for (const LockSpec::Key& key : keys) weight += WeightOfKey(key);
  return weight;
}

std::pair<std::uint64_t, std::string> FieldOf(const LockSpec::Key& key, KeyField field) {
  if (field == KeyField::kBytes) return {0, key.bytes};
  const std::array numbers{key.writes,          key.created.value(), key.modified.value(),
                           key.version.value(), key.lease.value(),   key.token.value()};
  return {numbers.at(static_cast<std::size_t>(field)), ""};
}

// ---- reading --------------------------------------------------------------------------------

const LockSpec::Key* LockSpec::KeyAt(KeySpace space, const std::string& name) const {
  return keys_.contains({space, name}) ? &keys_.at({space, name}) : nullptr;
}

std::vector<LockSpec::Key> LockSpec::Among(const Keys& keys, KeySpace space,
                                           const lockservice::KeySpan& span) {
  std::vector<Key> found;
  for (const auto& [place, key] : keys) {
    if (key.space != space || key.name < span.first) continue;
    const bool is_in = span.end ? (span.end->empty() || key.name < *span.end) &&
                                      DepthOf(key) == DepthOf({.space = space, .name = span.first})
                                : key.name == span.first;
    if (is_in) found.push_back(key);
  }
  return found;
}

lockservice::KeyPage LockSpec::Listed(std::vector<Key> keys, const lockservice::ListKeys& list) {
  lockservice::KeyPage page{.count = keys.size()};
  if (list.order) {
    std::ranges::stable_sort(keys, {}, [&](const Key& key) { return FieldOf(key, *list.order); });
  }
  if (list.descends) std::ranges::reverse(keys);
  const auto is_outside = [](Revision revision, const lockservice::RevisionBounds& bounds) {
    return revision < bounds.min || (bounds.max != Revision{} && revision > bounds.max);
  };
  for (Key& key : keys) {
    if (list.detail == lockservice::KeyDetail::kOnlyCount) break;
    if (is_outside(key.created, list.created) || is_outside(key.modified, list.modified)) continue;
    page.more = list.limit != 0 && page.keys.size() == list.limit;
    if (page.more) break;
    if (list.detail == lockservice::KeyDetail::kWithoutBytes) key.bytes.clear();
    page.keys.push_back(key);
  }
  return page;
}

std::optional<lockservice::KeyPage> LockSpec::Read(const lockservice::ReadKeys& read) const {
  if (read.at != Revision{} && read.at < keys_forgotten_) return std::nullopt;
  std::vector<Key> keys = Among(keys_, read.space, read.list.span);
  if (read.lease != LeaseId{}) {
    keys.clear();
    for (const auto& [place, key] : keys_) {
      if (key.space == read.space && key.lease == read.lease) keys.push_back(key);
    }
  } else if (read.at != Revision{} && read.space == KeySpace::kFlat) {
    const auto later = keys_before_.upper_bound(read.at);
    if (later != keys_before_.end()) keys = Among(later->second, read.space, read.list.span);
    for (Key& key : keys) {
      key.tie.reset();
      key.token = {};
    }
  }
  lockservice::KeyPage page = Listed(keys, read.list);
  for (; WeightOfKeys(page.keys) > read.weight_max; page.keys.pop_back()) page.more = true;
  return page;
}

bool LockSpec::IsWithinBounds(const Keys& keys, SessionId writer) const {
  std::size_t own = 0;
  std::size_t bytes = 0;
  std::size_t left = 0;
  std::size_t left_bytes = 0;
  for (const auto& [place, key] : keys) {
    own += key.lease == writer && writer != SessionId{} ? 1U : 0U;
    bytes += key.name.size() + key.bytes.size();
    if (key.kind != KeyKind::kSavedNote && key.kind != KeyKind::kOutlivesLease) continue;
    ++left;
    left_bytes += key.name.size() + key.bytes.size();
  }
  return keys.size() <= limits_.values_max && own <= limits_.values_per_session_max &&
         bytes <= limits_.value_bytes_max && 2 * left <= limits_.values_max + 1 &&
         2 * left_bytes <= limits_.value_bytes_max + 1;
}

// ---- revisions ------------------------------------------------------------------------------

void LockSpec::ReviseOlderValues() {
  if (!HasKeys() || keys_.empty() || keys_.begin()->second.modified != Revision{}) return;
  SkipTo(last_token_.next());
  keys_forgotten_ = last_token_;
  for (auto& [place, key] : keys_) key.created = key.modified = last_token_;
  listener_.OnKey(KeyChange::kRevised);
}

void LockSpec::SkipTo(Revision revision) {
  while (last_token_ < revision) listener_.OnRevision(++last_token_);
}

lockservice::Revision LockSpec::Draw() {
  if (!HasKeys()) return {};
  if (drawn_ == Revision{} || drawn_ != last_token_)
    SkipTo(std::max(last_token_.next(), Revision{2}));
  drawn_ = last_token_;
  keys_before_.try_emplace(drawn_, keys_);
  return drawn_;
}

// ---- writing --------------------------------------------------------------------------------

LockSpec::KeyEvent LockSpec::Store(Key key, Revision revision, SessionId writer) {
  KeyEvent event{.revision = revision, .writer = writer};
  if (const Key* before = KeyAt(key.space, key.name)) event.before = *before;
  key.modified = revision;
  key.version = key.first_version = now_.index;
  key.writes = 1;
  if (event.before && HasKeys()) {
    key.created = event.before->created;
    key.first_version = event.before->first_version;
    key.writes += event.before->writes;
  }
  if (key.created == Revision{}) key.created = revision;
  if (key.space == KeySpace::kTree && !event.before) {
    const Key root{.space = key.space, .writes = 1, .created = revision, .modified = revision};
    Key& parent =
        keys_.try_emplace({key.space, key.name.substr(0, key.name.rfind('/'))}, root).first->second;
    ++parent.tree.children;
    ++parent.tree.creations;
    parent.tree.children_changed = key.tree.children_changed = revision;
  }
  event.after = keys_[{key.space, key.name}] = key;
  return event;
}

LockSpec::KeyEvent LockSpec::Drop(Key key, Revision revision, SessionId writer) {
  key = keys_.extract({key.space, key.name}).mapped();
  if (key.space == KeySpace::kTree) {
    lockservice::TreeFacts& parent =
        keys_.at({key.space, key.name.substr(0, key.name.rfind('/'))}).tree;
    --parent.children;
    parent.children_changed = revision;
    parent.child_deleted = now_.log_time;
  }
  return {revision, key, std::nullopt, writer};
}

void LockSpec::Tell(const KeyEvent& event) {
  const Key& key = event.after ? *event.after : *event.before;
  if (key.space == KeySpace::kFlat) {
    Record({.name = key.name,
            .change = event.after ? Change::kPut : Change::kDeleted,
            .session = event.writer,
            .data = event.after ? key.bytes : ""});
  }
  if (!HasKeys()) return;
  key_events_.push_back(event);
  std::size_t weight = 0;
  for (const KeyEvent& each : key_events_)
    weight += WeightOfKey(each.before) + WeightOfKey(each.after);
  while (key_events_.size() > limits_.key_events_max || weight > limits_.key_event_bytes_max) {
    weight -= WeightOfKey(key_events_.front().before) + WeightOfKey(key_events_.front().after);
    keys_forgotten_ = key_events_.front().revision;
    key_events_.pop_front();
  }
  keys_before_.erase(keys_before_.begin(), keys_before_.lower_bound(keys_forgotten_));
}

void LockSpec::Write(const Key& key, SessionId writer) {
  const Revision revision = Draw();
  Tell(Store(key, revision, writer));
}

void LockSpec::Delete(const Key& key, SessionId writer) {
  const Revision revision = Draw();
  Tell(Drop(key, revision, writer));
}

// ---- ends -----------------------------------------------------------------------------------

void LockSpec::EndKey(const Key& key) {
  if (key.kind != KeyKind::kOutlivesLease) return Delete(key, key.lease);
  Key left = key;
  left.lease = {};
  left.tie.reset();
  Write(left, key.lease);
  listener_.OnKey(KeyChange::kOutlivesLease);
}

std::vector<LockSpec::Key> LockSpec::KeysOf(SessionId session) const {
  std::vector<Key> own;
  for (const auto& [place, key] : keys_) {
    if (key.lease == session) own.push_back(key);
  }
  std::ranges::stable_sort(own, {}, DepthOf);
  return own;
}

void LockSpec::EndKeysOf(SessionId session) {
  for (const Key& key : KeysOf(session)) EndKey(key);
  waits_.remove_if([&](const Wait& wait) { return wait.is_claim && wait.call.session == session; });
}

void LockSpec::EndKeysWithoutHolds(LeaseId lease) {
  for (const Key& key : KeysOf(lease)) {
    if (!key.tie || key.token == Token{} || HoldOf(key) != nullptr) continue;
    EndKey(key);
    listener_.OnKey(KeyChange::kEndsWithHold);
  }
}

std::optional<LogTime> LockSpec::DueOf(const Key& key) const {
  if (key.kind != KeyKind::kContainer || key.tree.creations == 0 || key.tree.children > 0)
    return std::nullopt;
  return key.tree.child_deleted + limits_.container_delay;
}

void LockSpec::SweepContainers() {
  for (std::size_t swept = 0; swept < limits_.serves_per_command_max; ++swept) {
    std::map<std::pair<LogTime, std::string>, Key> due;
    for (const auto& [place, key] : keys_) {
      const std::optional<LogTime> time = DueOf(key);
      if (time && *time <= now_.log_time) due[{*time, key.name}] = key;
    }
    if (due.empty()) return;
    Delete(due.begin()->second, {});
    listener_.OnKey(KeyChange::kContainerSwept);
  }
}

// ---- claims ---------------------------------------------------------------------------------

const LockSpec::Hold* LockSpec::HoldOf(const Key& key) const {
  const Hold* hold = Find(key.tie->lock, key.token, key.tie->mode);
  return hold != nullptr && hold->holder.session == key.lease ? hold : nullptr;
}

const LockSpec::Key* LockSpec::WaitingKeyOf(CommandIndex asked) const {
  for (const auto& [place, key] : keys_) {
    if (key.tie && key.tie->asked == asked && !IsPlaceholder(key) && key.token == Token{})
      return &key;
  }
  return nullptr;
}

std::vector<LockSpec::Key> LockSpec::Placeholders() const {
  std::vector<Key> found;
  for (const auto& [place, key] : keys_) {
    if (IsPlaceholder(key)) found.push_back(key);
  }
  std::ranges::sort(found, {}, [](const Key& key) {
    return std::tie(key.tie->lock, key.tie->mode, key.tie->asked);
  });
  return found;
}

std::vector<LockSpec::Key> LockSpec::OrphansUpTo(const lockservice::KeyTie& tie) const {
  std::vector<Key> found = Placeholders();
  std::erase_if(found, [&](const Key& key) {
    return key.tie->lock != tie.lock || key.tie->mode != tie.mode || key.tie->asked > tie.asked ||
           WaitingKeyOf(key.tie->asked) != nullptr;
  });
  for (const Key& key : found) {
    if (key.tie->asked != tie.asked) listener_.OnKey(KeyChange::kOrphanPassed);
  }
  return found;
}

void LockSpec::AfterWaitOfClaim(const Call& call, const Reply& reply) {
  const Key* waiting = WaitingKeyOf(CommandIndex{call.seq});
  if (waiting == nullptr) return;
  const Key key = *waiting;
  const auto* taken = std::get_if<lockservice::Taken>(&reply);
  if (taken == nullptr) return EndKey(key);
  keys_.at({key.space, key.name}).token = taken->token;
  for (const Key& placeholder : OrphansUpTo(*key.tie)) Delete(placeholder, {});
  listener_.OnKey(KeyChange::kClaimServed);
}

void LockSpec::SettleClaims() {
  if (!HasKeys()) return;
  for (const Answer& each : std::exchange(to_claims_, {})) AfterWaitOfClaim(each.call, each.reply);
  const std::vector<Key> all = Placeholders();
  for (std::size_t i = 0; i < all.size(); ++i) {
    const lockservice::KeyTie& tie = *all[i].tie;
    const bool is_idle = HoldsOn(tie.lock).empty() && QueueOf(tie.lock).empty();
    const bool follows_orphan = i > 0 && all[i - 1].tie->lock == tie.lock &&
                                all[i - 1].tie->mode == tie.mode &&
                                WaitingKeyOf(all[i - 1].tie->asked) == nullptr;
    if (WaitingKeyOf(tie.asked) != nullptr || !(is_idle || follows_orphan)) continue;
    Delete(all[i], {});
    listener_.OnKey(is_idle ? KeyChange::kOrphanOfIdleLock : KeyChange::kOrphansMerged);
  }
  CheckClaims();
}

// [INV-31] What all these rules are for. A recipe lets a client work once no key stands before its
// own, so a claim that waits has a placeholder there, and one that is granted has none. And no
// claim or key outlasts the other.
void LockSpec::CheckClaims() const {
  const std::vector<Key> placeholders = Placeholders();
  for (const auto& [place, each] : keys_) {
    const Key& key = each;
    if (!key.tie || IsPlaceholder(key)) continue;
    const bool waits = key.token == Token{};
    const bool is_held_up = std::ranges::any_of(placeholders, [&](const Key& other) {
      return other.tie->lock == key.tie->lock && other.tie->mode == key.tie->mode &&
             other.created < key.created;
    });
    const bool is_queued = std::ranges::any_of(waits_, [&](const Wait& wait) {
      return wait.call == Call{key.lease, key.tie->asked.value()};
    });
    PAXOS_CHECK("INV-31", waits ? is_held_up && is_queued : HoldOf(key) != nullptr, key);
    // A key that shares a hold is as old as that hold's token, which says nothing of its place.
    const bool is_own_claim = !waits && HoldOf(key)->holder.owner.value() == key.tie->asked.value();
    PAXOS_CHECK("INV-31", !is_own_claim || !is_held_up, key);
  }
  for (const Wait& wait : waits_)
    PAXOS_CHECK("INV-31", !wait.is_claim || WaitingKeyOf(wait.came.index) != nullptr, wait.take);
  for (const Hold& hold : holds_) {
    const auto is_its_key = [&](const auto& each) {
      return each.second.tie && each.second.token == hold.holder.token;
    };
    PAXOS_CHECK("INV-31", hold.mode < Mode::kEtcdRecipe || std::ranges::any_of(keys_, is_its_key),
                hold.holder);
  }
}

}  // namespace paxos::sim
