// The servers as the clients of Sentinel and of a Redis cluster are told of them: one master. The
// log names it (objects/leases/upkeep.h), so every server says the same. If each named itself,
// Jedis would stay with a dead one, and Redisson would switch at each of its polls.
//
// At a switch, clients send their unanswered commands again. Any server serves every command, so an
// election is no switch: the leader becomes the master only when the master cannot serve.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lockservice/doors/door.h"
#include "lockservice/doors/redis/wire/resp_parser.h"
#include "net/loop/address.h"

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
    bool knows_master = false;  // otherwise the first server is only a guess
    bool knows_all = true;
  };
  using OnSwitch =
      std::function<void(const paxos::net::Address& from, const paxos::net::Address& to)>;

  explicit Topology(const DoorContext& context) : context_(context) { Watch(); }
  Topology(const Topology&) = delete;
  Topology& operator=(const Topology&) = delete;

  // The others are asked for their addresses only while somebody looks, so the first looks may not
  // know them.
  View Look();
  // `on_switch` may not call these two.
  void Listen(std::int64_t id, OnSwitch on_switch);
  void StopListening(std::int64_t id) { listeners_.erase(id); }

 private:
  void Watch();
  void LookAgainSoon();
  void LookForSwitch();
  // None: it is still to be named, or this server's state is too old to tell.
  std::optional<paxos::NodeId> FindMaster(const StatusResult& own,
                                          const std::vector<Member>& members);
  [[nodiscard]] bool IsLost(paxos::NodeId master, const StatusResult& own,
                            const std::vector<Member>& members);

  const DoorContext& context_;
  std::map<paxos::NodeId, std::string> addresses_;  // empty: it has none, or has never answered
  std::optional<paxos::net::Address> master_;       // that clients were told last
  std::map<std::int64_t, OnSwitch> listeners_;
  std::unique_ptr<Alarm> alarm_;
  const std::unique_ptr<Alarm> watch_ = context_.platform.MakeAlarm();
  std::optional<Pending> naming_;
  // Since then, each look has found that this server can serve and the master cannot.
  std::optional<paxos::Instant> unfit_since_;
  std::uint64_t epoch_ = 0;  // of that master
};

// Waits a little for a view that is complete, or refuses the command.
void WithView(Client& client, std::function<void(const Topology::View&)> then,
              paxos::Duration waited = {});

void Sentinel(Client& client, Words words);
void Cluster(Client& client, Words words);

}  // namespace lockservice::doors::redis
