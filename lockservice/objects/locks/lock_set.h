// All locks of the table. This class answers the queries, and passes the commands on:
//
//   lock_store.h  the holds and waiters, with the indexes and bounds
//   forms.h       the five ways to ask for a lock as one request, and their replies
//   grant.h       the grant rule: who gets a lock, who waits, and who is served next
//   release.h     how holds end: by a release, with their session, by a break, by time
//   deadlock.h    the search for a cycle of waits
//   snapshot.h    locks as bytes, and back
//
// Operations must be valid and their claims flattened. Each command ends with Serve.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lockservice/objects/locks/grant.h"
#include "lockservice/objects/locks/lock_store.h"
#include "lockservice/objects/locks/release.h"
#include "lockservice/objects/locks/snapshot.h"
#include "lockservice/objects/query.h"

namespace lockservice {

class LockSet {
 public:
  // `now` is the command that is being applied. All must outlive the set.
  LockSet(const LockTableOptions& options, const paxos::ApplyContext& now, EventLog& events)
      : store_(std::make_unique<detail::LockStore>(options, now, events)), grants_(*store_) {}

  // The short way for most of all requests. None: it is not that simple, and `acquire` is as it
  // was.
  std::optional<Granted> GrantIfFree(paxos::SessionId session, lockservice::Acquire& acquire) {
    return grants_.GrantIfFree(session, acquire);
  }
  // Every form of taking a lock comes here. None: it waits.
  std::optional<detail::TakeOutcome> Admit(LockRequest request) {
    return grants_.Admit(std::move(request));
  }
  // The same, with the reply to an Acquire or a Take.
  std::optional<OperationReply> Acquire(LockRequest request);
  // What Acquire would refuse the request with at once. A try that is not refused is granted.
  [[nodiscard]] std::optional<OperationReply> Refusal(const LockRequest& request) const;
  void Withdraw(paxos::SessionId session, std::uint64_t seq) { store_->Withdraw(session, seq); }
  void WithdrawAll(paxos::SessionId session) { store_->WithdrawAll(session); }

  OperationReply Apply(paxos::SessionId session, const Release& release) {
    return detail::Apply(*store_, session, release);
  }
  OperationReply Apply(paxos::SessionId session, const Give& give) {
    return detail::Apply(*store_, session, give);
  }
  OperationReply Apply(paxos::SessionId session, const Confirm& confirm) {
    return detail::Apply(*store_, session, confirm);
  }
  OperationReply Apply(const Break& breaking) { return detail::Apply(*store_, breaking); }
  // These two release granted holds that have a session, however often they were entered.
  void Free(const std::string& name, LockState::HoldAt hold);
  void FreeGrant(paxos::SessionId session, Token token);
  // Releases the holds that the end of the session would release.
  void FreeAllOf(paxos::SessionId session);
  // The hold must stand alone, and there must be bytes for the note.
  void Rewrite(const std::string& name, LockState::HoldAt hold, OwnerId owner, std::string note) {
    store_->Rewrite(name, hold, owner, std::move(note));
  }
  // Sets how often the hold was entered, to at least 1.
  void SetCount(const std::string& name, LockState::HoldAt hold, std::uint32_t count) {
    store_->SetCount(name, hold, count);
  }
  // As in LockStore.
  void RaiseLimit(const std::string& name, std::uint32_t limit) { store_->RaiseLimit(name, limit); }
  // The hold must stand alone, and the session must be able to take it.
  void Move(const std::string& name, LockState::HoldAt hold, paxos::SessionId session) {
    store_->Move(name, hold, session);
  }
  // The hold must be in X, and no key may be tied to it.
  void DrawToken(const std::string& name, LockState::HoldAt hold) { store_->DrawToken(name, hold); }
  // `how` is kReleased or kExpired, and `why` the data of the events. The session's waits were
  // withdrawn before.
  void EndSession(paxos::SessionId session, Change how, std::string_view why = {}) {
    detail::EndSession(*store_, session, how, why);
  }
  void Revoke(paxos::SessionId session) { store_->Revoke(session); }
  // Ends lock-delays and min-holds, and breaks holds at their max-hold.
  void FireTimers() { detail::FireTimers(*store_); }

  // Lets waiters go on. What becomes of them stays here until TakeOutcomes.
  void Serve() { grants_.Serve(); }
  [[nodiscard]] std::vector<detail::LateOutcome> TakeOutcomes() { return grants_.TakeLate(); }
  // The same as replies, for a set without leases.
  [[nodiscard]] std::vector<paxos::LateReply> TakeLate();
  // False for most commands: Serve, TakeOutcomes and TakeRevoked would do and give nothing.
  [[nodiscard]] bool HasMoreToDo() const {
    return store_->HasNews() || grants_.has_put_off() || grants_.has_late();
  }
  // The sessions that were revoked since the last call, in that order.
  [[nodiscard]] std::vector<paxos::SessionId> TakeRevoked() { return store_->TakeRevoked(); }

