#include "net/listener.h"

#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <map>
#include <string>
#include <utility>

#include "net/peers/greeter.h"
#include "net/poller.h"
#include "net/runtime.h"
#include "net/socket.h"

namespace paxos::net {
namespace {

// Connections that the kernel completes while the loop is busy elsewhere.
constexpr int kBacklog = 1024;

// So many in one turn; the others wait for the next.
constexpr int kAcceptedAtOnce = 64;

// Nothing is waited for: whoever is too many gets what its socket takes at once.
void SayOverloaded(int fd, const Hello& by) {
  std::string bytes;
  const HelloRefused refusal{
      .code = ErrorCode::kOverloaded, .text = "too many connections", .by = by};
  AppendFrame(FrameType::kHelloRefused, ToGroup(by.levels), refusal, &bytes);
  static_cast<void>(::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT));
  ::close(fd);
}

}  // namespace

class Listener::Port final : public GreeterEvents, public std::enable_shared_from_this<Port> {
 public:
  Port(Runtime& runtime, const ListenerOptions& options, Greeting greeting, ListenerEvents& events)
      : runtime_(runtime),
        options_(options),
        greeting_(std::move(greeting)),
        events_(events),
        pause_(runtime) {}
  ~Port() override { CloseSocket(); }
  Port(const Port&) = delete;
  Port& operator=(const Port&) = delete;

  Status Open();
  void Close();
  const Address& address() const { return options_.address; }
  std::size_t connections() const { return connections_; }

  void OnGreeted(Greeter& greeter, const Hello& theirs) override;
  void OnGreetingFailed(Greeter& greeter, GreetingFailure how, const Status& why) override;

 private:
  void OnIncoming();
  void Accept();
  void CloseSocket();
  void Greet(int fd, const std::string& host);
  bool HasRoomFor(const std::string& host) const;
  void Leave(const std::string& host);
  std::unique_ptr<Greeter> Forget(Greeter& greeter);

  Runtime& runtime_;
  ListenerOptions options_;
  const Greeting greeting_;
  ListenerEvents& events_;
  int fd_ = -1;
  Timer pause_;
  std::map<Greeter*, std::unique_ptr<Greeter>> greeters_;
  std::map<std::string, std::size_t> connections_from_;
  std::size_t connections_ = 0;
};

// ---- the port -------------------------------------------------------------------------------

Status Listener::Port::Open() {
  const Result<int> opened = Listen(options_.address, kBacklog);
  if (!opened.has_value())
    return opened.error().Annotate("listen on " + ShortText(options_.address));
  fd_ = *opened;
  options_.address.port = PortOf(fd_);
  const bool is_watched = runtime_.poller().Watch(
      fd_, Poller::Interest::kReading,
      [self = shared_from_this()](const Readiness& /*ready*/) { self->OnIncoming(); });
  return is_watched ? Status::Ok() : Status(ErrorCode::kIo, "listen: " + TextOf(errno));
}

void Listener::Port::OnIncoming() {
  if (!pause_.is_set()) Accept();
}

// An error is the process' (no descriptors, no memory) or that of one connection that is gone
// again. Neither is a reason to stop, and both would come again at once: hence the pause.
void Listener::Port::Accept() {
  for (int accepted = 0; fd_ >= 0 && accepted < kAcceptedAtOnce; ++accepted) {
    const int fd = ::accept4(fd_, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) return;
    if (fd < 0 && (errno == ECONNABORTED || errno == EINTR)) continue;
    if (fd < 0) return pause_.SetAfter(options_.accept_pause, [this] { Accept(); });
    Greet(fd, RemoteOf(fd).host);
  }
  pause_.SetAfter(Duration{0}, [this] { Accept(); });
}

void Listener::Port::CloseSocket() {
  const int fd = std::exchange(fd_, -1);
  if (fd < 0) return;
  runtime_.poller().Forget(fd);
  ::close(fd);
}

void Listener::Port::Close() {
  const auto self = shared_from_this();  // the poller lets go of it
  CloseSocket();
  pause_.Cancel();
  greeters_.clear();
}

// ---- connections ----------------------------------------------------------------------------

void Listener::Port::Greet(int fd, const std::string& host) {
  if (!HasRoomFor(host)) return SayOverloaded(fd, greeting_.ours());
  ++connections_;
  ++connections_from_[host];
  auto connection = std::make_unique<Connection>(runtime_, fd, options_.connection);
  connection->OnSocketClosed([weak = weak_from_this(), host] {
    if (const auto self = weak.lock()) self->Leave(host);
  });
  auto greeter =
      std::make_unique<Greeter>(std::move(connection), Side::kListener, greeting_, *this);
  greeters_.emplace(greeter.get(), std::move(greeter));
}

bool Listener::Port::HasRoomFor(const std::string& host) const {
  const auto from = connections_from_.find(host);
  const std::size_t from_host = from == connections_from_.end() ? 0 : from->second;
  return connections_ < options_.connections_max &&
         from_host < options_.connections_per_address_max;
}

void Listener::Port::Leave(const std::string& host) {
  --connections_;
  if (--connections_from_[host] == 0) connections_from_.erase(host);
}

void Listener::Port::OnGreeted(Greeter& greeter, const Hello& theirs) {
  const auto finished = Forget(greeter);
  events_.OnConnection(finished->Take(), theirs);
}

void Listener::Port::OnGreetingFailed(Greeter& greeter, GreetingFailure how, const Status& why) {
  const auto finished = Forget(greeter);
  if (how == GreetingFailure::kWeRefused) events_.OnHelloRefused(*finished->theirs(), why);
  events_.OnGreetingFailed(finished->connection().remote(), why);
}

std::unique_ptr<Greeter> Listener::Port::Forget(Greeter& greeter) {
  const auto found = greeters_.find(&greeter);
  auto forgotten = std::move(found->second);
  greeters_.erase(found);
  return forgotten;
}

// ---- Listener -------------------------------------------------------------------------------

Result<std::unique_ptr<Listener>> Listener::Open(Runtime& runtime, const ListenerOptions& options,
                                                 Greeting greeting, ListenerEvents& events) {
  auto port = std::make_shared<Port>(runtime, options, std::move(greeting), events);
  if (Status opened = port->Open(); !opened.ok()) return opened;
  return std::unique_ptr<Listener>(new Listener(std::move(port)));
}

Listener::Listener(std::shared_ptr<Port> port) : port_(std::move(port)) {}
Listener::~Listener() { port_->Close(); }
const Address& Listener::address() const { return port_->address(); }
std::size_t Listener::connections() const { return port_->connections(); }

}  // namespace paxos::net
