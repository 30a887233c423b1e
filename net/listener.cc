#include "net/listener.h"

#include <map>
#include <string>
#include <utility>

#include "net/streams/client_budget.h"
#include "net/streams/listening_socket.h"
#include "net/streams/socket_inbox.h"
#include "net/streams/socket_stream.h"
#include "net/tls/tls.h"
#include "net/wire/greeter.h"
#include "net/wire/shared_port.h"

namespace paxos::net {
namespace {

std::string OverloadedFrame(const Hello& by, const std::string& why) {
  std::string bytes;
  const HelloRefused refusal{.code = ErrorCode::kOverloaded, .text = why, .by = by};
  AppendFrame(FrameType::kHelloRefused, ToGroup(by.levels), refusal, &bytes);
  return bytes;
}

}  // namespace

class Listener::Port final : public GreeterEvents, public std::enable_shared_from_this<Port> {
 public:
  Port(Runtime& runtime, const ListenerOptions& options, Greeting greeting, ListenerEvents& events,
       const detail::ListenerParts& parts)
      : runtime_(runtime),
        options_(options),
        parts_(parts),
        greeting_(std::move(greeting)),
        events_(events) {}
  ~Port() override {
    if (routed_) parts_.shared_port->Remove(*routed_);
    if (inbox_) options_.transport->StopListening(ShortText(options_.address));
    if (socket_ != nullptr) socket_->Close();
  }
  Port(const Port&) = delete;
  Port& operator=(const Port&) = delete;

  Status Open();
  ListeningSocket& socket() const { return *socket_; }
  std::shared_ptr<void> TakePlace() const {
    if (parts_.shared_port == nullptr) return socket_->TakePlace();
    return socket_->CheckRoom().ok() ? parts_.shared_port->TakePlace() : nullptr;
  }
  [[nodiscard]] Status CheckRoom() const {
    const Status shared = routed_ ? parts_.shared_port->CheckRoom(*routed_) : Status::Ok();
    return shared.ok() ? socket_->CheckRoom() : shared;
  }

  void OnGreeted(Greeter& greeter, const Hello& theirs) override;
  void OnGreetingFailed(Greeter& greeter, GreetingFailure how, const Status& why) override;

 private:
  Status OpenTransport(const ListeningOptions& listening);
  void Greet(AcceptedSocket accepted);
  void OnRefusal(const Address& remote, const Status& why);
  void RouteChannels(ClusterId cluster);
  void GreetChannel(std::shared_ptr<detail::ChannelHandle> channel);
  Greeter& BeginGreeting(std::unique_ptr<Connection> connection);

