// Many services in one process, on two ports and a few shared threads: the shards of a store,
// for example. Each is a *group*: a cluster with its own name, state machine, members
// and directory. docs/embed/groups.md begins with a whole program.
//
//   auto host = *Host::Open({.directory = "data", .self = "a=10.0.0.1:7101,10.0.0.1:7201",
//                            .make_machine = [](auto&) { return std::make_unique<Shop>(); }});
//   host->Wait();
//
// With this factory the host looks after its groups, and quoratectl or an AdminClient
// (admin.h) creates and moves them. Without it, the program does all that:
//
//   host->Init("shard-1", {"a=...", "b=...", "c=..."});                       once
//   auto shard = *host->Start("shard-1", std::make_unique<Shop>());           a Service
//
// Destroying the Service stops the group. Nobody else restarts a group that has failed, so set
// ServiceOptions::on_end. To replace a dead host, Join each of its groups with its name in
// `replaces`. To end a whole group, call Delete on the host of each voter.
//
// A GroupsClient calls all groups, and a Client the one in ClientOptions::cluster. The other
// members of a group may be on hosts, or be lone services.
//
// Any thread may call a host. Only Stop, ServiceOf, metrics and verdicts do not wait, so only these
// may be called by a callback, a state machine or the factory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "quorate/service.h"

namespace paxos::service {

struct HostOptions {
  // Holds the data directories of all groups. It is made if it is missing.
  std::string directory{};
  // This host, as "NAME=ADDRESS_FOR_SERVERS,ADDRESS_FOR_CLIENTS": its server in every group.
  std::string self{};

  // SIGINT and SIGTERM stop the host. No other host or service of the process may ask for this.
  bool stops_at_signals = false;

  // The folder that IssueCertificate made for this host, with Holder::kHost. A folder in it that
  // has a group's name gives that group a certificate of its own, as ServiceOptions::tls does, and
  // direct links in place of trunks. If all groups have one, the host needs none.
  std::string tls{};
  // These three are as in ServiceOptions.
  bool trusts_network = false;
  std::string peer_listen{};
  std::string client_listen{};

  // A group's lines begin with its name. Several threads may call it at once. Null: nothing is
  // logged.
  Log log = LogToStderr;

  // Groups that run at one time. 0: up to 4,096. Each may need kDescriptorsPerGroup. The host
  // raises the soft limit of the process as far as that takes and the hard limit allows. The port
  // for servers takes five connections for each, and 128 more, so leave room if many groups have
  // over six members.
  //
  // It also divides the two budgets below. With 0, a group that starts goes by the number of groups
  // that the host has then, rounded up to a power of two, and at least 128.
  std::size_t groups_max = 0;
  // Open connections of clients, to all groups together. More are refused, unless their group has
  // fewer than five, and the process has kDescriptorsPerGroup for each group. A GroupsClient has
  // one, and in it a channel for each group that it uses. A group takes so many channels, and the
  // host 64 times as many.
  std::size_t clients_max = 2048;

  // Each group gets this divided by `groups_max` as its StorageOptions::write_buffer_bytes: at
  // least 256 KiB, and at most what its own options say. The same bounds its log's tail in memory.
  std::size_t write_buffers_bytes = std::size_t{256} << 20;
  // StorageOptions::free_bytes_min of all groups, which share one disk. Keep it at half of
  // `write_buffers_bytes` or more.
  std::uint64_t free_bytes_min = std::uint64_t{256} << 20;

  // Groups run on the host's `reactors`. The first two pools take over from a reactor what is slow,
  // and everything while that reactor is held up. A group uses one thread of a pool at a time, or
  // two loop threads. While callbacks or state machines that block occupy their pool, it gets
  // further threads, and for those that compute, up to one for each core (see `reactors`). The
  // other two do not grow, and one thread writes all of LevelDB's tables, and one all small files.
  std::size_t loop_threads = 3;        // the protocol, and callbacks
  std::size_t machine_threads = 3;     // state machines
  std::size_t disk_threads = 4;        // writes and syncs of logs
  std::size_t background_threads = 2;  // snapshots and checks

