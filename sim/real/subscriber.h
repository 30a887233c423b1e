// A program that follows the events of one group, of which each call emits one
// (observed_machine.h). It keeps its position where a crash does not reach it, and begins anew
// after an error. The run fails with the tag EVENTS if it misses an event or gets one twice without
// an error, or gets such an error although there has been no disaster.
#pragma once

#include <optional>

#include "sim/real/call_judge.h"
#include "sim/real/lasting_client.h"

namespace paxos::sim::real {

// It is in the shared heap.
class Subscriber {
 public:
  // One that rests reads for a while, and later resumes with a new client.
  Subscriber(World& world, const CallJudge& judge, bool rests)
      : world_(world), judge_(judge), rests_(rests) {}

  // Until World::is_closing.
  void Run(const LastingClient::Options& options, Random random);
  // When it last got an event.
  [[nodiscard]] Time heard_at() const { return heard_at_; }

 private:
  struct Stored {
    EventPosition position{};
    std::size_t instance = 0;
    Time given{};
    std::optional<CallJudge::Id> call{};  // none: AskForEventPosition gave it
  };

  void Begin(LastingClient& client);
  void Follow(LastingClient& client, Time until);
  void OnEvent(const EmittedEvent& event);
  void OnBrokenOff(const Status& why);

  World& world_;
  const CallJudge& judge_;
  const bool rests_;
  std::optional<Stored> stored_;
  Time heard_at_{};
};

}  // namespace paxos::sim::real
