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
#include <memory>
#include <string>
#include <vector>

#include "net/service/options.h"
#include "paxos/compare/comparison.h"
#include "paxos/session/service_machine.h"
#include "paxos/snapshots/snapshot.h"
#include "paxos/verdict.h"

namespace paxos::service {

// Has all servers save their state at one slot, and compares the checksums [C4]. Check AreAllSame
// of the result, and print Describe of it. A server that differs is not stopped. It takes what
// Backup takes. ErrorReason::kNotComparable: equal states of the machine may have different
// snapshots, as with an unordered container, or the leader cannot save its state.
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
// A server has ten minutes to write its state down, and `options.timeout` for each other answer.
Result<BackupInfo> Backup(const ClientOptions& options, const std::string& path);
// Checks all of the file. kDamaged: it is not whole, or no backup.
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
// backup's, so the new cluster repeats those that the old one has reached since. After a failure
// or a crash it can be repeated, like Service::Init.
Status Restore(const ServiceOptions& options, const Founding& founding, const std::string& path,
               std::unique_ptr<ServiceMachine> machine);

struct SalvageOptions {
  // Also takes a state that damage has cut short, or that of a server that was stopped for a wrong
  // state. Try the other directories without it first.
  bool accepts_loss = false;
};

// Of several, use the one with the highest ballot, and then the highest BackupInfo::last_index.
// Pass over one that ends before a slot that another knows to be chosen. If that leaves none, use
// the one that ends last.
struct SalvageInfo {
  BackupInfo backup{};
  Ballot ballot{};  // the highest in which the server has accepted or learned an entry
  Slot end{};       // the state's last slot
  Slot chosen{};    // how far the server knew the log to be chosen
  std::vector<std::string> warnings{};  // what else may be missing or wrong
};

// Makes a backup for Restore of the directory of one stopped server, when a majority is gone for
// good. The directory is not changed. The server may have lagged, and its last calls may never have
// been answered, so salvage each directory that is left, and print Describe of the result.
//
// It works around damage with the parts that are whole, and makes a machine for each try. The
// database of a machine on disk is copied to TMPDIR. The file is whole and durable, or not there.
// kDamaged: no state is left, or it takes `accepts_loss`, as the message says. kConflict: `path`
// exists. kNotFound: the directory has no state. The other errors are those of Examine.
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

struct Setup;

namespace detail {
BackupInfo BackupInfoOf(const SnapshotInfo& snapshot);
std::uint32_t ChecksumOf(const SnapshotInfo& backup);
bool EndsInBackupTag(const std::string& cluster);
std::string WithoutBackupTag(const std::string& cluster);
// Restore. With an epoch (epoch.h), the name needs no tag, and the backup's sessions are dead.
struct Origin;
Status RestoreIn(const Origin& origin, const ServiceOptions& options, const Founding& founding,
                 const std::string& path, std::unique_ptr<ServiceMachine> machine);
// With the addresses of ServiceOptions::moved.
Result<Setup> WithMoves(const ServiceOptions& options, Setup setup);
}  // namespace detail

}  // namespace paxos::service
