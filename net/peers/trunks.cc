#include "net/peers/trunks.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "net/loop/shared_reactor.h"
#include "net/tls/tls.h"
#include "net/wire/shared_port.h"

namespace paxos::net::detail {
namespace {

constexpr Duration kBetweenPingsOfPeers = std::chrono::milliseconds{50};
constexpr Duration kBetweenPingsOfClients = std::chrono::seconds{1};
// However many groups ask for it.
constexpr Duration kBetweenDialsOfATrunk = std::chrono::milliseconds{20};
// A client has other hosts to try. A thousand groups would only be woken to dial again.
constexpr Duration kPatienceOfPeers = std::chrono::seconds{1};

}  // namespace

Result<std::shared_ptr<Trunks>> Trunks::Start(boost::asio::io_context& io, const Options& options) {
  std::shared_ptr<Trunks> trunks(new Trunks(io, options));
  if (options.port != nullptr) {
    constexpr std::size_t kLeftToThePort = std::numeric_limits<std::size_t>::max();
    const ListenerOptions listen{.connections_max = kLeftToThePort,
                                 .connections_per_address_max = kLeftToThePort,
                                 .connection = trunks->MakeConnectionOptions(),
                                 .tls = trunks->tls_,
                                 .admits_plain_from_loopback = false};
    auto listener = Listener::Open(
        trunks->loop_.runtime(), listen, GreetingOfTrunk(Role::kPeer), *trunks,
        {.shared_port = options.port, .is_for_clients = options.use == Use::kClients});
    if (!listener) return listener.error();
    trunks->listener_ = *std::move(listener);
  }
  trunks->loop_.Start([self = trunks.get()](const std::exception_ptr& thrown) {
    if (thrown) std::rethrow_exception(thrown);
    self->TearDown();
  });
  return trunks;
}

Trunks::Trunks(boost::asio::io_context& io, const Options& options)
    : options_(options),
      tls_(options.tls != nullptr ? options.tls->ForGroup(std::nullopt, kTrunkCluster) : nullptr),
      loop_(&io) {
  if (Tenant* tenant = loop_.runtime().tenant()) tenant->Prefer();
  loop_.runtime().AddTurnHandler(*this);
}

// The times for peers are those of their direct links.
ConnectionOptions Trunks::MakeConnectionOptions() const {
  if (options_.use == Use::kClients) return {};
  return {.unacknowledged_max = std::chrono::seconds{2}};
}

std::shared_ptr<ChannelHandle> Trunks::Open(const Address& address, ClusterId cluster) {
  const paxos::detail::MutexLock lock(mutex_);
  if (is_closed_ || cluster == ClusterId{}) return nullptr;
  // Open channels go on with the old certificates, as open connections do.
  const std::uint64_t loads = tls_ != nullptr ? tls_->loads() : 0;
  if (std::exchange(tls_loads_, loads) != loads)
    for (const auto& [where, trunk] : dialed_) trunk->Retire();
  const std::shared_ptr<Trunk> trunk = TrunkTo(address);
  const std::optional<ChannelId> channel = trunk->Open(cluster);
  return channel ? std::make_shared<ChannelHandle>(trunk, *channel) : nullptr;
}

// The oldest that answers. So a trunk that was only slow is used again, and the others fall idle.
std::shared_ptr<Trunk> Trunks::TrunkTo(const Address& address) {
  const std::string where = ShortText(address);
  for (auto [each, end] = dialed_.equal_range(where); each != end; ++each)
    if (each->second->takes_channels()) return each->second;
  auto trunk = std::make_shared<Trunk>(Multiplexer::Side::kDialer);
  dialed_.emplace(where, trunk);
  loop_.Post([this, address, trunk] { BeginDial(address, trunk); });
  return trunk;
}

void Trunks::BeginDial(const Address& address, const std::shared_ptr<Trunk>& trunk) {
  const Instant now = Now();
  std::erase_if(next_dials_, [now](const auto& each) { return each.second < now; });
  Instant& next = next_dials_.try_emplace(ShortText(address), now).first->second;
  DialOptions dial{.connection = MakeConnectionOptions(), .tls = tls_, .is_urgent = true};
  if (options_.use == Use::kPeers) dial.connect_time_max = std::chrono::seconds{1};
  Add(trunk).DialAt(next, address, dial,
                    options_.use == Use::kPeers ? kPatienceOfPeers : Duration{});
  next += kBetweenDialsOfATrunk;
}

void Trunks::OnConnection(std::unique_ptr<Connection> connection, const Hello& /*theirs*/) {
  const Certified who = connection->certified().value_or(Certified{});
  const bool is_known = options_.use == Use::kPeers ? !who.host.empty() : !who.groups.empty();
  if (tls_ != nullptr && !is_known)
    return OnGreetingFailed(connection->remote(),
                            {ErrorCode::kNotPermitted,
                             options_.use == Use::kPeers
                                 ? "this port is for hosts: give clients the address for clients"
                                 : "it has no certificate for many groups"});
  Add(std::make_shared<Trunk>(Multiplexer::Side::kListener))
      .Accept(std::move(connection), options_.port->channels());
}

void Trunks::OnGreetingFailed(const std::string& remote, const Status& why) {
  if (why.code() == ErrorCode::kUnavailable) return;  // it just went
  const std::string line = "refused a trunk from " + HostOf(remote) + ": " + why.message();
  if (refusals_.Hear(Now(), line)) options_.warn(line);
}

TrunkSocket& Trunks::Add(const std::shared_ptr<Trunk>& trunk) {
  if (!tick_->is_set()) Tick();
  TrunkSocketEvents& self = *this;
  auto socket = std::make_unique<TrunkSocket>(loop_.runtime(), trunk, options_.silence_max, self);
  TrunkSocket& added = *socket;
  sockets_[&added] = std::move(socket);
  return added;
}

void Trunks::Tick() {
  const Duration pause =
      options_.use == Use::kPeers ? kBetweenPingsOfPeers : kBetweenPingsOfClients;
  tick_->SetAfter(pause, [this] {
    if (!sockets_.empty()) Tick();
  });
  std::set<std::string> crowded;
  for (const auto& [key, socket] : sockets_)
    if (options_.use == Use::kPeers && socket->is_crowded()) crowded.insert(socket->machine());
  for (const auto& [key, socket] : sockets_)
    socket->OnTick(pause, crowded.contains(socket->machine()));
}

// A socket that takes more brings about a turn.
Instant Trunks::OnTurn(Instant now) {
  Instant next = kNever;
  std::erase_if(sending_, [&](TrunkSocket* socket) {
    const TrunkSocket::Sending sending = socket->Send();
    if (sending == TrunkSocket::Sending::kHasMore) next = now;
    return sending == TrunkSocket::Sending::kDone;
  });
  return next;
}

// A group that hears of the end dials again at once, and must get a new trunk.
void Trunks::OnEnd(TrunkSocket& socket, const Status& why) {
  paxos::detail::MutexLock lock(mutex_);
  std::erase_if(dialed_, [&](const auto& each) { return each.second == socket.trunk(); });
  lock.unlock();
  socket.trunk()->Fail(why);
  sending_.erase(&socket);
  sockets_.erase(&socket);
}

void Trunks::TearDown() {
  const Status why(ErrorCode::kUnavailable, "the trunk was closed on this side");
  paxos::detail::MutexLock lock(mutex_);
  is_closed_ = true;
  for (const auto& [address, trunk] : dialed_) trunk->Fail(why);  // some have no socket yet
  lock.unlock();
  listener_.reset();
  tick_.reset();
  while (!sockets_.empty()) OnEnd(*sockets_.begin()->first, why);
}

}  // namespace paxos::net::detail
