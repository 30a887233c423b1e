// salvage: a backup from the directory of a stopped server, for a cluster that has lost its
// majority. `lockd restore` takes it like any other, and so protects the tokens in the same way.
#include "net/service/admin/salvage.h"

#include <cstdio>

#include "lockservice/cluster_file/join_file.h"
#include "lockservice/lockd/directory/advice.h"
#include "lockservice/lockd/directory/notes.h"
#include "lockservice/lockd/lockd.h"
#include "lockservice/objects/lock_table.h"
#include "lockservice/program.h"
#include "lockservice/saved_state.h"
#include "paxos/session/table.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Status;

namespace {

Status WithLockTable(const paxos::service::detail::MachineUse& use) {
  LockTable locks(LockTableOptions{});
  paxos::SessionTable sessions(paxos::SessionTableOptions{}, locks);
  return use(sessions);
}

Status WithDoctor(const Status& why, const std::string& directory) {
  if (why.code() != ErrorCode::kDamaged && why.code() != ErrorCode::kNotFound) return why;
  return why.WithMessage(why.message() + ". `lockd doctor " + ShellWord(directory) + "` says more");
}

void SayWhatComesNext(const SalvageFlags& flags, const paxos::service::SalvageInfo& info,
                      const SavedState& backup) {
  const paxos::CommandIndex last = info.backup.last_index;
  const std::string text =
      flags.out + ": the state after command " + ShortText(last) + ", with " +
      backup.DurableInWords() + "\n" + paxos::service::detail::DescribeRank(info) +
      "Make sure that no server of the old cluster ever starts again. "
      "Then, with an epoch above that of every cluster before:\n  lockd genesis --epoch " +
      std::to_string(EpochOf(last.value()) + 1) + " --from " + ShellWord(flags.out) +
      " --out NEW.json --node NAME=PEER,CLIENT ...\n  lockd restore --cluster NEW.json --name NAME "
      "--dir NEW_DIR --from " +
      ShellWord(flags.out) + " --stopped-for TIME\n";
  std::fputs(text.c_str(), stdout);
}

}  // namespace

ExitCode Salvage(const SalvageFlags& flags) {
  if (paxos::service::detail::IsDirectoryOfService(flags.directory)) {
    return Complain({ErrorCode::kForeign,
                     flags.directory +
                         " belongs to a program that embeds the library, and only that program "
                         "can read its state: let it call Salvage (quorate/admin.h)"});
  }
  const paxos::Result<JoinFile> joined = ReadJoinFile(JoinedPath(flags.directory));
  const auto info = paxos::service::detail::SalvageInto(
      flags.out, {.directory = flags.directory,
                  .genesis = joined ? std::optional(joined->genesis) : std::nullopt,
                  .machine_level = kLockTableLevel,
                  .with_machine = WithLockTable,
                  .options = {.accepts_loss = flags.accepts_loss},
                  .loss_option = "--accept-loss"});
  if (!info.has_value()) return Complain(WithDoctor(info.error(), flags.directory));
  for (const std::string& warning : info->warnings)
    ErrorLines().Write("lockd: warning: " + warning);
  const paxos::Result<SavedState> backup = ReadBackup(flags.out);
  if (!backup.has_value()) return Complain(backup.error());
  SayWhatComesNext(flags, *info, *backup);
  return ExitCode::kOk;
}

}  // namespace lockservice
