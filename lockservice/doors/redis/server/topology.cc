#include "lockservice/doors/redis/server/topology.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "lockservice/doors/redis/client.h"

namespace lockservice::doors::redis {
namespace {

using View = Topology::View;
using Fields = std::vector<std::pair<const char*, std::string>>;

constexpr std::chrono::milliseconds kLookEvery{20};
constexpr std::chrono::milliseconds kWaitForAllMax{300};
constexpr std::chrono::milliseconds kWaitForMasterMax{2000};
// A status is up to a second old, so the master may only not have heard of a new leader yet.
constexpr std::chrono::milliseconds kUnfitMax{1500};
constexpr std::int64_t kLastSlot = 16383;

std::string IdOf(paxos::NodeId node) { return fmt::format("{:040x}", node.value()); }

void WriteFields(RespWriter out, const Fields& fields) {
  out.Map(fields.size());
  for (const auto& [name, value] : fields) {
    out.Bulk(name);
    out.Bulk(value);
  }
}

Fields FieldsOf(const Topology::Server& server, const std::string& name, const char* flags) {
  return {{"name", name},
          {"ip", server.address.host},
          {"port", std::to_string(server.address.port)},
          {"runid", IdOf(server.node)},
          {"flags", flags}};
}

void WriteMaster(RespWriter out, const View& view, const std::string& name) {
  Fields fields = FieldsOf(view.servers.front(), name, "master");
  fields.insert(fields.end(), {{"role-reported", "master"},
                               {"config-epoch", std::to_string(view.epoch)},
                               {"num-slaves", "0"},
                               {"num-other-sentinels", std::to_string(view.servers.size() - 1)},
                               {"quorum", std::to_string(view.servers.size() / 2 + 1)}});
  WriteFields(out, fields);
}

void AnswerAsSentinel(RespWriter out, const View& view, const std::string& question,
                      const std::string& name) {
  if (question == "get-master-addr-by-name") {
    out.Array(2);
    out.Bulk(view.servers.front().address.host);
    return out.Bulk(std::to_string(view.servers.front().address.port));
  }
  if (question == "masters") out.Array(1);
  if (question != "sentinels") return WriteMaster(out, view, name);
  out.Array(view.servers.size() - 1);
  for (const Topology::Server& server : view.servers) {
    if (server.node == view.self) continue;
    const char* flags = server.is_down ? "s_down,sentinel,disconnected" : "sentinel";
    WriteFields(out, FieldsOf(server, IdOf(server.node), flags));
  }
}

// The other servers are its replicas, since clients forget the addresses that they began with.
void WriteSlots(RespWriter out, View view) {
  std::erase_if(view.servers, [master = view.servers.front().node](const Topology::Server& server) {
    return server.is_down && server.node != master;
  });
  out.Array(1);
  out.Array(2 + view.servers.size());
  out.Integer(0);
  out.Integer(kLastSlot);
  for (const Topology::Server& server : view.servers) {
    out.Array(3);
    out.Bulk(server.address.host);
    out.Integer(server.address.port);
    out.Bulk(IdOf(server.node));
  }
}

void WriteShards(RespWriter out, const View& view) {
  out.Array(1);
  out.Map(2);
  out.Bulk("slots");
  out.Array(2);
  out.Integer(0);
  out.Integer(kLastSlot);
  out.Bulk("nodes");
  out.Array(view.servers.size());
  for (const Topology::Server& server : view.servers) {
    const bool is_master = &server == &view.servers.front();
    out.Map(7);
    for (const std::string& text : std::vector<std::string>{
             "id", IdOf(server.node), "ip", server.address.host, "endpoint", server.address.host,
             "role", is_master ? "master" : "replica", "health",
             server.is_down && !is_master ? "fail" : "online", "port"})
      out.Bulk(text);
    out.Integer(server.address.port);
    out.Bulk("replication-offset");
    out.Integer(0);
  }
}

std::string NodeLines(const View& view) {
  std::string lines;
  for (const Topology::Server& server : view.servers) {
    const bool is_master = &server == &view.servers.front();
    const bool is_down = server.is_down && !is_master;
    lines += fmt::format("{} {}:{}@0 {}{}{} {} 0 0 {} {}{}\n", IdOf(server.node),
                         server.address.host, server.address.port,
                         server.node == view.self ? "myself," : "", is_master ? "master" : "slave",
                         is_down ? ",fail" : "", is_master ? "-" : IdOf(view.servers.front().node),
                         view.epoch, is_down ? "disconnected" : "connected",
                         is_master ? fmt::format(" 0-{}", kLastSlot) : "");
  }
  return lines;
}

std::string ClusterLines(const View& view) {
  return fmt::format(
      "cluster_state:ok\r\ncluster_slots_assigned:{0}\r\ncluster_slots_ok:{0}\r\n"
      "cluster_slots_pfail:0\r\ncluster_slots_fail:0\r\ncluster_known_nodes:{1}\r\n"
      "cluster_size:1\r\ncluster_current_epoch:{2}\r\ncluster_my_epoch:{2}\r\n",
      kLastSlot + 1, view.servers.size(), view.epoch);
}

// A former master that was frozen, cut off or restarted would name itself, and clients would switch
// back to it.
bool MayHaveMissedASwitch(Gateway& gateway) {
  const auto peeked = gateway.Peek({.door = Door::kRedis, .is_server = true}, GetTotals{});
  return peeked.has_value() && peeked->age.value_or(kUnfitMax) >= kUnfitMax;
}

// [C4] An outvoted server is ready only while it has to lead.
bool IsUnfitMaster(const StatusResult& status) {
  const bool is_outvoted = status.verdict && !paxos::detail::IsAtWork(*status.verdict) &&
                           status.verdict->state == paxos::ServerState::kDiffering;
  return !status.leader || status.role == "failed" || is_outvoted;
}

}  // namespace

bool Topology::IsLost(paxos::NodeId master, const StatusResult& own,
                      const std::vector<Member>& members) {
  const auto member = std::ranges::find(members, master, &Member::node);
  if (member == members.end()) return true;
  const std::optional<StatusResult>& status = member->status;
  if (status && status->redis_address.empty()) return true;
  const bool is_unfit = status ? own.leader && IsUnfitMaster(*status) : !member->trouble.empty();
  const paxos::Instant now = context_.platform.Now();
  if (!is_unfit || !context_.gateway.CheckReady().ok()) {
    unfit_since_.reset();
    return false;
  }
  if (!unfit_since_)
    unfit_since_ = now - std::min<paxos::Duration>(member->down_for.value_or(paxos::Duration{}),
                                                   kUnfitMax / 3);
  LookAgainSoon();
  return now - *unfit_since_ >= kUnfitMax;
}

std::optional<paxos::NodeId> Topology::FindMaster(const StatusResult& own,
                                                  const std::vector<Member>& members) {
  const KeyFeed feed = context_.gateway.feed();
  const auto [epoch, master] = feed.redis_master;
  if (std::exchange(epoch_, epoch) != epoch) unfit_since_.reset();
  if (epoch > 0 && !IsLost(master, own, members))
    return MayHaveMissedASwitch(context_.gateway) ? std::nullopt : std::optional(master);
  const auto leader =
      std::ranges::find(members, own.leader.value_or(paxos::NodeId{}), &Member::node);
  if (leader == members.end()) return std::nullopt;
  const std::optional<StatusResult>& status = leader->status;
  if (!status) return std::nullopt;
  const paxos::NodeId next = status->redis_address.empty() ? own.node : leader->node;
  if (naming_) return std::nullopt;
  const Caller self{.door = Door::kRedis, .is_server = true};
  naming_ = context_.gateway.Call(
      self, lockservice::detail::CallFor(lockservice::detail::RedisMaster{epoch + 1, next}),
      std::nullopt, [this, self](const auto& /*reply*/) {
        // A read makes the leader tell this server of the commit.
        naming_ = context_.gateway.Read(self, GetTotals{},
                                        [this](const auto& /*read*/) { naming_.reset(); });
      });
  return std::nullopt;
}

View Topology::Look() {
  const StatusResult own = context_.overview.facts().status;
  const std::vector<Member> members = context_.overview.Members();
  const std::optional<paxos::NodeId> master = FindMaster(own, members);
  View view{.self = own.node, .epoch = own.promised.round + epoch_};
  const auto add = [&view](paxos::NodeId node, const std::string& address, bool is_down) {
    const paxos::Result<paxos::net::Address> parsed = paxos::net::ParseAddress(address);
    if (parsed.has_value() || node == view.self)
      view.servers.push_back({node, parsed.has_value() ? *parsed : paxos::net::Address{}, is_down});
  };
  add(own.node, own.redis_address, false);
  view.knows_master = master == own.node;
  for (const Member& member : members) {
    if (member.node == own.node) continue;
    if (member.status) addresses_[member.node] = member.status->redis_address;
    if (!member.trouble.empty()) addresses_.try_emplace(member.node);
    const auto address = addresses_.find(member.node);
    view.knows_all = view.knows_all && address != addresses_.end();
    if (address == addresses_.end()) continue;
    add(member.node, address->second, !member.trouble.empty());
    if (member.node != master || view.servers.back().node != member.node) continue;
    view.knows_master = true;
    std::swap(view.servers.front(), view.servers.back());
  }
  if (view.knows_master && (listeners_.empty() || !master_)) master_ = view.servers.front().address;
  return view;
}

void Topology::Listen(std::int64_t id, OnSwitch on_switch) {
  listeners_.try_emplace(id, std::move(on_switch));
  LookAgainSoon();
}

// Clients may ask only the master itself, and the next one should be named when they give up on it.
void Topology::Watch() {
  watch_->Set(context_.platform.Now() + std::chrono::milliseconds{500}, [this] {
    Watch();
    if (context_.gateway.feed().redis_master.epoch > 0) LookForSwitch();
  });
}

void Topology::LookAgainSoon() {
  constexpr std::chrono::milliseconds kEvery{100};
  if (!alarm_) alarm_ = context_.platform.MakeAlarm();
  if (!alarm_->is_set()) alarm_->Set(context_.platform.Now() + kEvery, [this] { LookForSwitch(); });
}

void Topology::LookForSwitch() {
  if (!listeners_.empty()) LookAgainSoon();
  const View view = Look();
  const paxos::net::Address& master = view.servers.front().address;
  if (!view.knows_master || master == master_ || !context_.gateway.CheckReady().ok()) return;
  const paxos::net::Address former = *std::exchange(master_, master);
  for (const auto& [id, on_switch] : listeners_) on_switch(former, master);
}

// Its errors come at once, so that the client asks the next server.
void WithView(Client& client, Then<View> then, paxos::Duration waited) {
  if (!client.IsServed()) return;
  const View view = client.commons.topology.Look();
  const bool is_worth_waiting =
      view.knows_master ? !view.knows_all && waited < kWaitForAllMax : waited < kWaitForMasterMax;
  if (!is_worth_waiting && !view.knows_master)
    return client.Refuse(
        {paxos::ErrorCode::kUnavailable, "this server does not know the master yet"});
  if (!is_worth_waiting) return then(view);
  client.steps.Pause(kLookEvery, [&client, then = std::move(then), waited] {
    WithView(client, then, waited + kLookEvery);
  });
}

// Clients often give their sentinels no password, and a server's status is public too.
void Sentinel(Client& client, Words words) {
  const std::string question = LowerCase(words[1]);
  const std::string& name = client.commons.options.master_name;
  if (question == "myid")
    return client.Out().Bulk(IdOf(client.commons.context.overview.identity().node));
  const bool asks_address = question == "get-master-addr-by-name";
  const bool asks_replicas = question == "slaves" || question == "replicas";
  const bool names_master =
      asks_address || asks_replicas || question == "master" || question == "sentinels";
  if (names_master ? words.size() != 3 : question != "masters")
    return client.RefuseSubcommand(words);
  if (names_master && words[2] != name) {
    client.commons.context.warn("a Sentinel client asked for another master than \"" + name +
                                "\"; see --redis-master");
    return asks_address ? client.Out().NilArray()
                        : client.Out().Error("ERR No such master with that name");
  }
  if (asks_replicas) return client.Out().Array(0);
  WithView(client, [&client, question, &name](const View& view) {
    AnswerAsSentinel(client.Out(), view, question, name);
  });
}

void Cluster(Client& client, Words words) {
  const std::string question = LowerCase(words[1]);
  if (question == "myid")
    return client.Out().Bulk(IdOf(client.commons.context.overview.identity().node));
  if (question != "slots" && question != "shards" && question != "nodes" && question != "info")
    return client.RefuseSubcommand(words);
  WithView(client, [&client, question](const View& view) {
    if (question == "slots") return WriteSlots(client.Out(), view);
    if (question == "shards") return WriteShards(client.Out(), view);
    client.Out().Text(question == "nodes" ? NodeLines(view) : ClusterLines(view));
  });
}

}  // namespace lockservice::doors::redis