  Runtime& runtime_;
  const ListenerOptions options_;
  const detail::ListenerParts parts_;
  const Greeting greeting_;
  ListenerEvents& events_;
  std::shared_ptr<ListeningSocket> socket_;
  std::optional<detail::SocketInbox> inbox_;  // while the transport listens
  std::optional<ClusterId> routed_;           // by the shared port
  std::map<Greeter*, std::unique_ptr<Greeter>> greeters_;
  std::string refusal_;  // the last
  Instant next_sweep_{};
};

Status Listener::Port::Open() {
  if (Status usable = CheckCanListen(options_.tls.get()); !usable.ok()) return usable;
  ListeningOptions listening{
      .address = options_.address,
      .connections_max = options_.connections_max,
      .connections_per_address_max = options_.connections_per_address_max,
      .accept_pause = options_.accept_pause,
      .when_full = [this] { return OverloadedFrame(greeting_.ours(), refusal_); },
      .on_socket = [this](AcceptedSocket accepted) { Greet(std::move(accepted)); },
      .is_for_clients = parts_.is_for_clients,
      .on_refusal = std::bind_front(&Port::OnRefusal, this)};
  if (options_.transport != nullptr) return OpenTransport(listening);
  if (parts_.shared_port != nullptr) {
    const ClusterId cluster = greeting_.ours().cluster;
    if (cluster != detail::kTrunkCluster) listening.reserved = parts_.shared_port->reserved();
    socket_ = std::make_shared<ListeningSocket>(runtime_, listening);
    Status added = parts_.shared_port->Add(cluster, runtime_, socket_);
    if (added.ok()) routed_ = cluster;
    if (added.ok() && cluster != detail::kTrunkCluster) RouteChannels(cluster);
    return added;
  }
  auto opened = ListeningSocket::Open(runtime_, listening);
  if (!opened.has_value()) return opened.error();
  socket_ = *std::move(opened);
  return Status::Ok();
}

Status Listener::Port::OpenTransport(const ListeningOptions& listening) {
  socket_ = std::make_shared<ListeningSocket>(runtime_, listening);
  inbox_.emplace(runtime_, [this](const Result<int>& socket) {
    if (!socket) return events_.OnGreetingFailed("the transport", socket.error());
    socket_->HandOver(*socket);
  });
  const std::string address = ShortText(options_.address);
  const Status listens = options_.transport->Listen(address, inbox_->slot());
  if (!listens.ok()) inbox_.reset();
  return listens.Annotate("listen on " + address);
}

void Listener::Port::Greet(AcceptedSocket accepted) {
  auto connection = std::make_unique<Connection>(runtime_, accepted.fd, options_.connection);
  connection->OnSocketClosed(std::move(accepted.on_closed));
  if (accepted.relayed_from) connection->socket().SetRelayed(*accepted.relayed_from);
  connection->socket().OfferTls(options_.tls);
  Greeter& greeter = BeginGreeting(std::move(connection));
  const bool admits_plain = accepted.is_from_loopback ? options_.admits_plain_from_loopback
                                                      : options_.admits_plain_from_afar;
  if (options_.tls != nullptr && !admits_plain) greeter.RequireTls();
}

// Those that have said nothing make way for the client's next try.
void Listener::Port::OnRefusal(const Address& remote, const Status& why) {
  refusal_ = why.message();
  if (!parts_.is_for_clients) return;
  events_.OnGreetingFailed(ShortText(remote), why.Annotate("refused"));
  const Instant now = Now();
  if (now < next_sweep_ || socket_->CheckRoom().ok()) return;
  next_sweep_ = now + detail::kSilenceAtAFullPort / 4;
  for (const auto& [greeter, owned] : greeters_) {
    const Connection& each = greeter->connection();
    if (each.received_bytes() == 0 && !each.is_encrypted() &&
        now - each.began() > detail::kSilenceAtAFullPort)
      greeter->Close({ErrorCode::kOverloaded, "it has sent nothing, and the port is full"});
  }
}

// A group with a certificate of its own may trust another authority than its host's trunks do.
void Listener::Port::RouteChannels(ClusterId cluster) {
  detail::ChannelRoutes::OnChannel take;
  if (options_.tls == nullptr || options_.tls->is_of_host()) {
    take = [weak = weak_from_this()](std::shared_ptr<detail::ChannelHandle> channel) {
      if (const auto self = weak.lock()) self->GreetChannel(std::move(channel));
    };
  }
  parts_.shared_port->channels().Add(cluster, runtime_, options_.tls, std::move(take));
}

void Listener::Port::GreetChannel(std::shared_ptr<detail::ChannelHandle> channel) {
  Greeter& greeter = BeginGreeting(std::make_unique<Connection>(runtime_, std::move(channel),
                                                                options_.tls, options_.connection));
  if (options_.tls != nullptr) greeter.RequireTls();
}

Greeter& Listener::Port::BeginGreeting(std::unique_ptr<Connection> connection) {
  // The queue of a trunk is short, and its channels are counted.
  if (parts_.is_for_clients && routed_ != detail::kTrunkCluster) connection->CountAsClient();
  auto greeter =
      std::make_unique<Greeter>(std::move(connection), Side::kListener, greeting_, *this);
  Greeter& begun = *greeter;
  greeters_.emplace(&begun, std::move(greeter));
  return begun;
}

void Listener::Port::OnGreeted(Greeter& greeter, const Hello& theirs) {
  const auto finished = std::move(greeters_.extract(&greeter).mapped());
  events_.OnConnection(finished->Take(), theirs);
}

void Listener::Port::OnGreetingFailed(Greeter& greeter, GreetingFailure how, const Status& why) {
  const auto finished = std::move(greeters_.extract(&greeter).mapped());
  // A host asks a lone server for a trunk, and then dials it directly.
  // An administrator asks it likewise whether it is a host.
  const ClusterId wanted = finished->theirs().value_or(Hello{}).cluster;
  if (wanted == detail::kTrunkCluster || wanted == detail::kHostCluster) return;
  if (how == GreetingFailure::kWeRefused) events_.OnHelloRefused(*finished->theirs(), why);
  events_.OnGreetingFailed(finished->connection().remote(), why);
}

// ---- Listener -------------------------------------------------------------------------------

Result<std::unique_ptr<Listener>> Listener::Open(Runtime& runtime, const ListenerOptions& options,
                                                 Greeting greeting, ListenerEvents& events,
                                                 const detail::ListenerParts& parts) {
  auto port = std::make_shared<Port>(runtime, options, std::move(greeting), events, parts);
  if (Status opened = port->Open(); !opened.ok()) return opened;
  return std::unique_ptr<Listener>(new Listener(std::move(port)));
}

Listener::Listener(std::shared_ptr<Port> port) : port_(std::move(port)) {}
Listener::~Listener() = default;
const Address& Listener::address() const { return port_->socket().address(); }
std::size_t Listener::connections() const { return port_->socket().connections(); }
Status Listener::CheckRoom() const { return port_->CheckRoom(); }
std::shared_ptr<void> Listener::TakePlace() { return port_->TakePlace(); }

void Listener::GreetRelayed(AcceptedSocket socket, const Address& origin) {
  port_->socket().HandOverRelayed(std::move(socket), origin);
}

}  // namespace paxos::net
