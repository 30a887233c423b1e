// salvage: a backup from the directories and backups that are left of a cluster that has lost its
// majority. `lockd restore` takes it like any other, and so protects the tokens in the same way.
#include <cstdio>
#include <filesystem>

#include "lockservice/cluster_file/join_file.h"
#include "lockservice/lockd/directory/advice.h"
#include "lockservice/lockd/directory/notes.h"
#include "lockservice/lockd/lockd.h"
#include "lockservice/objects/lock_table.h"
#include "lockservice/saved_state.h"
#include "paxos/session/table.h"
#include "service/program/program.h"
#include "service/tools/salvage_newest.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Status;

namespace {

Status WithLockTable(const paxos::service::detail::MachineUse& use) {
  LockTable locks(LockTableOptions{});
  paxos::SessionTable sessions(paxos::SessionTableOptions{}, locks);
  return use(sessions);
}

paxos::Result<paxos::service::detail::SalvageSource> SourceOfLockd(const std::string& directory) {
  if (paxos::service::detail::IsDirectoryOfService(directory)) {
    return Status(ErrorCode::kForeign,
                  directory +
                      " belongs to a program that embeds the library, and only that program "
                      "can read its state: let it call Salvage (quorate/admin.h)");
  }
  const paxos::Result<JoinFile> joined = ReadJoinFile(JoinedPath(directory));
  return paxos::service::detail::SalvageSource{
      .directory = directory,
      .genesis = joined ? std::optional(joined->genesis) : std::nullopt,
      .machine_level = kLockTableLevel,
      .with_machine = WithLockTable};
}

Status WithDoctor(const Status& why, const std::vector<std::string>& sources) {
  std::error_code is_missing;
  if ((why.code() != ErrorCode::kDamaged && why.code() != ErrorCode::kNotFound) ||
      sources.size() != 1 || !std::filesystem::is_directory(sources.front(), is_missing))
    return why;
  return why.WithMessage(why.message() + ". `lockd doctor " + ShellWord(sources.front()) +
                         "` says more");
}

void SayWhatComesNext(const SalvageFlags& flags, const paxos::service::SalvageInfo& info,
                      const SavedState& backup) {
  const paxos::CommandIndex last = info.backup.last_index;
  const std::string text =
      flags.out + ": the state after command " + ShortText(last) + ", with " +
      backup.DurableInWords() + "\n" + paxos::service::detail::DescribeChoice(info) +
      "Make sure that no server of the old cluster ever starts again. "
      "Then:\n  lockd genesis --from " +
      ShellWord(flags.out) +
      " --out NEW.json --node NAME=PEER,CLIENT ...\n  lockd restore --cluster NEW.json --name NAME "
      "--dir NEW_DIR --from " +
      ShellWord(flags.out) + " --stopped-for TIME\n";
  std::fputs(text.c_str(), stdout);
}

}  // namespace

ExitCode Salvage(const SalvageFlags& flags) {
  const auto info = paxos::service::detail::SalvageNewest(
      flags.out, {.sources = flags.sources,
                  .open = SourceOfLockd,
                  .options = {.accepts_loss = flags.accepts_loss},
                  .loss_option = "--accept-loss"});
  if (!info.has_value()) return Complain(WithDoctor(info.error(), flags.sources));
  for (const std::string& warning : info->warnings)
    ErrorLines().Write("lockd: warning: " + warning);
  const paxos::Result<SavedState> backup = ReadBackup(flags.out);
  if (!backup.has_value()) {  // the backup of another program
    static_cast<void>(std::remove(flags.out.c_str()));
    return Complain(backup.error().Annotate("the state of " + info->source));
  }
  SayWhatComesNext(flags, *info, *backup);
  return ExitCode::kOk;
}

}  // namespace lockservice
