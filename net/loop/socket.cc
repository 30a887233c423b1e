#include "net/loop/socket.h"

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <memory>
#include <string_view>
#include <system_error>

namespace paxos::net {
namespace {

// The kernel probes in whole seconds. A shorter bound has no room for a second probe.
constexpr int kTwoProbesSecondsMin = 3;

void SetSocketOption(int fd, int level, int name, int value) {
  // Best effort: a kernel that refuses one leaves a slower connection, not a wrong one.
  static_cast<void>(::setsockopt(fd, level, name, &value, sizeof value));
}

using AddressList = std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)>;

// Null, with the reason in `error`, if there is none.
AddressList Find(const Address& address, int flags, int* error) {
  addrinfo hints{};
  hints.ai_flags = flags | AI_NUMERICSERV;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* list = nullptr;
  const char* const host = address.host.empty() ? nullptr : address.host.c_str();
  *error = ::getaddrinfo(host, std::to_string(address.port).c_str(), &hints, &list);
  return {*error == 0 ? list : nullptr, ::freeaddrinfo};
}

int OpenSocket(const addrinfo& address) {
  return ::socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
}

// Closes the socket, if there is one. To be called before anything else changes errno.
Status Failed(int fd, ErrorCode code) {
  const int error = errno;
  if (fd >= 0) ::close(fd);
  return {code, TextOf(error)};
}

// Both ends as the kernel has them.
using SocketName = std::pair<sockaddr_storage, socklen_t>;

bool GetSocketName(int fd, int (*which)(int, sockaddr*, socklen_t*), SocketName* name) {
  *name = {sockaddr_storage{}, socklen_t{sizeof name->first}};
  return which(fd, reinterpret_cast<sockaddr*>(&name->first), &name->second) == 0;
}

Address AddressOf(const SocketName& name) {
  if (name.first.ss_family == AF_UNIX) return {.host = "local", .port = 0};
  char host[NI_MAXHOST] = "unknown";
  char port[NI_MAXSERV] = "0";
  static_cast<void>(::getnameinfo(reinterpret_cast<const sockaddr*>(&name.first), name.second, host,
                                  sizeof host, port, sizeof port, NI_NUMERICHOST | NI_NUMERICSERV));
  Address address{.host = host, .port = 0};
  std::from_chars(port, port + std::strlen(port), address.port);
  return address;
}

bool Shows(pollfd wanted) { return Uninterrupted(::poll, &wanted, nfds_t{1}, 0) == 1; }

}  // namespace

bool detail::IsReadable(int fd) { return Shows({fd, POLLIN, 0}); }
bool detail::IsWritable(int fd) { return Shows({fd, POLLOUT, 0}); }
bool detail::HasEnded(int fd) { return Shows({fd, POLLRDHUP, 0}); }

void CloseOnExec(int fd) { static_cast<void>(::fcntl(fd, F_SETFD, FD_CLOEXEC)); }

std::string TextOf(int error) { return std::system_category().message(error); }

Result<int> Listen(const Address& address, int backlog) {
  int error = 0;
  const AddressList found = Find(address, AI_PASSIVE, &error);
  if (found == nullptr) return Status(ErrorCode::kIo, ::gai_strerror(error));
  const int fd = OpenSocket(*found);
  // [::] means all addresses, whether the kernel lacks IPv6 or keeps it apart from IPv4 by default.
  const bool is_everywhere = address.host == "::";
  if (fd < 0 && errno == EAFNOSUPPORT && is_everywhere)
    return Listen({.host = "0.0.0.0", .port = address.port}, backlog);
  if (fd < 0) return Failed(fd, ErrorCode::kIo);
  if (is_everywhere) SetSocketOption(fd, IPPROTO_IPV6, IPV6_V6ONLY, 0);
  SetSocketOption(fd, SOL_SOCKET, SO_REUSEADDR, 1);
  if (::bind(fd, found->ai_addr, found->ai_addrlen) != 0 || ::listen(fd, backlog) != 0)
    return Failed(fd, ErrorCode::kIo);
  return fd;
}

