#include "sim/real/subscriber.h"

#include <thread>

#include "sim/real/observed_machine.h"

namespace paxos::sim::real {

void Subscriber::Run(const LastingClient::Options& options, Random random) {
  while (!world_.is_closing) {
    const Time until =
        rests_ ? World::now() + LogUniform(random, milliseconds{50}, seconds{3}) : kEndOfTime;
    for (LastingClient client(world_, options); !world_.is_closing && World::now() < until;) {
      stored_ ? Follow(client, until) : Begin(client);
      std::this_thread::sleep_for(milliseconds{100});
    }
    // Meanwhile a new instance may give out that position again.
    const Time resumes = World::now() + LogUniform(random, milliseconds{500}, seconds{30});
    while (World::now() < resumes && !world_.have_faults_ended)
      std::this_thread::sleep_for(milliseconds{500});
  }
}

void Subscriber::Begin(LastingClient& client) {
  service::Client* const connected = client.Get();
  if (connected == nullptr) return;
  const Result<EventPosition> position = connected->AskForEventPosition().get();
  client.OnEnd(position ? Status::Ok() : position.error());
  if (position) stored_ = {*position, world_.instance(), World::now()};
}

void Subscriber::Follow(LastingClient& client, Time until) {
  service::Client* const connected = client.Get();
  if (connected == nullptr) return;
  if (stored_->instance != world_.instance()) world_.Hit(RealMark::kOldPosition);
  service::Subscription events(*connected, kKeyOfIds, stored_->position);
  while (!world_.is_closing && World::now() < until) {
    const Result<EmittedEvent> event = events.Next(seconds{2}).get();
    client.OnEnd(event ? Status::Ok() : event.error());
    if (event) {
      OnEvent(*event);
      continue;
    }
    const ErrorCode code = event.error().code();
    if (code != ErrorCode::kTimeout && code != ErrorCode::kOverloaded)
      return OnBrokenOff(event.error());
    if (client.IsRenamed()) return;
  }
}

void Subscriber::OnEvent(const EmittedEvent& event) {
  const CallJudge::Id call = std::stoull(event.data);
  const std::string wrong = judge_.CheckFollows(call, stored_->call, stored_->given);
  if (!wrong.empty())
    world_.Fail("EVENTS", wrong + ". Its position was of instance " +
                              std::to_string(stored_->instance) + ", and this is instance " +
                              std::to_string(world_.instance()));
  heard_at_ = World::now();
  world_.Hit(RealMark::kEventHeard);
  stored_ = {event.position, world_.instance(), heard_at_, call};
}

void Subscriber::OnBrokenOff(const Status& why) {
  World::Say("a subscription ends: " + why.message());
  if (stored_->instance == world_.instance() && !judge_.has_own_events())
    world_.Fail("EVENTS", "a subscription ends at a position of this instance: " + why.message());
  stored_.reset();
}

}  // namespace paxos::sim::real
