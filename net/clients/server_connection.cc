#include "net/clients/server_connection.h"

#include "net/clients/port_protocol.h"

namespace paxos::net::detail {
namespace {

// No server sends these frames unasked.
Greeting WithPortFrames(Greeting greeting) {
  AllowPortFrames(greeting.limits);
  return greeting;
}

}  // namespace

Greeting GreetingOfClient(ClusterId cluster,
                          std::initializer_list<std::pair<FrameType, std::uint32_t>> caps) {
  HelloExpectations expected{.role = Role::kPeer};
  if (cluster != ClusterId{}) expected.cluster = cluster;
  FrameLimits limits;
  limits.cap.fill(0);
  limits.SetCap(FrameType::kBatch, paxos::detail::kBatchBytesMax);
  for (const auto& [type, bytes] : caps) limits.SetCap(type, bytes);
  return {.ours = [] { return Hello{}; },
          .check = [expected](const Hello& theirs) { return CheckHello(theirs, expected); },
          .limits = limits};
}

void ServerConnection::Open(const std::string& endpoint, const ClientProtocol& protocol) {
  Close();
  const Result<Address> address = ParseAddress(endpoint);
  if (!address) return events_.OnNotConnected(address.error());
  DialEvents& self = *this;
  dial_ = std::make_unique<Dial>(runtime_, *address, protocol.dial,
                                 WithPortFrames(protocol.greeting), self, protocol.trunks);
  if (protocol.redial_after > Duration{}) RedialLater(*address, protocol);
}

void ServerConnection::RedialLater(const Address& address, const ClientProtocol& protocol) {
  next_redial_.SetAfter(protocol.redial_after, [this, address, protocol] {
    Redial& next = redials_.emplace_back(*this, (std::ssize(redials_) + 1) * protocol.redial_after);
    next.dial.emplace(runtime_, address, protocol.dial, WithPortFrames(protocol.greeting), next,
                      protocol.trunks);
    if (std::ssize(redials_) < kRedialsMax) RedialLater(address, protocol);
  });
}

void ServerConnection::Redial::OnConnected(std::unique_ptr<Connection> connection,
                                           const Hello& theirs) {
  owner.lost_time_ = delay;
  owner.OnConnected(std::move(connection), theirs);
}

void ServerConnection::EndDials() {
  dial_.reset();
  next_redial_.Cancel();
  redials_.clear();
}

void ServerConnection::OpenRelayed(int fd, const std::string& endpoint,
                                   const ClientProtocol& protocol) {
  Close();
  DialEvents& self = *this;
  dial_ = std::make_unique<Dial>(runtime_, fd, ParseAddress(endpoint).value_or(Address{}),
                                 protocol.dial, WithPortFrames(protocol.greeting), self);
}

void ServerConnection::Close() {
  EndDials();
  connection_.reset();
  lost_time_ = {};
}

void ServerConnection::OnConnected(std::unique_ptr<Connection> connection, const Hello& theirs) {
  EndDials();
  connection_ = std::move(connection);
  connection_->SetHandler(*this);
  const Status accepted = events_.OnConnected(*connection_, theirs);
  if (!accepted.ok()) OnDialFailed(DialFailure::kWeRefused, accepted);
}

void ServerConnection::OnDialFailed(DialFailure /*how*/, const Status& why) {
  Close();
  events_.OnNotConnected(why);
}

Status ServerConnection::OnFrame(Connection& /*connection*/, const Frame& frame) {
  return events_.OnFrame(frame);
}

void ServerConnection::OnClosed(Connection& /*connection*/, const Status& why) {
  Close();
  events_.OnClosed(why);
}

}  // namespace paxos::net::detail
