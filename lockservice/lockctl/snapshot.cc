// snapshot: backups of the whole service, and what is in one.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <system_error>

#include "lockservice/cluster_file/cluster_file.h"
#include "lockservice/guard/guard_file.h"
#include "lockservice/lockctl/backup/download.h"
#include "lockservice/lockctl/command.h"
#include "lockservice/lockctl/format.h"
#include "lockservice/saved_state.h"
#include "lockservice/server/log_share.h"
#include "storage/snapshots/snapshot_file.h"

namespace lockservice {
namespace {

namespace json = boost::json;
using paxos::ErrorCode;
using paxos::SnapshotInfo;
using paxos::Status;

constexpr CommandHelp kSnapshotHelp = {
    .name = "snapshot",
    .summary = "Back up the state of the servers, or look into a backup",
    .usage = "save|show FILE",
    .text =
        R"(save copies the state of a running cluster into FILE. It includes everything that was acknowledged
before. One server saves its state for this, and serves on meanwhile. An older backup in FILE is
replaced once the new one is whole, but one of another cluster is kept as FILE+backup-...
`lockd restore` brings back the durable locks and the values of FILE, and checks that a new
cluster's tokens go on above the old ones. Sessions are not brought back, nor the locks and values
that end with them. FILE may be a pipe, and - is standard output; after a failure, what has gone
there is no backup, so check the exit code.
show says what is in FILE, and whether it is whole. It needs no server.)",
    .examples = R"(lockctl snapshot save /backup/locks-$(date +%F)
set -o pipefail; lockctl snapshot save - | gzip >locks.gz
lockctl snapshot show /backup/locks-2026-12-24)",
    .exit_codes =
        R"(0 done; 64 usage, or FILE is there and is no backup; 65 FILE is damaged, or no backup; 66 no such
file or directory; 69 no server gave its state; 74 the disk failed; 76 FILE is of a later version;
77 no permission)",
};

// People see how far a long copy is; a log file need not.
class TransferProgress {
 public:
  void operator()(std::uint64_t at, std::uint64_t of) {
    const auto now = std::chrono::steady_clock::now();
    if (at == of || now < next_) return;
    next_ = now + std::chrono::seconds{1};
    Say(SizeText(at) + " of " + SizeText(of));
  }

 private:
  std::chrono::steady_clock::time_point next_ =
      std::chrono::steady_clock::now() + std::chrono::seconds{2};
};

// Also by a name such as /dev/stdout.
bool IsStandardOutput(const std::string& path) {
  struct stat named {};
  struct stat out {};
  if (path == "-") return true;
  if (lstat(path.c_str(), &named) != 0 || S_ISREG(named.st_mode)) return false;
  return stat(path.c_str(), &named) == 0 && fstat(STDOUT_FILENO, &out) == 0 &&
         named.st_dev == out.st_dev && named.st_ino == out.st_ino;
}

bool IsPipe(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::is_fifo(path, ignored);
}

// An older backup may be replaced, so that a job can always write to the same name.
Status CheckMayWrite(const std::string& path) {
  if (IsStandardOutput(path) && isatty(STDOUT_FILENO) != 0)
    return {ErrorCode::kInvalidArgument, "a backup cannot go to a terminal: name a file or a pipe"};
  if (IsStandardOutput(path) || IsPipe(path)) return Status::Ok();
  std::error_code error;
  const auto kind = std::filesystem::symlink_status(path, error).type();
  if (kind == std::filesystem::file_type::not_found) return Status::Ok();
  if (kind != std::filesystem::file_type::regular)
    return {ErrorCode::kInvalidArgument, path + " is there, and is not an ordinary file or a pipe"};
  if (std::filesystem::file_size(path, error) == 0) return Status::Ok();
  const auto there = paxos::storage::SnapshotReader::Open(path);
  if (there.has_value()) return Status::Ok();
  return {ErrorCode::kInvalidArgument,
          path + " is there, and is no backup: remove it first, or take another name"};
}

paxos::Result<SnapshotInfo> SaveTo(const Settings& settings, const std::string& path) {
  if (IsStandardOutput(path))
    return StreamState(settings, STDOUT_FILENO, "stdout", TransferProgress());
  if (!IsPipe(path)) return DownloadState(settings, path, TransferProgress());
  const Fd reader(open(path.c_str(), O_WRONLY | O_CLOEXEC));
  if (reader.get() < 0) return paxos::storage::SystemFailure("open", path, errno);
  return StreamState(settings, reader.get(), path, TransferProgress());
}

