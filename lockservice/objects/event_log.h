// The newest events (S13), in order. They are part of the replicated state, so every server has the
// same ones. They are kept encoded, in chunks, at about 30 bytes each besides name and data.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>

#include "lockservice/objects/options.h"
#include "lockservice/objects/watch.h"

namespace lockservice {

class EventLog {
 public:
  explicit EventLog(const LockTableOptions& options) : options_(options) {}

  // Nothing is kept before this call. What happened up to `forgotten` is unknown.
  void Start(EventPosition forgotten);
  [[nodiscard]] bool is_started() const { return is_started_; }

  // An event of the command event.position.index. It gets its number here.
  void Append(Event& event);
  void Append(Event&& event) { Append(event); }

  // `applied` is the last command. Looks at no more than 50,000 events.
  [[nodiscard]] EventPage Read(const ReadEvents& read, paxos::CommandIndex applied) const;
  // About how many bytes Read would look through.
  [[nodiscard]] std::size_t CostOf(const ReadEvents& read) const;
  // Calls `each` with the name of every event behind `after` that is kept.
  void NamesAfter(EventPosition after, const std::function<void(std::string_view)>& each) const;
  [[nodiscard]] EventPosition forgotten() const { return forgotten_; }
  [[nodiscard]] EventPosition newest() const { return newest_; }
  // For metrics: how many were appended to this object. A snapshot does not keep that.
  [[nodiscard]] std::uint64_t appended(Change change) const {
    return appended_.at(static_cast<std::size_t>(change));
  }

  // Appends to `bytes`.
  void Save(std::string& bytes) const;
  // Into an empty log. Returns what is wrong, or null; the reader has errors of its own.
  const char* Load(paxos::BinaryReader& reader);

 private:
  struct Chunk {
    EventPosition last{};
    std::string bytes{};    // encoded events, each behind its length
    std::size_t begin = 0;  // the bytes before it are forgotten
  };

  void Keep(EventPosition position, const std::string& encoded);
  void ForgetOldest();
  [[nodiscard]] std::deque<Chunk>::const_iterator FirstChunkBehind(EventPosition after) const;
  // Until `visit` returns false.
  template <class Visit>
  void Scan(EventPosition after, Visit visit) const;

  const LockTableOptions& options_;
  bool is_started_ = false;
  EventPosition forgotten_{};
  EventPosition newest_{};
  std::deque<Chunk> chunks_;
  std::size_t count_ = 0;
  std::size_t bytes_ = 0;
  std::array<std::uint64_t, static_cast<std::size_t>(Change::kDeleted) + 1> appended_{};
  // ---- these save allocations
  std::string encoded_;
  std::string spare_;  // the memory of a forgotten chunk
};

}  // namespace lockservice
