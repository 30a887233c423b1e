#include "lockservice/objects/locks/snapshot.h"

#include <algorithm>
#include <utility>

#include "paxos/check.h"

namespace lockservice::detail {
namespace {

bool CouldBeGranted(const std::string& name, const LockHold& hold) {
  if (!hold.more) return hold.mode != Mode::kPermits;
  const auto& places = hold.extras().places;
  const Claim claim = hold.ClaimOn(name);
  if (hold.HasSession() && hold.extras().until != paxos::LogTime{}) return false;
  return Validate(Take{.claims = {claim}, .terms = hold.terms()}).ok() &&
         hold.holder.since < paxos::LogTime::max() - kHoldTimeMax &&
         std::all_of(places.begin(), places.end(), [&](auto place) { return place < claim.limit; });
}

const char* LoadLock(LockStore& store, paxos::BinaryReader& reader) {
  auto name = ReadA<std::string>(reader);
  if (!IsNextName(store, name)) return "a name that is none, or out of order";
  const auto lock = store.MakeLast(std::move(name));
  lock->second.set_newest(ReadA<Token>(reader));
  const char* flaw = LoadEach(reader, [&] {
    LockHold hold{ReadA<Holder>(reader), ReadA<Mode>(reader), ReadA<HoldState>(reader)};
    if (ReadA<bool>(reader)) hold.set_extras(ReadA<HoldExtras>(reader));
    return LoadHold(store, lock, std::move(hold));
  });
  if (flaw != nullptr) return flaw;
  flaw = LoadEach(reader, [&] { return LoadWaiter(store, lock, ReadA<LockRequest>(reader)); });
  if (lock->second.FirstWaiterFits()) store.dirty().insert(lock->first);
  return flaw;
}

}  // namespace

bool IsNextName(const LockStore& store, const std::string& name) {
  return IsName(name) && (store.locks().empty() || store.locks().rbegin()->first < name);
}

const char* LoadHold(LockStore& store, LockAt lock, LockHold hold) {
  const Token token = hold.holder.token;
  if (hold.holder.count == 0) return "a holder without an acquire";
  if ((token == Token{}) != (hold.state == HoldState::kReserved) || token > store.last_token())
    return "a token never granted";
  if (hold.IsGranted() && lock->second.FindGranted(token, hold.mode))
    return "a token granted twice";
  if (!CouldBeGranted(lock->first, hold)) return "a hold that no request leads to";
  store.Add(lock, std::move(hold));
  return nullptr;
}

// What it has reserved has smaller names, and so is there already.
const char* LoadWaiter(LockStore& store, LockAt lock, LockRequest request) {
  Take asked = request.take;
  std::vector<Claim>& claims = asked.claims;
  if (claims.size() == 1 && IsOfRecipe(claims.front().mode)) claims.front().mode = Mode::kShared;
  if (!Validate(asked).ok() || *Flatten(claims) != claims || request.at >= claims.size() ||
      request.claim().name != lock->first)
    return "a request that makes no sense";
  if (store.WaitsOfSession(request.session).contains(request.seq)) return "a call that waits twice";
  if (lock->second.queue().contains(request.position)) return "two waiters in one place";
  for (std::size_t i = 0; i < request.at; ++i) {
    if (!store.Look(claims[i].name).FindReserved(request.owner(), claims[i].mode, request.seq))
      return "a request without its reservations";
  }
  store.Enqueue(lock, std::move(request));
  return nullptr;
}

void Save(const LockStore& store, paxos::BinaryWriter& writer) {
  writer.Write(store.last_token());
  writer.Write(store.revoked());
  writer.Write(store.locks().size());
  for (const auto& [name, lock] : store.locks()) {
    writer.Write(name);
    writer.Write(lock.newest());
    writer.Write(lock.hold_count());
    for (const LockHold* hold : lock.holds()) {
      writer.Write(hold->holder);
      writer.Write(hold->mode);
      writer.Write(hold->state);
      writer.Write(hold->more != nullptr);
      if (hold->more) writer.Write(*hold->more);
    }
    writer.Write(lock.queue().size());
    for (const auto& [position, request] : lock.queue()) writer.Write(*request);
  }
}

const char* Load(LockStore& store, paxos::BinaryReader& reader) {
  store.set_last_token(ReadA<Token>(reader));
  store.set_revoked(ReadA<std::set<paxos::SessionId>>(reader));
  return LoadEach(reader, [&] { return LoadLock(store, reader); });
}

void GoOnFrom(LockStore& store, Token last) {
  PAXOS_CHECK("S24", store.locks().empty() && last >= store.last_token(), last, store.last_token());
  store.set_last_token(last);
}

// Each grant gets a new token: its old one may have become stale since the backup.
void CopyDurable(LockStore& store, const LockStore& from) {
  Token copied;
  for (const auto& [key, ref] : from.durable()) {
    const auto& [lock, hold] = ref;
    if (hold->state != HoldState::kConfirmed && hold->state != HoldState::kLeft) continue;
    if (std::exchange(copied, hold->holder.token) != hold->holder.token)
      store.set_last_token(store.last_token().next());
    LockHold left{hold->holder, hold->mode, HoldState::kLeft};
    left.holder.token = store.last_token();
    left.set_extras({hold->terms(), hold->extras().places, hold->extras().limit});
    store.Add(store.FindOrMake(lock->first), std::move(left));
  }
}

// The granted ones, with a new token for each grant.
std::map<Token, Token> CopyHolds(LockStore& store, const LockStore& from,
                                 paxos::SessionId session) {
  std::map<Token, Token> tokens;
  for (const auto& [lock, hold] : from.HoldsByName(session)) {
    if (!hold->IsGranted()) continue;
    const auto [token, is_new] = tokens.try_emplace(hold->holder.token, store.last_token().next());
    if (is_new) store.set_last_token(token->second);
    LockHold copy{hold->holder, hold->mode};
    copy.holder.token = token->second;
    copy.set_extras(hold->extras());
    store.Add(store.FindOrMake(lock->first), std::move(copy));
  }
  return tokens;
}

}  // namespace lockservice::detail
