#include "lockservice/lockctl/backup/download.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

#include "lockservice/backup.h"
#include "lockservice/lockctl/backup/stream.h"
#include "lockservice/lockctl/lockctl.h"
#include "lockservice/lockctl/members/roster.h"
#include "lockservice/protocol.h"
#include "net/address.h"
#include "net/peers/dial.h"
#include "storage/files/file_system.h"
#include "storage/snapshots/snapshot_file.h"

namespace lockservice {

using paxos::ErrorCode;
using paxos::Frame;
using paxos::FrameType;
using paxos::SnapshotInfo;
using paxos::Status;
using paxos::net::Connection;
using paxos::net::Hello;
using paxos::storage::SnapshotWriter;

namespace {

// A server with much state needs long to write it down.
constexpr paxos::Duration kSavingMax = std::chrono::minutes{10};
constexpr paxos::Duration kQuietWait = std::chrono::seconds{2};
constexpr std::chrono::milliseconds kPause{200};  // before the servers are asked once more

paxos::net::Greeting GreetingOfAClient(paxos::ClusterId cluster) {
  paxos::net::HelloExpectations expected;
  if (cluster != paxos::ClusterId{}) expected.cluster = cluster;
  expected.role = paxos::net::Role::kPeer;
  paxos::FrameLimits limits;
  limits.cap.fill(0);
  limits.SetCap(FrameType::kBackupPart, paxos::kFramePayloadBytesMax);
  limits.SetCap(FrameType::kClientResponse, paxos::kFramePayloadBytesMax);
  return {[] { return Hello{}; },
          [expected](const Hello& theirs) { return CheckHello(theirs, expected); }, limits};
}

// One question at a time to one server.
class Inquiry final : private paxos::net::DialEvents, private paxos::net::ConnectionHandler {
 public:
  Inquiry(const paxos::net::Address& address, const Settings& settings)
      : patience_(settings.patience), identity_(settings.identity) {
    paxos::net::DialOptions options;
    SetTls(identity_, options);
    paxos::net::DialEvents& self = *this;
    dial_.emplace(runtime_, address, options, GreetingOfAClient(identity_.cluster), self);
    Await([this] { return connection_ != nullptr; }, patience_);
  }

  paxos::Result<BackupPart> Ask(const BackupRequest& request) {
    if (!failure_.ok()) return failure_;
    answer_.reset();
    connection_->Send(FrameType::kBackupRequest, 0, request);
    const auto is_answered = [this] { return answer_.has_value() || !failure_.ok(); };
    if (!runtime_.RunUntil(is_answered, std::min(patience_, kQuietWait)) &&
        request == BackupRequest{})
      Say("waiting: the server writes its state down");
    Await(is_answered, request == BackupRequest{} ? kSavingMax : patience_);
    if (!failure_.ok()) return failure_;
    if (answer_->refusal.starts_with(kForbidden))
      return Status(ErrorCode::kNotPermitted, answer_->refusal.substr(kForbidden.size()));
    if (!answer_->refusal.empty()) return Status(ErrorCode::kUnavailable, answer_->refusal);
    return *answer_;
  }

 private:
  void Await(const std::function<bool()>& is_there, paxos::Duration at_most) {
    const auto is_over = [&] { return is_there() || !failure_.ok(); };
    if (!runtime_.RunUntil(is_over, at_most))
      failure_ = {ErrorCode::kUnavailable, "it does not answer"};
  }

  void OnConnected(std::unique_ptr<Connection> connection, const Hello& theirs) override {
    failure_ = ShowToken(identity_, *connection, theirs);
    connection_ = std::move(connection);
    connection_->SetHandler(*this);
  }
  void OnDialFailed(paxos::net::DialFailure /*how*/, const Status& why) override { failure_ = why; }

  // An ordinary response: the server cannot say what was acknowledged, since nobody leads.
  Status OnFrame(Connection& /*connection*/, const Frame& frame) override {
    if (frame.type != FrameType::kBackupPart) {
      failure_ = {ErrorCode::kUnavailable, "it knows no leader now"};
      return Status::Ok();
    }
    paxos::Result<BackupPart> part = paxos::Decode<BackupPart>(frame.payload);
    if (!part.has_value()) return part.error();
    answer_ = *std::move(part);
    return Status::Ok();
  }
  void OnClosed(Connection& /*connection*/, const Status& why) override {
    failure_ = why.Annotate("it closed the connection (a version before snapshots?)");
  }

