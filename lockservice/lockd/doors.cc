#include "lockservice/lockd/doors.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "lockservice/lockd/meters.h"
#include "lockservice/lockd/protection.h"
#include "net/streams/client_budget.h"
#include "quorate/version.h"

namespace lockservice {
namespace {

ClientOptions ClientOf(const RunPlan& plan) {
  ClientOptions options;
  for (const ClusterNode& node : plan.nodes) options.endpoints.push_back(ShortText(node.client));
  return options;
}

doors::OverviewOptions OverviewOf(const RunPlan& plan, const Protection& protection) {
  doors::OverviewOptions options{plan.cluster, QUORATE_VERSION_TEXT};
  if (protection.has_rules())
    options.has_current_rules = [&protection] { return protection.has_current_rules(); };
  if (protection.tls() == nullptr) return options;
  options.certificate_left = [tls = protection.tls()] {
    return std::chrono::floor<std::chrono::seconds>(tls->TimeUntilExpiry());
  };
  return options;
}

std::string ReachedAt(const doors::OpenDoor& door, const std::string& own_host) {
  paxos::net::Address address = door.address();
  if (IsWildcard(address)) address.host = own_host;
  return ShortText(address);
}

template <class Options, class Open>
paxos::Status OpenIfPlanned(const std::optional<Options>& plan, const char* purpose,
                            const doors::DoorContext& context, const Open& open,
                            std::unique_ptr<doors::OpenDoor>& door) {
  if (!plan) return paxos::Status::Ok();
  auto opened = open(context, *plan);
  if (!opened.has_value()) return opened.error().Annotate(purpose);
  door = *std::move(opened);
  return paxos::Status::Ok();
}

}  // namespace

std::vector<paxos::net::StreamPortOptions*> DoorPlan::ports() {
  std::vector<paxos::net::StreamPortOptions*> all;
  if (redis) all.push_back(&redis->port);
  if (http) all.push_back(&http->port);
  if (zookeeper) all.push_back(&zookeeper->port);
  return all;
}

Doors::Doors(paxos::net::Runtime& runtime, const RunPlan& plan, const Server& server,
             detail::NearServer& own_port, Protection& protection, const Meters& meters)
    : protection_(protection),
      platform_(runtime, protection.identity(), &own_port),
      gateway_(platform_, server, protection.access(), ClientOf(plan)),
      overview_(platform_, server, gateway_, OverviewOf(plan, protection)),
      context_{platform_, gateway_, overview_, [this](const std::string& line) { Warn(line); },
               [&meters] { return meters.Read(); }} {
  gateway_.budgets().warn = context_.warn;
  gateway_.WhenCutOff([this] {
    if (redis_) redis_->SendClientsAway();
    if (http_) http_->SendClientsAway();
    if (zookeeper_) zookeeper_->SendClientsAway();
  });
}

paxos::Status Doors::Open(DoorPlan plan) {
  for (paxos::net::StreamPortOptions* port : plan.ports()) {
    port->on_open_for_clients = [this](auto check) { checks_of_room_.push_back(std::move(check)); };
    port->tls = protection_.tls();
    port->admits_plain_from_afar = protection_.admits_plain();
  }
  if (plan.only_warns_of_disputes) gateway_.disputes().OnlyWarn();
  if (plan.redis) redis_announced_ = plan.redis->announced;
  paxos::Status open =
      OpenIfPlanned(plan.redis, "open the Redis port", context_, doors::OpenRedisDoor, redis_);
  if (open.ok())
    open = OpenIfPlanned(plan.http, "open the HTTP port", context_, doors::OpenHttpDoor, http_);
  if (!open.ok()) return open;
  // Under a cap on memory, the doors' buffers shrink as those of the native port do.
  const std::size_t bytes_max = paxos::net::detail::ClientMemory::Measure().bytes_max / 2;
  for (doors::Budget* each : {&gateway_.budgets().stream_bytes, &gateway_.budgets().http_bytes})
    each->SetLimit(std::min(each->limit(), bytes_max));
  return OpenIfPlanned(plan.zookeeper, "open the ZooKeeper port", context_,
                       doors::OpenZooKeeperDoor, zookeeper_);
}

paxos::Status Doors::CheckRoom() const {
  for (const auto& check : checks_of_room_)
    if (paxos::Status room = check(); !room.ok()) return room;
  return paxos::Status::Ok();
}

void Doors::Stop(std::function<void()> then) {
  constexpr std::chrono::seconds kLastAnswersMax{5};
  if (std::exchange(when_stopped_, std::move(then))) return;
  for (doors::OpenDoor* door : {redis_.get(), http_.get(), zookeeper_.get()}) {
    if (door != nullptr) door->BeginStop();
  }
  gateway_.BeginStop();
  StopWhenIdle(platform_.Now() + kLastAnswersMax);
}

void Doors::StopWhenIdle(paxos::Instant deadline) {
  stop_alarm_->Set(platform_.Now() + std::chrono::milliseconds{5}, [this, deadline] {
    if (!gateway_.IsIdle() || (redis_ && redis_->HasQueuedRequests())) {
      if (platform_.Now() < deadline) return StopWhenIdle(deadline);
      spdlog::warn("stopping although the cluster has not answered all requests of the doors");
      gateway_.GiveUpCalls();
    }
    if (http_) http_->SendClientsAway();  // this moves the last frames of HTTP/2 to their streams
    when_stopped_();
  });
}

std::string Doors::Addresses() const {
  return (redis_ ? " redis=" + ShortText(redis_->address()) : "") +
         (http_ ? " http=" + ShortText(http_->address()) : "") +
         (zookeeper_ ? " zookeeper=" + ShortText(zookeeper_->address()) : "");
}

std::string Doors::HttpUrl(const std::string& own_host) const {
  if (!http_) return "";
  return (protection_.tls() != nullptr ? "https://" : "http://") + ReachedAt(*http_, own_host);
}

std::string Doors::RedisAddress(const std::string& own_host) const {
  return redis_ && redis_announced_.empty() ? ReachedAt(*redis_, own_host) : redis_announced_;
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
