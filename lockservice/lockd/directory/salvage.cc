// salvage: a backup from the directory of a stopped server, for a cluster that has lost its
// majority. `lockd restore` takes it like any other, and so protects the tokens in the same way.
#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "lockservice/lockd/directory/advice.h"
#include "lockservice/lockd/directory/examine.h"
#include "lockservice/lockd/lockd.h"
#include "lockservice/program.h"
#include "lockservice/saved_state.h"
#include "storage/snapshots/snapshot_file.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Status;

namespace {

Status WhyNoState(const std::string& directory, const Examination& found) {
  const std::string doctor = ". `lockd doctor " + ShellWord(directory) + "` says more";
  if (found.condition == DiskState::kInUse)
    return {ErrorCode::kUnavailable, found.why.message() + ": stop that server first"};
  if (!found.why.ok()) return {found.why.code(), found.why.message() + doctor};
  return {ErrorCode::kNotFound, directory + " holds no state" + doctor};
}

Status WriteState(const std::string& path, const StoredState& state) {
  const auto file =
      paxos::storage::SnapshotWriter::Create(paxos::storage::FileSystem::Posix(), path);
  if (!file) return file.error();
  if (Status written = (*file)->Append(state.bytes); !written.ok()) return written;
  if (Status written = (*file)->WriteHeader(state.end); !written.ok()) return written;
  if (Status synced = (*file)->Finish(); !synced.ok()) return synced;
  return paxos::storage::FileSystem::Posix().SyncDirectory(paxos::storage::DirectoryOf(path));
}

// A file that a crash leaves has no header, and is taken for a backup by nobody.
Status WriteNewBackup(const std::string& path, const StoredState& state) {
  const int fd = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (fd < 0 && errno == EEXIST)
    return {ErrorCode::kConflict, path + " exists: give --out another name"};
  if (fd < 0) return paxos::storage::SystemFailure("create", path, errno);
  close(fd);
  Status written = WriteState(path, state);
  if (!written.ok()) unlink(path.c_str());
  return written;
}

// The command alone would favor a deposed leader's long tail, which was never chosen.
void SayWhatComesNext(const SalvageFlags& flags, const StoredState& state,
                      const SavedState& backup) {
  const paxos::CommandIndex last = backup.snapshot.position.last_index;
  const std::string text =
      flags.out + ": the state after command " + ShortText(last) + ", with " +
      backup.DurableInWords() + "\nIts ballot is " + ShortText(state.ballot) +
      ". It ends at slot " + ShortText(state.end.mark) + ", and is known to be chosen up to slot " +
      ShortText(state.chosen) +
      ".\nThis server may have been behind. Salvage every directory that is left. Use the file "
      "with the highest ballot, and of those the one with the highest command. Pass over a file "
      "that ends before a slot that another knows to be chosen.\nMake sure that no server of the "
      "old cluster ever starts again. "
      "Then, with an epoch above that of every cluster before:\n  lockd genesis --epoch " +
      std::to_string(EpochOf(last.value()) + 1) + " --from " + ShellWord(flags.out) +
      " --out NEW.json --node NAME=PEER,CLIENT ...\n  lockd restore --cluster NEW.json --name NAME "
      "--dir NEW_DIR --from " +
      ShellWord(flags.out) + " --stopped-for TIME\n";
  std::fputs(text.c_str(), stdout);
}

}  // namespace

ExitCode Salvage(const SalvageFlags& flags) {
  const Examination found = Examine(flags.directory, std::nullopt, Reading::kSalvage);
  if (!found.stored) return Complain(WhyNoState(flags.directory, found));
  if (found.stored->end.mark == paxos::Slot{})
    return Complain({ErrorCode::kNotFound, "the log in " + flags.directory + " is empty"});
  if (found.condition == DiskState::kRemoved)
    ErrorLines().Write("lockd: warning: this server was removed, and lacks all that came later");
  if (Status written = WriteNewBackup(flags.out, *found.stored); !written.ok())
    return Complain(written);
  const paxos::Result<SavedState> backup = ReadBackup(flags.out);
  if (!backup.has_value()) return Complain(backup.error());
  SayWhatComesNext(flags, *found.stored, *backup);
  return ExitCode::kOk;
}

}  // namespace lockservice
