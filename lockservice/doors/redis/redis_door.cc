// The port of the Redis door: it gives each stream a ClientConnection.
#include <memory>
#include <utility>

#include "lockservice/doors/redis/wire/client_connection.h"

namespace lockservice::doors {
namespace {

class RedisReception final : public Reception {
 public:
  RedisReception(const DoorContext& context, const RedisOptions& options)
      : commons_(context, options) {}

  std::unique_ptr<DoorConnection> Receive(paxos::net::Stream& stream, std::int64_t id,
                                          std::function<void()> on_closed) override {
    return std::make_unique<redis::ClientConnection>(commons_, stream, id, std::move(on_closed));
  }

 private:
  redis::Commons commons_;
};

}  // namespace

paxos::Result<std::unique_ptr<OpenDoor>> OpenRedisDoor(const DoorContext& context,
                                                       const RedisOptions& options) {
  paxos::net::StreamPortOptions port = options.port;
  port.stream.reads_to_the_end = true;
  port.when_full = "-ERR max number of clients reached\r\n";
  port.when_plain = "-ERR this port needs TLS; connect with rediss:// or redis-cli --tls\r\n";
  return OpenStreamDoor(context.platform, port, options.login_time_max,
                        std::make_unique<RedisReception>(context, options));
}

}  // namespace lockservice::doors
