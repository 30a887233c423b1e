// The newest events of locks and values (S13), at about 30 bytes each besides name and data.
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
#include "paxos/session/kept_events.h"

namespace lockservice {

class EventLog : public paxos::detail::KeptEvents {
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
  [[nodiscard]] std::size_t CostOf(const ReadEvents& read) const { return CostBehind(read.after); }
  // For metrics: how many were appended to this object. A snapshot does not keep that.
  [[nodiscard]] std::uint64_t appended(Change change) const {
    return appended_.at(static_cast<std::size_t>(change));
  }

  // Into an empty log. Returns what is wrong, or null; the reader has errors of its own.
  const char* Load(paxos::BinaryReader& reader);

 private:
  const LockTableOptions& options_;
  bool is_started_ = false;
  std::array<std::uint64_t, static_cast<std::size_t>(Change::kDeleted) + 1> appended_{};
};

}  // namespace lockservice
