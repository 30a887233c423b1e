#include "tests/rig/nemesis/peer_proxy.h"

#include <fcntl.h>

#include <algorithm>
#include <array>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "net/wire/hello.h"
#include "paxos/codec/frame.h"

namespace rig {

using boost::asio::ip::tcp;
using boost::system::error_code;
using paxos::NodeId;

namespace {

constexpr std::size_t kBufferBytes = 65536;

tcp::endpoint EndpointOf(const paxos::net::Address& address) {
  return {boost::asio::ip::make_address(address.host), address.port};
}

// Asio leaves its sockets open over exec. A server that is started later would then keep a
// connection alive that the proxy has closed, and its other end would never hear of that.
void KeepFromChildren(int socket) { ::fcntl(socket, F_SETFD, FD_CLOEXEC); }

// Who dialed: the first frame says so. A hello is small, and comes in one piece.
std::optional<NodeId> DialerIn(std::string_view bytes) {
  std::size_t consumed = 0;
  const auto frame = paxos::FrameReader().Next(bytes, &consumed);
  if (!frame || !*frame) return std::nullopt;
  const auto hello = paxos::net::ReadHello(**frame);
  return hello ? std::optional(hello->node) : std::nullopt;
}

}  // namespace

struct PeerProxy::Shared {
  std::set<NodeId> mute{};
  std::set<NodeId> deaf{};
  std::vector<std::shared_ptr<Port>> ports{};
  // They are owned here: no handler waits for a link that is cut in both directions.
  std::vector<std::shared_ptr<Link>> links{};
};

// One connection from a server to another.
class PeerProxy::Link : public std::enable_shared_from_this<Link> {
 public:
  Link(std::shared_ptr<Shared> shared, tcp::socket dialer, NodeId listener)
      : shared_(std::move(shared)),
        dialer_(std::move(dialer)),
        server_(dialer_.get_executor()),
        there_{dialer_, server_, {}, listener},
        back_{server_, dialer_, listener, {}} {}

  void Connect(const tcp::endpoint& server) {
    server_.async_connect(server, [self = shared_from_this()](const error_code& error) {
      if (error) return self->Close();
      error_code ignored;
      for (tcp::socket* each : {&self->dialer_, &self->server_})
        each->set_option(tcp::no_delay(true), ignored);
      self->Read(self->there_);
      self->Read(self->back_);
    });
    KeepFromChildren(dialer_.native_handle());
    KeepFromChildren(server_.native_handle());
  }

  [[nodiscard]] bool is_open() const { return dialer_.is_open(); }

  void GoOn() {
    for (Direction* each : {&there_, &back_})
      if (std::exchange(each->is_held, false)) Forward(*each);
  }

  void Close() {
    error_code ignored;
    dialer_.close(ignored);
    server_.close(ignored);
  }

 private:
  struct Direction {
    tcp::socket& from;
    tcp::socket& to;
    NodeId speaker{};
    NodeId hearer{};
    std::array<char, kBufferBytes> bytes{};
    std::size_t size = 0;
    bool is_held = false;
  };

  void Read(Direction& direction) {
    direction.from.async_read_some(
        boost::asio::buffer(direction.bytes),
        [self = shared_from_this(), &direction](const error_code& error, std::size_t size) {
          if (error) return self->Close();
          direction.size = size;
          if (self->there_.speaker == NodeId{} && !self->LearnWhoDialed()) return self->Close();
          self->Forward(direction);
        });
  }

  bool LearnWhoDialed() {
    const auto dialer = DialerIn({there_.bytes.data(), there_.size});
    if (!dialer) return false;
    there_.speaker = back_.hearer = *dialer;
    return true;
  }

  void Forward(Direction& direction) {
    direction.is_held =
        shared_->mute.contains(direction.speaker) || shared_->deaf.contains(direction.hearer);
    if (direction.is_held) return;
    boost::asio::async_write(
        direction.to, boost::asio::buffer(direction.bytes, direction.size),
        [self = shared_from_this(), &direction](const error_code& error, std::size_t /*size*/) {
          if (error) return self->Close();
          self->Read(direction);
        });
  }

  std::shared_ptr<Shared> shared_;
  tcp::socket dialer_;
  tcp::socket server_;
  Direction there_;
  Direction back_;
};

class PeerProxy::Port : public std::enable_shared_from_this<Port> {
 public:
  Port(boost::asio::io_context& io, Server server) : acceptor_(io), server_(std::move(server)) {}

  paxos::Status Open() {
    error_code error;
    const tcp::endpoint endpoint = EndpointOf(server_.reached_at);
    acceptor_.open(endpoint.protocol(), error);
    if (!error) KeepFromChildren(acceptor_.native_handle());
    if (!error) acceptor_.set_option(tcp::acceptor::reuse_address(true), error);
    if (!error) acceptor_.bind(endpoint, error);
    if (!error) acceptor_.listen(tcp::acceptor::max_listen_connections, error);
    if (!error) return paxos::Status::Ok();
    return {paxos::ErrorCode::kIo, ShortText(server_.reached_at) + ": " + error.message()};
  }

  void Accept(const std::shared_ptr<Shared>& shared) {
    acceptor_.async_accept(
        [self = shared_from_this(), shared](const error_code& error, tcp::socket dialer) {
          if (error) return;
          const auto link = std::make_shared<Link>(shared, std::move(dialer), self->server_.id);
          std::erase_if(shared->links, [](const auto& each) { return !each->is_open(); });
          shared->links.push_back(link);
          link->Connect(EndpointOf(self->server_.listens_at));
          self->Accept(shared);
        });
  }

  void Close() {
    error_code ignored;
    acceptor_.close(ignored);
  }

  Server& server() { return server_; }

 private:
  tcp::acceptor acceptor_;
  Server server_;
};

PeerProxy::PeerProxy(paxos::net::Runtime& runtime)
    : runtime_(runtime), shared_(std::make_shared<Shared>()) {}

PeerProxy::~PeerProxy() {
  for (const auto& port : shared_->ports) port->Close();
  for (const auto& link : std::exchange(shared_->links, {})) link->Close();
}

paxos::Status PeerProxy::Add(const Server& server) {
  for (const auto& port : shared_->ports) {
    if (port->server().reached_at.port != server.reached_at.port) continue;
    port->server() = server;
    return paxos::Status::Ok();
  }
  auto port = std::make_shared<Port>(runtime_.io(), server);
  if (paxos::Status status = port->Open(); !status.ok()) return status;
  port->Accept(shared_);
  shared_->ports.push_back(std::move(port));
  return paxos::Status::Ok();
}

void PeerProxy::Mute(NodeId node) { shared_->mute.insert(node); }
void PeerProxy::Deafen(NodeId node) { shared_->deaf.insert(node); }

void PeerProxy::Mend() {
  shared_->mute.clear();
  shared_->deaf.clear();
  for (const auto& link : shared_->links) link->GoOn();
}

}  // namespace rig
