// A *trunk* is one connection to a host, with a channel for each group (docs/internals/network.md).
// This class has the trunks of one port of a host, or of a client, on a loop of their own.
//
// A channel carries the hellos and frames of a direct connection, and its group judges them and the
// trunk's certificate as it would there. So no rule depends on this folder.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "net/listener.h"
#include "net/loop/loop.h"
#include "net/peers/trunk_socket.h"
#include "net/wire/news.h"

namespace paxos::net::detail {

class Trunks final : private TrunkSocketEvents, private ListenerEvents, private TurnHandler {
 public:
  enum class Use : std::uint8_t { kPeers, kClients };
  struct Options {
    Use use = Use::kClients;
    // A certificate for many groups, or null.
    std::shared_ptr<const Tls> tls{};
    // If set, trunks are accepted there too. It must last until Close.
    SharedPort* port = nullptr;
    // With `port`: is told why trunks are refused, once an hour for each address and reason.
    std::function<void(const std::string& line)> warn{};
    // As in TrunkSocket. Only tests change it.
    Duration silence_max = kSilenceMax;
  };

  // `io` must last until Close.
  static Result<std::shared_ptr<Trunks>> Start(boost::asio::io_context& io, const Options& options);
  ~Trunks() override { Close(); }
  Trunks(const Trunks&) = delete;
  Trunks& operator=(const Trunks&) = delete;

  // ---- from any thread
  // Dials a trunk if there is none that answers. If that fails, the channel ends, perhaps with
  // NoTrunkThere. Null: the trunk is full, or this is closed.
  std::shared_ptr<ChannelHandle> Open(const Address& address, ClusterId cluster);
  // Sends what the sockets take at once, and ends all trunks.
  void Close() { loop_.Join(); }

 private:
  Trunks(boost::asio::io_context& io, const Options& options);
  [[nodiscard]] ConnectionOptions MakeConnectionOptions() const;
  TrunkSocket& Add(const std::shared_ptr<Trunk>& trunk);
  std::shared_ptr<Trunk> TrunkTo(const Address& address) PAXOS_REQUIRES(mutex_);
  void BeginDial(const Address& address, const std::shared_ptr<Trunk>& trunk);
  void Tick();
  void TearDown();

  void OnConnection(std::unique_ptr<Connection> connection, const Hello& theirs) override;
  void OnGreetingFailed(const std::string& remote, const Status& why) override;
  void OnOutput(TrunkSocket& socket) override { sending_.insert(&socket); }
  void OnEnd(TrunkSocket& socket, const Status& why) override;
  Instant OnTurn(Instant now) override;

  const Options options_;
  const std::shared_ptr<const Tls> tls_;

  paxos::detail::Mutex mutex_;
  // By address, and then by age.
  std::multimap<std::string, std::shared_ptr<Trunk>> dialed_ PAXOS_GUARDED_BY(mutex_);
  std::uint64_t tls_loads_ PAXOS_GUARDED_BY(mutex_) = 0;
  bool is_closed_ PAXOS_GUARDED_BY(mutex_) = false;

  Loop loop_;  // for all below
  std::optional<Timer> tick_{std::in_place, loop_.runtime()};
  std::unique_ptr<Listener> listener_;
  std::map<TrunkSocket*, std::unique_ptr<TrunkSocket>> sockets_;
  std::set<TrunkSocket*> sending_;
  std::map<std::string, Instant> next_dials_;
  News refusals_{std::chrono::hours{1}};
};

}  // namespace paxos::net::detail
