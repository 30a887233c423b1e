// The port of the ZooKeeper door: it gives each stream a Connection.
#include <memory>
#include <utility>

#include "lockservice/doors/zookeeper/connection.h"

namespace lockservice::doors {
namespace {

class ZooKeeperReception final : public Reception {
 public:
  explicit ZooKeeperReception(const DoorContext& context) : commons_{context} {}

  std::unique_ptr<DoorConnection> Receive(paxos::net::Stream& stream, std::int64_t /*id*/,
                                          std::function<void()> on_closed) override {
    return std::make_unique<zookeeper::Connection>(commons_, stream, std::move(on_closed));
  }

 private:
  zookeeper::Commons commons_;
};

}  // namespace

paxos::Result<std::unique_ptr<OpenDoor>> OpenZooKeeperDoor(const DoorContext& context,
                                                           const ZooKeeperOptions& options) {
  return OpenStreamDoor(context.platform, options.port, options.login_time_max,
                        std::make_unique<ZooKeeperReception>(context));
}

}  // namespace lockservice::doors
