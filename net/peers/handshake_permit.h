// Paces the TLS handshakes of a process with each address. If thousands began together, they would
// share the processors until all had timed out, and then begin together again.
//
// The newest waiter goes first, since its caller has the most time left. A permit counts only for a
// moment, so a server or a loop that hangs cannot keep the others waiting.
//
// A starting node waits only briefly for its peers to check its disk [N1]. So its first dials need
// no permit, and the pause between dials never exceeds 1 s.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "net/runtime.h"

namespace paxos::net::detail {

class HandshakePermit {
 public:
  static constexpr std::size_t kAtOnceMax = 32;

  // `begin` is called in a later turn of `runtime`, and may destroy the permit. From then on, the
  // permit counts until it is destroyed, for at most `term`.
  HandshakePermit(Runtime& runtime, std::string address, std::function<void()> begin,
                  Duration term = milliseconds{250});
  ~HandshakePermit();
  HandshakePermit(const HandshakePermit&) = delete;
  HandshakePermit& operator=(const HandshakePermit&) = delete;

 private:
  struct Queues;
  void AskAgainLater();

  Runtime& runtime_;
  const std::string address_;
  const Duration term_;
  const std::shared_ptr<std::function<void()>> begin_;
  Instant ends_at_ = kNever;  // under the mutex of the queues
  Timer next_asking_{runtime_};
};

}  // namespace paxos::net::detail
