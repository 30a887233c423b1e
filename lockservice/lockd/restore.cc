// restore: the disk of a node whose cluster goes on from a backup (S24).
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <string>
#include <utility>

#include "lockservice/cluster_file/cluster_file.h"
#include "lockservice/cluster_file/first_number.h"
#include "lockservice/lockd/directory/serial.h"
#include "lockservice/lockd/lockd.h"
#include "lockservice/lockd/new_disk.h"
#include "lockservice/saved_state.h"
#include "paxos/session/table.h"
#include "service/files/ancestor.h"
#include "service/program/program.h"
#include "service/tools/stored_state.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::SnapshotInfo;
using paxos::Status;
using std::chrono::milliseconds;

namespace {

std::string InWords(std::chrono::seconds time) {
  if (time < std::chrono::minutes{2}) return std::to_string(time.count()) + " s";
  return std::to_string(std::chrono::ceil<std::chrono::minutes>(time).count()) + " min";
}

// A client of the old cluster may believe that it holds a lock until its session would have ended.
Status CheckNobodyBelieves(const RestoreFlags& flags) {
  const paxos::Duration safe =
      paxos::SessionTableOptions{}.drift.Lengthen(milliseconds{flags.longest_ttl_ms});
  const paxos::Duration stopped{milliseconds{flags.stopped_for_ms}};
  if (stopped >= safe) return Status::Ok();
  return {ErrorCode::kUnavailable,
          "clients of the old cluster may still believe that they hold locks, for " +
              InWords(std::chrono::ceil<std::chrono::seconds>(safe - stopped)) +
              " more: wait so long, and say with --stopped-for how long ago the last of its "
              "servers stopped. If you know the longest TTL that any session or lease had, "
              "--longest-ttl "
              "shortens this"};
}

// What it says of the old cluster must agree with what the new one is told.
Status CheckBackup(const RestoreFlags& flags, const SavedState& backup, const ClusterFile& file) {
  if (backup.longest_ttl > milliseconds{flags.longest_ttl_ms} && !flags.abandons_longer_ttls) {
    return {ErrorCode::kInvalidArgument,
            "the backup has a session or a lease with a TTL of " +
                InWords(std::chrono::ceil<std::chrono::seconds>(backup.longest_ttl)) +
                ", with the allowance for clocks: --longest-ttl must be at least that. To go on "
                "sooner, stop the clients with "
                "such TTLs, and add --abandon-longer-ttls"};
  }
  const std::uint64_t first =
      file.BeginsAtItsEpoch() ? FirstOfEpoch(file.epoch) : FirstNumberOf(file, file.made);
  if (backup.LastNumber() < first) return Status::Ok();
  return {ErrorCode::kInvalidArgument,
          "the new cluster might repeat tokens of the backup: make the cluster file with `lockd "
          "genesis --from BACKUP`"};
}

// The nodes of a cluster must begin alike, so its file says which backup they begin with.
Status CheckIsTheNamedBackup(const SavedState& backup, const ClusterFile& file) {
  if (backup.id() == (file.backup & ~detail::kRenumbersKeys)) return Status::Ok();
  if (file.backup != 0)
    return {ErrorCode::kInvalidArgument,
            "--from must name the backup that `lockd genesis --from` was given"};
  return {ErrorCode::kInvalidArgument, "the backup has " + backup.DurableInWords() +
                                           ", which every node must begin with: make the cluster "
                                           "file with `lockd genesis --from BACKUP`"};
}

// The log begins behind slot 1, for which this state stands. A backup without anything durable
// leaves no trace in it, so each node may be restored from another one of those.
SnapshotInfo FirstSnapshot(const ClusterFile& file, const SavedState& backup) {
  SnapshotInfo first{paxos::Slot{1}};
  if (file.BeginsAtItsEpoch())
    first.position.last_index = paxos::CommandIndex{FirstOfEpoch(file.epoch)};
  first.position.levels.core = paxos::kSnapshotLevel;
  if (backup.id() == 0) return first;
  first.position.levels.machine = backup.durable->LevelOfCopy();
  first.position.log_time = backup.snapshot.position.log_time;
  return first;
}

std::string FirstState(const ClusterFile& file, const SavedState& backup) {
  if (!file.BeginsAtItsEpoch()) return detail::StateBeforeOpening(backup, std::max(file.epoch, 1U));
  const Token token{FirstOfEpoch(file.epoch)};
  const paxos::CommandIndex index{token.value()};
  if (backup.id() == 0) return StateFrom(token);
  if ((file.backup & detail::kRenumbersKeys) == 0) return StateFrom(token, index, backup);
  return detail::RenumberedStateFrom(token, index, backup);
}

Status MakeDirectory(const RestoreFlags& flags, const NewDisk& plan, const SavedState& backup) {
  return MakeNotedDisk(flags.cluster_file, plan, flags.directory, [&](const std::string& draft) {
    Status noted = flags.backup.empty()
                       ? Status::Ok()
                       : paxos::service::detail::NoteAncestor(draft, backup.snapshot);
    if (!noted.ok() || !plan.file.BeginsWithSnapshot()) return noted;
    const std::string state = FirstState(plan.file, backup);
    const SnapshotInfo first = Describe(FirstSnapshot(plan.file, backup), state);
    return paxos::service::detail::StoreFirstState(draft, plan.identity, first,
                                                   paxos::StateSource(state));
  });
}

}  // namespace

ExitCode Restore(const RestoreFlags& flags) {
  const paxos::Result<NewDisk> plan = PlanDisk(flags.cluster_file, flags.name);
  if (!plan.has_value()) return Complain(plan.error());
  if (plan->file.made == 0 && !plan->file.IsForRestore()) {
    return Complain({ErrorCode::kInvalidArgument,
                     "cluster file " + flags.cluster_file +
                         " is not for a restored cluster: make a new one with `lockd genesis`"});
  }
  const paxos::Result<SavedState> backup =
      flags.backup.empty() ? SavedState{} : ReadBackup(flags.backup);
  if (!backup.has_value()) return Complain(backup.error());
  if (Status unfit = CheckBackup(flags, *backup, plan->file); !unfit.ok()) return Complain(unfit);
  if (Status other = CheckIsTheNamedBackup(*backup, plan->file); !other.ok())
    return Complain(other);
  if (Status late = CheckNobodyBelieves(flags); !late.ok()) return Complain(late);
  const Status is_first = CheckIsFirstDisk(flags.cluster_file, *plan, flags.directory);
  if (!is_first.ok() && !flags.again) return Complain(is_first);
  if (Status made = MakeDirectory(flags, *plan, *backup); !made.ok()) return Complain(made);
  if (backup->longest_ttl > milliseconds{flags.longest_ttl_ms}) {
    ErrorLines().Write(
        "lockd: warning: clients with a TTL above --longest-ttl may still believe in their locks");
  }
  const std::string kept =
      backup->id() == 0 ? "no lock is held" : "it begins with " + backup->DurableInWords();
  std::printf("%s is the disk of %s: tokens continue above those of the old cluster, and %s\n",
              flags.directory.c_str(), flags.name.c_str(), kept.c_str());
  if (backup->id() != 0)
    std::puts(
        "Durable locks and values are as the backup has them: those taken or written since are "
        "lost");
  std::puts(
      "Min-holds and lock-delays have ended, so a job that runs once per period can run once more; "
      "only a durable lock keeps its own min-hold");
  return ExitCode::kOk;
}

}  // namespace lockservice
