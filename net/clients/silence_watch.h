// Decides what a client does about a server that says nothing. It reads no clock.
//
//   a request leaves     a probe leaves       the client looks out       it leaves the server
//   ──────┼────────────────────┼─────────────────────┼───────────────────────────┼──────>
//         0                  75 ms                 150 ms                       1 s
//
// A server answers a probe at once. So a leader that is only slow keeps its clients, which neither
// send their calls again nor connect to other servers. The steps grow with the time that the
// connection took to be made, since that is a few round trips.
//
// A client whose call waits looks out all the time. It also probes during the first seconds, since
// a busy queue stands still if a grant is lost. Later, TCP's own probes find a path that is cut.
//
// A session with a TTL below 10 s leaves sooner if it awaits only a keep-alive's answer or a late
// reply: after a tenth of its TTL, but no sooner than half of the usual time.
#pragma once

#include <chrono>
#include <optional>

#include "paxos/session/client/expectation.h"
#include "paxos/time.h"

namespace paxos::net::detail {

class SilenceWatch {
 public:
  struct Advice {
    bool probes = false;     // send a probe
    bool looks_out = false;  // have another server tell who leads
    bool leaves = false;     // give this server up
    Instant next = kNever;   // ask again then, at the latest
  };

  // `connect_time`: from dialing to the server's hello.
  explicit SilenceWatch(Duration connect_time = {}) : step_(kStepMin + connect_time) {}

  // Anything but the answer to a probe has come.
  void OnResponse() { has_response_ = true; }
  void OnProbeAnswered() { is_probing_ = false; }

  // At the end of each turn.
  Advice Advise(Instant now, const paxos::detail::Expectation& expected);

  [[nodiscard]] bool is_probing() const { return is_probing_; }
  [[nodiscard]] Duration step() const { return step_; }

 private:
  static constexpr Duration kStepMin = std::chrono::milliseconds{75};

  [[nodiscard]] Instant NextProbe(const paxos::detail::Expectation& expected) const;

  Duration step_;
  bool has_response_ = false;
  paxos::detail::Expectation::Owed owed_{};  // in the last turn
  Instant silent_since_{};                   // or since it owes that
  Instant called_at_ = Instant::min();       // when it last owed kAnswers
  Instant probed_at_ = Instant::min();
  bool is_probing_ = false;
};

}  // namespace paxos::net::detail
