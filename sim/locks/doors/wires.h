// What lies between the processes of a run with doors, beside the sockets themselves: which port a
// socket leads to, and what only a judge can know of it. It outlives the processes.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "sim/world/cluster.h"

namespace paxos::sim {

enum class DoorPort : std::uint16_t { kRedis = 6379, kHttp = 7280, kZooKeeper = 2181 };

class DoorWires final : public ClientSockets, private Observer {
 public:
  struct Call {
    DoorPort port{};
    Time last_write{};  // of the door
    Time last_read{};
    bool is_over = false;  // the door has heard of its end, or has died
  };
  // What a gateway's link is told. Without bytes: it is connected, or not any more.
  using OnNews = std::function<void(std::optional<std::string> bytes, bool is_up)>;

  void Attach(Cluster& cluster);
  [[nodiscard]] Cluster& cluster() const { return *cluster_; }

  [[nodiscard]] bool FollowsLeader(NodeId node) const;
  // The first entry of the next leader takes long, and log time stands still meanwhile.
  void SlowDownNextLeader() { slows_next_leader_ = true; }
  // The pause until shortly after the next multiple of `beat`. Clients that send then are so close
  // together that one's write falls between the read and the commit of another's door.
  [[nodiscard]] Duration DrawTimeToBeat(Random& random, Duration beat) const;

  // ---- from clients to doors
  void OnDialed(SocketId socket, DoorPort port) { calls_[socket] = Call{port}; }
  // Null: it leads to the native port.
  [[nodiscard]] Call* Find(SocketId socket);

  // ---- from gateways to native ports. `on_news` is an input of the process on `from`.
  static ClientId AsClient(NodeId node) { return ClientId{1000 + node.value()}; }
  SocketId Dial(NodeId from, NodeId to, OnNews on_news);
  void HangUp(SocketId socket);
  [[nodiscard]] MarkSet& batch_marks() { return batch_marks_; }

 private:
  struct Link {
    NodeId from{};
    OnNews on_news{};  // none once it has hung up
  };

  using Observer::OnConnected;
  void OnLead(NodeId node, const Ballot& ballot) override;
  void OnConnected(SocketId socket) override { Tell(socket, std::nullopt, true); }
  void OnBytes(SocketId socket, std::string_view bytes) override {
    Tell(socket, std::string(bytes), true);
  }
  void OnBatch(SocketId socket, std::string_view batch) override;
  void OnDisconnected(SocketId socket) override { Tell(socket, std::nullopt, false); }
  void Tell(SocketId socket, std::optional<std::string> bytes, bool is_up);

  Cluster* cluster_ = nullptr;
  std::map<SocketId, Call> calls_;
  std::map<SocketId, Link> links_;
  MarkSet batch_marks_;
  bool slows_next_leader_ = false;
};

}  // namespace paxos::sim
