// The port of the Redis door: it gives each stream a ClientConnection.
#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "lockservice/doors/door.h"
#include "lockservice/doors/redis/client_connection.h"

namespace lockservice::doors {
namespace {

class RedisDoor final : public OpenDoor {
 public:
  RedisDoor(const DoorContext& context, const RedisOptions& options)
      : commons_{context.gateway, context.warn, options.del_rule},
        crowd_(options.port.connections_max / 2),
        login_time_max_(options.login_time_max),
        platform_(context.platform),
        look_(platform_.MakeAlarm()) {}

  paxos::Status Listen(paxos::net::StreamPortOptions options) {
    options.when_full = "-ERR max number of clients reached\r\n";
    options.when_plain = "-ERR this port needs TLS; connect with rediss:// or redis-cli --tls\r\n";
    auto port = platform_.Listen(
        options, [this](std::unique_ptr<paxos::net::Stream> stream) { Accept(std::move(stream)); });
    if (!port.has_value()) return port.error();
    port_ = *std::move(port);
    return paxos::Status::Ok();
  }

  [[nodiscard]] const paxos::net::Address& address() const override { return port_->address(); }
  void SendClientsAway() override {
    for (const auto& [id, client] : clients_) client.connection->SendAway();
  }

 private:
  struct Accepted {
    std::unique_ptr<redis::ClientConnection> connection;  // outlives its stream
    std::unique_ptr<paxos::net::Stream> stream;
  };

  void Accept(std::unique_ptr<paxos::net::Stream> stream) {
    const std::int64_t id = ++last_id_;
    auto connection = std::make_unique<redis::ClientConnection>(commons_, *stream, id,
                                                                [this, id] { clients_.erase(id); });
    clients_.emplace(id, Accepted{std::move(connection), std::move(stream)});
    if (!look_->is_set()) CloseStrangers();
  }

  // Clients without credentials must not fill the port. While it is crowded, each look closes those
  // that were there already at the look before.
  void CloseStrangers() {
    if (clients_.size() <= crowd_) return;
    for (const auto& [id, client] : clients_) {
      if (id <= looked_up_to_ && !client.connection->HasRights())
        client.stream->Close({paxos::ErrorCode::kTimeout, "no login in time"});
    }
    looked_up_to_ = last_id_;
    look_->Set(platform_.Now() + login_time_max_, [this] { CloseStrangers(); });
  }

  redis::Commons commons_;
  const std::size_t crowd_;
  const paxos::Duration login_time_max_;
  Platform& platform_;
  const std::unique_ptr<Alarm> look_;
  std::int64_t last_id_ = 0;
  std::int64_t looked_up_to_ = 0;
  std::map<std::int64_t, Accepted> clients_;
  std::unique_ptr<paxos::net::StreamPort> port_;
};

}  // namespace

paxos::Result<std::unique_ptr<OpenDoor>> OpenRedisDoor(const DoorContext& context,
                                                       const RedisOptions& options) {
  auto door = std::make_unique<RedisDoor>(context, options);
  if (paxos::Status open = door->Listen(options.port); !open.ok()) return open;
  return std::unique_ptr<OpenDoor>(std::move(door));
}

}  // namespace lockservice::doors
