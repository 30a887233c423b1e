// What an operator does beside a running service: verifying it, backing it up, restoring it, and
// examining or salvaging the directory of a stopped server. Each function waits on the calling
// thread.
//
//   Result<BackupInfo> backup = Backup({.servers = "10.0.0.1:7201"}, "shop.backup");
//   Restore({.directory = "new"}, {"shop" + backup->tag, "a", servers}, "shop.backup", machine);
//
// `machine` is always a state machine in its first state, which is used up for a check.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "net/service/certificates.h"
#include "net/service/survey.h"
#include "paxos/compare/comparison.h"
#include "paxos/core/snapshot.h"
#include "paxos/verdict.h"
#include "quorate/machine.h"
#include "quorate/options.h"

namespace paxos::service {

// Has all servers save their state at one slot, and compares the checksums [C4]. Check AreAllSame
// of the result, and print Describe of it. A server that differs stops answering. It takes what
// Backup takes, and two servers to find anything. ErrorReason::kNotComparable: equal states of the
// machine may have different snapshots, as with an unordered container, or the leader cannot save
// its state.
Result<StateComparison> Verify(const ClientOptions& options);

struct BackupInfo {
  CommandIndex last_index{};  // of the commands that it includes
  std::uint64_t bytes = 0;    // of the state
  // How the name of a cluster must end that is restored from it, as in "+backup-812-3735928559".
  std::string tag{};
};

// Saves a state with every call that was answered before, from the first of `options.servers` that
// gives it. The cluster serves meanwhile, and needs a majority. The file is whole and durable, or
// `path` is as it was. With TLS it takes the certificate of a server, or of the user admin.
// A server has ten minutes to write its state down, but may not be silent for one of them. It has
// `options.timeout` for each other answer.
Result<BackupInfo> Backup(const ClientOptions& options, const std::string& path);
// Checks all of the file. kDamaged: it is not whole, is padded, or is no backup.
Result<BackupInfo> CheckBackup(const std::string& path);
// Also proves that Restore can use it: loads it into `machine`, which is used up. A machine on disk
// loads into TMPDIR, and kOverloaded says that this has failed. Of `options`, only `machine_level`
// and `tuning.sessions` are read.
Result<BackupInfo> CheckBackup(const std::string& path, std::unique_ptr<ServiceMachine> machine,
                               const ServiceOptions& options = {});

// In place of Service::Init: makes the directory of a founder of a new cluster, which begins with
// the backup's state. The cluster's name must end in BackupInfo::tag. So founders with different
// backups refuse each other, as do the servers and clients of the old cluster [N1].
//
// The backup's sessions expire after their TTLs. Log time and command indexes go on from the
// backup's. Fences and the positions of events lie above all of the old cluster's. After a failure
// or a crash it can be repeated, like Service::Init.
Status Restore(const ServiceOptions& options, const Founding& founding, const std::string& path,
               std::unique_ptr<ServiceMachine> machine);

struct SalvageOptions {
  // Goes on although a source that is damaged, or whose state may be wrong, may have had later
  // calls. Of one source alone, it also takes the state for which its server was stopped.
  bool accepts_loss = false;
};

struct SalvageInfo {
  BackupInfo backup{};
  Ballot ballot{};                         // in which the state's last entry was first proposed
  Slot end{};                              // the state's last slot
  Slot chosen{};                           // how far the server knew the log to be chosen
  std::vector<std::string> warnings{};     // what else may be missing or wrong
  std::string source{};                    // the directory or backup that was taken
  std::vector<std::string> passed_over{};  // each other one, and why
};

// Writes the newest sound state of `sources` as a backup for Restore, when a majority is gone for
// good. Give it all that is left: directories of stopped servers, backups, and files that it has
// written elsewhere. They are not changed. Print Describe of the result. The state's last calls may
// never have been answered. One that has differed or forked is taken only if it is given alone.
//
// It works around damage with the parts that are whole, and makes a machine for each try. A machine
// on disk needs room for two databases in TMPDIR. The file is whole and durable, or not there.
// Of `options`, only `machine_level` and `tuning.sessions` are read.
// kDamaged: no state is left, or it takes `accepts_loss`, as the message says. kConflict: `path`
// exists, or the sources are of different clusters. kNotFound: a source is missing or has no state.
// The other errors are those of Examine.
Result<SalvageInfo> Salvage(const ServiceOptions& options, const std::vector<std::string>& sources,
                            const std::string& path,
                            const std::function<std::unique_ptr<ServiceMachine>()>& make_machine,
                            const SalvageOptions& salvage = {});
// Salvage with `options.directory` as the only source.
Result<SalvageInfo> Salvage(const ServiceOptions& options, const std::string& path,
                            const std::function<std::unique_ptr<ServiceMachine>()>& make_machine,
                            const SalvageOptions& salvage = {});
// What the backup has and what may be missing, in a few lines for people.
std::string Describe(const SalvageInfo& info);

struct DirectoryInfo {
  MemberInfo self{};
  std::vector<MemberInfo> members{};  // as far as its log knows
  Slot snapshot{};                    // 0: it has none
  Slot chosen{};
  std::uint64_t log_bytes = 0;
  bool is_removed = false;              // from the cluster
  std::vector<std::string> warnings{};  // that a start would log
  std::uint32_t tried_level = 0;        // up to which OnNewLevel was tried; 0: no migration is due
  ServerVerdict verdict{};              // kStopped if nothing is wrong
};

// Checks all data and replays the log as a start does, without changing the directory. Errors have
// advice. kForeign: it takes another program. kUnavailable: a server runs on it. kOverloaded: the
// scratch folder in TMPDIR has failed, which says nothing about the directory. A machine on disk
// opens its database, and may finish a load that was interrupted. What it replays is not committed.
//
// Run it with a new program before an upgrade: it finds calls that this cannot read [U2], and tries
// its OnNewLevel on the database, without a commit.
Result<DirectoryInfo> Examine(const ServiceOptions& options,
                              std::unique_ptr<ServiceMachine> machine);
// In a few lines, for people.
std::string Describe(const DirectoryInfo& info);

namespace detail {
class Surveyor;
}

// A replica changes its host.
struct ReplicaMove {
  std::string group{};
  std::string from{};              // empty: the group grows
  std::string to{};                // the same as `from`: the replica is repaired
  bool adds_read_replica = false;  // without `from`: the new member does not vote
  friend bool operator==(const ReplicaMove&, const ReplicaMove&) = default;
};

// Where new groups go: each to those of the hosts that have the fewest replicas.
struct Placement {
  std::vector<std::string> hosts{};
  std::size_t replicas = 3;
};

// For AdminClient::Restore.
struct Restoration {
  // A folder that AdminClient::BackUp has written, or that has a file GROUP.backup for each group.
  // A replica that is left is taken in place of its group's backup if it is newer. Empty: there is
  // no backup. Or one file, which is taken whatever else is left.
  std::string path{};
  // Empty: all that are lost. A group that is named must be lost or deleted.
  std::vector<std::string> groups{};
  // As in Placement. A group goes to its old hosts, if all of them can take it.
  std::vector<std::string> hosts{};
  std::size_t replicas = 0;  // 0: as many as the group had, or 3 if the backup does not say
  // The names or addresses of hosts that do not answer, and that you know to be stopped. Any other
  // silent host makes the call fail, since a group that is only cut off goes on serving.
  std::vector<std::string> gone{};
  // The groups are a copy, as for a drill. The fleet of the backup is neither asked nor told.
  bool is_copy = false;
  // Fences and command indexes go on from a million times this. 0: the time of day, in seconds
  // since 1970. It must be above that of each earlier restore of the group.
  std::uint64_t epoch = 0;
  // Otherwise a group is refused if a replica or a backup that may have later calls cannot be
  // read, is cut short by damage, or may have a wrong state.
  bool accepts_loss = false;
};

// Operates running hosts (host.h) and services from outside, without their state machine.
// quoratectl is a command line for this class, and docs/embed/operate.md shows both at work.
//
//   auto admin = *AdminClient::Make({.servers = "10.0.0.1:7201", .tls = "tls/admin"});
//   admin->Create({"shard-0", "shard-1"});
//   admin->Drain("c");
//
// Each call names a goal, finds out what is missing, and waits until that is done. It keeps no
// record of its own, so after any failure or interruption, make the same call again. Several may
// run at once. A new replica catches up before the old one leaves, and a step that would leave no
// working majority is refused.
//
// Create, Restore, Delete and Abandon take turns: the second waits for `options.timeout`, and then
// fails. A handover or a change of members may take three times that timeout. A new replica may go
// 60 times as long without progress, since a snapshot shows none until all of it has arrived. When
// a wait runs out, the call fails, but the change may still complete.
//
// Any thread may call it, but no callback and no state machine. The errors:
//   kTimeout          No server answers.
//   kUnavailable      A host or a majority is missing, or a step makes no progress. Try later.
//   kNotFound         There is no such group, host or member.
//   kConflict         The step was refused, and the message says why.
//   kDamaged          A group is lost, or two have one name (Survey::mismatches).
//   kForeign          A host is too old for the call.
//   kNotPermitted     The certificate is not an administrator's, or does not name the group.
//   kInvalidArgument  A name is malformed, or a host has no factory.
// If some groups fail, the others are done all the same. Each failure is logged, and one returned.
// After eight time-outs in a row at one host, the rest is not tried there.
class AdminClient {
 public:
  using Names = std::vector<std::string>;
  using Moves = std::vector<ReplicaMove>;

