// Sockets: TCP over IPv4, with addresses in numbers.
#include <arpa/inet.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include <cstring>

#include "sim/real/os/calls/calls.h"
#include "sim/real/os/socket.h"

// Returns what the real call does, or goes on with the Socket `socket`.
#define PAXOS_WITH_SOCKET(name, fd, ...)          \
  PAXOS_UNLESS_SIMULATED(name, fd, __VA_ARGS__);  \
  auto* const socket = DescriptionOf<Socket>(fd); \
  if (socket == nullptr) return WithErrno(-ENOTSOCK)

namespace paxos::sim::os {
namespace {

Endpoint EndpointOf(const sockaddr* address) {
  sockaddr_in inet{};
  std::memcpy(&inet, address, sizeof inet);
  return {ntohl(inet.sin_addr.s_addr), ntohs(inet.sin_port)};
}

int TellAddress(Endpoint endpoint, sockaddr* address, socklen_t* size) {
  if (address == nullptr) return 0;
  const sockaddr_in inet{AF_INET, htons(endpoint.port), {htonl(endpoint.address)}, {}};
  std::memcpy(address, &inet, std::min<std::size_t>(*size, sizeof inet));
  *size = sizeof inet;
  return 0;
}

template <class Attempt>
long Transfer(Socket& socket, int flags, Attempt attempt) {
  return WithErrno((flags & MSG_DONTWAIT) != 0 ? attempt() : Blocking(socket, attempt));
}

long SendBytes(Socket& socket, std::string_view bytes, int flags) {
  return Transfer(socket, flags, [&] {
    const long sent = socket.Write(bytes);
    return (flags & MSG_NOSIGNAL) != 0 ? sent : RaisingSigpipe(sent);
  });
}

}  // namespace

void LinkSocketCalls() {}

extern "C" {

// There is no name server.
int getaddrinfo(const char* host, const char* port, const addrinfo* hints, addrinfo** found) {
  PAXOS_UNLESS_SIMULATED(getaddrinfo, host, port, hints, found);
  addrinfo numeric = hints != nullptr ? *hints : addrinfo{};
  numeric.ai_flags = (numeric.ai_flags & AI_PASSIVE) | AI_NUMERICHOST | AI_NUMERICSERV;
  numeric.ai_family = AF_INET;
  numeric.ai_socktype = SOCK_STREAM;
  return getaddrinfo(host, port, &numeric, found);
}

int socket(int family, int type, int protocol) noexcept {
  PAXOS_UNLESS_SIMULATED(socket, family, type, protocol);
  if (family != AF_INET || (type & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)) != SOCK_STREAM)
    return WithErrno(-EAFNOSUPPORT);
  return WithErrno(NewDescriptor(std::make_shared<Socket>(CallingMachine()), type));
}

int bind(int fd, const sockaddr* address, socklen_t size) noexcept {
  PAXOS_WITH_SOCKET(bind, fd, address, size);
  return WithErrno(socket->Bind(EndpointOf(address)));
}

int listen(int fd, int backlog) noexcept {
  PAXOS_WITH_SOCKET(listen, fd, backlog);
  return WithErrno(socket->Listen(backlog));
}

int accept4(int fd, sockaddr* address, socklen_t* size, int flags) {
  PAXOS_WITH_SOCKET(accept4, fd, address, size, flags);
  return static_cast<int>(Transfer(*socket, 0, [&]() -> long {
    if (!HasFreeDescriptor()) return -EMFILE;
    const std::shared_ptr<Socket> accepted = socket->Accept();
    if (accepted == nullptr) return -EAGAIN;
    TellAddress(accepted->remote(), address, size);
    return NewDescriptor(accepted, flags);
  }));
}

int accept(int fd, sockaddr* address, socklen_t* size) { return accept4(fd, address, size, 0); }

int connect(int fd, const sockaddr* address, socklen_t size) {
  PAXOS_WITH_SOCKET(connect, fd, address, size);
  const int begun = socket->Connect(EndpointOf(address));
  if (begun != -EINPROGRESS || !socket->is_blocking) return WithErrno(begun);
  return static_cast<int>(Transfer(*socket, 0, [&]() -> long {
    return socket->IsConnecting() ? -EAGAIN : -socket->TakeError();
  }));
}

int shutdown(int fd, int how) noexcept {
  PAXOS_WITH_SOCKET(shutdown, fd, how);
  return how == SHUT_RD ? 0 : WithErrno(socket->EndWriting());
}

ssize_t send(int fd, const void* bytes, size_t count, int flags) {
  PAXOS_WITH_SOCKET(send, fd, bytes, count, flags);
  return SendBytes(*socket, {static_cast<const char*>(bytes), count}, flags);
}

ssize_t sendmsg(int fd, const msghdr* message, int flags) {
  PAXOS_WITH_SOCKET(sendmsg, fd, message, flags);
  std::string bytes;
  for (const iovec& part : std::span(message->msg_iov, message->msg_iovlen))
    bytes.append(static_cast<const char*>(part.iov_base), part.iov_len);
  return SendBytes(*socket, bytes, flags);
}

ssize_t recv(int fd, void* into, size_t count, int flags) {
  PAXOS_WITH_SOCKET(recv, fd, into, count, flags);
  const std::span<char> room(static_cast<char*>(into), count);
  return Transfer(*socket, flags, [&] {
    return (flags & MSG_PEEK) != 0 ? socket->Peek(room) : socket->Read(room);
  });
}

ssize_t __recv_chk(int fd, void* into, size_t count, size_t /*room*/, int flags) {  // NOLINT
  return recv(fd, into, count, flags);
}

ssize_t recvmsg(int fd, msghdr* message, int flags) {
  if (!IsSimulated()) return PAXOS_REAL(recvmsg)(fd, message, flags);
  message->msg_flags = 0;
  return recv(fd, message->msg_iov->iov_base, message->msg_iov->iov_len, flags);
}

int getsockname(int fd, sockaddr* address, socklen_t* size) noexcept {
  PAXOS_WITH_SOCKET(getsockname, fd, address, size);
  return TellAddress(socket->local(), address, size);
}

int getpeername(int fd, sockaddr* address, socklen_t* size) noexcept {
  PAXOS_WITH_SOCKET(getpeername, fd, address, size);
  if (!socket->IsConnected()) return WithErrno(-ENOTCONN);
  return TellAddress(socket->remote(), address, size);
}

// Options that a program cannot tell here, such as TCP_NODELAY, are taken and ignored.
int setsockopt(int fd, int level, int name, const void* value, socklen_t size) noexcept {
  PAXOS_WITH_SOCKET(setsockopt, fd, level, name, value, size);
  int number = 0;
  std::memcpy(&number, value, std::min<std::size_t>(size, sizeof number));
  SocketOptions options = socket->options();
  const int tcp = level == IPPROTO_TCP ? name : 0;
  if (level == SOL_SOCKET && name == SO_KEEPALIVE) options.keeps_alive = number != 0;
  if (tcp == TCP_USER_TIMEOUT) options.user_timeout = std::chrono::milliseconds{number};
  if (tcp == TCP_KEEPIDLE) options.keep_idle = std::chrono::seconds{number};
  if (tcp == TCP_KEEPINTVL) options.keep_interval = std::chrono::seconds{number};
  if (tcp == TCP_KEEPCNT) options.keep_count = number;
  if (tcp == TCP_NOTSENT_LOWAT) options.unsent_bytes_max = static_cast<std::size_t>(number);
  socket->SetOptions(options);
  return 0;
}

int getsockopt(int fd, int level, int name, void* value, socklen_t* size) noexcept {
  PAXOS_WITH_SOCKET(getsockopt, fd, level, name, value, size);
  int number = 0;
  if (level == SOL_SOCKET && name == SO_ERROR)
    number = socket->TakeError();
  else if (level == SOL_SOCKET && name == SO_DOMAIN)
    number = AF_INET;
  else if (level == IPPROTO_TCP && name == TCP_USER_TIMEOUT)
    number = static_cast<int>(socket->options().user_timeout / std::chrono::milliseconds{1});
  else
    return WithErrno(-ENOPROTOOPT);
  *size = std::min<socklen_t>(*size, sizeof number);
  std::memcpy(value, &number, *size);
  return 0;
}

}  // extern "C"
}  // namespace paxos::sim::os