Result<int> BeginToConnect(const Address& address) {
  int error = 0;
  const AddressList found = Find(address, AI_NUMERICHOST, &error);
  if (found == nullptr) return Status(ErrorCode::kUnavailable, ::gai_strerror(error));
  const int fd = OpenSocket(*found);
  if (fd < 0) return Failed(fd, ErrorCode::kUnavailable);
  if (::connect(fd, found->ai_addr, found->ai_addrlen) != 0 && errno != EINPROGRESS)
    return Failed(fd, ErrorCode::kUnavailable);
  return fd;
}

int ErrorOf(int fd) {
  int error = 0;
  socklen_t size = sizeof error;
  return ::getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) == 0 ? error : errno;
}

bool IsSelfConnected(int fd) {
  SocketName local;
  SocketName remote;
  return GetSocketName(fd, ::getsockname, &local) && GetSocketName(fd, ::getpeername, &remote) &&
         AddressOf(local) == AddressOf(remote);
}

void TuneSocket(int fd, Duration unacknowledged_max) {
  CloseOnExec(fd);
  static_cast<void>(::fcntl(fd, F_SETFL, ::fcntl(fd, F_GETFL) | O_NONBLOCK));
  if (FamilyOf(fd) == AF_UNIX) return;
  const auto milliseconds =
      std::chrono::duration_cast<std::chrono::milliseconds>(unacknowledged_max);
  SetSocketOption(fd, IPPROTO_TCP, TCP_NODELAY, 1);
  SetSocketOption(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, static_cast<int>(milliseconds.count()));
}

// With TCP_USER_TIMEOUT, Linux does not count probes. It gives up when the next probe is due, one
// is unanswered, and the whole silence has reached the bound. So probes that began only after the
// bound would end the connection for one lost packet.
void ProbeSilence(int fd, Duration after) {
  if (FamilyOf(fd) == AF_UNIX) return;
  const auto whole = std::chrono::ceil<std::chrono::seconds>(after).count();
  const int seconds = static_cast<int>(std::max<std::int64_t>(whole, 1));
  int bound_ms = 0;
  socklen_t size = sizeof bound_ms;
  static_cast<void>(::getsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &bound_ms, &size));
  const int bound = bound_ms / 1000;
  const bool repeats = bound >= kTwoProbesSecondsMin;
  SetSocketOption(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
  SetSocketOption(fd, IPPROTO_TCP, TCP_KEEPIDLE, repeats ? std::min(seconds, bound / 2) : seconds);
  SetSocketOption(fd, IPPROTO_TCP, TCP_KEEPINTVL,
                  repeats ? 1 : std::min(seconds, kTwoProbesSecondsMin));
}

std::size_t UntakenBytes(int fd) {
  int bytes = 0;
  return ::ioctl(fd, TIOCOUTQ, &bytes) == 0 ? static_cast<std::size_t>(bytes) : 0;
}

int FamilyOf(int fd) {
  int family = AF_INET;
  socklen_t size = sizeof family;
  static_cast<void>(::getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &family, &size));
  return family;
}

std::uint16_t PortOf(int fd) {
  SocketName name;
  return GetSocketName(fd, ::getsockname, &name) ? AddressOf(name).port : std::uint16_t{0};
}

Address RemoteOf(int fd) {
  SocketName name;
  if (!GetSocketName(fd, ::getpeername, &name)) return {.host = "unknown", .port = 0};
  Address remote = AddressOf(name);
  // A socket that listens on [::] shows 10.0.0.1 as ::ffff:10.0.0.1, which nobody would search for.
  constexpr std::string_view kMapped = "::ffff:";
  if (remote.host.starts_with(kMapped) && remote.host.find('.') != std::string::npos)
    remote.host.erase(0, kMapped.size());
  return remote;
}

}  // namespace paxos::net