  // Groups that have the same voters are handed over until each of those hosts leads as many of
  // them, give or take one. Each such set of groups is divided by itself, so with many small sets
  // the hosts' totals are even only on average. Load is not measured.
  //
  // A lead goes only to a server that keeps up, and that answers at its address for clients. Left
  // alone are groups with a voter that is down, groups whose voters have different priorities, and
  // for an hour the leader that Client::HandOver has chosen.
  bool spreads_leaders = true;

  // Each group keeps about this divided by `groups_max` as its log, and at least 1 MiB. Four fifths
  // of that bound its ReplicaOptions::snapshot_log_bytes, and the rest its covered_log_bytes. A log
  // still grows as large as the group's snapshot.
  std::uint64_t logs_bytes = std::uint64_t{10} << 30;

  // The groups share their syncs through one journal, which makes many busy groups much faster.
  // They also fail together if it fails. After a crash, a group's directory is whole only with the
  // journal, until Open or FlushJournal. The option can change at any start.
  bool has_journal = true;

  // The factory: it returns a group's state machine in its first state, or null for a name that the
  // program does not know. Several threads may call it at once, also before Open returns. With it,
  // the host
  //   - starts the groups that it has, and completes joins that were interrupted;
  //   - starts a failed group again, after 1 to 16 s. If it fails again and again, four times the
  //     length of the shorter of its last two starts is added.
  //     One that its peers have rejected, or that has ended with kConflict, with kForeign or by
  //     Service::Stop, waits for a repair or for the next Open;
  //   - moves the directory of a group that has removed it, or that was deleted or replaced by a
  //     restore, to removed/, and erases nothing that has served.
  std::function<std::unique_ptr<ServiceMachine>(const std::string& group)> make_machine{};
  // With a factory: the options for each start of a group, on the terms of Start. Null: the
  // defaults.
  std::function<ServiceOptions(const std::string& group)> options_of{};

  // As in ServiceOptions. /metrics sums up all groups, and /readyz fails unless all can serve here.
  // Both take `?group=NAME`, or a pattern such as `shard-*`, and /metrics then shows each group.
  std::string http{};

  // The threads that step the groups, which are spread evenly over them. Each runs the protocol,
  // the callbacks and the state machines of its groups, for as long as these are quick. 0: one for
  // each core that the process may use, and at most 16 or `groups_max`. Set it under a CPU quota.
  std::size_t reactors = 0;
};

// The most file descriptors that a group needs. On trunks, 16 are enough.
inline constexpr std::size_t kDescriptorsPerGroup = 32;

// The threads, ports and directory that many groups share.
class Host {
 public:
  // Locks the directory, replays its journal, starts the threads and opens the ports. With a
  // factory, the groups then start in the background. Without one, no group runs yet. It waits up
  // to a second for the hosts that it knows, since they may have replaced one of its groups.
  static Result<std::unique_ptr<Host>> Open(const HostOptions& options);
  // For a host that does not run: moves all that its journal holds into the groups' directories,
  // which can then be moved or copied alone. Of `options`, only `directory` is needed. If a group
  // fails, the others are done all the same, and the call can be repeated.
  static Status FlushJournal(const HostOptions& options);
  // Stops it, and waits. Services that are left have ended, and may be destroyed later.
  ~Host();
  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;

  // Makes a founder's directory for a group, once, as Service::Init does. The name of a group has
  // up to 200 letters, digits and . _ - + and does not begin with a dot. A host with a factory also
  // starts the group, and takes `options_of` in place of `options`. kConflict: the host knows that
  // a group of this name was founded before, here or on other hosts.
  Status Init(const std::string& group, const std::vector<std::string>& servers,
              const ServiceOptions& options = {});

  // Starts this host's server of a group, as Service::Start does. A host with a factory refuses it.
  //
  // A group is taken until its Service is destroyed (kConflict). kOverloaded: the host has
  // `groups_max`, or the process may not open enough files for one more.
  //
  // The host sets the log, the write buffer and the disk's reserve. It refuses `options` with a
  // directory, certificates, addresses, signals, `io` or forks. A state machine is called by one
  // thread at a time, but not always by the same one, and so are the functions in `options`
  // (but see DiskState::MayChangeThreads and ServiceOptions::on_lead_lost). A
  // certificate that is not valid yet is an error, since waiting for it would hold up the start of
  // other groups.
  Result<std::unique_ptr<Service>> Start(const std::string& group,
                                         std::unique_ptr<ServiceMachine> machine,
                                         const ServiceOptions& options = {});
  // Adds this host to a group, as Service::Join does, and on the terms of Start. The host sets
  // `joining.self` and `joining.cluster`.
  Result<std::unique_ptr<Service>> Join(const std::string& group, Joining joining,
                                        std::unique_ptr<ServiceMachine> machine,
                                        const ServiceOptions& options = {});

