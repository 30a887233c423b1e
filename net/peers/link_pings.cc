#include "net/peers/link_pings.h"

#include <string>

namespace paxos::net::detail {
namespace {

constexpr int kPingsPerSilenceOfALink = 10;

}  // namespace

void LinkPings::OnGreeted(Connection& connection, const Hello& theirs) const {
  if (connection.channel() == nullptr) Ping(connection, theirs.levels);
}

void LinkPings::OnLink(PeerLink& link) {
  if (link.connection().channel() == nullptr && !tick_.is_set())
    tick_.SetAfter(silence_max_ / kPingsPerSilenceOfALink, [this] { Tick(); });
}

void LinkPings::Ping(Connection& connection, const Levels& reader) const {
  Hello ping = hellos_.Ours();
  ping.protocol = kPingProtocol;
  connection.Send(FrameType::kHello, ToGroup(ping.levels),
                  [&](std::string* out) { *out += PayloadOf(ping, reader); });
}

void LinkPings::Tick() {
  for (const auto& [id, peer] : table_.peers) {
    if (peer.link == nullptr) continue;
    OnLink(*peer.link);
    Connection& connection = peer.link->connection();
    if (connection.channel() != nullptr) continue;
    Silence& silence = peer.link->silence();
    if (silence.OnTick(connection, silence_max_ / kPingsPerSilenceOfALink) >= silence_max_)
      connection.Close({ErrorCode::kTimeout, "its pings have stopped"});
    else if (connection.queued_bytes() == 0)
      Ping(connection, peer.greeted.value_or(Hello{}).levels);
  }
}

}  // namespace paxos::net::detail
