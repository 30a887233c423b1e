// The questions that may be answered [R1] and wait for a slice (apply_scheduler.h). Connections
// take turns, so a client with many slow questions delays another's by one of them.
#pragma once

#include <atomic>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "paxos/session/requests.h"

namespace paxos::detail {

class Questions {
 public:
  struct Waiting {
    Asker asker{};
    std::size_t bytes = 0;
    Instant since{};
    std::function<SessionAnswer()> work{};
    std::optional<SessionAnswer> answer{};
    std::atomic<bool> is_dropped = false;
    bool is_given_up = false;
  };

  // Counts a question that cannot be added yet, against bounds as large as those of Add.
  bool Expect(ConnectionId connection, std::size_t bytes);
  void ForgetExpected();
  // False: there is no room, in all or for this connection.
  bool Add(Instant now, const Asker& asker, std::size_t bytes, std::function<SessionAnswer()> work);
  // Its questions do not run, but for one that has begun.
  void Drop(ConnectionId connection);

  // ---- one slice, in this order. Only Work is called on the executor.
  void BeginSlice();
  void Work(const std::function<bool()>& is_over);
  void EndSlice(const std::function<void(const Asker& to, SessionAnswer answer)>& tell);

  [[nodiscard]] bool empty() const { return lines_.empty(); }
  // During a slice: whose question runs. None if it is given up.
  [[nodiscard]] std::optional<ConnectionId> running() const {
    const Waiting& question = *slice_[running_];
    return question.is_given_up ? std::nullopt : std::optional(question.asker.connection);
  }
  // That question's answer is not told. Returns its asker, once.
  std::optional<Asker> GiveUpRunning();
  // The connections with a question from before `time`.
  [[nodiscard]] std::vector<ConnectionId> WaitingSince(Instant time) const;

 private:
  struct Line {
    std::deque<Waiting> waiting{};  // whose elements stay in their places while it grows
    std::size_t bytes = 0;
    bool has_been_in_slice = false;
  };

  std::map<ConnectionId, Line> lines_;  // none is empty
  std::size_t bytes_ = 0;
  std::map<ConnectionId, std::size_t> expected_;  // bytes
  std::size_t expected_bytes_ = 0;
  ConnectionId last_served_;
  std::vector<Waiting*> slice_;
  std::vector<decltype(lines_)::node_type> dropped_;  // the slice points into them
  std::atomic<std::size_t> running_ = 0;
};

}  // namespace paxos::detail