  // The set forgets them as sessions end and holds go. It neither adds nor saves them.
  [[nodiscard]] detail::OriginSet& origins() { return store_->origins(); }
  [[nodiscard]] std::optional<detail::Force>& force() { return store_->force(); }
  // ---- for the keys, whose revisions are drawn from the same counter
  [[nodiscard]] Token& token_counter() { return store_->token_counter(); }
  [[nodiscard]] detail::PlaceholderLocks& placeholders() { return store_->placeholders(); }
  [[nodiscard]] detail::WaitingContenders& contenders() { return store_->contenders(); }
  void BeginTurn(const std::string& name, Token token) { store_->BeginTurn(name, token); }

  // ---- reads
  [[nodiscard]] std::vector<std::string> NamesHeldBy(paxos::SessionId session) const;  // sorted
  [[nodiscard]] bool IsValid(const std::string& name, Token token) const {
    return Look(name).IsHeldWith(token) && !store_->contenders().Of(name).contains(token);
  }
  [[nodiscard]] TokenStanding Answer(const Check& check) const;
  [[nodiscard]] LockView Answer(const GetLock& get) const;
  [[nodiscard]] LockViews Answer(const ListLocks& list) const;
  [[nodiscard]] LockModes Answer(const ListModes& list) const;
  [[nodiscard]] QueueView Answer(const GetQueue& get) const;
  [[nodiscard]] SessionView Answer(const GetSession& get) const;
  [[nodiscard]] Totals Answer(const GetTotals& get) const;
  [[nodiscard]] LockDetail Answer(const DescribeLock& describe) const;
  [[nodiscard]] std::vector<LockView> Held() const;
  [[nodiscard]] std::optional<paxos::LogTime> OldestWait() const;
  // An empty one if there is no such lock.
  [[nodiscard]] const LockState& Look(const std::string& name) const { return store_->Look(name); }
  [[nodiscard]] Denied Deny(Denial why, const std::string& name) const {
    return store_->Deny(why, name);
  }
  [[nodiscard]] std::size_t WeightOf(paxos::SessionId session) const;
  // Of a granted hold that has a session: it is in X, it is the only hold of its name and of its
  // grant, and its session waits for nothing. So nothing depends on its owner id.
  [[nodiscard]] bool StandsAlone(const std::string& name, LockState::HoldAt hold) const;
  [[nodiscard]] bool Has(const detail::LockStore::Room& room) const { return store_->Has(room); }
  // It has room for one more hold, and no wait that the hold could be in the way of.
  [[nodiscard]] bool CanTakeAHold(paxos::SessionId session) const {
    return store_->HoldsOf(session).size() < store_->options().locks_per_session_max &&
           store_->WaitsOfSession(session).empty();
  }
  // For `note` in place of the hold's own.
  [[nodiscard]] bool HasBytesFor(LockState::HoldAt hold, const std::string& note) const {
    return store_->HasBytesFor(hold, note);
  }
  [[nodiscard]] bool IsWaiting(paxos::SessionId session, std::uint64_t seq) const {
    return store_->WaitsOfSession(session).contains(seq);
  }
  [[nodiscard]] bool IsRevoked(paxos::SessionId session) const {
    return store_->revoked().contains(session);
  }
  // Locks with holds or waiters, but without a holder. A list passes over them.
  [[nodiscard]] std::size_t unlisted() const {
    return store_->locks().size() - store_->locks_held();
  }
  // When FireTimers or Serve has something to do.
  [[nodiscard]] std::optional<paxos::LogTime> next_due() const;
  [[nodiscard]] Token last_token() const { return store_->last_token(); }
  // The index of the command that opened the log (paxos/core/first_index.h); 0 if none did.
  [[nodiscard]] Token opening_token() const { return store_->opening_token(); }
  void set_opening_token(Token token) { store_->set_opening_token(token); }

  // ---- snapshots. The Loads fill an empty set, and return what is wrong, or null.
  void Save(paxos::BinaryWriter& writer) const { detail::Save(*store_, writer); }
  const char* Load(paxos::BinaryReader& reader) { return detail::Load(*store_, reader); }
  // The waiting contenders follow the locks.
  void SaveContenders(paxos::BinaryWriter& writer) const;
  const char* LoadContenders(paxos::BinaryReader& reader);
  // In the layout below kObjectsLevel (objects/layouts.cc).
  void SaveExclusive(paxos::BinaryWriter& writer) const;
  const char* LoadExclusive(paxos::BinaryReader& reader);
  // S24
  void GoOnFrom(Token last) { detail::GoOnFrom(*store_, last); }
  void CopyDurable(const LockSet& from) { detail::CopyDurable(*store_, *from.store_); }
  std::map<Token, Token> CopyHolds(const LockSet& from, paxos::SessionId session) {
    return detail::CopyHolds(*store_, *from.store_, session);
  }

 private:
  std::unique_ptr<detail::LockStore> store_;  // stays in place if the set is moved
  detail::Grants grants_;
};

}  // namespace lockservice
