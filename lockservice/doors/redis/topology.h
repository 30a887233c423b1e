// The servers as the clients of Sentinel and of a Redis cluster are told of them: one master, which
// is the leader. Every server says the same. If each named itself, Jedis would stay with a dead
// one, and Redisson would switch at each of its polls.
//
// Any server serves every command, so a client that is told late loses only speed.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lockservice/doors/door.h"
#include "lockservice/doors/redis/resp_parser.h"
#include "net/address.h"

namespace lockservice::doors::redis {

class Client;

class Topology {
 public:
  struct Server {
    paxos::NodeId node{};
    paxos::net::Address address{};  // of its Redis port
    bool is_down = false;
  };
  struct View {
    std::vector<Server> servers{};  // those with a Redis port, the master first; never empty
    paxos::NodeId self{};
    std::uint64_t epoch = 0;
    bool knows_leader = false;  // otherwise this server is the master
    bool knows_all = true;
  };
  using OnSwitch =
      std::function<void(const paxos::net::Address& from, const paxos::net::Address& to)>;

  explicit Topology(const DoorContext& context) : context_(context) {}

  // The others are asked for their addresses only while somebody looks, so the first looks may not
  // know them.
  View Look();
  // `on_switch` may not call these two.
  void Listen(std::int64_t id, OnSwitch on_switch);
  void StopListening(std::int64_t id) { listeners_.erase(id); }

 private:
  void LookForSwitch();

  const DoorContext& context_;
  std::map<paxos::NodeId, std::string> addresses_;  // empty: it has none, or has never answered
  std::optional<paxos::net::Address> master_;       // that clients were told last
  std::map<std::int64_t, OnSwitch> listeners_;
  std::unique_ptr<Alarm> alarm_;
};

void Sentinel(Client& client, Words words);
void Cluster(Client& client, Words words);

}  // namespace lockservice::doors::redis