  paxos::net::Runtime runtime_;
  const paxos::Duration patience_;
  const ClientIdentity& identity_;
  std::optional<paxos::net::Dial> dial_;
  std::unique_ptr<Connection> connection_;
  std::optional<BackupPart> answer_;
  Status failure_{};
};

paxos::Result<SnapshotInfo> Download(
    Inquiry& inquiry, SnapshotWriter& file,
    const std::function<void(std::uint64_t, std::uint64_t)>& progress) {
  const paxos::Result<BackupPart> first = inquiry.Ask(BackupRequest{});
  if (!first.has_value()) return first.error();
  const SnapshotInfo& snapshot = first->snapshot;
  if (Status s = file.WriteHeader(snapshot); !s.ok()) return s;
  while (file.bytes() < snapshot.bytes) {
    const paxos::Result<BackupPart> part = inquiry.Ask({snapshot, file.bytes()});
    if (!part.has_value()) return part.error();
    const bool is_next = part->snapshot == snapshot && part->offset == file.bytes();
    if (!is_next || part->bytes.empty())
      return Status(ErrorCode::kForeign, "it sent something else than was asked for");
    if (Status s = file.Append(part->bytes); !s.ok()) return s;
    progress(file.bytes(), snapshot.bytes);
  }
  if (file.bytes() != snapshot.bytes || file.checksum() != snapshot.checksum)
    return Status(ErrorCode::kDamaged, "what it sent has a wrong checksum");
  if (Status s = file.Finish(); !s.ok()) return s;
  return snapshot;
}

struct BackupTarget {
  paxos::storage::FileSystem& files;
  std::string path;
  std::function<bool()> can_begin_anew;
};

// From the first server that gives it.
paxos::Result<SnapshotInfo> DownloadFromAny(
    const Settings& settings, const BackupTarget& target,
    const std::function<void(std::uint64_t, std::uint64_t)>& progress) {
  std::string troubles;
  bool is_refused = false;
  for (const std::string& endpoint : settings.endpoints) {
    const auto address = paxos::net::ParseAddress(endpoint);
    if (!address.has_value()) return address.error();
    auto file = SnapshotWriter::Create(target.files, target.path);
    if (!file.has_value()) return file.error();
    Inquiry inquiry(*address, settings);
    paxos::Result<SnapshotInfo> snapshot = Download(inquiry, **file, progress);
    if (snapshot.has_value() || snapshot.error().code() == ErrorCode::kIo) return snapshot;
    is_refused |= snapshot.error().code() == ErrorCode::kNotPermitted;
    const std::string& why = snapshot.error().message();
    troubles +=
        (troubles.empty() ? "" : "; ") + (why.starts_with(endpoint) ? "" : endpoint + ": ") + why;
    if (!target.can_begin_anew()) break;
  }
  return Status(is_refused ? ErrorCode::kNotPermitted : ErrorCode::kUnavailable, troubles);
}

// The servers that were named may have been removed, or be behind. The other members come after
// them.
Settings WithAllMembers(Settings settings) {
  MembersCall call = MembersCallFor(settings);
  call.patience = {};
  const paxos::Result<MembersResult> result = AskMembers(call);
  if (!result.has_value()) return settings;
  settings.identity.cluster = result->cluster;
  for (const paxos::MemberStatus& each : result->members.members) {
    const std::string& address = each.member.client_address;
    const bool is_new = std::ranges::find(settings.endpoints, address) == settings.endpoints.end();
    if (is_new && paxos::net::ParseAddress(address).has_value())
      settings.endpoints.push_back(address);
  }
  return settings;
}

paxos::Result<SnapshotInfo> DownloadPatiently(
    const Settings& settings, const BackupTarget& target,
    const std::function<void(std::uint64_t, std::uint64_t)>& progress) {
  const auto end = std::chrono::steady_clock::now() + settings.patience;
  auto snapshot = DownloadFromAny(settings, target, progress);
  while (!snapshot.has_value() && snapshot.error().code() == ErrorCode::kUnavailable &&
         target.can_begin_anew() && std::chrono::steady_clock::now() < end) {
    std::this_thread::sleep_for(kPause);  // nobody may lead for a moment
    snapshot = DownloadFromAny(WithAllMembers(settings), target, progress);
  }
  return snapshot;
}

// Two backups to the same name take turns, or they would write into each other. With a file for
// each, those of interrupted backups would pile up.
class FileClaim {
 public:
  FileClaim() = default;
  FileClaim(const FileClaim&) = delete;
  FileClaim& operator=(const FileClaim&) = delete;
  ~FileClaim() { Close(); }

  Status Take(const std::string& path) {
    do {
      Close();
      fd_ = open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
      if (fd_ < 0) return paxos::storage::SystemFailure("create", path, errno);
      if (flock(fd_, LOCK_EX | LOCK_NB) == 0) continue;
      if (errno == EWOULDBLOCK) Say("waiting: another backup writes " + path);
      if (flock(fd_, LOCK_EX) != 0) return paxos::storage::SystemFailure("lock", path, errno);
    } while (!IsAt(path));  // the other one has renamed or removed it
    return Status::Ok();
  }

 private:
  [[nodiscard]] bool IsAt(const std::string& path) const {
    struct stat held {};
    struct stat named {};
    return fstat(fd_, &held) == 0 && stat(path.c_str(), &named) == 0 && held.st_ino == named.st_ino;
  }
  void Close() {
    if (fd_ >= 0) close(std::exchange(fd_, -1));
  }

  int fd_ = -1;
};

Status PutInPlace(paxos::storage::FileSystem& files, const std::string& from,
                  const std::string& to) {
  if (Status s = files.Rename(from, to); !s.ok()) return s;
  return files.SyncDirectory(paxos::storage::DirectoryOf(to));
}

}  // namespace

paxos::Result<SnapshotInfo> DownloadState(
    const Settings& settings, const std::string& path,
    const std::function<void(std::uint64_t at, std::uint64_t of)>& progress) {
  paxos::storage::FileSystem& files = paxos::storage::FileSystem::Posix();
  const std::string unfinished = path + ".part";
  FileClaim claim;
  if (Status taken = claim.Take(unfinished); !taken.ok()) return taken;
  auto snapshot = DownloadPatiently(settings, {files, unfinished, [] { return true; }}, progress);
  const Status placed =
      snapshot.has_value() ? PutInPlace(files, unfinished, path) : snapshot.error();
  if (placed.ok()) return snapshot;
  static_cast<void>(files.Remove(unfinished));
  return placed;
}

paxos::Result<SnapshotInfo> StreamState(
    const Settings& settings, int fd, const std::string& name,
    const std::function<void(std::uint64_t at, std::uint64_t of)>& progress) {
  BackupStream stream(fd, name);
  const auto is_untouched = [&stream] { return !stream.HasBegun(); };
  auto snapshot = DownloadPatiently(settings, {stream, name, is_untouched}, progress);
  if (snapshot.has_value() || is_untouched()) return snapshot;
  return snapshot.error().Annotate("what went to " + name + " is cut off");
}

}  // namespace lockservice
