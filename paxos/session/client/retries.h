// How long a SessionClient waits for an answer, and how long a call rests that a server had no room
// for. These times decide only about load and speed: a call counts once however often it is sent.
#pragma once

#include <cstdint>

#include "paxos/base/random.h"
#include "paxos/session/client/options.h"
#include "paxos/session/client/pending_calls.h"

namespace paxos::detail {

class Retries {
 public:
  explicit Retries(const SessionClientOptions& options)
      : answer_timeout_(options.answer_timeout),
        backoff_max_(options.backoff_max),
        window_(options.window) {}

  // ---- answers
  [[nodiscard]] Duration PatienceFor(const ClientCall& call) const;
  // What is added to that on a connection which took so long to be made.
  [[nodiscard]] Duration PatienceForDistance(Duration connect_time) const;
  [[nodiscard]] Duration PatienceForKeepAlive(std::uint32_t timeouts) const;
  [[nodiscard]] Duration PatienceForSignOfLife(Duration ttl, std::uint32_t timeouts) const;
  // How long a leader with the default options may hold back the answer to a keep-alive (S03).
  static Duration GatheringFor(Duration ttl);
  // The server says that it is working on what it owes, and is not left until busy_until.
  void OnBusy(Instant now) { machine_busy_until_ = busy_until_ = now + answer_timeout_; }
  // It only says that it has got the requests, and nothing of its state machine.
  void OnAlive(Instant now) { busy_until_ = now + answer_timeout_; }
  void OnConnectionEnded() { machine_busy_until_ = busy_until_ = Instant::min(); }
  [[nodiscard]] Instant machine_busy_until() const { return machine_busy_until_; }
  [[nodiscard]] Instant busy_until() const { return busy_until_; }

  // ---- the rests of long calls
  // What the call's length adds to its back-off.
  Duration RestForLength(Instant now, const ClientCall& call, std::uint64_t next_seq,
                         Random& random) const;
  // A call has taken `seq`, so the window fills.
  void OnSeqTaken(Instant now, std::uint64_t seq, PendingCalls& calls) const;
  static void EndLongRests(PendingCalls& calls, LinkId link);

 private:
  Duration answer_timeout_;
  Duration backoff_max_;
  std::uint64_t window_;
  Instant busy_until_ = Instant::min();
  Instant machine_busy_until_ = Instant::min();
};

}  // namespace paxos::detail
