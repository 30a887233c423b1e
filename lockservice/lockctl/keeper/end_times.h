// When the keeper ends the command by itself, in case lockctl is stopped or hangs. The times are in
// memory that the two processes share. So no renewal can be dropped, or wait in a queue: however
// late the keeper runs, it reads the newest times before it acts.
#pragma once

#include <optional>

#include "paxos/time.h"

namespace lockservice {

// Each process gives and gets Instants of its own clock.
class EndTimes {
 public:
  struct Times {
    paxos::Instant term_at{};
    paxos::Instant kill_at{};
  };

  // Make it before the fork. Throws std::system_error if the system has no memory for it.
  EndTimes();
  ~EndTimes();
  EndTimes(const EndTimes&) = delete;
  EndTimes& operator=(const EndTimes&) = delete;

  // For lockctl. The keeper notices earlier times only when a message or a signal wakes it.
  void Set(Times times);
  // For the keeper. After a suspend that lockctl has not seen, they are kResumeErrorMax earlier.
  [[nodiscard]] Times Get() const;

  // True for the first caller in either process, which then sends TERM. So TERM is sent once.
  bool BeginEnding();
  [[nodiscard]] bool HasEndingBegun() const;

  // The keeper notes when nothing of the command was left, since lockctl may look much later.
  void NoteEnd();
  [[nodiscard]] std::optional<paxos::Instant> ended_at() const;

 private:
  struct Page;
  Page* page_;
};

}  // namespace lockservice