  // `options.servers` are addresses for clients. Other hosts are found as members of their groups,
  // so list at least the hosts that have no group yet. `options.tls` has a certificate of the user
  // admin. `options.timeout` is how long to wait for a host or a leader, and `options.log` is told
  // the progress. `options.cluster` names the group to ask for at servers that cannot list theirs.
  static Result<std::unique_ptr<AdminClient>> Make(const ClientOptions& options);
  ~AdminClient();
  AdminClient(const AdminClient&) = delete;
  AdminClient& operator=(const AdminClient&) = delete;

  // ---- for any Service or Host
  // Asks all servers. It needs no leader, and fails only if none answers.
  [[nodiscard]] Result<Survey> TakeSurvey() const;
  // For Verify and Backup (admin.h), or a Client. They must not be used beyond this object.
  [[nodiscard]] Result<ClientOptions> OptionsOf(const Survey& survey,
                                                const std::string& group) const;
  struct BackupFile {
    std::string path{};
    BackupInfo info{};
  };
  struct Backups {
    std::map<std::string, BackupFile> files{};  // that were written, by group
    Status status{};
  };
  // Saves all groups into a folder, with a list of them and the register. With `group`, or for lone
  // services, `path` may also be a file. It does not replace the backup of another group that has
  // had the name: kConflict, or if that group has ended, the old file is kept beside the new one.
  // A file that no list names is kept too, or is a kConflict if it has more commands than the
  // group. The list of a single file is FILE.list.
  Backups BackUp(const std::string& path, const std::string& group = {}) const;
  // As in Client, with a sentence that says what is true then. Remove is ok if no member has that
  // name.
  Result<std::string> HandOver(const std::string& group, const std::string& to);
  Result<std::string> Remove(const std::string& group, const std::string& member);
  // While the machine level is held, a new version of the program runs without its new calls and
  // fields, and the former version can come back. An empty `group` stands for all. Both return the
  // groups.
  Result<Names> HoldLevel(const std::string& group = {});
  Result<Names> ReleaseLevel(const std::string& group = {});
  // For members that differ: all go on with the state of `member`, and drop their own. It needs a
  // majority, but no leader. Members that are down follow when they are back.
  Result<std::string> Keep(const std::string& group, const std::string& member);

