// Locks as bytes, and back. objects/lock_table.cc draws the layouts. What is loaded is
// checked for what no sequence of commands leads to.
#pragma once

#include "lockservice/objects/locks/lock_store.h"
#include "paxos/codec/archive.h"

namespace lockservice::detail {

// The Loads fill an empty store, and return what is wrong, or null.
void Save(const LockStore& store, paxos::BinaryWriter& writer);
const char* Load(LockStore& store, paxos::BinaryReader& reader);
// Below kObjectsLevel, each lock has one holder, and each request is an Acquire.
void SaveExclusive(const LockStore& store, paxos::BinaryWriter& writer);
const char* LoadExclusive(LockStore& store, paxos::BinaryReader& reader);

// What a restored cluster takes from its backup (S24).
void GoOnFrom(LockStore& store, Token last);
void CopyDurable(LockStore& store, const LockStore& from);
// Returns the new token for each old one.
std::map<Token, Token> CopyHolds(LockStore& store, const LockStore& from, paxos::SessionId session);

}  // namespace lockservice::detail
