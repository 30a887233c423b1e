#include "lockservice/lockd/directory/serial.h"

#include <spdlog/spdlog.h>

#include <filesystem>
#include <optional>
#include <sstream>
#include <system_error>

#include "net/runtime.h"
#include "service/program/program.h"
#include "storage/anchor.h"
#include "storage/files/file_system.h"
#include "storage/files/replace_file.h"
#include "storage/making.h"
#include "storage/seal.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Status;

namespace {

constexpr const char* kSerialName = "serial";

struct DiskNote {
  std::string path{};  // of the note
  std::uint32_t serial = 0;
  std::string directory{};
  bool is_readable = false;
};

// Empty if the cluster file is a pipe or the like.
std::string DiskNotePath(const std::string& cluster_file, paxos::NodeId node) {
  std::error_code error;
  const std::filesystem::path file = std::filesystem::canonical(cluster_file, error);
  if (error || !std::filesystem::is_regular_file(file, error)) return "";
  return file.string() + ".disk-" + ShortText(node);
}

std::optional<DiskNote> ReadDiskNote(const std::string& cluster_file, paxos::NodeId node) {
  DiskNote note{.path = DiskNotePath(cluster_file, node)};
  const paxos::Result<std::string> text = paxos::storage::ReadFile(note.path);
  if (!text.has_value()) {
    if (note.path.empty() || text.error().code() == ErrorCode::kNotFound) return std::nullopt;
    note.directory = "a directory whose name cannot be read";
    return note;
  }
  note.is_readable = true;
  std::istringstream line(*text);
  std::getline(line >> note.serial >> std::ws, note.directory);
  return note;
}

std::string LineOfDiskNote(std::uint32_t serial, const std::string& directory) {
  std::error_code error;
  return std::to_string(serial) + " " + std::filesystem::absolute(directory, error).string();
}

Status WriteDiskNote(const std::string& cluster_file, paxos::NodeId node, std::uint32_t serial,
                     const std::string& directory) {
  const std::string path = DiskNotePath(cluster_file, node);
  if (path.empty()) return {ErrorCode::kInvalidArgument, cluster_file + " is no regular file"};
  // The server often runs as another user than `lockd init`.
  return paxos::storage::ReplaceFile(path, LineOfDiskNote(serial, directory) + "\n", 0644);
}

void NoteNewDisk(const std::string& cluster_file, const NewDisk& disk,
                 const std::string& directory) {
  const Status noted =
      WriteDiskNote(cluster_file, disk.identity.node, ProvideSerial(directory), directory);
  if (noted.ok()) return;
  ErrorLines().Write("lockd: warning: never make a second disk for " + disk.identity.name +
                     ". It would not be refused, since this one cannot be noted beside the "
                     "cluster file: " +
                     noted.message());
}

// `lockd restore` writes the first batch itself.
bool IsAsItWasMade(const RunPlan& plan) {
  const auto anchor = paxos::storage::AnchorFile::Open(paxos::storage::FileSystem::Posix(),
                                                       plan.directory + "/anchor");
  const paxos::PersistSeq made{plan.BeginsWithSnapshot() ? 1U : 0U};
  return anchor.has_value() && (*anchor)->newest().persisted <= made;
}

}  // namespace

// It has a checksum, since the peers would refuse a healthy disk with a wrong number.
std::uint32_t ProvideSerial(const std::string& directory) {
  const std::string path = directory + "/" + kSerialName;
  const paxos::Result<std::string> stored = paxos::storage::ReadFile(path);
  if (stored.has_value())
    return paxos::storage::Unseal<std::uint32_t>(kSerialName, *stored).value_or(0U);
  if (stored.error().code() != ErrorCode::kNotFound) return 0;
  const std::uint32_t serial = static_cast<std::uint32_t>(paxos::net::DrawFromSystem()) | 1U;
  std::string sealed;
  paxos::storage::SealTo(kSerialName, serial, &sealed);
  return paxos::storage::ReplaceFile(path, sealed).ok() ? serial : 0;
}

// A directory that is a disk already is refused by whoever would make it.
Status CheckIsFirstDisk(const std::string& cluster_file, const NewDisk& disk,
                        const std::string& directory) {
  if (paxos::storage::Exists(directory + "/identity").value_or(false)) return Status::Ok();
  const std::optional<DiskNote> note = ReadDiskNote(cluster_file, disk.identity.node);
  if (!note && disk.file.made != 0) return Status::Ok();
  // [S24] Its founders may be of 0.6, so the log cannot be sure to begin at the clock.
  if (!note) {
    return {ErrorCode::kConflict,
            cluster_file +
                " is of release 0.6 or earlier, and a new cluster from it could repeat tokens. "
                "Make a new file with `lockd genesis`. Only if its cluster is being founded just "
                "now, say --again"};
  }
  // The note is that of an attempt at this very disk, which ended before its last step.
  if (note->serial != 0 && paxos::storage::detail::IsNearlyMade(directory) &&
      note->serial == ProvideSerial(directory))
    return Status::Ok();
  return {ErrorCode::kConflict,
          disk.identity.name + " has got a disk before, in " + note->directory + " (says " +
              note->path +
              "). A second disk would not know its votes, and a lock could get two holders. Check "
              "the path, and that its volume is mounted. If that disk is lost, see `lockd join "
              "--help` for --replace. For a new cluster, make a new cluster file. Only if no "
              "server has ever run on that disk, say --again"};
}

Status MakeNotedDisk(const std::string& cluster_file, const NewDisk& disk,
                     const std::string& directory,
                     const std::function<Status(const std::string& draft)>& fill) {
  return paxos::storage::detail::MakeDataDirectory(
      directory,
      {.identity = disk.identity, .genesis = disk.genesis, .fill = fill, .before_last_step = [&] {
         NoteNewDisk(cluster_file, disk, directory);
       }});
}

Status ClaimDiskNote(const std::string& cluster_file, const RunPlan& plan, std::uint32_t serial) {
  if (plan.has_joined || serial == 0) return Status::Ok();
  const std::optional<DiskNote> note = ReadDiskNote(cluster_file, plan.self.id);
  if (note && (note->serial == serial || !note->is_readable)) return Status::Ok();
  if (note && note->serial != 0 && IsAsItWasMade(plan)) {
    return {ErrorCode::kConflict,
            plan.directory + " has never run, and " + plan.self.name + " has another disk, in " +
                note->directory +
                ". Check the path, and that its volume is mounted. Only if no server has ever run "
                "on that other disk, delete " +
                note->path};
  }
  // For a disk of an earlier release. Under a service manager the place is often read-only.
  const bool is_noted = WriteDiskNote(cluster_file, plan.self.id, serial, plan.directory).ok();
  const std::string path = DiskNotePath(cluster_file, plan.self.id);
  if (!is_noted && !note && !path.empty()) {
    spdlog::warn(
        "`lockd init` would not refuse a second disk for {}, since this server cannot write {}. "
        "Make that file with this line: {}",
        plan.self.name, path, LineOfDiskNote(serial, plan.directory));
  }
  return Status::Ok();
}

}  // namespace lockservice
