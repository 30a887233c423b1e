// The lock table as a snapshot, in every layout that a release has written. All that only older
// layouts need is in this file.
//
// The layouts of a snapshot are named after machine levels. A server writes the oldest layout that
// can hold the state, but never that of level 1. paxos/codec/archive.h encodes the parts, and
// tests/lockservice/golden fixes the bytes.
//
//   opened   80 00 00 | token of the opening | any of the following
//   level 1  newest token | locks: name, Holder, waiters: (position, Waiter)
//   level 2  80 00 | 2 | last index | newest token | revoked sessions
//            | locks: name, its newest token, holds: (Holder, mode, state, HoldExtras or none),
//              waiters: LockRequest
//            | values: name, bytes, version, session | last forgotten position | events
//   level 3  80 00 | 3 | as level 2, and between locks and values: leases: LeaseFacts
//            | their waits: (lease, index of the command), (session, seq) of the call to answer
//   level 4  80 00 | 4 | as level 3, and then sections, each after its number | 0
//            1: for each lease its last renewal, and 1 if undisputed + 2 if contested
//               | marked names, the oldest first
//            2: the values that are saved notes: name, owner id, token
//            3: origins: session or lease, Origin, whether it has ended
//   level 5  80 00 | 5 | as level 4 without section 2, and in place of the values: keys: KeyRecord
//            | last forgotten revision | changes: revision, index, the record before and after
//            4: leases that were resumed, and how often
//   level 6  80 00 | 6 | as level 5
//            5: named holders: lease, lock, note, owner id, whether it is queued
//               | releases: request, whether entries were left
//   level 7  80 00 | 7 | as level 6
//            6: waiting contenders: lock, token | Redis master: epoch, node
//               | marked keys, the oldest first
//   level 8  80 00 | 8 | as level 7
//            7: excused keys, the oldest first
//   level 9  80 00 | 9 | as level 8
//            8: Redis leases: id, whether shortened, whether eased, rewritten names, whether a
//               counter | refusals: name, time
//
// A name or key is *marked* if its last grant expired or was broken at once. A lease is
// *contested*, and a key *excused*, if a door has refused to free its lock. A Redis lease is
// *eased* once it is renewed after that, and a hold is *rewritten* if its note is newer than its
// token.
#include <algorithm>
#include <map>
#include <utility>

#include "lockservice/objects/keys/claims.h"
#include "lockservice/objects/lock_table.h"
#include "lockservice/objects/lock_table_parts.h"
#include "lockservice/objects/locks/snapshot.h"
#include "paxos/check.h"

