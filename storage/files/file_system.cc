#include "storage/files/file_system.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <optional>
#include <system_error>

#include "storage/files/direct_writer.h"
#include "storage/files/error_code_of.h"

namespace paxos::storage {
namespace {

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20;

Status StatusOf(int result, const char* call, const std::string& path) {
  return result == 0 ? Status::Ok() : SystemFailure(call, path, errno);
}

class Descriptor {
 public:
  explicit Descriptor(int fd) : fd_(fd) {}
  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;
  ~Descriptor() {
    if (fd_ >= 0) ::close(fd_);
  }
  int get() const { return fd_; }

 private:
  int fd_;
};

class PosixFile final : public File {
 public:
  PosixFile(int fd, std::string path) : fd_(fd), path_(std::move(path)) {}

  Status WriteAt(std::uint64_t offset, std::string_view bytes) override {
    while (!bytes.empty()) {
      const ::ssize_t written =
          ::pwrite(fd_.get(), bytes.data(), bytes.size(), static_cast<::off_t>(offset));
      if (written < 0 && errno == EINTR) continue;
      if (written < 0) return SystemFailure("write", path_, errno);
      offset += static_cast<std::uint64_t>(written);
      bytes.remove_prefix(static_cast<std::size_t>(written));
    }
    return Status::Ok();
  }

  Status WriteIntoZeros(std::uint64_t offset, std::string_view bytes,
                        std::string_view before) override {
    if (!direct_) direct_.emplace(path_, fd_.get());
    const Result<bool> is_written = direct_->Write(offset, bytes, before);
    if (!is_written) return is_written.error();
    return *is_written ? Status::Ok() : WriteAt(offset, bytes);
  }

  // Not tried again on EINTR or anything else: after a failed sync nobody knows what is on disk.
  Status Sync() override { return StatusOf(::fdatasync(fd_.get()), "sync", path_); }

 private:
  Descriptor fd_;
  std::string path_;
  std::optional<DirectWriter> direct_;
};

class PosixFileSystem final : public FileSystem {
 public:
  Result<std::unique_ptr<File>> Create(const std::string& path) override {
    return Open("create", path, O_WRONLY | O_CREAT | O_TRUNC);
  }

  Result<std::unique_ptr<File>> OpenExisting(const std::string& path) override {
    return Open("open", path, O_WRONLY);
  }

  Status Rename(const std::string& from, const std::string& to) override {
    return StatusOf(std::rename(from.c_str(), to.c_str()), "rename", from);
  }

  Status Remove(const std::string& path) override {
    return StatusOf(::unlink(path.c_str()), "remove", path);
  }

  Status CreateDirectory(const std::string& path) override {
    return StatusOf(::mkdir(path.c_str(), 0700), "create directory", path);
  }

  Status SyncDirectory(const std::string& path) override {
    const Descriptor directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (directory.get() < 0) return SystemFailure("open directory", path, errno);
    return StatusOf(::fsync(directory.get()), "sync directory", path);
  }

  Result<std::uint64_t> FreeBytes(const std::string& path) override {
    struct ::statvfs space = {};
    if (::statvfs(path.c_str(), &space) != 0) return SystemFailure("statvfs", path, errno);
    return std::uint64_t{space.f_bavail} * space.f_frsize;
  }

