// Services with a typed machine that has waiting calls and events.
#pragma once

#include "paxos/typed/machine.h"
#include "quorate/typed.h"
#include "tests/net/service/cluster.h"

namespace paxos::service {

struct Desk {
  struct Ring {  // emits so many events, each with its number
    std::string name{};
    int times = 1;
    void serialize(auto& archive, unsigned /*version*/) { archive& name& times; }
  };
  struct Wait {  // until the next Wake
    void serialize(auto& /*archive*/, unsigned /*version*/) {}
  };
  struct Wake {  // replies with the caller's user
    void serialize(auto& /*archive*/, unsigned /*version*/) {}
  };
  using Call = std::variant<Ring, Wait, Wake>;
  using Question = std::monostate;  // how many wait

  int Apply(const Ring& ring, Context& context) {
    for (int i = 0; i < ring.times; ++i) context.Emit(ring.name, ++rings);
    return rings;
  }
  MayWait<int> Apply(const Wait& /*wait*/, Context& context) {
    waiting.insert(context.call());
    return kWaits;
  }
  std::string Apply(const Wake& /*wake*/, Context& context) {
    for (const CallKey& call : std::exchange(waiting, {})) context.Reply<int>(call, rings);
    return std::string(context.user);
  }
  [[nodiscard]] std::size_t Answer(std::monostate /*question*/) const { return waiting.size(); }
  void OnCancel(const CallKey& call, Context& /*context*/) { waiting.erase(call); }
  void OnSessionsEnd(const std::vector<SessionId>& ended, Context& /*context*/) {
    for (const SessionId id : ended)
      std::erase_if(waiting, [id](const CallKey& call) { return call.session == id; });
  }

  void serialize(auto& archive, unsigned /*version*/) { archive& rings& waiting; }
  int rings = 0;
  std::set<CallKey> waiting;
};

class DeskCluster : public ServiceCluster {
 protected:
  void FoundDesks(const std::string& names) {
    for (const char name : names)
      EXPECT_EQ(Service::Init(OptionsOf(name), FoundingOf(name, names)), Status::Ok());
    for (const char name : names) StartDesk(name);
  }
  void StartDesk(char name) {
    services_[name] = *Service::Start(OptionsOf(name), std::make_unique<Typed<Desk>>());
  }
  TypedClient<Desk> DeskAt(char name) { return TypedClient<Desk>(*services_.at(name)); }
  void AwaitWaiting(std::size_t calls) {
    while (*DeskAt('a').Ask(std::monostate{}).get() != calls) std::this_thread::yield();
  }
  char Leader() {
    for (;; std::this_thread::yield()) {
      for (const auto& [name, service] : services_)
        if (service->status().role == NodeRole::kLeader) return name;
    }
  }
};

}  // namespace paxos::service
