// The values of the lock table (S27). It knows nothing of locks.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "lockservice/objects/event_log.h"
#include "lockservice/objects/lease.h"
#include "lockservice/objects/value.h"
#include "paxos/state_machine.h"

namespace lockservice {

class ValueStore {
 public:
  // `now` is the command that is being applied. All must outlive the store.
  ValueStore(const LockTableOptions& options, const paxos::ApplyContext& now, EventLog& events)
      : options_(options), now_(now), events_(events) {}

  // None: the value is no number, or the sum does not fit.
  [[nodiscard]] std::optional<std::int64_t> SumOf(const AddToValue& add) const;
  // Whether the bounds hold after all of them. Here and in Write, each Add must have a sum.
  [[nodiscard]] bool HasRoomFor(paxos::SessionId writer,
                                const std::vector<ValueWrite>& writes) const;
  void Write(paxos::SessionId writer, const ValueWrite& write);
  // Of a name that has no other value. Saved notes get half of the store, rounded up: clients that
  // lock ever new names leave them behind, and must not keep transactions from writing.
  [[nodiscard]] bool HasRoomForNote(paxos::SessionId writer, const PutValue& put) const;
  // As Write, and the value is a SavedNote of `holder` until the next write.
  void WriteNote(const Holder& holder, const PutValue& put);
  // Deletes the values that end with it, in order of their names.
  void EndSession(paxos::SessionId session);

  [[nodiscard]] std::size_t size() const { return values_.size(); }
  [[nodiscard]] std::size_t CountOf(paxos::SessionId session) const;
  [[nodiscard]] Version VersionOf(const std::string& name) const;
  [[nodiscard]] std::optional<SavedNote> NoteOf(const std::string& name) const;
  [[nodiscard]] ValueView Answer(const GetValue& get) const;
  [[nodiscard]] ValueViews Answer(const ListValues& list) const;

  void Save(paxos::BinaryWriter& writer) const { writer.Write(values_); }
  // These two fill an empty store.
  void Load(paxos::BinaryReader& reader);
  void CopyDurable(const ValueStore& from);
  // What came with kRenewalsLevel: which values are notes. LoadAuthors follows Load, and returns
  // what is wrong, or null.
  [[nodiscard]] bool has_authors() const { return !authors_.empty(); }
  void SaveAuthors(paxos::BinaryWriter& writer) const { writer.Write(authors_); }
  const char* LoadAuthors(paxos::BinaryReader& reader);

 private:
  struct Stored {
    std::string bytes{};
    Version version{};
    paxos::SessionId session{};
    friend PAXOS_SERIALIZE(Stored, bytes, version, session);
  };

  // The hold whose note a value is.
  struct Author {
    OwnerId owner{};
    Token token{};
    friend PAXOS_SERIALIZE(Author, owner, token);
  };

  [[nodiscard]] const Stored* Find(const std::string& name) const;
  // What the name has after the write; none: nothing.
  [[nodiscard]] std::optional<Stored> After(paxos::SessionId writer, const ValueWrite& write) const;
  void Index(const std::string& name, const Stored& value);
  // False: there was no such value.
  bool Erase(const std::string& name);

  const LockTableOptions& options_;
  const paxos::ApplyContext& now_;
  EventLog& events_;
  std::map<std::string, Stored> values_;
  std::map<std::string, Author> authors_;
  // ---- derived from values_
  std::map<paxos::SessionId, std::set<std::string>> of_session_;
  std::size_t bytes_ = 0;
  std::size_t note_bytes_ = 0;  // of those that have an author
};

}  // namespace lockservice
