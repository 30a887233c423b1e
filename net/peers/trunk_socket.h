// The connection of one trunk: it is dialed or accepted, carries the trunk's frames, and pings.
//
// A few missed pings close nothing, since a thousand groups that greet each other anew would only
// add to an overload. Either side closes the trunk when nothing has come for `silence_max`. Long
// before that, a dialer that gets no answer to its dial or its probe has new channels go elsewhere.
// All these times are counted in this loop's own ticks, as Silence does.
#pragma once

#include <functional>
#include <memory>

#include "net/peers/dial.h"
#include "net/trunk/channel_routes.h"
#include "net/trunk/probe.h"
#include "net/trunk/trunk.h"
#include "net/wire/silence.h"

namespace paxos::net::detail {

class TrunkSocket;

class TrunkSocketEvents {
 public:
  virtual ~TrunkSocketEvents() = default;
  // Call Send at the end of each turn, until it says kDone.
  virtual void OnOutput(TrunkSocket& socket) = 0;
  // Destroy it, and fail its trunk.
  virtual void OnEnd(TrunkSocket& socket, const Status& why) = 0;
};

// What both sides say and expect. The dialer has the role of a client.
Greeting GreetingOfTrunk(Role ours);

class TrunkSocket final : private DialEvents, private ConnectionHandler {
 public:
  enum class Sending : std::uint8_t { kDone, kAwaitsSocket, kHasMore };

  TrunkSocket(Runtime& runtime, std::shared_ptr<Trunk> trunk, Duration silence_max,
              TrunkSocketEvents& events);
  ~TrunkSocket() override;
  TrunkSocket(const TrunkSocket&) = delete;
  TrunkSocket& operator=(const TrunkSocket&) = delete;

  // One of these two comes first. While nobody is there, it dials again for `patience`.
  void DialAt(Instant when, const Address& address, const DialOptions& options, Duration patience);
  void Accept(std::unique_ptr<Connection> connection, ChannelRoutes& routes);

  Sending Send();
  // A trunk also counts as crowded if another one to its machine is, since both take one path.
  void OnTick(Duration between_ticks, bool is_beside_crowded);

  [[nodiscard]] bool is_crowded() const { return crowded_for_ > Duration{}; }
  // The other side's address without its port. Empty while it dials.
  [[nodiscard]] const std::string& machine() const { return machine_; }

  [[nodiscard]] const std::shared_ptr<Trunk>& trunk() const { return trunk_; }

 private:
  void BeginDial();
  void Begin(std::unique_ptr<Connection> connection);
  void SendFrame();
  void TellPings();
  void AwaitAnswer(Duration between_ticks);
  void OnConnected(std::unique_ptr<Connection> connection, const Hello& theirs) override;
  void OnDialFailed(DialFailure how, const Status& why) override;
  Status OnFrame(Connection& connection, const Frame& frame) override;
  void OnClosed(Connection& connection, const Status& why) override;

  Runtime& runtime_;
  const std::shared_ptr<Trunk> trunk_;
  const Duration silence_max_;
  TrunkSocketEvents& events_;
  const std::shared_ptr<Bell> output_;
  ChannelRoutes* routes_ = nullptr;  // null: this side has dialed
  Address address_;
  DialOptions options_;
  Instant gives_up_at_{};
  Timer dial_timer_{runtime_};
  std::unique_ptr<Dial> dial_;
  std::unique_ptr<Connection> connection_;
  std::string machine_;
  bool has_sent_ = false;  // since the last tick
  Silence silence_;
  Probe probe_;
  Duration dialing_for_{};
  bool was_full_ = false;  // since the last frame
  Duration crowded_for_{};
  bool is_beside_crowded_ = false;
  std::uint64_t received_bytes_ = 0;  // at the last tick
  std::int64_t silent_ticks_ = 0;
  Pings told_ = Pings::kHeard;
  std::int64_t unused_ticks_ = 0;
};

}  // namespace paxos::net::detail
