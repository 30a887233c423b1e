// lockd token: a secret for a user, and its digest for the access file.
#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <iostream>
#include <string>

#include "lockservice/access/secrets.h"
#include "lockservice/lockd/lockd.h"
#include "storage/files/file_system.h"

namespace lockservice {
namespace {

paxos::Status WriteTokenFile(const std::string& path, const std::string& line) {
  const int fd = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (fd < 0 && errno == EEXIST)
    return {paxos::ErrorCode::kConflict, path + " exists: name another file, or remove it first"};
  if (fd < 0) return paxos::storage::SystemFailure("create", path, errno);
  const bool is_written =
      write(fd, line.data(), line.size()) == static_cast<ssize_t>(line.size()) && fsync(fd) == 0;
  const int error = errno;
  close(fd);
  if (is_written) return paxos::Status::Ok();
  unlink(path.c_str());
  return paxos::storage::SystemFailure("write", path, error);
}

}  // namespace

ExitCode MakeToken(const TokenFlags& flags) {
  const paxos::Result<std::string> token = DrawToken();
  if (!token.has_value()) return Complain(token.error());
  if (flags.out.empty()) {
    std::cout << "token:  " << *token << "\ndigest: ";
  } else if (const paxos::Status written = WriteTokenFile(flags.out, *token + '\n');
             !written.ok()) {
    return Complain(written);
  }
  if (std::cout << DigestOfToken(*token) << '\n' << std::flush) return ExitCode::kOk;
  return Complain({paxos::ErrorCode::kIo, "the output could not be written"});
}

}  // namespace lockservice
