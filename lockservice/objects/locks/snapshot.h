// Locks as bytes, and back. objects/layouts.cc draws the layouts. What is loaded is
// checked for what no sequence of commands leads to.
#pragma once

#include "lockservice/objects/locks/lock_store.h"
#include "paxos/codec/archive.h"

namespace lockservice::detail {

// The Loads fill an empty store, and return what is wrong, or null.
void Save(const LockStore& store, paxos::BinaryWriter& writer);
const char* Load(LockStore& store, paxos::BinaryReader& reader);

// The steps of Load, which the layout of level 1 shares.
bool IsNextName(const LockStore& store, const std::string& name);
const char* LoadHold(LockStore& store, LockAt lock, LockHold hold);
const char* LoadWaiter(LockStore& store, LockAt lock, LockRequest request);

template <class T>
T ReadA(paxos::BinaryReader& reader) {
  T value{};
  reader.Read(value);
  return value;
}

// Reads a count, and calls `load` so often, or until something is wrong.
template <class Load>
const char* LoadEach(paxos::BinaryReader& reader, Load load) {
  for (auto count = ReadA<std::uint64_t>(reader); count > 0 && reader.ok(); --count) {
    if (const char* flaw = load()) return flaw;
  }
  return nullptr;
}

// What a restored cluster takes from its backup (S24).
void GoOnFrom(LockStore& store, Token last);
void CopyDurable(LockStore& store, const LockStore& from);
// Returns the new token for each old one.
std::map<Token, Token> CopyHolds(LockStore& store, const LockStore& from, paxos::SessionId session);

}  // namespace lockservice::detail