  // ---- The hosts that get a replica need a factory. An empty list of hosts stands for all that
  // have one, except those that were drained. Each call returns what it had to do.
  // Founds the groups that do not exist, and waits until they serve. Others stay where they are.
  // All hosts must answer, since a silent one may have such a group. It refuses a name whose group
  // is lost. A group that a host refuses leaves nothing on the others.
  Result<Names> Create(const Names& groups, const Placement& placement = {});
  // Founds lost groups anew under their names, each with the newest sound state that its backup
  // and its replicas have. The log says which. What is left of the old ones is set aside, also on
  // hosts that come back later. Their sessions end. An old group is given up only after each
  // founder has loaded the state on trial, which a machine on disk skips if TMPDIR is full. A host
  // restarts a replica in order to salvage it.
  Result<Names> Restore(const Restoration& restoration);
  // Ends groups, whether they serve or are lost, and sets their replicas aside. The names can be
  // created again. Of twins, `instance` picks the one, as Survey::mismatches names it.
  Result<Names> Delete(const Names& groups, const std::string& instance = {});
  // As Delete, for a group that cannot serve. Erase keeps its directories unless it is named.
  enum class Loss : std::uint8_t {
    kFounder,   // it has never served, and waits for a founder that is gone for good
    kMajority,  // it may have served, and is given up
  };
  Result<Names> Abandon(const std::string& group, Loss loss = Loss::kFounder);
  // Makes the hosts of several fleets one for good. A name that one has retired is then retired in
  // all. Until then, the calls that found, end, move or retire fail with kConflict if they find
  // hosts of two fleets. Only Delete of one instance works, and tells only that instance's fleet.
  Result<std::string> MergeFleets();
  // A read replica stays one. A voter keeps its priority as leader.
  Result<Moves> Move(const ReplicaMove& move);
  // Moves all replicas of a host, dead or alive, to those of `to` that have the fewest. With one
  // new host in `to`, this replaces the host.
  Result<Moves> Drain(const std::string& host, const Names& to = {});
  // Moves voters until the hosts have equally many, give or take one.
  Result<Moves> Balance(const Names& hosts = {});
  // Makes a running host a working member of all groups that list it. A replica that is missing,
  // has failed, has forked or differs joins anew, and its old directory is set aside. If the host
  // has new addresses, the groups store them, also if all hosts have moved.
  Result<Moves> Repair(const std::string& host);
  // Erases the directories that a host has set aside. It is refused for a group that has no leader,
  // since its data may be needed to salvage it, unless it was deleted or is among `even_if_lost`.
  Result<Names> Erase(const std::string& host, const Names& even_if_lost = {});

