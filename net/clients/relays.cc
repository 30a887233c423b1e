#include "net/clients/relays.h"

#include <unistd.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "net/streams/listening_socket.h"

namespace paxos::net::detail {
namespace {

ClientAccess AccessOfServer(const ListenerOptions& options, ClusterId cluster) {
  ClientProtocol protocol{
      GreetingOfClient(cluster, {{FrameType::kClientResponse, kFramePayloadBytesMax}}),
      {.tls = options.tls, .falls_back_to_plain = options.admits_plain_from_afar}};
  protocol.greeting.ours = [cluster] { return Hello{.cluster = cluster}; };  // a Host has many
  return {[protocol](const std::string& /*endpoint*/) { return protocol; }};
}

// A client is always told "unavailable", which is not logged: it happens at each failover.
Status NoRelay(const char* why) { return {ErrorCode::kUnavailable, why}; }

std::optional<AcceptedSocket> AnswerAndRelease(Connection& connection) {
  connection.Send(FrameType::kRelay, 0, kNoPayload);
  return connection.socket().Release();
}

}  // namespace

Relays::Relays(Runtime& runtime, const SessionServer& server, Listener& listener,
               const ListenerOptions& options, const Hello& self)
    : runtime_(runtime),
      server_(server),
      listener_(listener),
      self_(self),
      has_tls_(options.tls != nullptr),
      access_(AccessOfServer(options, self.cluster)) {}

Result<Relays::Attempt> Relays::OnRequest(Connection& from, const RelayRequest& request) {
  const auto ended = [](const Status& status) {
    return status.ok() ? Result<Attempt>(Attempt()) : status;
  };
  const Result<Address> client = ParseAddress(from.remote());
  if (from.channel() != nullptr || !client)
    return Status(ErrorCode::kInvalidArgument, "only a direct connection can be relayed");
  if (!request.client.empty()) return ended(TakeFromServer(from, request.client));
  const paxos::detail::LeaderNews known = server_.DescribeLeader();
  if (known.address.empty() || request.leader != known.address)
    return NoRelay("this server knows of no leader at that address");
  if (known.leader == self_.node) return ended(GreetAnew(from, *client));  // behind a balancer
  const std::shared_ptr<void> place = listener_.TakePlace();
  if (place == nullptr) {
    CountTurnedAway();
    return Status(ErrorCode::kOverloaded, "too many connections to relay");
  }
  auto dial = std::make_unique<RelayDial>(
      runtime_, access_, RelayRequest{known.address, from.remote()},
      [this, &from, place](const Result<RelayDial::Socket>& leader) {
        if (!leader) return from.Close(NoRelay("this server does not reach the leader either"));
        Join(from, leader->fd, place);
      });
  dial->Begin(known.address);
  return dial;
}

// Without TLS, a server is known only by its address. Anybody else keeps its own.
Status Relays::TakeFromServer(Connection& from, const std::string& client) {
  const Certified who = from.certified().value_or(Certified{});
  const bool is_server =
      from.certified() && who.role == Certified::Role::kServer && who.cluster == self_.cluster;
  if (has_tls_ && !is_server)
    return {ErrorCode::kNotPermitted, "only a server may say where a client comes from"};
  Result<Address> address = ParseAddress(client);
  if (address) address->host.resize(std::min(address->host.find('%'), address->host.size()));
  if (!address || !IsNumeric(*address) || address->host.find('\0') != std::string::npos)
    return {ErrorCode::kDamaged, "a relayed client whose address cannot be read"};
  const std::string own = ParseAddress(from.remote())->host;
  if (IsLoopback(*address) || (!has_tls_ && !IsHostOfAMember(server_, own))) address->host = own;
  return GreetAnew(from, *address);
}

bool IsHostOfAMember(const SessionServer& server, const std::string& host) {
  const auto is_on_host = [&host](const std::string& address) {
    return ParseAddress(address).value_or(Address{}).host == host;
  };
  return std::ranges::any_of(
      server.node().replica().KnownMembers().members, [&](const MemberInfo& member) {
        return is_on_host(member.peer_address) || is_on_host(member.client_address);
      });
}

Status Relays::GreetAnew(Connection& from, const Address& client) {
  if (std::optional<AcceptedSocket> socket = AnswerAndRelease(from))
    listener_.GreetRelayed(*std::move(socket), client);
  return Status::Ok();
}

void Relays::Join(Connection& client, int leader, const std::shared_ptr<void>& place) {
  std::optional<AcceptedSocket> socket = AnswerAndRelease(client);
  if (!socket) return static_cast<void>(::close(leader));
  const std::uint64_t number = ++last_splice_;
  splices_.try_emplace(
      number, runtime_,
      std::array{*std::move(socket), AcceptedSocket{.fd = leader, .on_closed = [place] {}}},
      [this, number] { splices_.erase(number); });
}

}  // namespace paxos::net::detail
