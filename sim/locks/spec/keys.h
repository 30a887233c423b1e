// What keys mean (S33), and with them values (S27): one map of all keys, whose past is whole copies
// of that map. KeySpec gives each change its revision, tells it as an event and keeps the history.
// It knows no locks: claims.h has the ties between keys and holds. It refuses no write either, so
// the caller must ask IsWithinBounds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lockservice/objects/operation.h"
#include "lockservice/objects/options.h"
#include "paxos/state_machine.h"
#include "sim/locks/spec/events.h"
#include "sim/locks/spec/listener.h"

namespace paxos::sim {

// As a number, or as bytes.
std::pair<std::uint64_t, std::string> FieldOf(const lockservice::KeyRecord& key,
                                              lockservice::KeyField field);
std::size_t WeightOfKeys(const std::vector<lockservice::KeyRecord>& keys);

class KeySpec {
 public:
  using Key = lockservice::KeyRecord;
  using KeySpace = lockservice::KeySpace;
  using Keys = std::map<std::pair<KeySpace, std::string>, Key>;
  using Revision = lockservice::Revision;
  using Values = std::map<std::string, lockservice::ValueView>;
  struct KeyEvent {
    Revision revision{};
    std::optional<Key> before{};
    std::optional<Key> after{};
    SessionId writer{};
  };

  // `now` is always the command that is being applied. Revisions are drawn from `last_token`, the
  // counter that also numbers the grants. All must outlive it.
  KeySpec(const lockservice::LockTableOptions& limits, GrantListener& listener,
          const ApplyContext& now, lockservice::Token& last_token, EventSpec& events)
      : limits_(limits), listener_(listener), now_(now), last_token_(last_token), events_(events) {}

  // ---- what it is like
  // Otherwise there are only values, and no history.
  [[nodiscard]] bool HasRevisions() const { return now_.levels.machine >= 5; }  // U1
  [[nodiscard]] bool HasAliases() const { return now_.levels.machine >= 8; }    // U1
  [[nodiscard]] const Keys& all() const { return keys_; }
  [[nodiscard]] const Key* Find(KeySpace space, const std::string& name) const;
  // The flat ones first, and then by depth and name.
  [[nodiscard]] std::vector<Key> KeysOf(SessionId session) const;
  [[nodiscard]] static std::vector<Key> Among(const Keys& keys, KeySpace space,
                                              const lockservice::KeySpan& span);
  [[nodiscard]] static lockservice::KeyPage Listed(std::vector<Key> keys,
                                                   const lockservice::ListKeys& list);
  // None: the revision is forgotten.
  [[nodiscard]] std::optional<lockservice::KeyPage> Read(const lockservice::ReadKeys& read) const;
  [[nodiscard]] Values values() const;
  [[nodiscard]] std::optional<lockservice::SavedNote> NoteOf(const std::string& name) const;
  // `before`: the keys without the write. `put`: the key that an edit has written.
  [[nodiscard]] bool IsWithinBounds(const Keys& before, const Keys& keys, SessionId writer,
                                    const Key* put = nullptr) const;
  // When the key needs a Tick.
  [[nodiscard]] std::optional<LogTime> DueOf(const Key& key) const;
  // The events that the servers keep, and the revision of the newest one that they do not.
  [[nodiscard]] const std::deque<KeyEvent>& history() const { return history_; }
  void ForgetAll() { forgotten_ = last_token_; }
  [[nodiscard]] Revision forgotten() const { return forgotten_; }
  // All events since Begin, also those that the history has no room for.
  [[nodiscard]] const std::vector<KeyEvent>& latest() const { return latest_; }

  // ---- one command, from Begin on. Its changes share a revision unless a grant comes between.
  void Begin();
  void Write(const Key& key, SessionId writer);
  void Delete(const Key& key, SessionId writer);
  // The key loses its session, lease or claim: it is deleted, unless it outlives them.
  void End(const Key& key);
  void SweepContainers();
  // This takes no revision and makes no event.
  void SetToken(const Key& key, lockservice::Token token);

  // ---- an edit. Store and Drop change the keys and tell nobody, until Publish or Restore.
  KeyEvent Store(Key key, Revision revision, SessionId writer);
  KeyEvent Drop(Key key, Revision revision, SessionId writer);
  void Restore(const Keys& before) { keys_ = before; }
  // All events have `revision`, but the first may store a placeholder at the revision before it.
  void Publish(const Keys& before, const std::vector<KeyEvent>& events, Revision revision);
  // Uses up the counter's numbers through `revision`.
  void SkipTo(Revision revision);

 private:
  void ReviseOlderValues();
  Revision Draw();
  void Tell(const KeyEvent& event);

  const lockservice::LockTableOptions& limits_;
  GrantListener& listener_;
  const ApplyContext& now_;
  lockservice::Token& last_token_;
  EventSpec& events_;
  Keys keys_;
  std::map<Revision, Keys> keys_before_;  // each revision that the servers have not forgotten
  std::deque<KeyEvent> history_;
  std::vector<KeyEvent> latest_;
  Revision forgotten_{};
  Revision drawn_{};  // by this command
};

}  // namespace paxos::sim
