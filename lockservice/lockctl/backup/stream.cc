#include "lockservice/lockctl/backup/stream.h"

#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <string_view>

#include "paxos/check.h"

namespace lockservice {

class BackupStream::End final : public paxos::storage::File {
 public:
  explicit End(BackupStream& stream) : stream_(stream) {}

  paxos::Status WriteAt(std::uint64_t offset, std::string_view bytes) override {
    PAXOS_CHECK("STORAGE", offset == stream_.written_, offset, stream_.written_);
    while (!bytes.empty()) {
      pollfd writable{stream_.fd_, POLLOUT, 0};  // whoever shares it may have made it non-blocking
      poll(&writable, 1, -1);
      const ssize_t size = write(stream_.fd_, bytes.data(), bytes.size());
      if (size < 0 && (errno == EINTR || errno == EAGAIN)) continue;
      if (size < 0) return Failure("write");
      bytes.remove_prefix(static_cast<std::size_t>(size));
      stream_.written_ += static_cast<std::uint64_t>(size);
    }
    return paxos::Status::Ok();
  }

  // Standard output may be a file. A pipe has nothing to sync.
  paxos::Status Sync() override {
    const bool is_done = fsync(stream_.fd_) == 0 || errno == EINVAL || errno == EROFS;
    return is_done ? paxos::Status::Ok() : Failure("sync");
  }

 private:
  [[nodiscard]] paxos::Status Failure(const char* call) const {
    const std::string why = std::strerror(errno);
    return {paxos::ErrorCode::kIo, call + (" " + stream_.name_) + ": " + why};
  }

  BackupStream& stream_;
};

BackupStream::NewFile BackupStream::Create(const std::string& /*path*/) {
  return std::unique_ptr<paxos::storage::File>(std::make_unique<End>(*this));
}

}  // namespace lockservice
