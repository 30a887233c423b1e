#include "lockservice/lockd/service_manager.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdlib>
#include <string>
#include <string_view>

#include "storage/files/file_system.h"

namespace lockservice {
namespace {

std::atomic<bool> has_early_reload = false;

extern "C" void NoteEarlyReload(int /*signal*/) { has_early_reload = true; }

void CatchEarlyReload(int argc, char** argv, char** /*environment*/) {
  const std::string_view command = argc > 1 ? argv[1] : "";
  if (command == "run" || command == "join") std::signal(SIGHUP, NoteEarlyReload);
}

// The loader calls this before the libraries' constructors, which take milliseconds.
[[gnu::section(".preinit_array"), gnu::used]] constexpr auto kBeforeAllElse = &CatchEarlyReload;

}  // namespace

bool HasEarlyReload() { return has_early_reload; }

paxos::Status NotifyReady() {
  constexpr const char* kDeed = "report the start to NOTIFY_SOCKET";
  constexpr std::string_view kReady = "READY=1";
  const char* const variable = std::getenv("NOTIFY_SOCKET");
  const std::string name = variable == nullptr ? "" : variable;
  if (name.empty()) return paxos::Status::Ok();
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (name.size() > sizeof address.sun_path)
    return paxos::storage::SystemFailure(kDeed, name, ENAMETOOLONG);
  name.copy(address.sun_path, name.size());
  if (name.front() == '@') address.sun_path[0] = '\0';  // an abstract socket
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
  const int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return paxos::storage::SystemFailure(kDeed, name, errno);
  const ssize_t sent = sendto(fd, kReady.data(), kReady.size(), MSG_NOSIGNAL,
                              reinterpret_cast<const sockaddr*>(&address), size);
  const int error = errno;
  close(fd);
  return sent < 0 ? paxos::storage::SystemFailure(kDeed, name, error) : paxos::Status::Ok();
}

}  // namespace lockservice
