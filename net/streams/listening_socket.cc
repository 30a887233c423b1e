#include "net/streams/listening_socket.h"

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <string_view>
#include <utility>

#include "net/loop/socket.h"
#include "net/streams/client_budget.h"

namespace paxos::net {
namespace {

// Connections that the kernel completes while the loop is busy elsewhere.
constexpr int kBacklog = 1024;

// So many in one turn; the others wait for the next.
constexpr int kAcceptedAtOnce = 64;

// A shorter lack of descriptors only delays the connections.
constexpr Duration kUnableToAcceptAfter = std::chrono::seconds{3};

std::atomic<std::uint64_t> sockets_turned_away{0};
std::atomic<Instant> unable_to_accept_until{Instant::min()};

Status TooManyConnections() { return {ErrorCode::kOverloaded, "too many connections"}; }

}  // namespace

void detail::CountTurnedAway() { ++sockets_turned_away; }

std::uint64_t detail::SocketsTurnedAway() { return sockets_turned_away; }

bool detail::IsUnableToAccept(Instant now) { return now < unable_to_accept_until.load(); }

std::string detail::RelayedRemote(const Address& origin) {
  return ShortText(origin) + " (relayed)";
}

Result<std::shared_ptr<ListeningSocket>> ListeningSocket::Open(Runtime& runtime,
                                                               ListeningOptions options) {
  auto socket = std::make_shared<ListeningSocket>(runtime, std::move(options));
  if (Status bound = socket->Bind(); !bound.ok()) return bound;
  return socket;
}

ListeningSocket::ListeningSocket(Runtime& runtime, ListeningOptions options)
    : runtime_(runtime), options_(std::move(options)), pause_(runtime) {}

Status ListeningSocket::Bind() {
  const Result<int> opened = Listen(options_.address, kBacklog);
  if (!opened.has_value())
    return opened.error().Annotate("listen on " + ShortText(options_.address));
  fd_ = *opened;
  options_.address.port = PortOf(fd_);
  const Status watched = descriptor_.Watch(runtime_.descriptors(), fd_,
                                           [self = shared_from_this()](detail::Ready /*ready*/) {
                                             if (!self->pause_.is_set()) self->Accept();
                                           });
  descriptor_.Await(detail::Ready::kToRead);
  return watched.Annotate("listen");
}

// An error is the process' (no descriptors, no memory) or that of one connection that is gone
// again. Neither is a reason to stop, and both would come again at once: hence the pause.
void ListeningSocket::Accept() {
  const auto self = shared_from_this();  // who is handed a socket may close this one
  descriptor_.Await(detail::Ready::kToRead);
  for (int accepted = 0; fd_ >= 0 && accepted < kAcceptedAtOnce; ++accepted) {
    const int fd = ::accept4(fd_, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd < 0 && (errno == ECONNABORTED || errno == EINTR)) continue;
    if (fd < 0 && errno != EAGAIN && errno != EWOULDBLOCK) return Pause();
    stuck_since_ = kNever;
    if (fd < 0) return;
    HandOver(fd);
  }
}

// Linux reports a lack of descriptors even if no connection waits.
void ListeningSocket::Pause() {
  pause_.SetAfter(options_.accept_pause, [this] { Accept(); });
  const Instant now = Now();
  stuck_since_ = detail::IsReadable(fd_) ? std::min(stuck_since_, now) : kNever;
  // One descriptor that became free has not ended the lack.
  const bool goes_on = stuck_since_ != kNever && detail::IsUnableToAccept(now);
  if (goes_on || stuck_since_ <= now - kUnableToAcceptAfter)
    unable_to_accept_until = now + 2 * options_.accept_pause;
}

void ListeningSocket::HandOver(int fd, std::shared_ptr<void> place) {
  const Address remote = RemoteOf(fd);
  Admit({.fd = fd, .is_from_loopback = IsLoopback(remote)}, remote, std::move(place));
}

// The old function has the place that came with the socket.
void ListeningSocket::HandOverRelayed(AcceptedSocket socket, const Address& origin) {
  socket.on_closed();
  Admit({.fd = socket.fd, .relayed_from = origin}, origin,
        std::make_shared<std::function<void()>>(std::move(socket.on_closed)));
}

// A relayed socket has its place in the budget already.
void ListeningSocket::Admit(AcceptedSocket socket, const Address& remote,
                            std::shared_ptr<void> place) {
  if (!HasRoomFor(remote.host)) return TurnAway(socket.fd, remote, TooManyConnections());
  Result<std::shared_ptr<void>> in_budget = nullptr;
  if (options_.is_for_clients && !socket.relayed_from)
    in_budget = detail::TakeClientsPlace(socket.fd, connections_ < options_.reserved);
  if (!in_budget) return TurnAway(socket.fd, remote, in_budget.error());
  ++connections_;
  ++connections_from_[remote.host];
  socket.on_closed = [weak = weak_from_this(), host = remote.host,
                      places = std::pair(std::move(place), *std::move(in_budget))] {
    if (const auto self = weak.lock()) self->Leave(host);
  };
  options_.on_socket(std::move(socket));
}

std::shared_ptr<void> ListeningSocket::TakePlace() {
  if (!CheckRoom().ok()) return nullptr;
  ++connections_;
  return {this, [weak = weak_from_this()](void* /*nothing*/) {
            if (const auto self = weak.lock()) --self->connections_;
          }};
}

Status ListeningSocket::CheckRoom() const {
  if (connections_ >= options_.connections_max) return TooManyConnections();
  const bool needs_budget = options_.is_for_clients && connections_ >= options_.reserved;
  return needs_budget ? detail::CheckRoomForClient() : Status::Ok();
}

// Nothing is waited for: whoever is too many gets what its socket takes at once. Closing a socket
// with unread bytes would discard that.
void ListeningSocket::TurnAway(int fd, const Address& remote, const Status& why) const {
  detail::CountTurnedAway();
  if (options_.on_refusal) options_.on_refusal(remote, why);
  std::array<char, 4096> unread{};
  static_cast<void>(::recv(fd, unread.data(), unread.size(), MSG_DONTWAIT));
  const std::string bytes = options_.when_full();
  static_cast<void>(::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT));
  ::close(fd);
}

bool ListeningSocket::HasRoomFor(const std::string& host) const {
  const auto from = connections_from_.find(host);
  const std::size_t from_host = from == connections_from_.end() ? 0 : from->second;
  return connections_ < options_.connections_max &&
         from_host < options_.connections_per_address_max;
}

void ListeningSocket::Leave(const std::string& host) {
  --connections_;
  if (--connections_from_[host] == 0) connections_from_.erase(host);
}

void ListeningSocket::CloseSocket() {
  const int fd = std::exchange(fd_, -1);
  if (fd < 0) return;
  descriptor_.Forget();
  if (!owner_.IsInherited()) ::shutdown(fd, SHUT_RD);  // or a forked child would keep the port
  ::close(fd);
}

void ListeningSocket::Close() {
  CloseSocket();
  pause_.Cancel();
}

}  // namespace paxos::net
