#include "lockservice/lockd/audit_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <string>

#include "lockservice/access/audit.h"
#include "storage/files/file_system.h"

namespace lockservice {
namespace {

// About 20,000 lines. Beyond it the oldest are dropped.
constexpr std::size_t kUnwrittenAuditBytesMax = std::size_t{4} << 20;
constexpr std::chrono::seconds kLastAuditLinesMax{1};

std::string AuditGapLine(std::uint64_t missing) {
  return AuditLine({.action = "audit",
                    .outcome = "lost",
                    .why = "these lines could not be written in time",
                    .count = missing});
}

// Standard output and error cannot be opened by name if they are sockets, as under systemd, or
// pipes of another user. O_NONBLOCK: a named pipe without a reader would hold up the open.
int OpenForAudit(const std::string& path) {
  for (const auto& [fd, name] :
       {std::pair{STDOUT_FILENO, "/dev/stdout"}, std::pair{STDERR_FILENO, "/dev/stderr"}}) {
    const std::string number = std::to_string(fd);
    if (path == name || path == "/dev/fd/" + number || path == "/proc/self/fd/" + number)
      return fcntl(fd, F_DUPFD_CLOEXEC, 0);
  }
  return open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK, 0600);
}

}  // namespace

AuditFile::~AuditFile() {
  if (writer_) writer_->Flush(kLastAuditLinesMax);
}

// The new file takes the number of the old one, so the writer's thread need not know.
paxos::Status AuditFile::Open() {
  const int fd = OpenForAudit(path_);
  if (fd < 0) return paxos::storage::SystemFailure("open the audit file", path_, errno);
  if (!writer_) {
    fd_ = fd;
    writer_.emplace(fd_, kUnwrittenAuditBytesMax, AuditGapLine);
    return paxos::Status::Ok();
  }
  const int error = dup3(fd, fd_, O_CLOEXEC) < 0 ? errno : 0;
  close(fd);
  if (error == 0) return paxos::Status::Ok();
  return paxos::storage::SystemFailure("open the audit file", path_, error);
}

}  // namespace lockservice
