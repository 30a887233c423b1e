#include "lockservice/doors/platform.h"

namespace lockservice::doors {
namespace {

class RuntimeAlarm final : public Alarm {
 public:
  explicit RuntimeAlarm(paxos::net::Runtime& runtime) : timer_(runtime) {}
  void Set(paxos::Instant when, std::function<void()> function) override {
    timer_.Set(when, std::move(function));
  }
  [[nodiscard]] bool is_set() const override { return timer_.is_set(); }

 private:
  paxos::net::Timer timer_;
};

class RuntimeLink final : public ClusterLink {
 public:
  RuntimeLink(paxos::net::Runtime& runtime, const ClientOptions& options, ClientEvents& events,
              const ClientIdentity& identity, lockservice::detail::NearServer* own_server)
      : loop_(runtime, options, events, identity) {
    if (own_server != nullptr) loop_.SetNearServer(*own_server);
  }
  [[nodiscard]] Client& client() override { return loop_.client(); }
  void SetServers(const std::vector<std::string>& addresses) override {
    loop_.SetServers(addresses);
  }
  [[nodiscard]] const std::string& last_trouble() const override { return loop_.last_trouble(); }

 private:
  ClientLoop loop_;
};

}  // namespace

std::unique_ptr<Alarm> RuntimePlatform::MakeAlarm() {
  return std::make_unique<RuntimeAlarm>(runtime_);
}

std::unique_ptr<ClusterLink> RuntimePlatform::Connect(const ClientOptions& options,
                                                      ClientEvents& events) {
  return std::make_unique<RuntimeLink>(runtime_, options, events, identity_, own_server_);
}

}  // namespace lockservice::doors
