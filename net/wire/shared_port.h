// One port for the Listeners of many clusters, each on a loop of its own.
//
// It peeks at the first bytes of a connection, a hello or a TLS handshake, to see which cluster is
// wanted. That cluster's listener gets the socket with nothing read from it, and judges it as one
// of its own. So no rule depends on this class.
//
// A server that asks for a cluster which is not here is disconnected without a refusal, as if the
// process were down. The refusal kForeign could end it.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "net/streams/listening_socket.h"
#include "net/streams/starting.h"
#include "net/trunk/channel_routes.h"
#include "net/wire/hello.h"
#include "net/wire/news.h"

namespace paxos::net::detail {

// The cluster that a connection's first bytes ask for, and without TLS the rest of their hello.
// None: more must come. An error: they are not of our protocol.
Result<std::optional<Hello>> PeekAtGreeting(std::string_view bytes);

class SharedPort {
 public:
  struct Options {
    Address address{};
    std::size_t connections_max = 0;  // of all clusters together
    std::size_t reserved = 0;         // a cluster may have so many, however many the others have
    // Is told why it turns connections away: once for each reason, and again after an hour without.
    std::function<void(const std::string& line)> warn{};
  };

  // It is opened and destroyed on the loop of `runtime`, or while that does not run.
  SharedPort(Runtime& runtime, Options options);
  ~SharedPort();
  SharedPort(const SharedPort&) = delete;
  SharedPort& operator=(const SharedPort&) = delete;
  // kIo if the address cannot be bound.
  Status Open();

  // ---- from any thread
  // Until Remove, `socket` gets the connections for `cluster` on the loop of `runtime`. kConflict:
  // another one gets them.
  Status Add(ClusterId cluster, Runtime& runtime, std::weak_ptr<ListeningSocket> socket);
  void Remove(ClusterId cluster);
  // Between these, connections for `cluster` that nobody takes yet are left unanswered.
  void BeginStart(ClusterId cluster);
  void EndStart(ClusterId cluster);
  // The process has descriptors for only so many connections, whatever the options say.
  void LimitTo(std::size_t connections) { affordable_ = connections; }
  // Counts as a connection while it lives. Null: there is no room.
  std::shared_ptr<void> TakePlace();
  // kOverloaded: it would turn the next connection or channel for `cluster` away.
  [[nodiscard]] Status CheckRoom(ClusterId cluster);
  [[nodiscard]] std::size_t reserved() const { return options_.reserved; }
  // For the channels of the trunks that come to this port.
  [[nodiscard]] ChannelRoutes& channels() { return channels_; }

 private:
  struct Newcomer;
  struct Socket;
  // Of sockets, which may outlive the port.
  using Count = std::shared_ptr<std::atomic<std::size_t>>;
  static Count NewCount() { return std::make_shared<Count::element_type>(0); }
  struct Route {
    Runtime* runtime = nullptr;
    std::weak_ptr<ListeningSocket> socket{};
    Count open = NewCount();
    Count waiting = NewCount();  // for its loop
  };

  void OnSocket(AcceptedSocket accepted);
  void Look(int fd);
  Status Pass(const std::shared_ptr<Socket>& socket, ClusterId cluster);
  [[nodiscard]] Status CheckRoomIn(const Route& route, ClusterId cluster) const;
  void TurnAway(int fd, const Hello& theirs, const Status& why);
  void Warn(const std::string& line);

  Runtime& runtime_;
  const Options options_;
  std::shared_ptr<ListeningSocket> listening_;
  std::map<int, std::unique_ptr<Newcomer>> newcomers_;
  const Count open_ = NewCount();
  std::atomic<std::size_t> affordable_ = SIZE_MAX;
  ChannelRoutes channels_{{options_.connections_max, options_.reserved}};
  StartingGroups starting_;
  News warnings_{std::chrono::hours{1}};
  std::mutex mutex_;  // for the routes
  std::map<ClusterId, Route> routes_;
};

// Beyond the bounds of a SharedPort's options, so many may be open that have not said what they
// want.
inline constexpr std::size_t kNewcomersMax = 256;

}  // namespace paxos::net::detail