  // With a factory: the group's server, or null while it does not run. Do not keep it, since a
  // group cannot start again while the program holds its last Service.
  [[nodiscard]] std::shared_ptr<Service> ServiceOf(const std::string& group) const;

  // Deletes this host's data of a group that does not run here. Do it when the group has removed
  // this server: a member that is deleted has lost its disk. From then on Init refuses the name,
  // since a second directory of a founder would have forgotten its votes [N1]. Join takes it.
  // It can be repeated, and is ok for a group that is deleted already. It also erases what was set
  // aside.
  Status Delete(const std::string& group);

  // The groups that have a directory here, whether they run or not, sorted. Start gives kNotFound
  // for one that an interrupted call has left half made.
  [[nodiscard]] Result<std::vector<std::string>> ListGroups() const;
  // For Restore, Salvage and Examine (admin.h).
  [[nodiscard]] std::string DirectoryOf(const std::string& group) const;

  // Service::metrics of all groups, each sample with the label `group`.
  [[nodiscard]] std::string metrics() const;
  // The verdict of each group that has a Service here, also if that has ended. With a factory,
  // these two also show the groups that have not started.
  [[nodiscard]] std::map<std::string, ServerVerdict> verdicts() const;

  // Asks all groups to end, and returns at once. A group that is starting ends when it has
  // started, and later ones are refused.
  void Stop();
  // Waits for Stop or a signal, and then until all groups have ended. If the journal fails, the
  // host stops by itself, and this says why. It also fails if a group's directory still needs the
  // journal. The callback of a call may still run, until that group's Service is destroyed.
  Status Wait();

 private:
  class Running;

  explicit Host(std::unique_ptr<Running> running);

  std::unique_ptr<Running> running_;
};

// One client for all groups of some hosts (host.h), on one thread, and with one connection to each
// host.
//
//   auto groups = *GroupsClient::Make({.servers = "10.0.0.1:7201,10.0.0.2:7201,10.0.0.3:7201"});
//   auto shard = *groups->Of("shard-7");                      a Client
//   shard->Call("add one").get();
//   Backup(groups->OptionsOf("shard-7"), "shard-7.backup");
//
// It looks for a group on the given hosts, and on those that its other groups have told it of. It
// follows a group that moves. Any thread may call it.
class GroupsClient {
 public:
  // `options.servers` are the hosts' own addresses for clients, and not a balancer's. `options.tls`
  // has a certificate with CertificateRequest::groups. `cluster` stays empty. So does `on_session`,
  // since each group has a session of its own: see OptionsOf.
  static Result<std::unique_ptr<GroupsClient>> Make(const ClientOptions& options);
  // Destroys the clients that Of has made. Not from a callback.
  ~GroupsClient();
  GroupsClient(const GroupsClient&) = delete;
  GroupsClient& operator=(const GroupsClient&) = delete;

  // The client of a group, also for a TypedClient or a Subscription. It is made at the first call,
  // and lives as long as this object. This does not wait, so a group that no host has shows only
  // when its calls time out. kInvalidArgument: that is no name of a group. kNotPermitted: the
  // certificate does not name it.
  Result<Client*> Of(const std::string& group);

  // Options that use this object's thread and connections, for Backup and Verify (admin.h). Or
  // give them to Client::Make, for a client with its own time-outs, `on_session` and lifetime.
  // Neither the options nor such a client may be used or kept beyond this object.
  [[nodiscard]] ClientOptions OptionsOf(const std::string& group) const;

 private:
  struct State;

  explicit GroupsClient(std::unique_ptr<State> state);

  std::unique_ptr<State> state_;
};

}  // namespace paxos::service

namespace quorate {
using paxos::service::GroupsClient;
using paxos::service::Host;
using paxos::service::HostOptions;
}  // namespace quorate
