// One leader among many candidates. It is an exclusive lock whose note the others watch, and a
// leader's generation is its token: give that to whatever the leader writes to (S05). Nobody
// leads while the lock is shared, or its holder is broken or has no session.
//
//   Election election(*session, "scheduler");
//   auto office = election.Campaign("10.0.0.7:80");
//   while (office->valid()) lead(office->token());
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "lockservice/client/recipes/watch_io.h"
#include "lockservice/client/session_io.h"

namespace lockservice {

struct Elected {
  std::string note{};  // cut to kBusyNoteBytesMax
  Token generation{};
  paxos::SessionId session{};
  friend bool operator==(const Elected&, const Elected&) = default;
};

// The leaders of an election, in order. It needs no session. One thread at a time.
class LeaderWatch {
 public:
  // `observer` must outlive it.
  LeaderWatch(Observer& observer, std::string name) : watch_(observer, {std::move(name)}) {}

  // The first call says who leads, and each later one waits for a change. None: nobody leads. A
  // watcher that is so slow that the servers forget events (S13) goes on with the present leader.
  paxos::Result<std::optional<Elected>> Next(const WaitOptions& wait = {});

 private:
  [[nodiscard]] bool MayHaveSuccessor() const;
  paxos::Status HearState(const WatchedState& state, const std::stop_token& cancel);
  void Hear(const WatchUpdate& update);
  void Note(const std::optional<Elected>& leader);

  Watch watch_;
  std::optional<Token> noted_;                  // the newest generation; 0: nobody leads
  std::optional<paxos::CommandIndex> vacated_;  // the command since which nobody leads
  std::deque<std::optional<Elected>> untold_;
};

// Any thread may call it.
class Election {
 public:
  // `session` must outlive it.
  Election(Session& session, std::string name) : session_(session), name_(std::move(name)) {}

  // Waits until the caller leads. To resign, release the lock. `note`, such as the leader's
  // address, has at most kBusyNoteBytesMax bytes.
  paxos::Result<Lock> Campaign(std::string note, const WaitOptions& wait = {});
  // None: nobody leads.
  paxos::Result<std::optional<Elected>> Leader();
  [[nodiscard]] LeaderWatch Observe() { return {session_, name_}; }

 private:
  Session& session_;
  const std::string name_;
};

}  // namespace lockservice
