#include "lockservice/doors/stream_door.h"

#include <algorithm>
#include <map>
#include <utility>

namespace lockservice::doors {
namespace {

class StreamDoor final : public OpenDoor {
 public:
  StreamDoor(Platform& platform, std::size_t crowd, paxos::Duration login_time_max,
             std::unique_ptr<Reception> reception)
      : reception_(std::move(reception)),
        crowd_(crowd),
        login_time_max_(login_time_max),
        platform_(platform),
        look_(platform_.MakeAlarm()) {}

  paxos::Status Listen(const paxos::net::StreamPortOptions& options) {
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
  void BeginStop() override {
    port_.reset();
    for (const auto& [id, client] : clients_) client.connection->BeginStop();
  }
  [[nodiscard]] bool HasQueuedRequests() const override {
    return std::ranges::any_of(
        clients_, [](const auto& each) { return each.second.connection->HasQueuedRequests(); });
  }

 private:
  struct Accepted {
    std::unique_ptr<DoorConnection> connection;  // outlives its stream
    std::unique_ptr<paxos::net::Stream> stream;
  };

  void Accept(std::unique_ptr<paxos::net::Stream> stream) {
    const std::int64_t id = ++last_id_;
    auto connection = reception_->Receive(*stream, id, [this, id] { clients_.erase(id); });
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

  const std::unique_ptr<Reception> reception_;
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

void StreamBytes::Count(const Caller& caller, std::size_t more) {
  const std::size_t held = stream_.queued_bytes() + more;
  const std::size_t amount = stream_.is_open() && held > kFreeBytes ? held - kFreeBytes : 0;
  if (amount == share_.amount()) return;
  if (share_.amount() == 0) share_ = {budget_, PayerOf(caller)};
  if (amount < share_.amount() || share_.HasRoomFor(amount - share_.amount()))
    return share_.Resize(amount);
  share_.CountRefusal();
  share_.Resize(0);
  stream_.Close({paxos::ErrorCode::kOverloaded, "the budget stream_bytes has no room"});
}

paxos::Result<std::unique_ptr<OpenDoor>> OpenStreamDoor(Platform& platform,
                                                        const paxos::net::StreamPortOptions& port,
                                                        paxos::Duration login_time_max,
                                                        std::unique_ptr<Reception> reception) {
  auto door = std::make_unique<StreamDoor>(platform, port.connections_max / 2, login_time_max,
                                           std::move(reception));
  if (paxos::Status open = door->Listen(port); !open.ok()) return open;
  return std::unique_ptr<OpenDoor>(std::move(door));
}

}  // namespace lockservice::doors
