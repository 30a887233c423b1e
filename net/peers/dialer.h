// Dials one peer until it answers, and again when told that the link is lost.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "net/peers/dial.h"
#include "net/runtime.h"
#include "paxos/base/random.h"
#include "paxos/types.h"

namespace paxos::net {

struct TcpTransportStats;

class PeerDialerEvents {
 public:
  virtual ~PeerDialerEvents() = default;
  virtual void OnDialed(NodeId peer, std::unique_ptr<Connection> connection,
                        const Hello& theirs) = 0;
  // It goes on dialing.
  virtual void OnDialFailed(NodeId peer, DialFailure how, const Status& why) = 0;
};

struct PeerDialerOptions {
  DialOptions dial{};
  std::shared_ptr<detail::Trunks> trunks{};  // as for Dial
  // The first attempt comes at once, the next after a random time in [half, whole] of
  // `redial_first`, which doubles each time up to `redial_last`. While TLS keeps failing, and on a
  // host with trunks, pauses grow further, to 1 s.
  Duration redial_first = std::chrono::milliseconds{10};
  Duration redial_last = std::chrono::milliseconds{200};
};

class PeerDialer final : public DialEvents {
 public:
  // `events` must outlive it, and so must `stats`, in which it counts its dials.
  PeerDialer(Runtime& runtime, NodeId peer, const Address& address,
             const PeerDialerOptions& options, Greeting greeting, std::uint64_t seed,
             PeerDialerEvents& events, TcpTransportStats& stats);

  // Until OnDialed. Again when the link that came of it is lost.
  void Begin();
  // The same, but the first attempt waits for so long.
  void BeginAfter(Duration delay);
  // There is a link that did not come of this dialer. An attempt that is under way ends.
  void Stop();
  void SetAddress(const Address& address) { address_ = address; }

  // Internal. As Dial::FindsStarting.
  [[nodiscard]] bool FindsStarting() const { return dial_ != nullptr && dial_->FindsStarting(); }

  void OnConnected(std::unique_ptr<Connection> connection, const Hello& theirs) override;
  void OnDialFailed(DialFailure how, const Status& why) override;

 private:
  void Schedule(Duration delay);
  Duration NextDelay();

  Runtime& runtime_;
  const NodeId peer_;
  Address address_;
  const PeerDialerOptions options_;
  const Greeting greeting_;
  Random random_;
  PeerDialerEvents& events_;
  TcpTransportStats& stats_;
  Timer timer_;
  std::unique_ptr<Dial> dial_;
  Instant attempt_began_{};
  Instant dialed_at_{};  // when it last succeeded
  std::optional<Instant> backs_off_since_;
  std::uint32_t failures_ = 0;  // in a row
  std::uint64_t dials_ = 0;
};

}  // namespace paxos::net