namespace lockservice {
namespace {

// The layout below kObjectsLevel begins with a token, and no number is written as these two bytes.
constexpr std::string_view kLayoutFollows{"\x80\x00", 2};
// In place of a layout: the opening token follows, and then a snapshot of any layout.
constexpr std::string_view kOpeningFollows{"\x80\x00\x00", 3};

// From kRenewalsLevel on, a snapshot ends with numbered sections, in ascending order and each only
// if it has something to say. So a new section leaves the bytes of the others as they are.
constexpr std::uint32_t kEndOfSections = 0;
constexpr std::uint32_t kRenewalsSection = 1;
constexpr std::uint32_t kAuthorsSection = 2;
constexpr std::uint32_t kOriginsSection = 3;
constexpr std::uint32_t kResumesSection = 4;
constexpr std::uint32_t kHoldersSection = 5;
constexpr std::uint32_t kContendersSection = 6;
constexpr std::uint32_t kExcusesSection = 7;
constexpr std::uint32_t kPastsSection = 8;

// The layouts below kKeysLevel have two maps by name, of these.
struct SavedValue {
  std::string bytes{};
  Version version{};
  paxos::SessionId session{};
  friend PAXOS_SERIALIZE(SavedValue, bytes, version, session);
};
// The hold whose note a value is.
struct SavedAuthor {
  OwnerId owner{};
  Token token{};
  friend PAXOS_SERIALIZE(SavedAuthor, owner, token);
};

const char* LoadExclusiveLock(detail::LockStore& store, paxos::BinaryReader& reader) {
  const auto name = detail::ReadA<std::string>(reader);
  if (!IsNextName(store, name)) return "a name that is none, or out of order";
  const auto lock = store.MakeLast(name);
  if (const char* flaw = LoadHold(store, lock, {detail::ReadA<Holder>(reader)})) return flaw;
  return detail::LoadEach(reader, [&] {
    const auto index = detail::ReadA<paxos::CommandIndex>(reader);
    auto waiter = detail::ReadA<Waiter>(reader);
    return LoadWaiter(
        store, lock,
        {.session = waiter.session,
         .seq = waiter.seq,
         .take = {.claims = {Claim{name}}, .owner = waiter.owner, .note = std::move(waiter.note)},
         .is_acquire = true,
         .index = index,
         .since = waiter.since,
         .position = index.value()});
  });
}

const char* LoadSections(LockTableParts& table, std::uint32_t layout, paxos::BinaryReader& reader) {
  std::uint32_t section = kEndOfSections;
  reader.Read(section);
  if (section == kRenewalsSection) {
    if (const char* flaw = table.leases.LoadRenewals(reader)) return flaw;
    reader.Read(section);
  }
  if (section == kAuthorsSection && layout < kKeysLevel) {
    if (const char* flaw = table.values.LoadAuthors(reader)) return flaw;
    reader.Read(section);
  }
  if (section == kOriginsSection) {
    if (const char* flaw = table.locks.origins().Load(reader)) return flaw;
    reader.Read(section);
  }
  if (section == kResumesSection && layout >= kKeysLevel) {
    if (const char* flaw = table.leases.LoadResumes(reader)) return flaw;
    reader.Read(section);
  }
  if (section == kHoldersSection && layout >= kHoldersLevel) {
    if (const char* flaw = table.leases.LoadHolders(reader)) return flaw;
    reader.Read(section);
  }
  if (section == kContendersSection && layout >= kContendersLevel) {
    if (const char* flaw = table.locks.LoadContenders(reader)) return flaw;
    if (const char* flaw = table.leases.LoadMarksAndMaster(reader)) return flaw;
    reader.Read(section);
  }
  if (section == kExcusesSection && layout >= detail::kExcusesLevel) {
    if (const char* flaw = table.leases.excused_keys().Load(reader)) return flaw;
    reader.Read(section);
  }
  if (section == kPastsSection && layout >= kTakeoversLevel) {
    if (const char* flaw = table.leases.LoadPasts(reader)) return flaw;
    reader.Read(section);
  }
  return section == kEndOfSections ? nullptr : "a section that this version does not know";
}

const char* LoadKeys(LockTableParts& table, paxos::BinaryReader& reader) {
  const char* flaw = table.values.keys().Load(reader);
  return flaw != nullptr ? flaw : detail::Claims(table.values.keys(), table.locks).OnLoaded();
}

bool NeedsKeysLevel(const LockTableParts& table) {
  return table.values.keys().has_revisions() || table.leases.NeedsKeysLevel();
}

const char* LoadParts(LockTableParts& table, std::uint32_t layout, paxos::BinaryReader& reader) {
  reader.Read(table.now.index);
  if (const char* flaw = table.locks.Load(reader)) return flaw;
  if (const char* flaw = layout >= kLeasesLevel ? table.leases.Load(reader) : nullptr) return flaw;
  if (layout < kKeysLevel) table.values.Load(reader);
  if (const char* flaw = layout >= kKeysLevel ? LoadKeys(table, reader) : nullptr) return flaw;
  if (const char* flaw = table.events.Load(reader)) return flaw;
  return layout >= kRenewalsLevel ? LoadSections(table, layout, reader) : nullptr;
}

}  // namespace

// ---- the locks of level 1 -------------------------------------------------------------------

// Each lock has one holder, and each request is an Acquire.
void LockSet::SaveExclusive(paxos::BinaryWriter& writer) const {
  const detail::LockStore& store = *store_;
  writer.Write(store.last_token());
  writer.Write(store.locks().size());
  for (const auto& [name, lock] : store.locks()) {
    PAXOS_CHECK("U1", lock.hold_count() == 1, name);
    writer.Write(name);
    writer.Write(lock.holds().front()->holder);
    writer.Write(lock.queue().size());
    for (const auto& [position, each] : lock.queue()) {
      writer.Write(position);
      writer.Write(
          Waiter{each->session, each->seq, each->take.owner, each->since, each->take.note});
    }
  }
}

const char* LockSet::LoadExclusive(paxos::BinaryReader& reader) {
  detail::LockStore& store = *store_;
  store.set_last_token(detail::ReadA<Token>(reader));
  if (const char* flaw = detail::LoadEach(reader, [&] { return LoadExclusiveLock(store, reader); }))
    return flaw;
  std::vector<Token> tokens;
  for (const auto& [name, lock] : store.locks()) tokens.push_back(lock.newest());
  std::sort(tokens.begin(), tokens.end());
  const bool repeat = std::adjacent_find(tokens.begin(), tokens.end()) != tokens.end();
  return repeat ? "a token granted twice" : nullptr;
}

// ---- the values of levels 2 to 4 ------------------------------------------------------------

void ValueStore::Save(paxos::BinaryWriter& writer) const {
  writer.Write(size());
  for (const auto& [place, key] : keys_.records()) {
    writer.Write(key->name);
    writer.Write(SavedValue{key->bytes, key->version, key->lease});
  }
}

void ValueStore::Load(paxos::BinaryReader& reader) {
  std::map<std::string, SavedValue> values;
  reader.Read(values);
  while (!values.empty()) {
    auto value = values.extract(values.begin());
    keys_.Copy({.name = std::move(value.key()),
                .bytes = std::move(value.mapped().bytes),
                .lease = value.mapped().session,
                .writes = 1,
                .first_version = value.mapped().version,
                .version = value.mapped().version});
  }
}

void ValueStore::SaveAuthors(paxos::BinaryWriter& writer) const {
  writer.Write(keys_.left_behind().keys);
  for (const auto& [place, key] : keys_.records()) {
    if (key->kind != KeyKind::kSavedNote) continue;
    writer.Write(key->name);
    writer.Write(SavedAuthor{OwnerId{key->flags}, key->token});
  }
}

const char* ValueStore::LoadAuthors(paxos::BinaryReader& reader) {
  std::map<std::string, SavedAuthor> authors;
  reader.Read(authors);
  for (const auto& [name, author] : authors) {
    if (Find(name) == nullptr) return "a saved note without its value";
    KeyRecord note = *Find(name);
    note.kind = KeyKind::kSavedNote;
    note.flags = author.owner.value();
    note.token = author.token;
    keys_.Amend(std::move(note));
  }
  return nullptr;
}

// ---- the whole table ------------------------------------------------------------------------

std::string LockTable::Snapshot() const {
  std::string bytes;
  paxos::BinaryWriter writer(&bytes);
  if (parts_->locks.opening_token() != Token{}) {
    bytes = kOpeningFollows;
    writer.Write(parts_->locks.opening_token());
  }
  if (!parts_->events.is_started()) {
    parts_->locks.SaveExclusive(writer);
    return bytes;
  }
  bytes += kLayoutFollows;
  std::uint32_t layout = parts_->leases.size() > 0 ? kLeasesLevel : kObjectsLevel;
  const bool has_renewals = parts_->leases.HasRenewals();
  const detail::OriginSet& origins = parts_->locks.origins();
  if (has_renewals || parts_->values.has_authors() || !origins.empty()) layout = kRenewalsLevel;
  if (NeedsKeysLevel(*parts_)) layout = kKeysLevel;
  if (parts_->leases.NeedsHoldersLevel()) layout = kHoldersLevel;
  if (parts_->locks.contenders().size() > 0 || parts_->leases.HasMarksOrMaster())
    layout = kContendersLevel;
  if (!parts_->leases.excused_keys().empty()) layout = detail::kExcusesLevel;
  if (parts_->leases.HasPasts()) layout = kTakeoversLevel;
  writer.Write(layout);
  writer.Write(parts_->now.index);
  parts_->locks.Save(writer);
  if (layout >= kLeasesLevel) parts_->leases.Save(writer);
  layout < kKeysLevel ? parts_->values.Save(writer) : parts_->values.keys().Save(writer);
  parts_->events.Save(bytes);
  if (layout < kRenewalsLevel) return bytes;
  if (has_renewals) {
    writer.Write(kRenewalsSection);
    parts_->leases.SaveRenewals(writer);
  }
  if (layout < kKeysLevel && parts_->values.has_authors()) {
    writer.Write(kAuthorsSection);
    parts_->values.SaveAuthors(writer);
  }
  if (!origins.empty()) {
    writer.Write(kOriginsSection);
    origins.Save(writer);
  }
  if (parts_->leases.has_resumes()) {
    writer.Write(kResumesSection);
    parts_->leases.SaveResumes(writer);
  }
  if (!parts_->leases.holders().empty()) {
    writer.Write(kHoldersSection);
    parts_->leases.holders().Save(writer);
  }
  if (layout >= kContendersLevel) {
    writer.Write(kContendersSection);
    parts_->locks.SaveContenders(writer);
    parts_->leases.SaveMarksAndMaster(writer);
  }
  if (layout >= detail::kExcusesLevel) {
    writer.Write(kExcusesSection);
    parts_->leases.excused_keys().Save(writer);
  }
  if (layout >= kTakeoversLevel) {
    writer.Write(kPastsSection);
    parts_->leases.SavePasts(writer);
  }
  writer.Write(kEndOfSections);
  return bytes;
}

paxos::Status LockTable::Restore(std::string_view snapshot) {
  Token opening;
  if (snapshot.starts_with(kOpeningFollows)) {
    paxos::BinaryReader head(snapshot.substr(kOpeningFollows.size()));
    head.Read(opening);
    if (!head.ok()) return head.status().Annotate("restore locks");
    snapshot.remove_prefix(snapshot.size() - head.remaining());
  }
  const bool has_layout = snapshot.starts_with(kLayoutFollows);
  paxos::BinaryReader reader(snapshot.substr(has_layout ? kLayoutFollows.size() : 0));
  std::uint32_t layout = kObjectsLevel;
  if (has_layout) reader.Read(layout);
  if (reader.ok() && (layout < kObjectsLevel || layout > kLockTableLevel))
    return {paxos::ErrorCode::kForeign, "restore locks: layout " + std::to_string(layout)};
  auto parts = std::make_unique<LockTableParts>(parts_->options);
  const char* flaw =
      has_layout ? LoadParts(*parts, layout, reader) : parts->locks.LoadExclusive(reader);
  if (flaw == nullptr && opening > parts->locks.last_token()) flaw = "tokens below the opening";
  parts->locks.set_opening_token(opening);
  if (flaw == nullptr) reader.ExpectEnd();
  if (!reader.ok()) return reader.status().Annotate("restore locks");
  if (flaw != nullptr) return {paxos::ErrorCode::kDamaged, std::string("restore locks: ") + flaw};
  parts_ = std::move(parts);
  return paxos::Status::Ok();
}

std::uint32_t LockTable::LevelOfCopy() const {
  if (parts_->leases.NeedsHoldersLevel()) return kHoldersLevel;
  if (NeedsKeysLevel(*parts_)) return kKeysLevel;
  return lease_count() > 0 ? kLeasesLevel : kObjectsLevel;
}

}  // namespace lockservice
