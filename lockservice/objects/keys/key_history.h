// The newest changes of keys, each with the key's former record (S33). Watches read them, and a
// read at an old revision undoes them. They are apart from the events of event_log.h, where busy
// locks would push them out within seconds.
//
// The history is part of the replicated state, so one client's large writes can push all else out
// of it. Each server therefore keeps as many older changes again for its watchers, in no snapshot.
// Of these, the largest values go first, and their names stay:
//
//   forgotten_here()       older changes       forgotten()        the history        newest()
//
// There is no quota per user. Quotas would need a new snapshot layout, and would leave gaps in the
// changes that a read at an old revision must undo.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <ranges>
#include <set>
#include <utility>

#include "lockservice/objects/key.h"
#include "lockservice/objects/options.h"

namespace lockservice::detail {

// The store and the history share records, and no record changes while it is shared.
using SharedKey = std::shared_ptr<const KeyRecord>;

// A copy that costs the same however large the value is.
KeyRecord WithoutBytes(const KeyRecord& key);

struct KeyEvent {
  Revision revision{};
  Version version{};          // the index of its command
  SharedKey before{};         // null: the key is created
  SharedKey after{};          // null: it is deleted
  bool lacks_values = false;  // both records are without their bytes
  [[nodiscard]] const KeyRecord& key() const { return after ? *after : *before; }
};

class KeyHistory {
 public:
  using Events = std::ranges::subrange<std::deque<KeyEvent>::const_iterator>;

  explicit KeyHistory(const LockTableOptions& options) : options_(options) {}

  // Revisions must not fall.
  void Append(KeyEvent event);
  // Of an empty history.
  void ForgetUpTo(Revision revision) { forgotten_here_ = forgotten_ = revision; }

  // Every event of a later revision is kept.
  [[nodiscard]] Revision forgotten() const { return forgotten_; }
  [[nodiscard]] Revision newest() const {
    return events_.empty() ? forgotten_ : events_.back().revision;
  }
  // The oldest first. They are valid until the next command.
  [[nodiscard]] Events After(Revision revision) const;
  // These two include the older changes. No reply of a command may depend on them.
  [[nodiscard]] Revision forgotten_here() const { return forgotten_here_; }
  [[nodiscard]] Events ForWatchers(Revision after) const;

  void Save(paxos::BinaryWriter& writer) const;
  // Into an empty history. Returns what is wrong, or null; the reader has errors of its own.
  const char* Load(paxos::BinaryReader& reader);

 private:
  void KeepAsOlder();
  void DropLargestValues();

  const LockTableOptions& options_;
  Revision forgotten_{};
  std::deque<KeyEvent> events_;
  std::size_t weight_ = 0;
  // ---- of the older changes, with which `events_` begins
  Revision forgotten_here_{};
  std::size_t older_ = 0;
  std::size_t older_weight_ = 0;
  std::size_t dropped_ = 0;                              // from the front of `events_`
  std::set<std::pair<std::size_t, std::size_t>> large_;  // weight, and place + `dropped_`
};

}  // namespace lockservice::detail
