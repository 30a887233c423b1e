// Reads that a server answers from its own state, and that say how old it is [R2].
#include <utility>

#include "paxos/session/server.h"

namespace paxos {

// A coarse clock may show an age of 0 although time has passed. So an age that equals `max_age` is
// too much, and a `max_age` of 0 always asks a quorum.
void SessionServer::ReadLocal(Instant now, const Asker& asker, std::optional<Duration> max_age,
                              LocalLook look) {
  now_ = now;
  if (node_.failed()) return AnswerWhereToAsk(asker);
  const std::optional<Duration> age = age_.At(now);
  // [T1] A new leader's log time may lag by more than the age of its state.
  if (!max_age || (age && *age < *max_age && !AwaitsOwnEntry())) return look(asker, age);
  Read(now, asker, [look = std::move(look)](const Asker& to) { look(to, Duration{0}); });
}

// It needs no timer: as long as there is a leader, each of its heartbeats is a turn on every node.
// Without a leader it would be refused, so it waits for one.
void SessionServer::CheckAge() {
  if (!age_.IsCheckDue(now_) || node_.failed()) return;
  if (!IsLeading() && !node_.replica().leader_hint()) return;
  const ReadId id(requests_.NextId().value());
  age_.OnCheckAsked(now_, id);
  node_.Read(now_, id);
}

}  // namespace paxos
