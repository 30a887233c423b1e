#include "lockservice/lockd/dev/folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <system_error>
#include <thread>
#include <utility>

#include "lockservice/cluster_file/first_number.h"
#include "lockservice/lockd/new_disk.h"
#include "storage/data_directory.h"
#include "storage/files/error_code_of.h"

namespace lockservice::dev {

using paxos::ErrorCode;
using paxos::Status;

namespace {

constexpr const char* kPidFile = "dev.pid";
// The cluster file until all disks are made. No server has run while it has this name.
constexpr const char* kPlannedFile = "planned.json";
constexpr std::uint32_t kServersByDefault = 3;

Status Refusal(const std::string& attempt, int error) {
  return {paxos::storage::ErrorCodeOf(error), attempt + ": " + std::strerror(error)};
}

// 0: the file names no process that lives.
pid_t LivingOwner(const std::string& pid_file) {
  pid_t pid = 0;
  std::ifstream(pid_file) >> pid;
  return pid > 0 && (kill(pid, 0) == 0 || errno == EPERM) ? pid : 0;
}

}  // namespace

Folder::~Folder() {
  if (lock_ >= 0) close(lock_);
}

Status Folder::Open(const std::string& directory, std::uint32_t servers) {
  namespace fs = std::filesystem;
  std::error_code error;
  fs::create_directories(directory, error);
  if (!error) path_ = fs::canonical(directory, error);
  const bool is_usable = !error && (fs::is_empty(path_, error) || fs::exists(path_ / kPidFile));
  if (error) return Refusal("make the folder " + directory, error.value());
  // It may be that of a real cluster, whose addresses must not be changed.
  if (!is_usable) {
    return {ErrorCode::kConflict, path_.string() +
                                      " holds files, and `lockd dev` has not made it: name a new "
                                      "or empty folder with --dir"};
  }
  if (Status locked = Lock(); !locked.ok()) return locked;
  return ReadOrDraw(servers);
}

// The servers inherit the lock. Those of a `lockd dev` that was just killed end within moments, and
// are waited for, since they still have their ports and directories.
Status Folder::Lock() {
  constexpr int kTries = 100;
  constexpr std::chrono::milliseconds kPause{50};
  const std::string pid_file = path_ / kPidFile;
  lock_ = open(pid_file.c_str(), O_RDWR | O_CREAT, 0644);
  if (lock_ < 0) return Refusal("open " + pid_file, errno);
  for (int tries = 1; flock(lock_, LOCK_EX | LOCK_NB) != 0; ++tries) {
    if (errno != EWOULDBLOCK) return Refusal("lock " + pid_file, errno);
    const pid_t owner = LivingOwner(pid_file);
    if (owner != 0 || tries == kTries) {
      const std::string who = owner != 0 ? " (pid " + std::to_string(owner) + ")" : "";
      return {ErrorCode::kUnavailable, "another `lockd dev`" + who + " runs in " + path_.string() +
                                           ": use its cluster, end it, or name another folder "
                                           "with --dir"};
    }
    std::this_thread::sleep_for(kPause);
  }
  if (ftruncate(lock_, 0) != 0 || dprintf(lock_, "%d\n", getpid()) < 0)
    return Refusal("write " + pid_file, errno);
  return Status::Ok();
}

Status Folder::ReadOrDraw(std::uint32_t servers) {
  paxos::Result<ClusterFile> file = ReadClusterFile(cluster_file());
  is_new_ = !file.has_value() && file.error().code() == ErrorCode::kNotFound;
  if (is_new_) file = ReadClusterFile(path_ / kPlannedFile);
  if (file.has_value()) {
    file_ = *std::move(file);
    if (servers == 0 || servers == file_.nodes.size()) return Status::Ok();
    return {ErrorCode::kConflict, path_.string() + " holds a cluster of " +
                                      std::to_string(file_.nodes.size()) +
                                      ", and --servers is for a new one: leave out --servers, or "
                                      "name another folder with --dir"};
  }
  if (file.error().code() != ErrorCode::kNotFound) return file.error();
  file_.cluster = paxos::ClusterId(DrawId());
  file_.made = ClockAsNumber();
  for (std::uint32_t i = 1; i <= (servers == 0 ? kServersByDefault : servers); ++i)
    file_.nodes.push_back({"n" + std::to_string(i), paxos::NodeId(DrawId())});
  return Status::Ok();
}

std::vector<std::string> Folder::names() const {
  std::vector<std::string> all;
  for (const ClusterNode& node : file_.nodes) all.push_back(node.name);
  return all;
}

Status Folder::Prepare(const std::vector<Place>& places) {
  for (std::size_t i = 0; i < places.size(); ++i) {
    file_.nodes[i].peer = places[i].peer;
    file_.nodes[i].client = places[i].client;
  }
  if (Status made = is_new_ ? MakeDisks() : Status::Ok(); !made.ok()) return made;
  const std::string draft = cluster_file() + ".new";
  unlink(draft.c_str());
  if (Status written = WriteNewClusterFile(draft, file_); !written.ok()) return written;
  if (rename(draft.c_str(), cluster_file().c_str()) != 0) return Refusal("rename " + draft, errno);
  return Status::Ok();
}

// Only for ids that have never run: a disk that is missing later is never made again [N1].
Status Folder::MakeDisks() const {
  const std::string planned = path_ / kPlannedFile;
  Status noted = WriteNewClusterFile(planned, file_);
  if (!noted.ok() && noted.code() != ErrorCode::kConflict) return noted;
  for (const ClusterNode& node : file_.nodes) {
    const auto owner = paxos::storage::ReadIdentity(DirectoryOf(node.name));
    if (owner.has_value() && owner->node == node.id) continue;
    const Status made = paxos::storage::InitDirectory(
        DirectoryOf(node.name), {file_.cluster, node.id, node.name, file_.genesis()},
        paxos::Genesis{file_.alpha, file_.membership()}, paxos::GroupId{});
    if (made.code() == ErrorCode::kConflict) {
      return {ErrorCode::kConflict, path_.string() +
                                        " has data but no cluster.json: remove the folder to begin "
                                        "anew"};
    }
    if (!made.ok()) return made;
  }
  paxos::storage::FileSystem& files = paxos::storage::FileSystem::Posix();
  const Status renamed = files.Rename(planned, cluster_file());
  return renamed.ok() ? files.SyncDirectory(path_) : renamed;
}

}  // namespace lockservice::dev
