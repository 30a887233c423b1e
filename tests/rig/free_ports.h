// Loopback ports for servers that a benchmark or a test starts, stops and starts again.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstdint>
#include <string>
#include <vector>

namespace rig {

inline bool IsPortFree(int port) {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  const bool is_free = ::bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
  ::close(fd);
  return is_free;
}

// The claim is a name among the abstract Unix sockets, which this process keeps until it ends.
// cluster.py makes the same claims, so scripts and programs never take each other's ports.
inline bool ClaimPortsFrom(int first) {
  const int fd = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  ("quorate-ports-" + std::to_string(first))
      .copy(address.sun_path + 1, sizeof address.sun_path - 1);
  if (::bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0) return true;
  ::close(fd);
  return false;
}

// Fewer than `count` if there are not so many. No other caller gets them while this process lives,
// and they are below those that the kernel gives to outgoing connections. So a server that is
// restarted finds its ports free.
inline std::vector<int> FreePorts(std::size_t count) {
  constexpr int kFirst = 15'000;
  constexpr int kBlocks = 1000;
  constexpr int kPortsPerBlock = 16;
  std::vector<int> ports;
  for (int i = 0; i < kBlocks && ports.size() < count; ++i) {
    const int first = kFirst + (::getpid() + i) % kBlocks * kPortsPerBlock;
    if (!ClaimPortsFrom(first)) continue;
    for (int port = first; port < first + kPortsPerBlock && ports.size() < count; ++port)
      if (IsPortFree(port)) ports.push_back(port);
  }
  return ports;
}

}  // namespace rig
