#include "sim/locks/spec/claims.h"

#include <algorithm>
#include <tuple>

#include "paxos/check.h"
#include "sim/locks/spec/locks.h"

namespace paxos::sim {

using lockservice::KeyKind;
using lockservice::Token;

namespace {

bool IsPlaceholder(const KeySpec::Key& key) { return key.kind == KeyKind::kPlaceholder; }

}  // namespace

const ClaimSpec::Key* ClaimSpec::WaitingKeyOf(CommandIndex asked) const {
  for (const auto& [place, key] : keys_.all()) {
    if (key.tie && key.tie->asked == asked && !IsPlaceholder(key) && key.token == Token{})
      return &key;
  }
  return nullptr;
}

std::vector<ClaimSpec::Key> ClaimSpec::Placeholders() const {
  std::vector<Key> found;
  for (const auto& [place, key] : keys_.all()) {
    if (IsPlaceholder(key)) found.push_back(key);
  }
  std::ranges::sort(found, {}, [](const Key& key) {
    return std::tie(key.tie->lock, key.tie->mode, key.tie->asked);
  });
  return found;
}

std::vector<ClaimSpec::Key> ClaimSpec::OrphansUpTo(const lockservice::KeyTie& tie) const {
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

void ClaimSpec::Conclude(CommandIndex asked, const Reply& reply) {
  const Key* waiting = WaitingKeyOf(asked);
  if (waiting == nullptr) return;
  const Key key = *waiting;
  const auto* taken = std::get_if<lockservice::Taken>(&reply);
  if (taken == nullptr) return keys_.End(key);
  keys_.SetToken(key, taken->token);
  for (const Key& placeholder : OrphansUpTo(*key.tie)) keys_.Delete(placeholder, {});
  listener_.OnKey(KeyChange::kClaimServed);
}

void ClaimSpec::EndKeysWithoutHolds(lockservice::LeaseId lease) {
  for (const Key& key : keys_.KeysOf(lease)) {
    if (!key.tie || key.token == Token{} || locks_.HoldOf(key) != nullptr) continue;
    keys_.End(key);
    listener_.OnKey(KeyChange::kEndsWithHold);
  }
}

void ClaimSpec::Settle() {
  if (!keys_.HasRevisions()) return;
  for (const auto& [asked, reply] : std::exchange(answers_, {})) Conclude(asked, reply);
  const std::vector<Key> all = Placeholders();
  for (std::size_t i = 0; i < all.size(); ++i) {
    const lockservice::KeyTie& tie = *all[i].tie;
    const bool is_idle = locks_.HoldsOn(tie.lock).empty() && locks_.QueueOf(tie.lock).empty();
    const bool follows_orphan = i > 0 && all[i - 1].tie->lock == tie.lock &&
                                all[i - 1].tie->mode == tie.mode &&
                                WaitingKeyOf(all[i - 1].tie->asked) == nullptr;
    if (WaitingKeyOf(tie.asked) != nullptr || !(is_idle || follows_orphan)) continue;
    keys_.Delete(all[i], {});
    listener_.OnKey(is_idle ? KeyChange::kOrphanOfIdleLock : KeyChange::kOrphansMerged);
  }
  Check();
}

// [INV-31] What all these rules are for. A recipe lets a client work once no key stands before its
// own, so a claim that waits has a placeholder there, and one that is granted has none. And no
// claim or key outlasts the other.
void ClaimSpec::Check() const {
  const std::vector<Key> placeholders = Placeholders();
  for (const auto& [place, each] : keys_.all()) {
    const Key& key = each;
    if (!key.tie || IsPlaceholder(key)) continue;
    const bool waits = key.token == Token{};
    const bool is_held_up = std::ranges::any_of(placeholders, [&](const Key& other) {
      return other.tie->lock == key.tie->lock && other.tie->mode == key.tie->mode &&
             other.created < key.created;
    });
    const bool is_queued = std::ranges::any_of(locks_.waits(), [&](const LockSpec::Wait& wait) {
      return wait.call == LockSpec::Call{key.lease, key.tie->asked.value()};
    });
    PAXOS_CHECK("INV-31", waits ? is_held_up && is_queued : locks_.HoldOf(key) != nullptr, key);
    // A key that shares a hold is as old as that hold's token, which says nothing of its place.
    const bool is_own_claim =
        !waits && locks_.HoldOf(key)->holder.owner.value() == key.tie->asked.value();
    PAXOS_CHECK("INV-31", !is_own_claim || !is_held_up, key);
  }
  for (const LockSpec::Wait& wait : locks_.waits())
    PAXOS_CHECK("INV-31",
                !wait.is_claim || locks_.holders().IsQueued(wait.call.session) ||
                    WaitingKeyOf(wait.came.index) != nullptr,
                wait.take);
  for (const LockSpec::Hold& hold : locks_.holds()) {
    const auto is_its_key = [&](const auto& each) {
      return each.second.tie && each.second.token == hold.holder.token;
    };
    PAXOS_CHECK(
        "INV-31",
        hold.mode < lockservice::Mode::kEtcdRecipe || std::ranges::any_of(keys_.all(), is_its_key),
        hold.holder);
  }
}

}  // namespace paxos::sim
