#include "lockservice/doors/redis/server/server_info.h"

#include <fmt/format.h>

#include <array>

namespace lockservice::doors::redis {
namespace {

// From this server's own state. Health checks ask too, so the locks of the other databases are
// counted only as far as one page goes, and the rest count for database 0.
std::string KeyspaceLines(Client& client) {
  if (!client.May(Right::kRead, "")) return "";
  const auto totals = client.gateway().Peek(*client.caller, GetTotals{});
  const auto others =
      client.gateway().Peek(*client.caller, ListLocks{std::string(kDatabasePrefix)});
  if (!totals.has_value() || !others.has_value()) return "";
  std::array<std::uint64_t, kDatabases> keys{std::get<Totals>(totals->reply).locks_held};
  for (const LockView& lock : std::get<LockViews>(others->reply).locks) {
    --keys[0];
    ++keys.at(static_cast<std::size_t>(DatabaseOf(lock.name).value_or(0)));
  }
  std::string lines;
  for (std::size_t database = 0; database < keys.size(); ++database) {
    if (keys[database] > 0)
      lines += fmt::format("db{0}:keys={1},expires={1},avg_ttl=0\r\n", database, keys[database]);
  }
  return lines;
}

// Clients choose their commands by the version. ioredis waits for "loading:0", load balancers look
// for "role:master", and redis-py's client of a cluster for "cluster_enabled:1".
void WriteInfo(Client& client, const std::string& role) {
  const bool is_ready = client.gateway().CheckReady().ok();
  // Clients give up a master that is loading, so the verdict has lines of its own.
  const paxos::ServerVerdict verdict = client.commons.context.overview.facts().verdict();
  client.Out().Text(fmt::format(
      "# Server\r\nredis_version:7.0.0\r\nredis_mode:standalone\r\nserver_name:quorate\r\n"
      "arch_bits:{}\r\nquorate_verdict:{}\r\nquorate_ready:{}\r\n\r\n"
      "# Clients\r\nconnected_clients:{}\r\n\r\n"
      "# Persistence\r\nloading:{}\r\n\r\n"
      "# Replication\r\n{}\r\nconnected_slaves:0\r\n\r\n"
      "# Cluster\r\ncluster_enabled:1\r\n\r\n"
      "# Keyspace\r\n{}",
      8 * sizeof(void*), ShortText(verdict.state), verdict.is_ready ? 1 : 0,
      client.commons.clients.size(), is_ready ? 0 : 1,
      is_ready ? role : "role:slave\r\nmaster_link_status:down", KeyspaceLines(client)));
  client.CloseIfCutOff();
}

// `then` gets the master's address, unless this server calls itself master.
void WithMaster(Client& client, const Then<std::optional<paxos::net::Address>>& then) {
  if (!client.commons.options.has_one_master || !client.gateway().CheckReady().ok())
    return then(std::nullopt);
  WithView(client, [then](const Topology::View& view) {
    const Topology::Server& master = view.servers.front();
    then(master.node == view.self ? std::nullopt : std::optional(master.address));
  });
}

}  // namespace

void Ping(Client& client, Words words) {
  if (!client.IsServed()) return;
  words.size() == 1 ? client.Out().Simple("PONG") : client.Out().Bulk(words[1]);
}

void Info(Client& client) {
  WithMaster(client, [&client](const std::optional<paxos::net::Address>& master) {
    if (!master) return WriteInfo(client, "role:master");
    WriteInfo(client,
              fmt::format("role:slave\r\nmaster_host:{}\r\nmaster_port:{}\r\nmaster_link_status:up",
                          master->host, master->port));
  });
}

// Both roles have an offset of replication, and a master has its replicas.
void Role(Client& client) {
  if (!client.IsServed()) return;
  WithMaster(client, [&client](const std::optional<paxos::net::Address>& master) {
    RespWriter out = client.Out();
    out.Array(master ? 5 : 3);
    out.Bulk(master ? "slave" : "master");
    if (master) {
      out.Bulk(master->host);
      out.Integer(master->port);
      out.Bulk("connected");
    }
    out.Integer(0);
    if (!master) out.Array(0);
  });
}

void WriteTime(RespWriter out, const Client& client) {
  const auto date = client.commons.context.platform.TimeOfDay().time_since_epoch();
  const std::int64_t microseconds = date / std::chrono::microseconds{1};
  out.Array(2);
  out.Bulk(std::to_string(microseconds / 1'000'000));
  out.Bulk(std::to_string(microseconds % 1'000'000));
}

void WaitForReplicas(Client& client, Words words) {
  RespWriter out = client.Out();
  const Words asked = words.subspan(1, words.size() - 2);
  if (asked.size() > 1) out.Array(asked.size());
  for (const std::string_view count : asked) out.Integer(IntegerOf(count).value_or(0));
}

void Config(Client& client, Words words) {
  IsWord(words[1], "get") ? client.Out().Map(0) : client.RefuseSubcommand(words);
}

}  // namespace lockservice::doors::redis
