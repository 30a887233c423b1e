#include "sim/locks/doors/program.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "lockservice/doors/door.h"
#include "lockservice/doors/gateway/cluster_overview.h"

namespace paxos::sim {

namespace doors = lockservice::doors;

// As lockd puts them together.
class DoorProgram::Doors {
 public:
  Doors(SimPlatform& platform, const lockservice::Server& server, const Options& options)
      : gateway_(platform, server, access_, options.gateway, options.limits),
        overview_(platform, server, gateway_, {.cluster = ClusterId{1}, .version = "simulated"}),
        context_{platform, gateway_, overview_, [](const std::string& /*line*/) {}} {
    using doors::redis::DelRule;
    open_.push_back(*doors::OpenRedisDoor(
        context_, {.port = PortOf(DoorPort::kRedis),
                   .del_rule = options.deletes_only_own ? DelRule::kOwn : DelRule::kUser}));
    open_.push_back(*doors::OpenHttpDoor(context_, {.port = PortOf(DoorPort::kHttp)}));
    open_.push_back(*doors::OpenZooKeeperDoor(context_, {.port = PortOf(DoorPort::kZooKeeper)}));
    gateway_.WhenCutOff([this] {
      for (const auto& door : open_) door->SendClientsAway();
    });
  }

 private:
  static net::StreamPortOptions PortOf(DoorPort port) {
    return {.address = {"127.0.0.1", static_cast<std::uint16_t>(port)}};
  }

  lockservice::Access access_;
  doors::ClusterGateway gateway_;
  doors::ClusterOverview overview_;
  doors::DoorContext context_;
  std::vector<std::unique_ptr<doors::OpenDoor>> open_;
};

DoorProgram::DoorProgram(const Seams& seams, Options options, DoorWires& wires, DoorJudge& judge)
    : options_(std::move(options)),
      wires_(wires),
      server_(seams, options_.server, wires.cluster().queue(), judge.locks()),
      platform_(wires, judge, seams.options.self, Mix(seams.options.seed, seams.options.life)) {}

DoorProgram::~DoorProgram() = default;

Status DoorProgram::Start(Instant now) {
  Status started = server_.Start(now);
  if (started.ok()) doors_ = std::make_unique<Doors>(platform_, server_.server(), options_);
  return started;
}

void DoorProgram::OnResume(Instant now) {
  server_.OnResume(now);
  platform_.OnResume();
}

void DoorProgram::Drain(Instant now) {
  server_.Drain(now);
  next_watch_ = server_.server().WatchQuorum(now);
  platform_.EndTurn();
}

Instant DoorProgram::next_wakeup() const {
  return std::min({server_.next_wakeup(), next_watch_, platform_.next_wakeup()});
}

void DoorProgram::OnBytes(Instant now, SocketId from, std::string_view bytes) {
  if (wires_.Find(from) != nullptr) return platform_.OnBytes(from, bytes);
  server_.OnBytes(now, from, bytes);
}

void DoorProgram::OnClosed(SocketId socket) {
  if (wires_.Find(socket) != nullptr) return platform_.OnClosed(socket);
  server_.OnClosed(socket);
}

}  // namespace paxos::sim