int Save(const Settings& settings, const std::string& path) {
  if (settings.endpoints.empty())
    return Fail(ExitCode::kUsage,
                "snapshot: which servers? Say --endpoints HOST:PORT,... or set LOCK_ENDPOINTS");
  if (Status may = CheckMayWrite(path); !may.ok()) return Fail(ExitCode::kUsage, may.message());
  const auto saved = SaveTo(settings, path);
  if (!saved.has_value() && saved.error().code() == ErrorCode::kUnavailable)
    return Fail(ExitCode::kUnreachable, "no server gave its state: " + saved.error().message());
  if (!saved.has_value() && saved.error().code() == ErrorCode::kNotPermitted)
    return Fail(ExitCode::kNotPermitted, "nothing is saved: " + saved.error().ToString());
  if (!saved.has_value())
    return Fail(ExitCodeOf(saved.error()), "nothing is saved: " + saved.error().message());
  const std::string done = "saved after command " + ShortText(saved->position.last_index) + ", " +
                           SizeText(saved->bytes) + " of state";
  if (IsStandardOutput(path))
    Say(done);
  else if (settings.format == OutputFormat::kJson)
    PrintJson(json::object{
        {"file", path}, {"applied", saved->position.last_index.value()}, {"bytes", saved->bytes}});
  else
    std::printf("%s: %s\n", path.c_str(), done.c_str());
  return 0;
}

int ShowBackup(const Settings& settings, const std::string& path) {
  if (std::error_code ignored; std::filesystem::is_directory(path, ignored))
    return Fail(ExitCode::kUsage, path + " is a directory: name the file of a backup");
  if (path == "-" || IsPipe(path))
    return Fail(ExitCode::kUsage, "a backup cannot be read from a pipe: write it to a file first");
  const auto saved = ReadBackup(path);
  if (!saved.has_value()) return Fail(ExitCodeOf(saved.error()), saved.error().message());
  const SnapshotInfo& snapshot = saved->snapshot;
  const Totals& totals = saved->totals;
  const std::uint32_t epoch = EpochOf(snapshot.position.last_index.value());
  if (settings.format == OutputFormat::kJson) {
    json::object object = {{"file", path}, {"bytes", snapshot.bytes}, {"epoch", epoch}};
    AddId(object, "applied", snapshot.position.last_index.value());
    AddId(object, "last_token", totals.last_token.value());
    object["sessions"] = totals.sessions;
    object["longest_ttl_ms"] = saved->longest_ttl.count();
    object["locks_held"] = totals.locks_held;
    object["waiting"] = totals.waiting;
    object["durable_locks"] = std::get<Totals>(saved->durable->Answer(GetTotals{})).locks_held;
    object["durable_values"] = saved->durable->value_count();
    PrintJson(object);
    return 0;
  }
  std::printf(
      "a state of %s, whole, of a cluster of epoch %s, after command %s\n"
      "locks held: %s; waiting: %s; newest token: %s\n"
      "sessions: %s; longest TTL of a session or lease: %s\n",
      SizeText(snapshot.bytes).c_str(), std::to_string(epoch).c_str(),
      ShortText(snapshot.position.last_index).c_str(), std::to_string(totals.locks_held).c_str(),
      std::to_string(totals.waiting).c_str(), ShortText(totals.last_token).c_str(),
      std::to_string(totals.sessions).c_str(), HumanDuration(saved->longest_ttl).c_str());
  std::printf("a restore brings back %s\n", saved->DurableInWords().c_str());
  return 0;
}

Reader ActionInto(std::string& action) {
  return [&action](const std::string& word) {
    action = word;
    if (word == "save" || word == "show") return Status::Ok();
    if (word == "restore")
      return Status(ErrorCode::kInvalidArgument, "servers do that: see `lockd restore --help`");
    return Status(ErrorCode::kInvalidArgument, "\"" + word + "\" is neither save nor show");
  };
}

}  // namespace

Command SnapshotCommand() {
  struct Words {
    std::string action{};
    std::string file{};
  };
  Command command(kSnapshotHelp);
  const auto words = std::make_shared<Words>();
  command.AddOperand("ACTION", "save or show", ActionInto(words->action));
  command.AddOperand("FILE", "The backup", FileInto(words->file));
  command.MayNeedServer();
  command.Does([words](const Settings& settings) {
    return words->action == "save" ? Save(settings, words->file)
                                   : ShowBackup(settings, words->file);
  });
  return command;
}

}  // namespace lockservice