  // ---- For good: all hosts refuse each certificate with that name, and end its connections. It
  // takes a certificate that names all groups. kUnavailable: those that answer have obeyed, and
  // tell the others when they are back. The host must have been drained.
  // kInvalidArgument: no group lists the name, and no host has seen its certificate since its
  // start. Without TLS, a retired host is only given no replica, and is no longer looked for.
  enum class IfUnknown : std::uint8_t { kRefuse, kRetire };
  Result<std::string> RetireHost(const std::string& host,
                                 IfUnknown if_unknown = IfUnknown::kRefuse);
  // Not the user admin.
  Result<std::string> RetireUser(const std::string& user,
                                 IfUnknown if_unknown = IfUnknown::kRefuse);

 private:
  explicit AdminClient(std::unique_ptr<detail::Surveyor> surveyor);

  std::unique_ptr<detail::Surveyor> surveyor_;
};

struct Setup;

namespace detail {
struct LaunchOptions;
BackupInfo BackupInfoOf(const SnapshotInfo& snapshot);
std::uint32_t ChecksumOf(const SnapshotInfo& backup);
bool EndsInBackupTag(const std::string& cluster);
std::string WithoutBackupTag(const std::string& cluster);
// Restore. With an epoch (epoch.h), the name needs no tag, and the backup's sessions are dead.
struct Origin;
Status RestoreIn(const Origin& origin, const LaunchOptions& options, const Founding& founding,
                 const std::string& path, std::unique_ptr<ServiceMachine> machine);
// With the addresses of ServiceOptions::moved.
Result<Setup> WithMoves(const LaunchOptions& options, Setup setup);
}  // namespace detail

}  // namespace paxos::service

namespace quorate {
using paxos::service::AdminClient;
using paxos::service::Backup;
using paxos::service::BackupInfo;
using paxos::service::CertificateRequest;
using paxos::service::CheckBackup;
using paxos::service::Describe;
using paxos::service::DirectoryInfo;
using paxos::service::Examine;
using paxos::service::GroupInfo;
using paxos::service::Holder;
using paxos::service::HostInfo;
using paxos::service::InstanceKey;
using paxos::service::IssueCertificate;
using paxos::service::Mismatch;
using paxos::service::Placement;
using paxos::service::ReplicaInfo;
using paxos::service::ReplicaMove;
using paxos::service::Restoration;
using paxos::service::Restore;
using paxos::service::Salvage;
using paxos::service::SalvageInfo;
using paxos::service::SalvageOptions;
using paxos::service::Survey;
using paxos::service::Verify;
}  // namespace quorate
