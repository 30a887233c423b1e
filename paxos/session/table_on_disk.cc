#include "paxos/session/table_on_disk.h"

#include <utility>

#include "paxos/codec/crc32c.h"
#include "paxos/snapshots/notes.h"

namespace paxos::detail {
namespace {

// What the machine inside is given as its note.
struct NoteWithTable {
  std::string note{};
  std::string table{};  // empty between checkpoints
  std::uint32_t checksum = 0;
  friend PAXOS_SERIALIZE(NoteWithTable, note, table, checksum);
};

std::string EncodeNote(std::string_view note, std::string table) {
  const std::uint32_t checksum = Crc32c(table, Crc32c(note));
  return Encode(NoteWithTable{std::string(note), std::move(table), checksum});
}

}  // namespace

class TableOnDisk::Frozen final : public FrozenState {
 public:
  Frozen(std::string table, std::unique_ptr<FrozenState> inner)
      : table_(std::move(table)), inner_(std::move(inner)) {}

  Status WriteTo(const Sink& sink) override {
    const Status written = SessionTable::WriteHead(sink, table_);
    return written.ok() ? inner_->WriteTo(sink) : written;
  }

 private:
  const std::string table_;
  const std::unique_ptr<FrozenState> inner_;
};

class TableOnDisk::Loaded final : public LoadedState {
 public:
  Loaded(std::unique_ptr<LoadedState> inner, const SessionStateMachine& machine)
      : inner_(std::move(inner)), machine_(machine) {}

  Status Load(StateSource& snapshot) override {
    Result<SessionTable::Own> own = SessionTable::ReadSnapshot(
        snapshot, machine_, [this](StateSource& rest) { return inner_->Load(rest); });
    if (!own) return own.error();
    own_ = *std::move(own);
    return Status::Ok();
  }

  Status Commit(std::string_view note) override {
    std::string table =
        SessionTable::EncodeOwn(own_.log_time, own_.sessions, own_.events, own_.terms);
    return inner_->Commit(EncodeNote(note, std::move(table)));
  }

  Status PutInto(SessionTable& table, DiskState& database) {
    Status switched = database.SwitchTo(*inner_);
    if (switched.ok()) table.Adopt(std::move(own_));
    return switched;
  }

 private:
  const std::unique_ptr<LoadedState> inner_;
  const SessionStateMachine& machine_;
  SessionTable::Own own_;
};

Result<std::string> TableOnDisk::ReadNote() {
  Result<std::string> bytes = inner_.ReadNote();
  if (!bytes || bytes->empty()) return bytes;
  Result<NoteWithTable> read = Decode<NoteWithTable>(*bytes);
  if (!read || read->checksum != Crc32c(read->table, Crc32c(read->note))) {
    return Status(ErrorCode::kDamaged,
                  "it is not what WriteNote was given. The note may be long and hold any bytes, so "
                  "keep it as a blob. If you do, the database is damaged: replace this server");
  }
  if (read->table.empty()) return std::string(kNoteBetweenCheckpoints);  // Commit has not run
  Result<SessionTable::Own> own = SessionTable::DecodeOwn(read->table, table_.inner_);
  if (!own) return own.error();
  table_.Adopt(*std::move(own));
  return std::move(read->note);
}

Status TableOnDisk::WriteNote(std::string_view note) {
  note_ = note;
  return inner_.WriteNote(EncodeNote(note, {}));
}

Status TableOnDisk::Commit() {
  const Status written = inner_.WriteNote(EncodeNote(note_, table_.EncodeOwn()));
  return written.ok() ? inner_.Commit() : written;
}

std::unique_ptr<FrozenState> TableOnDisk::FreezeCommitted() {
  return std::make_unique<Frozen>(table_.EncodeOwn(), inner_.FreezeCommitted());
}

std::unique_ptr<LoadedState> TableOnDisk::PrepareLoad() {
  return std::make_unique<Loaded>(inner_.PrepareLoad(), table_.inner_);
}

Status TableOnDisk::SwitchTo(LoadedState& loaded) {
  return dynamic_cast<Loaded&>(loaded).PutInto(table_, inner_);
}

}  // namespace paxos::detail
