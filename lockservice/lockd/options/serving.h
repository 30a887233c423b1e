// The options of `lockd run`, which `lockd join` has too.
#pragma once

#include <CLI/CLI.hpp>
#include <chrono>
#include <string>

#include "lockservice/lockd/lockd.h"
#include "lockservice/lockd/options/words.h"

namespace lockservice {

inline void AddProtection(CLI::App& run, ServeFlags& flags) {
  run.add_option("--tls", flags.tls_directory,
                 "Folder with this node's ca.crt, tls.crt and tls.key, as `lockd certs` makes it. "
                 "Peers and other machines must then use TLS. It is read again when it changes")
      ->check(WhyNoFile);
  run.add_option("--access", flags.access_file,
                 "Access file: the users, and what each may do. It is read again when it changes. "
                 "Without it, all clients of --tls need a certificate, and may do everything")
      ->check(WhyNoFile)
      ->needs("--tls");
  run.add_option(
         "--audit", flags.audit_file,
         "File to which refusals, breaks, backups and reloads are appended as lines of JSON")
      ->check(WhyNoFile);
  run.add_flag("--audit-all", flags.audits_all, "Also append takes, releases and writes")
      ->needs("--audit");
}

inline void AddConnectionBounds(CLI::App& run, ServeFlags& flags) {
  const CLI::Range range(1, 1'000'000);
  run.add_option("--clients-max", flags.clients_max,
                 "Connections that the port for clients takes, and each door. Each needs an open "
                 "file (ulimit -Hn). By default 4096, or as many as there are files for")
      ->transform(WithoutLeadingZeros)
      ->check(range);
  run.add_option("--clients-per-address-max", flags.clients_per_address_max,
                 "How many of those may come from one IP address; by default 2048. Raise it behind "
                 "a balancer that hides its clients")
      ->transform(WithoutLeadingZeros)
      ->check(range);
}

// The range is checked here, so that `lockd join` refuses it before it changes the cluster.
inline std::string ReadLeaseInMilliseconds(const std::string& word) {
  if (word == "0") return word;
  if (word.find_first_of("smhd") == std::string::npos)
    throw CLI::ValidationError("say 0, or a duration with its unit from 100ms to 500ms");
  const std::chrono::milliseconds lease{std::stoll(InMilliseconds(word))};
  const paxos::ReplicaOptions times;
  const auto least = std::chrono::floor<std::chrono::milliseconds>(2 * times.heartbeat_interval);
  const auto most = std::chrono::floor<std::chrono::milliseconds>(times.election_timeout_max);
  if (lease.count() == 0 || (least <= lease && lease <= most)) return std::to_string(lease.count());
  throw CLI::ValidationError("must be 0, or from " + std::to_string(least.count()) + "ms to " +
                             std::to_string(most.count()) +
                             "ms: a shorter lease would run out between heartbeats, and a longer "
                             "one would only delay elections");
}

inline std::string ShortWaitInMilliseconds(const std::string& word) {
  if (word == "0") return word;
  const auto wait = ParseDuration(word);
  if (!wait.has_value() || *wait > std::chrono::milliseconds{20})
    throw CLI::ValidationError("say 0, or a duration with its unit from 1ms to 20ms");
  return std::to_string(wait->count());
}

inline std::string ElectionTimeoutInMilliseconds(const std::string& word) {
  const auto time = ParseDuration(word);
  if (!time.has_value() || *time < paxos::ReplicaOptions{}.election_timeout_min ||
      *time > std::chrono::seconds{5} || word.find('s') == std::string::npos)
    throw CLI::ValidationError("say a duration with its unit from 250ms to 5s");
  return std::to_string(time->count());
}

inline void AddBatching(CLI::App& run, ServeFlags& flags) {
  run.add_option("--gather", flags.gather_ms,
                 "With many clients, how long the leader waits for more commands to share one "
                 "sync. 0 is off")
      ->transform(ShortWaitInMilliseconds)
      ->type_name("DURATION")
      ->default_str("1ms");
  run.add_option("--spare-delay", flags.spare_delay_ms,
                 "Under load, how long the leader collects commands for the servers that its "
                 "majority does not need, so that they sync less often. If a disk of the majority "
                 "stalls, the others step in up to this time later. 0 is off")
      ->transform(ShortWaitInMilliseconds)
      ->type_name("DURATION")
      ->default_str("4ms");
}

inline void AddServing(CLI::App& run, ServeFlags& flags) {
  run.add_option("--listen-peer", flags.listen_peer,
                 "HOST:PORT to listen on for peers, if not the member's own address");
  run.add_option("--listen-client", flags.listen_client,
                 "HOST:PORT to listen on for clients, if not the member's own address");
  run.add_option("--moved", flags.moved,
                 "NODE_ID=PEER,CLIENT: where a member is, whatever the log and the cluster file "
                 "say. For a majority that has moved at once; may be repeated");
  run.add_option("--redis", flags.redis, "HOST:PORT to listen on for the lock libraries of Redis");
  run.add_option(
         "--redis-del", flags.redis_del,
         "Which of a user's locks DEL and EXPIRE act on. own: those taken on the same "
         "connection. user: all, but a lock with a TTL that follows an expired one is freed "
         "or shortened only on its own connection, and a connection whose lock has expired frees "
         "no later one. any: all, also for SET XX, so a client that is late frees its "
         "successor's lock")
      ->check(CLI::IsMember({"own", "user", "any"}))
      ->needs("--redis")
      ->capture_default_str();
  run.add_option("--redis-master", flags.redis_master,
                 "The name under which clients of Sentinel ask for the master")
      ->needs("--redis")
      ->capture_default_str();
  run.add_option("--redis-announce", flags.redis_announce,
                 "HOST:PORT that clients of Sentinel and of a cluster are told for this server's "
                 "Redis port. Without it, they are told the address of --redis")
      ->needs("--redis");
  run.add_flag("--redis-one-master", flags.redis_one_master,
               "Only the server that Sentinel names calls itself master in ROLE and INFO, as "
               "Redisson's replicated mode needs")
      ->needs("--redis");
  run.add_flag("--redis-no-lua", flags.redis_no_lua,
               "Runs only the scripts of the known lock libraries, which need no Lua")
      ->needs("--redis");
  run.add_flag("--redis-flush", flags.redis_flush,
               "For test servers: lets FLUSHDB and FLUSHALL free all locks that their user has "
               "taken at the Redis port, and a plain SET take or steal one, while the holders "
               "still believe in them")
      ->needs("--redis");
  run.add_option("--zookeeper", flags.zookeeper,
                 "HOST:PORT to listen on for the clients of ZooKeeper, such as Curator and kazoo");
  run.add_option("--http", flags.http,
                 "HOST:PORT to listen on for HTTP: the JSON API, the console, health checks, "
                 "metrics, and the locks of etcd and Consul");
  run.add_option("--http-host", flags.http_hosts,
                 "HOST[:PORT] at which browsers reach the HTTP port through a proxy without TLS; "
                 "may be repeated")
      ->needs("--http");
  run.add_option("--disputes", flags.disputes,
                 "What the doors of Redis, etcd and Consul do if a client frees a lock by its name "
                 "alone, and may be an earlier holder that comes late. refuse: it gets an error. "
                 "warn: it frees the lock, as at the real server. Both are logged")
      ->check(CLI::IsMember({"refuse", "warn"}))
      ->capture_default_str();
  AddConnectionBounds(run, flags);
  AddProtection(run, flags);
  run.add_flag(
      "--insecure", flags.insecure,
      "Serve other machines without encryption or passwords: whoever reaches the ports "
      "may take every lock. With --tls, plain peers and clients are accepted too, so that a "
      "cluster can move to TLS node by node");
  run.add_option("--log-level", flags.log_level, "trace, debug, info, warn or error")
      ->check(CLI::IsMember({"trace", "debug", "info", "warn", "error"}))
      ->capture_default_str();
  run.add_option(
         "--log-max", flags.log_bytes_max,
         "How large the log may become, such as 16GiB. It is cut long before, unless a node has "
         "never run this version or no snapshot can be written: then new locks are refused")
      ->transform(CLI::AsSizeValue(false))
      ->transform(WithoutLeadingZeros)  // the last one is applied first
      ->default_str("16GiB");
  run.add_option("--read-lease", flags.read_lease_ms,
                 "Let the leader answer reads without asking the others: 100ms to 500ms, such as "
                 "250ms, on all servers. A failover can take so much longer, and a paused virtual "
                 "machine or a clock that is off by more than 1 % can give a stale read. 0 is off")
      ->transform(ReadLeaseInMilliseconds)
      ->type_name("DURATION")
      ->capture_default_str();
  run.add_option("--election-timeout", flags.election_timeout_ms,
                 "A server that hears no leader for one to two times this long starts an election: "
                 "250ms to 5s, the same on all servers. Keep it above twice the round trip between "
                 "them, and TTLs above ten times this")
      ->transform(ElectionTimeoutInMilliseconds)
      ->type_name("DURATION")
      ->default_str("250ms");
  AddBatching(run, flags);
  run.add_option("--ready-fd", flags.ready_fd,
                 "File descriptor for the one line that says where it serves")
      ->transform(WithoutLeadingZeros)
      ->capture_default_str();
  run.add_flag("--stay-if-removed", flags.stays_if_removed,
               "If the cluster removes this server, do not end, and send clients elsewhere. For "
               "supervisors that restart whatever ends, such as Kubernetes");
}

inline CLI::App* AddRun(CLI::App& app, ServeFlags& flags) {
  CLI::App* run = app.add_subcommand("run",
                                     "Serve until SIGTERM or SIGINT; a leader then hands over "
                                     "first. SIGHUP opens the files of --tls, --access and --audit "
                                     "anew");
  run->add_option("--cluster", flags.cluster_file,
                  "Cluster file; a server that has joined later needs none");
  run->add_option("--dir,--data", flags.directory,
                  "The node's directory, as `lockd init` or `lockd join` made it")
      ->required();
  AddServing(*run, flags);
  return run;
}

}  // namespace lockservice
