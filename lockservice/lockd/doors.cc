#include "lockservice/lockd/doors.h"

#include <spdlog/spdlog.h>

#include <utility>

#include "lockservice/lockd/meters.h"
#include "lockservice/lockd/protection.h"

namespace lockservice {
namespace {

ClientOptions ClientOf(const RunPlan& plan) {
  ClientOptions options;
  for (const ClusterNode& node : plan.nodes) options.endpoints.push_back(ShortText(node.client));
  return options;
}

doors::OverviewOptions OverviewOf(const RunPlan& plan, const Protection& protection) {
  doors::OverviewOptions options{plan.cluster, QUORATE_VERSION};
  if (protection.has_rules())
    options.has_current_rules = [&protection] { return protection.has_current_rules(); };
  if (protection.tls() == nullptr) return options;
  options.certificate_left = [tls = protection.tls()] {
    return std::chrono::floor<std::chrono::seconds>(tls->TimeUntilExpiry());
  };
  return options;
}

void Protect(paxos::net::StreamPortOptions& port, const Protection& protection) {
  port.tls = protection.tls();
  port.admits_plain_from_afar = protection.admits_plain();
}

}  // namespace

Doors::Doors(paxos::net::Runtime& runtime, const RunPlan& plan, const Server& server,
             Protection& protection, const Meters& meters)
    : protection_(protection),
      platform_(runtime, protection.identity()),
      gateway_(platform_, server, protection.access(), ClientOf(plan)),
      overview_(platform_, server, gateway_, OverviewOf(plan, protection)),
      context_{platform_, gateway_, overview_, [this](const std::string& line) { Warn(line); },
               [&meters] { return meters.Read(); }} {
  gateway_.WhenCutOff([this] {
    if (redis_) redis_->SendClientsAway();
    if (http_) http_->SendClientsAway();
  });
}

paxos::Status Doors::Open(DoorPlan plan) {
  if (plan.redis) {
    Protect(plan.redis->port, protection_);
    auto door = doors::OpenRedisDoor(context_, *plan.redis);
    if (!door.has_value()) return door.error().Annotate("open the Redis port");
    redis_ = std::move(*door);
  }
  if (plan.http) {
    Protect(plan.http->port, protection_);
    auto door = doors::OpenHttpDoor(context_, *plan.http);
    if (!door.has_value()) return door.error().Annotate("open the HTTP port");
    http_ = std::move(*door);
  }
  return paxos::Status::Ok();
}

std::string Doors::Addresses() const {
  return (redis_ ? " redis=" + ShortText(redis_->address()) : "") +
         (http_ ? " http=" + ShortText(http_->address()) : "");
}

std::string Doors::HttpUrl(const std::string& own_host) const {
  if (!http_) return "";
  paxos::net::Address address = http_->address();
  if (address.host == "0.0.0.0" || address.host == "::") address.host = own_host;
  return (protection_.tls() != nullptr ? "https://" : "http://") + ShortText(address);
}

// The line may quote a client.
void Doors::Warn(const std::string& line) {
  constexpr std::size_t kLineBytesMax = 2000;
  const std::string cut = line.substr(0, kLineBytesMax);
  if (!warnings_.Hear(paxos::net::Now(), cut)) return;
  std::string shown;
  for (const char c : cut) {
    const auto byte = static_cast<unsigned char>(c);
    shown += byte < 0x20 || byte >= 0x7f ? fmt::format("\\x{:02x}", byte) : std::string(1, c);
  }
  spdlog::warn("{}", shown);
}

}  // namespace lockservice
