// What a data directory remembers outside of the database: how far the log had come a second ago.
// A log that ends earlier has lost data that was acknowledged; without the anchor that would look
// like a write that power loss cut short.
//
// A sole voter has no peer that could tell it of a later loss. So it also *notes* the log's end
// after each sync, without a sync of the note. A note outlasts the process, and maybe not a loss of
// power.
//
// The file `anchor` has two places of 4096 bytes. A write never goes to the place that was synced
// last, so one that is cut short leaves that place. Each holds the length of what follows (u16,
// little endian), a sealed Anchor (seal.h, its name is "anchor") and zeros.
//
// A note names only a synced write, so a write that a power loss tears refuses nobody. Notes begin
// when a change to one voter is chosen, and end when a second voter is in force.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "paxos/codec/archive.h"
#include "paxos/log/log_state.h"
#include "paxos/types.h"
#include "quorate/result.h"
#include "storage/files/file_system.h"
#include "storage/seal.h"

namespace paxos::storage {

struct Anchor {
  static constexpr const char* kName = "Anchor";
  std::uint64_t writing = 0;  // counts from 1; the higher one of the two counts
  ClusterId cluster{};
  NodeId node{};
  Ballot promised{};
  PersistSeq persisted{};
  Seal meta = 0;  // the meta record's when that batch was the last one
  friend bool operator==(const Anchor&, const Anchor&) = default;
};

PAXOS_SERIALIZE(Anchor, writing, cluster, node, promised, persisted, meta);

class AnchorFile {
 public:
  static Status Create(FileSystem& files, const std::string& path, const Anchor& first);
  // kDamaged if neither place can be read.
  static Result<std::unique_ptr<AnchorFile>> Open(FileSystem& files, const std::string& path);

  const Anchor& newest() const { return newest_; }

  // Replaces the last note, or else the older of the two places. Sets `writing` itself.
  Status Note(Anchor anchor);
  // Notes and syncs.
  Status Remember(const Anchor& anchor);

  // [H1] Whether a start would not find the newest at `path`, and what to do then.
  [[nodiscard]] bool IsLostAt(const std::string& path) const;
  Status WriteAnew(FileSystem& files, const std::string& path);

 private:
  AnchorFile(std::unique_ptr<File> file, const Anchor& newest,
             std::optional<std::uint64_t> synced = std::nullopt)
      : file_(std::move(file)), newest_(newest), synced_(synced) {}

  Status Sync();

  std::unique_ptr<File> file_;
  Anchor newest_;
  std::optional<std::uint64_t> synced_;  // the last `writing` that is known to be synced
};

// [N1] kDamaged unless a log with this summary, whose seal is `meta`, has come as far as `anchor`.
Status CheckAgainstAnchor(const Anchor& anchor, const LogSummary& summary, Seal meta);
// The same, and then the anchor forgets its last batch: a mended log has another seal for that one.
Status PrepareForMending(AnchorFile& anchor, const LogSummary& summary, Seal meta);

namespace detail {
// The newest anchor in the file, which need not be writable.
Result<Anchor> ReadAnchor(const std::string& path);
}  // namespace detail

}  // namespace paxos::storage
