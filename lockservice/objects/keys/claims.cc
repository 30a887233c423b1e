#include "lockservice/objects/keys/claims.h"

#include <iterator>
#include <utility>

#include "lockservice/objects/keys/recipes.h"

namespace lockservice::detail {
namespace {

KeyStore::TiePlace PlaceOfTie(const KeyTie& tie) { return {tie.lock, tie.mode, tie.asked}; }

}  // namespace

std::optional<LockState::HoldAt> Claims::HoldOf(const KeyRecord& key) const {
  const auto hold = locks_.Look(key.tie->lock).FindGranted(key.token, key.tie->mode);
  return hold && (*hold)->holder.session == key.lease ? hold : std::nullopt;
}

bool Claims::IsOrphan(const KeyRecord& placeholder) const {
  return keys_.FindWaiting(placeholder.tie->asked) == nullptr;
}

// ---- grants ---------------------------------------------------------------------------------

void Claims::ErasePlaceholdersUpTo(const KeyTie& tie, const std::function<Revision()>& revision) {
  const auto& all = keys_.placeholders();
  const auto end = all.upper_bound(PlaceOfTie(tie));
  for (auto at = all.lower_bound({tie.lock, tie.mode, {}}); at != end;) {
    const KeyRecord& placeholder = *(at++)->second;
    if (IsOrphan(placeholder)) keys_.Erase(placeholder, revision(), {});
  }
}

// A claim is denied only if a take of its lease has used the same owner id.
bool Claims::OnOutcome(const LateOutcome& late) {
  const KeyRecord* waiting = keys_.FindWaiting(paxos::CommandIndex{late.seq});
  if (waiting == nullptr || waiting->lease != late.session) return false;
  const KeyTie tie = *waiting->tie;
  if (const auto* taken = std::get_if<Taken>(&late.outcome)) {
    KeyRecord granted = *waiting;
    granted.token = taken->token;
    keys_.Amend(std::move(granted));
    ErasePlaceholdersUpTo(tie, [this] { return keys_.DrawRevision(); });
  } else {
    EndKey(*waiting);
    locks_.placeholders().orphaned.push_back(tie);
  }
  return true;
}

// ---- ends -----------------------------------------------------------------------------------

void Claims::EndClaimOf(const KeyRecord& former) {
  const KeyTie& tie = *former.tie;
  if (!former.Waits()) {
    const auto hold = keys_.CountKeysOf(tie.lock, former.token) > 0 ? std::nullopt : HoldOf(former);
    if (hold) locks_.Free(tie.lock, *hold);
    locks_.contenders().NoteChange(tie.lock);
  } else if (keys_.FindWaiting(tie.asked) == nullptr &&
             locks_.IsWaiting(former.lease, tie.asked.value())) {
    locks_.Withdraw(former.lease, tie.asked.value());
    locks_.placeholders().orphaned.push_back(tie);
  }
}

void Claims::EndKey(const KeyRecord& key) {
  const paxos::SessionId lease = key.lease;
  if (key.kind != KeyKind::kOutlivesLease) return keys_.Erase(key, keys_.DrawRevision(), lease);
  KeyRecord left = key;
  left.lease = {};
  left.tie.reset();
  keys_.Put(std::move(left), keys_.DrawRevision(), lease);
}

void Claims::EndKeysOf(paxos::SessionId lease) {
  for (const KeyRecord* key : keys_.OfLease(lease)) {
    const std::optional<KeyRecord> waited = key->Waits() ? std::optional(*key) : std::nullopt;
    EndKey(*key);
    if (waited) EndClaimOf(*waited);
  }
}

void Claims::EndKeysWithoutHolds(paxos::SessionId lease) {
  for (const KeyRecord* key : keys_.OfLease(lease)) {
    if (key->HasClaim() && !key->Waits() && !HoldOf(*key)) EndKey(*key);
  }
}

// Only a new orphan can stand beside another one.
void Claims::Settle() {
  PlaceholderLocks& news = locks_.placeholders();
  const auto& all = keys_.placeholders();
  std::map<KeyStore::TiePlace, const KeyRecord*> needless;
  const auto look_at_pair = [&](auto first, auto second) {
    const KeyTie& tie = *first->second->tie;
    const bool is_alike =
        second->second->tie->lock == tie.lock && second->second->tie->mode == tie.mode;
    if (is_alike && IsOrphan(*first->second) && IsOrphan(*second->second)) needless.insert(*second);
  };
  for (const KeyTie& tie : std::exchange(news.orphaned, {})) {
    const auto at = all.find(PlaceOfTie(tie));
    if (at != all.end() && at != all.begin()) look_at_pair(std::prev(at), at);
    if (at != all.end() && std::next(at) != all.end()) look_at_pair(at, std::next(at));
  }
  for (const std::string& name : std::exchange(news.idle, {})) {
    if (locks_.Look(name).hold_count() > 0 || !locks_.Look(name).queue().empty()) continue;
    news.locks.erase(name);
    auto at = all.lower_bound({name, Mode{}, {}});
    for (; at != all.end() && at->second->tie->lock == name; ++at) needless.insert(*at);
  }
  while (!needless.empty())
    keys_.Erase(*needless.extract(needless.begin()).mapped(), keys_.DrawRevision(), {});
  for (const std::string& lock : locks_.contenders().TakeChanged()) {
    for (const Token token : TurnsAmong(keys_, lock, locks_.contenders().Of(lock)))
      locks_.BeginTurn(lock, token);
  }
}

// ---- snapshots ------------------------------------------------------------------------------

const char* Claims::OnLoaded() {
  for (const auto& [place, key] : keys_.records()) {
    if (!key->tie) continue;
    if (!key->HasClaim()) {
      locks_.placeholders().locks.insert(key->tie->lock);
    } else if (key->Waits() ? !locks_.IsWaiting(key->lease, key->tie->asked.value())
                            : !HoldOf(*key)) {
      return "a claim that no lock knows";
    }
  }
  return nullptr;
}

void Claims::CopyKeys(const KeyStore& from, paxos::SessionId lease,
                      const std::map<Token, Token>& new_tokens) {
  for (const KeyRecord* each : from.OfLease(lease)) {
    if (each->kind == KeyKind::kSavedNote || each->Waits()) continue;
    KeyRecord key = *each;
    if (key.tie) key.token = new_tokens.at(key.token);
    keys_.Copy(std::move(key));
  }
}

}  // namespace lockservice::detail
