#include "lockservice/lockd/dev/ports.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <limits>
#include <string_view>
#include <tuple>

namespace lockservice::dev {

using paxos::ErrorCode;
using paxos::Status;

namespace {

sockaddr_in OnLoopback(unsigned port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(static_cast<std::uint16_t>(port));
  return address;
}

}  // namespace

Ports::~Ports() {
  for (const int fd : sockets_) close(fd);
}

paxos::Result<std::vector<Place>> Ports::Choose(const DevFlags& flags,
                                                const std::vector<std::string>& names) {
  std::vector<Place> places;
  for (const std::string& name : names) {
    const auto number = static_cast<unsigned>(places.size());
    Place& place = places.emplace_back(Place{name});
    for (const auto& [first, purpose, address] :
         {std::tuple{flags.port, "for lockctl", &place.client},
          std::tuple{flags.redis_port, "for Redis clients", &place.redis},
          std::tuple{flags.http_port, "for HTTP", &place.http},
          std::tuple{flags.zookeeper_port, "for ZooKeeper clients", &place.zookeeper},
          std::tuple{flags.peer_port, "for its peers", &place.peer}}) {
      const unsigned wanted = flags.has_free_ports ? 0 : first + number;
      const Status taken = Take(wanted, name + " listens " + purpose, *address);
      if (!taken.ok()) return taken;
    }
  }
  return places;
}

Status Ports::Take(unsigned wanted, const std::string& purpose, paxos::net::Address& address) {
  paxos::Result<std::uint16_t> port = Reserve(wanted);
  if (!port.has_value() && wanted != 0) {
    const std::string why = port.error().message();
    port = Reserve(0);
    if (port.has_value()) {
      notes_.push_back("Port " + std::to_string(wanted) + " cannot be had (" + why + "), so " +
                       purpose + " on port " + std::to_string(*port) + ".");
    }
  }
  if (!port.has_value()) return port.error().Annotate("find a free port on 127.0.0.1");
  address = {"127.0.0.1", *port};
  return Status::Ok();
}

// The socket is bound and never listens. With SO_REUSEADDR on both, a server can listen beside it.
paxos::Result<std::uint16_t> Ports::Reserve(unsigned wanted) {
  if (wanted > std::numeric_limits<std::uint16_t>::max())
    return Status(ErrorCode::kIo, "there is no such port");
  if (std::ranges::find(reserved_, wanted) != reserved_.end())
    return Status(ErrorCode::kIo, "this cluster uses it for something else");
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return Status(ErrorCode::kIo, std::strerror(errno));
  sockets_.push_back(fd);
  const int yes = 1;
  sockaddr_in address = OnLoopback(wanted);
  socklen_t size = sizeof(address);
  if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes)) != 0 ||
      bind(fd, reinterpret_cast<sockaddr*>(&address), size) != 0 ||
      getsockname(fd, reinterpret_cast<sockaddr*>(&address), &size) != 0)
    return Status(ErrorCode::kIo, std::strerror(errno));
  const std::uint16_t port = ntohs(address.sin_port);
  reserved_.push_back(port);
  return port;
}

bool IsReady(const paxos::net::Address& http) {
  constexpr std::string_view kGood = "HTTP/1.1 200";
  const std::string request =
      "GET /readyz HTTP/1.1\r\nHost: " + ShortText(http) + "\r\nConnection: close\r\n\r\n";
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return false;
  const timeval patience{0, 300'000};  // for each of the three calls that can block
  for (const int option : {SO_SNDTIMEO, SO_RCVTIMEO})
    setsockopt(fd, SOL_SOCKET, option, &patience, sizeof(patience));
  const sockaddr_in address = OnLoopback(http.port);
  std::string answer(kGood.size(), ' ');
  const bool is_answered =
      connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0 &&
      send(fd, request.data(), request.size(), MSG_NOSIGNAL) > 0 &&
      recv(fd, answer.data(), answer.size(), MSG_WAITALL) > 0;
  close(fd);
  return is_answered && answer == kGood;
}

}  // namespace lockservice::dev
