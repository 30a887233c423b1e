// The values of the lock table (S27): the flat keys (keys/key_store.h) as native clients see them.
// It knows nothing of locks.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "lockservice/objects/event_log.h"
#include "lockservice/objects/keys/key_store.h"
#include "lockservice/objects/lease.h"
#include "lockservice/objects/value.h"
#include "paxos/state_machine.h"

namespace lockservice {

class ValueStore {
 public:
  // As for a KeyStore.
  ValueStore(const LockTableOptions& options, const paxos::ApplyContext& now, EventLog& events,
             Token* counter = nullptr)
      : keys_(options, now, events, counter) {}
  [[nodiscard]] detail::KeyStore& keys() { return keys_; }
  [[nodiscard]] const detail::KeyStore& keys() const { return keys_; }

  // None: the value is no number, or the sum does not fit.
  [[nodiscard]] std::optional<std::int64_t> SumOf(const AddToValue& add) const;
  // Whether the bounds hold after all of them. Here and in Write, each Add must have a sum.
  [[nodiscard]] bool HasRoomFor(paxos::SessionId writer,
                                const std::vector<ValueWrite>& writes) const;
  // The key must not be tied to a lock.
  void Write(paxos::SessionId writer, const ValueWrite& write);
  // Of a name that has no other value. See KeyStore::left_behind.
  [[nodiscard]] bool HasRoomForNote(paxos::SessionId writer, const PutValue& put) const;
  // As Write, and the value is a SavedNote of `holder` until the next write.
  void WriteNote(const Holder& holder, const PutValue& put);
  // Deletes the values that end with a native session, in order of their names.
  void EndSession(paxos::SessionId session);

  // These two count the keys of both spaces.
  [[nodiscard]] std::size_t size() const { return keys_.all().keys; }
  [[nodiscard]] std::size_t CountOf(paxos::SessionId session) const {
    return keys_.CountOf(session);
  }
  [[nodiscard]] Version VersionOf(const std::string& name) const;
  [[nodiscard]] bool IsTiedToALock(const std::string& name) const;
  [[nodiscard]] std::optional<SavedNote> NoteOf(const std::string& name) const;
  [[nodiscard]] ValueView Answer(const GetValue& get) const;
  [[nodiscard]] ValueViews Answer(const ListValues& list) const;

  // S24: fills an empty store with the keys that outlast their sessions and leases.
  void CopyDurable(const ValueStore& from);

  // ---- in the layouts below kKeysLevel (layouts.cc). Load fills an empty store.
  void Save(paxos::BinaryWriter& writer) const;
  void Load(paxos::BinaryReader& reader);
  // What came with kRenewalsLevel: which values are notes. LoadAuthors follows Load, and returns
  // what is wrong, or null.
  [[nodiscard]] bool has_authors() const { return keys_.left_behind().keys > 0; }
  void SaveAuthors(paxos::BinaryWriter& writer) const;
  const char* LoadAuthors(paxos::BinaryReader& reader);

 private:
  [[nodiscard]] const KeyRecord* Find(const std::string& name) const {
    return keys_.Find(KeySpace::kFlat, name);
  }
  // What the name has after the write; none: nothing.
  [[nodiscard]] std::optional<KeyRecord> After(paxos::SessionId writer,
                                               const ValueWrite& write) const;

  detail::KeyStore keys_;
};

}  // namespace lockservice