 private:
  static Result<std::unique_ptr<File>> Open(const char* call, const std::string& path, int flags) {
    const int fd = ::open(path.c_str(), flags | O_CLOEXEC, 0600);
    if (fd < 0) return SystemFailure(call, path, errno);
    return std::unique_ptr<File>(std::make_unique<PosixFile>(fd, path));
  }
};

}  // namespace

Status SystemFailure(const char* call, const std::string& path, int code) {
  const Status failure(ErrorCodeOf(code), std::string(call) + " " + path + ": " +
                                              std::generic_category().message(code));
  return code == ENOSPC || code == EDQUOT ? failure.WithReason(ErrorReason::kDiskFull) : failure;
}

FileSystem& FileSystem::Posix() {
  static auto* const posix = new PosixFileSystem;  // a global service outlives a static
  return *posix;
}

std::string DirectoryOf(const std::string& path) {
  const std::size_t last = path.find_last_not_of('/');  // "log/" is in the directory of "log"
  const std::size_t slash = last == std::string::npos ? 0 : path.rfind('/', last);
  if (slash == std::string::npos) return ".";
  return slash == 0 ? "/" : path.substr(0, slash);
}

// ---- reading ------------------------------------------------------------------------------------

Result<FileReader> FileReader::Open(const std::string& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return SystemFailure("open", path, errno);
  return FileReader(fd, path);
}

FileReader::FileReader(FileReader&& other) noexcept
    : fd_(std::exchange(other.fd_, -1)), path_(std::move(other.path_)) {}

FileReader::~FileReader() {
  if (fd_ >= 0) ::close(fd_);
}

Result<std::string_view> FileReader::Read(std::size_t count) {
  buffer_.resize(count);
  std::size_t done = 0;
  while (done < count) {
    const ::ssize_t more = ::read(fd_, buffer_.data() + done, count - done);
    if (more < 0 && errno == EINTR) continue;
    if (more < 0) return SystemFailure("read", path_, errno);
    if (more == 0) break;
    done += static_cast<std::size_t>(more);
  }
  return std::string_view(buffer_).substr(0, done);
}

Result<std::string_view> FileReader::ReadAt(std::uint64_t offset, std::size_t count) {
  buffer_.resize(count);
  std::size_t done = 0;
  while (done < count) {
    const ::ssize_t more =
        ::pread(fd_, buffer_.data() + done, count - done, static_cast<::off_t>(offset + done));
    if (more < 0 && errno == EINTR) continue;
    if (more < 0) return SystemFailure("read", path_, errno);
    if (more == 0) break;
    done += static_cast<std::size_t>(more);
  }
  return std::string_view(buffer_).substr(0, done);
}

Result<std::string> ReadFile(const std::string& path) {
  Result<FileReader> file = FileReader::Open(path);
  if (!file) return file.error();
  std::string content;
  while (true) {
    const Result<std::string_view> part = file->Read(64 * 1024);
    if (!part) return part.error();
    if (part->empty()) return content;
    content += *part;
  }
}

Result<bool> Exists(const std::string& path) {
  struct ::stat ignored = {};
  if (::stat(path.c_str(), &ignored) == 0) return true;
  const Status failure = SystemFailure("look at", path, errno);
  if (failure.code() == ErrorCode::kNotFound) return false;
  return failure;
}

Result<std::vector<std::string>> ListDirectory(const std::string& path) {
  std::vector<std::string> names;
  std::error_code error;
  std::filesystem::directory_iterator at(path, error);
  for (; !error && at != std::filesystem::directory_iterator(); at.increment(error))
    names.push_back(at->path().filename());
  if (error) return SystemFailure("list", path, error.value());
  return names;
}

// ---- space --------------------------------------------------------------------------------------

std::string RoundedUpMiB(std::uint64_t bytes) {
  return std::to_string(bytes / kMiB + (bytes % kMiB > 0 ? 1 : 0)) + " MiB";
}

Status CheckFreeSpace(FileSystem& files, const std::string& path, std::uint64_t bytes_min) {
  const Result<std::uint64_t> free = files.FreeBytes(path);
  if (!free) return free.error();
  if (*free >= bytes_min) return Status::Ok();
  return Status(ErrorCode::kIo, "only " + std::to_string(*free / kMiB) +
                                    " MiB are free on the disk of " + path + ", at least " +
                                    RoundedUpMiB(bytes_min) + " must be")
      .WithReason(ErrorReason::kDiskFull);
}

}  // namespace paxos::storage
