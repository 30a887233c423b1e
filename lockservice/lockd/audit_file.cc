#include "lockservice/lockd/audit_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>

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

}  // namespace

AuditFile::~AuditFile() {
  if (writer_) writer_->Flush(kLastAuditLinesMax);
}

// O_NONBLOCK: a named pipe without a reader would hold up the open. The new file takes the number
// of the old one, so the writer's thread need not know.
paxos::Status AuditFile::Open() {
  const int fd = open(path_.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK, 0600);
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
